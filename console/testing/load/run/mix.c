#include "console/testing/load/run/mix.h"

#include "common/clock.h"
#include "console/testing/load/run/drive.h"
#include "console/testing/load/run/hot.h"
#include "console/testing/load/run/mix_title.h"

#include <stdlib.h>
#include <string.h>

#define TRIES 8 /* to find a row that may still be updated */

enum { READ, UPDATE };

struct mixing {
	const struct mix *mix;
	struct versions *versions;
	struct hot hot;
	uint64_t *starts;	    /* number of the first row of each range */
	_Atomic uint64_t lost_rows; /* rows that were not there */
};

/* One operation. */
struct touch {
	uint64_t row; /* of the worker's part */
	bool reading;
	uint32_t hot; /* an update of a hot row; or HOT_NONE */
	uint32_t version;
	struct rows *rows;
	uint64_t table_row;
};

static int find_row(struct crew_member *m, struct touch *t, struct err *e)
{
	const struct mixing *g = m->crew->ctx;
	size_t low = 0, high = g->mix->ranges_n;

	while (high - low > 1) {
		size_t middle = low + (high - low) / 2;
		if (g->starts[middle] <= t->row)
			low = middle;
		else
			high = middle;
	}
	t->table_row = g->mix->ranges[low].first + t->row - g->starts[low];
	return crew_rows(m, g->mix->ranges[low].table, &t->rows, e);
}

static bool chance(struct session *s, double share)
{
	return (double)session_random(s, UINT64_C(1) << 32) < share * 4294967296.0;
}

/* Chooses one of the caller's own rows to update and notes the write. */
static bool choose_own(struct crew_member *m, struct touch *t)
{
	struct mixing *g = m->crew->ctx;
	uint64_t callers = m->crew->members_n, own = g->hot.rows / callers;

	own += m->id < g->hot.rows % callers;
	for (int i = 0; own && i < TRIES; i++) {
		t->row = session_random(&m->session, own) * callers + m->id;
		if (hot_index(&g->hot, t->row) == HOT_NONE &&
		    (t->version = versions_begin(g->versions, t->row)))
			return true;
	}
	return false;
}

/* A caller that has no row of its own to update reads instead. */
static void choose(struct crew_member *m, struct touch *t)
{
	struct mixing *g = m->crew->ctx;
	bool hot = g->hot.n && chance(&m->session, MIX_HOT_SHARE);

	t->reading = chance(&m->session, m->crew->o->mix.read_ratio);
	t->hot = HOT_NONE;
	if (hot) {
		uint32_t i = (uint32_t)session_random(&m->session, g->hot.n);
		t->row = hot_row(&g->hot, i);
		if (!t->reading) {
			t->hot = i;
			t->version = versions_begin_shared(g->versions, i, m->id);
			t->reading = t->version == 0;
		}
		return;
	}
	if (!t->reading && choose_own(m, t))
		return;
	t->reading = true;
	t->row = session_random(&m->session, g->hot.rows);
}

static int attempt(struct crew_member *m, void *ctx, struct err *e)
{
	const struct source_kind *kind = m->session.kind;
	struct touch *t = ctx;

	if (t->reading)
		return kind->get(m->session.source, t->rows, t->table_row, e);
	return kind->put(m->session.source, t->rows, t->table_row, t->version, e);
}

static void settle(struct crew_member *m, const struct touch *t, int rc, bool lost)
{
	struct mixing *g = m->crew->ctx;
	enum versions_outcome outcome = rc == 0 ? lost ? VERSIONS_DONE_AFTER_LOSS : VERSIONS_DONE
					: lost	? VERSIONS_UNKNOWN
						: VERSIONS_NOT_DONE;

	if (t->reading)
		return;
	if (t->hot != HOT_NONE)
		versions_end_shared(g->versions, m->id, outcome);
	else
		versions_end(g->versions, t->row, t->version, outcome);
}

static int operate(struct crew_member *m, uint64_t planned_us, uint64_t *now_us, struct err *e)
{
	struct mixing *g = m->crew->ctx;
	struct touch t = {0};
	struct tally_op op = {0};
	bool lost = false;

	choose(m, &t);
	m->kind = t.reading ? READ : UPDATE;
	op.reading = t.reading;
	op.rows = !t.reading;
	int rc = find_row(m, &t, e);
	if (!rc)
		rc = crew_insist(m, attempt, &t, &lost, planned_us, e);
	settle(m, &t, rc, lost);
	*now_us = clock_mono_us();
	if (rc == 0)
		crew_count(m, &op, planned_us, *now_us);
	if (rc != ERR_NOT_FOUND)
		return rc;
	/* A missing row does not end the run, so that all missing rows can be counted. */
	atomic_fetch_add(&g->lost_rows, 1);
	return 0;
}

static uint64_t count_rows(const struct mix *m)
{
	uint64_t rows = 0;

	for (size_t i = 0; i < m->ranges_n; i++)
		rows += m->ranges[i].n;
	return rows;
}

static int write_title(const struct mix *m, struct buf *b, struct err *e)
{
	const struct worker_options *o = m->options;
	struct hot hot = hot_init(count_rows(m), o->mix.hot_keys);

	buf_init(b, VERSIONS_TITLE_MAX);
	mix_title_write(b, o->schema, o->seed, hot.n, m->ranges, m->ranges_n);
	return buf_ok(b) ? 0 : err_set(e, ERR_NOMEM, "no memory for the names of the tables");
}

int mix_check(const struct mix *m, struct err *e)
{
	struct versions *v;
	struct buf title;
	int rc;

	if (versions_read(&v, m->ledger, NULL))
		return 0;
	rc = write_title(m, &title, e);
	if (!rc && strcmp(versions_title(v), buf_str(&title)) != 0)
		rc = err_set(e, ERR_INVALID,
			     "an earlier run updated these rows with a different --row-count, "
			     "--workers, --hot-keys or --tables; use the same values, or refill "
			     "the tables with --replace");
	buf_done(&title);
	versions_free(v);
	return rc;
}

static int open_ledger(const struct mix *m, uint32_t hot_n, struct versions **ret_versions,
		       struct err *e)
{
	struct versions_plan plan = {.path = m->ledger,
				     .keys = count_rows(m),
				     .shared = hot_n,
				     .callers = m->options->concurrency};
	struct buf title;
	int rc = write_title(m, &title, e);

	plan.title = buf_str(&title);
	if (!rc)
		rc = versions_keep(ret_versions, &plan, e);
	buf_done(&title);
	return rc;
}

int mix_forget(const struct mix *m, size_t range, struct err *e)
{
	struct hot hot = hot_init(count_rows(m), m->options->mix.hot_keys);
	struct versions *v;
	uint64_t from = 0;
	int rc = open_ledger(m, hot.n, &v, e);

	if (rc)
		return rc;
	for (size_t i = 0; i < range; i++)
		from += m->ranges[i].n;
	versions_clear(v, from, m->ranges[range].n);
	for (uint32_t i = 0; i < hot.n; i++) {
		if (hot_row(&hot, i) >= from && hot_row(&hot, i) < from + m->ranges[range].n)
			versions_clear_shared(v, i);
	}
	versions_free(v);
	return 0;
}

static int prepare(struct mixing *g, const struct mix *m, struct err *e)
{
	uint64_t rows = 0;

	g->mix = m;
	g->starts = calloc(m->ranges_n + 1, sizeof *g->starts);
	if (!g->starts)
		return err_set(e, ERR_NOMEM, "no memory for %zu tables", m->ranges_n);
	for (size_t i = 0; i < m->ranges_n; i++) {
		g->starts[i] = rows;
		rows += m->ranges[i].n;
	}
	g->hot = hot_init(rows, m->options->mix.hot_keys);
	return open_ledger(m, g->hot.n, &g->versions, e);
}

static int missing_rows(uint64_t n, struct err *e)
{
	return err_set(e, ERR_NOT_FOUND,
		       "%llu operations found their row missing, although it had been written; "
		       "'drover load verify' lists the rows",
		       (unsigned long long)n);
}

int mix_run(const struct mix *m, struct result *r, struct err *e)
{
	const struct worker_options *o = m->options;
	struct mixing g = {0};
	const struct crew_kind kinds[] = {[READ] = {MIX_READ, o->mix.read_ratio, false},
					  [UPDATE] = {MIX_UPDATE, 1 - o->mix.read_ratio, true}};
	struct drive d = {
		.options = o,
		.join = m->join,
		.partial = m->partial,
		.kinds = kinds,
		.kinds_n = 2,
		.operate = operate,
		.ctx = &g,
	};
	int rc = prepare(&g, m, e);

	if (!rc && g.hot.rows)
		rc = drive_run(&d, r, e);
	if (!rc && g.lost_rows)
		rc = missing_rows(g.lost_rows, e);
	versions_free(g.versions);
	free(g.starts);
	return rc;
}
