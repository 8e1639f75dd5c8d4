/* Load tests over time. */
#include "console/watch/model/model_state.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WORKERS_MAX 256

static double number(const json_t *o, const char *key)
{
	const json_t *value = json_object_get(o, key);

	return json_is_number(value) ? json_number_value(value) : NAN;
}

static struct load_worker worker_of(const json_t *o)
{
	struct load_worker w = {
		.rows = json_field_count(o, "rows"),
		.errors = json_field_count(o, "errors"),
		.per_s = number(o, "per_s"),
		.p50_ms = number(o, "p50_ms"),
		.p99_ms = number(o, "p99_ms"),
	};

	snprintf(w.name, sizeof w.name, "%s", json_field_text(o, "name"));
	snprintf(w.state, sizeof w.state, "%s", json_field_text(o, "state"));
	return w;
}

/* fmax ignores NAN, which stays only if nothing is known. */
static void add(struct load_sample *s, const struct load_worker *w, unsigned *working)
{
	s->rows += w->rows;
	s->errors += w->errors;
	s->p99_ms = fmax(s->p99_ms, w->p99_ms);
	if (isnan(w->per_s))
		return;
	s->per_s = isnan(s->per_s) ? w->per_s : s->per_s + w->per_s;
	if (isnan(w->p50_ms))
		return;
	s->p50_ms = *working ? s->p50_ms + (w->p50_ms - s->p50_ms) / (*working + 1) : w->p50_ms;
	++*working;
}

void loads_take(struct model *m, const json_t *load)
{
	const json_t *workers = json_object_get(load, "workers");
	size_t n = json_array_size(workers), size;
	unsigned working = 0;

	if (n > WORKERS_MAX)
		n = WORKERS_MAX;
	size = sizeof(struct load_sample) + n * sizeof(struct load_worker);
	struct load_sample *s = calloc(1, size);
	if (!s)
		return;
	s->at_us = m->end_us;
	s->mixed = strcmp(json_field_text(load, "phase"), "mixed") == 0;
	s->per_s = s->p50_ms = s->p99_ms = NAN;
	s->n = n;
	for (size_t i = 0; i < n; i++) {
		s->workers[i] = worker_of(json_array_get(workers, i));
		add(s, &s->workers[i], &working);
	}
	ring_push(&m->loads, m->end_us, s, size);
}

bool model_has_load(const struct model *m)
{
	return m->loads.n > 0;
}

const struct load_sample *model_load(const struct model *m, uint64_t at_us)
{
	size_t n = ring_until(&m->loads, at_us);
	const struct load_sample *s = n ? ring_item(&m->loads, n - 1) : NULL;

	return s && at_us - s->at_us <= MODEL_STALE_US ? s : NULL;
}

static double value_of(const struct load_sample *s, enum load_metric metric)
{
	return metric == LOAD_PER_S ? s->per_s : metric == LOAD_P50_MS ? s->p50_ms : s->p99_ms;
}

void model_load_series(const struct model *m, enum load_metric metric, uint64_t from_us,
		       uint64_t to_us, size_t n, double *ret_values)
{
	size_t at = from_us ? ring_until(&m->loads, from_us - 1) : 0;

	for (size_t k = 0; k < n; k++) {
		uint64_t end_us = from_us + (uint64_t)((double)(to_us - from_us) * (k + 1) / n);
		double sum = 0, worst = NAN;
		unsigned counted = 0;
		for (; at < m->loads.n; at++) {
			const struct load_sample *s = ring_item(&m->loads, at);
			if (s->at_us >= end_us)
				break;
			double v = value_of(s, metric);
			worst = fmax(worst, v);
			sum += isnan(v) ? 0 : v;
			counted += !isnan(v);
		}
		const struct load_sample *last = model_load(m, end_us - 1);
		if (counted)
			ret_values[k] = metric == LOAD_PER_S ? sum / counted : worst;
		else
			ret_values[k] = last ? value_of(last, metric) : NAN;
	}
}
