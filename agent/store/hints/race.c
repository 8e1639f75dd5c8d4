#include "agent/store/hints/race.h"

#include "agent/store/hints/estimate.h"
#include "agent/store/sqlite/sample.h"

#include <math.h>

#define FIRST_ROWS 32
#define GROWTH 8
#define TABLE_SHARE 8 /* a key that matches over 1/8 of the table saves little */
#define SCANS_MAX 8
#define LOSER 0.5
#define LOSER_TO_ORDER 0.9

struct race_numbers {
	int64_t query, keys, limit, ordered, small;
};

struct runner {
	struct hint_mark *last; /* the key's last condition; NULL: there is no such key */
	struct buf sql;		/* without the number after OFFSET */
	double table_rows, rows_max;
	double rows; /* upper bound; 0: not known */
	bool is_in;
};

static struct race_numbers numbers_of(const struct hint_mark *k)
{
	return (struct race_numbers){mark_number(k, 0), mark_number(k, 1), mark_number(k, 2),
				     mark_number(k, 3), mark_number(k, 4)};
}

static void add_condition(struct marked *m, struct runner *r, struct hint_mark *k, int64_t limit)
{
	if (!r->last) {
		r->table_rows = (double)estimate_rows(m, k->table, NULL);
		r->is_in = r->table_rows > SAMPLE_ROWS_MIN;
		r->rows_max = fmin(r->table_rows / TABLE_SHARE, RACE_ROWS_MAX);
		if (limit > 0)
			r->rows_max = fmin(r->rows_max, sqrt((double)limit * r->table_rows));
		buf_init(&r->sql, 2 * m->q->text.n + 1024);
		buf_put_text(&r->sql, "SELECT 1 FROM ");
		buf_put_quoted(&r->sql, '`', slice_str(k->table));
		buf_put_text(&r->sql, " AS ");
		buf_append(&r->sql, k->alias.p, k->alias.n);
	}
	/* Whatever the statistics say, the index is to be used. */
	buf_put_text(&r->sql, r->last ? " AND unlikely(" : " WHERE unlikely(");
	buf_append(&r->sql, k->inside.p, k->inside.n);
	buf_put_text(&r->sql, ")");
	r->last = k;
}

/* Whether the key finds more than this many rows; returns as mark_query. */
static int has_more(const struct marked *m, struct runner *r, double rows)
{
	size_t len = r->sql.len;

	buf_put_text(&r->sql, " LIMIT 1 OFFSET ");
	buf_put_number(&r->sql, (uint64_t)rows);
	int more = buf_ok(&r->sql) ? mark_query(m, buf_slice(&r->sql), NULL, NULL) : -1;
	buf_cut(&r->sql, len);
	return more;
}

/* Counts each key's rows, with a limit that grows each round. Returns whether some key has won, by
 * having no more rows than the limit. */
static bool run_rounds(const struct marked *m, struct runner *runners)
{
	bool won = false, goes_on = true;

	for (double rows = FIRST_ROWS; goes_on && !won; rows *= GROWTH) {
		goes_on = false;
		for (struct runner *r = runners; r < runners + HINT_KEYS_MAX; r++) {
			if (!r->is_in || (rows > FIRST_ROWS && rows / GROWTH >= r->rows_max))
				continue;
			int more = has_more(m, r, fmin(rows, r->rows_max));
			if (more < 0)
				r->is_in = false;
			if (more == 0)
				r->rows = fmin(rows, r->rows_max);
			won |= more == 0;
			goes_on |= more > 0;
		}
	}
	return won;
}

static void take_count(void *ctx, sqlite3_stmt *stmt)
{
	*(double *)ctx = sqlite3_column_double(stmt, 0);
}

/* A few rows of a small table may be joined to many of a large one, so these keys run last. */
static void run_small(const struct marked *m, struct runner *runners)
{
	for (struct runner *r = runners; r < runners + HINT_KEYS_MAX; r++) {
		if (r->table_rows != SAMPLE_ROWS_MIN || !numbers_of(r->last).small)
			continue;
		char *sql = sqlite3_mprintf("SELECT count(*) FROM main.\"%w\"", r->last->table);
		double rows = 0;
		if (sql && mark_query(m, slice_str(sql), take_count, &rows) == 1) {
			rows = fmin(ceil(rows / TABLE_SHARE), r->rows_max);
			r->rows = has_more(m, r, rows) == 0 ? rows : 0;
		}
		sqlite3_free(sql);
	}
}

static bool is_few(struct marked *m, const struct hint_mark *k, double rows)
{
	double table_rows = (double)estimate_rows(m, k->table, NULL);

	return rows < table_rows && (!mark_number(k, 2) || rows * rows <= SCANS_MAX * table_rows);
}

/* The fewest rows that one of these keys has won with; 0: none has. No keys stand for all. */
static double fewest_rows(const struct runner *runners, int64_t keys)
{
	double rows = 0;

	for (unsigned i = 0; i < HINT_KEYS_MAX; i++)
		if ((!keys || keys >> i & 1) && runners[i].rows &&
		    (!rows || runners[i].rows < rows))
			rows = runners[i].rows;
	return rows;
}

/* Decides the query's HINTED_FEW and HINTED_MANY marks. */
static void tell(struct marked *m, int64_t query, const struct runner *runners)
{
	for (struct hint_mark *k = m->marks; k < m->marks + m->n; k++) {
		struct race_numbers n = numbers_of(k);
		if ((k->kind != HINTED_FEW && k->kind != HINTED_MANY) || n.query != query)
			continue;
		double rows = fewest_rows(runners, n.keys);
		k->dropped = k->kind == HINTED_FEW ? rows && is_few(m, k, rows) : !rows;
	}
}

/* A key's likelihood is in its last condition. If the order has won, SQLite must not take the
 * others for selective either. */
static void weigh_losers(struct marked *m, int64_t query, const struct runner *runners)
{
	for (struct hint_mark *k = m->marks; k < m->marks + m->n; k++) {
		struct race_numbers n = numbers_of(k);
		if (k->kind != HINTED_KEY || n.query != query || k->likelihood ||
		    fewest_rows(runners, n.keys))
			continue;
		for (unsigned key = 0; key < HINT_KEYS_MAX; key++)
			if (n.keys >> key & 1 && runners[key].is_in)
				k->likelihood = runners[key].last->likelihood;
	}
}

/* The race of the marks that belong to the same SELECT as the one at `first`. */
static void run_one(struct marked *m, unsigned first, bool *seen)
{
	struct race_numbers race = numbers_of(&m->marks[first]);
	struct runner runners[HINT_KEYS_MAX] = {0};

	for (unsigned i = first; i < m->n; i++) {
		struct race_numbers n = numbers_of(&m->marks[i]);
		if (m->marks[i].kind != HINTED_KEY || n.query != race.query)
			continue;
		seen[i] = true;
		for (unsigned key = 0; key < HINT_KEYS_MAX; key++)
			if (n.keys >> key & 1)
				add_condition(m, &runners[key], &m->marks[i], race.limit);
	}
	bool won = run_rounds(m, runners), has_run = false;
	double loser = won ? LOSER : race.ordered ? LOSER_TO_ORDER : 0;
	if (!won)
		run_small(m, runners);
	for (struct runner *r = runners; r < runners + HINT_KEYS_MAX; r++) {
		/* Rounded to a power of two, so that query texts repeat and stay in the cache. */
		double p = r->rows ? exp2(floor(log2(r->rows / 4 / r->table_rows))) : loser;
		if (!p && r->rows_max == r->table_rows / TABLE_SHARE)
			p = LOSER;
		if (r->is_in && p && (!r->last->likelihood || p < r->last->likelihood))
			r->last->likelihood = p;
		has_run |= r->is_in || r->rows;
		if (!r->last)
			continue;
		r->last->raced = r->is_in;
		r->last->rows = r->rows;
		buf_done(&r->sql);
	}
	if (!won && race.ordered)
		weigh_losers(m, race.query, runners);
	if (has_run)
		tell(m, race.query, runners);
}

void race_run(struct marked *m)
{
	bool seen[HINT_MARKS_MAX] = {0};

	for (unsigned i = 0; i < m->n; i++)
		if (m->marks[i].kind == HINTED_KEY && !seen[i])
			run_one(m, i, seen);
}

static bool is_key_among(const struct hint_mark *k, int64_t query, int64_t keys)
{
	return k->kind == HINTED_KEY && numbers_of(k).query == query && numbers_of(k).keys & keys;
}

bool race_has_run(const struct marked *m, int64_t query, int64_t keys)
{
	for (const struct hint_mark *k = m->marks; k < m->marks + m->n; k++)
		if (k->raced && is_key_among(k, query, keys))
			return true;
	return false;
}

struct race_winner race_first_winner(const struct marked *m, int64_t query, int64_t keys)
{
	struct race_winner first = {0};

	for (const struct hint_mark *k = m->marks; k < m->marks + m->n; k++)
		if (k->rows && is_key_among(k, query, keys) &&
		    (!first.key || numbers_of(k).keys < first.key))
			first = (struct race_winner){numbers_of(k).keys, k->rows};
	return first;
}
