#include "agent/request/answer.h"

#include "agent/consensus/fitness_watch.h"
#include "agent/members/features.h"
#include "agent/members/namespace_list.h"
#include "agent/request/admin/change.h"
#include "agent/request/admin/command.h"
#include "agent/request/admin/job_events.h"
#include "agent/request/admin/member.h"
#include "agent/request/base/local_api.h"
#include "agent/request/base/statement_stats.h"
#include "agent/request/offline/offline.h"
#include "agent/request/per_user/route.h"
#include "agent/request/read/pool.h"
#include "agent/request/read/result_stream.h"
#include "agent/request/report/slow.h"
#include "agent/request/routing.h"
#include "agent/executor/executor_options.h"
#include "common/clock.h"
#include "common/invariant.h"

#include <stdlib.h>
#include <string.h>

static void reply(struct job *job, int status, struct slice body)
{
	struct sql_answer a;
	struct buf legacy;

	buf_init(&legacy, SQL_ANSWER_BYTES_MAX);
	if (status == 0 && job->kind == JOB_SQL && !job->local && !job->reads_detail &&
	    sql_answer_decode(body, &a) && a.status) {
		sql_answer_encode_legacy(&legacy, &a);
		body = buf_slice(&legacy);
	}
	if (status == 0 && (job->command || job->change.create_or_drop || job->formats ||
			    job->kind == JOB_TRANSFER))
		job_events_record(job, body);
	if (parts_begun(&job->request))
		result_stream_finish(job, status, body);
	else if (job->call)
		rpc_reply(job->call, status, body);
	else if (job->local)
		job->local->done(job->local->ctx, status, body);
	buf_done(&legacy);
}

/* Is the requested write in an entry, sent now or before? */
static bool is_in_log(const struct job *job)
{
	const struct store_request *r = &job->request;

	return job->kind == JOB_SQL && r->status == 0 && (r->wrote || r->duplicate_of != 0);
}

/* Counts a native client's request, unless the client will take it to another node. Queries on
 * system tables are left out, since consoles repeat them all the time. */
static void count_statement(const struct job *job, const struct sql_answer *a)
{
	if (job->service->conf->statement_stats && a->status != ERR_NOT_LEADER &&
	    a->status != ERR_STALE && !(job->command && job->command->verb == COMMAND_SYSTEM))
		statement_stats_add_request(job->service->statements, "native", job_user(job),
					    job_body(job), a, clock_mono_us() - job->arrived_us);
}

/* SQL answers contain their status, so that it is sent together with the leader and the index. */
static void reply_answer(struct job *job, struct sql_answer *a)
{
	struct buf b;

	/* Success for a write names its entry, which later reads of the session must see. */
	INVARIANT(a->status || !is_in_log(job) || a->queued || a->index > 0);
	slow_look(job);
	a->lock_wait_us = job->lock_wait_us;
	bool native = job->call && job_role(job) != LINK_ROLE_NODE;
	if (native)
		count_statement(job, a);
	if (a->lock_wait_us && job->call &&
	    (native || !features_on(job->service->features, FEATURE_ISOLATION)))
		a->lock_wait_us = 0;
	if (job->local && a->status == 0)
		service_saw(job->service, job->group, a->index);
	job_put_position(job, a);
	buf_init(&b, SQL_ANSWER_BYTES_MAX);
	sql_answer_encode(&b, a);
	if (buf_ok(&b))
		reply(job, 0, buf_slice(&b));
	else
		reply(job, is_in_log(job) ? ERR_UNKNOWN_OUTCOME : ERR_NOMEM,
		      slice_str("no memory for the response"));
	buf_done(&b);
	job_free(job);
}

/* CREATE and DROP NAMESPACE are executed as writes to a table that the client did not name, so
 * their errors are reworded. */
static void word_namespace_error(struct job *job)
{
	struct store_request *r = &job->request;

	if (r->status == ERR_SQL && r->err.detail.reason == REASON_DUPLICATE)
		r->status =
			err_because(&r->err, ERR_EXISTS, REASON_NAMESPACE_EXISTS, job->change.name,
				    "namespace '%s' already exists; use CREATE NAMESPACE IF NOT "
				    "EXISTS to ignore this",
				    job->change.name);
	else if (r->status == ERR_SQL && r->err.detail.reason == REASON_PRECONDITION)
		r->status =
			err_set(&r->err, ERR_LIMIT, "the cluster is at its limit of %d namespaces",
				NAMESPACE_LIST_MAX);
}

/* Raising the version (executor_options.h) has changed a row, even if DROP NAMESPACE found nothing.
 */
static void discount_version(struct store_request *r)
{
	struct sql_answer a = {.results_n = r->results_n, .results = buf_slice(&r->results)};
	struct sql_result sums;

	if (!sql_first_result(&a, &sums) || sums.changes == 0)
		return;
	buf_clear(&r->results);
	sql_result_done(&r->results, sums.changes - 1, 0);
}

/* Might another node have disk space for the write? A leader whose disk is full then hands over
 * soon, and the cluster client retries until it has, as for native clients and other nodes. */
static bool may_fit_elsewhere(const struct job *job)
{
	return job->sql.step == SQL_STEP_NONE && job->sql.mode != SQL_READ &&
	       !parts_begun(&job->request) &&
	       loop_best_other(job->service->loop, job->group) < FITNESS_TIGHT;
}

/* Forwards requests of this agent's own protocols, whose clients have no connection to other
 * nodes, and those that have moved to a user shard. */
static bool pass_on(struct job *job, int status, const char *text)
{
	service_pass_on *way = atomic_load(&job->service->pass_on);
	bool undone = status == ERR_NOT_LEADER || status == ERR_STALE ||
		      (status == ERR_NO_QUORUM && job->sql.step == SQL_STEP_NONE) ||
		      (status == ERR_DISK_FULL && may_fit_elsewhere(job));

	if (!way || !(job->local || job->per_user.parent_group) || job->kind != JOB_SQL ||
	    atomic_load(job->service->stopping) ||
	    !(undone || (status == ERR_UNKNOWN_OUTCOME && job->sql.sequence)))
		return false;
	if (job->call) /* an RPC client could not fetch the rest of a stream from another node */
		job->sql.flags &= ~(SQL_STREAM | SQL_STREAM_EARLY);
	way(job->service, job, status, text);
	return true;
}

/* A request that has failed on a damaged page has had no effect, so an intact node can run it. */
static bool leaves_damage(struct job *job, const struct err *e)
{
	if (job->kind != JOB_SQL || e->detail.reason != REASON_DAMAGED)
		return false;
	struct executor *executor = job->service->executors->of[job->group];
	if (!job->sql.attached.n && !job->command)
		store_note_error(executor_store(executor), job->ns, e);
	if (parts_begun(&job->request) || job->command || offline_must_stay(job) ||
	    loop_is_last_resort(job->service->loop, job->group))
		return false;
	executor_refuse_damaged(executor, job);
	return true;
}

static void reply_sql(struct job *job, uint64_t index)
{
	struct store_request *r = &job->request;

	if (r->status && leaves_damage(job, &r->err))
		return;
	if (job->member) {
		member_done(job);
		return;
	}
	if (job->change.options_group && r->status == 0) {
		executor_options_await(job->service->executors, job, index);
		return;
	}
	if (job->change.drops && r->status == 0)
		discount_version(r);
	if (job->change.create_or_drop)
		word_namespace_error(job);
	if (job->command && command_written(job))
		return;
	if (!parts_begun(r) && per_user_retry(job))
		return;
	if (r->status == ERR_DISK_FULL && pass_on(job, r->status, r->err.text))
		return;
	if (r->status == 0 && !buf_ok(&r->results))
		r->status = err_set(
			&r->err, ERR_LIMIT,
			"the result exceeds the setting answer_mb; select fewer rows with LIMIT");
	if (r->status && r->err.detail.reason == REASON_DAMAGED)
		err_wrap(&r->err, "%s has damaged data (see 'drover status')",
			 job->service->conf->name);
	struct sql_answer a = {
		.status = r->status,
		.group = job->group,
		.index = index,
		.statement = r->statement,
		.offset = r->offset,
		.queued = job->offline.queued && r->status == 0,
	};
	if (r->status != 0) {
		a.message = slice_str(r->err.text);
		a.detail = r->err.detail;
	} else {
		a.results = buf_slice(&r->results);
	}
	if (job->sql.reports_ids && (r->status == 0 || r->status == ERR_SQL))
		a.ids = buf_slice(&r->ids);
	a.results_n = r->results_n;
	reply_answer(job, &a);
}

void job_reply_encoded(struct job *job, struct slice answer)
{
	reply(job, 0, answer);
	job_free(job);
}

static void reply_held(struct job *job)
{
	job_reply_encoded(job, buf_slice(&job->own));
}

static void reply_held_anyway(struct job *job, const struct err *e)
{
	(void)e;
	reply_held(job);
}

void job_reply_when_applied(struct job *job, struct slice answer, uint32_t group, uint64_t index)
{
	static const struct job_ports held = {.ready = reply_held, .fail = reply_held_anyway};
	uint64_t now_ms = clock_mono_ms();

	buf_clear(&job->own);
	buf_append(&job->own, answer.p, answer.n);
	if (!buf_ok(&job->own) || now_ms >= job->deadline_ms) {
		job_reply_encoded(job, answer);
		return;
	}
	job->ports = &held;
	job->next = JOB_TO_ANSWER;
	job->index = index;
	job->deadline_ms = now_ms + (job->deadline_ms - now_ms) / 2;
	executor_wait(job->service->executors->of[group], job);
}

static void reply_body(struct job *job, struct slice body)
{
	if (job->command)
		command_reply_json(job, body);
	else
		job_reply_encoded(job, body);
}

static void fail(struct job *job, const struct err *e)
{
	struct err unknown;

	if (leaves_damage(job, e))
		return;
	/* The write was sent before, and the answer to this repetition was not confirmed; the write
	 * itself may be done. */
	if (job->kind == JOB_SQL && job->request.duplicate_of != 0) {
		err_set(&unknown, ERR_UNKNOWN_OUTCOME,
			"the request was sent before, and leadership was lost before its outcome "
			"was known");
		e = &unknown;
	}
	if (!pass_on(job, e->code, e->text))
		job_fail_finally_err(job, e);
}

void job_fail_finally_err(struct job *job, const struct err *e)
{
	struct sql_answer a = sql_answer_failed(e);
	struct member_row row;

	if (job->kind != JOB_SQL) {
		reply(job, a.status, a.message);
		job_free(job);
		return;
	}
	a.group = job->group;
	if (a.status == ERR_NOT_LEADER) {
		struct core_view v;
		service_view(job->service, job->group, &v);
		a.leader_id = v.leader;
		if (member_list_find(job->service->members, v.leader, &row))
			a.leader_rpc = slice_str(row.rpc);
	}
	reply_answer(job, &a);
}

static void fail_not_leader(struct job *job)
{
	struct core_view v;

	service_view(job->service, job->group, &v);
	if (atomic_load(&job->service->disk_hung))
		job_fail(job, ERR_NOT_LEADER,
			 "the disk of node %s does not respond; use another node",
			 job->service->conf->name);
	else if (job->service->replica)
		job_fail(job, ERR_NOT_LEADER,
			 v.leader ? "this node is a read replica and serves only stale and session "
				    "reads; send other requests to the leader"
				  : "this node is a read replica, and its source knows no leader");
	else if (v.role == RAFT_LEADER &&
		 executor_is_replaying(job->service->executors->of[job->group]))
		job_fail(job, ERR_NOT_LEADER,
			 "the new leader is still applying older entries; try again");
	else if (v.leader)
		job_fail(job, ERR_NOT_LEADER,
			 "this node is not the leader of the namespace's group");
	else
		job_fail(job, ERR_NOT_LEADER,
			 "no leader for the namespace's group: an election is in progress, or this "
			 "node cannot reach a majority");
}

const struct job_ports answer_ports = {
	.reply_sql = reply_sql,
	.reply = reply_body,
	.fail = fail,
	.fail_not_leader = fail_not_leader,
	.ready = service_ready,
	.read = pool_submit,
	.prepare = change_prepare,
};
