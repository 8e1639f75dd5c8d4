#include "agent/store/hints/probe_choice.h"

#include "agent/store/hints/estimate.h"
#include "agent/store/hints/race.h"
#include "agent/store/sqlite/sample.h"

#define RARE_ONE_IN 64 /* if fewer probes than that succeed, a list is better */
#define SCANS_MAX 4    /* of the subquery's table, if the query does not stop early after all */

enum probe_argument {
	PROBE_QUERY,
	PROBE_OUTER_KEYS,
	PROBE_INNER_KEYS,
	PROBE_COLUMN,
	PROBE_OUTER_TABLE,
	PROBE_INNER_TABLES
};

/* The rows that a probe may have to read. */
static double rows_per_probe(const struct marked *m, const struct hint_mark *k)
{
	char column[HINT_NAME_MAX];

	return mark_name(k, PROBE_COLUMN, column) ? (double)estimate_rows(m, k->table, column) : 1;
}

static bool has_rare_filter(const struct marked *m, int64_t query)
{
	for (const struct hint_mark *k = m->marks; k < m->marks + m->n; k++)
		if (k->kind == HINTED_FILTER && mark_number(k, 0) == query && k->likelihood &&
		    k->likelihood * RARE_ONE_IN < 1)
			return true;
	return false;
}

/* A small table is listed quickly, and may have partners for very few outer rows. */
static bool has_small_table(const struct marked *m, const struct hint_mark *k, double outer_rows)
{
	char table[HINT_NAME_MAX];

	for (unsigned place = PROBE_INNER_TABLES; mark_name(k, place, table); place++) {
		double rows = (double)estimate_rows(m, table, NULL);
		if (rows <= SAMPLE_ROWS_MIN || rows * RARE_ONE_IN < outer_rows)
			return true;
	}
	return false;
}

bool probe_choice_lists(const struct marked *m, const struct hint_mark *k)
{
	int64_t query = mark_number(k, PROBE_QUERY), outer_keys = mark_number(k, PROBE_OUTER_KEYS);
	int64_t inner_keys = mark_number(k, PROBE_INNER_KEYS);
	/* If two subqueries win, the first is listed and leads to the rows that probe the other. */
	struct race_winner first = race_first_winner(m, query, outer_keys | inner_keys);
	double table_rows = (double)estimate_rows(m, k->table, NULL);
	double per_probe = rows_per_probe(m, k);
	char outer[HINT_NAME_MAX];

	if (first.key & outer_keys)
		return first.rows * per_probe > table_rows && table_rows;
	if (first.key)
		return true;
	if (!mark_name(k, PROBE_OUTER_TABLE, outer))
		return race_has_run(m, query, outer_keys | inner_keys);
	double outer_rows = (double)estimate_rows(m, outer, NULL);
	bool is_dense = per_probe >= DENSE_ROWS && per_probe * outer_rows > SCANS_MAX * table_rows;
	return is_dense || has_rare_filter(m, query) || has_small_table(m, k, outer_rows);
}
