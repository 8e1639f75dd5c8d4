#include "console/data/feed/feed_record.h"

#include "common/proto/record.h"

#include <stdlib.h>

/* The columns of a row change: first those of the old key, then those with new values. */
struct columns {
	const char **names;
	uint32_t *numbers; /* 0, 1, 2 and so on */
	uint32_t n, keys_n;
};

static void add_names(struct columns *c, const json_t *object)
{
	const char *name;
	json_t *value;

	json_object_foreach((json_t *)object, name, value)
	{
		c->numbers[c->n] = c->n;
		c->names[c->n++] = name;
	}
}

static int put_values(struct buf *b, const json_t *object, struct buf *scratch, struct err *e)
{
	const char *name;
	json_t *json;

	json_object_foreach((json_t *)object, name, json)
	{
		struct value v;
		buf_clear(scratch);
		int rc = feed_value(json, scratch, &v, e);
		if (rc)
			return rc;
		value_put(b, &v);
	}
	return 0;
}

/* Marks all columns after the key as changed. */
static void put_mask(struct buf *b, const struct columns *c)
{
	for (uint32_t first = 0; first < c->n; first += 8) {
		uint8_t bits = 0;
		for (uint32_t i = first; i < first + 8 && i < c->n; i++)
			bits |= (uint8_t)((i >= c->keys_n) << (i - first));
		wire_u8(b, bits);
	}
}

static int put_row(struct buf *b, const struct feed_line *l, struct buf *scratch, struct err *e)
{
	const json_t *key = l->op == FEED_INSERT ? NULL : l->key;
	const json_t *after = l->op == FEED_DELETE ? NULL : l->after;
	size_t n = json_object_size(key) + json_object_size(after);
	struct columns c = {
		.names = calloc(n, sizeof *c.names),
		.numbers = calloc(n, sizeof *c.numbers),
		/* An INSERT does not use the key, but a definition must have one. */
		.keys_n = key ? (uint32_t)json_object_size(key) : 1,
	};
	int rc = c.names && c.numbers ? 0 : err_set(e, ERR_NOMEM, "no memory for a change");

	if (!rc) {
		add_names(&c, key);
		add_names(&c, after);
		record_definition_put(scratch, l->table, c.names, c.n, NULL, c.numbers, c.keys_n);
		b->failed |= !buf_ok(scratch);
		record_put_table(b, 0, buf_slice(scratch));
		record_put_row(b, !key ? RECORD_INSERT : after ? RECORD_UPDATE : RECORD_DELETE, 0);
		rc = put_values(b, key, scratch, e);
	}
	if (!rc && key && after)
		put_mask(b, &c);
	if (!rc)
		rc = put_values(b, after, scratch, e);
	free(c.names);
	free(c.numbers);
	return rc;
}

static int put_sequence(struct buf *b, const struct feed_line *l, struct buf *scratch,
			struct err *e)
{
	const json_t *seq = json_object_get(l->after, "seq");
	struct value v = value_null();
	int rc = seq ? feed_value(seq, scratch, &v, e) : 0;

	if (!rc)
		record_put_sequence(b, slice_str(l->table), seq ? &v : NULL);
	return rc;
}

/* The exact bytes of a statement that is not UTF-8 are in `sql_hex`. */
static int put_statement(struct buf *b, const struct feed_line *l, struct buf *scratch,
			 struct err *e)
{
	const json_t *hex = json_object_get(l->document, "sql_hex");
	struct slice sql = l->sql;
	int rc = json_is_string(hex) ? feed_hex(hex, scratch, &sql, e) : 0;

	if (!rc)
		record_put_text(b, sql);
	return rc;
}

int feed_record_put(struct buf *b, const struct feed_line *l, struct err *e)
{
	static const uint8_t no_answer = RECORD_ANSWER_NONE;
	struct buf scratch;

	buf_init(&scratch, b->max);
	record_put_batch(b, l->namespace_id, l->time_us);
	record_put_begin(b, 0, 0, 0);
	int rc = l->op == FEED_DDL	  ? put_statement(b, l, &scratch, e)
		 : l->op == FEED_SEQUENCE ? put_sequence(b, l, &scratch, e)
					  : put_row(b, l, &scratch, e);
	record_put_end(b, slice_of(&no_answer, 1));
	buf_done(&scratch);
	return rc || buf_ok(b) ? rc : err_set(e, ERR_NOMEM, "no memory for a change");
}
