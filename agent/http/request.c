#include "agent/http/request.h"

#include "agent/sql/batch.h"
#include "agent/sql/command.h"
#include "common/array.h"
#include "common/json_read.h"
#include "common/sql_token.h"

#include <ctype.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* --- parameters --- */

static int fail_json(const struct json_reader *json, struct err *e)
{
	return err_set(e, ERR_INVALID, "the body is not JSON: %s (at byte %zu)", json->why,
		       json->at);
}

static int fail_param(const struct json_reader *json, struct err *e)
{
	return json->why ? fail_json(json, e)
			 : err_set(e, ERR_INVALID,
				   "a parameter must be null, true, false, a number, a string, or "
				   "{\"hex\":\"00ff\"} for bytes");
}

/* Parses {"hex":"…"}. If the digits had escapes, they were decoded into r->bytes; the blob then
 * overwrites them, since the buffer may be too small for both. */
static int take_hex(struct http_request *r, struct json_reader *json, struct value *ret_value,
		    struct err *e)
{
	if (json_next(json) != JSON_READ_TEXT || !slice_eq(json->key, slice_str("hex")))
		return fail_param(json, e);
	struct slice hex = json->text;
	if (json_next(json) != JSON_READ_END)
		return fail_param(json, e);
	size_t got = 0;
	if (r->bytes.len > 0 && hex.p + hex.n == r->bytes.data + r->bytes.len)
		buf_cut(&r->bytes, r->bytes.len - hex.n);
	uint8_t *to = buf_reserve(&r->bytes, r->bytes.max - r->bytes.len);
	if (!to)
		return err_set(e, ERR_NOMEM, "no memory for a parameter");
	if (hex.n % 2 ||
	    sodium_hex2bin(to, hex.n / 2, (const char *)hex.p, hex.n, NULL, &got, NULL) ||
	    got != hex.n / 2)
		return err_set(e, ERR_INVALID, "hex must have two digits per byte");
	r->bytes.len += got;
	*ret_value = value_blob(slice_of(to, got));
	return 0;
}

static int take_param(struct http_request *r, struct json_reader *json, enum json_read what,
		      struct value *ret_value, struct err *e)
{
	switch (what) {
	case JSON_READ_NULL:
		*ret_value = value_null();
		return 0;
	case JSON_READ_TRUE:
	case JSON_READ_FALSE:
		*ret_value = value_int(what == JSON_READ_TRUE);
		return 0;
	case JSON_READ_INT:
		*ret_value = value_int(json->i);
		return 0;
	case JSON_READ_REAL:
		*ret_value = value_real(json->real);
		return 0;
	case JSON_READ_TEXT:
		*ret_value = value_text(json->text);
		return 0;
	case JSON_READ_OBJECT:
		return take_hex(r, json, ret_value, e);
	default:
		return fail_param(json, e);
	}
}

static int take_params(struct http_request *r, struct json_reader *json, enum json_read what,
		       struct err *e)
{

	if (what == JSON_READ_NULL)
		return 0;
	if (what != JSON_READ_ARRAY)
		return err_set(e, ERR_INVALID, "params must be an array");
	while ((what = json_next(json)) != JSON_READ_END) {
		if (r->values_n == SQL_PARAMS_MAX)
			return err_set(e, ERR_LIMIT, "params has more than %d values",
				       SQL_PARAMS_MAX);
		if (!ARRAY_GROW(r->values, r->values_n))
			return err_set(e, ERR_NOMEM, "no memory for parameters");
		int rc = take_param(r, json, what, &r->values[r->values_n], e);
		if (rc)
			return rc;
		r->values_n++;
	}
	return 0;
}

/* --- statements --- */

static void copy_upper(struct token t, char *ret_word, size_t size)
{
	size_t n = t.kind == TOKEN_WORD && t.text.n < size ? t.text.n : 0;

	for (size_t i = 0; i < n; i++)
		ret_word[i] = (char)toupper(t.text.p[i]);
	ret_word[n] = 0;
}

static bool one_of(const char *word, const char *const *words)
{
	for (; *words; words++) {
		if (strcmp(word, *words) == 0)
			return true;
	}
	return false;
}

/* Returns the verb that follows the common table expressions of a WITH. */
static struct token verb_after_with(struct slice text, size_t *at)
{
	struct token t, before = {0};
	int depth = 0;

	for (; (t = token_next(text, at)).kind != TOKEN_END; before = t) {
		if (depth == 0 && token_is_char(before, ')') && t.kind == TOKEN_WORD &&
		    !token_is_word(t, "AS"))
			break;
		depth += token_is_char(t, '(') - token_is_char(t, ')');
	}
	return t;
}

static void look_at(struct slice text, struct http_statement *s)
{
	static const char *const changing[] = {"INSERT", "UPDATE", "DELETE", "REPLACE", NULL};
	static const char *const defining[] = {"CREATE", "ALTER", "DROP", NULL};
	struct parsed_command command;
	size_t at = 0;
	struct token verb = token_next(text, &at);

	s->has_with = token_is_word(verb, "WITH");
	if (s->has_with)
		verb = verb_after_with(text, &at);
	copy_upper(verb, s->verb, sizeof s->verb);
	copy_upper(token_next(text, &at), s->object, sizeof s->object);
	if (strcmp(s->object, "TEMP") == 0 || strcmp(s->object, "UNIQUE") == 0)
		copy_upper(token_next(text, &at), s->object, sizeof s->object);
	s->writes = one_of(s->verb, defining) || one_of(s->verb, changing);
	s->own = command_parse(text, &command, NULL) || command.verb != COMMAND_NONE;
}

static int grow(struct http_request *r, struct err *e)
{

	if (r->statements_n == HTTP_STATEMENTS_MAX)
		return err_set(e, ERR_LIMIT, "at most %d statements per request",
			       HTTP_STATEMENTS_MAX);
	if (!ARRAY_GROW(r->statements, r->statements_n))
		return err_set(e, ERR_NOMEM, "no memory for the statements");
	return 0;
}

static int take_statements(struct http_request *r, struct slice sql, struct err *e)
{
	struct sql_batch b;
	uint32_t params_n = 0;
	int rc = batch_init(&b, sql, r->values_n, e);

	if (rc)
		return rc;
	for (;;) {
		size_t from = r->texts.len;
		rc = batch_next(&b, &r->texts, e);
		if (rc != 1)
			break;
		rc = grow(r, e);
		if (rc)
			break;
		struct http_statement *s = &r->statements[r->statements_n++];
		*s = (struct http_statement){
			.end = r->texts.len, .params_at = params_n, .params_n = b.used_n};
		buf_append(&r->params, b.used, b.used_n * sizeof *b.used);
		params_n += b.used_n;
		look_at(slice_of(r->texts.data + from, r->texts.len - from), s);
	}
	batch_done(&b);
	if (rc == 0 && !buf_ok(&r->params))
		return err_set(e, ERR_NOMEM, "no memory for the statements");
	if (rc == 0 && r->statements_n == 0)
		return err_set(e, ERR_INVALID, "sql contains no statement");
	return rc;
}

static int take_namespace(struct http_request *r, const struct json_reader *json,
			  enum json_read what, struct err *e)
{
	if (what == JSON_READ_NULL)
		return 0;
	if (what != JSON_READ_TEXT || json->text.n >= sizeof r->namespace)
		return err_set(e, ERR_INVALID, "namespace_id must be a namespace name");
	memcpy(r->namespace, json->text.p, json->text.n);
	return 0;
}

/* Reads the members of the body's object, and ignores unknown ones. */
static int take_keys(struct http_request *r, struct json_reader *json, struct slice *ret_sql,
		     struct err *e)
{
	static const char *const keys[] = {"sql", "params", "namespace_id"};
	unsigned seen = 0;
	enum json_read what;

	while ((what = json_next(json)) > JSON_READ_END) {
		unsigned key = 0;
		int rc = 0;
		while (key < 3 && !slice_eq(json->key, slice_str(keys[key])))
			key++;
		if (key < 3 && seen & 1u << key)
			return err_set(e, ERR_INVALID, "the body is not JSON: duplicate key %s",
				       keys[key]);
		seen |= 1u << key;
		if (key == 0 && what == JSON_READ_TEXT)
			*ret_sql = json->text;
		else if (key == 1)
			rc = take_params(r, json, what, e);
		else if (key == 2)
			rc = take_namespace(r, json, what, e);
		else
			json_skip(json, what);
		if (rc)
			return rc;
	}
	return 0;
}

int http_request_decode(struct slice json, struct http_request *ret_request, struct err *e)
{
	struct http_request r = {0};
	struct json_reader reader;
	struct slice sql = {0};
	int rc = 0;

	json_reader_init(&reader, json, &r.bytes);
	buf_init(&r.texts, 2 * SQL_REQUEST_BYTES_MAX);
	buf_init(&r.params, 4 * SQL_REQUEST_BYTES_MAX);
	enum json_read what = json_next(&reader);
	if (what == JSON_READ_OBJECT)
		rc = take_keys(&r, &reader, &sql, e);
	else
		json_skip(&reader, what);
	if (rc == 0 && json_next(&reader) == JSON_READ_BAD)
		rc = fail_json(&reader, e);
	if (rc == 0 && !sql.p)
		rc = err_set(e, ERR_INVALID,
			     "the body must be an object with the key sql, such as "
			     "{\"sql\":\"SELECT 1\"}");
	if (rc == 0)
		rc = take_statements(&r, sql, e);
	if (rc)
		http_request_done(&r);
	else
		*ret_request = r;
	return rc;
}

void http_request_done(struct http_request *r)
{
	free(r->statements);
	free(r->values);
	buf_done(&r->texts);
	buf_done(&r->params);
	buf_done(&r->bytes);
	*r = (struct http_request){0};
}

uint32_t http_request_together(const struct http_request *r, uint32_t first)
{
	uint32_t n = 1;

	if (r->statements[first].own)
		return 1;
	while (first + n < r->statements_n && !r->statements[first + n].own)
		n++;
	return n;
}

void http_request_encode(const struct http_request *r, uint32_t first, uint32_t n,
			 struct sql_request *head, struct buf *b)
{
	struct value few[16], *values = few;
	struct sql_writer w;
	const uint32_t *params = (const uint32_t *)(const void *)r->params.data;
	uint32_t most = 0;

	for (uint32_t i = first; i < first + n; i++) {
		const struct http_statement *s = &r->statements[i];
		most = s->params_n > most ? s->params_n : most;
		if (s->writes && !s->own)
			head->mode = SQL_WRITE;
	}
	if (most > 16)
		values = malloc(most * sizeof *values);
	if (!values) {
		b->failed = true;
		return;
	}
	sql_request_begin(&w, b, head, n);
	for (uint32_t i = first; i < first + n; i++) {
		const struct http_statement *s = &r->statements[i];
		size_t from = i ? s[-1].end : 0;
		for (uint32_t k = 0; k < s->params_n; k++)
			values[k] = r->values[params[s->params_at + k]];
		sql_request_add(&w, slice_of(r->texts.data + from, s->end - from), values,
				s->params_n);
	}
	if (values != few)
		free(values);
}
