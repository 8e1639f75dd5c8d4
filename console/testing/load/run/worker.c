#include "console/testing/load/run/worker.h"

#include "common/clock.h"
#include "console/testing/load/run/environment.h"
#include "console/testing/load/run/fill.h"
#include "console/testing/load/run/mix.h"
#include "console/testing/load/run/mix_title.h"
#include "console/testing/load/run/prepare.h"
#include "console/testing/load/run/workload_mix.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COORDINATOR_MS 30000 /* how long to look for the coordinator */

struct phase_worker {
	const struct worker_options *o;
	struct result *result;
	struct deal_range ranges[DEAL_TABLES_MAX];
	size_t ranges_n;
	bool lost[DEAL_TABLES_MAX]; /* ranges whose rows vanished after an earlier run */
	struct session session;	    /* for all but filling and the mixed phase */
	atomic_bool stop;	    /* never set: o->stopped is used instead */
	struct run_progress *progress;
	struct partial partial;
	bool resumed; /* an earlier process has written some of the rows */
	struct join *join;
	char progress_path[4096], ledger_path[4096];
};

int worker_file(const char *metrics, const char *extension, char *ret_path, size_t size,
		struct err *e)
{
	size_t n = strlen(metrics);

	if (n > 5 && strcmp(metrics + n - 5, ".json") == 0)
		n -= 5;
	if (snprintf(ret_path, size, "%.*s.%s", (int)n, metrics, extension) >= (int)size)
		return err_set(e, ERR_INVALID, "the path %.100s… is too long", metrics);
	return 0;
}

/* --- before anything is written --- */

/* Asks the source about each table, and the generators for a first row. */
static int deal(struct phase_worker *w, struct err *e)
{
	const struct worker_options *o = w->o;
	struct rows_options ro = {.schema = o->schema, .seed = o->seed, .rows_n = o->rows_n};
	uint64_t rows_n[DEAL_TABLES_MAX];

	for (uint32_t i = 0; i < o->tables_n; i++) {
		struct rows *rows;
		int rc = o->kind->check(&o->schema->tables[o->tables[i]], o->batch, e);
		if (!rc)
			rc = rows_new(&rows, &ro, o->tables[i], e);
		if (rc)
			return rc;
		rows_n[i] = rows_count(rows);
		rows_free(rows);
	}
	w->ranges_n = deal_out(rows_n, o->tables_n, o->worker, o->workers, w->ranges);
	for (size_t i = 0; i < w->ranges_n; i++)
		w->ranges[i].table = o->tables[w->ranges[i].table];
	return 0;
}

static void check_environment(struct phase_worker *w)
{
	const struct worker_options *o = w->o;
	char results[4096];
	const char *dirs[2], *slash = strrchr(o->metrics, '/');
	struct run_environment v;
	size_t n = 0;

	snprintf(results, sizeof results, "%.*s", slash ? (int)(slash - o->metrics) : 1,
		 slash ? o->metrics : ".");
	if (o->kind->traits & SOURCE_FILES)
		dirs[n++] = o->source.address;
	else if (access("/data", F_OK) == 0)
		dirs[n++] = "/data";
	dirs[n++] = results[0] ? results : "/";
	environment_read(&v, "", dirs, n);
	environment_print(o->log, &v);
	environment_result(&v, &w->result->environment);
	if (w->result->environment.warning[0])
		fprintf(o->log, "Warning: fewer resources than requested: %s\n",
			w->result->environment.warning);
}

/* FNV-1a: the address may hold a password, which has no place in a file. */
static uint64_t hash(const char *text)
{
	uint64_t h = UINT64_C(0xcbf29ce484222325);

	for (; *text; text++)
		h = (h ^ (uint8_t)*text) * UINT64_C(0x100000001b3);
	return h;
}

static int open_progress(struct phase_worker *w, struct err *e)
{
	const struct worker_options *o = w->o;
	struct buf title;
	int rc;

	buf_init(&title, 1u << 20);
	buf_printf(&title, "%s %016" PRIx64 " batches of %u: ", o->kind->name,
		   hash(o->source.address), o->batch);
	mix_title_write(&title, o->schema, o->seed, 0, w->ranges, w->ranges_n);
	rc = buf_ok(&title) ? progress_open(&w->progress,
					    &(struct progress_plan){
						    .path = w->progress_path,
						    .title = buf_str(&title),
						    .ranges = w->ranges,
						    .ranges_n = w->ranges_n,
						    .batch = o->batch,
					    },
					    e)
			    : err_set(e, ERR_NOMEM, "no memory for the names of the tables");
	buf_done(&title);
	return rc;
}

static void print_part(const struct phase_worker *w)
{
	const struct worker_options *o = w->o;

	fprintf(o->log, "%s of %u: %s, seed %" PRIu64 "\n", w->result->worker, o->workers,
		w->result->server, o->seed);
	for (size_t i = 0; i < w->ranges_n; i++)
		fprintf(o->log, "  %s: rows %" PRIu64 " to %" PRIu64 "\n",
			o->schema->tables[w->ranges[i].table].name, w->ranges[i].first,
			w->ranges[i].first + w->ranges[i].n - 1);
	if (!w->ranges_n && !o->mix.workload)
		fprintf(o->log,
			"  there are more workers than rows: this worker has nothing to do\n");
	fflush(o->log);
}

static int connect(struct phase_worker *w, struct err *e)
{
	const struct worker_options *o = w->o;
	struct err why;
	int rc;

	session_init(&w->session, o->kind, &o->source, &w->stop, o->stopped, o->patience_ms,
		     o->worker);
	do {
		why = (struct err){0};
		rc = session_ready(&w->session, &why);
		if (rc && source_is_untrusted(&why))
			break;
		if (rc && w->session.failures == 0 && rc == ERR_UNREACHABLE)
			fprintf(o->log, "Waiting for %s: %s\n", o->kind->text, why.text);
	} while (rc && session_retry(&w->session, rc));
	if (rc) {
		*e = why;
		return rc;
	}
	session_succeeded(&w->session);
	o->kind->version(w->session.source, w->result->server, sizeof w->result->server);
	return 0;
}

/* --- the phases --- */

/* Without the coordinator a worker begins alone: its rows are needed all the same. */
static int begin(struct phase_worker *w, enum join_phase phase, struct err *e)
{
	struct err why = {0};
	int rc = w->join ? join_begin(w->join, phase, COORDINATOR_MS, &why) : 0;

	if (rc == ERR_UNREACHABLE) {
		fprintf(w->o->log, "Warning: starting without the other workers: %s\n", why.text);
		return 0;
	}
	if (rc)
		*e = why;
	return rc;
}

static int fill(struct phase_worker *w, const struct prepare *p, struct err *e)
{
	struct fill_phase f = {.options = w->o,
			       .join = w->join,
			       .ranges = w->ranges,
			       .ranges_n = w->ranges_n,
			       .progress = w->progress,
			       .partial = &w->partial};
	int rc = begin(w, JOIN_POPULATE, e);

	if (!rc && progress_state(w->progress) == PROGRESS_NEW)
		rc = prepare_rest(p, e);
	/* The server may end a connection that is idle for long. */
	session_done(&w->session);
	if (!rc)
		rc = fill_run(&f, w->result, e);
	partial_save(&w->partial, NULL);
	return rc;
}

static struct mix mix_of(struct phase_worker *w)
{
	return (struct mix){.options = w->o,
			    .join = w->join,
			    .ranges = w->ranges,
			    .ranges_n = w->ranges_n,
			    .ledger = w->ledger_path,
			    .partial = &w->partial};
}

static int mix(struct phase_worker *w, struct err *e)
{
	const struct worker_mix *o = &w->o->mix;
	struct mix m = mix_of(w);
	int rc;

	if (!o->duration_ms)
		return 0;
	w->partial.mixing = true;
	partial_save(&w->partial, &(struct result_phase){.present = true});
	rc = begin(w, JOIN_MIXED, e);
	if (rc)
		return rc;
	fprintf(w->o->log, "%s for %.1f s%s%s\n",
		o->workload ? "Running the workload" : "Reading and updating",
		(double)o->duration_ms / 1000, stages_planned(&o->stages) ? " in each stage" : "",
		o->warm_up_ms ? ", after the warm-up" : "");
	return o->workload ? workload_mix_run(&m, w->result, e) : mix_run(&m, w->result, e);
}

/* If existing rows are kept, they hold earlier updates, so the old ledger must match this run. */
static int check_ledger(struct phase_worker *w, struct err *e)
{
	struct mix m = mix_of(w);
	bool stays = progress_state(w->progress) == PROGRESS_UNFINISHED ||
		     w->o->existing == TABLES_APPEND;

	return w->o->mix.duration_ms && !w->o->mix.workload && stays ? mix_check(&m, e) : 0;
}

static int forget_lost(struct phase_worker *w, struct err *e)
{
	struct mix m = mix_of(w);
	size_t lost = 0;
	int rc;

	for (size_t i = 0; i < w->ranges_n; i++)
		lost += w->lost[i];
	if (lost == w->ranges_n)
		unlink(w->ledger_path);
	if (!lost || access(w->ledger_path, F_OK) != 0)
		return 0;
	rc = mix_check(&m, e);
	for (size_t i = 0; i < w->ranges_n && !rc; i++) {
		if (w->lost[i])
			rc = mix_forget(&m, i, e);
	}
	return rc;
}

/* An earlier run with more workers has left ledgers that this one's workers do not replace. */
static void forget_surplus(const struct phase_worker *w)
{
	const char *slash = strrchr(w->o->metrics, '/');
	int dir = slash ? (int)(slash + 1 - w->o->metrics) : 0;
	char path[4200];
	uint32_t worker = w->o->workers;

	do {
		worker++;
		snprintf(path, sizeof path, "%.*sworker-%u.ledger", dir, w->o->metrics, worker);
	} while (unlink(path) == 0);
}

/* Resumes an unfinished run, or discards old state that would be mistaken for this run's. */
static void forget_or_resume(struct phase_worker *w)
{
	if (progress_state(w->progress) == PROGRESS_UNFINISHED) {
		w->resumed = true;
		partial_resume(&w->partial, w->o->worker, w->o->coordinator != NULL);
		partial_save(&w->partial, NULL);
		return;
	}
	partial_save(&w->partial, NULL);
	if (progress_state(w->progress) == PROGRESS_NEW && w->o->existing != TABLES_APPEND) {
		unlink(w->ledger_path);
		forget_surplus(w);
	}
}

static int run(struct phase_worker *w, bool *ret_begun, struct err *e)
{
	struct worker_join_options jo = {.address = w->o->coordinator,
					 .worker = w->result->worker,
					 .stopped = w->o->stopped};
	struct prepare p = {
		.options = w->o, .session = &w->session, .ranges = w->ranges, .lost = w->lost};
	int rc = worker_file(w->o->metrics, "progress", w->progress_path, sizeof w->progress_path,
			     e);

	if (!rc)
		rc = worker_file(w->o->metrics, "ledger", w->ledger_path, sizeof w->ledger_path, e);
	if (!rc)
		rc = partial_open(&w->partial, w->o->metrics, w->result, e);
	if (!rc && jo.address)
		rc = join_new(&w->join, &jo, e);
	if (!rc && w->o->mix.duration_ms)
		rc = source_kind_check_mixed(w->o->kind, e);
	if (!rc)
		rc = deal(w, e);
	if (!rc)
		rc = open_progress(w, e);
	if (!rc)
		rc = check_ledger(w, e);
	if (!rc)
		rc = connect(w, e);
	if (rc)
		return rc;
	print_part(w);
	p.ranges_n = w->ranges_n;
	p.progress = w->progress;
	rc = prepare_tables(&p, e);
	*ret_begun = rc == 0;
	if (rc)
		return rc;
	forget_or_resume(w);
	rc = forget_lost(w, e);
	if (!rc)
		rc = fill(w, &p, e);
	if (!rc)
		rc = mix(w, e);
	return rc;
}

/* Batches that were sent again after a restart count once. */
static void add_earlier(struct phase_worker *w)
{
	struct result *r = w->result;
	uint64_t rows = 0;

	if (!w->resumed)
		return;
	partial_add(&w->partial, r);
	for (size_t i = 0; i < r->tables_n; i++)
		rows += r->tables[i].rows;
	if (r->populate.present)
		r->populate.counts.rows = rows;
}

/* --- the result --- */

static int new_result(struct phase_worker *w, struct err *e)
{
	struct result *r = calloc(1, sizeof *r);

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for a result");
	r->tables = calloc(w->o->tables_n + 1, sizeof *r->tables);
	if (!r->tables) {
		free(r);
		return err_set(e, ERR_NOMEM, "no memory for a result");
	}
	snprintf(r->worker, sizeof r->worker, "worker-%u", w->o->worker);
	snprintf(r->source, sizeof r->source, "%s", w->o->kind->name);
	if (gethostname(r->host, sizeof r->host - 1) < 0)
		snprintf(r->host, sizeof r->host, "unknown");
	r->started_ms = clock_wall_us() / 1000;
	while (r->settings_n < w->o->settings_n) {
		r->settings[r->settings_n] = w->o->settings[r->settings_n];
		r->settings_n++;
	}
	w->result = r;
	return 0;
}

static void complete(struct phase_worker *w, int rc, const struct err *why)
{
	struct result *r = w->result;

	r->completed_ms = clock_wall_us() / 1000;
	r->success = rc == 0;
	for (size_t i = 0; i < w->ranges_n && w->progress; i++) {
		struct result_table *t = &r->tables[r->tables_n++];
		snprintf(t->name, sizeof t->name, "%s",
			 w->o->schema->tables[w->ranges[i].table].name);
		t->rows = progress_rows(w->progress, i);
	}
	add_earlier(w);
	/* If the fatal error's code was counted already, only update its message. */
	if (rc) {
		bool counted = false;
		for (size_t i = 0; i < r->errors_n; i++)
			counted |= strcmp(r->errors[i].code, err_name(rc)) == 0;
		result_error_add(r, err_name(rc), !counted, why->text);
	}
}

/* The run is over when its result is written. A worker that was refused keeps the result of the run
 * before. */
static int hand_over(struct phase_worker *w, bool begun, struct err *e)
{
	struct err why = {0};
	int rc = 0;

	if (begun || access(w->o->metrics, F_OK) != 0)
		rc = result_write(w->result, w->o->metrics, e);
	if (w->join && join_finish(w->join, w->result, COORDINATOR_MS, &why))
		fprintf(w->o->log,
			"Warning: the coordinator did not get this worker's result: %s\n",
			why.text);
	if (!rc && w->result->success)
		rc = progress_finish(w->progress, e);
	return rc;
}

int worker_run(const struct worker_options *o, struct result **ret_result, struct err *e)
{
	struct phase_worker *w = calloc(1, sizeof *w);
	struct err why = {0}, unwritten = {0};
	bool begun = false;
	int rc, written;

	*ret_result = NULL;
	if (!w)
		return err_set(e, ERR_NOMEM, "no memory for the worker");
	w->o = o;
	rc = new_result(w, e);
	if (rc) {
		free(w);
		return rc;
	}
	check_environment(w);
	rc = run(w, &begun, &why);
	complete(w, rc, &why);
	written = hand_over(w, begun, &unwritten);
	if (!rc && written) {
		rc = written;
		why = unwritten;
	}
	if (rc && e)
		*e = why;
	*ret_result = w->result;
	if (w->session.kind)
		session_done(&w->session);
	if (!rc)
		partial_forget(&w->partial);
	partial_done(&w->partial);
	progress_free(w->progress);
	join_free(w->join);
	free(w);
	return rc;
}
