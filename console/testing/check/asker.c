#include "console/testing/check/asker.h"

#include "console/cli/cli.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

int asker_new(struct check_asker **ret_asker, struct hub *hub, const struct conf_node *const *nodes,
	      uint32_t n, uint32_t first, uint32_t timeout_ms, struct err *e)
{
	struct client_node addresses[CONF_NODES_MAX];
	struct client_options o = {.hub = hub, .nodes = addresses, .nodes_n = n};
	struct check_asker *a = calloc(1, sizeof *a);

	if (!a)
		return err_set(e, ERR_NOMEM, "no memory for a client");
	for (uint32_t i = 0; i < n; i++) {
		const struct conf_node *at = nodes[(first + i) % n];
		addresses[i] = (struct client_node){at->id, at->rpc};
	}
	a->node = nodes[first];
	a->timeout_ms = timeout_ms;
	buf_init(&a->body, SQL_ANSWER_BYTES_MAX);
	int rc = client_new(&a->client, &o, e);
	if (!rc)
		rc = requester_new(&a->requester, a->client, e);
	if (rc) {
		asker_free(a);
		return rc;
	}
	*ret_asker = a;
	return 0;
}

void asker_free(struct check_asker *a)
{
	if (!a)
		return;
	/* Free the client first: that ends any request that is still pending after ^C. */
	client_free(a->client);
	requester_free(a->requester);
	buf_done(&a->body);
	free(a);
}

/* The answer points into a->body. */
static int ask(struct check_asker *a, struct client_request *r, struct sql_answer *ret_answer,
	       struct err *e)
{
	bool interrupted = false;

	r->namespace = a->namespace;
	r->timeout_ms = a->timeout_ms;
	buf_clear(&a->body);
	int rc = requester_run(a->requester, r, cli_interrupted, &a->body, ret_answer, &interrupted,
			       e);
	return interrupted ? err_set(e, ERR_REFUSED, "interrupted") : rc;
}

int asker_write(struct check_asker *a, const char *sql, struct err *e)
{
	struct client_statement st = {.text = slice_str(sql)};
	struct client_request r = {.statements = &st, .statements_n = 1};
	struct sql_answer answer;

	return ask(a, &r, &answer, e);
}

/* Returns the length that the whole text has. */
static size_t put_value(const struct value *v, char *ret_text, size_t size)
{
	switch (v->type) {
	case VALUE_INT:
		return (size_t)snprintf(ret_text, size, "%" PRId64, v->i);
	case VALUE_TEXT:
		return (size_t)snprintf(ret_text, size, "%.*s", (int)v->s.n, (const char *)v->s.p);
	default:
		ret_text[0] = 0;
		return 0;
	}
}

int asker_read(struct check_asker *a, const struct conf_node *node, enum sql_level level,
	       const char *sql, char *ret_text, size_t size, struct err *e)
{
	struct client_statement st = {.text = slice_str(sql)};
	struct client_request r = {.mode = SQL_READ,
				   .level = level,
				   .node = node->id,
				   .statements = &st,
				   .statements_n = 1};
	struct sql_answer answer;
	struct sql_result result;
	struct value v = {0};
	int rc = ask(a, &r, &answer, e);

	if (rc)
		return rc;
	if (sql_first_rows(&answer, &result) && result.rows_n > 0)
		v = value_get(&result.values);
	if (put_value(&v, ret_text, size) >= size)
		return err_set(e, ERR_LIMIT, "the response is longer than expected");
	return 0;
}

int asker_step(struct check_asker *a, enum sql_step step, const char *sql, struct err *e)
{
	struct client_statement st = {.text = slice_str(sql ? sql : "")};
	struct client_request r = {.step = step, .statements = &st, .statements_n = sql ? 1 : 0};
	struct sql_answer answer;

	return ask(a, &r, &answer, e);
}
