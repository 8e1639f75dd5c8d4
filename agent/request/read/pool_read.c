#include "agent/request/read/pool_state.h"

#include "agent/members/features.h"
#include "agent/members/sqlite_versions.h"
#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/read/cross_read.h"
#include "agent/request/read/read_lease.h"
#include "agent/store/transaction/offload.h"
#include "agent/store/transaction/frozen.h"
#include "common/clock.h"
#include "common/mark.h"

#include <stdlib.h>
#include <string.h>

static struct store *store_of(const struct job *job)
{
	return executor_store(job->service->executors->of[job->group]);
}

/* The directory of the group's store. It moves when a snapshot is installed; then this reader
 * closes its files in the old one. */
static int directory(struct pool_worker *w, uint32_t group, char *ret_dir, size_t size,
		     struct err *e)
{
	int rc =
		store_dir(executor_store(w->pool->service->executors->of[group]), ret_dir, size, e);

	if (rc || (w->dirs[group] && strcmp(w->dirs[group], ret_dir) == 0))
		return rc;
	char *copy = strdup(ret_dir);
	if (!copy)
		return err_set(e, ERR_NOMEM, "no memory for a directory name");
	if (w->dirs[group])
		reader_forget_dir(w->reader, w->dirs[group]);
	free(w->dirs[group]);
	w->dirs[group] = copy;
	return 0;
}

bool pool_follow_moves(struct pool_worker *w)
{
	char dir[CONF_PATH_MAX + 64];

	if (!w->moved)
		return false;
	w->moved = false;
	reader_forget_replaced(w->reader);
	for (uint32_t g = 0; g < w->pool->service->groups_n; g++)
		if (w->dirs[g])
			directory(w, g, dir, sizeof dir, NULL);
	return true;
}

/* The client left the mode open, and the request turned out to be a write. */
static void turn_to_write(struct job *job)
{
	if (job->sql.mode == SQL_READ) {
		job_fail(job, ERR_REFUSED, "the statement would write, but was sent as a read");
		return;
	}
	buf_clear(&job->request.results);
	job->request.results_n = 0;
	job_works(job, false);
	service_hooks.write(job);
}

static bool leader_has_newer_sqlite(const struct job *job)
{
	struct sqlite_versions *versions = features_sqlite(job->service->features);
	struct core_view v;

	service_view(job->service, job->group, &v);
	return v.leader &&
	       sqlite_versions_of(versions, v.leader).version > sqlite_library_own().version;
}

/* An error may only mean that this node does not have a table, column or row yet, or that its
 * SQLite lacks a function or syntax. A definition that is sent again may fail because it has been
 * executed, which only the writer remembers. In these cases the leader decides. */
static bool leaves_error_to_leader(const struct job *job)
{
	const struct store_request *r = &job->request;

	if (r->status != ERR_SQL || parts_begun(r) || job->sql.mode != SQL_AUTO ||
	    !service_may_write(job))
		return false;
	return job->age_ms ||
	       (job->sql.level == SQL_SESSION && r->err.detail.reason != REASON_SYNTAX) ||
	       (job->sql.level != SQL_STALE && leader_has_newer_sqlite(job));
}

/* Which schema the reads may have seen is known only after they have run. */
static void refuse_outdated(struct job **jobs, size_t n)
{
	uint64_t defined = store_defined(store_of(jobs[0]), jobs[0]->ns);

	for (size_t i = 0; i < n; i++) {
		struct store_request *r = &jobs[i]->request;
		int status = planned_check(&jobs[i]->sql, defined, &r->err);
		if (!status)
			continue;
		r->status = status;
		request_clear_results(r);
		if (jobs[i]->index < defined)
			jobs[i]->index = defined;
	}
}

/* For a result_stream: makes the check of refuse_outdated() before any rows are sent. */
static int check_planned(struct job *job, struct err *e)
{
	return planned_check(&job->sql, store_defined(store_of(job), job->ns), e);
}

/* Settings may have changed since the last read. */
static void update_limits(struct pool_worker *w)
{
	const struct agent_conf *conf = w->pool->service->conf;

	reader_set_limits(w->reader, w->here ? HERE_MS_MAX : conf->statement_ms, conf->rows);
}

/* Snapshots are read with the store's limits, which an idle executor does not update. */
static void update_snapshot_limits(const struct job *job)
{
	struct store_options o;

	executor_store_options(job->service->executors->of[job->group], &o);
	store_set_read_limits(store_of(job), &o);
}

/* When a store moves, its old directory is removed, and a namespace without a file reads as empty.
 * So a result counts only if the store did not move during the read. */
static int read_there(struct pool_worker *w, struct job **jobs, size_t n, bool *ret_writes,
		      uint64_t *ret_applied, struct err *e)
{
	struct store_request *requests[READS_TOGETHER];
	char dir[CONF_PATH_MAX + 64], after[CONF_PATH_MAX + 64];
	uint32_t group = jobs[0]->group;

	for (size_t i = 0; i < n; i++)
		requests[i] = &jobs[i]->request;
	update_limits(w);
	int rc = directory(w, group, dir, sizeof dir, e);
	while (rc == 0) {
		rc = reader_execute_many(w->reader, dir, jobs[0]->ns, requests, n, ret_writes,
					 ret_applied, e);
		if (parts_begun(requests[0])) /* its file was open, and its plan was checked */
			break;
		int known = directory(w, group, after, sizeof after, e);
		if (known || strcmp(dir, after) == 0) {
			refuse_outdated(jobs, n);
			return known ? known : rc;
		}
		memcpy(dir, after, sizeof dir);
		rc = 0;
	}
	return rc;
}

/* After a read that was too long for the shared transaction: submits the remaining jobs again, the
 * first of them to run alone. Returns the number of finished ones. */
static size_t run_again(struct job **jobs, size_t n)
{
	size_t done = 0;

	while (done < n && !jobs[done]->request.too_slow)
		done++;
	for (size_t i = done; i < n; i++) {
		jobs[i]->request.too_slow = false;
		jobs[i]->alone = i == done;
		buf_clear(&jobs[i]->request.results);
		pool_submit(jobs[i]);
	}
	return done;
}

/* The reads saw everything up to `applied`, */
void pool_answer_reads(struct job **jobs, size_t n, uint64_t applied)
{
	atomic_fetch_add(&jobs[0]->service->reads, n);
	for (size_t i = 0; i < n; i++)
		/* and at least what they waited for, even if the namespace had no changes. */
		read_lease_reply(jobs[i], applied > jobs[i]->index ? applied : jobs[i]->index);
}

static void run_reads(struct pool_worker *w, struct job **jobs, size_t n)
{
	uint64_t applied = 0;
	bool writes[READS_TOGETHER] = {false};
	struct result_stream streams[READS_TOGETHER];
	struct err e;

	for (size_t i = 0; i < n; i++)
		result_stream_attach(&streams[i], jobs[i], n == 1, check_planned);
	int rc = read_there(w, jobs, n, writes, &applied, &e);
	for (size_t i = 0; i < n; i++)
		result_stream_detach(jobs[i]);
	if (rc == 0 && n > 1 && (n = run_again(jobs, n)) == 0)
		return; /* others may have answered and freed all of them already */
	if (rc == 0 && n == 1 && (writes[0] || leaves_error_to_leader(jobs[0]))) {
		if (!writes[0])
			MARK(read_error_left_to_the_leader);
		turn_to_write(jobs[0]);
		return;
	}
	link_hold();
	if (rc == 0)
		pool_answer_reads(jobs, n, applied);
	for (size_t i = 0; i < n && rc < 0; i++)
		job_fail_err(jobs[i], &e);
	link_release();
}

static void run_cross_read(struct pool_worker *w, struct job *job)
{
	update_limits(w);
	update_snapshot_limits(job);
	cross_read_run(job, w->reader);
}

static uint64_t left_ms(const struct job *job)
{
	uint64_t now_ms = clock_mono_ms();

	return job->deadline_ms > now_ms ? job->deadline_ms - now_ms : 0;
}

/* false: it needs more than ms_max, or the store's thread. */
static bool read_step(struct job *job, uint32_t ms_max, struct result_stream *stream)
{
	update_snapshot_limits(job);
	if (!(job->sql.flags & SQL_SNAPSHOT))
		return store_transaction_read(store_of(job), job->ns, &job->request, ms_max);
	result_stream_attach(stream, job, ms_max == 0, NULL);
	bool done = store_frozen_read(store_of(job), job->ns, &job->request, ms_max, &job->index);
	result_stream_detach(job);
	return done;
}

/* Runs a step of a transaction, or a long write. */
static void execute_step(struct job *job)
{
	struct result_stream stream;

	if (job->request.offload) {
		store_offload_run(&job->request, left_ms(job));
	} else if (read_step(job, 0, &stream)) {
		pool_answer_reads(&job, 1, 0);
		return;
	}
	job_works(job, false);
	/* After the handover, the executors may have ended. */
	if (atomic_load(job->service->stopping) && !loop_handing_over(job->service->loop))
		job_fail_not_leader(job);
	else
		executor_submit(job->service->executors->of[job->group], job);
}

bool pool_try_read(struct pool_worker *w, struct job *job, uint64_t *ret_applied)
{
	struct result_stream stream;
	bool writes = false;
	struct err e;

	if (job->sql.step != SQL_STEP_NONE)
		return read_step(job, HERE_MS_MAX, &stream);
	result_stream_attach(&stream, job, false, NULL);
	int rc = read_there(w, &job, 1, &writes, ret_applied, &e);
	result_stream_detach(job);
	return rc == 0 && !writes && job->request.status == 0;
}

/* A system_read. */
static int read_one(void *reader, uint32_t group, uint64_t ns, const char *sql, struct buf *results,
		    struct err *e)
{
	struct pool_worker *w = reader;
	struct sql_request q = {0};
	struct store_request r = {.sql = &q, .results = *results, .offset = -1};
	char dir[CONF_PATH_MAX + 64];
	struct buf b;
	uint64_t applied;
	bool writes;

	update_limits(w);
	buf_init(&b, 65536);
	sql_request_of(&b, &(struct sql_request){.mode = SQL_READ, .max_rows = SQL_ALL_ROWS},
		       slice_str(sql));
	int rc = sql_request_decode(buf_slice(&b), &q) ? directory(w, group, dir, sizeof dir, e)
						       : err_set(e, ERR_NOMEM, "no memory");
	if (rc == 0)
		rc = reader_execute(w->reader, dir, ns, &r, &writes, &applied, e);
	if (rc == 0 && r.status) {
		if (e)
			*e = r.err;
		rc = r.status;
	}
	*results = r.results;
	buf_done(&b);
	return rc;
}

void pool_work(struct pool_worker *w, struct job **jobs, size_t n)
{
	struct job *job = jobs[0];

	for (size_t i = 0; i < n; i++)
		job_works(jobs[i], true);
	if (job->kind != JOB_SQL || job->command)
		service_hooks.work(job, read_one, w);
	else if (job->sql.attached.n)
		run_cross_read(w, job);
	else if (job->sql.step != SQL_STEP_NONE || job->request.offload)
		execute_step(job);
	else
		run_reads(w, jobs, n);
}
