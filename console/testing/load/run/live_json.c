#include "console/testing/load/run/live_json.h"

#include "console/testing/load/report/aggregate_show.h"

#include <math.h>

#define QUIET_MS 1000 /* a report that is overdue by this time counts as missed */

/* Adds the values of the worker's newest interval, unless they are stale. */
static void put_interval(json_t *o, const struct aggregate_worker *w, uint64_t now_ms)
{
	const struct result *r = w->result;
	const struct result_phase *p = r->mixed.present ? &r->mixed : &r->populate;
	size_t n = p->intervals_n;

	if (w->state != WORKER_RUNNING || n == 0)
		return;
	const struct result_interval *v = &p->intervals[n - 1];
	uint32_t width_ms = result_interval_width_ms(p, n - 1);
	if (width_ms == 0 || now_ms > r->completed_ms + 2 * width_ms + QUIET_MS)
		return;
	uint64_t count = r->mixed.present ? v->counts.ops : v->counts.rows;
	json_object_set_new(o, "per_s", json_real(round((double)count * 10000 / width_ms) / 10));
	if (!result_interval_measured(v))
		return;
	json_object_set_new(o, "p50_ms", json_real(v->p50_us / 1000.0));
	json_object_set_new(o, "p99_ms", json_real(v->p99_us / 1000.0));
}

static json_t *worker_json(const struct aggregate_worker *w, uint64_t now_ms)
{
	const struct result *r = w->result;
	json_t *o = json_pack("{ss ss}", "name", w->name, "state", aggregate_state_name(w->state));

	if (!o || !r)
		return o;
	json_object_set_new(o, "rows", json_integer((json_int_t)r->populate.counts.rows));
	json_object_set_new(
		o, "requests",
		json_integer((json_int_t)(r->populate.counts.ops + r->mixed.counts.ops)));
	json_object_set_new(
		o, "errors",
		json_integer((json_int_t)(r->populate.counts.errors + r->mixed.counts.errors)));
	put_interval(o, w, now_ms);
	return o;
}

json_t *live_json(const struct aggregate *a, uint64_t now_ms)
{
	json_t *workers = json_array();

	for (size_t i = 0; i < a->workers_n; i++)
		json_array_append_new(workers, worker_json(&a->workers[i], now_ms));
	return json_pack("{ss so}", "phase", a->mixed.present ? "mixed" : "populate", "workers",
			 workers);
}
