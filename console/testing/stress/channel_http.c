/* A channel over the HTTP API (docs/applications/http.md). A request is one POST.
 *
 * It sends no Idempotency-Key. A namespace remembers a limited number of keys, and a fast load
 * would displace a key before its request could be resent. */
#include "common/json.h"
#include "console/client/http.h"
#include "console/testing/stress/channel_driver.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct connection {
	struct http *http;
	const char *address;
	struct buf authorization; /* the header with the token; empty: none */
	struct buf request, response;
};

static void close_connection(void *link)
{
	struct connection *c = link;

	http_close(c->http);
	buf_done(&c->authorization);
	buf_done(&c->request);
	buf_done(&c->response);
	free(c);
}

static json_t *parse_response(const struct connection *c)
{
	return json_loadb((const char *)c->response.data, c->response.len, JSON_ALLOW_NUL, NULL);
}

/* A hung node accepts connections. Without this check a write would be sent to it, and have an
 * unknown outcome. */
static int check_node(struct connection *c, struct err *e)
{
	const struct http_request r = {.path = "/v1/api/healthcheck"};
	unsigned status;
	int rc = http_ask(c->http, &r, &c->response, &status, NULL, e);

	if (rc)
		return e->code = ERR_UNREACHABLE;
	json_t *json = parse_response(c);
	if (json_field_int(json, "node_id") == 0)
		rc = err_set(e, ERR_PROTOCOL, "%s is an HTTP server, but not a drover node",
			     c->address);
	json_decref(json);
	return rc;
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
	buf_init(&c->request, SQL_REQUEST_BYTES_MAX);
	buf_init(&c->response, SQL_ANSWER_BYTES_MAX);
	if (o->token)
		buf_printf(&c->authorization, "Authorization: Bearer %s", o->token);
	snprintf(server, sizeof server, "%s://%s", host->tls ? "https" : "http", host->address);
	const struct http_options options = {.server = server,
					     .user = o->user,
					     .password = o->password,
					     .timeout_ms = o->timeout_ms,
					     .ca_file = o->ca_file};
	int rc = http_open(&c->http, &options, e);
	if (rc == 0)
		rc = check_node(c, e);
	if (rc) {
		close_connection(c);
		return rc;
	}
	*ret_link = c;
	return 0;
}

/* The statements contain nothing that JSON must escape. */
static void put_request(struct buf *b, const struct client_request *r)
{
	const char *comma = "";

	buf_clear(b);
	buf_put_text(b, "{\"namespace_id\":");
	json_put_text(b, slice_str(r->namespace ? r->namespace : "main"));
	buf_put_text(b, ",\"sql\":\"");
	for (size_t i = 0; i < r->statements_n; i++) {
		buf_put_text(b, i ? ";" : "");
		buf_append(b, r->statements[i].text.p, r->statements[i].text.n);
	}
	buf_put_text(b, "\",\"params\":[");
	for (size_t i = 0; i < r->statements_n; i++) {
		for (uint32_t k = 0; k < r->statements[i].params_n; k++, comma = ",") {
			const struct value *v = &r->statements[i].params[k];
			buf_put_text(b, comma);
			if (v->type == VALUE_INT)
				buf_printf(b, "%" PRId64, v->i);
			else
				json_put_text(b, v->s);
		}
	}
	buf_put_text(b, "]}");
}

static void put_rows(struct buf *b, const json_t *result)
{
	const json_t *rows = json_object_get(result, "rows");
	size_t columns_n = json_array_size(json_object_get(result, "schema"));
	struct sql_rows_writer w;

	sql_rows_begin(&w, b, (uint32_t)columns_n);
	for (size_t k = 0; k < columns_n; k++)
		sql_rows_column(&w, "", "");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		for (size_t k = 0; k < columns_n; k++) {
			const json_t *cell = json_array_get(json_array_get(rows, i), k);
			const struct value number = value_int(json_integer_value(cell));
			if (json_is_integer(cell))
				value_put(b, &number);
			else
				channel_put_cell(b, slice_of(json_string_value(cell),
							     json_string_length(cell)));
		}
	}
	sql_rows_end(&w, json_array_size(rows), json_is_true(json_object_get(result, "truncated")));
}

static int status_of(const char *code)
{
	static const struct {
		const char *code;
		int status;
	} codes[] = {
		{"UNKNOWN_OUTCOME", ERR_UNKNOWN_OUTCOME},
		{"NO_LEADER", ERR_NO_QUORUM},
		{"UNAVAILABLE", ERR_UNREACHABLE},
		{"TIMEOUT", ERR_TIMEOUT},
		{"CONFLICT", ERR_CONFLICT},
		{"TOO_MANY_REQUESTS", ERR_BUSY},
		{"DISK_FULL", ERR_DISK_FULL},
		{"LIMIT_EXCEEDED", ERR_LIMIT},
		{"NOT_FOUND", ERR_NOT_FOUND},
		{"INVALID_SQL", ERR_SQL},
		{"INVALID_REQUEST", ERR_INVALID},
		{"MISSING_AUTHORIZATION", ERR_AUTH},
		{"INVALID_CREDENTIALS", ERR_AUTH},
		{"TOKEN_EXPIRED", ERR_AUTH},
		{"PERMISSION_DENIED", ERR_AUTH},
	};

	for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
		if (strcmp(code, codes[i].code) == 0)
			return codes[i].status;
	}
	return ERR_REFUSED;
}

static int take_response(struct connection *c, const struct channel_call *call, unsigned status,
			 struct err *e)
{
	json_t *json = parse_response(c);
	const json_t *error = json_object_get(json, "error");
	const char *code = json_field_text(error, "code");
	bool reads = call->request->mode == SQL_READ;
	int rc = 0;

	if (status == 200 && strcmp(json_field_text(json, "status"), "success") == 0) {
		if (json_field_count(json, "seq") > *call->seen && call->request->namespace)
			*call->seen = json_field_count(json, "seq");
		if (reads)
			put_rows(call->results,
				 json_array_get(json_object_get(json, "results"), 0));
	} else if (code[0]) {
		rc = err_set(e, status_of(code), "%s: %s (%s)", c->address,
			     json_field_text(error, "message"), code);
	} else {
		/* A proxy's error says nothing about what the node did. */
		rc = err_set(e, reads ? ERR_PROTOCOL : ERR_UNKNOWN_OUTCOME,
			     "%s: HTTP status %u without a response from drover", c->address,
			     status);
	}
	json_decref(json);
	return rc;
}

static int run_request(void *link, const struct channel_call *call, struct err *e)
{
	static const char *const levels[] = {
		[SQL_SESSION] = "X-Drover-Read: session",
		[SQL_STALE] = "X-Drover-Read: stale",
		[SQL_LINEARIZABLE] = "X-Drover-Read: linearizable",
	};
	struct connection *c = link;
	struct http_request r = {.path = "/v1/api/sql"};
	bool reads = call->request->mode == SQL_READ;
	size_t headers_n = 0;
	unsigned status;
	char seq[48];

	put_request(&c->request, call->request);
	if (!buf_ok(&c->request))
		return err_set(e, ERR_LIMIT, "the request is too large");
	r.body = buf_slice(&c->request);
	if (c->authorization.len)
		r.headers[headers_n++] = buf_str(&c->authorization);
	if (reads)
		r.headers[headers_n++] = levels[call->request->level];
	if (reads && call->request->level == SQL_SESSION) {
		snprintf(seq, sizeof seq, "X-Drover-Seq: %" PRIu64, *call->seen);
		r.headers[headers_n] = seq;
	}
	int rc = http_ask(c->http, &r, &c->response, &status, NULL, e);
	if (rc == 0)
		return take_response(c, call, status, e);
	if (rc != ERR_UNREACHABLE)
		e->code = reads ? ERR_CLOSED : ERR_UNKNOWN_OUTCOME;
	return e->code;
}

const struct channel_driver channel_http = {open_connection, close_connection, run_request};
