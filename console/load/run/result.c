#include "console/load/run/result.h"

#include "common/clock.h"
#include "common/durable.h"
#include "common/json.h"
#include "common/utf8.h"

#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define RESULT_TABLES_MAX 1000
#define RESULT_BYTES_MAX (64u << 20) /* of a file */

static json_t *number(uint64_t n)
{
	return json_integer(n > INT64_MAX ? INT64_MAX : (json_int_t)n);
}

static json_t *rounded(double value, double unit)
{
	return json_real(round(value * unit) / unit);
}

/* What comes from servers and files need not be UTF-8. */
static json_t *text(const char *s)
{
	json_t *t = json_string(s);

	if (!t) {
		struct buf b;
		buf_init(&b, 4 * ERR_TEXT_MAX);
		utf8_repair(&b, slice_str(s));
		t = json_string(buf_str(&b));
		buf_done(&b);
	}
	return t;
}

static json_t *moment(uint64_t ms)
{
	char at[CLOCK_TEXT_BYTES];

	clock_format(ms * 1000, at);
	return json_string(at);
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
	double seconds = (double)p->duration_ms / 1000;
	json_t *o = json_object();

	json_object_set_new(o, "rows_processed", number(c->rows));
	json_object_set_new(o, "duration_ms", number(p->duration_ms));
	json_object_set_new(o, "batch_count", number(c->batches));
	json_object_set_new(o, "rows_per_second",
			    rounded(seconds > 0 ? (double)c->rows / seconds : 0, 10));
	json_object_set_new(o, "bytes_written", number(c->bytes));
	put_counts(o, c);
	json_object_set_new(o, "operations_per_second",
			    rounded(seconds > 0 ? (double)c->ops / seconds : 0, 10));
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
		json_object_set_new(
			o, points[i].name,
			rounded((double)hist_percentile(h, points[i].percent) / 1000, 1000));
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

static json_t *intervals_json(const struct result_phase *p)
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
		json_object_set_new(o, "p50_ms", rounded(v->p50_us / 1000.0, 1000));
		json_object_set_new(o, "p99_ms", rounded(v->p99_us / 1000.0, 1000));
		json_object_set_new(o, "max_ms", rounded(v->max_us / 1000.0, 1000));
		json_array_append_new(list, o);
	}
	return list;
}

static void put_phase(json_t *o, const struct result_phase *p)
{
	json_object_set_new(o, "metrics", metrics_json(p));
	json_object_set_new(o, "latency_ms", latency_json(&p->latency));
	json_object_set_new(o, "intervals", intervals_json(p));
	json_object_set_new(o, "histogram", hist_json(&p->latency));
}

static json_t *environment_json(const struct result_environment *e)
{
	json_t *o = json_object();

	json_object_set_new(o, "cpu_cores", number(e->cpu_cores));
	json_object_set_new(o, "memory_mb", number(e->memory_mb));
	json_object_set_new(o, "tmpfs_enabled", json_boolean(e->tmpfs));
	json_object_set_new(o, "tmpfs_size_mb", number(e->tmpfs_size_mb));
	json_object_set_new(o, "cpu_limit",
			    e->cpu_limit > 0 ? rounded(e->cpu_limit, 1000) : json_null());
	json_object_set_new(o, "memory_limit_mb",
			    e->memory_limit_mb ? number(e->memory_limit_mb) : json_null());
	json_object_set_new(o, "warning", e->warning[0] ? text(e->warning) : json_null());
	return o;
}

static json_t *verification_json(const struct result_verification *v)
{
	json_t *o, *examples;

	if (!v->present)
		return json_null();
	o = json_object();
	examples = json_array();
	json_object_set_new(o, "expected", number(v->expected));
	json_object_set_new(o, "found", number(v->found));
	json_object_set_new(o, "missing", number(v->missing));
	json_object_set_new(o, "differing", number(v->differing));
	json_object_set_new(o, "additional", number(v->additional));
	for (uint32_t i = 0; i < v->examples_n; i++)
		json_array_append_new(examples, text(v->examples[i]));
	json_object_set_new(o, "examples", examples);
	return o;
}

static void put_lists(json_t *o, const struct result *r)
{
	json_t *names = json_array(), *tables = json_array(), *errors = json_array();

	for (size_t i = 0; i < r->tables_n; i++) {
		json_t *t = json_object();
		json_array_append_new(names, text(r->tables[i].name));
		json_object_set_new(t, "name", text(r->tables[i].name));
		json_object_set_new(t, "rows", number(r->tables[i].rows));
		json_array_append_new(tables, t);
	}
	for (size_t i = 0; i < r->errors_n; i++) {
		json_t *e = json_object();
		json_object_set_new(e, "code", text(r->errors[i].code));
		json_object_set_new(e, "count", number(r->errors[i].count));
		json_object_set_new(e, "text", text(r->errors[i].text));
		json_array_append_new(errors, e);
	}
	json_object_set_new(o, "tables_processed", names);
	json_object_set_new(o, "tables", tables);
	json_object_set_new(o, "errors", errors);
}

json_t *result_json(const struct result *r)
{
	json_t *o = json_object(), *mixed = json_null();

	if (!o)
		return NULL;
	json_object_set_new(o, "worker_id", text(r->worker));
	json_object_set_new(o, "hostname", text(r->host));
	json_object_set_new(o, "source", text(r->source));
	json_object_set_new(o, "server", text(r->server));
	json_object_set_new(o, "started_at", moment(r->started_ms));
	json_object_set_new(o, "completed_at", moment(r->completed_ms));
	json_object_set_new(o, "success", json_boolean(r->success));
	json_object_set_new(o, "environment", environment_json(&r->environment));
	json_object_set_new(
		o, "operation",
		json_string(r->populate.present || !r->mixed.present ? "populate" : "mixed"));
	put_phase(o, &r->populate);
	if (r->mixed.present) {
		mixed = json_object();
		put_phase(mixed, &r->mixed);
	}
	json_object_set_new(o, "mixed", mixed);
	put_lists(o, r);
	json_object_set_new(o, "verification_report", verification_json(&r->verification));
	return o;
}

/* Reading. The keys of other tools' files suffice: what is missing beyond them is 0. */

static int wrong(struct err *e, const char *key, const char *what)
{
	return err_set(e, ERR_INVALID, "'%s' is missing or not a valid %s", key, what);
}

static void copy(char *to, size_t size, const char *from)
{
	snprintf(to, size, "%s", from);
}

/* "2024-01-15T10:00:00Z", perhaps with a fraction. */
static bool read_moment(const json_t *o, const char *key, uint64_t *ret_ms)
{
	struct tm tm = {0};
	const char *s = json_field_text(o, key), *end = strptime(s, "%Y-%m-%dT%H:%M:%S", &tm);
	double fraction = 0;
	time_t seconds;

	if (!end)
		return false;
	if (*end == '.') {
		char *after;
		fraction = strtod(end, &after);
		end = after;
	}
	seconds = timegm(&tm);
	if ((strcmp(end, "Z") != 0 && strcmp(end, "+00:00") != 0) || seconds < 0)
		return false;
	*ret_ms = (uint64_t)seconds * 1000 + (uint64_t)(fraction * 1000 + 0.5);
	return true;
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
	p->intervals = calloc(n, sizeof *p->intervals);
	if (!p->intervals)
		return err_set(e, ERR_NOMEM, "no memory for %zu intervals", n);
	p->intervals_n = n;
	for (size_t i = 0; i < n; i++) {
		const json_t *o = json_array_get(list, i);
		struct result_interval *v = &p->intervals[i];
		if (!json_is_integer(json_object_get(o, "at_ms")))
			return wrong(e, "intervals[].at_ms", "number");
		v->at_ms = json_field_count32(o, "at_ms");
		v->counts.rows = json_field_count(o, "rows");
		v->counts.batches = json_field_count(o, "batches");
		v->counts.bytes = json_field_count(o, "bytes");
		read_counts(o, &v->counts);
		v->p50_us = read_us(o, "p50_ms");
		v->p99_us = read_us(o, "p99_ms");
		v->max_us = read_us(o, "max_ms");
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
		return wrong(e, "histogram.buckets", "list");
	h->min = json_field_count(o, "min");
	h->max = json_field_count(o, "max");
	h->sum = json_field_count(o, "sum");
	json_array_foreach(buckets, i, pair)
	{
		json_int_t at = json_integer_value(json_array_get(pair, 0)),
			   count = json_integer_value(json_array_get(pair, 1));
		if (at < 0 || at >= HIST_BUCKETS || count <= 0)
			return wrong(e, "histogram.buckets[]", "pair of a bucket and its count");
		h->buckets[at] += (uint64_t)count;
		h->count += (uint64_t)count;
	}
	return 0;
}

static int read_phase(const json_t *o, struct result_phase *p, struct err *e)
{
	const json_t *m = json_object_get(o, "metrics");
	int rc;

	if (!json_is_object(m))
		return wrong(e, "metrics", "object");
	if (!json_is_number(json_object_get(m, "rows_processed")))
		return wrong(e, "metrics.rows_processed", "number");
	if (!json_is_number(json_object_get(m, "duration_ms")))
		return wrong(e, "metrics.duration_ms", "number");
	p->present = true;
	p->duration_ms = json_field_count(m, "duration_ms");
	p->counts.rows = json_field_count(m, "rows_processed");
	p->counts.batches = json_field_count(m, "batch_count");
	p->counts.bytes = json_field_count(m, "bytes_written");
	read_counts(m, &p->counts);
	rc = read_intervals(json_object_get(o, "intervals"), p, e);
	return rc ? rc : read_hist(json_object_get(o, "histogram"), &p->latency, e);
}

static void read_environment(const json_t *o, struct result_environment *v)
{
	v->cpu_cores = json_field_count32(o, "cpu_cores");
	v->memory_mb = json_field_count(o, "memory_mb");
	v->tmpfs = json_is_true(json_object_get(o, "tmpfs_enabled"));
	v->tmpfs_size_mb = json_field_count(o, "tmpfs_size_mb");
	v->cpu_limit = json_field_real(o, "cpu_limit");
	v->memory_limit_mb = json_field_count(o, "memory_limit_mb");
	copy(v->warning, sizeof v->warning, json_field_text(o, "warning"));
}

static int read_tables(const json_t *o, struct result *r, struct err *e)
{
	const json_t *names = json_object_get(o, "tables_processed"),
		     *tables = json_object_get(o, "tables");
	size_t n = json_array_size(names);

	if (!json_is_array(names) || n > RESULT_TABLES_MAX)
		return wrong(e, "tables_processed", "list of tables");
	r->tables = calloc(n + 1, sizeof *r->tables);
	if (!r->tables)
		return err_set(e, ERR_NOMEM, "no memory for %zu tables", n);
	r->tables_n = n;
	for (size_t i = 0; i < n; i++) {
		const char *name = json_string_value(json_array_get(names, i));
		if (!name)
			return wrong(e, "tables_processed[]", "name");
		copy(r->tables[i].name, sizeof r->tables[i].name, name);
		r->tables[i].rows = json_field_count(json_array_get(tables, i), "rows");
	}
	return 0;
}

/* Others' files have errors as plain texts. */
static void read_errors(const json_t *list, struct result *r)
{
	const json_t *o;
	size_t i;

	json_array_foreach(list, i, o)
	{
		if (r->errors_n == RESULT_ERRORS_MAX)
			return;
		struct result_error *x = &r->errors[r->errors_n++];
		bool plain = json_is_string(o);
		copy(x->code, sizeof x->code, plain ? "" : json_field_text(o, "code"));
		copy(x->text, sizeof x->text,
		     plain ? json_string_value(o) : json_field_text(o, "text"));
		x->count = plain ? 1 : json_field_count(o, "count");
	}
}

static void read_verification(const json_t *o, struct result_verification *v)
{
	const json_t *example;
	size_t i;

	if (!json_is_object(o))
		return;
	v->present = true;
	v->expected = json_field_count(o, "expected");
	v->found = json_field_count(o, "found");
	v->missing = json_field_count(o, "missing");
	v->differing = json_field_count(o, "differing");
	v->additional = json_field_count(o, "additional");
	json_array_foreach(json_object_get(o, "examples"), i, example)
	{
		if (v->examples_n < sizeof v->examples / sizeof v->examples[0] &&
		    json_is_string(example))
			copy(v->examples[v->examples_n++], sizeof v->examples[0],
			     json_string_value(example));
	}
}

static int read_all(const json_t *o, struct result *r, struct err *e)
{
	const json_t *mixed = json_object_get(o, "mixed");
	int rc;

	if (!json_is_object(o))
		return err_set(e, ERR_INVALID, "this is not a JSON object");
	if (!json_field_text(o, "worker_id")[0])
		return wrong(e, "worker_id", "name");
	if (!json_is_boolean(json_object_get(o, "success")))
		return wrong(e, "success", "boolean");
	if (!read_moment(o, "started_at", &r->started_ms))
		return wrong(e, "started_at", "time in UTC like 2024-01-15T10:00:00Z");
	if (!read_moment(o, "completed_at", &r->completed_ms))
		return wrong(e, "completed_at", "time in UTC like 2024-01-15T10:00:00Z");
	copy(r->worker, sizeof r->worker, json_field_text(o, "worker_id"));
	copy(r->host, sizeof r->host, json_field_text(o, "hostname"));
	copy(r->source, sizeof r->source, json_field_text(o, "source"));
	copy(r->server, sizeof r->server, json_field_text(o, "server"));
	r->success = json_is_true(json_object_get(o, "success"));
	read_environment(json_object_get(o, "environment"), &r->environment);
	read_errors(json_object_get(o, "errors"), r);
	read_verification(json_object_get(o, "verification_report"), &r->verification);
	rc = read_tables(o, r, e);
	if (!rc)
		rc = read_phase(o, &r->populate, e);
	if (!rc && json_is_object(mixed)) {
		rc = read_phase(mixed, &r->mixed, e);
		if (rc)
			err_wrap(e, "mixed");
	}
	if (strcmp(json_field_text(o, "operation"), "mixed") == 0)
		r->populate.present = false;
	return rc;
}

int result_from_json(struct result **ret_result, const json_t *json, struct err *e)
{
	struct result *r = calloc(1, sizeof *r);
	int rc;

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for a result");
	rc = read_all(json, r, e);
	if (rc) {
		result_free(r);
		return rc;
	}
	*ret_result = r;
	return 0;
}

int result_write(const struct result *r, const char *path, struct err *e)
{
	char next[4096];
	json_t *json = result_json(r);
	FILE *f = NULL;
	int rc = 0;

	if (!json)
		return err_set(e, ERR_NOMEM, "no memory to write %s", path);
	if (snprintf(next, sizeof next, "%s.%ld.next", path, (long)getpid()) >= (int)sizeof next)
		rc = err_set(e, ERR_INVALID, "the path %.100s… is too long", path);
	if (!rc && !(f = fopen(next, "we")))
		rc = err_sys(e, ERR_IO, errno, "cannot write %s", next);
	if (!rc &&
	    (json_dumpf(json, f, JSON_INDENT(1) | JSON_REAL_PRECISION(12)) || fputs("\n", f) < 0))
		rc = err_sys(e, ERR_IO, errno, "cannot write %s", next);
	if (f)
		rc = durable_replace(f, rc, next, path, e);
	json_decref(json);
	return rc;
}

int result_read(struct result **ret_result, const char *path, struct err *e)
{
	json_error_t why;
	json_t *json;
	FILE *f = fopen(path, "re");
	int rc;

	if (!f)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno, "cannot read %s",
			       path);
	if (fseek(f, 0, SEEK_END) == 0 && ftell(f) > (long)RESULT_BYTES_MAX) {
		fclose(f);
		return err_set(e, ERR_INVALID,
			       "%s is larger than %u MiB, the limit for a worker's result", path,
			       RESULT_BYTES_MAX >> 20);
	}
	rewind(f);
	json = json_loadf(f, 0, &why);
	fclose(f);
	if (!json)
		return err_set(e, ERR_INVALID, "%s:%d: %s", path, why.line, why.text);
	rc = result_from_json(ret_result, json, e);
	json_decref(json);
	return rc ? err_wrap(e, "%s", path) : 0;
}

static int by_count(const void *a, const void *b)
{
	const struct result_error *x = a, *y = b;

	return x->count > y->count ? -1 : x->count < y->count;
}

void result_error_add(struct result *r, const char *code, uint64_t count, const char *newest)
{
	size_t i = 0;

	while (i < r->errors_n && strcmp(r->errors[i].code, code) != 0)
		i++;
	if (i == RESULT_ERRORS_MAX)
		return;
	if (i == r->errors_n)
		r->errors_n++;
	copy(r->errors[i].code, sizeof r->errors[i].code, code);
	copy(r->errors[i].text, sizeof r->errors[i].text, newest);
	r->errors[i].count += count;
	qsort(r->errors, r->errors_n, sizeof r->errors[0], by_count);
}

void result_free(struct result *r)
{
	if (!r)
		return;
	result_phase_done(&r->populate);
	result_phase_done(&r->mixed);
	free(r->tables);
	free(r);
}
