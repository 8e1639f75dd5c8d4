/* Looks into the running cluster, for commands and for the console's views, which run those
 * commands.
 *
 * Threads: the command's own, except where noted. cli must be connected.
 */
#ifndef DROVER_CONSOLE_WATCH_OBSERVE_OBSERVE_H
#define DROVER_CONSOLE_WATCH_OBSERVE_OBSERVE_H

#include "console/cli/cli.h"
#include "console/text/fields.h"

/* Sends an RPC_OBSERVE (agent/request/report/observe.h). Any thread. */
int observe_call(struct cli *cli, uint32_t node, const json_t *request, json_t **ret_response,
		 struct err *e);

/* Divides the nodes into those that respond within a second, the one with the longest uptime first,
 * and the others. */
int observe_nodes(struct cli *cli, struct node_set *ret_up, struct node_set *ret_silent,
		  struct err *e);

/* The rows of system.statements, the most expensive first. Rows with an "error" stand for missing
 * nodes. */
int observe_statements(struct cli *cli, json_t **ret_rows, struct err *e);
extern const struct field observe_statement_fields[];

#endif
