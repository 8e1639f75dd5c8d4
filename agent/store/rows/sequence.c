#include "agent/store/rows/sequence.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"

#include <stdlib.h>
#include <string.h>

static void rows_free(struct sequence_row *rows, size_t n)
{
	for (size_t i = 0; i < n; i++)
		free(rows[i].table);
	free(rows);
}

void sequences_forget(struct sequences *q)
{
	rows_free(q->rows, q->rows_n);
	*q = (struct sequences){.read = q->read};
}

void sequences_done(struct sequences *q)
{
	sqlite3_finalize(q->read);
	q->read = NULL;
	sequences_forget(q);
}

static int unsound(struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED,
		       "sqlite_sequence must hold one row with an integer for each table");
}

static int row_add(struct sequence_row **rows, size_t *n, sqlite3_stmt *stmt, struct err *e)
{
	if (sqlite3_column_type(stmt, 0) != SQLITE_TEXT ||
	    sqlite3_column_type(stmt, 1) != SQLITE_INTEGER)
		return unsound(e);
	const char *table = (const char *)sqlite3_column_text(stmt, 0);
	char *name = ARRAY_GROW(*rows, *n) && table ? strdup(table) : NULL;
	if (!name)
		return err_set(e, ERR_NOMEM, "no memory for sqlite_sequence");
	(*rows)[(*n)++] = (struct sequence_row){name, sqlite3_column_int64(stmt, 1)};
	return 0;
}

static int by_name(const void *a, const void *b)
{
	const struct sequence_row *x = a, *y = b;

	return strcmp(x->table, y->table);
}

static bool is_ascending(const struct sequence_row *rows, size_t n)
{
	for (size_t i = 1; i < n; i++)
		if (by_name(&rows[i - 1], &rows[i]) >= 0)
			return false;
	return true;
}

/* Every insert into a numbered table reads them, so the statement is kept, and does without ORDER
 * BY, for which SQLite makes a sorter each time. */
static int read_rows(struct sequences *q, struct connection *c, struct sequence_row **ret_rows,
		     size_t *ret_n, struct err *e)
{
	struct sequence_row *rows = NULL;
	size_t n = 0;
	int code = 0;

	if (!q->read)
		code = connection_prepare(c, "SELECT name, seq FROM main.sqlite_sequence", &q->read,
					  e);
	while (own_sql_next(c, q->read, &code, e))
		code = row_add(&rows, &n, q->read, e);
	sqlite3_reset(q->read);
	if (!code && !is_ascending(rows, n)) {
		qsort(rows, n, sizeof *rows, by_name);
		code = is_ascending(rows, n) ? 0 : unsound(e);
	}
	if (code) {
		rows_free(rows, n);
		return code;
	}
	*ret_rows = rows;
	*ret_n = n;
	return 0;
}

int sequences_before(struct sequences *q, struct connection *c, struct err *e)
{
	if (!q->known) {
		int code = read_rows(q, c, &q->rows, &q->rows_n, e);
		if (code)
			return code;
		q->known = true;
	}
	q->used = true;
	return 0;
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

static void send_row(struct capture *k, const struct sequence_row *old,
		     const struct sequence_row *now)
{
	const char *table = (now ? now : old)->table;
	int64_t expected;
	bool there = follower_value(k, table, old, &expected);

	if (now ? there && expected == now->value : !there)
		return;
	struct value v = value_int(now ? now->value : 0);
	record_put_sequence(k->out, slice_str(table), now ? &v : NULL);
	k->records++;
	if (k->write_set)
		write_set_table(k->write_set, WRITE_SET_USES, table_hash(table));
}

static bool has_row(const struct sequence_row *rows, size_t n, const char *table)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(rows[i].table, table) == 0)
			return true;
	return false;
}

/* For tables whose row in sqlite_sequence was created by an insert and then deleted: followers
 * would create it and keep it, so the deletion must be sent. */
static void send_vanished(struct capture *k, const struct sequences *q,
			  const struct sequence_row *rows, size_t n)
{
	const struct schema *s = k->schema;

	for (size_t i = 0; i < s->autoincrement_n; i++) {
		const struct schema_table *t = schema_table_in_use(s, s->autoincrement[i]);
		if (t && t->inserted_request == k->request &&
		    !has_row(q->rows, q->rows_n, t->name) && !has_row(rows, n, t->name))
			send_row(k, &(struct sequence_row){.table = t->name}, NULL);
	}
}

int sequences_after(struct sequences *q, struct capture *k, struct err *e)
{
	struct sequence_row *rows = NULL;
	size_t n = 0, i = 0, j = 0;

	if (!q->used)
		return 0;
	int code = read_rows(q, k->connection, &rows, &n, e);
	if (code)
		return code;
	while (i < q->rows_n || j < n) {
		int order = i == q->rows_n ? 1
			    : j == n	   ? -1
					   : strcmp(q->rows[i].table, rows[j].table);
		send_row(k, order <= 0 ? &q->rows[i] : NULL, order >= 0 ? &rows[j] : NULL);
		i += order <= 0;
		j += order >= 0;
	}
	send_vanished(k, q, rows, n);
	rows_free(q->rows, q->rows_n);
	*q = (struct sequences){.known = true, .rows = rows, .rows_n = n, .read = q->read};
	k->request++; /* the inserts up to here are processed */
	return 0;
}
