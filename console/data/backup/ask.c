#include "console/data/backup/ask.h"

#define TIMEOUT_MS 60000

int ask_statements(struct caller *k, const char *namespace,
		   const struct client_statement *statements, size_t n, struct buf *body,
		   struct sql_answer *ret_answer, struct err *e)
{
	const struct client_request r = {
		.namespace = namespace,
		.mode = SQL_READ,
		.level = SQL_LINEARIZABLE,
		.timeout_ms = TIMEOUT_MS,
		.max_rows = SQL_ALL_ROWS,
		.statements = statements,
		.statements_n = n,
	};

	buf_clear(body);
	return client_wait(k, &r, body, ret_answer, e);
}

int ask_rows(struct caller *k, const char *namespace, const struct client_statement *statement,
	     struct buf *body, struct sql_result *ret_rows, struct err *e)
{
	struct sql_answer answer;
	int rc = ask_statements(k, namespace, statement, 1, body, &answer, e);

	if (rc)
		return rc;
	if (!sql_first_rows(&answer, ret_rows))
		return err_set(e, ERR_PROTOCOL, "malformed response");
	return ret_rows->truncated ? err_set(e, ERR_LIMIT,
					     "limits.rows is too low for a restore; raise it with "
					     "'drover config set'")
				   : 0;
}
