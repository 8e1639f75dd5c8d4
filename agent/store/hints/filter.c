#include "agent/store/hints/filter.h"

#include "agent/store/hints/estimate.h"
#include "agent/store/sqlite/sample.h"
#include "common/sql_token.h"

#include <math.h>

#define FIRST_ROWS 64
#define GROWTH 8
#define RUN_ROWS 4 /* consecutive rowids that are read after each seek */
#define SAMPLED_SHARE                                                                            \
	32		 /* further rounds read at most 1/32 of the table, or of the join's work \
			  */
#define ENOUGH_MATCHES 8 /* for an estimate within a factor of two */
/* SQLite compares only a few orders. A weak condition gains little, and may displace the best. */
#define SELECTIVE_SHARE 0.17

struct filter_sample {
	double rows, matches;
};

static void take_counts(void *ctx, sqlite3_stmt *stmt)
{
	*(struct filter_sample *)ctx = (struct filter_sample){sqlite3_column_double(stmt, 0),
							      sqlite3_column_double(stmt, 1)};
}

/* Frees `sql`. After an error the sample is empty. */
static struct filter_sample count(const struct marked *m, char *sql)
{
	struct filter_sample s = {0};

	if (!sql || mark_query(m, slice_str(sql), take_counts, &s) != 1)
		s = (struct filter_sample){0};
	sqlite3_free(sql);
	return s;
}

#define PIECE(s) (int)(s).n, (const char *)(s).p

/* All rows, or none if there are more than FIRST_ROWS. mark_query() accepts no full scan, hence the
 * ranges. */
static struct filter_sample sample_all(const struct marked *m, const struct hint_mark *k)
{
	static const char form[] =
		"SELECT count(*),total(NOT NOT %.*s) FROM main.\"%w\" AS %.*s NOT INDEXED "
		"WHERE _rowid_>-1e19 AND (SELECT 1 FROM main.\"%w\" NOT INDEXED WHERE "
		"_rowid_>-1e19 "
		"LIMIT 1 OFFSET %d) ISNULL";

	return count(m, sqlite3_mprintf(form, PIECE(mark_given(k)), k->table, PIECE(k->alias),
					k->table, FIRST_ROWS));
}

/* Steps of the golden ratio spread the runs evenly. A run in a gap has no rows, so that each row is
 * equally likely to be read. json_each() only numbers the runs, faster than a recursive query. */
static struct filter_sample sample_spread(const struct marked *m, const struct hint_mark *k,
					  int rows)
{
	static const char form[] =
		"SELECT count(*),total(NOT NOT %.*s) FROM (SELECT CAST(a+(z+0.0-a)*"
		"((key+1)*648055%%1048576)/1048576 AS INT) AS ` at` FROM (SELECT "
		"(SELECT min(_rowid_) FROM main.\"%w\") AS a,(SELECT max(_rowid_) FROM "
		"main.\"%w\") AS z),"
		"json_each('[%.*s0]')) CROSS JOIN main.\"%w\" AS %.*s NOT INDEXED "
		"WHERE %.*s._rowid_ BETWEEN ` at` AND ` at`+%d";
	char zeros[2 * FILTER_ROWS_MAX / RUN_ROWS];
	int n = 2 * (rows / RUN_ROWS - 1);

	for (int i = 0; i < n; i++)
		zeros[i] = i % 2 ? ',' : '0';
	return count(m, sqlite3_mprintf(form, PIECE(mark_given(k)), k->table, k->table, n, zeros,
					k->table, PIECE(k->alias), PIECE(k->alias), RUN_ROWS - 1));
}

/* Returns the share of the table's rows that meet the condition, or 1 if that is not known. */
static double estimate(const struct marked *m, struct hint_mark *k, double table_rows, double work)
{
	double rows_max = fmin(fmin(work, table_rows) / SAMPLED_SHARE, FILTER_ROWS_MAX);
	struct filter_sample s = {0};

	if (table_rows <= SAMPLE_ROWS_MIN)
		s = sample_all(m, k);
	k->tiny = s.rows > 0;
	if (!k->tiny)
		s = sample_spread(m, k, FIRST_ROWS);
	for (int rows = FIRST_ROWS; s.rows && s.matches < ENOUGH_MATCHES && 2 * rows <= rows_max;) {
		rows = (int)fmin(rows * GROWTH, exp2(floor(log2(rows_max))));
		s = sample_spread(m, k, rows);
	}
	if (!k->tiny && s.rows < ENOUGH_MATCHES)
		return 1;
	double share = fmax(s.matches, 0.5) / s.rows;
	/* Rounded to a power of two, so that query texts repeat and stay in the cache. */
	if (share < SELECTIVE_SHARE)
		k->likelihood = exp2(round(log2(share)));
	return share;
}

/* The share of its table's rows that the best key of the SELECT finds. */
static double share_of_keys(const struct marked *m, int64_t query)
{
	double share = 1;

	for (const struct hint_mark *k = m->marks; k < m->marks + m->n; k++)
		if (k->kind == HINTED_KEY && k->likelihood && mark_number(k, 0) == query)
			share = fmin(share, k->likelihood);
	return share;
}

static double largest_table(const struct marked *m, const struct hint_mark *k)
{
	char table[HINT_NAME_MAX];
	double rows = 0;
	size_t at = 0;

	token_next(k->arguments, &at);
	for (unsigned i = 0; i < HINT_MARKS_MAX &&
			     token_name(token_next(k->arguments, &at), false, table, sizeof table);
	     i++)
		rows = fmax(rows, (double)estimate_rows(m, table, NULL));
	return rows;
}

/* The filters of the same SELECT as the one at `first`, beginning with the smallest table. */
static void run_one(struct marked *m, unsigned first, bool *seen)
{
	int64_t query = mark_number(&m->marks[first], 0);
	double largest = largest_table(m, &m->marks[first]), share = share_of_keys(m, query);
	double rows[HINT_MARKS_MAX] = {0};

	for (unsigned i = first; i < m->n; i++) {
		if (m->marks[i].kind != HINTED_FILTER || mark_number(&m->marks[i], 0) != query)
			continue;
		seen[i] = true;
		rows[i] = (double)estimate_rows(m, m->marks[i].table, NULL);
	}
	while (largest * share >= FIRST_ROWS * SAMPLED_SHARE) {
		unsigned next = first;
		for (unsigned i = first; i < m->n; i++)
			if (rows[i] && (!rows[next] || rows[i] < rows[next]))
				next = i;
		if (!rows[next])
			return;
		share = fmin(share, estimate(m, &m->marks[next], rows[next], largest * share));
		rows[next] = 0;
	}
}

void filter_run(struct marked *m)
{
	bool seen[HINT_MARKS_MAX] = {0};

	for (unsigned i = 0; i < m->n; i++)
		if (m->marks[i].kind == HINTED_FILTER && !seen[i])
			run_one(m, i, seen);
}
