#include "console/testing/load/run/fill_parents.h"

#include "common/clock.h"

#include <time.h>

#define PAUSE_MIN_MS 2
#define PAUSE_MAX_MS 500

static bool refers_to(const struct data_schema *s, const struct data_table *t,
		      const struct data_table *parent)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (t->columns[i].references == parent - s->tables)
			return true;
	}
	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		if (t->foreigns[i].parent == parent && !t->foreigns[i].always_null)
			return true;
	}
	return false;
}

/* Whether the table refers to itself, or to one that this run fills before it. */
static bool has_parent_in_run(const struct worker_options *o, const struct data_table *t)
{
	for (uint32_t i = 0; i < o->tables_n; i++) {
		const struct data_table *parent = &o->schema->tables[o->tables[i]];
		if (parent->rank <= t->rank && refers_to(o->schema, t, parent))
			return true;
	}
	return false;
}

/* The longer the wait has been, the longer the pause. */
static int pause_once(struct crew_member *m, const struct fill_wait *w, struct err *e)
{
	uint64_t ms = PAUSE_MIN_MS + (clock_mono_ms() - w->since_ms) / 8;

	nanosleep(&(struct timespec){0, (long)(ms < PAUSE_MAX_MS ? ms : PAUSE_MAX_MS) * 1000000},
		  NULL);
	return crew_stops(m->crew) ? err_set(e, ERR_CLOSED, "interrupted") : 0;
}

/* ERR_NOT_FOUND: a parent lacks its last row. */
static int find_last_rows(struct crew_member *m, const struct data_table *t, struct err *e)
{
	const struct worker_options *o = m->crew->o;
	int rc = session_ready(&m->session, e);

	for (uint32_t i = 0; i < o->tables_n && !rc; i++) {
		const struct data_table *parent = &o->schema->tables[o->tables[i]];
		struct rows *rows;
		if (parent->rank >= t->rank || !refers_to(o->schema, t, parent))
			continue;
		rc = crew_rows(m, o->tables[i], &rows, e);
		if (!rc)
			rc = o->kind->get(m->session.source, rows, rows_count(rows) - 1, e);
	}
	return rc;
}

static bool count_rows(struct crew_member *m, uint64_t *ret_rows)
{
	const struct worker_options *o = m->crew->o;
	struct err unseen = {0};
	int rc = session_ready(&m->session, &unseen);

	*ret_rows = 0;
	for (uint32_t i = 0; i < o->tables_n && !rc; i++) {
		struct source_found found = {0};
		rc = o->kind->look(m->session.source, &o->schema->tables[o->tables[i]], &found,
				   &unseen);
		*ret_rows += found.rows;
	}
	return rc == 0;
}

/* Counting reads whole tables, so one member does it for all, and seldom. */
static bool has_stalled(struct fill_parents *p, struct crew_member *m, const struct fill_wait *w)
{
	uint64_t patience_ms = m->crew->o->patience_ms / 2, now_ms = clock_mono_ms(), rows;
	bool stalled = false;

	if (now_ms - w->since_ms < patience_ms / 4 || pthread_mutex_trylock(&p->lock))
		return false;
	if (now_ms >= p->counted_ms + patience_ms / 4) {
		if (!count_rows(m, &rows) || rows != p->rows || p->grown_ms < w->since_ms)
			p->grown_ms = now_ms;
		p->rows = rows;
		p->counted_ms = clock_mono_ms();
		stalled = now_ms >= p->grown_ms + patience_ms;
	}
	pthread_mutex_unlock(&p->lock);
	return stalled;
}

/* Workers that share their directory see each other's results. Returns 0 if none has failed. */
static uint32_t find_failed_worker(const struct fill_parents *p, const struct worker_options *o)
{
	const char *slash = strrchr(o->metrics, '/');
	int dir = slash ? (int)(slash + 1 - o->metrics) : 0;
	char path[4200];

	for (uint32_t worker = 1; worker <= o->workers && o->coordinator; worker++) {
		struct result *r;
		snprintf(path, sizeof path, "%.*sworker-%u.json", dir, o->metrics, worker);
		if (worker == o->worker || result_read(&r, path, NULL))
			continue;
		bool failed = !r->success && r->completed_ms >= p->started_ms;
		result_free(r);
		if (failed)
			return worker;
	}
	return 0;
}

static int check_hope(struct fill_parents *p, struct crew_member *m, const struct fill_wait *w,
		      struct err *e)
{
	const struct worker_options *o = m->crew->o;
	uint32_t failed =
		clock_mono_ms() - w->since_ms > PAUSE_MAX_MS ? find_failed_worker(p, o) : 0;

	if (failed)
		return err_set(
			e, ERR_REFUSED,
			"table '%s' waits for rows that it refers to, but worker-%u has failed",
			w->table->name, failed);
	if (!has_stalled(p, m, w))
		return 0;
	return err_set(e, ERR_REFUSED,
		       "table '%s' waits for rows that it refers to, but no table has "
		       "grown for %llu s; check that the other workers run (%s)",
		       w->table->name, (unsigned long long)o->patience_ms / 2000, w->why.text);
}

int fill_parents_wait(struct fill_parents *p, struct crew_member *m, struct fill_wait *w,
		      struct err *e)
{
	const struct worker_options *o = m->crew->o;
	int rc = 0;

	/* Waiting is useless if this run fills no parent of the table, or if the only worker was
	 * rejected again: its second attempt already followed all earlier batches. */
	if (w->rejections &&
	    (!has_parent_in_run(o, w->table) || (o->workers == 1 && w->rejections > 1)))
		return err_set(e, ERR_REFUSED,
			       "%s; declare this foreign key in the schema and fill its parent too "
			       "('drover load schema' writes such a file)",
			       w->why.text);
	w->since_ms = w->since_ms ? w->since_ms : clock_mono_ms();
	while (!rc && !progress_is_due(p->progress, w->batch, w->rejections > 0))
		rc = pause_once(m, w, e);
	for (bool again = w->rejections; !rc && o->workers > 1; again = true) {
		if (again && (rc = pause_once(m, w, e)))
			break;
		if ((rc = check_hope(p, m, w, e)))
			break;
		struct err why = {0};
		int missing = find_last_rows(m, w->table, &why);
		if (missing && missing != ERR_NOT_FOUND) {
			if (!session_retry(&m->session, missing))
				return err_set(e, missing, "%s", why.text);
			continue;
		}
		session_succeeded(&m->session);
		if (!missing)
			break;
		w->why = why;
	}
	return rc;
}
