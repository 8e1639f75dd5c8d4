#include "agent/request/offline/backlog.h"

#include "agent/base/fatal.h"
#include "agent/members/identity.h"
#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/offline/conflict_requests.h"
#include "agent/request/offline/set_aside.h"
#include "agent/store/merge/branch.h"
#include "agent/store/run/read_only.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/mark.h"
#include "common/proto/isolation.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define LOOK_US 2000	   /* while jobs wait for the store */
#define HOLD_US 1000000	   /* longest wait of a write for the queue to drain */
#define REBASE_US 1000000  /* minimum interval before an unrequested rebase */
#define IDLE_US 5000000	   /* then a branch without a queue is given up */
#define RESTORE_US 2000000 /* for a restore to create the namespace that it has dropped */
#define DIR_BYTES (CONF_PATH_MAX + 64)

static bool has_format_3(const struct service *svc)
{
	return features_on(svc->features, FEATURE_MERGE_FORMAT_3);
}

int backlog_new(struct backlog **ret, struct service *svc, uint64_t ns, const char *name,
		struct err *e)
{
	struct backlog *b = calloc(1, sizeof *b);
	struct queued t;

	if (!b)
		return err_set(e, ERR_NOMEM, "no memory for offline writes");
	b->svc = svc;
	b->group = namespace_list_group(svc->namespace_list, ns);
	b->file = (struct queue_file){.disk = svc->env->disk,
				      .data = svc->conf->data,
				      .ns = ns,
				      .node = svc->conf->id,
				      .seals = has_format_3(svc)};
	b->used_us = clock_mono_us();
	buf_init(&b->queue, SIZE_MAX);
	job_list_init(&b->waiting);
	int rc = name ? 0 : queue_file_load(&b->file, &b->queue, e);
	if (rc < 0) {
		backlog_free(b);
		return rc;
	}
	for (struct rd r = rd_of(buf_slice(&b->queue)); queued_next(&r, &t);)
		b->last = t.number;
	if (name)
		snprintf(b->file.name, sizeof b->file.name, "%s", name);
	/* A new id for each queue, since its numbers begin at 1. */
	if (b->last == 0) {
		b->file.queue = svc->env->random(svc->env->random_ctx) >> 1 | 1;
		b->file.origin = identity_get(svc->executors->identity).origin;
	}
	*ret = b;
	return 0;
}

void backlog_stop(struct backlog *b)
{
	for (struct job *job; (job = job_list_take(&b->waiting));)
		backlog_refuse(job, ERR_BUSY, "this node is stopping");
	branch_free(b->branch);
	b->branch = NULL;
	queue_file_close(&b->file);
}

void backlog_free(struct backlog *b)
{
	backlog_stop(b);
	sender_done(&b->sender);
	buf_done(&b->queue);
	free(b);
}

static struct executor *executor_of(const struct backlog *b)
{
	return b->svc->executors->of[b->group];
}

/* Whether SQLite has committed the entries up to this one. If not, it will soon. */
static bool is_readable(const struct backlog *b, uint64_t index)
{
	if (store_readable(executor_store(executor_of(b)), b->file.ns, index))
		return true;
	if (executor_applied(executor_of(b)) >= index)
		executor_flush_soon(executor_of(b));
	return false;
}

/* --- the branch --- */

static uint32_t privileges_of(const struct store_request *r, struct slice user,
			      const struct slice *table)
{
	const struct backlog *b = r->owner;

	return conflict_requests_privileges(b->svc, user, slice_str(b->file.name), table);
}

static int rebase(struct backlog *b, const char *dir, struct err *e)
{
	struct branch_options o = {.ns = b->file.ns,
				   .queue = b->file.queue,
				   .node = b->svc->conf->id,
				   .node_name = b->svc->conf->name,
				   .marks_assignments = has_format_3(b->svc),
				   .privileges_of = privileges_of,
				   .owner = b};
	uint64_t began_us = clock_mono_us();

	executor_store_options(executor_of(b), &o.store);
	int rc = b->branch ? 0 : branch_new(&b->branch, &o, e);
	if (rc == 0)
		rc = branch_rebase(b->branch, dir, buf_slice(&b->queue), e);
	b->rebase_us = clock_mono_us() - began_us;
	if (rc == 0 && b->last)
		MARK(offline_queue_rebased);
	return rc;
}

static bool has_state(const struct backlog *b)
{
	return b->branch && branch_has_state(b->branch);
}

/* Brings the branch to at least this index of the group. ERR_BUSY: not yet. */
static int refresh(struct backlog *b, uint64_t index, struct err *e)
{
	struct store *store = executor_store(executor_of(b));
	char dir[DIR_BYTES], after[DIR_BYTES];

	if (has_state(b) && b->index >= index)
		return 0;
	if (b->wanted < index)
		b->wanted = executor_applied(executor_of(b));
	if (b->wanted < index || !is_readable(b, b->wanted))
		return ERR_BUSY;
	int rc = store_dir(store, dir, sizeof dir, e);
	if (rc == 0 && (!has_state(b) || branch_is_behind(b->branch, dir))) {
		if (has_state(b) && (branch_is_writing(b->branch) ||
				     clock_mono_us() < b->rebased_us + b->rebase_us))
			return ERR_BUSY;
		rc = rebase(b, dir, e);
	}
	b->rebased_us = clock_mono_us();
	/* A snapshot has moved the store meanwhile. */
	if (rc < 0 && store_dir(store, after, sizeof after, NULL) == 0 && strcmp(dir, after) != 0)
		return ERR_BUSY;
	if (rc == 0)
		b->index =
			b->wanted > branch_index(b->branch) ? b->wanted : branch_index(b->branch);
	return rc;
}

/* Readers see newer replicated data soon. But while the queue is being merged, each rebase would
 * repeat most of it in vain. */
static void follow_base(struct backlog *b)
{
	uint64_t now_us = clock_mono_us(), applied = executor_applied(executor_of(b));
	struct err e;

	if (has_state(b) && now_us >= b->rebased_us + REBASE_US + 10 * b->rebase_us &&
	    now_us >= b->sender.progress_us + REBASE_US)
		refresh(b, b->wanted > b->index ? b->wanted : applied, &e);
}

/* What the job must see. A replica that is cut off can only use what it has received. */
static uint64_t index_needed(const struct backlog *b, const struct job *job, enum reach reach)
{
	struct executor *executor = executor_of(b);
	uint64_t index = store_defined(executor_store(executor), b->file.ns),
		 seen = job->sql.min_index;
	struct core_view v;

	if (has_state(b) && job->sql.step > SQL_STEP_FIRST && branch_is_writing(b->branch))
		return 0;
	service_view(b->svc, b->group, &v);
	uint64_t received = executor_applicable(executor, v.last_index);
	if (job->local && executor_seen(executor) > seen)
		seen = executor_seen(executor);
	if (reach != REACH_CONNECTED && seen > received)
		seen = received;
	if (job->sql.level != SQL_STALE && seen > index)
		index = seen;
	return has_state(b) || index > received ? index : received;
}

/* --- jobs --- */

void backlog_refuse(struct job *take_job, int status, const char *text)
{
	char unknown[ERR_TEXT_MAX + 120];

	if (!take_job->offline.forwarded) {
		job_fail_finally(take_job, status, text);
		return;
	}
	snprintf(unknown, sizeof unknown,
		 "the request was sent to the cluster and may have been executed; then the "
		 "connection was lost, and: %s",
		 text);
	job_fail_finally(take_job, ERR_UNKNOWN_OUTCOME, unknown);
}

/* Routes the job normally, to the leader. */
static void pass(struct job *job)
{
	job->offline.passed = true;
	job->request.status = 0;
	job->request.results_n = 0;
	buf_clear(&job->request.results);
	service_hooks.route(job);
}

/* NULL, or why no write of this job can be queued. */
static const char *why_not(const struct backlog *b, const struct job *job, bool merges)
{
	if (strcmp(b->svc->conf->replica_tables, "*") != 0)
		return "this replica is cut off, and cannot queue writes because it has a filter "
		       "on tables";
	if (!local_is_writable(b->svc, job->sql.namespace))
		return "the namespace is read-only (its option ACCESS), so no write is queued";
	if (!merges)
		return "the namespace has CONFLICTS = 'STRICT' now, so writes must wait until "
		       "this replica has merged its queue";
	if (job->offline.forwarded && !job->sql.sequence)
		return "it has no client and sequence, so it cannot be queued";
	return NULL;
}

struct backlog_round {
	enum reach reach;
	bool exists, merges;
	struct job_list done; /* answered after the sync */
};

static bool is_linearizable(const struct job *job)
{
	return job->sql.level == SQL_LINEARIZABLE && !(job->sql.flags & SQL_FRESH);
}

static bool is_held(const struct backlog *b, const struct job *job,
		    const struct backlog_round *round)
{
	if (job->offline.returned || job->sql.step > SQL_STEP_FIRST)
		return false;
	if (b->last == 0)
		return round->reach != REACH_CUT_OFF;
	return round->reach == REACH_CONNECTED && sender_is_finishing(&b->sender, b->queue.len) &&
	       clock_mono_us() < job->arrived_us + HOLD_US;
}

static enum branch_outcome run(struct backlog *b, struct job *job, bool may_write)
{
	struct branch_write write = {
		.allowed = may_write,
		.queue = &b->queue,
		.queue_bytes_max = b->svc->conf->offline_bytes,
		.head = {.number = b->last + 1,
			 .flags = job->offline.forwarded ? QUEUED_FORWARDED : 0,
			 .privileges = job_privileges(job),
			 .table_grants = job->sql.table_grants,
			 .user = slice_str(job_account(job))}};
	uint64_t defined = store_defined(executor_store(executor_of(b)), b->file.ns);

	job->index = b->index;
	job->request.status = planned_check(&job->sql, defined < b->index ? defined : b->index,
					    &job->request.err);
	if (job->request.status)
		return BRANCH_ANSWERED;
	if (!conflict_requests_has_account(b->svc, write.head.user))
		write.head.flags |= QUEUED_ANONYMOUS;
	job_works(job, true);
	enum branch_outcome outcome = branch_run(b->branch, &job->request, &write);
	job_works(job, false);
	b->last += outcome == BRANCH_QUEUED;
	job->offline.queued = outcome == BRANCH_QUEUED || outcome == BRANCH_REPEATED;
	return outcome;
}

static void refuse_write(const struct backlog *b, struct job *take_job, const char *why)
{
	struct err e;

	if (take_job->offline.forwarded || local_is_writable(b->svc, take_job->sql.namespace)) {
		backlog_refuse(take_job, ERR_UNSUPPORTED, why);
		return;
	}
	read_only_refuse(take_job->sql.namespace, &e);
	service_hooks.fail_finally(take_job, &e);
}

/* The job has turned out to write. Returns false if it has to wait. */
static bool meets_writer(const struct backlog *b, struct job *job,
			 const struct backlog_round *round)
{
	const char *why = why_not(b, job, round->merges);

	job->offline.writes = true;
	if (!service_may_write(job))
		job_fail(job, ERR_AUTH, "user '%s' may only read", job_user(job));
	else if (!job->local && !(job->sql.flags & SQL_OFFLINE))
		job_fail_not_leader(job);
	else if (why && (round->reach == REACH_CUT_OFF || job->offline.returned))
		refuse_write(b, job, why);
	else
		return false;
	return true;
}

/* Returns false if the job has to wait. */
static bool execute(struct backlog *b, struct job *job, struct backlog_round *round)
{
	bool allowed = service_may_write(job) && (job->local || job->sql.flags & SQL_OFFLINE) &&
		       !why_not(b, job, round->merges) && !is_held(b, job, round);

	/* The first run finds out whether it writes. */
	enum branch_outcome outcome = run(b, job, allowed && job->offline.writes);
	if (outcome == BRANCH_WRITES && allowed && !job->offline.writes) {
		job->offline.writes = true;
		outcome = run(b, job, true);
	}
	if (outcome == BRANCH_WRITES)
		return meets_writer(b, job, round);

	bool repeats = job->offline.queued || job->request.duplicate_of;
	bool reads = !job->offline.writes && !repeats && job->sql.step == SQL_STEP_NONE;
	if (reads && is_linearizable(job) && job->offline.returned)
		job_fail_finally(
			job, ERR_NO_QUORUM,
			"this replica cannot reach the cluster, which a linearizable read needs");
	else if (outcome == BRANCH_UNKNOWN || (reads && is_linearizable(job)))
		pass(job);
	else if (job->offline.forwarded && !repeats && job->request.status)
		backlog_refuse(job, job->request.status, job->request.err.text);
	else if (job->offline.forwarded && !repeats && job->offline.writes)
		backlog_refuse(job, ERR_UNKNOWN_OUTCOME, "it changes nothing at this replica");
	else
		job_list_add(&round->done, job);
	return true;
}

/* Returns false if the job has to wait. */
static bool serve(struct backlog *b, struct job *job, struct backlog_round *round)
{
	const struct sql_request *q = &job->sql;
	struct err e;

	if (clock_mono_ms() >= job->deadline_ms ||
	    (job->request.stop && atomic_load(job->request.stop))) {
		backlog_refuse(job, ERR_TIMEOUT,
			       "the request timed out while it waited for another transaction, or "
			       "for this replica's queue of offline writes");
		return true;
	}
	if (q->step > SQL_STEP_FIRST && !b->branch) {
		pass(job);
		return true;
	}
	if (!round->exists) {
		if (!b->last ||
		    (round->reach != REACH_CUT_OFF && b->sender.failure.code != ERR_REFUSED))
			return false;
		backlog_refuse(job, ERR_REFUSED,
			       "the namespace was replaced, and this replica still has writes "
			       "queued for the former one; finish the restore, and connect the "
			       "replica to the cluster");
		return true;
	}
	if ((q->step == SQL_STEP_FIRST || b->last == 0) && is_held(b, job, round))
		return false;
	if (q->step == SQL_STEP_FIRST && (q->flags & SQL_SNAPSHOT || isolation_of(q))) {
		job_fail_finally(job, ERR_CONFLICT,
				 "this replica is cut off from the cluster, or has queued writes, "
				 "and cannot continue on a snapshot; start the transaction again");
		return true;
	}

	int rc = refresh(b, index_needed(b, job, round->reach), &e);
	if (rc == ERR_NOT_FOUND)
		rc = err_set(&e, ERR_SQL,
			     "this replica is cut off, and has no tables of namespace %s",
			     b->file.name);
	if (rc < 0 && rc != ERR_BUSY)
		backlog_refuse(job, rc, e.text);
	return rc < 0 ? rc != ERR_BUSY : execute(b, job, round);
}

/* Makes the queue durable from `len` on, and then answers. */
static void finish_round(struct backlog *b, struct backlog_round *round, size_t len, uint64_t last)
{
	struct slice added = slice_of(b->queue.data + len, b->queue.len - len);
	struct err e;
	int rc = added.n ? queue_file_append(&b->file, added, &e) : 0;

	if (rc < 0 && rc != ERR_DISK_FULL)
		agent_fatal("offline", &e);
	if (rc < 0) {
		MARK(offline_queue_has_no_room);
		buf_cut(&b->queue, len);
		b->last = last;
		branch_free(b->branch);
		b->branch = NULL;
	} else if (added.n && last == 0) {
		log_warn("offline", "cannot reach the cluster: queueing the writes for %s",
			 b->file.name);
	}
	for (struct job *job; (job = job_list_take(&round->done));) {
		if (rc < 0)
			backlog_refuse(job, rc,
				       "this replica's disk is full, so it cannot queue writes");
		else
			job_reply_sql(job, job->index);
	}
}

/* Whether the namespace is still the one for which the queue was made. */
static bool find_namespace(const struct backlog *b, struct namespace_list_row *ret_row)
{
	/* The leader has rejected the queue of another cluster, whose ids mean nothing here. */
	if (sender_is_foreign(b->svc, &b->file) && b->sender.failure.code == ERR_NOT_FOUND)
		return false;
	return namespace_list_by_id(b->svc->namespace_list, b->file.ns, ret_row) &&
	       strcasecmp(ret_row->name, b->file.name) == 0;
}

/* Is this replica's list of namespaces current? Not if it was emptied, or is far behind. */
static bool knows_namespaces(const struct backlog *b, enum reach reach)
{
	struct replica_group meta;

	replica_group(b->svc->replica, META_GROUP, &meta);
	return reach == REACH_CONNECTED && meta.source_seq && meta.seq >= meta.source_seq;
}

/* For a queue whose namespace is missing: offers it to a new namespace of the same name. */
static void seek_successor(struct backlog *b, enum reach reach)
{
	uint64_t now_us = clock_mono_us();
	struct namespace_list_row row;
	struct err e;

	branch_free(b->branch);
	b->branch = NULL;
	b->index = b->wanted = 0;
	if (reach != REACH_CONNECTED)
		b->unwanted_us = 0;
	if (!knows_namespaces(b, reach))
		return;
	bool found = namespace_list_find(b->svc->namespace_list, slice_str(b->file.name), &row) &&
		     row.options.given & 1u << OPTION_CONFLICTS;
	if (found && b->sender.failure.code != ERR_NOT_FOUND)
		b->unwanted_us = 0;
	else if (!b->unwanted_us)
		b->unwanted_us = now_us;
	if (!found)
		b->offered_us = 0;
	else if (!b->sender.sent_us && (!b->offered_us || b->sender.failure.code))
		b->offered_us = now_us;
	/* If the file cannot move, the queue is merged from where it is. */
	if (b->offered_us && b->sender.progress_us > b->offered_us &&
	    queue_file_move(&b->file, row.id, &e) == 0) {
		b->group = row.group;
		log_info("offline", "namespace %s was restored, and takes the writes queued for it",
			 row.name);
	}
}

/* Whether the namespace is missing, and no other will take more of the queue. */
static bool is_dropped(const struct backlog *b)
{
	struct namespace_list_row row;

	return !find_namespace(b, &row) &&
	       (b->sender.merged == b->last ||
		(b->unwanted_us && b->unwanted_us + RESTORE_US < clock_mono_us()));
}

uint64_t backlog_step(struct backlog *b, enum reach reach, struct client *client)
{
	struct namespace_list_row row;
	bool exists = find_namespace(b, &row);
	struct backlog_round round = {
		reach, exists, exists && row.options.of[OPTION_CONFLICTS] == CONFLICTS_MERGE, {0}};
	size_t len = b->queue.len;
	uint64_t last = b->last;

	job_list_init(&round.done);
	if (b->branch)
		branch_expire(b->branch);
	follow_base(b);
	for (size_t n = b->waiting.n; n > 0; n--) {
		struct job *job = job_list_take(&b->waiting);
		b->used_us = clock_mono_us();
		if (!serve(b, job, &round))
			job_list_add(&b->waiting, job);
	}
	finish_round(b, &round, len, last);

	uint64_t next_us = sender_step(&b->sender, b->svc, exists || b->offered_us ? client : NULL,
				       &b->file, buf_slice(&b->queue));
	if (exists)
		b->offered_us = b->unwanted_us = 0;
	else
		seek_successor(b, reach);
	bool looks = b->waiting.n || (b->last && b->sender.merged == b->last && client);
	return looks && clock_mono_us() + LOOK_US < next_us ? clock_mono_us() + LOOK_US : next_us;
}

static bool is_merged(const struct backlog *b)
{
	struct core_view v;

	service_view(b->svc, b->group, &v);
	return b->sender.merged == b->last && v.synced >= b->sender.index &&
	       is_readable(b, b->sender.index);
}

static bool is_needed(const struct backlog *b, enum reach reach)
{
	if (b->branch && branch_is_writing(b->branch))
		return true;
	for (struct job *job = b->waiting.first; job; job = job_of_mail(job->mail.next))
		if (job->offline.returned)
			return true;
	if (b->last)
		return !is_merged(b);
	return reach != REACH_CONNECTED &&
	       (b->waiting.n || (b->branch && branch_has_transactions(b->branch)) ||
		clock_mono_us() < b->used_us + IDLE_US);
}

bool backlog_ends(struct backlog *b, enum reach reach)
{
	bool dropped = is_dropped(b);
	struct err e;

	if (b->sender.sent_us || (!dropped && is_needed(b, reach)))
		return false;
	size_t from = b->sender.merged_len;
	int rc = from < b->queue.len
			 ? set_aside(&b->file, slice_of(b->queue.data + from, b->queue.len - from),
				     &e)
			 : 0;
	if (rc == 0)
		rc = queue_file_remove(&b->file, &e);
	if (rc < 0 && rc != ERR_DISK_FULL)
		agent_fatal("offline", &e);
	if (rc == 0 && from < b->queue.len)
		log_error("offline",
			  "namespace %s was dropped: %" PRIu64
			  " queued writes were set aside in %s/offline",
			  b->file.name, b->last - b->sender.merged, b->file.data);
	else if (rc == 0 && b->last)
		log_info("offline", "the cluster has merged the %" PRIu64 " writes queued for %s",
			 b->last, b->file.name);
	return rc == 0;
}

uint64_t backlog_queued(const struct backlog *b, uint64_t *ret_oldest_us)
{
	size_t from = b->sender.merged_len;
	struct rd r = rd_of(slice_of(b->queue.data + from, b->queue.len - from));
	struct queued t = {0};

	queued_next(&r, &t);
	*ret_oldest_us = t.time_us;
	return b->last - b->sender.merged;
}
