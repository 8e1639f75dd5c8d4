#include "console/data/backup/ask.h"

#define TIMEOUT_MS 60000

int ask_rows(struct caller *k, const char *namespace, const struct client_statement *statement,
	     struct buf *body, struct sql_result *ret_rows, struct err *e)
{
	const struct client_request r = {
		.namespace = namespace,
		.mode = SQL_READ,
		.level = SQL_LINEARIZABLE,
		.timeout_ms = TIMEOUT_MS,
		.max_rows = SQL_ALL_ROWS,
		.statements = statement,
		.statements_n = 1,
	};
	struct sql_answer answer;

	buf_clear(body);
	int rc = client_wait(k, &r, body, &answer, e);
	if (rc)
		return rc;
	if (!sql_first_rows(&answer, ret_rows))
		return err_set(e, ERR_PROTOCOL, "malformed response");
	return ret_rows->truncated ? err_set(e, ERR_LIMIT,
					     "limits.rows is too low for a restore; raise it with "
					     "'drover config set'")
				   : 0;
}
