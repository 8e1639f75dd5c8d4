#include "console/testing/check/asker.h"

#include "common/cond.h"
#include "console/cli/cli.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define LOOK_MS 50 /* between two looks whether ^C was pressed */

int asker_new(struct asker **ret_asker, struct hub *hub, const struct conf_node *const *nodes,
	      uint32_t n, uint32_t first, uint32_t timeout_ms, struct err *e)
{
	struct client_node addresses[CONF_NODES_MAX];
	struct client_options o = {.hub = hub, .nodes = addresses, .nodes_n = n};
	struct asker *a = calloc(1, sizeof *a);

	if (!a)
		return err_set(e, ERR_NOMEM, "no memory for a client");
	for (uint32_t i = 0; i < n; i++) {
		const struct conf_node *at = nodes[(first + i) % n];
		addresses[i] = (struct client_node){at->id, at->rpc};
	}
	a->node = nodes[first];
	a->timeout_ms = timeout_ms;
	pthread_mutex_init(&a->lock, NULL);
	cond_init_monotonic(&a->came_cond);
	buf_init(&a->body, SQL_ANSWER_BYTES_MAX);
	int rc = client_new(&a->client, &o, e);
	if (!rc)
		rc = caller_new(&a->caller, a->client, e);
	if (rc) {
		asker_free(a);
		return rc;
	}
	*ret_asker = a;
	return 0;
}

void asker_free(struct asker *a)
{
	if (!a)
		return;
	/* Free the client first: that ends any request that is still pending after ^C. */
	client_free(a->client);
	caller_free(a->caller);
	buf_done(&a->body);
	pthread_cond_destroy(&a->came_cond);
	pthread_mutex_destroy(&a->lock);
	free(a);
}

static void on_answer(void *ctx, const struct sql_answer *answer)
{
	struct asker *a = ctx;

	pthread_mutex_lock(&a->lock);
	buf_clear(&a->body);
	sql_answer_encode(&a->body, answer);
	a->came = true;
	pthread_cond_signal(&a->came_cond);
	pthread_mutex_unlock(&a->lock);
}

/* Returns false after ^C. */
static bool wait_for_answer(struct asker *a)
{

	pthread_mutex_lock(&a->lock);
	while (!a->came && !cli_interrupted())
		cond_wait_us(&a->came_cond, &a->lock, LOOK_MS * 1000);
	bool came = a->came;
	pthread_mutex_unlock(&a->lock);
	return came;
}

/* The answer points into a->body. */
static int ask(struct asker *a, struct client_request *r, struct sql_answer *ret_answer,
	       struct err *e)
{
	r->namespace = a->namespace;
	r->timeout_ms = a->timeout_ms;
	a->came = false;
	int rc = client_start(a->caller, r, on_answer, a, e);
	if (rc)
		return rc;
	if (!wait_for_answer(a))
		return err_set(e, ERR_REFUSED, "interrupted");
	if (!buf_ok(&a->body) || !sql_answer_decode(buf_slice(&a->body), ret_answer))
		return err_set(e, ERR_LIMIT, "the response is too large");
	if (ret_answer->status)
		return sql_answer_error(ret_answer, e);
	return 0;
}

int asker_write(struct asker *a, const char *sql, struct err *e)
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

int asker_read(struct asker *a, const struct conf_node *node, enum sql_level level, const char *sql,
	       char *ret_text, size_t size, struct err *e)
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

int asker_step(struct asker *a, enum sql_step step, const char *sql, struct err *e)
{
	struct client_statement st = {.text = slice_str(sql ? sql : "")};
	struct client_request r = {.step = step, .statements = &st, .statements_n = sql ? 1 : 0};
	struct sql_answer answer;

	return ask(a, &r, &answer, e);
}
