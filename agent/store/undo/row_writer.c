#include "agent/store/undo/row_writer.h"

#include "agent/store/functions/zones.h"
#include "agent/store/sqlite/own_sql.h"

#include <stdlib.h>

/* In the statements, parameter i + 1 is column i, and the key follows them. */
struct row_writer {
	struct target *s;
	struct connection *c;
	uint32_t width; /* with a hidden rowid */
	const uint32_t *key;
	uint32_t key_n;
	bool derives; /* the table computes some of its columns */
	sqlite3_stmt *select, *write[UNDO_VERBS];
	struct undo_cell *before, *after, *reverted;
	struct value *params;
	struct buf found;
};

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for a row");
}

static const char *name_of(const struct row_writer *w, uint32_t column)
{
	return column < w->s->columns_n ? w->s->columns[column].name : w->s->hidden_rowid;
}

/* Appends the columns that can be written, `between`, and their parameters. */
static void put_columns(sqlite3_str *sql, const struct row_writer *w, const char *between)
{
	for (int params = 0; params <= 1; params++) {
		for (uint32_t i = 0, n = 0; i < w->width; i++) {
			if (i < w->s->columns_n && w->s->columns[i].generated)
				continue;
			sqlite3_str_appendall(sql, n++ ? "," : "(");
			if (params)
				sqlite3_str_appendf(sql, "?%u", i + 1);
			else
				sqlite3_str_appendf(sql, "\"%w\"", name_of(w, i));
		}
		sqlite3_str_appendf(sql, ")%s", params ? "" : between);
	}
}

static void put_where(sqlite3_str *sql, const struct row_writer *w)
{
	for (uint32_t i = 0; i < w->key_n; i++)
		sqlite3_str_appendf(sql, " %s \"%w\"=?%u", i ? "AND" : "WHERE",
				    name_of(w, w->key[i]), w->width + i + 1);
}

static int prepare_select(struct row_writer *w, struct err *e)
{
	sqlite3_str *sql = sqlite3_str_new(NULL);

	for (uint32_t i = 0; i < w->width; i++)
		sqlite3_str_appendf(sql, "%s\"%w\"", i ? "," : "SELECT ", name_of(w, i));
	sqlite3_str_appendf(sql, " FROM main.\"%w\"", w->s->name);
	put_where(sql, w);
	return own_sql_prepare_built(w->c, sql, &w->select, e);
}

/* OR ABORT overrides the table's own ON CONFLICT clauses, which would drop a row silently. */
static int prepare_write(struct row_writer *w, enum undo_verb verb, struct err *e)
{
	static const char *const heads[] = {[UNDO_UPDATE] = "UPDATE OR ABORT main.\"%w\" SET",
					    [UNDO_INSERT] = "INSERT OR ABORT INTO main.\"%w\"",
					    [UNDO_DELETE] = "DELETE FROM main.\"%w\""};
	sqlite3_str *sql = sqlite3_str_new(NULL);

	sqlite3_str_appendf(sql, heads[verb], w->s->name);
	if (verb != UNDO_DELETE)
		put_columns(sql, w, verb == UNDO_INSERT ? "VALUES" : "=");
	if (verb != UNDO_INSERT)
		put_where(sql, w);
	return own_sql_prepare_built(w->c, sql, &w->write[verb], e);
}

int row_writer_new(struct row_writer **ret_writer, struct target *s, struct err *e)
{
	struct row_writer *w = calloc(1, sizeof *w);
	bool hidden = s->rowid && !s->aliased;

	if (!w)
		return no_memory(e);
	w->s = s;
	w->c = &s->all->ns->connection;
	w->width = s->columns_n + hidden;
	w->key = hidden ? &s->columns_n : s->keys;
	w->key_n = hidden ? 1 : s->keys_n;
	for (uint32_t i = 0; i < s->columns_n; i++)
		w->derives |= s->columns[i].derived;
	w->before = calloc(w->width, sizeof *w->before);
	w->after = calloc(w->width, sizeof *w->after);
	w->reverted = calloc(w->width, sizeof *w->reverted);
	w->params = calloc(w->width + w->key_n, sizeof *w->params);
	buf_init(&w->found, SIZE_MAX);

	int code = w->before && w->after && w->reverted && w->params ? prepare_select(w, e)
								     : no_memory(e);
	if (code)
		row_writer_free(w);
	else
		*ret_writer = w;
	return code;
}

void row_writer_free(struct row_writer *w)
{
	if (!w)
		return;
	sqlite3_finalize(w->select);
	for (int i = 0; i < UNDO_VERBS; i++)
		sqlite3_finalize(w->write[i]);
	buf_done(&w->found);
	free(w->before);
	free(w->after);
	free(w->reverted);
	free(w->params);
	free(w);
}

/* Replaces *into by the row that has the key of `row`. Returns 1, or 0 if there is none. */
static int find(struct row_writer *w, const struct undo_cell *row, struct buf *into, struct err *e)
{
	for (uint32_t i = 0; i < w->key_n; i++)
		connection_bind(w->select, (int)(w->width + i + 1), &row[w->key[i]].value);
	int found = own_sql_step(w->c, w->select, e);

	buf_clear(into);
	for (uint32_t i = 0; found == 1 && i < w->width; i++) {
		struct value v = value_of_column(w->select, (int)i);
		wire_varint(into, i);
		value_put(into, &v);
	}
	sqlite3_reset(w->select);
	return buf_ok(into) ? found : no_memory(e);
}

/* Writes w->after over the row that has the key of w->before. */
static int write_row(struct row_writer *w, enum undo_verb verb, struct err *e)
{
	struct capture *k = &w->s->all->ns->capture;
	int code = w->write[verb] ? 0 : prepare_write(w, verb, e);

	for (uint32_t i = 0; i < w->width; i++)
		w->params[i] = w->after[i].value;
	for (uint32_t i = 0; i < w->key_n; i++)
		w->params[w->width + i] = w->before[w->key[i]].value;
	/* Resets the state that SQL functions keep for one statement, as the table's rules need. */
	zones_begin(slice_str(" "), ZONES_WRITE);
	if (!code)
		code = merge_statement_run(w->c, w->write[verb], w->params, NULL, e);
	return code || (code = capture_settle(k, e)) ? code : capture_check(k, e);
}

/* Fills the writer's rows with the old one and the one that is wanted. */
static int load(struct row_write *r, struct err *e)
{
	struct row_writer *w = r->writer;

	undo_cells_get(buf_slice(&r->before), w->before, w->width);
	memcpy(w->after, w->before, w->width * sizeof *w->after);
	if (undo_cells_add(r->change.cells, w->after, w->width))
		return 0;
	return err_set(e, ERR_INVALID, "a change does not fit table %s", w->s->name);
}

/* Records the row as it was written, with what the table has computed. */
static int note_result(struct row_write *r, struct err *e)
{
	struct row_writer *w = r->writer;

	if (w->derives) {
		int found = find(w, w->after, &r->after, e);
		if (found)
			return found < 0 ? found : 0;
		return err_set(e, ERR_SQL, "its generated key would differ");
	}
	buf_clear(&r->after);
	undo_cells_put(&r->after, w->after, w->width);
	return buf_ok(&r->after) ? 0 : no_memory(e);
}

/* Returns 0 if all ON UPDATE timestamps of the row are right. Otherwise it updates the row and
 * returns 1: it corrects the wrong timestamps, or with `reverts`, sets the right ones back to their
 * values in r->after. */
static int write_timestamps(struct row_write *r, bool reverts, struct err *e)
{
	struct row_writer *w = r->writer;
	bool differs = false;

	if (load(r, e) || find(w, w->after, &w->found, e) < 0)
		return e->code;
	undo_cells_get(buf_slice(&w->found), w->before, w->width);
	undo_cells_get(buf_slice(&r->after), w->reverted, w->width);
	for (struct rd columns = rd_of(r->change.timestamps);
	     rd_ok(&columns) && rd_left(&columns);) {
		uint64_t i = rd_varint(&columns);
		if (i >= w->width)
			continue;
		bool is_wanted = value_eq(&w->before[i].value, &w->after[i].value);
		differs |= !is_wanted;
		if (!reverts || is_wanted)
			w->before[i] = reverts ? w->reverted[i] : w->after[i];
	}
	memcpy(w->after, w->before, w->width * sizeof *w->after);
	return !differs ? 0 : write_row(w, UNDO_UPDATE, e) ? e->code : 1;
}

/* The table's rules set every ON UPDATE timestamp that an update does not change to the current
 * time. So if the undo has changed timestamp A but not B, correcting B spoils A. Reverting B then
 * leaves both wrong, and a last update can correct both at once. */
static int reset_timestamps(struct row_write *r, struct err *e)
{
	int rc = write_timestamps(r, false, e);

	if (rc == 1)
		rc = write_timestamps(r, true, e);
	if (rc == 1)
		rc = write_timestamps(r, false, e);
	return rc < 0 ? rc : 0;
}

int row_write_insert(struct row_write *r, struct err *e)
{
	struct row_writer *w = r->writer;
	struct value *rowid = &w->after[w->width - 1].value;
	int taken = load(r, e);

	if (!taken && w->width > w->s->columns_n)
		taken = find(w, w->after, &w->found, e);
	if (taken < 0)
		return taken;
	if (taken)
		*rowid = value_null();
	int code = write_row(w, UNDO_INSERT, e);
	if (taken)
		*rowid = value_int(sqlite3_last_insert_rowid(w->c->db));
	return code ? code : note_result(r, e);
}

int row_write_delete(struct row_write *r, struct err *e)
{
	if (r->change.verb == UNDO_INSERT)
		return 0;
	return load(r, e) ? e->code : write_row(r->writer, UNDO_DELETE, e);
}

int row_write_apply(struct row_write *r, struct err *e)
{
	struct row_writer *w = r->writer;
	struct rd key = rd_of(r->change.key);

	if (r->change.verb == UNDO_INSERT)
		return row_write_insert(r, e);
	for (uint32_t i = 0; i < w->key_n; i++)
		w->before[w->key[i]].value = value_get(&key);
	int code = find(w, w->before, &r->before, e);
	if (code != 1)
		return code ? code : err_set(e, ERR_SQL, "the row no longer exists");
	if (r->change.verb == UNDO_DELETE)
		return row_write_delete(r, e);
	if ((code = load(r, e)) || (code = write_row(w, UNDO_UPDATE, e)) ||
	    (code = note_result(r, e)))
		return code;
	return r->change.timestamps.n ? reset_timestamps(r, e) : 0;
}

/* Returns 1 if the link is violated. The check takes these columns of `row`. */
static int violates(struct row_writer *w, const struct target_link *l, const struct undo_cell *row,
		    const uint32_t *columns, struct err *e)
{
	bool changes = false;

	for (uint32_t i = 0; i < l->columns_n; i++)
		changes |=
			!value_eq(&w->before[l->columns[i]].value, &w->after[l->columns[i]].value);
	for (int i = 0; i < sqlite3_bind_parameter_count(l->check); i++)
		w->s->params[i] = row[columns[i]].value;
	return changes ? merge_statement_run(w->c, l->check, w->s->params, NULL, e) : 0;
}

int row_write_check(struct row_write *r, struct err *e)
{
	struct row_writer *w = r->writer;
	const struct target *s = w->s;
	int code = 0;

	undo_cells_get(buf_slice(&r->before), w->before, w->width);
	undo_cells_get(buf_slice(&r->after), w->after, w->width);
	for (uint32_t i = 0; r->after.len && i < s->parents_n && !code; i++) {
		const struct target_link *l = &s->parents[i];
		if ((code = violates(w, l, w->after, s->keys_n ? s->keys : w->key, e)) == 1)
			code = err_set(e, ERR_SQL, "the row of %s that it refers to is missing",
				       l->other);
	}
	for (uint32_t i = 0; r->before.len && i < s->children_n && !code; i++) {
		const struct target_link *l = &s->children[i];
		if ((code = violates(w, l, w->before, l->columns, e)) == 1)
			code = err_set(e, ERR_SQL, "a row of %s refers to it", l->other);
	}
	return code;
}
