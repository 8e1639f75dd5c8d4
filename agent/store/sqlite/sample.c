#include "agent/store/sqlite/sample.h"

#include "common/clock.h"
#include "common/sql_token.h"

#include <math.h>
#include <stdarg.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define STRATA 32
#define STRATUM_ROWS 64 /* rows counted in each stratum; the rest is extrapolated */
#define SAMPLES 64
#define SAMPLES_LATE 8
#define GROUP_ROWS 512	       /* limit when counting the rows that share a sampled value */
#define LARGE_GROUP_ROWS 32768 /* a higher limit, for up to LARGE_GROUPS values */
#define LARGE_GROUPS 3
#define UNNUMBERED_ROWS 262144 /* limit when counting a table without rowids */
#define UNNUMBERED_SPAN 4096   /* its samples come from this many leading rows */
#define PARTS_MAX 16
#define VALUES_MIN 8

struct sampler {
	struct connection *c;
	const char *table, *rowid;
	double rows;
	int64_t places[SAMPLES]; /* rowids, or offsets without them */
	uint64_t late_us;
	int code; /* the first error; later steps do nothing */
	struct err *e;
};

struct stratum {
	int64_t first, last;
	double rows;
};

static sqlite3_stmt *prepare(struct sampler *s, const char *format, ...)
{
	sqlite3_stmt *stmt = NULL;
	va_list ap;

	va_start(ap, format);
	char *sql = sqlite3_vmprintf(format, ap);
	va_end(ap);
	if (!s->code)
		s->code = sql ? connection_prepare(s->c, sql, &stmt, s->e)
			      : err_set(s->e, ERR_NOMEM, "no memory for statistics");
	sqlite3_free(sql);
	return stmt;
}

static bool step(struct sampler *s, sqlite3_stmt *stmt)
{
	int rc = s->code ? SQLITE_DONE : sqlite3_step(stmt);

	if (rc != SQLITE_ROW && rc != SQLITE_DONE)
		s->code = connection_error(s->c, s->e);
	return rc == SQLITE_ROW;
}

/* Runs a query with up to three integers; false: it has no row. */
static bool number(struct sampler *s, sqlite3_stmt *stmt, int64_t a, int64_t b, int64_t c,
		   int64_t *ret)
{
	const int64_t values[] = {a, b, c};

	for (int i = 0; i < 3 && i < sqlite3_bind_parameter_count(stmt); i++)
		sqlite3_bind_int64(stmt, i + 1, values[i]);
	bool found = step(s, stmt);
	if (found)
		*ret = sqlite3_column_int64(stmt, 0);
	sqlite3_reset(stmt);
	return found;
}

/* --- rows --- */

static uint64_t distance(int64_t from, int64_t to)
{
	return (uint64_t)to - (uint64_t)from;
}

static void count_strata(struct sampler *s, struct stratum *strata)
{
	static const char form[] =
		"SELECT %s FROM main.\"%w\" WHERE %s BETWEEN ?1 AND ?2 ORDER BY 1 "
		"%s LIMIT 1 OFFSET ?3";
	sqlite3_stmt *up = prepare(s, form, s->rowid, s->table, s->rowid, "");
	sqlite3_stmt *down = prepare(s, form, s->rowid, s->table, s->rowid, "DESC");
	sqlite3_stmt *count =
		prepare(s, "SELECT count(*) FROM main.\"%w\" WHERE %s BETWEEN ?1 AND ?2", s->table,
			s->rowid);
	int64_t from = 0, last = 0, found = 0;
	bool more = number(s, up, INT64_MIN, INT64_MAX, 0, &from) &&
		    number(s, down, INT64_MIN, INT64_MAX, 0, &last);

	/* Each stratum begins at a row, so that gaps use up none. */
	for (unsigned i = 0; more; i++) {
		struct stratum *t = &strata[i];
		int64_t to = (int64_t)((uint64_t)from + distance(from, last) / (STRATA - i));
		t->first = from;
		number(s, down, from, to, 0, &t->last);
		if (number(s, up, from, to, STRATUM_ROWS, &found))
			t->rows = 1 + STRATUM_ROWS * (double)distance(from, t->last) /
					      (double)distance(from, found);
		else if (number(s, count, from, to, 0, &found))
			t->rows = (double)found;
		s->rows += t->rows;
		more = to < last && number(s, up, to + 1, last, 0, &from);
	}
	sqlite3_finalize(up);
	sqlite3_finalize(down);
	sqlite3_finalize(count);
}

/* A sample's position in the table, from 0 to 1. Steps of the golden ratio spread the first n
 * samples evenly, for any n. */
static double position(unsigned sample)
{
	return fmod((sample + 1) * 0.6180339887498949, 1);
}

static void place_by_rowid(struct sampler *s)
{
	struct stratum strata[STRATA] = {0};

	count_strata(s, strata);
	for (unsigned i = 0; i < SAMPLES && s->rows > 0; i++) {
		const struct stratum *t = strata;
		double before = position(i) * s->rows;
		for (; before >= t->rows && t + 1 < strata + STRATA && t[1].rows > 0; t++)
			before -= t->rows;
		double offset = fmin(before / t->rows, 0.999) * (double)distance(t->first, t->last);
		s->places[i] = (int64_t)((uint64_t)t->first + (uint64_t)offset);
	}
}

static void place_by_offset(struct sampler *s)
{
	sqlite3_stmt *count =
		prepare(s, "SELECT count(*) FROM (SELECT 1 FROM main.\"%w\" LIMIT ?1)", s->table);
	int64_t rows = 0;

	number(s, count, UNNUMBERED_ROWS, 0, 0, &rows);
	sqlite3_finalize(count);
	s->rows = (double)rows;
	for (unsigned i = 0; i < SAMPLES; i++)
		s->places[i] = (int64_t)(position(i) * fmin(s->rows, UNNUMBERED_SPAN));
}

/* --- indexes --- */

/* The n-th expression in the parentheses of CREATE INDEX, without its direction. */
static struct slice expression_of(struct slice sql, int n)
{
	const uint8_t *from = NULL, *to = NULL;
	size_t at = 0;
	int depth = 0;

	for (struct token t; n >= 0 && (t = token_next(sql, &at)).kind != TOKEN_END;) {
		bool ends = depth == 1 && (token_is_char(t, ',') || token_is_char(t, ')'));
		if (ends) {
			n--;
		} else if (depth > 0 && n == 0 && !token_is_word(t, "ASC") &&
			   !token_is_word(t, "DESC")) {
			from = from ? from : t.text.p;
			to = t.text.p + t.text.n;
		}
		depth += token_is_char(t, '(') - token_is_char(t, ')');
	}
	return from ? slice_of(from, (size_t)(to - from)) : slice_str("NULL");
}

static bool searches(struct sampler *s, sqlite3_stmt *query)
{
	sqlite3_stmt *plan = prepare(s, "EXPLAIN QUERY PLAN %s", sqlite3_sql(query));
	bool found = false;

	while (step(s, plan))
		found |= slice_begins(value_of_column(plan, 3).s, "SEARCH");
	sqlite3_finalize(plan);
	return found;
}

/* Binds the values of a sampled row to `count`, and returns their hash. */
static uint64_t take_sample(struct sampler *s, sqlite3_stmt *row, unsigned sample,
			    sqlite3_stmt *count)
{
	uint64_t hash = 0;

	sqlite3_bind_int64(row, 1, s->places[sample]);
	bool found = step(s, row);
	for (int i = 0; found && i < sqlite3_column_count(row); i++) {
		sqlite3_bind_value(count, i + 2, sqlite3_column_value(row, i));
		const void *p = sqlite3_column_blob(row, i);
		hash = XXH3_64bits_withSeed(p, (size_t)sqlite3_column_bytes(row, i), hash);
	}
	sqlite3_reset(row);
	return hash;
}

static double count_group(struct sampler *s, sqlite3_stmt *count, int64_t rows_max)
{
	int64_t rows = 1;

	sqlite3_bind_int64(count, 1, rows_max);
	if (step(s, count))
		rows = sqlite3_column_int64(count, 0);
	sqlite3_reset(count);
	return rows > 1 ? (double)rows : 1;
}

/* The size of a value's group is counted, or else follows from its share of the samples. */
static double rows_per_value(struct sampler *s, sqlite3_stmt *row, sqlite3_stmt *count)
{
	uint64_t hashes[SAMPLES];
	double inverses = 0, large_rows = 0;
	unsigned n = 0, large_n = 0;

	for (; n < SAMPLES && (n < SAMPLES_LATE || clock_mono_us() < s->late_us); n++)
		hashes[n] = take_sample(s, row, n, count);
	for (unsigned i = 0; i < n; i++) {
		unsigned same = 0, before = 0;
		if (i >= SAMPLES_LATE && clock_mono_us() >= s->late_us)
			return i / inverses;
		for (unsigned k = 0; k < n; k++) {
			same += hashes[k] == hashes[i];
			before += k < i && hashes[k] == hashes[i];
		}
		take_sample(s, row, i, count);
		double rows = same > 2 && s->rows > GROUP_ROWS ? s->rows * same / n
							       : count_group(s, count, GROUP_ROWS);
		if (rows == GROUP_ROWS) {
			if (large_n < LARGE_GROUPS && !before) {
				large_rows += count_group(s, count, LARGE_GROUP_ROWS);
				large_n++;
			}
			rows = large_n ? large_rows / large_n : rows;
		}
		inverses += 1 / rows;
	}
	return n / inverses;
}

/* 0: the index cannot be searched by these values. */
static double sample_prefix(struct sampler *s, const char *index, const char *values,
			    const char *condition)
{
	sqlite3_stmt *row =
		s->rowid ? prepare(s, "SELECT %s FROM main.\"%w\" WHERE %s>=?1 ORDER BY %s", values,
				   s->table, s->rowid, s->rowid)
			 : prepare(s, "SELECT %s FROM main.\"%w\" LIMIT 1 OFFSET ?1", values,
				   s->table);
	sqlite3_stmt *count = prepare(s,
				      "SELECT count(*) FROM (SELECT 1 FROM main.\"%w\" INDEXED BY "
				      "\"%w\" WHERE %s LIMIT ?1)",
				      s->table, index, condition);
	double rows = count && searches(s, count) ? rows_per_value(s, row, count) : 0;

	sqlite3_finalize(row);
	sqlite3_finalize(count);
	if (s->code != ERR_SQL)
		return rows;
	s->code = 0; /* its expressions fail here */
	return 0;
}

static void add_part(sqlite3_stmt *part, struct slice sql, sqlite3_str *values,
		     sqlite3_str *condition)
{
	int n = sqlite3_column_int(part, 0);
	const unsigned char *name = sqlite3_column_text(part, 1);
	struct slice x = name ? slice_str("") : expression_of(sql, n);
	char *value = name ? sqlite3_mprintf("\"%w\"", name)
			   : sqlite3_mprintf("(%.*s)", (int)x.n, (const char *)x.p);

	sqlite3_str_appendf(values, "%s%s", n ? "," : "", value);
	sqlite3_str_appendf(condition, "%s%s COLLATE \"%w\" IS ?%d", n ? " AND " : "", value,
			    sqlite3_column_text(part, 2), n + 2);
	sqlite3_free(value);
}

static double stated_rows(const struct sampler *s)
{
	return fmin(fmax(s->rows, SAMPLE_ROWS_MIN), 1e15);
}

static void put_rows(const struct sampler *s, const char *index, struct buf *out)
{
	buf_append(out, index, strlen(index) + 1);
	buf_printf(out, "%.0f", stated_rows(s));
}

/* `index` has its name, its text, whether it is unique, and its name in sqlite_stat1. */
static void sample_index(struct sampler *s, sqlite3_stmt *index, struct buf *out)
{
	const char *name = (const char *)sqlite3_column_text(index, 0);
	sqlite3_stmt *parts = prepare(s,
				      "SELECT seqno,name,coll,count(*) OVER ()-1 FROM "
				      "pragma_index_xinfo(%Q) WHERE key ORDER BY 1",
				      name);
	sqlite3_str *values = sqlite3_str_new(NULL), *condition = sqlite3_str_new(NULL);
	double rows = s->rows;
	size_t begin = out->len;

	put_rows(s, (const char *)sqlite3_column_text(index, 3), out);
	for (int i = 0; rows > 0 && step(s, parts); i++) {
		add_part(parts,
			 bytes_of_sqlite(sqlite3_column_text(index, 1),
					 sqlite3_column_bytes(index, 1)),
			 values, condition);
		if (sqlite3_column_int(index, 2) && i == sqlite3_column_int(parts, 3))
			rows = 1;
		else if (rows >= 1.5 && i < PARTS_MAX)
			rows = fmin(rows, sample_prefix(s, name, sqlite3_str_value(values),
							sqlite3_str_value(condition)));
		buf_printf(out, " %.0f", fmin(rows, stated_rows(s) / VALUES_MIN));
	}
	/* A skip-scan depends on exact figures for rare values, which samples miss. */
	buf_append(out, " noskipscan", sizeof " noskipscan");
	if (rows <= 0)
		buf_cut(out, begin);
	sqlite3_finalize(parts);
	sqlite3_free(sqlite3_str_finish(values));
	sqlite3_free(sqlite3_str_finish(condition));
}

int sample_table(struct connection *c, const char *table, const char *rowid, struct buf *ret_rows,
		 struct err *e)
{
	struct sampler s = {.c = c,
			    .table = table,
			    .rowid = rowid,
			    .late_us = clock_mono_us() + SAMPLE_MS * 1000,
			    .e = e};
	size_t begin = ret_rows->len;

	(rowid ? place_by_rowid : place_by_offset)(&s);
	if (s.code || s.rows == 0)
		return s.code;
	sqlite3_stmt *indexes = prepare(
		&s,
		"SELECT name,(SELECT sql FROM sqlite_schema s WHERE s.name=i.name),\"unique\","
		"iif(origin='pk' AND %d,%Q,name) FROM pragma_index_list(%Q) i WHERE NOT partial "
		"ORDER BY 1",
		!rowid, table, table);
	while (step(&s, indexes))
		sample_index(&s, indexes, ret_rows);
	sqlite3_finalize(indexes);
	if (ret_rows->len == begin) {
		put_rows(&s, "", ret_rows);
		buf_append(ret_rows, "", 1);
	}
	if (!s.code && !buf_ok(ret_rows))
		return err_set(e, ERR_NOMEM, "no memory for statistics");
	return s.code;
}
