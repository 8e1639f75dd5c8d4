#include "console/testing/load/run/partial.h"

#include "common/clock.h"
#include "console/testing/load/run/worker.h"

#include <stdlib.h>
#include <unistd.h>

#define PAUSE_MS_MAX 300000 /* after a longer pause, the other workers have ended */

int partial_open(struct partial *p, const char *metrics, const struct result *now, struct err *e)
{
	*p = (struct partial){.now = now};
	return worker_file(metrics, "partial", p->path, sizeof p->path, e);
}

void partial_resume(struct partial *p, uint32_t worker, bool among_others)
{
	struct result *r;

	if (result_read(&r, p->path, NULL) && !(r = result_copy(p->now)))
		return;
	uint64_t pause_ms = clock_wall_us() / 1000 - r->completed_ms;
	if (!among_others || pause_ms > PAUSE_MS_MAX) {
		pause_ms = 0;
		result_phase_done(&r->mixed);
	}
	if (r->mixed.present && r->mixed.duration_ms == 0)
		pause_ms = 0; /* the mixed phase may not have begun yet */
	struct result_phase *phase = r->mixed.present ? &r->mixed : &r->populate;
	uint32_t from_ms = (uint32_t)phase->duration_ms;
	phase->present = true;
	phase->duration_ms += pause_ms;
	if (pause_ms)
		result_phase_interval(
			phase, &(struct result_interval){.at_ms = (uint32_t)phase->duration_ms});
	result_phase_event(phase, (struct result_event){RESULT_RESTART, from_ms,
							(uint32_t)phase->duration_ms, worker});
	r->restarts++;
	p->before = r;
}

void partial_forget(struct partial *p)
{
	if (p->path[0])
		unlink(p->path);
}

uint64_t partial_mixed_ms(const struct partial *p)
{
	return p->before ? p->before->mixed.duration_ms : 0;
}

void partial_done(struct partial *p)
{
	result_free(p->before);
	p->before = NULL;
}

static void prepend(struct result_phase *p, const struct result_phase *earlier)
{
	struct result_phase later = *p;

	*p = (struct result_phase){0};
	result_phase_add(p, earlier);
	result_phase_append(p, &later);
	result_phase_done(&later);
}

void partial_add(const struct partial *p, struct result *r)
{
	if (!p->before)
		return;
	r->started_ms = p->before->started_ms;
	r->restarts = p->before->restarts;
	prepend(&r->populate, &p->before->populate);
	prepend(&r->mixed, &p->before->mixed);
	for (size_t i = 0; i < p->before->errors_n; i++) {
		const struct result_error *error = &p->before->errors[i];
		result_error_add(r, error->code, error->count, error->text);
	}
}

void partial_save(const struct partial *p, const struct result_phase *so_far)
{
	struct result *r = result_copy(p->now);
	char next[sizeof p->path + 8];

	if (!r)
		return;
	if (so_far)
		result_phase_append(p->mixing ? &r->mixed : &r->populate, so_far);
	r->completed_ms = clock_wall_us() / 1000;
	partial_add(p, r);
	/* Not synced: it need not survive the machine, and a database may share the disk. */
	json_t *json = result_json(r);
	snprintf(next, sizeof next, "%s.next", p->path);
	if (json_dump_file(json, next, JSON_COMPACT | JSON_REAL_PRECISION(12)) ||
	    rename(next, p->path))
		unlink(next);
	json_decref(json);
	result_free(r);
}
