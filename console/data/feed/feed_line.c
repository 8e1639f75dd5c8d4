#include "console/data/feed/feed_line.h"

#include "common/json.h"
#include "common/proto/incarnation.h"
#include "console/data/feed/moment.h"

#include <math.h>
#include <string.h>

static const char *const ops[] = {
	[FEED_INSERT] = "insert",     [FEED_UPDATE] = "update",	    [FEED_DELETE] = "delete",
	[FEED_DDL] = "ddl",	      [FEED_SEQUENCE] = "sequence", [FEED_START] = "start",
	[FEED_POSITION] = "position",
};

static enum feed_op op_of(const char *name)
{
	for (enum feed_op op = 0; op < FEED_OTHER; op++) {
		if (strcmp(ops[op], name) == 0)
			return op;
	}
	return FEED_OTHER;
}

/* Checks that the line has the fields that its op requires. */
static int check(const struct feed_line *l, struct err *e)
{
	bool row = l->op == FEED_INSERT || l->op == FEED_UPDATE || l->op == FEED_DELETE;

	if (l->op >= FEED_START)
		return 0;
	if (l->seq == 0 || l->tx == 0 || l->n == 0)
		return err_set(e, ERR_INVALID, "it has no seq, tx and n");
	if ((row || l->op == FEED_SEQUENCE) && !l->table)
		return err_set(e, ERR_INVALID, "it has no table");
	if (l->op == FEED_DDL && !l->sql.n)
		return err_set(e, ERR_INVALID, "it has no sql");
	if (row && json_object_size(l->key) == 0)
		return err_set(e, ERR_INVALID, "it has no key");
	if ((l->op == FEED_INSERT || l->op == FEED_UPDATE) && json_object_size(l->after) == 0)
		return err_set(e, ERR_INVALID, "it has no after image");
	return 0;
}

/* Reduces a whole row to the columns that were written. The others include generated columns, which
 * cannot be set, and setting the rest would rewrite their index entries. */
static int reduce_after(struct feed_line *l, struct err *e)
{
	json_t *after = json_object_get(l->document, "after");
	json_t *key = json_object_get(l->document, l->op == FEED_INSERT ? "key" : "new_key");

	if (json_object_clear(after) || (key && json_object_update(after, key)) ||
	    json_object_update(after, json_object_get(l->document, "values")))
		return err_set(e, ERR_INVALID, "it has no after image and values");
	return 0;
}

int feed_line_parse(struct slice text, struct feed_line *ret_line, struct err *e)
{
	json_error_t why;
	json_t *o = json_loadb((const char *)text.p, text.n, JSON_ALLOW_NUL, &why);
	const char *op = json_string_value(json_object_get(o, "op"));
	const char *time = json_string_value(json_object_get(o, "time"));
	const json_t *sql = json_object_get(o, "sql");
	int rc = 0;

	if (!o)
		return err_set(e, ERR_INVALID, "it is not JSON: %s", why.text);
	if (!op) {
		json_decref(o);
		return err_set(e, ERR_INVALID, "it is not output of `drover wal -o json`");
	}
	struct feed_line l = {
		.op = op_of(op),
		.seq = json_field_count(o, "seq"),
		.group = (uint32_t)json_field_count(o, "group"),
		.cluster_id = json_string_value(json_object_get(o, "cluster_id")),
		.incarnation = incarnation_parse_id(json_field_text(o, "incarnation")),
		.tx = json_field_count(o, "tx"),
		.n = json_field_count(o, "n"),
		.part = json_field_count(o, "part"),
		.parts = json_field_count(o, "parts"),
		.last = json_is_true(json_object_get(o, "last")),
		.namespace = json_string_value(json_object_get(o, "namespace")),
		.namespace_id = json_field_count(o, "namespace_id"),
		.table = json_string_value(json_object_get(o, "table")),
		.sql = slice_of(json_string_value(sql), json_string_length(sql)),
		.key = json_object_get(o, "key"),
		.after = json_object_get(o, "after"),
		.document = o,
	};
	if (time)
		rc = moment_parse(time, &l.time_us, e);
	if (!rc && json_is_true(json_object_get(o, "whole")) && l.op != FEED_DELETE)
		rc = reduce_after(&l, e);
	if (!rc)
		rc = check(&l, e);
	if (rc)
		json_decref(o);
	else
		*ret_line = l;
	return rc;
}

void feed_line_done(struct feed_line *l)
{
	json_decref(l->document);
	l->document = NULL;
}

int feed_hex(const json_t *json, struct buf *scratch, struct slice *ret_bytes, struct err *e)
{
	const char *text = json_string_value(json);
	size_t n = json_string_length(json) / 2, at = scratch->len;
	uint8_t *to = buf_reserve(scratch, n + 1); /* never 0 bytes, so NULL means no memory */

	if (!to)
		return err_set(e, ERR_NOMEM, "no memory for a value");
	for (size_t i = 0; i < n; i++) {
		int high = hex_digit(text[2 * i]), low = hex_digit(text[2 * i + 1]);
		if (high < 0 || low < 0)
			return err_set(e, ERR_INVALID, "a value has invalid hex digits");
		to[i] = (uint8_t)(high << 4 | low);
	}
	if (json_string_length(json) % 2)
		return err_set(e, ERR_INVALID, "a value has an odd number of hex digits");
	scratch->len += n;
	*ret_bytes = slice_of(scratch->data + at, n);
	return 0;
}

static int object_value(const json_t *json, struct buf *scratch, struct value *ret_value,
			struct err *e)
{
	const json_t *blob = json_object_get(json, "hex");
	const json_t *text = json_object_get(json, "text_hex");
	const char *real = json_string_value(json_object_get(json, "real"));
	struct slice bytes;
	int rc = 0;

	if (real && strcmp(real, "Infinity") == 0) {
		*ret_value = value_real(INFINITY);
	} else if (real && strcmp(real, "-Infinity") == 0) {
		*ret_value = value_real(-INFINITY);
	} else if (json_is_string(blob)) {
		rc = feed_hex(blob, scratch, &bytes, e);
		if (!rc)
			*ret_value = value_blob(bytes);
	} else if (json_is_string(text)) {
		rc = feed_hex(text, scratch, &bytes, e);
		if (!rc)
			*ret_value = value_text(bytes);
	} else {
		rc = err_set(e, ERR_INVALID, "a value is an object of unknown type");
	}
	return rc;
}

int feed_value(const json_t *json, struct buf *scratch, struct value *ret_value, struct err *e)
{
	switch (json_typeof(json)) {
	case JSON_NULL:
		*ret_value = value_null();
		return 0;
	case JSON_INTEGER:
		*ret_value = value_int(json_integer_value(json));
		return 0;
	case JSON_REAL:
		*ret_value = value_real(json_real_value(json));
		return 0;
	case JSON_STRING:
		*ret_value =
			value_text(slice_of(json_string_value(json), json_string_length(json)));
		return 0;
	case JSON_OBJECT:
		return object_value(json, scratch, ret_value, e);
	default:
		return err_set(e, ERR_INVALID, "a value is not text, a number, null or bytes");
	}
}
