#include "console/client/sql_connection.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Values are larger as JSON than in the native format. */
#define REQUEST_BYTES_MAX (2 * SQL_REQUEST_BYTES_MAX)
#define RESPONSE_BYTES_MAX (4 * SQL_ANSWER_BYTES_MAX)

void sql_connection_init(struct sql_connection *c, const struct sql_connection_options *o)
{
	*c = (struct sql_connection){.o = *o};
	buf_init(&c->request, REQUEST_BYTES_MAX);
	buf_init(&c->response, RESPONSE_BYTES_MAX);
	buf_init(&c->results, RESPONSE_BYTES_MAX);
	buf_init(&c->http.authorization, 1u << 16);
	if (o->token)
		buf_printf(&c->http.authorization, "Authorization: Bearer %s", o->token);
}

void sql_connection_done(struct sql_connection *c)
{
	sql_connection_close(c);
	buf_done(&c->request);
	buf_done(&c->response);
	buf_done(&c->results);
	buf_done(&c->http.authorization);
}

void sql_connection_close(struct sql_connection *c)
{
	caller_free(c->caller);
	c->caller = NULL;
	http_close(c->http.curl);
	c->http.curl = NULL;
	loopback_http_disconnect(&c->http.loopback);
	mysql_link_close(&c->mysql.link);
	c->is_open = false;
}

int sql_connection_run(struct sql_connection *c, const struct client_request *r,
		       struct sql_answer *ret_answer, struct err *e)
{
	*ret_answer = (struct sql_answer){0};
	c->sent_bytes = c->failed_statement = 0;
	buf_clear(&c->results);
	int rc = c->run(c, r, ret_answer, e);
	if (rc || buf_ok(&c->results))
		return rc;
	return err_set(e, r->mode == SQL_READ ? ERR_LIMIT : ERR_UNKNOWN_OUTCOME,
		       "the result is too large");
}

void sql_connection_put_text(struct sql_connection *c, struct slice text)
{
	struct value v = text.p ? value_text(text) : value_null();
	char digits[24], *end;

	if (c->o.digits_are_integers && text.n > 0 && text.n < sizeof digits) {
		memcpy(digits, text.p, text.n);
		digits[text.n] = 0;
		errno = 0;
		long long number = strtoll(digits, &end, 10);
		if (errno == 0 && end == digits + text.n)
			v = value_int(number);
	}
	value_put(&c->results, &v);
}

static int run_native(struct sql_connection *c, const struct client_request *r,
		      struct sql_answer *ret_answer, struct err *e)
{
	buf_clear(&c->response);
	int rc = client_wait(c->caller, r, &c->response, ret_answer, e);
	if (ret_answer->status)
		c->failed_statement = ret_answer->statement + 1;
	return rc;
}

int sql_connection_open_native(struct sql_connection *c, struct client *client, struct err *e)
{
	int rc = caller_new(&c->caller, client, e);

	c->run = run_native;
	c->is_open = rc == 0;
	return rc;
}
