#include "agent/store/run/measure.h"

#include "agent/store/sqlite/meter.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/sqlite/sample.h"

#include <stdlib.h>
#include <time.h>

/* SQLite counts each step of a cursor in one of three counters. This one, for the steps that are
 * neither part of a full scan nor build an automatic index, has no name in its documentation. */
#define STMTSTATUS_OTHER_STEP 0

static uint64_t take_counter(const struct statement *st, int counter)
{
	return (uint32_t)sqlite3_stmt_status(st->stmt, counter, true);
}

uint64_t measure_examined(const struct statement *st)
{
	uint64_t scanned = take_counter(st, SQLITE_STMTSTATUS_FULLSCAN_STEP) +
			   take_counter(st, SQLITE_STMTSTATUS_AUTOINDEX);

	/* A scan reaches its first row without a step. */
	return scanned + (scanned > 0) + take_counter(st, STMTSTATUS_OTHER_STEP);
}

static int64_t now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1'000'000'000 + t.tv_nsec;
}

static void begin_result(struct run *run, struct sql_rows_writer *w, const char *const *columns,
			 uint32_t columns_n)
{
	sql_rows_begin(w, &run->r->results, columns_n);
	for (uint32_t i = 0; i < columns_n; i++)
		sql_rows_column(w, columns[i], "");
	run->r->results_n++;
}

static void put_value(struct run *run, struct value v)
{
	value_put(&run->r->results, &v);
}

int measure_query(struct run *run, struct statement *st, struct err *e)
{
	struct sql_rows_writer w;
	int64_t began_ns = now_ns(), rows = 0;
	int rc = sqlite3_step(st->stmt);
	int64_t first_ns = now_ns();

	for (; rc == SQLITE_ROW && !meter_ended(run->c); rc = sqlite3_step(st->stmt))
		rows++;
	int64_t last_ns = now_ns();
	if (rc != SQLITE_DONE)
		return connection_error(run->c, e);
	begin_result(run, &w, (const char *[]){"rows", "first_ns", "last_ns"}, 3);
	put_value(run, value_int(rows));
	put_value(run, value_int(first_ns - began_ns));
	put_value(run, value_int(last_ns - began_ns));
	sql_rows_end(&w, 1, false);
	return 0;
}

struct estimates {
	struct run *run;
	int64_t table;
	uint64_t rows_n; /* of the result */
};

static void put_estimate(struct estimates *x, const char *index, int64_t parts, int64_t rows)
{
	put_value(x->run, value_int(x->table));
	put_value(x->run, value_text(slice_str(index)));
	put_value(x->run, value_int(parts));
	put_value(x->run, value_int(rows));
	x->rows_n++;
}

/* Errors only leave figures out: a database has no sqlite_stat1 until it is first analyzed. */
static void estimate_table(struct estimates *x, const char *schema, const char *table)
{
	struct connection *c = x->run->c;
	sqlite3_stmt *stats = NULL;
	int64_t counted = 0, stated = 0;
	struct err e;

	/* The statistics give every table at least SAMPLE_ROWS_MIN rows. */
	int code = own_sql_int(c, &counted, &e,
			       "SELECT count(*) FROM (SELECT 1 FROM \"%w\".\"%w\" LIMIT %d)",
			       schema, table, SAMPLE_ROWS_MIN + 1);
	bool small = !code && counted <= SAMPLE_ROWS_MIN;
	if (!code)
		code = own_sql_prepare(c, &stats, &e,
				       "SELECT ifnull(idx,''),ifnull(stat,'') FROM "
				       "\"%w\".sqlite_stat1 WHERE tbl=%Q",
				       schema, table);
	while (own_sql_next(c, stats, &code, &e)) {
		const char *index = (const char *)sqlite3_column_text(stats, 0),
			   *stat = (const char *)sqlite3_column_text(stats, 1);
		char *rest;
		if (!index || !stat)
			break;
		int64_t rows = strtoll(stat, &rest, 10);
		stated = rows > stated ? rows : stated;
		for (int64_t parts = 1; (rows = strtoll(rest, &rest, 10)) > 0; parts++)
			put_estimate(x, index, parts, small && counted < rows ? counted : rows);
	}
	sqlite3_finalize(stats);
	if (small || stated > SAMPLE_ROWS_MIN)
		put_estimate(x, "", 0, small ? counted : stated);
}

int measure_tables(struct run *run, struct statement *st, struct err *e)
{
	struct estimates x = {.run = run};
	struct sql_rows_writer w;
	int rc;

	begin_result(run, &w, (const char *[]){"table", "index", "parts", "rows"}, 4);
	for (; (rc = sqlite3_step(st->stmt)) == SQLITE_ROW; x.table++)
		estimate_table(&x, (const char *)sqlite3_column_text(st->stmt, 0),
			       (const char *)sqlite3_column_text(st->stmt, 1));
	sql_rows_end(&w, x.rows_n, false);
	return rc == SQLITE_DONE ? 0 : connection_error(run->c, e);
}
