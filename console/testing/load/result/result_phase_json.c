#include "console/testing/load/result/result_phase_json.h"

#include "common/json.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const latency_names[RESULT_LATENCIES] = {"p50",   "p90", "p99",
							    "p99_9", "max", "mean"};
static const char *const verdict_names[] = {
	[STAGE_KEPT] = "kept", [STAGE_EXCEEDED] = "exceeded", [STAGE_BEHIND] = "behind"};

static json_t *number(uint64_t n)
{
	return json_integer(n > INT64_MAX ? INT64_MAX : (json_int_t)n);
}

static json_t *rounded(double value, double unit)
{
	return json_real(round(value * unit) / unit);
}

static json_t *in_ms(uint64_t us)
{
	return json_real((double)us / 1000);
}

static json_t *rate_json(uint64_t n, uint64_t duration_ms)
{
	return rounded(duration_ms ? (double)n * 1000 / (double)duration_ms : 0, 10);
}

/* The counts that a phase and an interval have in common. */
static void put_counts(json_t *o, const struct result_counts *c)
{
	json_object_set_new(o, "operations", number(c->ops));
	json_object_set_new(o, "reads", number(c->reads));
	json_object_set_new(o, "updates", number(c->updates));
	json_object_set_new(o, "errors", number(c->errors));
	json_object_set_new(o, "retries", number(c->retries));
	json_object_set_new(o, "not_started", number(c->not_started));
}

static json_t *metrics_json(const struct result_phase *p)
{
	const struct result_counts *c = &p->counts;
	json_t *o = json_object();

	json_object_set_new(o, "rows_processed", number(c->rows));
	json_object_set_new(o, "duration_ms", number(p->duration_ms));
	json_object_set_new(o, "batch_count", number(c->batches));
	json_object_set_new(o, "rows_per_second", rate_json(c->rows, p->duration_ms));
	json_object_set_new(o, "bytes_written", number(c->bytes));
	put_counts(o, c);
	json_object_set_new(o, "operations_per_second", rate_json(c->ops, p->duration_ms));
	return o;
}

static json_t *latency_json(const struct hist *h)
{
	static const struct {
		const char *name;
		double percent;
	} points[] = {{"p50", 50}, {"p90", 90}, {"p99", 99}, {"p99_9", 99.9}, {"max", 100}};
	json_t *o = json_object();

	for (size_t i = 0; i < sizeof points / sizeof points[0]; i++)
		json_object_set_new(o, points[i].name,
				    in_ms(hist_percentile(h, points[i].percent)));
	json_object_set_new(o, "mean", rounded(hist_mean(h) / 1000, 1000));
	return o;
}

/* Only the buckets that counted something: [[bucket, count], …]. */
static json_t *hist_json(const struct hist *h)
{
	json_t *o = json_object(), *buckets = json_array();

	json_object_set_new(o, "unit", json_string("us"));
	json_object_set_new(o, "min", number(h->min));
	json_object_set_new(o, "max", number(h->max));
	json_object_set_new(o, "sum", number(h->sum));
	for (unsigned i = 0; i < HIST_BUCKETS; i++) {
		if (h->buckets[i])
			json_array_append_new(buckets,
					      json_pack("[i,I]", i, (json_int_t)h->buckets[i]));
	}
	json_object_set_new(o, "buckets", buckets);
	return o;
}

json_t *result_intervals_json(const struct result_phase *p)
{
	json_t *list = json_array();

	for (size_t i = 0; i < p->intervals_n; i++) {
		const struct result_interval *v = &p->intervals[i];
		json_t *o = json_object();
		json_object_set_new(o, "at_ms", number(v->at_ms));
		json_object_set_new(o, "rows", number(v->counts.rows));
		json_object_set_new(o, "batches", number(v->counts.batches));
		json_object_set_new(o, "bytes", number(v->counts.bytes));
		put_counts(o, &v->counts);
		bool measured = result_interval_measured(v);
		json_object_set_new(o, "p50_ms", measured ? in_ms(v->p50_us) : json_null());
		json_object_set_new(o, "p99_ms", measured ? in_ms(v->p99_us) : json_null());
		json_object_set_new(o, "max_ms", measured ? in_ms(v->max_us) : json_null());
		json_object_set_new(o, "silent_ms", number(v->silent_ms));
		json_array_append_new(list, o);
	}
	return list;
}

json_t *result_kinds_json(const struct result_phase *p, bool histograms)
{
	json_t *list = json_array();

	for (size_t i = 0; i < p->kinds_n; i++) {
		const struct result_kind *k = &p->kinds[i];
		json_t *o = json_pack("{so}", "name", json_text(slice_str(k->name)));
		put_counts(o, &k->counts);
		json_object_set_new(o, "operations_per_second",
				    rate_json(k->counts.ops, p->duration_ms));
		json_object_set_new(o, "latency_ms",
				    k->latency.count ? latency_json(&k->latency) : json_null());
		if (histograms)
			json_object_set_new(o, "histogram", hist_json(&k->latency));
		json_array_append_new(list, o);
	}
	return list;
}

json_t *result_events_json(const struct result_phase *p)
{
	json_t *list = json_array();

	for (size_t i = 0; i < p->events_n; i++) {
		const struct result_event *v = &p->events[i];
		json_array_append_new(
			list, json_pack("{ss so so so}", "type",
					v->type == RESULT_OUTAGE ? "outage" : "restart", "from_ms",
					number(v->from_ms), "to_ms", number(v->to_ms), "worker",
					v->worker ? number(v->worker) : json_null()));
	}
	return list;
}

static json_t *stage_json(const struct result_stage *s)
{
	json_t *o = json_object(), *latency = json_object();

	json_object_set_new(o, "rate", s->rate > 0 ? json_real(s->rate) : json_null());
	json_object_set_new(o, "duration_ms", number(s->duration_ms));
	put_counts(o, &s->counts);
	json_object_set_new(o, "operations_per_second", rate_json(s->counts.ops, s->duration_ms));
	for (int i = 0; i < RESULT_LATENCIES; i++)
		json_object_set_new(latency, latency_names[i], in_ms(s->latency_us[i]));
	json_object_set_new(o, "latency_ms", latency);
	json_object_set_new(o, "verdict",
			    s->verdict ? json_string(verdict_names[s->verdict]) : json_null());
	return o;
}

void result_stages_put(json_t *o, const struct result_stages *s)
{
	json_t *list = json_array();

	for (size_t i = 0; i < s->n; i++)
		json_array_append_new(list, stage_json(&s->items[i]));
	json_object_set_new(o, "stages", list);
	if (s->bound[0])
		json_object_set_new(o, "limit",
				    json_pack("{so sb so}", "bound", json_text(slice_str(s->bound)),
					      "finished", s->finished, "rate",
					      s->limit > 0 ? json_real(s->limit) : json_null()));
}

void result_phase_put(json_t *o, const struct result_phase *p)
{
	json_object_set_new(o, "metrics", metrics_json(p));
	json_object_set_new(o, "latency_ms", latency_json(&p->latency));
	json_object_set_new(o, "intervals", result_intervals_json(p));
	json_object_set_new(o, "histogram", hist_json(&p->latency));
	json_object_set_new(o, "by_operation", result_kinds_json(p, true));
	json_object_set_new(o, "events", result_events_json(p));
	json_object_set_new(o, "events_omitted", number(p->events_omitted));
	result_stages_put(o, &p->stages);
}

/* --- reading --- */

int result_wrong_key(struct err *e, const char *key, const char *what)
{
	return err_set(e, ERR_INVALID, "'%s' is missing or not a valid %s", key, what);
}

static void read_counts(const json_t *o, struct result_counts *c)
{
	c->ops = json_field_count(o, "operations");
	c->reads = json_field_count(o, "reads");
	c->updates = json_field_count(o, "updates");
	c->errors = json_field_count(o, "errors");
	c->retries = json_field_count(o, "retries");
	c->not_started = json_field_count(o, "not_started");
}

static uint32_t read_us(const json_t *o, const char *key)
{
	double us = json_field_real(o, key) * 1000 + 0.5;

	return us < 0 ? 0 : us > UINT32_MAX ? UINT32_MAX : (uint32_t)us;
}

static int read_intervals(const json_t *list, struct result_phase *p, struct err *e)
{
	size_t n = json_array_size(list);

	if (n > RESULT_INTERVALS_MAX)
		return err_set(e, ERR_INVALID, "'intervals' has more than %d elements",
			       RESULT_INTERVALS_MAX);
	if (n == 0)
		return 0;
	p->intervals = calloc(RESULT_INTERVALS_MAX, sizeof *p->intervals);
	if (!p->intervals)
		return err_set(e, ERR_NOMEM, "no memory for %zu intervals", n);
	p->intervals_n = n;
	for (size_t i = 0; i < n; i++) {
		const json_t *o = json_array_get(list, i);
		struct result_interval *v = &p->intervals[i];
		if (!json_is_integer(json_object_get(o, "at_ms")))
			return result_wrong_key(e, "intervals[].at_ms", "number");
		v->at_ms = json_field_count32(o, "at_ms");
		v->counts.rows = json_field_count(o, "rows");
		v->counts.batches = json_field_count(o, "batches");
		v->counts.bytes = json_field_count(o, "bytes");
		read_counts(o, &v->counts);
		v->p50_us = read_us(o, "p50_ms");
		v->p99_us = read_us(o, "p99_ms");
		v->max_us = read_us(o, "max_ms");
		v->silent_ms = json_field_count32(o, "silent_ms");
	}
	return 0;
}

static int read_hist(const json_t *o, struct hist *h, struct err *e)
{
	const json_t *buckets = json_object_get(o, "buckets"), *pair;
	size_t i;

	if (!o)
		return 0;
	if (!json_is_array(buckets))
		return result_wrong_key(e, "histogram.buckets", "list");
	h->min = json_field_count(o, "min");
	h->max = json_field_count(o, "max");
	h->sum = json_field_count(o, "sum");
	json_array_foreach(buckets, i, pair)
	{
		json_int_t at = json_integer_value(json_array_get(pair, 0)),
			   count = json_integer_value(json_array_get(pair, 1));
		if (at < 0 || at >= HIST_BUCKETS || count <= 0)
			return result_wrong_key(e, "histogram.buckets[]",
						"pair of a bucket and its count");
		h->buckets[at] += (uint64_t)count;
		h->count += (uint64_t)count;
	}
	return 0;
}

static int read_kinds(const json_t *list, struct result_phase *p, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < json_array_size(list) && !rc; i++) {
		const json_t *o = json_array_get(list, i);
		struct result_kind *k = result_phase_kind(p, json_field_text(o, "name"));
		if (!k)
			return err_set(e, ERR_INVALID, "'by_operation' has more than %d elements",
				       RESULT_KINDS_MAX);
		read_counts(o, &k->counts);
		rc = read_hist(json_object_get(o, "histogram"), &k->latency, e);
	}
	return rc;
}

static void read_events(const json_t *list, struct result_phase *p)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *o = json_array_get(list, i);
		bool outage = strcmp(json_field_text(o, "type"), "outage") == 0;
		struct result_event v = {
			outage ? RESULT_OUTAGE : RESULT_RESTART, json_field_count32(o, "from_ms"),
			json_field_count32(o, "to_ms"), json_field_count32(o, "worker")};
		if (v.from_ms <= v.to_ms)
			result_phase_event(p, v);
	}
}

static struct result_stage read_stage(const json_t *o)
{
	struct result_stage s = {.rate = fmax(json_field_real(o, "rate"), 0),
				 .duration_ms = json_field_count(o, "duration_ms")};

	read_counts(o, &s.counts);
	for (int i = 0; i < RESULT_LATENCIES; i++)
		s.latency_us[i] = read_us(json_object_get(o, "latency_ms"), latency_names[i]);
	for (int v = STAGE_KEPT; v <= STAGE_BEHIND; v++) {
		if (strcmp(json_field_text(o, "verdict"), verdict_names[v]) == 0)
			s.verdict = (enum result_verdict)v;
	}
	return s;
}

void result_stages_read(const json_t *o, struct result_stages *s)
{
	const json_t *list = json_object_get(o, "stages"), *limit = json_object_get(o, "limit");

	for (s->n = 0; s->n < json_array_size(list) && s->n < RESULT_STAGES_MAX; s->n++)
		s->items[s->n] = read_stage(json_array_get(list, s->n));
	snprintf(s->bound, sizeof s->bound, "%s", json_field_text(limit, "bound"));
	s->finished = json_is_true(json_object_get(limit, "finished"));
	s->limit = fmax(json_field_real(limit, "rate"), 0);
}

int result_phase_read(const json_t *o, struct result_phase *p, struct err *e)
{
	const json_t *m = json_object_get(o, "metrics");
	int rc;

	if (!json_is_object(m))
		return result_wrong_key(e, "metrics", "object");
	if (!json_is_number(json_object_get(m, "rows_processed")))
		return result_wrong_key(e, "metrics.rows_processed", "number");
	if (!json_is_number(json_object_get(m, "duration_ms")))
		return result_wrong_key(e, "metrics.duration_ms", "number");
	p->present = true;
	p->duration_ms = json_field_count(m, "duration_ms");
	p->counts.rows = json_field_count(m, "rows_processed");
	p->counts.batches = json_field_count(m, "batch_count");
	p->counts.bytes = json_field_count(m, "bytes_written");
	read_counts(m, &p->counts);
	read_events(json_object_get(o, "events"), p);
	p->events_omitted += json_field_count(o, "events_omitted");
	result_stages_read(o, &p->stages);
	rc = read_intervals(json_object_get(o, "intervals"), p, e);
	if (!rc)
		rc = read_kinds(json_object_get(o, "by_operation"), p, e);
	return rc ? rc : read_hist(json_object_get(o, "histogram"), &p->latency, e);
}
