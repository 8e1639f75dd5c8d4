/* Linked into droverd-checked, for tests/e2e/mysql/descriptors.t. Before the writer runs a
 * statement, this computes its footprint twice: from the planner's descriptor, and from its text
 * and bytecode. It runs both finders, and logs one line with the verdict. */
#include "agent/store/footprint/footprint.h"
#include "agent/store/transaction/claims.h"
#include "common/sql_token.h"

#include <stdio.h>
#include <string.h>

int __real_claims_run(struct run *run, struct statement *st, struct rd params, run_step *execute,
		      struct err *e);
int __wrap_claims_run(struct run *run, struct statement *st, struct rd params, run_step *execute,
		      struct err *e);

struct rows {
	int status;
	uint64_t n, sum;
};

static bool add_row(void *ctx, uint64_t table, uint64_t row)
{
	struct rows *rows = ctx;

	rows->n++;
	rows->sum += table ^ row;
	return true;
}

static struct rows rows_of(struct run *run, const struct finder *f, struct rd params)
{
	struct rows rows = {0};
	struct err ignored;

	rows.status = footprint_find(run->c, f->stmt, &f->keys, params, add_row, &rows, &ignored);
	return rows;
}

static bool has_equality(const struct finder *f, int column, int param)
{
	for (uint32_t i = 0; i < f->equalities_n; i++)
		if (f->equalities[i].column == column && f->equalities[i].param == param)
			return true;
	return f->equalities_n == FINDER_EQUALITIES_MAX;
}

/* The text's reader finds equalities only in statements without any subquery. */
static bool equalities_hold(const struct finder *planned, const struct finder *derived)
{
	for (uint32_t i = 0; i < planned->equalities_n && derived->equalities_n; i++)
		if (!has_equality(derived, planned->equalities[i].column,
				  planned->equalities[i].param))
			return false;
	return true;
}

static bool reads_clock(const struct finder *f)
{
	static const char *const clocks[] = {
		"CURRENT_TIMESTAMP", "CURRENT_DATE", "CURRENT_TIME", "my_now", "my_sysdate", NULL};
	struct slice sql = slice_str(sqlite3_sql(f->stmt));
	struct token t;

	for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (token_is_any(t, clocks))
			return true;
	return false;
}

static const char *compare_finders(struct run *run, const struct finder *planned,
				   const struct finder *derived, struct rd params)
{
	if (planned->role != derived->role)
		return "role";
	if (planned->keys.n != derived->keys.n)
		return "number of tables";
	if (planned->point && !derived->point)
		return "point";
	if (planned->unfiltered != derived->unfiltered)
		return "unfiltered";
	if (!equalities_hold(planned, derived))
		return "equalities";
	struct rows a = rows_of(run, planned, params), b = rows_of(run, derived, params);
	return a.status != b.status || a.n != b.n || a.sum != b.sum ? "rows" : NULL;
}

/* Returns what differs, or NULL. */
static const char *compare(struct run *run, const struct footprint *planned,
			   const struct footprint *derived, struct rd params)
{
	if (planned->finders_n != derived->finders_n || derived->opaque)
		return "number of finders";
	if (planned->ignores != derived->ignores || planned->upserts != derived->upserts)
		return "conflicts";
	if (planned->skips_locked != derived->skips_locked)
		return "SKIP LOCKED";
	for (uint32_t i = 0; i < derived->tables.n; i++)
		if (!footprint_lists(&planned->tables, derived->tables.tables[i]))
			return "tables";
	if (!planned->finders_n)
		return NULL;
	if (!planned->finders->stmt ||
	    !slice_has(run->descriptor.access, sqlite3_sql(planned->finders->stmt)))
		return "the finder, which SQLite rejects";
	if (!derived->finders->stmt)
		return "volatility";
	if (reads_clock(derived->finders) && !planned->timed)
		return "clock";
	return compare_finders(run, planned->finders, derived->finders, params);
}

static const char *verdict(struct run *run, const struct statement *st, struct rd params)
{
	struct statement planned = *st, derived = *st;
	struct schema *s = &run->ns->schema;
	const char *difference = "an error";
	struct err e;

	planned.footprint = derived.footprint = NULL;
	if (!footprint_of(s, &planned, &run->descriptor, &e) &&
	    !footprint_tables(s, &planned, &e) &&
	    !footprint_of(s, &derived, &(struct sql_descriptor){0}, &e) &&
	    !footprint_tables(s, &derived, &e))
		difference = compare(run, planned.footprint, derived.footprint, params);
	if (planned.footprint)
		planned.free_footprint(planned.footprint);
	if (derived.footprint)
		derived.free_footprint(derived.footprint);
	return difference;
}

int __wrap_claims_run(struct run *run, struct statement *st, struct rd params, run_step *execute,
		      struct err *e)
{
	if (run->ns && run->descriptor.access.n) {
		const char *difference = verdict(run, st, params), *sql = sqlite3_sql(st->stmt);
		if (difference)
			fprintf(stderr, "descriptor differs in %s: %s\n", difference, sql);
		else
			fprintf(stderr, "descriptor agrees: %.6s\n", sql);
	}
	return __real_claims_run(run, st, params, execute, e);
}
