#include "agent/store/rows/row_image.h"

#include "agent/store/schema/absent.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/proto/record.h"

#include <assert.h>
#include <math.h>

struct value row_image_value(const struct schema_column *column, sqlite3_value *v)
{
	struct value value = value_of_sqlite(v);

	return column->real && value.type == VALUE_INT ? value_real((double)value.i) : value;
}

static int unreadable(const struct schema_table *t, struct err *e)
{
	return err_set(e, ERR_NOMEM, "a changed row could not be read (table %s)", t->name);
}

static int complete(const struct schema_table *t, struct schema_column *column, sqlite3_value *v,
		    struct value *ret_value, struct err *e)
{
	v = schema_value(column, v);
	if (column->has_default && absent_is(v))
		return unreadable(t, e);
	*ret_value = row_image_value(column, v);
	return 0;
}

/* "SELECT a, b FROM t WHERE key = ?", for the whole row. */
static int prepare_reread(struct connection *c, struct schema_table *t, struct err *e)
{
	struct record_table def;
	struct rd generated = rd_of(buf_slice(&t->generated));
	sqlite3_str *str = sqlite3_str_new(NULL);
	bool sound = record_table_decode(buf_slice(&t->definition), &def);
	struct rd columns = def.columns;

	assert(sound);
	rd_varint(&generated);
	sqlite3_str_appendall(str, t->columns_n + t->generated_n ? "SELECT " : "SELECT 0");
	for (uint32_t i = 0; i < t->columns_n + t->generated_n; i++) {
		sqlite3_str_appendall(str, i ? "," : "");
		connection_append_name(str, rd_bytes(i < t->columns_n ? &columns : &generated));
	}
	sqlite3_str_appendf(str, " FROM main.\"%w\"", t->name);
	for (uint32_t i = 0; i < (t->rowid ? 1 : t->keys_n); i++) {
		sqlite3_str_appendall(str, i ? " AND " : " WHERE ");
		connection_append_name(str, t->rowid ? def.rowid_name
						     : record_table_column(&def, t->keys[i]));
		sqlite3_str_appendall(str, "=?");
	}
	return own_sql_prepare_built(c, str, &t->reread, e);
}

int row_image_reader(struct connection *c, struct schema_table *t, sqlite3_stmt **ret_stmt,
		     struct err *e)
{
	int code = t->reread ? 0 : prepare_reread(c, t, e);

	if (!code)
		*ret_stmt = t->reread;
	return code;
}

static bool is_selected(const struct schema_table *t, const uint8_t *mask, uint32_t column)
{
	return !mask || (column < t->columns_n && record_mask_has(mask, column));
}

/* The hook is called before the table's own B-tree changes, so the row is still there. */
static int put_reread(struct buf *b, struct connection *c, struct schema_table *t, int64_t rowid,
		      const uint8_t *mask, struct err *e)
{
	int code = t->reread ? 0 : prepare_reread(c, t, e);

	if (code)
		return code;
	int rc = t->rowid ? sqlite3_bind_int64(t->reread, 1, rowid) : SQLITE_OK;
	for (uint32_t i = 0; i < t->keys_n && rc == SQLITE_OK; i++) {
		sqlite3_value *key;
		rc = sqlite3_preupdate_old(c->db, t->columns[t->keys[i]].at[HOOK_OLD], &key);
		if (rc == SQLITE_OK)
			rc = sqlite3_bind_value(t->reread, (int)i + 1, key);
	}
	if (rc == SQLITE_OK)
		rc = sqlite3_step(t->reread);
	for (uint32_t i = 0; rc == SQLITE_ROW && i < t->columns_n + t->generated_n; i++) {
		struct value value = value_of_column(t->reread, (int)i);
		if (is_selected(t, mask, i))
			value_put(b, &value);
	}
	if (rc == SQLITE_DONE)
		code = err_set(e, ERR_UNSUPPORTED,
			       "cannot find the old row by its key; put the key columns first in "
			       "the table, or use a rowid (table %s)",
			       t->name);
	else if (rc != SQLITE_ROW)
		code = connection_error(c, e);
	sqlite3_reset(t->reread);
	return code;
}

int row_image_old(struct buf *b, struct connection *c, struct schema_table *t, int64_t rowid,
		  const uint8_t *mask, struct err *e)
{
	size_t start = b->len;

	for (uint32_t i = 0; i < t->columns_n + t->generated_n && buf_ok(b); i++) {
		struct schema_column *column = &t->columns[i];
		struct value value;
		sqlite3_value *v;
		if (!is_selected(t, mask, i))
			continue;
		if (sqlite3_preupdate_old(c->db, column->at[HOOK_OLD], &v) != SQLITE_OK)
			return unreadable(t, e);
		int code = complete(t, column, v, &value, e);
		if (code)
			return code;
		if (column->mistyped && value.type == VALUE_REAL && value.r == trunc(value.r)) {
			bool internal = c->internal;
			buf_cut(b, start);
			c->internal = true;
			code = put_reread(b, c, t, rowid, mask, e);
			c->internal = internal;
			return code;
		}
		value_put(b, &value);
	}
	return 0;
}

int row_image_new(struct buf *b, struct connection *c, struct schema_table *t, int op,
		  uint32_t first, struct err *e)
{
	for (uint32_t i = first; i < t->columns_n + t->generated_n; i++) {
		struct schema_column *column = &t->columns[i];
		int at = column->at[hook_columns_new_image(op)];
		struct value value;
		sqlite3_value *v;
		if (sqlite3_preupdate_new(c->db, at, &v) != SQLITE_OK)
			return unreadable(t, e);
		int code = complete(t, column, v, &value, e);
		if (code)
			return code;
		value_put(b, &value);
	}
	return 0;
}
