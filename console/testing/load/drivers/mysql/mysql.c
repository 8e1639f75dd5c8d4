#include "console/testing/load/drivers/mysql/mysql.h"

#include "common/array.h"
#include "console/client/mysql_link.h"
#include "console/testing/load/drivers/mysql/mysql_batch.h"
#include "console/testing/load/drivers/mysql/mysql_scan.h"
#include "console/testing/load/drivers/mysql/mysql_text.h"
#include "console/testing/load/drivers/sql_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CELLS_MAX (1u << 20) /* of rows that are sent at once */
#define STATEMENT_BYTES_MAX (16u << 20)
#define DATABASE "loadtest"
#define LONG_TIMEOUT_MS (15 * 60 * 1000) /* of queries that read a whole table */

enum prepared { INSERT, INSERT_MISSING, SELECT, UPDATE, PREPARED_N };

/* What is kept for a table while the connection lasts. */
struct mysql_table {
	const struct data_table *table;
	void *statements[PREPARED_N];
	uint32_t rows_n[PREPARED_N]; /* for which an INSERT was prepared */
	struct mysql_batch batch;
	enum mysql_duplicate duplicate; /* of INSERT_MISSING; _FAILS: not chosen yet */
};

struct mysql {
	struct source base;
	struct mysql_link link;
	struct mysql_link slow; /* for `sql`; opened when it is first needed */
	struct connect_options options;
	enum sql_dialect dialect;
	uint32_t values_max; /* parameters of one statement */
	bool missing;	     /* the database does not exist */
	struct buf text;     /* a statement */
	struct mysql_table *tables;
	size_t tables_n;
};

static struct mysql *of(struct source *s)
{
	return (struct mysql *)s;
}

static int fail(const struct data_table *t, int rc, struct err *e)
{
	return e ? err_wrap(e, "table '%s'", t->name) : rc;
}

/* Reports a failed write. After a lost connection its outcome is unknown. */
static int fail_write(const struct data_table *t, int rc, struct err *e)
{
	fail(t, rc, e);
	if (rc != ERR_CLOSED)
		return rc;
	if (e)
		e->code = ERR_UNKNOWN_OUTCOME;
	return ERR_UNKNOWN_OUTCOME;
}

/* --- connection --- */

static void forget(struct mysql_table *t)
{
	for (int i = 0; i < PREPARED_N; i++) {
		if (t->statements[i])
			maria.stmt_close(t->statements[i]);
		t->statements[i] = NULL;
	}
	mysql_batch_done(&t->batch);
}

static void mysql_close_source(struct source *s)
{
	struct mysql *m = of(s);

	for (size_t i = 0; i < m->tables_n; i++)
		forget(&m->tables[i]);
	free(m->tables);
	mysql_link_close(&m->link);
	mysql_link_close(&m->slow);
	buf_done(&m->text);
	free(m);
}

static int open_as(const struct source_kind *kind, struct source **ret_source,
		   const struct connect_options *o, struct err *e)
{
	struct mysql *m = calloc(1, sizeof *m);
	bool drover = kind == &source_drover_mysql;

	if (!m)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	m->base.kind = kind;
	m->dialect = drover ? SQL_OF_DROVER : SQL_OF_MYSQL;
	m->values_max = drover ? 32766 : 65535;
	m->options = *o;
	buf_init(&m->text, STATEMENT_BYTES_MAX);
	int rc = mysql_link_open(&m->link, o, drover ? "main" : DATABASE, &m->missing, e);
	if (rc) {
		mysql_close_source(&m->base);
		return rc;
	}
	*ret_source = &m->base;
	return 0;
}

static int open_mysql(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	return open_as(&source_mysql, ret_source, o, e);
}

static int open_drover(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	return open_as(&source_drover_mysql, ret_source, o, e);
}

static void version(struct source *s, char *ret_text, size_t size)
{
	snprintf(ret_text, size, "%s", of(s)->link.version);
}

/* Another connection, for results that may take long or are not read to their end. */
static int open_other(const struct mysql *m, struct mysql_link *ret_link, struct err *e)
{
	bool missing = false;
	struct connect_options o = m->options;

	o.timeout_ms = LONG_TIMEOUT_MS;
	int rc = mysql_link_open(ret_link, &o, m->link.database, &missing, e);
	if (rc == 0 && missing) {
		mysql_link_close(ret_link);
		return err_set(e, ERR_NOT_FOUND, "there is no database '%s'", m->link.database);
	}
	return rc;
}

/* Turns a foreign key violation into ERR_STALE (source.h). */
static int recode(const struct mysql_link *l, int rc, struct err *e)
{
	if (rc != ERR_REFUSED ||
	    (l->number != 1216 && l->number != 1217 && l->number != 1451 && l->number != 1452))
		return rc;
	if (e)
		e->code = ERR_STALE;
	return ERR_STALE;
}

static int run_sql(struct source *s, const char *text, json_t **ret_rows, struct err *e)
{
	struct mysql *m = of(s);
	int rc = 0;

	if (!m->slow.connection && (rc = open_other(m, &m->slow, e)) == 0 &&
	    m->dialect == SQL_OF_DROVER)
		rc = mysql_run(&m->slow, slice_str("SET sql_mode = 'SQLITE'"), e);
	if (!rc)
		rc = ret_rows ? mysql_scan_texts(&m->slow, text, ret_rows, e)
			      : mysql_run(&m->slow, slice_str(text), e);
	return recode(&m->slow, rc, e);
}

/* --- statements --- */

static struct buf *statement(struct mysql *m, const char *words)
{
	buf_clear(&m->text);
	buf_put_text(&m->text, words);
	return &m->text;
}

static struct mysql_table *find_table(struct mysql *m, const struct data_table *t, struct err *e)
{
	for (size_t i = 0; i < m->tables_n; i++) {
		if (m->tables[i].table == t)
			return &m->tables[i];
	}
	if (!ARRAY_GROW(m->tables, m->tables_n)) {
		err_set(e, ERR_NOMEM, "no memory for a table");
		return NULL;
	}
	m->tables[m->tables_n] = (struct mysql_table){.table = t};
	return &m->tables[m->tables_n++];
}

/* Prepares a statement unless it is prepared already. An INSERT is prepared again if rows_n
 * differs. */
static int prepare(struct mysql *m, struct mysql_table *t, enum prepared which, uint32_t rows_n,
		   struct err *e)
{
	if (t->statements[which] && t->rows_n[which] == rows_n)
		return 0;
	if (which == SELECT)
		mysql_put_select(statement(m, ""), m->dialect, t->table, true);
	else if (which == UPDATE)
		mysql_put_update(statement(m, ""), m->dialect, t->table);
	else
		mysql_put_insert(statement(m, ""), m->dialect, t->table, rows_n,
				 which == INSERT_MISSING ? t->duplicate : MYSQL_DUPLICATE_FAILS);
	if (t->statements[which])
		maria.stmt_close(t->statements[which]);
	void *s = t->statements[which] =
		buf_ok(&m->text) ? maria.stmt_init(m->link.connection) : NULL;
	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for a statement");
	t->rows_n[which] = rows_n;
	if (maria.stmt_prepare(s, (const char *)m->text.data, m->text.len) == 0)
		return 0;
	int rc = mysql_error(&m->link, s, e);
	maria.stmt_close(s);
	t->statements[which] = NULL;
	return rc;
}

/* Makes sure that a batch of that many rows fits. */
static int make_room(struct mysql_table *t, uint32_t rows_n, struct err *e)
{
	if (t->batch.rows_max >= rows_n) {
		mysql_batch_clear(&t->batch);
		return 0;
	}
	mysql_batch_done(&t->batch);
	return mysql_batch_init(&t->batch, t->table, rows_n, e);
}

/* --- tables --- */

static int check_mysql(const struct data_table *t, uint32_t batch, struct err *e)
{
	(void)batch;
	return sql_check(SQL_OF_MYSQL, t, e);
}

static int check_drover(const struct data_table *t, uint32_t batch, struct err *e)
{
	(void)batch;
	return sql_check(SQL_OF_DROVER, t, e);
}

static int count(struct mysql_link *l, struct slice query, uint64_t *ret_n, struct err *e)
{
	unsigned long *lengths;
	void *result;
	char **row;
	int rc = mysql_ask(l, query, &result, e);

	if (rc)
		return rc;
	rc = mysql_next(l, result, &row, &lengths, e);
	if (rc == 0 && row && row[0])
		*ret_n = strtoull(row[0], NULL, 10);
	maria.free_result(result);
	return rc;
}

static int look(struct source *s, const struct data_table *t, struct source_found *ret_found,
		struct err *e)
{
	struct mysql *m = of(s);
	struct mysql_link other;
	uint64_t n = 0;
	int rc = open_other(m, &other, e);

	if (rc == 0) {
		statement(m, "SELECT COUNT(*) FROM ");
		sql_put_name(&m->text, m->dialect, t->name);
		rc = count(&other, buf_slice(&m->text), &n, e);
		mysql_link_close(&other);
	}
	if (rc && rc != ERR_NOT_FOUND)
		return fail(t, rc, e);
	*ret_found = (struct source_found){rc == 0, n};
	return 0;
}

static int choose_database(struct mysql *m, bool create, struct err *e)
{
	int rc = 0;

	if (!m->missing)
		return 0;
	if (create) {
		statement(m, m->dialect == SQL_OF_DROVER ? "CREATE NAMESPACE IF NOT EXISTS "
							 : "CREATE DATABASE IF NOT EXISTS ");
		sql_put_name(&m->text, m->dialect, m->link.database);
		rc = mysql_run(&m->link, buf_slice(&m->text), e);
	}
	if (rc == 0)
		rc = mysql_choose(&m->link, m->link.database, e);
	if (rc)
		return e ? err_wrap(e, "database '%s'", m->link.database) : rc;
	m->missing = false;
	return 0;
}

static int create_table(struct mysql *m, const struct data_table *t, struct err *e)
{
	int rc = choose_database(m, true, e);

	if (rc)
		return rc;
	/* In a cycle, one table must be created before its parent. */
	bool early = false;
	for (uint32_t i = 0; i < t->foreigns_n; i++)
		early |= t->foreigns[i].parent->rank > t->rank;
	sql_put_create(statement(m, ""), m->dialect, t,
		       m->dialect == SQL_OF_DROVER ? SQL_BY_MYSQL_PORT : 0);
	if (early)
		rc = mysql_run(&m->link, slice_str("SET foreign_key_checks = 0"), e);
	if (!rc)
		rc = mysql_run(&m->link, buf_slice(&m->text), e);
	if (early && mysql_run(&m->link, slice_str("SET foreign_key_checks = 1"), rc ? NULL : e))
		rc = rc ? rc : ERR_CLOSED;
	return rc ? fail(t, rc, e) : 0;
}

static int create(struct source *s, const struct data_table *t, struct err *e)
{
	struct mysql *m = of(s);
	int rc = create_table(m, t, e);

	if (rc != ERR_NOT_FOUND)
		return rc;
	/* drover lets clients choose the database `mysql` before it exists. */
	m->missing = true;
	return create_table(m, t, e);
}

static int drop(struct source *s, const struct data_table *t, struct err *e)
{
	struct mysql *m = of(s);

	if (m->missing)
		return 0;
	statement(m, "DROP TABLE IF EXISTS ");
	sql_put_name(&m->text, m->dialect, t->name);
	int rc = mysql_run(&m->link, buf_slice(&m->text), e);
	return rc ? fail(t, rc, e) : 0;
}

/* --- batches --- */

static int execute(struct mysql *m, void *s, struct maria_bind *binds, struct err *e)
{
	if (!binds)
		return err_set(e, ERR_NOMEM, "no memory for a batch");
	return maria.stmt_bind(s, binds) || maria.stmt_execute(s) ? mysql_error(&m->link, s, e) : 0;
}

static int insert(struct mysql *m, struct mysql_table *t, enum prepared which, struct err *e)
{
	bool arrays = m->link.arrays;
	uint32_t rows_n = t->batch.rows_n;
	int rc = prepare(m, t, which, arrays ? 1 : rows_n, e);

	if (rc)
		return rc;
	void *s = t->statements[which];
	if (arrays)
		maria.stmt_set(s, MARIA_ARRAY_SIZE, &rows_n);
	return execute(m, s, arrays ? mysql_batch_arrays(&t->batch) : mysql_batch_values(&t->batch),
		       e);
}

/* "… at row 17" */
static void tell_row(const struct source_batch *batch, uint64_t first, int rc, struct err *e)
{
	const char *at = NULL; /* the last one, since a value may come before it */

	for (const char *next = e ? e->text : ""; (next = strstr(next, " at row ")); next++)
		at = next;
	uint64_t row = at ? first + strtoull(at + 8, NULL, 10) - 1 : 0;
	char text[ERR_TEXT_MAX];

	if (!e)
		return;
	memcpy(text, e->text, sizeof text);
	if (at || batch->n == 1)
		err_set(e, rc, "row %llu: %s", (unsigned long long)(at ? row : first), text);
	else
		err_set(e, rc, "rows %llu to %llu: %s", (unsigned long long)batch->first,
			(unsigned long long)(batch->first + batch->n - 1), text);
}

/* How many rows are sent at once. */
static uint32_t portion_of(const struct mysql *m, const struct data_table *t, uint32_t n)
{
	uint32_t most = (m->link.arrays ? CELLS_MAX : m->values_max) / t->columns_n;

	return n < most ? n : most;
}

/* Chooses how existing rows are skipped: an UPDATE trigger must not get to change them. */
static int choose_duplicate(struct mysql *m, struct mysql_table *t, struct err *e)
{
	enum { EVENT = 1, TABLE = 2 }; /* columns of the result */
	enum mysql_duplicate chosen = MYSQL_DUPLICATE_STAYS;
	unsigned long *lengths;
	void *result;
	char **row;
	int rc = mysql_ask(&m->link, slice_str("SHOW TRIGGERS"), &result, e);

	/* Not every server has the statement. */
	if (rc && rc != ERR_CLOSED)
		t->duplicate = chosen;
	if (rc)
		return rc == ERR_CLOSED ? rc : 0;
	while ((rc = mysql_next(&m->link, result, &row, &lengths, e)) == 0 && row) {
		/* drover names no event for a trigger that was written in SQLite's dialect. */
		bool harmless = row[EVENT] && (strcmp(row[EVENT], "INSERT") == 0 ||
					       strcmp(row[EVENT], "DELETE") == 0);
		if (!harmless && row[TABLE] && strcasecmp(row[TABLE], t->table->name) == 0)
			chosen = MYSQL_DUPLICATE_IGNORED;
	}
	maria.free_result(result);
	if (rc == 0)
		t->duplicate = chosen;
	return rc;
}

static int write_rows(struct mysql *m, struct mysql_table *t, const struct source_batch *batch,
		      uint64_t *bytes, struct err *e)
{
	uint32_t portion = portion_of(m, t->table, batch->n);
	/* No BEGIN for drover: a transaction must fit into one log entry, like a request. */
	bool whole = m->dialect == SQL_OF_MYSQL, begun = false, written = false;
	int rc = make_room(t, portion, e);

	if (rc == 0 && batch->again && t->duplicate == MYSQL_DUPLICATE_FAILS)
		rc = choose_duplicate(m, t, e);
	for (uint32_t i = 0; i < batch->n && !rc; i++) {
		const struct cell *cells = rows_make(batch->rows, batch->first + i, 0);
		for (uint32_t k = 0; k < t->table->columns_n; k++)
			mysql_batch_set(&t->batch, k, &cells[k]);
		mysql_batch_end_row(&t->batch);
		bool last = i + 1 == batch->n;
		if (!last && t->batch.rows_n < portion &&
		    mysql_batch_bytes(&t->batch) < m->link.packet_bytes / 2)
			continue;
		if (!last && !begun && whole) {
			rc = mysql_run(&m->link, slice_str("BEGIN"), e);
			begun = rc == 0;
		}
		*bytes += mysql_batch_bytes(&t->batch);
		if (rc == 0)
			rc = insert(m, t, batch->again ? INSERT_MISSING : INSERT, e);
		written |= rc == 0;
		if (rc)
			tell_row(batch, batch->first + i + 1 - t->batch.rows_n, rc, e);
		mysql_batch_clear(&t->batch);
	}
	if (begun && rc == 0)
		return mysql_run(&m->link, slice_str("COMMIT"), e);
	if (begun && rc != ERR_CLOSED)
		mysql_run(&m->link, slice_str("ROLLBACK"), NULL);
	/* After a partial write, ERR_CLOSED makes the caller repeat the batch with `again`. If this
	 * already is the repetition, return the real error. */
	return rc && written && !whole && !batch->again ? ERR_CLOSED : rc;
}

static int get(struct source *s, struct rows *rows, uint64_t row, struct err *e);

/* Skipping existing rows also skips one that collides with another row in a unique index. INSERT
 * IGNORE skips whatever a constraint rejects. */
static int check_skipped(struct source *s, const struct source_batch *batch, bool ignored,
			 struct err *e)
{
	uint64_t row = batch->first;
	int rc = 0;

	while (row < batch->first + batch->n && !rc)
		rc = get(s, batch->rows, row++, e);
	if (rc != ERR_NOT_FOUND || !e)
		return rc;
	return err_set(e, ignored ? ERR_STALE : ERR_EXISTS,
		       "table '%s': generated row %llu was skipped, because %s; the other rows of "
		       "its batch may have been written",
		       rows_table(batch->rows)->name, (unsigned long long)row - 1,
		       ignored ? "a foreign key or another constraint rejected it"
			       : "an existing row has its unique values");
}

static int write(struct source *s, const struct source_batch *batch, uint64_t *bytes, struct err *e)
{
	const struct data_table *t = rows_table(batch->rows);
	struct mysql *m = of(s);
	int rc = choose_database(m, false, e);
	struct mysql_table *table = rc ? NULL : find_table(m, t, e);

	if (!table)
		return rc ? rc : ERR_NOMEM;
	rc = recode(&m->link, write_rows(m, table, batch, bytes, e), e);
	bool ignored = table->duplicate == MYSQL_DUPLICATE_IGNORED;
	if (!rc && batch->again && (ignored || sql_has_unique_index(t)))
		return check_skipped(s, batch, ignored, e);
	return rc ? fail_write(t, rc, e) : 0;
}

/* --- single rows --- */

static int get(struct source *s, struct rows *rows, uint64_t row, struct err *e)
{
	const struct data_table *t = rows_table(rows);
	struct mysql *m = of(s);
	struct mysql_table *table = find_table(m, t, e);
	int rc = table ? make_room(table, 1, e) : ERR_NOMEM;

	if (rc == 0)
		rc = prepare(m, table, SELECT, 1, e);
	if (rc)
		return table ? fail(t, rc, e) : rc;
	const struct cell *key = rows_key(rows, row);
	for (uint32_t i = 0; i < t->primary.n; i++)
		mysql_batch_set(&table->batch, t->primary.at[i], &key[i]);
	void *select = table->statements[SELECT];
	rc = execute(m, select, mysql_batch_row(&table->batch, t->primary.at, t->primary.n), e);
	if (rc)
		return fail(t, rc, e);
	int found = maria.stmt_fetch(select);
	if (found == 1)
		return fail(t, mysql_error(&m->link, select, e), e);
	maria.stmt_free_result(select);
	return found == MARIA_NO_DATA ? source_no_row(t, row, e) : 0;
}

static int put_row(struct source *s, struct rows *rows, uint64_t row, uint32_t version_n,
		   struct err *e)
{
	const struct data_table *t = rows_table(rows);
	uint32_t columns[SCHEMA_COLUMNS_MAX + SCHEMA_KEY_MAX], n = sql_updated_columns(t, columns);
	struct mysql *m = of(s);
	struct mysql_table *table = find_table(m, t, e);

	if (!table)
		return ERR_NOMEM;
	if (t->columns_n == 1)
		return get(s, rows, row, e);
	int rc = make_room(table, 1, e);
	if (rc == 0)
		rc = prepare(m, table, UPDATE, 1, e);
	if (rc)
		return fail(t, rc, e);
	const struct cell *cells = rows_make(rows, row, version_n);
	for (uint32_t i = 0; i < t->columns_n; i++)
		mysql_batch_set(&table->batch, i, &cells[i]);
	for (uint32_t i = 0; i < t->primary.n; i++)
		columns[n++] = t->primary.at[i];
	rc = execute(m, table->statements[UPDATE], mysql_batch_row(&table->batch, columns, n), e);
	if (rc)
		return fail_write(t, rc, e);
	return maria.stmt_changes(table->statements[UPDATE]) ? 0 : source_no_row(t, row, e);
}

static int scan(struct source *s, const struct data_table *t,
		int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e)
{
	struct mysql *m = of(s);
	struct mysql_link other;
	int rc = open_other(m, &other, e);

	if (rc)
		return rc;
	rc = mysql_scan(&other, m->dialect, t, each, ctx, e);
	mysql_link_close(&other);
	return rc;
}

const struct source_kind source_mysql = {
	.name = "mysql",
	.other = "mariadb",
	.text = "MySQL",
	.address = "mysql://root@127.0.0.1:3306/loadtest",
	.traits = SOURCE_SINGLE_ROWS | SOURCE_ANY_KEY,
	.sql = run_sql,
	.dialect = SQL_OF_MYSQL,
	.check = check_mysql,
	.open = open_mysql,
	.close = mysql_close_source,
	.version = version,
	.look = look,
	.create = create,
	.drop = drop,
	.write = write,
	.finish = source_nothing_to_finish,
	.get = get,
	.put = put_row,
	.scan = scan,
};

const struct source_kind source_drover_mysql = {
	.name = "drover",
	.text = "drover",
	.address = "mysql://root@127.0.0.1:3307/main",
	.traits = SOURCE_SINGLE_ROWS | SOURCE_ANY_KEY,
	.sql = run_sql,
	.dialect = SQL_OF_DROVER,
	.check = check_drover,
	.open = open_drover,
	.close = mysql_close_source,
	.version = version,
	.look = look,
	.create = create,
	.drop = drop,
	.write = write,
	.finish = source_nothing_to_finish,
	.get = get,
	.put = put_row,
	.scan = scan,
};
