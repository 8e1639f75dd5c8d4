#include "console/testing/load/run/fill.h"

#include "common/clock.h"
#include "console/testing/load/run/fill_parents.h"

struct filling {
	const struct fill_phase *fill;
	struct fill_parents parents;
};

struct sending {
	struct source_batch batch;
	uint64_t bytes;
	bool lost;     /* an earlier attempt may have been done */
	bool finish;   /* this is the last batch of its table */
	bool rejected; /* by a foreign key, in the last attempt; `wait` has the error */
	struct fill_wait wait;
};

/* No constraint tells which rows a table without a key has. A batch is written from its beginning,
 * so the first row that is missing is searched for. */
static int skip_present(struct source *source, const struct source_kind *kind,
			struct source_batch *b, struct err *e)
{
	uint32_t present = 0, absent = b->n;

	for (uint32_t at = 0; present < absent; at = at ? (present + absent) / 2 : absent - 1) {
		int rc = kind->get(source, b->rows, b->first + at, e);
		if (rc && rc != ERR_NOT_FOUND)
			return rc;
		*(rc ? &absent : &present) = rc ? at : at + 1;
	}
	*b = (struct source_batch){b->rows, b->first + present, b->n - present, false};
	return 0;
}

static int send(struct crew_member *m, void *ctx, struct err *e)
{
	const struct source_kind *kind = m->session.kind;
	struct sending *s = ctx;
	struct source_batch b = s->batch;
	int rc = 0;

	b.again |= s->lost;
	if (b.again && rows_table(b.rows)->keyless && kind->get)
		rc = skip_present(m->session.source, kind, &b, e);
	if (rc == 0 && b.n)
		rc = kind->write(m->session.source, &b, &s->bytes, e);
	if (rc == 0 && s->finish)
		rc = kind->finish(m->session.source, rows_table(b.rows), e);
	/* Being too early is no failure of the database, so it is not counted as one. */
	s->rejected = rc == ERR_STALE && !s->finish;
	if (s->rejected)
		s->wait.why = *e;
	return s->rejected ? 0 : rc;
}

/* `first`: this member has written no batch of the table yet. */
static int send_in_turn(struct crew_member *m, struct sending *s, bool first,
			uint64_t *ret_begun_us, struct err *e)
{
	struct filling *g = m->crew->ctx;
	bool waits = first && s->wait.table->foreigns_n && m->session.kind->sql;
	int rc;

	do {
		rc = waits ? fill_parents_wait(&g->parents, m, &s->wait, e) : 0;
		*ret_begun_us = clock_mono_us();
		if (!rc)
			rc = crew_insist(m, send, s, &s->lost, *ret_begun_us, e);
		waits = s->rejected;
		s->wait.rejections++;
	} while (!rc && waits);
	return rc;
}

/* The connection that wrote a table's last batch ends the table. If that fails, the batch must be
 * written once more: a new connection knows nothing of the table. */
static int end_table(struct crew_member *m, struct sending *s, struct err *e)
{
	const struct data_table *t = rows_table(s->batch.rows);
	struct err why = {0};
	int rc = m->session.kind->finish(m->session.source, t, &why);

	if (rc == 0)
		return 0;
	if (!session_retry(&m->session, rc)) {
		tally_error(&m->crew->tally, rc, slice_str(why.text));
		*e = why;
		return rc;
	}
	s->finish = s->lost = true;
	return crew_insist(m, send, s, &s->lost, clock_mono_us(), e);
}

static int write_batch(struct crew_member *m, const struct progress_batch *b, bool first,
		       struct err *e)
{
	const struct fill_phase *f = ((struct filling *)m->crew->ctx)->fill;
	struct sending s = {.batch = {.first = b->first, .n = b->n, .again = b->again}};
	struct tally_op op = {.rows = b->n};
	uint64_t begun_us = 0;
	int rc = crew_rows(m, f->ranges[b->range].table, &s.batch.rows, e);

	s.wait.batch = b;
	s.wait.table = &f->options->schema->tables[f->ranges[b->range].table];
	if (!rc)
		rc = send_in_turn(m, &s, first, &begun_us, e);
	if (rc)
		return rc;
	op.bytes = s.bytes;
	crew_count(m, &op, begun_us, clock_mono_us());
	rc = progress_done(f->progress, b, e);
	return rc == 1 ? end_table(m, &s, e) : rc;
}

static int work(struct crew_member *m, struct err *e)
{
	const struct fill_phase *f = ((struct filling *)m->crew->ctx)->fill;
	struct progress_batch b = {.range = SIZE_MAX};
	int rc = 0;

	while (!rc && !crew_stops(m->crew)) {
		size_t range_before = b.range;
		rc = progress_take(f->progress, &b, e);
		if (rc == 0)
			return 0;
		if (rc == 1)
			rc = write_batch(m, &b, b.range != range_before, e);
	}
	return rc;
}

static void save(struct crew *c, const struct result_phase *so_far)
{
	const struct fill_phase *f = ((struct filling *)c->ctx)->fill;

	if (f->partial)
		partial_save(f->partial, so_far);
}

static void put_parents_first(const struct fill_phase *f)
{
	const struct data_table *tables = f->options->schema->tables;
	size_t order[DEAL_TABLES_MAX];

	for (size_t i = 0, k; i < f->ranges_n; i++) {
		uint32_t rank = tables[f->ranges[i].table].rank;
		for (k = i; k && tables[f->ranges[order[k - 1]].table].rank > rank; k--)
			order[k] = order[k - 1];
		order[k] = i;
	}
	progress_order(f->progress, order);
}

int fill_run(const struct fill_phase *f, struct result *r, struct err *e)
{
	struct filling g = {f,
			    {.progress = f->progress,
			     .started_ms = r->started_ms,
			     .lock = PTHREAD_MUTEX_INITIALIZER}};
	struct crew c = {
		.o = f->options,
		.join = f->join,
		.phase = JOIN_POPULATE,
		.work = work,
		.save = save,
		.ctx = &g,
		.members_n = f->options->kind->traits & SOURCE_FILES ? 1 : f->options->concurrency,
	};

	for (size_t i = 0; i < f->ranges_n; i++)
		c.rows_n += f->ranges[i].n - progress_rows(f->progress, i);
	put_parents_first(f);
	return c.rows_n ? crew_run(&c, r, &r->populate, e) : 0;
}
