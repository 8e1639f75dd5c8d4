#include "console/data/migrate/changes.h"

#include "common/clock.h"

#define WAIT_MS 100
#define SILENCE_MS 60000

static int without_values(void *ctx, size_t database, const char *table,
			  const struct relation **ret_relation, struct err *e)
{
	(void)ctx, (void)database, (void)table, (void)e;
	*ret_relation = NULL;
	return 0;
}

static bool is_behind(const struct positions *at, const struct positions *to, size_t database)
{
	return position_compare(at->of[database], to->of[database]) < 0;
}

bool changes_precede(const struct migration *m, const struct positions *a,
		     const struct positions *b)
{
	for (size_t i = 0; i < m->databases_n; i++) {
		if (is_behind(a, b, i))
			return true;
	}
	return false;
}

int changes_scan(const struct migration *m, struct positions *at, const struct positions *to,
		 changes_describe *describe, changes_visit *visit, void *ctx, struct err *e)
{
	const struct changes_kind *kind = changes_of(m->source);
	uint64_t heard_ms = clock_mono_ms();
	struct source_change c;
	struct changes *log;
	int rc;

	if (!changes_precede(m, at, to))
		return 0;
	if ((rc = kind->open(m, at, describe ? describe : without_values, ctx, &log, e)))
		return rc;
	while (rc == 0 && changes_precede(m, at, to) &&
	       (rc = kind->next(log, WAIT_MS, &c, e)) == 0) {
		if ((c.kind == SOURCE_ROW || c.kind == SOURCE_SCHEMA) &&
		    is_behind(at, to, c.database))
			rc = visit(ctx, &c, e);
		for (size_t i = 0; c.kind == SOURCE_COMMIT && i < m->databases_n; i++) {
			if (c.databases >> i & 1 && is_behind(at, to, i))
				at->of[i] = c.position;
		}
		if (c.kind != SOURCE_IDLE)
			heard_ms = clock_mono_ms();
		else if (clock_mono_ms() - heard_ms > SILENCE_MS)
			rc = err_set(e, ERR_TIMEOUT, "%s has stopped sending its log",
				     m->source->name);
	}
	kind->close(log);
	return rc;
}
