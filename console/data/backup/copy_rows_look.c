/* Compares a table's rows in the file with those in the namespace. */
#include "console/data/backup/copy_rows.h"

#include "common/sqlite/column.h"
#include "console/data/backup/ask.h"
#include "console/data/backup/copy_rows_rules.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define SQL_BYTES_MAX (4u << 20)
#define BATCH_ROWS 500
#define BATCH_BYTES (1u << 20) /* size at which a batch is full, even with a single row */
#define PARAMS_MAX 30000
#define ALTER_A_COPY                                                                              \
	"restore the file into a new namespace with -d, alter the table there, and use a backup " \
	"of that with --into"

struct bag {
	sqlite3 *db;
	sqlite3_stmt *put, *take;
};

struct look {
	struct copy_rows *m;
	struct copy_rows_table *t;
	copy_rows_take *take;
	void *ctx;
	struct bag bag; /* of the namespace's rows, if the table has no key */
	/* The current batch of rows, one after the other: from the file, and converted. */
	struct buf old, rows;
	struct conversion_cell *cells;
	size_t width; /* cells of a row */
	size_t at[BATCH_ROWS + 1];
	enum copy_rows_state state[BATCH_ROWS];
	const char *unfit[BATCH_ROWS]; /* a column whose value cannot be converted, or NULL */
	size_t n, n_max;
	struct buf sql;
	size_t sql_rows; /* number of rows for which `sql` was written */
	struct value *params;
};

static struct slice row_at(const struct look *l, size_t i)
{
	return slice_of(l->rows.data + l->at[i], l->at[i + 1] - l->at[i]);
}

static void put_columns(struct buf *b, const struct texts *columns, const char *before)
{
	for (size_t i = 0; i < columns->n; i++) {
		buf_printf(b, "%s%s", i ? "," : "", before);
		db_quote(b, columns->at[i]);
	}
}

/* Makes a query for the rows with the given keys; each result includes the number of its key. */
static void put_question(struct look *l, size_t n)
{
	const struct copy_rows_table *t = l->t;

	if (l->sql_rows == n)
		return;
	buf_clear(&l->sql);
	buf_printf(&l->sql, "WITH drover_keys(n");
	for (size_t i = 0; i < t->keys_n; i++)
		buf_printf(&l->sql, ",k%zu", i);
	buf_printf(&l->sql, ") AS (VALUES");
	for (size_t row = 0; row < n; row++) {
		buf_printf(&l->sql, row ? ",(?" : "(?");
		for (size_t i = 0; i < t->keys_n; i++)
			buf_printf(&l->sql, ",?");
		buf_printf(&l->sql, ")");
	}
	buf_printf(&l->sql, ") SELECT k.n,");
	put_columns(&l->sql, &t->columns, "t.");
	buf_printf(&l->sql, " FROM drover_keys k CROSS JOIN ");
	db_quote(&l->sql, t->name);
	buf_printf(&l->sql, " t ON ");
	for (size_t i = 0; i < t->keys_n; i++) {
		buf_printf(&l->sql, i ? " AND t." : "t.");
		db_quote(&l->sql, t->columns.at[t->keys[i]]);
		buf_printf(&l->sql, " IS k.k%zu", i);
	}
	l->sql_rows = n;
}

static void put_params(struct look *l, size_t from, size_t to)
{
	const struct copy_rows_table *t = l->t;
	struct value *v = l->params;

	for (size_t row = from; row < to; row++) {
		struct rd rd = rd_of(row_at(l, row));
		*v++ = value_int((int64_t)row);
		for (size_t column = 0; column < t->columns.n; column++) {
			struct value value = value_get(&rd);
			for (size_t i = 0; i < t->keys_n; i++) {
				if (t->keys[i] == column)
					v[i] = value;
			}
		}
		v += t->keys_n;
	}
}

static int take_answer(struct look *l, struct sql_result *rows, struct err *e)
{
	for (uint64_t i = 0; i < rows->rows_n; i++) {
		struct value number = value_get(&rows->values);
		const uint8_t *p = rows->values.p;
		for (size_t k = 0; k < l->t->columns.n; k++)
			value_get(&rows->values);
		if (!rd_ok(&rows->values) || number.i < 0 || (size_t)number.i >= l->n)
			return err_set(e, ERR_PROTOCOL, "cannot decode rows of table %s",
				       l->t->name);
		size_t row = (size_t)number.i;
		struct slice have = slice_of(p, (size_t)(rows->values.p - p));
		l->state[row] =
			slice_eq(have, row_at(l, row)) ? COPY_ROWS_SAME : COPY_ROWS_DIFFERENT;
	}
	return 0;
}

/* Asks for a batch, in two halves if the answer would be too large. */
static int ask(struct look *l, size_t from, size_t to, struct err *e)
{
	struct sql_result rows;

	put_question(l, to - from);
	put_params(l, from, to);
	const struct client_statement s = {
		.text = buf_slice(&l->sql),
		.params = l->params,
		.params_n = (uint32_t)((to - from) * (l->t->keys_n + 1)),
	};
	if (!buf_ok(&l->sql))
		return err_set(e, ERR_NOMEM, "no memory to compare table %s", l->t->name);
	int rc = ask_rows(l->m->caller, l->m->o.namespace, &s, &l->m->body, &rows, e);
	if (rc == ERR_LIMIT && to - from > 1) {
		size_t middle = from + (to - from) / 2;
		rc = ask(l, from, middle, e);
		return rc ? rc : ask(l, middle, to, e);
	}
	return rc ? rc : take_answer(l, &rows, e);
}

/* --- rows without a key: counted by hash, in a temporary SQLite database that disappears with its
 * handle --- */

static void hash_row(struct slice row, struct value *ret_hash, XXH128_canonical_t *room)
{
	XXH128_canonicalFromHash(room, XXH3_128bits(row.p, row.n));
	*ret_hash = value_blob(slice_of(room, sizeof *room));
}

static int bag_open(struct bag *b, struct err *e)
{
	if (sqlite3_open("", &b->db) != SQLITE_OK)
		return db_error(b->db, e);
	int rc = db_exec(b->db,
			 "PRAGMA journal_mode = OFF; CREATE TABLE bag(hash BLOB PRIMARY KEY, n "
			 "INT) WITHOUT ROWID; BEGIN",
			 e);
	if (!rc)
		rc = db_prepare(b->db,
				"INSERT INTO bag VALUES(?1, 1) ON CONFLICT DO UPDATE SET n = n + 1",
				&b->put, e);
	if (!rc)
		rc = db_prepare(b->db, "UPDATE bag SET n = n - 1 WHERE hash = ?1 AND n > 0",
				&b->take, e);
	return rc;
}

static void bag_close(struct bag *b)
{
	sqlite3_finalize(b->put);
	sqlite3_finalize(b->take);
	sqlite3_close(b->db);
}

static int bag_run(sqlite3_stmt *stmt, struct slice row, struct err *e)
{
	XXH128_canonical_t room;
	struct value hash;

	hash_row(row, &hash, &room);
	int rc = db_bind(stmt, 1, &hash, e);
	if (!rc)
		rc = db_step(stmt, e);
	sqlite3_reset(stmt);
	return rc;
}

static int put_row(void *ctx, struct slice row, struct err *e)
{
	return bag_run(((struct bag *)ctx)->put, row, e);
}

struct taker {
	content_take *take;
	void *ctx;
};

static int skip_rowid(void *ctx, struct slice row, struct err *e)
{
	const struct taker *next = ctx;
	struct rd rd = rd_of(row);

	value_get(&rd);
	return next->take(next->ctx, slice_of(rd.p, rd_left(&rd)), e);
}

int copy_rows_each_live(const struct copy_rows *m, const struct copy_rows_table *t,
			content_take *take, void *ctx, struct err *e)
{
	struct layout_table l = {
		.name = t->name,
		.columns = t->columns.at,
		.columns_n = t->columns.n,
		.keys = t->keys,
		.keys_n = t->keys_n,
	};

	if (t->keys_n)
		return content_each(m->o.client, m->o.namespace, &l, m->o.interrupted, take, ctx,
				    e);
	for (size_t i = 0; i < ROWID_NAMES_N && !l.rowid; i++) {
		if (texts_find(&t->columns, rowid_names[i]) == t->columns.n &&
		    texts_find(&t->added, rowid_names[i]) == t->added.n)
			l.rowid = rowid_names[i];
	}
	if (!l.rowid)
		return err_set(e, ERR_UNSUPPORTED,
			       "table %s: cannot identify rows, because columns use all of the "
			       "names rowid, oid and _rowid_",
			       l.name);
	return content_each(m->o.client, m->o.namespace, &l, m->o.interrupted, skip_rowid,
			    &(struct taker){take, ctx}, e);
}

/* --- batches --- */

static int too_large(const struct look *l, struct err *e)
{
	return err_set(e, ERR_LIMIT, "table %s: a row exceeds the request size limit (%u MiB)",
		       l->t->name, SQL_REQUEST_BYTES_MAX >> 20);
}

static bool is_generated(const struct copy_rows_table *t, size_t column)
{
	uint32_t i = my_table_column(&t->rules->now, slice_str(t->columns.at[column]));

	return i != UINT32_MAX && t->rules->now.columns[i].generated.n;
}

/* Whether the history has discarded a generated column's values, and nothing computes them now. */
static bool is_lost(const struct copy_rows_table *t, size_t column)
{
	const struct row_conversion *plan = &t->conversion.plan;

	return plan->slots_n && plan->slots[column].format == FORMAT_DROPPED &&
	       !is_generated(t, column);
}

/* Fills l->rows, l->at and l->unfit from l->old. */
static int convert_batch(struct look *l, struct err *e)
{
	struct copy_rows_table *t = l->t;
	struct rd old = rd_of(buf_slice(&l->old));

	for (size_t row = 0; row < l->n; row++)
		for (size_t i = 0; i < t->columns.n; i++)
			l->cells[row * l->width + i] = (struct conversion_cell){
				.value = value_get(&old), .known = true, .unfit = is_lost(t, i)};
	if (leader_conversion_run(&t->conversion, l->m->caller, l->m->o.namespace, l->cells, l->n,
				  0, e))
		return e->code;
	buf_clear(&l->rows);
	for (size_t row = 0; row < l->n; row++) {
		l->unfit[row] = NULL;
		for (size_t i = 0; i < t->columns.n; i++) {
			struct conversion_cell *cell = &l->cells[row * l->width + i];
			if (cell->unfit || !retype_value(t->retype, i, &cell->value))
				l->unfit[row] = t->columns.at[i];
			value_put(&l->rows, &cell->value);
		}
		l->at[row + 1] = l->rows.len;
	}
	return buf_ok(&l->rows) ? 0 : too_large(l, e);
}

static int pass_row(struct look *l, size_t i, struct err *e)
{
	enum copy_rows_state state = l->state[i];
	bool written =
		state == COPY_ROWS_MISSING || (state == COPY_ROWS_DIFFERENT && l->m->o.overwrite);

	if (written && l->unfit[i])
		return err_set(
			e, ERR_REFUSED,
			"table %s: the type of column %s has changed, and a value in the file "
			"cannot be converted to it; " ALTER_A_COPY,
			l->t->name, l->unfit[i]);
	if (written && l->t->rules && l->t->rules->obstacle[0])
		return err_set(e, ERR_REFUSED,
			       "table %s: only MySQL's dialect can evaluate %s; " ALTER_A_COPY,
			       l->t->name, l->t->rules->obstacle);
	if (state == COPY_ROWS_MISSING && l->t->rules && l->t->rules->lacking[0])
		return err_set(e, ERR_REFUSED, "table %s: %s; " ALTER_A_COPY, l->t->name,
			       l->t->rules->lacking);
	return l->take(l->ctx, l->t, state, row_at(l, i), e);
}

static int finish_batch(struct look *l, struct err *e)
{
	int rc = buf_ok(&l->old) ? convert_batch(l, e) : too_large(l, e);

	for (size_t i = 0; i < l->n && !rc; i++) {
		rc = l->bag.db ? bag_run(l->bag.take, row_at(l, i), e) : 0;
		l->state[i] = l->bag.db && sqlite3_changes(l->bag.db) ? COPY_ROWS_SAME
								      : COPY_ROWS_MISSING;
	}
	if (!rc && l->n && !l->t->is_gone && !l->bag.db)
		rc = ask(l, 0, l->n, e);
	for (size_t i = 0; i < l->n && !rc; i++)
		rc = pass_row(l, i, e);
	l->n = 0;
	buf_clear(&l->old);
	if (!rc && l->m->o.interrupted && l->m->o.interrupted())
		rc = err_set(e, ERR_CLOSED, "interrupted");
	return rc;
}

static int read_rows(struct look *l, sqlite3_stmt *stmt, struct err *e)
{
	int rc;

	while ((rc = db_step(stmt, e)) == 1) {
		for (size_t i = 0; i < l->t->columns.n; i++) {
			struct value v = db_column(stmt, (int)i);
			value_put(&l->old, &v);
		}
		if ((++l->n == l->n_max || l->old.len >= BATCH_BYTES) && (rc = finish_batch(l, e)))
			return rc;
	}
	return rc ? rc : finish_batch(l, e);
}

int copy_rows_look(struct copy_rows *m, struct copy_rows_table *t, copy_rows_take *take, void *ctx,
		   struct err *e)
{
	struct look *l = calloc(1, sizeof *l);
	sqlite3_stmt *stmt = NULL;
	int rc = 0;

	if (!l)
		return err_set(e, ERR_NOMEM, "no memory to compare table %s", t->name);
	*l = (struct look){.m = m, .t = t, .take = take, .ctx = ctx};
	l->n_max = PARAMS_MAX / (t->keys_n + 1);
	if (l->n_max > BATCH_ROWS)
		l->n_max = BATCH_ROWS;
	buf_init(&l->old, 2u * SQL_REQUEST_BYTES_MAX);
	buf_init(&l->rows, 2u * SQL_REQUEST_BYTES_MAX);
	buf_init(&l->sql, SQL_BYTES_MAX);
	l->params = calloc(l->n_max * (t->keys_n + 1) + 1, sizeof *l->params);
	l->width = t->conversion.plan.slots_n ? t->conversion.plan.slots_n : t->columns.n;
	l->cells = calloc(l->n_max * l->width, sizeof *l->cells);
	buf_printf(&l->sql, "SELECT ");
	put_columns(&l->sql, &t->file_columns, "");
	buf_printf(&l->sql, " FROM ");
	db_quote(&l->sql, t->file_name);
	if (!l->params || !l->cells || !buf_ok(&l->sql))
		rc = err_set(e, ERR_NOMEM, "no memory to compare table %s", t->name);
	if (!rc)
		rc = db_prepare(m->o.db, buf_str(&l->sql), &stmt, e);
	if (!rc && !t->keys_n && !t->is_gone && !(rc = bag_open(&l->bag, e)))
		rc = copy_rows_each_live(m, t, put_row, &l->bag, e);
	if (!rc)
		rc = read_rows(l, stmt, e);
	bag_close(&l->bag);
	sqlite3_finalize(stmt);
	buf_done(&l->old);
	free(l->cells);
	buf_done(&l->rows);
	buf_done(&l->sql);
	free(l->params);
	free(l);
	return rc;
}
