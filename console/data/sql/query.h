/* Runs one statement and returns its rows as JSON, for commands that ask the cluster over SQL:
 * users, sessions. */
#ifndef DROVER_CONSOLE_DATA_SQL_QUERY_H
#define DROVER_CONSOLE_DATA_SQL_QUERY_H

#include "console/cli/command.h"

#include <jansson.h>

struct query {
	uint32_t node; /* 0: the leader */
	const char *sql;
	const struct value *params;
	uint32_t params_n;
	uint32_t timeout_ms; /* 0: the default */
};

/* *ret_rows: [{"name":"alice", …}], or empty for a statement without rows. The caller frees it;
 * ret_rows may be NULL. Returns an ERR_*. */
int query_run(struct cli *cli, const struct query *q, json_t **ret_rows, struct err *e);

#endif
