#include "agent/store/rows/sequence.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"
#include "common/mysql/temporary.h"

#include <stdlib.h>
#include <string.h>

static void rows_done(struct sequence_rows *r)
{
	for (size_t i = 0; i < r->n; i++)
		free(r->rows[i].table);
	free(r->rows);
	*r = (struct sequence_rows){0};
}

void sequences_forget(struct sequences *q)
{
	rows_done(&q->known);
	q->tables.n = 0;
	q->used = false;
}

bool sequences_exist(struct connection *c)
{
	return sqlite3_table_column_metadata(c->db, "main", "sqlite_sequence", NULL, NULL, NULL,
					     NULL, NULL, NULL) != SQLITE_ERROR;
}

int64_t sequences_counter(const struct sequences *q, const char *table)
{
	for (size_t i = 0; i < q->known.n; i++)
		if (strcasecmp(q->known.rows[i].table, table) == 0)
			return q->known.rows[i].value;
	return 0;
}

static int unsound(struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED,
		       "sqlite_sequence must hold one row with an integer for each table");
}

static int row_add(struct sequence_rows *r, sqlite3_stmt *stmt, struct err *e)
{
	if (sqlite3_column_type(stmt, 0) != SQLITE_TEXT ||
	    sqlite3_column_type(stmt, 1) != SQLITE_INTEGER)
		return unsound(e);
	const char *table = (const char *)sqlite3_column_text(stmt, 0);
	char *name = ARRAY_GROW(r->rows, r->n) && table ? strdup(table) : NULL;
	if (!name)
		return err_set(e, ERR_NOMEM, "no memory for sqlite_sequence");
	r->rows[r->n++] = (struct sequence_row){name, sqlite3_column_int64(stmt, 1)};
	return 0;
}

static int by_name(const void *a, const void *b)
{
	const struct sequence_row *x = a, *y = b;

	return strcmp(x->table, y->table);
}

static bool is_ascending(const struct sequence_rows *r)
{
	for (size_t i = 1; i < r->n; i++)
		if (by_name(&r->rows[i - 1], &r->rows[i]) >= 0)
			return false;
	return true;
}

static const char *name_in(sqlite3_stmt *row)
{
	const unsigned char *name =
		sqlite3_column_type(row, 0) == SQLITE_TEXT ? sqlite3_column_text(row, 0) : NULL;

	return name ? (const char *)name : "";
}

/* Looks for the table's sqlite_sequence row at the rowid where it was last seen. If it is there,
 * adds the row to *r and the table to *have. */
static int look_up(const struct sequences *q, struct connection *c, uint64_t table,
		   struct statement_tables *have, struct sequence_rows *r, struct err *e)
{
	sqlite3_stmt *row = NULL;
	int code = own_sql_kept(c, "SELECT name, seq FROM main.sqlite_sequence WHERE rowid=?", &row,
				e);

	if (!code)
		sqlite3_bind_int64(row, 1, q->rowids[table % SEQUENCE_HINTS]);
	if (own_sql_next(c, row, &code, e) && table_hash(name_in(row)) == table &&
	    schema_table_in_use(c->schema, name_in(row))) {
		statement_tables_add(have, table);
		code = row_add(r, row, e);
	}
	sqlite3_reset(row);
	return code;
}

static int scan(struct sequences *q, struct connection *c, const struct statement_tables *have,
		struct sequence_rows *r, struct err *e)
{
	sqlite3_stmt *row = NULL;
	int code = own_sql_kept(c, "SELECT name, seq, rowid FROM main.sqlite_sequence", &row, e);

	while (own_sql_next(c, row, &code, e)) {
		uint64_t table = table_hash(name_in(row));
		if (statement_tables_include(have, 0, table) ||
		    !statement_tables_include(&q->tables, 0, table))
			continue;
		q->rowids[table % SEQUENCE_HINTS] = (uint32_t)sqlite3_column_int64(row, 2);
		code = row_add(r, row, e);
	}
	sqlite3_reset(row);
	return code;
}

/* Completes *r, which has the rows of the tables in `have`, with the others of q->tables. */
static int read_rows(struct sequences *q, struct connection *c, struct statement_tables have,
		     struct sequence_rows *r, struct err *e)
{
	int code = 0;

	for (uint32_t i = have.n; q->tables.n <= STATEMENT_TABLES_MAX && i < q->tables.n && !code;
	     i++)
		code = look_up(q, c, q->tables.tables[i], &have, r, e);
	if (!code && have.n < q->tables.n)
		code = scan(q, c, &have, r, e);
	if (code || is_ascending(r))
		return code;
	qsort(r->rows, r->n, sizeof *r->rows, by_name);
	return is_ascending(r) ? 0 : unsound(e);
}

int sequences_before(struct sequences *q, struct connection *c,
		     const struct statement_tables *tables, struct err *e)
{
	struct statement_tables have = q->tables;

	statement_tables_merge(&q->watched, tables);
	statement_tables_merge(&q->tables, tables);
	if (!q->used && q->tables.n > tables->n) { /* drop earlier requests' tables */
		rows_done(&q->known);
		q->tables = *tables;
		have.n = 0;
	}
	q->used = true;
	return have.n == q->tables.n ? 0 : read_rows(q, c, have, &q->known, e);
}

int sequences_before_nested(struct sequences *q, struct connection *c,
			    const struct statement_tables *tables, struct err *e)
{
	statement_tables_merge(&q->nested, tables);
	return sequences_before(q, c, tables, e);
}

static int repair_nested(struct sequences *q, struct capture *k, struct err *e)
{
	const struct schema *s = k->schema;
	int code = 0;

	if (q->tables.n > STATEMENT_TABLES_MAX || q->known.n < q->tables.n)
		code = own_sql_run_kept(
			k->connection,
			"DELETE FROM main.sqlite_sequence WHERE rowid NOT IN (SELECT min(rowid) "
			"FROM main.sqlite_sequence GROUP BY name)",
			NULL, e);
	for (size_t i = 0; i < s->autoincrement_n && !code; i++) {
		const struct schema_table *t = schema_table_in_use(s, s->autoincrement[i]);
		if (t && t->inserted_request == k->request &&
		    statement_tables_include(&q->nested, 0, table_hash(t->name)))
			code = own_sql_run_kept(
				k->connection,
				"UPDATE main.sqlite_sequence SET seq=?2 WHERE name=?1 AND seq<?2",
				(const struct value[]){value_text(slice_str(t->name)),
						       value_int(t->inserted_max)},
				e);
	}
	q->nested.n = 0;
	return code;
}

/* The value in a follower's sqlite_sequence after this request's inserts; false: no row. */
static bool follower_value(struct capture *k, const char *table, const struct sequence_row *old,
			   int64_t *ret_value)
{
	const struct schema_table *t = schema_table_in_use(k->schema, table);
	bool inserted = t && t->inserted_request == k->request;
	int64_t value = old ? old->value : 0;

	if (inserted && t->inserted_max > value)
		value = t->inserted_max;
	*ret_value = value;
	return old || inserted;
}

static bool is_lowered(const struct sequence_row *old, const struct sequence_row *now)
{
	return old && (!now || now->value < old->value);
}

static void send_row(struct capture *k, const struct sequence_row *old,
		     const struct sequence_row *now, bool always)
{
	const char *table = (now ? now : old)->table;
	int64_t expected;
	bool there = follower_value(k, table, old, &expected);

	if (now ? !always && there && expected == now->value : !there)
		return;
	struct value v = value_int(now ? now->value : 0);
	record_put_sequence(k->out, slice_str(table), now ? &v : NULL);
	k->records++;
	if (!k->write_set)
		return;
	write_set_table(k->write_set, WRITE_SET_USES, table_hash(table));
	/* Records applied after others' writes can only raise counters (applier.grows). So a step
	 * that lowers one counts as changing everything, which keeps other writers out. */
	if (is_lowered(old, now) && !temporary_is(slice_str(table)))
		k->write_set->all |= k->write_set->step;
}

static bool has_row(const struct sequence_rows *r, const char *table)
{
	for (size_t i = 0; i < r->n; i++)
		if (strcmp(r->rows[i].table, table) == 0)
			return true;
	return false;
}

/* For tables whose row in sqlite_sequence was created by an insert and then deleted: followers
 * would create it and keep it, so the deletion must be sent. */
static void send_vanished(struct capture *k, const struct sequences *q,
			  const struct sequence_rows *now)
{
	const struct schema *s = k->schema;

	for (size_t i = 0; i < s->autoincrement_n; i++) {
		const struct schema_table *t = schema_table_in_use(s, s->autoincrement[i]);
		if (t && t->inserted_request == k->request && !has_row(&q->known, t->name) &&
		    !has_row(now, t->name))
			send_row(k, &(struct sequence_row){.table = t->name}, NULL, false);
	}
}

int sequences_after(struct sequences *q, struct capture *k, struct err *e)
{
	struct sequence_rows now = {0}, *old = &q->known;
	size_t i = 0, j = 0;

	if (!q->used)
		return 0;
	int code = q->nested.n ? repair_nested(q, k, e) : 0;
	if (!code)
		code = read_rows(q, k->connection, (struct statement_tables){0}, &now, e);
	if (code) {
		rows_done(&now);
		return code;
	}
	while (i < old->n || j < now.n) {
		int order = i == old->n	 ? 1
			    : j == now.n ? -1
					 : by_name(&old->rows[i], &now.rows[j]);
		send_row(k, order <= 0 ? &old->rows[i] : NULL, order >= 0 ? &now.rows[j] : NULL,
			 q->undone);
		i += order <= 0;
		j += order >= 0;
	}
	if (q->tables.n > STATEMENT_TABLES_MAX)
		send_vanished(k, q, &now);
	rows_done(old);
	*old = now;
	q->used = q->undone = false;
	k->request++; /* the inserts up to here are processed */
	return 0;
}
