/* A channel over the HTTP API. */
#include "console/client/http_sql.h"
#include "console/testing/stress/channel_driver.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct connection {
	struct http_sql sql;
	const char *address;
	struct buf authorization; /* the header with the token; empty: none */
};

static void close_connection(void *link)
{
	struct connection *c = link;

	http_sql_done(&c->sql);
	buf_done(&c->authorization);
	free(c);
}

static int open_connection(void **ret_link, const struct channel_options *o,
			   const struct channel_host *host, struct err *e)
{
	struct connection *c = calloc(1, sizeof *c);
	char server[CONF_ADDRESS_MAX + 8];

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	c->address = host->address;
	buf_init(&c->authorization, 1u << 16);
	http_sql_init(&c->sql, SQL_REQUEST_BYTES_MAX, SQL_ANSWER_BYTES_MAX);
	if (o->token)
		buf_printf(&c->authorization, "Authorization: Bearer %s", o->token);
	snprintf(server, sizeof server, "%s://%s", host->tls ? "https" : "http", host->address);
	const struct http_options options = {.server = server,
					     .user = o->user,
					     .password = o->password,
					     .timeout_ms = o->timeout_ms,
					     .ca_file = o->ca_file};
	int rc = http_open(&c->sql.http, &options, e);
	/* A hung node accepts connections. Without this check a write would be sent to it, and have
	 * an unknown outcome. */
	if (rc == 0)
		rc = http_sql_identify(&c->sql, e);
	if (rc == 0 && json_field_int(c->sql.body, "node_id") == 0)
		rc = err_set(e, ERR_PROTOCOL, "%s is an HTTP server, but not a drover node",
			     c->address);
	if (rc) {
		close_connection(c);
		return rc;
	}
	*ret_link = c;
	return 0;
}

static int take_response(struct connection *c, const struct channel_call *call, struct err *e)
{
	const json_t *body = c->sql.body, *error = json_object_get(body, "error");
	bool reads = call->request->mode == SQL_READ;

	if (c->sql.status == 200 && strcmp(json_field_text(body, "status"), "success") == 0) {
		if (json_field_count(body, "seq") > *call->seen && call->request->namespace)
			*call->seen = json_field_count(body, "seq");
		if (reads)
			http_sql_put_result(call->results, body, SQL_READ, channel_put_cell);
		return 0;
	}
	int rc = http_sql_error(body);
	/* A proxy's error says nothing about what the node did. */
	if (rc == ERR_PROTOCOL)
		return err_set(e, reads ? ERR_PROTOCOL : ERR_UNKNOWN_OUTCOME,
			       "%s: HTTP status %u without a response from drover", c->address,
			       c->sql.status);
	return err_set(e, rc == ERR_EXISTS || rc == ERR_UNSUPPORTED ? ERR_REFUSED : rc,
		       "%s: %s (%s)", c->address, json_field_text(error, "message"),
		       json_field_text(error, "code"));
}

static int run_request(void *link, const struct channel_call *call, struct err *e)
{
	static const char *const levels[] = {
		[SQL_SESSION] = "X-Drover-Read: session",
		[SQL_STALE] = "X-Drover-Read: stale",
		[SQL_LINEARIZABLE] = "X-Drover-Read: linearizable",
	};
	struct connection *c = link;
	const char *headers[HTTP_HEADERS_MAX] = {0};
	bool reads = call->request->mode == SQL_READ;
	size_t headers_n = 0;
	char seq[48];

	http_sql_put_request(&c->sql.request, call->request);
	if (!buf_ok(&c->sql.request))
		return err_set(e, ERR_LIMIT, "the request is too large");
	if (c->authorization.len)
		headers[headers_n++] = buf_str(&c->authorization);
	if (reads)
		headers[headers_n++] = levels[call->request->level];
	if (reads && call->request->level == SQL_SESSION) {
		snprintf(seq, sizeof seq, "X-Drover-Seq: %" PRIu64, *call->seen);
		headers[headers_n] = seq;
	}
	int rc = http_sql_send(&c->sql, headers, e);
	if (rc == 0)
		return take_response(c, call, e);
	if (rc != ERR_UNREACHABLE)
		e->code = reads ? ERR_CLOSED : ERR_UNKNOWN_OUTCOME;
	return e->code;
}

const struct channel_driver channel_http = {open_connection, close_connection, run_request};
