#include "agent/request/routing.h"

#include "agent/request/base/loading.h"
#include "agent/request/base/local_api.h"
#include "agent/request/offline/offline.h"
#include "agent/request/outdated.h"
#include "agent/request/per_user/route.h"
#include "agent/request/read/cross_read.h"
#include "agent/request/read/pool.h"
#include "agent/request/read/read_lease.h"
#include "agent/executor/executor_options.h"
#include "agent/store/transaction/frozen.h"
#include "agent/stream/own_filters.h"
#include "common/clock.h"
#include "common/invariant.h"
#include "common/proto/fs.h"
#include "common/sql_token.h"

#include <sodium.h>
#include <string.h>

/* Users who may only read can hold shared file locks, which are writes. The store refuses their
 * other file operations, by sql.denied (agent/store/fs/session.h). */
static bool admit_reader(struct job *job)
{
	const char *user = job_user(job);
	uint8_t key[crypto_generichash_KEYBYTES_MIN] = {0}, hash[crypto_generichash_BYTES_MIN];

	if (job->local || job->sql.flags || !job->files.p ||
	    !features_on(job->service->features, FEATURE_FS_SHARING))
		return false;
	/* With a writer's client id, a reader could make that writer's next request look like a
	 * repetition. */
	memcpy(key, &job->sql.client, sizeof job->sql.client);
	crypto_generichash(hash, sizeof hash, (const uint8_t *)user, strlen(user), key, sizeof key);
	if (job->sql.client)
		memcpy(&job->sql.client, hash, sizeof job->sql.client);
	return true;
}

/* Is this node the leader, but still replaying its log? The group may then be handed over
 * (agent/consensus/balancer.h), and a job that waits in the executor would be left behind. */
static bool leads_but_replays(const struct job *job)
{
	struct core_view v;

	if (!executor_is_replaying(job->service->executors->of[job->group]))
		return false;
	service_view(job->service, job->group, &v);
	return (v.role == RAFT_LEADER && v.members_n > 1) ||
	       loop_handing_over(job->service->loop) >> job->group & 1;
}

/* The other node has taken this one for the leader, perhaps just before a handover, and can ask
 * the real one instead of waiting here. */
static bool is_misdirected(const struct job *job)
{
	struct core_view v;

	if (job->local || job_role(job) != LINK_ROLE_NODE ||
	    !executor_is_replaying(job->service->executors->of[job->group]))
		return false;
	service_view(job->service, job->group, &v);
	return v.role != RAFT_LEADER;
}

/* During a handover the executor keeps requests until it can name the next leader. */
static bool executor_takes(const struct job *job)
{
	struct core_view v;

	service_view(job->service, job->group, &v);
	if (leads_but_replays(job) || atomic_load(&job->service->disk_hung))
		return false;
	return v.role == RAFT_LEADER || loop_handing_over(job->service->loop) >> job->group & 1;
}

void service_write(struct job *take_job)
{
	if (!service_may_write(take_job) && !admit_reader(take_job)) {
		job_fail(take_job, ERR_AUTH, "user '%s' may only read", job_user(take_job));
		return;
	}
	if (offline_takes_write(take_job))
		return;
	if (!executor_takes(take_job))
		job_fail_not_leader(take_job);
	else
		executor_submit(take_job->service->executors->of[take_job->group], take_job);
}

static bool is_readable(const struct job *job)
{
	struct executor *executor = job->service->executors->of[job->group];

	return store_readable(executor_store(executor), job->ns,
			      executor_index_needed(executor, job)) &&
	       !executor_snapshot_must_wait(executor, job);
}

/* A job whose namespace was looked up again is on a thread with other work, so it goes to the
 * pool. */
static void read_now(struct job *job)
{
	INVARIANT(!job->request.wrote && !job->request.waiter);
	if (job->resolved || !pool_read_here(job->service->pool, job))
		pool_submit(job);
}

/* Runs the read now if everything it must see is visible; else the executor holds it. */
static void read_at(struct job *job)
{
	bool waits = executor_read_comes(job->service->executors->of[job->group], job->arrived_us);

	if (!waits && is_readable(job))
		read_now(job);
	else
		executor_wait(job->service->executors->of[job->group], job);
}

/* For a read that has caught up with its data group. If that group's log contains a DROP NAMESPACE
 * that this node did not know when it routed the read, the name may mean another namespace. */
static bool name_may_be_outdated(const struct job *job)
{
	const struct service *svc = job->service;

	return job->linearizable && !job->resolved &&
	       (!executor_options_are_current(svc->executors->of[job->group]) ||
		namespace_list_dropped(svc->namespace_list, job->ns));
}

static void confirmed(struct job_list *jobs)
{
	struct job_list ready;

	job_list_init(&ready);
	for (struct job *job; (job = job_list_take(jobs));) {
		if (job->next == JOB_TO_RESOLVE)
			executor_wait(job->service->executors->of[META_GROUP], job);
		else if (job->next == JOB_TO_ANSWER)
			job_reply_sql(job, job->index);
		else if (is_readable(job) && !name_may_be_outdated(job))
			job_list_add(&ready, job);
		else
			executor_wait(job->service->executors->of[job->group], job);
	}
	if (ready.first)
		pool_submit_list(ready.first->service->pool, ready.first, ready.n);
}

static void not_confirmed(struct job *job)
{
	struct service *svc = job->service;

	if (job->may_be_loading && !job->resolved)
		service_ready(job);
	else if (clock_mono_ms() >= job->deadline_ms)
		job_fail(job, ERR_NO_QUORUM,
			 "no majority of the voters confirmed the read before its deadline");
	else if (!svc->replica && !loop_ready(svc->loop))
		job_fail(job, ERR_NOT_LEADER, SERVICE_REJOINING);
	else
		job_fail_not_leader(job);
}

void service_reads(struct core_read *list, uint64_t index)
{
	struct job_list jobs;

	job_list_init(&jobs);
	while (list) {
		struct job *job = job_of_read(list);
		list = list->next;
		job->index = index;
		if (index != 0)
			job_list_add(&jobs, job);
		else
			not_confirmed(job);
	}
	confirmed(&jobs);
}

void service_ready(struct job *take_job)
{
	if (take_job->next == JOB_TO_RESOLVE) {
		take_job->next = JOB_TO_POOL;
		take_job->resolved = true;
		take_job->again(take_job);
	} else if (name_may_be_outdated(take_job)) {
		service_resolve(take_job, service_route);
	} else {
		pool_submit(take_job);
	}
}

/* A native client sends the index of the group in which it last found the namespace. If that was
 * dropped and created again in another group, waiting for the index could take for ever. */
static bool is_beyond_leaders_log(const struct job *job)
{
	struct core_view v;

	if (job->local || job->index <= executor_applied(job->service->executors->of[job->group]))
		return false;
	service_view(job->service, job->group, &v);
	return v.role == RAFT_LEADER && job->index > v.last_index;
}

static void read_linearizable(struct job *job)
{
	job->linearizable = true;
	if (!read_lease_begin(job))
		loop_read(job->service->loop, job->group, &job->read);
	else if (is_readable(job) && !name_may_be_outdated(job))
		read_now(job);
	else
		executor_wait(job->service->executors->of[job->group], job);
}

static bool avoids_hung_disk(const struct job *job)
{
	return atomic_load(&job->service->disk_hung) && !(job->local && job->local->own_copy);
}

static void route_read(struct job *job)
{
	if (job->local && job->local->in_passing) {
		pool_submit(job);
		return;
	}
	if (avoids_hung_disk(job) ||
	    (job->sql.level != SQL_STALE && (leads_but_replays(job) || is_misdirected(job)))) {
		job_fail_not_leader(job);
		return;
	}
	switch (job->sql.level) {
	case SQL_STALE:
		if (job->local && job->local->own_copy)
			job->index = job->sql.min_index;
		read_at(job);
		break;
	case SQL_SESSION:
		job->index = job->sql.min_index;
		if (job->local &&
		    executor_seen(job->service->executors->of[job->group]) > job->index)
			job->index = executor_seen(job->service->executors->of[job->group]);
		if (is_beyond_leaders_log(job))
			loop_read(job->service->loop, job->group, &job->read);
		else
			read_at(job);
		break;
	case SQL_LINEARIZABLE:
		read_linearizable(job);
		break;
	}
}

/* May this node hold the job's snapshot? For a request from another node only the leader may, so
 * that all steps reach the same node. */
static bool may_hold_snapshot(const struct job *job, bool leads)
{
	const struct service *svc = job->service;

	if (job_role(job) == LINK_ROLE_NODE)
		return leads;
	return !svc->replica || (job->local && strcmp(svc->conf->replica_tables, "*") == 0);
}

/* A replica cannot confirm a commit index. Its session has just learnt one from the leader. */
static void route_snapshot(struct job *job)
{
	struct store *store = executor_store(job->service->executors->of[job->group]);
	bool first = job->sql.step == SQL_STEP_FIRST;

	job->sql.mode = SQL_READ;
	job->sql.level = job->service->replica ? SQL_SESSION : SQL_LINEARIZABLE;
	if (first || !store_frozen_exists(store, &job->sql)) {
		struct core_view v;
		service_view(job->service, job->group, &v);
		if (first ? !may_hold_snapshot(job, v.role == RAFT_LEADER)
			  : v.role != RAFT_LEADER) {
			job_fail_not_leader(job);
			return;
		}
	}
	if (first) {
		/* Retry here during an election. Otherwise the session would take its snapshot at
		 * the leader, and lose it at the next change of leader. */
		if (job->local)
			job->read.retry_until_ms =
				clock_mono_ms() + job->service->conf->election_ms;
		route_read(job);
	} else if (job->sql.step == SQL_STEP_NEXT) {
		read_now(job);
	} else {
		store_frozen_end(store, job->sql.client, job->sql.transaction);
		job_reply_sql(job, 0);
	}
}

/* All other steps of a transaction run on the leader, where only the executor writes. Users who may
 * only read can only read in it. */
static void route_step(struct job *job)
{
	if (!service_may_write(job)) {
		if (job->sql.flags & SQL_LOCK) {
			job_fail(
				job, ERR_AUTH,
				"user '%s' may only read, and a locking SELECT would block writers",
				job_user(job));
			return;
		}
		job->sql.mode = SQL_READ;
	}
	if (!executor_takes(job))
		job_fail_not_leader(job);
	else if (store_transaction_lends(executor_store(job->service->executors->of[job->group]),
					 job->ns, &job->sql))
		read_now(job);
	else
		executor_submit(job->service->executors->of[job->group], job);
}

/* Does the request only have SELECTs without FROM? Clients ask that way for versions and variables,
 * before they have chosen a namespace. */
static bool reads_nothing(const struct job *job)
{
	struct sql_cursor cursor;
	struct sql_statement s;

	sql_cursor_init(&cursor, &job->sql);
	while (sql_cursor_next(&cursor, &s) == 1) {
		size_t at = 0;
		struct token t = token_next(s.text, &at);
		if (!token_is_word(t, "select"))
			return false;
		for (; t.kind != TOKEN_END; t = token_next(s.text, &at)) {
			if (token_is_word(t, "from"))
				return false;
		}
	}
	return true;
}

static void refuse_damaged(struct job *job)
{
	struct executor *executor = job->service->executors->of[job->group];

	if (job->sql.step > SQL_STEP_FIRST && job->sql.flags & SQL_SNAPSHOT)
		store_frozen_end(executor_store(executor), job->sql.client, job->sql.transaction);
	if (offline_must_stay(job))
		job_fail(job, ERR_BUSY,
			 "the database is damaged on %s, which has offline writes queued for it; "
			 "try again when it has been repaired",
			 job->service->conf->name);
	else
		executor_refuse_damaged(executor, job);
}

void service_route(struct job *job)
{
	struct namespace_list_row row;

	if (service_find(job, job->sql.namespace, service_route, &row))
		service_route_to(job, &row);
}

void service_route_to(struct job *job, const struct namespace_list_row *row)
{
	job->next = JOB_TO_POOL; /* it may have had an answer before it was rewritten */
	job->ns = row->id;
	job->group = row->group;
	if (outdated_check_namespace(job))
		return;
	if (loading_bars(job, row) && (job_is_checked(job) || !reads_nothing(job))) {
		loading_refuse(job, row);
		return;
	}
	if (job->sql.attached.n && !cross_read_admit(job))
		return;
	if (!own_filters_pass(job->service->conf, slice_str(row->name))) {
		job_fail_not_leader(job);
		return;
	}
	uint32_t privileges = job_privileges(job);
	job_put_grants(job);
	if (!job_is_checked(job))
		job->sql.denied |= PRIVILEGES_OF_SQL & ~privileges;
	if (!privileges && !job->sql.table_grants.n && !(job->local && job->local->checked) &&
	    !reads_nothing(job))
		job_fail(job, ERR_AUTH, "user '%s' has no privileges on namespace %s",
			 job_account(job), row->name);
	else if (!per_user_admit(job, row))
		job_fail(job, ERR_AUTH, "%s is a user shard; use the namespace %.*s instead",
			 row->name, (int)strcspn(row->name, "~"), row->name);
	else if (!(privileges & PRIVILEGE_DROP_NAMESPACE) && job->files.n &&
		 fs_needs_admin(job->files))
		job_fail(job, ERR_AUTH,
			 "user '%s' may not change the quota or the trash of %s; that needs the "
			 "role writer or admin",
			 job_user(job), row->name);
	else if (!executor_may_serve(job->service->executors->of[job->group], job->ns,
				     job->sql.step))
		refuse_damaged(job);
	else if (offline_takes(job, row))
		return;
	else if (job->sql.step != SQL_STEP_NONE && job->sql.flags & SQL_SNAPSHOT)
		route_snapshot(job);
	else if (job->sql.step != SQL_STEP_NONE)
		route_step(job);
	else if (job->sql.mode == SQL_WRITE)
		service_write(job);
	else
		route_read(job);
}
