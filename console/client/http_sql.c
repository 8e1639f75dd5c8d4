#include "console/client/http_sql.h"

#include <assert.h>
#include <inttypes.h>
#include <math.h>
#include <sodium.h>
#include <stdlib.h>

void http_sql_init(struct http_sql *h, size_t request_bytes_max, size_t response_bytes_max)
{
	*h = (struct http_sql){0};
	buf_init(&h->request, request_bytes_max);
	buf_init(&h->response, response_bytes_max);
}

void http_sql_done(struct http_sql *h)
{
	http_close(h->http);
	buf_done(&h->request);
	buf_done(&h->response);
	json_decref(h->body);
}

static int exchange(struct http_sql *h, const struct http_request *r, struct err *e)
{
	h->sent_bytes = 0;
	int rc = http_ask(h->http, r, &h->response, &h->status, &h->sent_bytes, e);
	if (rc)
		return rc;
	json_decref(h->body);
	h->body = json_loadb((const char *)h->response.data, h->response.len, JSON_ALLOW_NUL, NULL);
	return 0;
}

int http_sql_identify(struct http_sql *h, struct err *e)
{
	if (exchange(h, &(struct http_request){.path = "/v1/api/healthcheck"}, e) == 0)
		return 0;
	return e ? e->code = ERR_UNREACHABLE : ERR_UNREACHABLE;
}

int http_sql_send(struct http_sql *h, const char *const *headers, struct err *e)
{
	struct http_request r = {.path = HTTP_SQL_PATH, .body = buf_slice(&h->request)};

	for (size_t i = 0; i < HTTP_HEADERS_MAX && headers[i]; i++)
		r.headers[i] = headers[i];
	return exchange(h, &r, e);
}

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

void http_sql_put_request(struct buf *b, const struct client_request *r)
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

int http_sql_error(const json_t *body)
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
	const char *code = json_field_text(json_object_get(body, "error"), "code");

	for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
		if (strcmp(code, codes[i].code) == 0)
			return codes[i].status;
	}
	return code[0] ? ERR_REFUSED : ERR_PROTOCOL;
}

static void put_cell(struct buf *b, const json_t *cell,
		     void (*put_text)(struct buf *b, struct slice text))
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
		b->failed = true;
	if (bytes) {
		sodium_hex2bin(bytes, digits_n / 2, json_string_value(hex), digits_n, NULL, &n,
			       NULL);
		v = value_blob(slice_of(bytes, n));
	}
	if (v.type == VALUE_TEXT && put_text)
		put_text(b, v.s);
	else
		value_put(b, &v);
	free(bytes);
}

void http_sql_put_result(struct buf *b, const json_t *body, enum sql_mode mode,
			 void (*put_text)(struct buf *b, struct slice text))
{
	const json_t *result = json_array_get(json_object_get(body, "results"), 0);
	const json_t *rows = json_object_get(result, "rows");
	size_t columns_n = json_array_size(json_object_get(result, "schema"));
	struct sql_rows_writer w;

	if (mode != SQL_READ && columns_n == 0) {
		sql_result_done(b, json_field_int(result, "row_count"), 0);
		return;
	}
	sql_rows_begin(&w, b, (uint32_t)columns_n);
	for (size_t k = 0; k < columns_n; k++)
		sql_rows_column(&w, "", "");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		for (size_t k = 0; k < columns_n; k++)
			put_cell(b, json_array_get(json_array_get(rows, i), k), put_text);
	}
	sql_rows_end(&w, json_array_size(rows), json_field_flag(result, "truncated"));
}
