/* drover by its API over HTTP: drover-http(7). */
#include "common/json.h"
#include "common/sqlite/message.h"
#include "console/client/address.h"
#include "console/client/http.h"
#include "console/testing/load/drivers/drover_link.h"

#include <math.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_BYTES_MAX (256u << 20)
#define STATEMENT_BYTES_MAX (1u << 20)

static const struct address_form form = {
	.schemes = {"http", "https"},
	.example = "http://127.0.0.1:8001/main",
	.port = 8001,
};

struct over_http {
	struct drover_link base;
	struct address address;
	char version[32];
	struct http *http;
	struct buf request, answer;
	struct buf blobs;
	json_t *json; /* the newest answer: texts of `values` are in it */
	struct value *values;
};

static void http_link_close(struct drover_link *l)
{
	struct over_http *h = (struct over_http *)l;

	http_close(h->http);
	buf_done(&h->request);
	buf_done(&h->answer);
	buf_done(&h->blobs);
	json_decref(h->json);
	free(h->values);
	free(h);
}

/* So that a wrong address is told at once. */
static int read_version(struct over_http *h, struct err *e)
{
	const struct http_request r = {.path = "/v1/api/healthcheck"};
	unsigned status;
	int rc = http_ask(h->http, &r, &h->answer, &status, NULL, e);

	if (rc)
		return ERR_UNREACHABLE;
	json_t *said = json_loadb((const char *)h->answer.data, h->answer.len, 0, NULL);
	snprintf(h->version, sizeof h->version, "%s", json_field_text(said, "version"));
	json_decref(said);
	return h->version[0] ? 0
			     : err_set(e, ERR_PROTOCOL, "%s:%u is not drover's HTTP port",
				       h->address.hosts[0].name, h->address.hosts[0].port);
}

static int http_link_open(struct drover_link **ret_link, const struct connect_options *o,
			  struct err *e)
{
	struct over_http *h = calloc(1, sizeof *h);

	if (!h)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	h->base.protocol = &drover_http;
	buf_init(&h->request, 4ull * DROVER_REQUEST_BYTES_MAX);
	buf_init(&h->answer, ANSWER_BYTES_MAX);
	buf_init(&h->blobs, ANSWER_BYTES_MAX);
	int rc = http_open_address(&h->http, &h->address, o, &form, e);
	if (!h->address.path[0])
		strcpy(h->address.path, "main");
	if (rc == 0)
		rc = read_version(h, e);
	if (rc) {
		http_link_close(&h->base);
		return rc;
	}
	*ret_link = &h->base;
	return 0;
}

static void http_version(struct drover_link *l, char *ret_text, size_t size)
{
	snprintf(ret_text, size, "drover %s", ((struct over_http *)l)->version);
}

/* --- requests --- */

static void put(struct buf *b, const char *text)
{
	buf_append(b, text, strlen(text));
}

static void put_value(struct buf *b, const struct value *v)
{
	char number[40];

	switch (v->type) {
	case VALUE_NULL:
		put(b, "null");
		break;
	case VALUE_INT:
		buf_printf(b, "%lld", (long long)v->i);
		break;
	case VALUE_REAL:
		value_real_text(v->r, number, sizeof number);
		put(b, isfinite(v->r) ? number : "null");
		break;
	case VALUE_TEXT:
		json_put_text(b, v->s);
		break;
	case VALUE_BLOB:
		put(b, "{\"hex\":\"");
		for (size_t i = 0; i < v->s.n; i++)
			buf_printf(b, "%02x", v->s.p[i]);
		put(b, "\"}");
	}
}

/* The statement stands there once for each row: the node sees that they are the same. */
static void make_request(struct over_http *h, const struct drover_statement *s)
{
	struct buf *b = &h->request, text;

	buf_init(&text, STATEMENT_BYTES_MAX);
	json_put_text(&text, slice_str(s->text));
	buf_clear(b);
	put(b, "{\"namespace_id\":");
	json_put_text(b, slice_str(h->address.path));
	put(b, ",\"sql\":\"");
	for (uint32_t i = 0; i < (s->rows_n ? s->rows_n : 1) && text.len > 2; i++) {
		put(b, i ? ";" : "");
		buf_append(b, text.data + 1, text.len - 2); /* without its quotes */
	}
	put(b, "\",\"params\":[");
	for (size_t i = 0; i < (size_t)s->rows_n * s->values_n; i++) {
		put(b, i ? "," : "");
		put_value(b, &s->values[i]);
	}
	put(b, "]}");
	b->failed |= text.failed;
	buf_done(&text);
}

/* --- answers --- */

static const struct {
	const char *word;
	int code;
} codes[] = {
	{"CONFLICT", ERR_CONFLICT},
	{"TOO_MANY_REQUESTS", ERR_BUSY},
	{"NO_LEADER", ERR_BUSY},
	{"TIMEOUT", ERR_BUSY},
	{"UNKNOWN_OUTCOME", ERR_UNKNOWN_OUTCOME},
	{"NOT_FOUND", ERR_NOT_FOUND},
	{"ALREADY_EXISTS", ERR_EXISTS},
	{"LIMIT_EXCEEDED", ERR_LIMIT},
	{"NOT_SUPPORTED", ERR_UNSUPPORTED},
	{"MISSING_AUTHORIZATION", ERR_AUTH},
	{"INVALID_CREDENTIALS", ERR_AUTH},
	{"PERMISSION_DENIED", ERR_AUTH},
};

static int fail(struct over_http *h, unsigned status, struct err *e)
{
	const json_t *error = json_object_get(h->json, "error");
	const char *word = json_field_text(error, "code");
	const char *text = json_field_text(error, "message");
	int code = ERR_REFUSED, cause = 0;

	sscanf(text, "statement %u: %n", &h->base.failed_row, &cause);
	for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
		if (strcmp(word, codes[i].word) == 0)
			code = codes[i].code;
	}
	enum reason reason = sqlite_message_reason(text + cause);
	if (reason == REASON_NO_TABLE)
		code = ERR_NOT_FOUND;
	else if (reason == REASON_DUPLICATE)
		code = ERR_EXISTS;
	return err_because(e, code, reason, NULL, "%s (%s, HTTP %u)", text, word, status);
}

static struct value take_value(struct over_http *h, const json_t *v)
{
	const char *text = json_string_value(v);

	if (text)
		return value_text(slice_of(text, json_string_length(v)));
	if (json_is_integer(v))
		return value_int(json_integer_value(v));
	if (json_is_real(v))
		return value_real(json_real_value(v));
	if (json_is_boolean(v))
		return value_int(json_is_true(v));
	const char *hex = json_string_value(json_object_get(v, "hex"));
	if (!hex)
		return value_null();
	size_t at = h->blobs.len, most = strlen(hex) / 2, n = 0;
	uint8_t *to = buf_reserve(&h->blobs, most + 1);
	if (to)
		sodium_hex2bin(to, most, hex, 2 * most, NULL, &n, NULL);
	h->blobs.len += n;
	/* Its address is set when all are there. */
	return value_blob(slice_of((const void *)(uintptr_t)at, h->blobs.len - at));
}

static int read_rows(struct over_http *h, const json_t *result, struct drover_answer *ret,
		     struct err *e)
{
	const json_t *rows = json_object_get(result, "rows");
	size_t columns_n = json_array_size(json_object_get(result, "schema"));
	size_t rows_n = json_array_size(rows), n = 0;

	if (json_is_true(json_object_get(result, "truncated")))
		return err_set(e, ERR_LIMIT,
			       "the result has more than the %zu rows that a response over HTTP "
			       "holds; add a LIMIT",
			       rows_n);
	*ret = (struct drover_answer){.changes = json_field_int(result, "row_count")};
	if (!columns_n || !rows_n)
		return 0;
	free(h->values);
	h->values = malloc(rows_n * columns_n * sizeof *h->values);
	if (!h->values)
		return err_set(e, ERR_NOMEM, "no memory for an answer");
	buf_clear(&h->blobs);
	for (size_t i = 0; i < rows_n; i++) {
		for (size_t k = 0; k < columns_n; k++)
			h->values[n++] = take_value(h, json_array_get(json_array_get(rows, i), k));
	}
	for (size_t i = 0; i < n; i++) {
		if (h->values[i].type == VALUE_BLOB)
			h->values[i].s.p = h->blobs.data + (size_t)(uintptr_t)h->values[i].s.p;
	}
	*ret = (struct drover_answer){0, h->values, columns_n, rows_n};
	return buf_ok(&h->blobs) ? 0 : err_set(e, ERR_NOMEM, "no memory for an answer");
}

static int http_run(struct drover_link *l, const struct drover_statement *s,
		    struct drover_answer *ret_answer, uint64_t *bytes, struct err *e)
{
	struct over_http *h = (struct over_http *)l;
	struct http_request r = {.path = "/v1/api/sql"};
	unsigned status = 0;
	uint64_t sent = 0;

	l->failed_row = s->rows_n == 1;
	make_request(h, s);
	if (!buf_ok(&h->request))
		return err_set(e, ERR_LIMIT, "the statement is too large for one request");
	r.body = buf_slice(&h->request);
	int rc = http_ask(h->http, &r, &h->answer, &status, &sent, e);
	if (bytes)
		*bytes += sent;
	if (rc)
		return rc == ERR_UNKNOWN_OUTCOME && !s->writes ? ERR_CLOSED : rc;
	json_decref(h->json);
	h->json = json_loadb((const char *)h->answer.data, h->answer.len, 0, NULL);
	if (!h->json)
		return err_set(e, s->writes ? ERR_UNKNOWN_OUTCOME : ERR_PROTOCOL,
			       "%s:%u returned HTTP %u without JSON; is it drover's HTTP port?",
			       h->address.hosts[0].name, h->address.hosts[0].port, status);
	if (status != 200)
		return fail(h, status, e);
	return read_rows(h, json_array_get(json_object_get(h->json, "results"), 0), ret_answer, e);
}

static const char *http_namespace(const struct drover_link *l)
{
	return ((const struct over_http *)l)->address.path;
}

const struct drover_protocol drover_http = {
	.open = http_link_open,
	.close = http_link_close,
	.version = http_version,
	.run = http_run,
	.namespace = http_namespace,
};
