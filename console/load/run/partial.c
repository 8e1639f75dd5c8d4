#include "console/load/run/partial.h"

#include "common/clock.h"
#include "console/load/run/worker.h"

#include <unistd.h>

int partial_open(struct partial *p, const char *metrics, const struct result *now, struct err *e)
{
	*p = (struct partial){.now = now};
	return worker_file(metrics, "partial", p->path, sizeof p->path, e);
}

void partial_resume(struct partial *p)
{
	struct err unseen;

	if (result_read(&p->before, p->path, &unseen))
		p->before = NULL;
}

void partial_forget(struct partial *p)
{
	if (p->path[0])
		unlink(p->path);
}

void partial_done(struct partial *p)
{
	result_free(p->before);
	p->before = NULL;
}

/* The phase of a worker that went on: earlier, then later. */
static void chain(struct result_phase *p, const struct result_phase *earlier)
{
	struct result_phase whole = {.present = true};

	if (!earlier->present)
		return;
	for (size_t i = 0; i < earlier->intervals_n; i++)
		result_phase_interval(&whole, &earlier->intervals[i]);
	for (size_t i = 0; i < p->intervals_n; i++) {
		struct result_interval later = p->intervals[i];
		later.at_ms += (uint32_t)earlier->duration_ms;
		result_phase_interval(&whole, &later);
	}
	result_phase_done(p);
	p->present = true;
	p->intervals = whole.intervals;
	p->intervals_n = whole.intervals_n;
	p->duration_ms += earlier->duration_ms;
	result_counts_add(&p->counts, &earlier->counts);
	hist_merge(&p->latency, &earlier->latency);
}

void partial_add(const struct partial *p, struct result *r)
{
	if (!p->before)
		return;
	r->started_ms = p->before->started_ms;
	chain(&r->populate, &p->before->populate);
	for (size_t i = 0; i < p->before->errors_n; i++) {
		const struct result_error *error = &p->before->errors[i];
		result_error_add(r, error->code, error->count, error->text);
	}
}

void partial_save(const struct partial *p, const struct result_phase *so_far)
{
	struct result r = *p->now;
	struct err unseen;

	r.populate = *so_far;
	r.populate.intervals = NULL;
	r.populate.intervals_n = 0;
	for (size_t i = 0; i < so_far->intervals_n; i++)
		result_phase_interval(&r.populate, &so_far->intervals[i]);
	r.completed_ms = clock_wall_us() / 1000;
	partial_add(p, &r);
	(void)result_write(&r, p->path, &unseen);
	result_phase_done(&r.populate);
}
