#include "common/proto/change.h"

#include "common/clock.h"
#include "common/json.h"
#include "common/utf8.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

static void put(struct buf *b, const char *text)
{
	buf_append(b, text, strlen(text));
}

/* Every value can be read back exactly: what JSON cannot represent is an object with one key. */
void change_json_value(struct buf *b, const struct value *v)
{
	char real[40];

	switch (v->type) {
	case VALUE_NULL:
		put(b, "null");
		break;
	case VALUE_INT:
		buf_printf(b, "%" PRId64, v->i);
		break;
	case VALUE_REAL:
		if (isinf(v->r)) {
			put(b, v->r > 0 ? "{\"real\":\"Infinity\"}" : "{\"real\":\"-Infinity\"}");
		} else if (isnan(v->r)) {
			put(b, "null"); /* SQLite stores no NaN */
		} else {
			value_real_text(v->r, real, sizeof real);
			put(b, real);
		}
		break;
	case VALUE_TEXT:
		if (utf8_sound(v->s) == v->s.n) {
			json_put_text(b, v->s);
			break;
		}
		put(b, "{\"text_hex\":\"");
		buf_put_hex(b, v->s);
		put(b, "\"}");
		break;
	case VALUE_BLOB:
		put(b, "{\"hex\":\"");
		buf_put_hex(b, v->s);
		put(b, "\"}");
		break;
	}
}

/* Writes columns into an object; *between is the separator before the next one. */
static void put_columns(struct buf *b, const struct change_line *l, bool keys, bool others,
			const char **between)
{
	for (size_t i = 0; i < l->values_n; i++) {
		const struct record_value *v = &l->values[i];
		if (!(change_is_key(l->record, v) ? keys : others))
			continue;
		put(b, *between);
		json_put_text(b, record_table_column(l->record->table, v->column));
		put(b, ":");
		change_json_value(b, &v->value);
		*between = ",";
	}
}

static void put_rowid(struct buf *b, const struct record *r, int64_t rowid, const char **between)
{
	put(b, *between);
	json_put_text(b, r->table->rowid_name);
	buf_printf(b, ":%" PRId64, rowid);
	*between = ",";
}

void change_json_key(struct buf *b, const struct change_line *l)
{
	const char *between = "";

	put(b, "{");
	if (l->record->table->rowid_name.n)
		put_rowid(b, l->record, l->record->rowid, &between);
	else
		put_columns(b, l, true, false, &between);
	put(b, "}");
}

void change_json_values(struct buf *b, const struct change_line *l)
{
	const char *between = "";

	put(b, "{");
	put_columns(b, l, false, true, &between);
	put(b, "}");
}

/* Writes an inserted row completely, and the new values of an updated row. In an update of a table
 * without rowid, the old key comes first and is marked as such; a new key is among the other
 * values. */
static void put_after(struct buf *b, const struct change_line *l)
{
	const struct record *r = l->record;
	const char *between = "";

	put(b, "{");
	if (r->table->rowid_name.n && (r->kind == RECORD_INSERT || r->new_rowid != r->rowid))
		put_rowid(b, r, r->new_rowid, &between);
	put_columns(b, l, r->kind == RECORD_INSERT, true, &between);
	put(b, "}");
}

static void put_whole(struct buf *b, const struct record *r, int64_t rowid, const struct value *row)
{
	const struct record_table *t = r->table;
	struct rd columns = t->columns, generated = t->generated;
	const char *between = "";

	put(b, "{");
	if (t->rowid_name.n)
		put_rowid(b, r, rowid, &between);
	for (uint32_t i = 0; i < record_whole_n(t); i++) {
		put(b, between);
		json_put_text(b, rd_bytes(i < t->columns_n ? &columns : &generated));
		put(b, ":");
		change_json_value(b, &row[i]);
		between = ",";
	}
	put(b, "}");
}

void change_json_before(struct buf *b, const struct change_line *l)
{
	if (l->record->kind == RECORD_INSERT)
		put(b, "null");
	else if (l->before)
		put_whole(b, l->record, l->record->rowid, l->before);
	else
		change_json_key(b, l);
}

void change_json_after(struct buf *b, const struct change_line *l)
{
	if (l->record->kind == RECORD_DELETE)
		put(b, "null");
	else if (l->after)
		put_whole(b, l->record, l->record->new_rowid, l->after);
	else
		put_after(b, l);
}

static void put_row(struct buf *b, const struct change_line *l)
{
	const struct record *r = l->record;
	const char *between = "";

	put(b, ",\"key\":");
	change_json_key(b, l);
	if (r->kind == RECORD_UPDATE && r->table->rowid_name.n && r->new_rowid != r->rowid) {
		put(b, ",\"new_key\":{");
		put_rowid(b, r, r->new_rowid, &between);
		put(b, "}");
	}
	if (r->kind != RECORD_DELETE) {
		put(b, ",\"values\":");
		change_json_values(b, l);
	}
	if (change_is_whole(l))
		put(b, ",\"whole\":true");
	put(b, ",\"before\":");
	change_json_before(b, l);
	put(b, ",\"after\":");
	change_json_after(b, l);
}

static void put_named(struct buf *b, const char *key, struct slice text)
{
	buf_printf(b, ",\"%s\":", key);
	json_put_text(b, text);
}

static void put_origin(struct buf *b, const struct change_line *l)
{
	char time[CLOCK_TEXT_BYTES];

	if (l->hlc_us) {
		clock_format_us(l->hlc_us, time);
		put_named(b, "time", slice_str(time));
	}
	if (l->namespace) {
		put_named(b, "namespace", slice_str(l->namespace));
		buf_printf(b, ",\"namespace_id\":%" PRIu64, l->namespace_id);
	}
	if (l->client)
		buf_printf(b, ",\"client\":\"%016" PRIx64 "\",\"sequence\":%" PRIu64, l->client,
			   l->sequence);
	if (l->user.n)
		put_named(b, "user", l->user);
}

void change_json_line(struct buf *b, const struct change_line *l)
{
	buf_printf(b,
		   "{\"seq\":%" PRIu64 ",\"index\":%" PRIu64 ",\"term\":%" PRIu64 ",\"group\":%u",
		   l->entry->index, l->entry->index, l->entry->term, l->group);
	put_origin(b, l);
	if (l->table.n)
		put_named(b, "table", l->table);
	put_named(b, "op", slice_str(l->op));
	if (l->sql.n)
		put_named(b, "sql", l->sql);
	/* A binary default, for example: `sql` has replacement characters instead. */
	if (utf8_sound(l->sql) != l->sql.n) {
		put(b, ",\"sql_hex\":\"");
		buf_put_hex(b, l->sql);
		put(b, "\"");
	}
	if (l->record && l->record->kind == RECORD_SEQUENCE) {
		put(b, ",\"after\":");
		if (l->record->present) {
			put(b, "{\"seq\":");
			change_json_value(b, &l->record->value);
			put(b, "}");
		} else {
			put(b, "null");
		}
	} else if (l->record) {
		put_row(b, l);
	}
	if (l->parts)
		buf_printf(b, ",\"part\":%u,\"parts\":%u", l->part, l->parts);
	if (l->n)
		buf_printf(b, ",\"tx\":%" PRIu64 ",\"n\":%" PRIu64 ",\"last\":%s", l->tx, l->n,
			   l->last ? "true" : "false");
	put(b, "}\n");
}

void change_json_position(struct buf *b, const char *op, uint64_t seq, const struct change_scope *o)
{
	buf_printf(b, "{\"seq\":%" PRIu64 ",\"index\":%" PRIu64 ",\"group\":%u", seq, seq,
		   o->group);
	if (o->cluster_id)
		put_named(b, "cluster_id", slice_str(o->cluster_id));
	if (o->incarnation)
		buf_printf(b, ",\"incarnation\":\"%" PRIu64 "\"", o->incarnation);
	if (o->namespace)
		put_named(b, "namespace", slice_str(o->namespace));
	if (o->namespace_id)
		buf_printf(b, ",\"namespace_id\":%" PRIu64, o->namespace_id);
	if (o->table)
		put_named(b, "table", slice_str(o->table));
	buf_printf(b, ",\"op\":\"%s\"}\n", op);
}
