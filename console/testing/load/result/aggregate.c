#include "console/testing/load/result/aggregate.h"

#include "common/json.h"
#include "console/text/text.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

uint32_t worker_number(const char *name)
{
	uint32_t number = 0;

	if (strncmp(name, "worker-", 7) != 0 || name[7] == '0' || !name[7])
		return 0;
	for (const char *p = name + 7; *p; p++) {
		if (*p < '0' || *p > '9' || number > 100000000)
			return 0;
		number = number * 10 + (uint32_t)(*p - '0');
	}
	return number;
}

struct aggregate *aggregate_new(void)
{
	struct aggregate *a = calloc(1, sizeof *a);

	if (!a)
		return NULL;
	a->workers = calloc(AGGREGATE_WORKERS_MAX, sizeof *a->workers);
	if (!a->workers) {
		free(a);
		return NULL;
	}
	return a;
}

void aggregate_free(struct aggregate *a)
{
	if (!a)
		return;
	for (size_t i = 0; i < a->workers_n; i++)
		result_free(a->workers[i].result);
	result_phase_done(&a->populate);
	result_phase_done(&a->mixed);
	free(a->workers);
	free(a);
}

/* By number; names without one come last. */
static bool comes_before(const char *a, const char *b)
{
	uint32_t m = worker_number(a) - 1, n = worker_number(b) - 1;

	return m != n ? m < n : strcmp(a, b) < 0;
}

struct aggregate_worker *aggregate_worker(struct aggregate *a, const char *name)
{
	size_t at = 0;

	while (at < a->workers_n && comes_before(a->workers[at].name, name))
		at++;
	struct aggregate_worker *w = &a->workers[at];
	if (at < a->workers_n && strcmp(w->name, name) == 0)
		return w;
	if (a->workers_n == AGGREGATE_WORKERS_MAX)
		return NULL;
	memmove(w + 1, w, (a->workers_n - at) * sizeof *w);
	*w = (struct aggregate_worker){.state = WORKER_AWAITED};
	snprintf(w->name, sizeof w->name, "%s", name);
	a->workers_n++;
	return w;
}

/* Lists the newest message of each kind of error, the most frequent kind first, because it is not
 * known which error ended the worker. */
static void say_errors(const struct result *r, char *ret_why, size_t size)
{
	struct text t = text_in(ret_why, size);

	for (size_t i = 0; i < r->errors_n; i++)
		text_put(&t, "%s%s", i ? ", " : "", r->errors[i].text);
	if (r->errors_n == 0)
		text_put(&t, "it did not finish");
}

int aggregate_put(struct aggregate *a, struct result *take_result, struct err *e)
{
	struct result *r = take_result;
	struct aggregate_worker *w = aggregate_worker(a, r->worker);

	if (!w) {
		result_free(r);
		return err_set(e, ERR_LIMIT, "found results of more than %d workers",
			       AGGREGATE_WORKERS_MAX);
	}
	if (w->result && w->result->completed_ms > r->completed_ms) {
		result_free(r);
		return 0;
	}
	result_free(w->result);
	w->result = r;
	w->state = r->success ? WORKER_DONE : WORKER_FAILED;
	w->why[0] = 0;
	if (!r->success)
		say_errors(r, w->why, sizeof w->why);
	return 0;
}

static int more_frequent(const void *a, const void *b)
{
	const struct result_error *x = a, *y = b;

	return x->count < y->count ? 1 : x->count > y->count ? -1 : 0;
}

static void add_error(struct aggregate *a, const struct result_error *from)
{
	for (size_t i = 0; i < a->errors_n; i++) {
		if (strcmp(a->errors[i].code, from->code) == 0) {
			a->errors[i].count += from->count;
			return;
		}
	}
	if (a->errors_n < RESULT_ERRORS_MAX)
		a->errors[a->errors_n++] = *from;
}

void aggregate_add_up(struct aggregate *a)
{
	result_phase_done(&a->populate);
	result_phase_done(&a->mixed);
	a->errors_n = 0;
	a->started_ms = a->completed_ms = 0;
	for (size_t i = 0; i < a->workers_n; i++) {
		const struct result *r = a->workers[i].result;
		if (!r)
			continue;
		result_phase_add(&a->populate, &r->populate);
		result_phase_add(&a->mixed, &r->mixed);
		for (size_t k = 0; k < r->errors_n; k++)
			add_error(a, &r->errors[k]);
		if (!a->started_ms || r->started_ms < a->started_ms)
			a->started_ms = r->started_ms;
		if (r->completed_ms > a->completed_ms)
			a->completed_ms = r->completed_ms;
	}
	qsort(a->errors, a->errors_n, sizeof a->errors[0], more_frequent);
}

bool aggregate_succeeded(const struct aggregate *a)
{
	for (size_t i = 0; i < a->workers_n; i++) {
		if (a->workers[i].state != WORKER_DONE)
			return false;
	}
	return a->workers_n > 0;
}

static bool same_trouble(const struct aggregate_worker *a, const struct aggregate_worker *b)
{
	return a->state == b->state && strcmp(a->why, b->why) == 0;
}

/* Workers often fail for the same reason, which is said once. */
void aggregate_troubles(const struct aggregate *a, char *ret_text, size_t size)
{
	static const char *const texts[] = {
		[WORKER_AWAITED] = "not started",
		[WORKER_RUNNING] = "not finished",
		[WORKER_FAILED] = "failed",
		[WORKER_MISSING] = "missing",
	};
	struct text t = text_in(ret_text, size);
	bool first = true;

	for (size_t i = 0; i < a->workers_n; i++) {
		const struct aggregate_worker *w = &a->workers[i];
		bool reported = w->state == WORKER_DONE;
		for (size_t k = 0; k < i && !reported; k++)
			reported = same_trouble(&a->workers[k], w);
		if (reported)
			continue;
		text_put(&t, "%s%s", first ? "" : "; ", w->name);
		for (size_t k = i + 1; k < a->workers_n; k++) {
			if (same_trouble(&a->workers[k], w))
				text_put(&t, ", %s", a->workers[k].name);
		}
		text_put(&t, " %s%s%s", texts[w->state], w->why[0] ? ": " : "", w->why);
		first = false;
	}
}

const struct result *aggregate_any_result(const struct aggregate *a)
{
	for (size_t i = 0; i < a->workers_n; i++) {
		if (a->workers[i].result && a->workers[i].result->server[0])
			return a->workers[i].result;
	}
	return NULL;
}

bool aggregate_is_empty(const struct aggregate *a)
{
	return a->populate.counts.ops + a->populate.counts.rows + a->mixed.counts.ops == 0;
}

/* --- reading --- */

/* A result that cannot be used is a worker that failed. */
static int put_broken(struct aggregate *a, const char *name, const char *why, struct err *e)
{
	struct aggregate_worker *w = aggregate_worker(a, name);

	if (!w)
		return err_set(e, ERR_LIMIT, "found results of more than %d workers",
			       AGGREGATE_WORKERS_MAX);
	w->state = WORKER_FAILED;
	snprintf(w->why, sizeof w->why, "%s", why);
	return 0;
}

/* Only files named as workers name them; others in the directory are none of ours. */
static bool names_worker(const char *file, char ret_name[64])
{
	size_t n = strlen(file);

	if (n < 6 || n >= 64 + 5 || strcmp(file + n - 5, ".json") != 0)
		return false;
	snprintf(ret_name, 64, "%.*s", (int)(n - 5), file);
	return worker_number(ret_name) > 0;
}

static int read_worker(struct aggregate *a, const char *dir, const char *name, struct err *e)
{
	char path[4096];
	struct result *r;
	struct err why = {0};

	snprintf(path, sizeof path, "%s/%s.json", dir, name);
	if (result_read(&r, path, &why))
		return put_broken(a, name, why.text, e);
	if (strcmp(r->worker, name) != 0) {
		err_set(&why, ERR_INVALID, "%s holds the result of '%s'", path, r->worker);
		result_free(r);
		return put_broken(a, name, why.text, e);
	}
	return aggregate_put(a, r, e);
}

/* How many workers the test had: `drover load run` notes it. 0: it is not known. */
static uint32_t noted_workers(const char *dir)
{
	char path[4096];

	snprintf(path, sizeof path, "%s/run.json", dir);
	json_t *run = json_load_file(path, 0, NULL);
	uint32_t n = json_field_count32(run, "workers");
	json_decref(run);
	return n;
}

static int expect(struct aggregate *a, uint32_t workers_n, struct err *e)
{
	char name[64];

	if (workers_n > AGGREGATE_WORKERS_MAX)
		return err_set(e, ERR_LIMIT, "a test has at most %d workers, not %u",
			       AGGREGATE_WORKERS_MAX, workers_n);
	for (uint32_t i = 1; i <= workers_n; i++) {
		snprintf(name, sizeof name, "worker-%u", i);
		struct aggregate_worker *w = aggregate_worker(a, name);
		if (!w)
			return err_set(e, ERR_LIMIT, "found results of workers beyond %u",
				       workers_n);
		if (w->state != WORKER_AWAITED)
			continue;
		w->state = WORKER_MISSING;
		snprintf(w->why, sizeof w->why, "it has no result");
	}
	for (size_t i = 0; workers_n && i < a->workers_n; i++) {
		struct aggregate_worker *w = &a->workers[i];
		if (worker_number(w->name) <= workers_n)
			continue;
		result_free(w->result);
		w->result = NULL;
		w->state = WORKER_FAILED;
		snprintf(w->why, sizeof w->why,
			 "it does not belong to a test of %u workers; is its result from an "
			 "earlier test?",
			 workers_n);
	}
	return 0;
}

static int read_dir(struct aggregate *a, const char *path, uint32_t workers_n, struct err *e)
{
	DIR *dir = opendir(path);
	struct dirent *entry;
	char name[64];
	int rc = 0;

	if (!dir)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno,
			       "cannot read the results in %s", path);
	while (!rc && (entry = readdir(dir))) {
		if (names_worker(entry->d_name, name))
			rc = read_worker(a, path, name, e);
	}
	closedir(dir);
	if (!rc && a->workers_n == 0)
		return err_set(e, ERR_NOT_FOUND,
			       "%s has no results: there is no worker-1.json or other", path);
	return rc ? rc : expect(a, workers_n ? workers_n : noted_workers(path), e);
}

static enum aggregate_state state_of(const char *text)
{
	return strcmp(text, "missing") == 0 ? WORKER_MISSING : WORKER_FAILED;
}

/* What aggregate_json has written: the workers' whole results are in it. */
static int read_file(struct aggregate *a, const char *path, uint32_t workers_n, struct err *e)
{
	json_error_t where;
	json_t *all = json_load_file(path, 0, &where);
	json_t *workers = json_object_get(all, "workers"), *worker;
	size_t i;
	int rc = 0;

	if (!all)
		return err_set(e, ERR_INVALID, "%s:%d: %s", path, where.line, where.text);
	if (!json_is_array(workers) || json_array_size(workers) == 0) {
		json_decref(all);
		return err_set(e, ERR_INVALID,
			       "%s is not output of 'drover load aggregate -o json': it has no "
			       "list of workers",
			       path);
	}
	json_array_foreach(workers, i, worker)
	{
		json_t *result = json_object_get(worker, "result");
		const char *name = json_field_text(worker, "worker_id");
		struct result *r = NULL;
		if (rc)
			break;
		if (!worker_number(name))
			rc = err_set(e, ERR_INVALID, "%s: '%s' is not a worker name", path, name);
		else if (!json_is_object(result))
			rc = put_broken(a, name, json_field_text(worker, "why"), e);
		else if (!(rc = result_from_json(&r, result, e)))
			rc = aggregate_put(a, r, e);
		else
			err_wrap(e, "%s: %s", path, name);
		if (!rc && !json_is_object(result))
			aggregate_worker(a, name)->state =
				state_of(json_field_text(worker, "state"));
	}
	json_decref(all);
	return rc ? rc : expect(a, workers_n, e);
}

int aggregate_read(struct aggregate **ret_aggregate, const char *path, uint32_t workers_n,
		   struct err *e)
{
	struct aggregate *a = aggregate_new();
	struct stat st;
	int rc;

	if (!a)
		return err_set(e, ERR_NOMEM, "no memory for the results");
	if (stat(path, &st))
		rc = err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno,
			     "cannot read the results in %s", path);
	else if (S_ISDIR(st.st_mode))
		rc = read_dir(a, path, workers_n, e);
	else
		rc = read_file(a, path, workers_n, e);
	if (rc) {
		aggregate_free(a);
		return rc;
	}
	aggregate_add_up(a);
	*ret_aggregate = a;
	return 0;
}
