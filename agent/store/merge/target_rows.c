/* The rows of a target: taking them from a change, and reading and writing them in the table. */
#include "agent/store/merge/target.h"

#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/json.h"
#include "common/proto/change.h"

#include <stdlib.h>

static int take_heading(struct target *s, const struct row_change *change, struct err *e)
{
	int *places = realloc(s->places, (change->columns_n + 1) * sizeof *places);
	struct rd names = change->names, formats = change->formats;

	if (!places)
		return err_set(e, ERR_NOMEM, "no memory for a row");
	s->places = places;
	s->heading = change->heading;
	sqlite3_finalize(s->insert);
	sqlite3_finalize(s->rival);
	s->insert = s->rival = NULL;
	memset(s->given, 0, s->columns_n * sizeof *s->given);
	for (uint32_t i = 0; i < change->columns_n; i++) {
		places[i] = target_column(s, rd_bytes(&names));
		if (rd_varint(&formats) == FORMAT_DROPPED)
			places[i] = -1;
		if (places[i] >= 0)
			s->given[places[i]] = !s->columns[places[i]].generated;
	}
	return 0;
}

int target_take(struct target *s, const struct row_change *change, struct err *e)
{
	struct rd names = change->names, before = change->before, after = change->after;
	struct rd formats = change->formats;
	int code = slice_eq(s->heading, change->heading) ? 0 : take_heading(s, change, e);

	if (code)
		return code;
	memset(s->before, 0, 2 * (size_t)s->columns_n * sizeof *s->before);
	for (uint32_t i = 0; i < change->columns_n; i++) {
		struct slice name = rd_bytes(&names);
		struct value was =
			change->operation == ROW_INSERT ? value_null() : value_get(&before);
		struct value is = change->operation == ROW_DELETE ? was : value_get(&after);
		uint32_t format = (uint32_t)rd_varint(&formats);
		if (s->places[i] >= 0) {
			s->columns[s->places[i]].taken_format = format;
			s->columns[s->places[i]].assigned = change->operation == ROW_UPDATE &&
							    change->marks.n &&
							    change->marks.p[i] & COLUMN_ASSIGNED;
			s->columns[s->places[i]].changed = !value_eq(&was, &is);
			s->before[s->places[i]] = was;
			s->after[s->places[i]] = is;
		} else if (s->places[i] != TARGET_OMITTED && !value_eq(&was, &is)) {
			code = err_set(e, ERR_UNSUPPORTED, "table %s no longer has the column %.*s",
				       s->name, (int)name.n, (const char *)name.p);
		}
	}
	return code;
}

int target_check_key(const struct target *s, const struct row_change *change, bool retries,
		     struct err *e)
{
	bool fits = true;

	for (uint32_t i = 0; i < s->keys_n; i++)
		fits &= s->before[s->keys[i]].type != VALUE_NULL;
	for (uint32_t i = 0; i < change->marks.n && !retries; i++)
		fits &= (change->marks.p[i] & COLUMN_KEY) ==
			(s->places[i] >= 0 && target_is_key(s, (uint32_t)s->places[i]));
	if (fits || change->operation == ROW_INSERT)
		return 0;
	return err_set(e, ERR_UNSUPPORTED,
		       "table %s has another primary key now; give the row's key with RETRY "
		       "CONFLICT ... SET",
		       s->name);
}

int target_check_formats(const struct target *s, const struct row_change *change, bool retries,
			 struct err *e)
{
	for (uint32_t i = 0; i < s->columns_n; i++) {
		const struct target_column *c = &s->columns[i];
		if (!s->given[i] || c->corrected ||
		    column_formats_match(c->taken_format, c->format) ||
		    (retries && c->taken_format == (c->format | FORMAT_UNCONVERTED)))
			continue;
		/* An added column whose value could not be computed has no format. */
		bool lacks =
			change->operation == ROW_INSERT && c->taken_format == FORMAT_UNCONVERTED;
		if (lacks || target_is_key(s, i) || !value_eq(&s->before[i], &s->after[i]))
			return err_set(e, ERR_UNSUPPORTED,
				       "%s.%s has another type now, and %s; give it with RETRY "
				       "CONFLICT ... SET",
				       s->name, c->name,
				       c->taken_format & FORMAT_UNCONVERTED
					       ? "the value could not be converted"
					       : "it is not known how to convert the value");
	}
	return 0;
}

void targets_forget_headings(struct targets *all)
{
	for (struct target *s = all->first; s; s = s->next)
		s->heading = slice_str("");
}

/* The rowid comes first, and is 0 in a table without one. */
static void put_results(sqlite3_str *sql, const struct target *s)
{
	if (s->aliased)
		sqlite3_str_appendf(sql, "\"%w\"", s->columns[s->keys[0]].name);
	else
		sqlite3_str_appendall(sql, s->hidden_rowid ? s->hidden_rowid : "0");
	for (uint32_t i = 0; i < s->columns_n; i++)
		sqlite3_str_appendf(sql, ",\"%w\"", s->columns[i].name);
}

static void put_where(sqlite3_str *sql, const struct target *s)
{
	for (uint32_t i = 0; i < s->keys_n; i++)
		sqlite3_str_appendf(sql, "%s\"%w\"=?", i ? " AND " : " WHERE ",
				    s->columns[s->keys[i]].name);
}

static void put_key(struct target *s, uint32_t at, const struct value *row)
{
	for (uint32_t i = 0; i < s->keys_n; i++)
		s->params[at + i] = row[s->keys[i]];
}

/* Runs a statement with put_results(). The values are copied, since it is reset. */
static int read_current(struct connection *c, struct target *s, sqlite3_stmt *stmt, struct err *e)
{
	for (int i = 0; i < sqlite3_bind_parameter_count(stmt); i++)
		connection_bind(stmt, i + 1, &s->params[i]);
	int found = own_sql_step(c, stmt, e);

	buf_clear(&s->current_bytes);
	for (uint32_t i = 0; found == 1 && i < s->columns_n; i++) {
		struct value v = value_of_column(stmt, (int)i + 1);
		value_put(&s->current_bytes, &v);
	}
	s->current_rowid = found == 1 ? sqlite3_column_int64(stmt, 0) : 0;
	sqlite3_reset(stmt);
	if (!buf_ok(&s->current_bytes))
		return err_set(e, ERR_NOMEM, "no memory for a row");

	struct rd values = rd_of(buf_slice(&s->current_bytes));
	for (uint32_t i = 0; found == 1 && i < s->columns_n; i++)
		s->current[i] = value_get(&values);
	return found;
}

static sqlite3_str *select_text(const struct target *s)
{
	sqlite3_str *sql = sqlite3_str_new(NULL);

	sqlite3_str_appendall(sql, "SELECT ");
	put_results(sql, s);
	sqlite3_str_appendf(sql, " FROM main.\"%w\"", s->name);
	return sql;
}

int target_find_row(struct connection *c, struct target *s, const struct value *row, struct err *e)
{
	if (s->keys_n == 0)
		return 0;
	if (!s->select) {
		sqlite3_str *sql = select_text(s);
		put_where(sql, s);
		int code = own_sql_prepare_built(c, sql, &s->select, e);
		if (code)
			return code;
	}
	put_key(s, 0, row);
	return read_current(c, s, s->select, e);
}

int target_find_named(struct connection *c, struct target *s, struct value name, struct err *e)
{
	struct rd key = rd_of(name.type == VALUE_BLOB ? name.s : slice_str(""));
	sqlite3_stmt *stmt = NULL;

	for (uint32_t i = 0; i < s->keys_n; i++)
		s->current[s->keys[i]] = s->rowid ? name : value_get(&key);
	if (s->aliased || !s->rowid)
		return target_find_row(c, s, s->current, e);

	sqlite3_str *sql = select_text(s);
	sqlite3_str_appendf(sql, " WHERE %s=?", s->hidden_rowid);
	s->params[0] = name;
	int code = own_sql_prepare_built(c, sql, &stmt, e);
	if (!code)
		code = read_current(c, s, stmt, e);
	sqlite3_finalize(stmt);
	return code;
}

/* OR ABORT overrides the table's own ON CONFLICT clauses, which would drop a row silently. */
static sqlite3_str *insert_text(const struct target *s)
{
	sqlite3_str *sql = sqlite3_str_new(NULL);
	uint32_t n = 0;

	sqlite3_str_appendf(sql, "INSERT OR ABORT INTO main.\"%w\"", s->name);
	for (uint32_t i = 0; i < s->columns_n; i++)
		if (s->given[i])
			sqlite3_str_appendf(sql, "%s\"%w\"", n++ ? "," : "(", s->columns[i].name);
	for (uint32_t i = 0; i < n; i++)
		sqlite3_str_appendall(sql, i ? ",?" : ")VALUES(?");
	sqlite3_str_appendall(sql, n ? ")" : " DEFAULT VALUES");
	return sql;
}

static void put_given(struct target *s)
{
	for (uint32_t i = 0, n = 0; i < s->columns_n; i++)
		if (s->given[i])
			s->params[n++] = s->after[i];
}

int target_insert(struct connection *c, struct target *s, struct err *e)
{
	int code = s->insert ? 0 : own_sql_prepare_built(c, insert_text(s), &s->insert, e);

	put_given(s);
	return code ? code : merge_statement_run(c, s->insert, s->params, NULL, e);
}

int target_find_rival(struct connection *c, struct target *s, struct err *e)
{
	if (!s->rival) {
		sqlite3_str *sql = insert_text(s);
		const struct target_column *any = s->columns;
		while (any->generated)
			any++;
		sqlite3_str_appendf(sql, " ON CONFLICT DO UPDATE SET \"%w\"=\"%w\" RETURNING ",
				    any->name, any->name);
		put_results(sql, s);
		int code = own_sql_prepare_built(c, sql, &s->rival, e);
		if (code)
			return code;
	}
	put_given(s);
	return read_current(c, s, s->rival, e);
}

int target_update(struct connection *c, struct target *s, struct err *e)
{
	uint32_t n = 0;

	if (!s->update) {
		sqlite3_str *sql = sqlite3_str_new(NULL);
		sqlite3_str_appendf(sql, "UPDATE OR ABORT main.\"%w\" SET ", s->name);
		for (uint32_t i = 0; i < s->columns_n; i++)
			if (!s->columns[i].generated)
				sqlite3_str_appendf(sql, "%s\"%w\"=?", n++ ? "," : "",
						    s->columns[i].name);
		put_where(sql, s);
		int code = own_sql_prepare_built(c, sql, &s->update, e);
		if (code)
			return code;
	}
	n = 0;
	for (uint32_t i = 0; i < s->columns_n; i++)
		if (!s->columns[i].generated)
			s->params[n++] = s->after[i];
	put_key(s, n, s->current);
	return merge_statement_run(c, s->update, s->params, NULL, e);
}

int target_delete(struct connection *c, struct target *s, struct err *e)
{
	if (!s->delete) {
		sqlite3_str *sql = sqlite3_str_new(NULL);
		sqlite3_str_appendf(sql, "DELETE FROM main.\"%w\"", s->name);
		put_where(sql, s);
		int code = own_sql_prepare_built(c, sql, &s->delete, e);
		if (code)
			return code;
	}
	put_key(s, 0, s->current);
	return merge_statement_run(c, s->delete, s->params, NULL, e);
}

static void put_row(struct buf *b, const struct target *s, const struct value *row)
{
	for (uint32_t i = 0; row && i < s->columns_n; i++)
		if (!s->columns[i].generated)
			value_put(b, &row[i]);
}

void target_put_heading(struct buf *b, const struct target *s, const bool *assigned)
{
	struct buf heading;
	uint32_t n = 0;

	for (uint32_t i = 0; i < s->columns_n; i++)
		n += !s->columns[i].generated;
	buf_init(&heading, SIZE_MAX);
	wire_str(&heading, s->name);
	wire_varint(&heading, n);
	for (uint32_t i = 0; i < s->columns_n; i++)
		if (!s->columns[i].generated)
			wire_str(&heading, s->columns[i].name);
	if (s->all->ns->store->o.merge_format_2) {
		wire_varint(&heading, s->all->log.last_us);
		for (uint32_t i = 0; i < s->columns_n; i++)
			if (!s->columns[i].generated)
				wire_varint(&heading, s->columns[i].format);
		for (uint32_t i = 0; i < s->columns_n; i++)
			if (!s->columns[i].generated)
				wire_u8(&heading,
					(target_is_key(s, i) ? COLUMN_KEY : 0) |
						(assigned && assigned[i] ? COLUMN_ASSIGNED : 0));
	}

	wire_bytes(b, buf_slice(&heading));
	b->failed |= !buf_ok(&heading);
	buf_done(&heading);
}

void target_put_change(struct buf *b, const struct target *s, bool with_heading,
		       const struct value *before, const struct value *after)
{
	wire_u8(b, !before ? ROW_INSERT : after ? ROW_UPDATE : ROW_DELETE);
	if (with_heading)
		target_put_heading(b, s, NULL);
	else
		wire_str(b, "");
	put_row(b, s, before);
	put_row(b, s, after);
}

void target_put_json(struct buf *b, const struct target *s, const struct value *row)
{
	const char *between = "{";

	for (uint32_t i = 0; i < s->columns_n; i++) {
		if (s->columns[i].generated)
			continue;
		buf_put_text(b, between);
		json_put_text(b, slice_str(s->columns[i].name));
		buf_put_text(b, ":");
		change_json_value(b, &row[i]);
		between = ",";
	}
	buf_put_text(b, "}");
}
