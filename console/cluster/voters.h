/* Explains why an even number of voters is a poor choice.
 *
 * Threads: no state.
 */
#ifndef DROVER_CONSOLE_CLUSTER_VOTERS_H
#define DROVER_CONSOLE_CLUSTER_VOTERS_H

#include "common/config/conf.h"

#define VOTERS_TEXT_MAX 120

unsigned voters_count(const struct cluster_conf *conf);
/* Returns the remedy and describes the drawback, or returns NULL if the number is not even. */
const char *voters_explain_even(unsigned voters, char ret_drawback[VOTERS_TEXT_MAX]);
/* Prints both on stderr. */
void voters_warn_if_even(unsigned voters);

#endif
