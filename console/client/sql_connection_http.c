/* A connection over the HTTP API (docs/applications/http.md). */
#include "console/client/sql_connection.h"

#include "common/json.h"
#include "common/sqlite/message.h"

#include <assert.h>
#include <inttypes.h>
#include <math.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define SQL_PATH "/v1/api/sql"

static void put_parameter(struct buf *b, const struct value *v)
{
	char number[40];

	switch (v->type) {
	case VALUE_NULL:
		buf_put_text(b, "null");
		break;
	case VALUE_INT:
		buf_printf(b, "%" PRId64, v->i);
		break;
	case VALUE_REAL:
		value_real_text(v->r, number, sizeof number);
		buf_put_text(b, isfinite(v->r) ? number : "null");
		break;
	case VALUE_TEXT:
		json_put_text(b, v->s);
		break;
	case VALUE_BLOB:
		buf_put_text(b, "{\"hex\":\"");
		buf_put_hex(b, v->s);
		buf_put_text(b, "\"}");
	}
}

static void put_request(struct buf *b, const struct client_request *r)
{
	const char *comma = "";

	assert(r->statements_n > 0);
	buf_clear(b);
	buf_put_text(b, "{\"namespace_id\":");
	json_put_text(b, slice_str(r->namespace ? r->namespace : "main"));
	buf_put_text(b, ",\"sql\":");
	json_put_text(b, r->statements[0].text);
	/* The statements are one string: a semicolon replaces the two quotes between them. */
	for (size_t i = 1; i < r->statements_n && buf_ok(b); i++) {
		size_t quote = --b->len;
		json_put_text(b, r->statements[i].text);
		b->data[quote] = ';';
	}
	buf_put_text(b, ",\"params\":[");
	for (size_t i = 0; i < r->statements_n; i++) {
		for (uint32_t k = 0; k < r->statements[i].params_n; k++, comma = ",") {
			buf_put_text(b, comma);
			put_parameter(b, &r->statements[i].params[k]);
		}
	}
	buf_put_text(b, "]}");
}

/* ERR_REFUSED for a code without an equivalent. */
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
		{"ALREADY_EXISTS", ERR_EXISTS},
		{"NOT_SUPPORTED", ERR_UNSUPPORTED},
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

static void put_cell(struct sql_connection *c, const json_t *cell)
{
	const json_t *hex = json_object_get(cell, "hex");
	size_t digits_n = json_string_length(hex), n = 0;
	struct value v = value_null();
	uint8_t *bytes = NULL;

	if (json_is_string(cell))
		v = value_text(slice_of(json_string_value(cell), json_string_length(cell)));
	else if (json_is_integer(cell))
		v = value_int(json_integer_value(cell));
	else if (json_is_real(cell))
		v = value_real(json_real_value(cell));
	else if (json_is_boolean(cell))
		v = value_int(json_is_true(cell));
	else if (json_is_string(hex) && !(bytes = malloc(digits_n / 2 + 1)))
		c->results.failed = true;
	if (bytes) {
		sodium_hex2bin(bytes, digits_n / 2, json_string_value(hex), digits_n, NULL, &n,
			       NULL);
		v = value_blob(slice_of(bytes, n));
	}
	if (v.type == VALUE_TEXT)
		sql_connection_put_text(c, v.s);
	else
		value_put(&c->results, &v);
	free(bytes);
}

/* The result of a query is always SQL_ROWS. */
static void put_result(struct sql_connection *c, const json_t *body, enum sql_mode mode)
{
	const json_t *result = json_array_get(json_object_get(body, "results"), 0);
	const json_t *rows = json_object_get(result, "rows");
	size_t columns_n = json_array_size(json_object_get(result, "schema"));
	struct sql_rows_writer w;

	if (mode != SQL_READ && columns_n == 0) {
		sql_result_done(&c->results, json_field_int(result, "row_count"), 0);
		return;
	}
	sql_rows_begin(&w, &c->results, (uint32_t)columns_n);
	for (size_t k = 0; k < columns_n; k++)
		sql_rows_column(&w, "", "");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		for (size_t k = 0; k < columns_n; k++)
			put_cell(c, json_array_get(json_array_get(rows, i), k));
	}
	sql_rows_end(&w, json_array_size(rows), json_field_flag(result, "truncated"));
}

/* The API has no fields for the failed statement and the reason, so they come from the message. */
static int report_error(struct sql_connection *c, const struct client_request *r,
			const json_t *error, struct err *e)
{
	const char *code = json_field_text(error, "code"),
		   *text = json_field_text(error, "message");
	int cause = 0;

	/* A proxy's error says nothing about what the node did. */
	if (!code[0]) {
		loopback_http_disconnect(&c->http.loopback);
		return err_set(e, r->mode == SQL_READ ? ERR_PROTOCOL : ERR_UNKNOWN_OUTCOME,
			       "%s: HTTP status %u without a response from drover", c->http.place,
			       c->http.status);
	}
	sscanf(text, "statement %u: %n", &c->failed_statement, &cause);
	enum reason reason = sqlite_message_reason(text + cause);
	if (c->label)
		return err_because(e, status_of(code), reason, NULL, "%s: %s (%s)", c->label, text,
				   code);
	return err_because(e, status_of(code), reason, NULL, "%s (%s, HTTP %u)", text, code,
			   c->http.status);
}

/* Sends c->request. Returns 0 after any response, and otherwise the errors of http_ask. */
static int post(struct sql_connection *c, const struct client_request *r, struct err *e)
{
	static const char *const levels[] = {
		[SQL_SESSION] = "X-Drover-Read: session",
		[SQL_STALE] = "X-Drover-Read: stale",
		[SQL_LINEARIZABLE] = "X-Drover-Read: linearizable",
	};
	struct http_client_request request = {.path = SQL_PATH, .body = buf_slice(&c->request)};
	const char **header = request.headers;
	bool has_level = c->o.sends_level && r->mode == SQL_READ;
	char seq[48];

	if (!c->http.curl)
		return loopback_http_post(&c->http.loopback, SQL_PATH, buf_str(&c->request),
					  r->timeout_ms, &c->response, &c->http.status, e);
	if (c->http.authorization.len)
		*header++ = buf_str(&c->http.authorization);
	if (has_level)
		*header++ = levels[r->level];
	if (has_level && r->level == SQL_SESSION) {
		snprintf(seq, sizeof seq, "X-Drover-Seq: %" PRIu64, c->http.seen);
		*header = seq;
	}
	return http_ask(c->http.curl, &request, &c->response, &c->http.status, &c->sent_bytes, e);
}

/* NULL: the response is not JSON. */
static json_t *parse_response(const struct sql_connection *c)
{
	return json_loadb((const char *)c->response.data, c->response.len, JSON_ALLOW_NUL, NULL);
}

static int run_http(struct sql_connection *c, const struct client_request *r,
		    struct sql_answer *ret_answer, struct err *e)
{
	c->failed_statement = r->statements_n == 1;
	put_request(&c->request, r);
	if (!buf_ok(&c->request))
		return err_set(e, ERR_LIMIT, "the request is too large");
	int rc = post(c, r, e);
	if (rc == ERR_UNKNOWN_OUTCOME && r->mode == SQL_READ)
		return e->code = ERR_CLOSED;
	if (rc == ERR_LIMIT && r->mode != SQL_READ) /* of the response */
		return e->code = ERR_UNKNOWN_OUTCOME;
	if (rc)
		return rc;
	json_t *body = parse_response(c);
	if (c->http.status == 200 && strcmp(json_field_text(body, "status"), "success") == 0) {
		if (r->namespace && json_field_count(body, "seq") > c->http.seen)
			c->http.seen = json_field_count(body, "seq");
		put_result(c, body, r->mode);
		*ret_answer =
			(struct sql_answer){.results_n = 1, .results = buf_slice(&c->results)};
	} else {
		rc = report_error(c, r, json_object_get(body, "error"), e);
	}
	json_decref(body);
	return rc;
}

/* A hung node accepts connections. Without this check a write would be sent to it, and have an
 * unknown outcome. */
static int identify(struct sql_connection *c, struct err *e)
{
	const struct http_client_request request = {.path = "/v1/api/healthcheck"};

	if (http_ask(c->http.curl, &request, &c->response, &c->http.status, NULL, e))
		return e->code = ERR_UNREACHABLE;
	json_t *body = parse_response(c);
	c->version[0] = 0;
	if (json_field_int(body, "node_id"))
		snprintf(c->version, sizeof c->version, "drover %s",
			 json_field_text(body, "version"));
	json_decref(body);
	/* These are the statuses of a proxy that cannot reach its server. */
	if (!c->version[0] && c->http.status >= 502 && c->http.status <= 504)
		return err_set(e, ERR_UNREACHABLE,
			       "%s: HTTP status %u without a response from drover", c->http.place,
			       c->http.status);
	return 0;
}

int sql_connection_open_http(struct sql_connection *c, const char *url, struct err *e)
{
	static const struct address_form form = {
		.schemes = {"http", "https"},
		.example = "http://127.0.0.1:8001/main",
		.port = 8001,
	};
	const struct connect_options o = {
		.address = url, .password = c->o.password, .timeout_ms = c->o.timeout_ms};
	struct address address;
	int rc = http_open_address(&c->http.curl, &address, &o, &form, e);

	if (rc)
		return rc;
	address_place(address.hosts, c->http.place, sizeof c->http.place);
	snprintf(c->http.path, sizeof c->http.path, "%s", address.path);
	c->run = run_http;
	c->is_open = true;
	rc = identify(c, e);
	if (rc)
		sql_connection_close(c);
	return rc;
}

void sql_connection_open_loopback(struct sql_connection *c, uint16_t port)
{
	c->http.loopback.port = port;
	snprintf(c->http.place, sizeof c->http.place, "127.0.0.1:%u", port);
	c->run = run_http;
	c->is_open = true;
}
