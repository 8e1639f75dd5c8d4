/* What the cluster stores, and how safe it is: the document of `drover data -o json`.
 *
 *	objects       namespaces, each followed by its tables and their indexes, the largest first
 *	disks         [{"node":"n1","total_bytes":…,"free_bytes":…,"full_in_s":null}]
 *	backup        {"age_s":…,"text":"…"} of the continuous or the last logged one, or null
 *	undo          {"since":"2027-01-31T…"}: how far back the log or the backup reaches in every
 *	              group; "since" is null if they have all transactions
 *	certificate   {"days_left":…,"text":"…"} of the first to expire, or null
 *	summary       the last four and the largest table, for people
 *
 * Threads: the command's own.
 */
#ifndef DROVER_CONSOLE_WATCH_OBSERVE_DATA_H
#define DROVER_CONSOLE_WATCH_OBSERVE_DATA_H

#include "console/watch/observe/observe.h"

extern const struct field data_fields[];

int data_collect(struct cli *cli, json_t **ret_document, struct err *e);

#endif
