#include "console/testing/load/result/result.h"

#include "common/clock.h"
#include "common/durable.h"
#include "common/json.h"
#include "console/testing/load/result/result_phase_json.h"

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

static json_t *text(const char *s)
{
	return json_text(slice_str(s));
}

static json_t *moment(uint64_t ms)
{
	char at[CLOCK_TEXT_BYTES];

	clock_format(ms * 1000, at);
	return json_string(at);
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

json_t *result_settings_json(const struct result *r)
{
	json_t *o = json_object();

	for (size_t i = 0; i < r->settings_n; i++)
		json_object_set_new(o, r->settings[i].name, text(r->settings[i].value));
	return o;
}

const char *result_setting(const struct result *r, const char *name)
{
	for (size_t i = 0; i < r->settings_n; i++) {
		if (strcmp(r->settings[i].name, name) == 0)
			return r->settings[i].value;
	}
	return NULL;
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
	json_object_set_new(o, "restarts", number(r->restarts));
	json_object_set_new(o, "settings", result_settings_json(r));
	json_object_set_new(o, "environment", environment_json(&r->environment));
	json_object_set_new(
		o, "operation",
		json_string(r->populate.present || !r->mixed.present ? "populate" : "mixed"));
	result_phase_put(o, &r->populate);
	if (r->mixed.present) {
		mixed = json_object();
		result_phase_put(mixed, &r->mixed);
	}
	json_object_set_new(o, "mixed", mixed);
	put_lists(o, r);
	json_object_set_new(o, "verification_report", verification_json(&r->verification));
	return o;
}

/* Reading. Only the keys that other tools write too are required; the others default to 0. */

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

static void read_settings(json_t *o, struct result *r)
{
	const char *name;
	json_t *value;

	json_object_foreach(o, name, value)
	{
		if (r->settings_n == RESULT_SETTINGS_MAX || !json_is_string(value))
			continue;
		struct result_setting *s = &r->settings[r->settings_n++];
		copy(s->name, sizeof s->name, name);
		copy(s->value, sizeof s->value, json_string_value(value));
	}
}

static int read_tables(const json_t *o, struct result *r, struct err *e)
{
	const json_t *names = json_object_get(o, "tables_processed"),
		     *tables = json_object_get(o, "tables");
	size_t n = json_array_size(names);

	if (!json_is_array(names) || n > RESULT_TABLES_MAX)
		return result_wrong_key(e, "tables_processed", "list of tables");
	r->tables = calloc(n + 1, sizeof *r->tables);
	if (!r->tables)
		return err_set(e, ERR_NOMEM, "no memory for %zu tables", n);
	r->tables_n = n;
	for (size_t i = 0; i < n; i++) {
		const char *name = json_string_value(json_array_get(names, i));
		if (!name)
			return result_wrong_key(e, "tables_processed[]", "name");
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
		return result_wrong_key(e, "worker_id", "name");
	if (!json_is_boolean(json_object_get(o, "success")))
		return result_wrong_key(e, "success", "boolean");
	if (!read_moment(o, "started_at", &r->started_ms))
		return result_wrong_key(e, "started_at", "time in UTC like 2024-01-15T10:00:00Z");
	if (!read_moment(o, "completed_at", &r->completed_ms))
		return result_wrong_key(e, "completed_at", "time in UTC like 2024-01-15T10:00:00Z");
	copy(r->worker, sizeof r->worker, json_field_text(o, "worker_id"));
	copy(r->host, sizeof r->host, json_field_text(o, "hostname"));
	copy(r->source, sizeof r->source, json_field_text(o, "source"));
	copy(r->server, sizeof r->server, json_field_text(o, "server"));
	r->success = json_is_true(json_object_get(o, "success"));
	r->restarts = json_field_count32(o, "restarts");
	read_settings(json_object_get(o, "settings"), r);
	read_environment(json_object_get(o, "environment"), &r->environment);
	read_errors(json_object_get(o, "errors"), r);
	read_verification(json_object_get(o, "verification_report"), &r->verification);
	rc = read_tables(o, r, e);
	if (!rc)
		rc = result_phase_read(o, &r->populate, e);
	if (!rc && json_is_object(mixed)) {
		rc = result_phase_read(mixed, &r->mixed, e);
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

struct result *result_copy(const struct result *from)
{
	struct result *r = malloc(sizeof *r);
	struct result_table *tables = calloc(from->tables_n + 1, sizeof *tables);

	if (!r || !tables) {
		free(r);
		free(tables);
		return NULL;
	}
	*r = *from;
	r->tables = tables;
	for (size_t i = 0; i < from->tables_n; i++)
		tables[i] = from->tables[i];
	r->populate = r->mixed = (struct result_phase){0};
	result_phase_add(&r->populate, &from->populate);
	result_phase_add(&r->mixed, &from->mixed);
	return r;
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
