#include "agent/request/forward.h"

#include "agent/request/admin/command.h"
#include "agent/request/answer.h"
#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/leader_watch.h"
#include "agent/request/offline/offline.h"
#include "agent/request/outdated.h"
#include "agent/request/per_user/route.h"
#include "common/client/relay.h"
#include "common/clock.h"
#include "common/invariant.h"
#include "common/thread.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define LOOK_MS 50

/* A forwarded request. An idle relay has none, and is used for the next one. */
struct relay {
	struct relay *next, *next_made;
	struct forwarder *forward;
	struct caller *caller;
	struct job *job; /* guarded by the lock; NULL: none */
	bool writes;	 /* it writes, or may write */
	uint32_t group;
	bool given_up;
	bool sent;     /* the job may be recalled */
	uint64_t uses; /* counts the jobs */
};

struct forwarder {
	struct service *service;
	pthread_mutex_t lock;
	struct client *client; /* made with the first request */
	struct relay *idle, *all;
	uint32_t made;
	bool stopped;
	pthread_t watcher;
	bool watches;
};

void forward_stop(struct service *svc)
{
	struct forwarder *f = svc->forward;

	if (!f)
		return;
	pthread_mutex_lock(&f->lock);
	f->stopped = true;
	struct client *c = f->client;
	pthread_mutex_unlock(&f->lock);
	if (f->watches)
		pthread_join(f->watcher, NULL);
	if (c)
		client_free(c);
}

/* The caller holds the lock. */
static int make_client(struct forwarder *f, struct err *e)
{
	if (f->stopped)
		return err_set(e, ERR_BUSY, "this node is stopping");
	return f->client ? 0 : local_client(f->service, &f->client, e);
}

int forward_fetch(struct service *svc, struct sql_stream stream, bool cancel, rpc_done *done,
		  void *ctx, struct err *e)
{
	struct forwarder *f = svc->forward;

	pthread_mutex_lock(&f->lock);
	int rc = make_client(f, e);
	if (rc == 0)
		rc = client_fetch(f->client, stream, cancel, done, ctx, e);
	pthread_mutex_unlock(&f->lock);
	return rc;
}

static int take_relay(struct forwarder *f, struct job *job, struct relay **ret_relay,
		      uint64_t *ret_use, struct err *e)
{
	struct relay *p = NULL;

	pthread_mutex_lock(&f->lock);
	int rc = make_client(f, e);
	if (rc == 0 && f->idle) {
		p = f->idle;
		f->idle = p->next;
	} else if (rc == 0 && f->made == FORWARD_MAX) {
		rc = err_set(e, ERR_BUSY,
			     "%d requests are already being forwarded to other nodes; try again",
			     FORWARD_MAX);
	} else if (rc == 0) {
		p = calloc(1, sizeof *p);
		rc = p ? caller_new(&p->caller, f->client, e)
		       : err_set(e, ERR_NOMEM, "no memory to forward the request");
		if (rc == 0) {
			f->made++;
			p->next_made = f->all;
			f->all = p;
		}
	}
	if (rc == 0) {
		INVARIANT(!p->job && f->made <= FORWARD_MAX);
		p->forward = f;
		p->job = job;
		p->group = job->group;
		p->given_up = p->sent = false;
		*ret_use = ++p->uses;
	}
	pthread_mutex_unlock(&f->lock);
	if (rc) {
		free(p);
		return rc;
	}
	*ret_relay = p;
	return 0;
}

/* Returns its job, or NULL if that was recalled. */
static struct job *give_back(struct relay *p)
{
	struct forwarder *f = p->forward;

	atomic_fetch_sub(&f->service->passing_on, 1);
	pthread_mutex_lock(&f->lock);
	struct job *job = p->job;
	p->job = NULL;
	p->next = f->idle;
	f->idle = p;
	pthread_mutex_unlock(&f->lock);
	return job;
}

void forward_recall(struct service *svc, bool (*wanted)(const struct job *job))
{
	struct job_list jobs;

	if (!atomic_load(&svc->pass_on) || atomic_load(&svc->passing_on) == 0)
		return;
	struct forwarder *f = svc->forward;
	job_list_init(&jobs);
	pthread_mutex_lock(&f->lock);
	for (struct relay *p = f->all; p; p = p->next_made) {
		if (p->job && p->sent && wanted(p->job)) {
			job_list_add(&jobs, p->job);
			p->job = NULL;
		}
	}
	pthread_mutex_unlock(&f->lock);
	for (struct job *job; (job = job_list_take(&jobs));)
		offline_takes_back(job, ERR_UNKNOWN_OUTCOME);
}

/* Namespaces, users and grants are looked up in this node's own copy of group 0. Locks are not. */
static bool changes_lookups(const struct job *job, const struct sql_answer *answer)
{
	return answer->group == META_GROUP &&
	       (job->change.create_or_drop ||
		(job->command && job->command->verb != COMMAND_CLUSTER_LOCK));
}

/* The protocols give a sequence number to everything that may write. */
static bool is_query(const struct job *job)
{
	return job->sql.mode == SQL_READ ||
	       (job->local && job->sql.mode == SQL_AUTO && !job->sql.sequence);
}

static void fail_leaderless(struct job *job, bool maybe_done)
{
	if (job->sql.step == SQL_STEP_NEXT)
		job_fail_finally(
			job, ERR_CONFLICT,
			"the transaction was aborted and had no effect; " EXECUTOR_NO_QUORUM_TEXT);
	else if (maybe_done && !is_query(job))
		job_fail_finally(job, ERR_UNKNOWN_OUTCOME,
				 "the request was sent and may have been executed; "
				 "then: " EXECUTOR_NO_QUORUM_TEXT);
	else
		job_fail_finally(job, ERR_NO_QUORUM, EXECUTOR_NO_QUORUM_TEXT);
}

static void on_answer(void *ctx, const struct sql_answer *answer)
{
	struct relay *p = ctx;
	bool done = answer->status == 0 && p->writes;
	uint32_t node = caller_last_node(p->caller);
	bool unanswered = caller_was_unanswered(p->caller);
	uint64_t outdated_index = caller_outdated_index(p->caller, p->group);
	struct job *job = give_back(p);
	struct buf b;

	if (!job || offline_takes_back(job, answer->status))
		return;
	if (outdated_index) {
		outdated_settle(job, outdated_index);
		return;
	}
	if (unanswered && leader_watch_state(job->service, job->group) != EXECUTOR_LEADER_KNOWN) {
		fail_leaderless(job, answer->status == ERR_UNKNOWN_OUTCOME);
		return;
	}
	if (answer->status == ERR_UNKNOWN_OUTCOME && job->sql.step == SQL_STEP_NONE &&
	    is_query(job)) {
		job_fail_finally(job, ERR_TIMEOUT,
				 "the leader did not respond to the query in time");
		return;
	}
	if (job->local && job->local->node)
		*job->local->node = node;
	if ((job->request.status = sql_answer_error(answer, &job->request.err))) {
		job->request.statement = answer->statement;
		job->request.offset = answer->offset;
		if (per_user_retry(job))
			return;
	}
	if (answer->status == 0)
		service_saw(job->service, answer->group, answer->index);
	struct sql_answer positioned = *answer;
	job_put_position(job, &positioned);
	buf_init(&b, SQL_ANSWER_BYTES_MAX);
	sql_answer_encode(&b, &positioned);
	if (buf_ok(&b) && (done ? changes_lookups(job, answer) : outdated_by_namespace(answer)))
		job_reply_when_applied(job, buf_slice(&b), answer->group, answer->index);
	else if (buf_ok(&b))
		job_reply_encoded(job, buf_slice(&b));
	else
		job_fail_finally(job, done ? ERR_UNKNOWN_OUTCOME : ERR_NOMEM,
				 "no memory for the response");
	buf_done(&b);
}

/* Fails a request that cannot be forwarded; a write may still be in the log. */
static void stay(struct job *job, bool maybe_done, int status, const char *text)
{
	char lost[ERR_TEXT_MAX + 80];

	snprintf(lost, sizeof lost, "leadership was lost during this write; then: %s", text);
	job_fail_finally(job, maybe_done ? ERR_UNKNOWN_OUTCOME : status, maybe_done ? lost : text);
}

/* Returns sql_request.denied for the forwarded request. An older node cannot decode that field, but
 * its cluster has only roles, so the field stays 0 and SQL_READ restricts a reader. */
static uint32_t denied_of(const struct job *job)
{
	uint32_t privileges = job_privileges(job);
	bool is_role = !privileges || privileges == privileges_effective(PRIVILEGES_READER);
	bool checked = job->command || job->change.create_or_drop || job_is_checked(job);

	if (is_role && !features_on(job->service->features, FEATURE_PRIVILEGES))
		return 0;
	return job->sql.denied | (checked ? 0 : PRIVILEGES_OF_SQL & ~privileges);
}

/* This node knows the leader better than the client, which might wait for a frozen node, or lose a
 * transaction's step at a former leader that is about to exit. */
static uint32_t first_node_of(const struct job *job)
{
	uint32_t chosen = job->local && job->local->node ? *job->local->node : 0;
	struct core_view v;

	if (chosen || job->service->replica)
		return chosen;
	service_view(job->service, job->group, &v);
	return v.leader;
}

static void send_on(struct service *svc, struct job *take_job, bool maybe_done, int status,
		    const char *why)
{
	struct forwarder *f = svc->forward;
	struct job *job = take_job;
	uint64_t now_ms = clock_mono_ms();
	struct relay *p;
	struct sql_request q;
	struct err e;
	char namespace[SQL_NAMESPACE_MAX];

	/* Forward the original request, because this node has changed job->sql for CREATE NAMESPACE
	 * and the like. The exception is a request rewritten to name the user's per-user tables. */
	if (job->rewritten)
		q = job->sql;
	else if (!sql_request_decode(job_body(job), &q))
		now_ms = UINT64_MAX;
	if (now_ms >= job->deadline_ms) {
		job_fail_finally(job, status, why);
		return;
	}
	uint64_t use = 0;
	int rc = take_relay(f, job, &p, &use, &e);
	if (rc) {
		stay(job, maybe_done, rc, e.text);
		return;
	}
	/* Any node may serve a read, so it must wait for what this node's clients have seen. */
	uint64_t seen = executor_seen(svc->executors->of[job->group]);
	if (q.mode != SQL_WRITE && !job->command && job->group != META_GROUP && seen > q.min_index)
		q.min_index = seen;
	if (q.step != SQL_STEP_NONE)
		q.min_index = 0; /* the leader has everything */
	if (job->sql.schema > q.schema)
		q.schema = job->sql.schema; /* outdated.h */
	q.schema_ns =
		features_on(svc->features, FEATURE_PLANNED_NAMESPACE) ? job->sql.schema_ns : 0;
	sql_request_copy_replay(&q, features_on(svc->features, FEATURE_REPLAY)
					    ? &job->sql
					    : &(struct sql_request){0});
	if (job->offline.may_queue)
		q.flags |= SQL_OFFLINE; /* for a receipt (agent/store/merge/executed.h) */
	q.denied = denied_of(job);
	job_put_grants(job);
	q.user = job->sql.user;
	q.lacks = job->sql.lacks;
	q.table_grants = job->sql.table_grants;
	slice_copy(q.namespace, namespace, sizeof namespace);
	struct client_request r = {
		.namespace = namespace[0] ? namespace : NULL,
		/* A request that began as a write was allowed to write then. */
		.mode = maybe_done || service_may_write(job) ? q.mode : SQL_READ,
		.level = q.level,
		.timeout_ms = (uint32_t)(job->deadline_ms - now_ms),
		.maybe_done = maybe_done,
		.step = q.step,
		.first_node = first_node_of(job),
		.passed_on = &q,
	};
	/* Of a transaction, only the COMMIT may be sent twice. */
	INVARIANT(!maybe_done || !job->local || q.step == SQL_STEP_NONE ||
		  q.step == SQL_STEP_COMMIT);
	p->writes = r.mode != SQL_READ;
	atomic_fetch_add(&svc->passed_on, 1);
	atomic_fetch_add(&svc->passing_on, 1);
	bool may_recall = job->offline.may_queue;
	if (maybe_done || job->age_ms)
		caller_continue(p->caller, job_age_us(job));
	rc = client_start(p->caller, &r, on_answer, p, &e);
	if (rc) {
		give_back(p);
		stay(job, maybe_done, rc, e.text);
	} else if (may_recall) {
		pthread_mutex_lock(&f->lock);
		p->sent |= p->uses == use;
		pthread_mutex_unlock(&f->lock);
	}
}

/* A service_pass_on. */
static void pass_on(struct service *svc, struct job *take_job, int status, const char *why)
{
	struct job *job = take_job;
	bool maybe_done = status == ERR_UNKNOWN_OUTCOME || job->offline.forwarded;

	job->offline.may_queue &= job->sql.step == SQL_STEP_NONE;
	/* A transaction may hold locks at a leader, so it is tried until the watcher ends it. */
	if (job->sql.step > SQL_STEP_FIRST ||
	    leader_watch_state(svc, job->group) != EXECUTOR_LEADER_LOST)
		send_on(svc, job, maybe_done, status, why);
	else if (!offline_takes_back(job, maybe_done ? ERR_UNKNOWN_OUTCOME : ERR_NO_QUORUM))
		fail_leaderless(job, maybe_done);
}

/* The caller holds the lock. */
static void give_up_unwanted(struct forwarder *f)
{
	for (struct relay *p = f->all; p; p = p->next_made) {
		if (p->given_up || !p->job || !p->job->request.stop ||
		    !atomic_load(p->job->request.stop))
			continue;
		p->given_up = caller_give_up(p->caller);
	}
}

/* The caller holds the lock. */
static void expire_leaderless(struct forwarder *f)
{
	for (struct relay *p = f->all; p; p = p->next_made)
		if (p->job && leader_watch_state(f->service, p->group) == EXECUTOR_LEADER_LOST)
			caller_expire(p->caller);
}

/* `stop` is a plain flag, so it must be polled. */
static void *watch(void *arg)
{
	struct forwarder *f = arg;
	struct leader_watch leaders = {0};
	struct err e;

	pthread_mutex_lock(&f->lock);
	while (!f->stopped) {
		bool isolated = leader_watch_lacks_source(f->service) && make_client(f, &e) == 0 &&
				!client_is_connected(f->client);
		leader_watch_update(&leaders, f->service, isolated);
		if (atomic_load(&f->service->passing_on)) {
			give_up_unwanted(f);
			expire_leaderless(f);
		}
		pthread_mutex_unlock(&f->lock);
		usleep(LOOK_MS * 1000);
		pthread_mutex_lock(&f->lock);
	}
	pthread_mutex_unlock(&f->lock);
	return NULL;
}

int forward_start(struct service *svc, struct err *e)
{
	struct forwarder *f = calloc(1, sizeof *f);

	if (!f)
		return err_set(e, ERR_NOMEM, "no memory to forward requests");
	f->service = svc;
	pthread_mutex_init(&f->lock, NULL);
	svc->forward = f;
	atomic_store(&svc->pass_on, pass_on);
	return 0;
}

int forward_watch(struct service *svc, struct err *e)
{
	struct forwarder *f = svc->forward;
	f->watches = thread_spawn(&f->watcher, "forward", watch, f, e) == 0;
	return f->watches ? 0 : ERR_IO;
}
