/* Prints notes on stderr about the log that `drover wal` shows.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_WAL_WAL_TELL_H
#define DROVER_CONSOLE_DATA_WAL_WAL_TELL_H

#include "console/cli/command.h"
#include "console/data/feed/log_reader.h"

/* Names the replicas that the user asked for, but that are not read. */
void wal_tell_left_out(const struct cli *cli, const struct log_reader *r,
		       const struct node_set *set);
/* Names the replicas that are read, but have filters and so lack data. */
int wal_tell_filters(struct cli *cli, const struct log_reader *r, struct err *e);
/* Says which namespaces the changes belong to, if the user named none. */
void wal_tell_namespaces(struct cli *cli, uint32_t group);

#endif
