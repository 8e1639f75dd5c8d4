/* Reads the systemd journal of this machine for a node whose agent runs as the unit droverd@NAME,
 * which comes with drover: such an agent writes no log file. NAME is the last part of the node's
 * directory.
 */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_JOURNAL_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_JOURNAL_H

#include "common/err.h"

/* Opens everything that the journal has of this unit as a file. ERR_NOT_FOUND: no lines, or no
 * journal. */
int journal_open(const char *directory, int *ret_fd, struct err *e);

#endif
