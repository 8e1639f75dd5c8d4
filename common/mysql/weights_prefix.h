/* Abbreviated sort keys for the collations of weights.h. Threads: pure. */
#ifndef DROVER_COMMON_MYSQL_WEIGHTS_PREFIX_H
#define DROVER_COMMON_MYSQL_WEIGHTS_PREFIX_H

#include "common/mysql/weights.h"

/* The string's first four weights. If the prefixes of two strings differ, they have the order that
 * weights_compare() gives the strings. */
uint64_t weights_prefix(enum weights w, struct slice text);

#endif
