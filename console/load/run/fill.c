#include "console/load/run/fill.h"

#include "common/clock.h"
#include "console/load/run/crew.h"

struct sending {
	struct source_batch batch;
	uint64_t bytes;
	bool lost;   /* an earlier attempt may have been done */
	bool finish; /* this is the last batch of its table */
};

static int send(struct crew_member *m, void *ctx, struct err *e)
{
	const struct source_kind *kind = m->session.kind;
	struct sending *s = ctx;

	s->batch.again |= s->lost;
	int rc = kind->write(m->session.source, &s->batch, &s->bytes, e);
	if (rc == 0 && s->finish)
		rc = kind->finish(m->session.source, rows_table(s->batch.rows), e);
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

static int write_batch(struct crew_member *m, const struct progress_batch *b, struct err *e)
{
	const struct fill *f = m->crew->ctx;
	struct sending s = {.batch = {.first = b->first, .n = b->n, .again = b->again}};
	struct tally_op op = {.rows = b->n};
	uint64_t begun_us = clock_mono_us();
	int rc = crew_rows(m, f->ranges[b->range].table, &s.batch.rows, e);

	if (!rc)
		rc = crew_insist(m, send, &s, &s.lost, begun_us, e);
	if (rc)
		return rc;
	op.bytes = s.bytes;
	crew_count(m, &op, begun_us, clock_mono_us());
	rc = progress_done(f->progress, b, e);
	return rc == 1 ? end_table(m, &s, e) : rc;
}

static int work(struct crew_member *m, struct err *e)
{
	const struct fill *f = m->crew->ctx;
	struct progress_batch b;
	int rc = 0;

	while (!rc && !crew_stops(m->crew)) {
		rc = progress_take(f->progress, &b, e);
		if (rc == 0)
			return 0;
		if (rc == 1)
			rc = write_batch(m, &b, e);
	}
	return rc;
}

static void save(struct crew *c, const struct result_phase *so_far)
{
	const struct fill *f = c->ctx;

	if (f->partial)
		partial_save(f->partial, so_far);
}

int fill_run(const struct fill *f, struct result *r, struct err *e)
{
	struct crew c = {
		.o = f->options,
		.join = f->join,
		.phase = JOIN_POPULATE,
		.work = work,
		.save = save,
		.ctx = (void *)f,
		.members_n = f->options->kind->traits & SOURCE_FILES ? 1 : f->options->concurrency,
	};

	for (size_t i = 0; i < f->ranges_n; i++)
		c.rows_n += f->ranges[i].n - progress_rows(f->progress, i);
	return c.rows_n ? crew_run(&c, r, &r->populate, e) : 0;
}
