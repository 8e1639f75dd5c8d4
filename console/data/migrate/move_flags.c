/* Checks the flags whose effect depends on the state of the databases. */
#include "console/data/migrate/move_state.h"

#include "console/data/migrate/binlog/fetch.h"

#include <inttypes.h>

static int stop_at_schema_change(void *ctx, const struct source_change *c, struct err *e)
{
	(void)ctx;
	return c->kind == SOURCE_SCHEMA ? err_set(e, ERR_EXISTS, "it changes the schema") : 0;
}

/* Reads the transaction after the position. ERR_EXISTS: it is a schema change. */
static int find_schema_change(struct move *v, struct source_position skipped, struct err *e)
{
	struct migration m = v->m;
	struct positions at, to;

	m.skipped = (struct source_position){0};
	if (changes_of(m.source)->end(&m, &v->source, &at, e))
		return e->code;
	to = at;
	for (size_t i = 0; i < m.databases_n; i++) {
		if (position_compare(skipped, at.of[i]) >= 0)
			continue;
		if (migration_exports(&m))
			skipped.stamp = at.of[i].stamp;
		else if (!skipped.stamp && binlog_fetch_stamp(m.source, &skipped, e))
			return e->code;
		at.of[i] = to.of[i] = skipped;
		to.of[i].offset++;
	}
	int rc = changes_scan(&m, &at, &to, NULL, stop_at_schema_change, NULL, e);
	/* The cluster's feed refuses the changes that have no form in MySQL's dialect. */
	return rc == ERR_REFUSED && migration_exports(&m) ? ERR_EXISTS : rc;
}

static int check_skipped(struct move *v, struct err *e)
{
	const struct source_position p = v->m.skipped;

	if (!v->source.link.connection || move_count(v, MIGRATION_NONE) == v->m.databases_n)
		return err_set(e, ERR_INVALID,
			       "--skip-schema-change has no effect without a copy and its source; "
			       "leave it out");
	int rc = find_schema_change(v, p, e);
	if (rc == ERR_EXISTS)
		return 0;
	if (rc && rc != ERR_REFUSED && rc != ERR_NOT_FOUND)
		return rc;
	return err_set(e, ERR_INVALID,
		       "the log of %s has no schema change of these databases at %" PRIu64
		       ":%" PRIu64
		       "; give --skip-schema-change the position from the error, or leave it out",
		       v->m.source->name, p.file, p.offset);
}

static bool may_return(const struct move *v)
{
	for (size_t i = 0; i < v->m.databases_n; i++) {
		if (v->opposite[i].phase == MIGRATION_CUT_OVER)
			return true;
	}
	return false;
}

int move_check_flags(struct move *v, struct err *e)
{
	if (v->o->forces && !v->o->cuts_over && !may_return(v))
		return err_set(e, ERR_INVALID,
			       "--force has no effect, since this is neither a cutover nor the "
			       "return after one; leave it out");
	return v->m.skipped.offset ? check_skipped(v, e) : 0;
}
