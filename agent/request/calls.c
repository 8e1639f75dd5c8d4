#include "agent/request/calls.h"

#include "agent/members/roles.h"
#include "agent/net/fault_damage.h"
#include "agent/request/admin/activity.h"
#include "agent/request/admin/change.h"
#include "agent/request/admin/command.h"
#include "agent/request/admin/config.h"
#include "agent/request/admin/key_logins.h"
#include "agent/request/admin/member.h"
#include "agent/request/admin/snapshot_copies.h"
#include "agent/request/answer.h"
#include "agent/request/base/events.h"
#include "agent/request/base/placement.h"
#include "agent/request/forward.h"
#include "agent/request/offline/offline.h"
#include "agent/request/read/pool.h"
#include "agent/request/read/result_stream.h"
#include "agent/request/report/certificates.h"
#include "agent/request/report/observe.h"
#include "agent/request/report/proxies.h"
#include "agent/request/report/status.h"
#include "agent/request/routing.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/thread.h"

#include <stdio.h>
#include <stdlib.h>

static void call_chunk(struct service *svc, struct rpc_call *call)
{
	const struct service_chunks *chunks = atomic_load(&svc->chunks);

	if (chunks)
		chunks->take(chunks->ctx, call);
	else
		rpc_reply(call, ERR_UNSUPPORTED,
			  slice_str("this node does not store file contents"));
}

static void call_backup(struct service *svc, struct rpc_call *call)
{
	const struct service_backup *backup = atomic_load(&svc->backup);

	if (backup)
		backup->take(backup->ctx, call);
	else
		rpc_reply(call, ERR_BUSY, slice_str("this node is starting, or is a read replica"));
}

static void call_alerts(struct service *svc, struct rpc_call *call)
{
	const struct service_alerts *alerts = atomic_load(&svc->alerts);

	if (alerts)
		alerts->take(alerts->ctx, call);
	else
		rpc_reply(call, ERR_BUSY, slice_str("this node is starting"));
}

static void call_repair(struct service *svc, struct rpc_call *call)
{
	svc->repair->take(svc->repair->ctx, call);
}

static void call_at_index(struct job *job, bool wait_in_body)
{
	struct rd r = rd_of(job_body(job));

	job->group = (uint32_t)rd_varint(&r);
	job->index = rd_varint(&r);
	if (job->kind == JOB_WAL) {
		job->wal.from = job->index;
		job->wal.count = rd_varint(&r);
		job->wal.bytes_max = rd_varint(&r);
	}
	uint64_t wait_ms = wait_in_body ? rd_varint(&r) : 0;
	job->wal.optional_items = job->kind == JOB_WAL && rd_left(&r) && rd_u8(&r);
	if (!rd_end(&r) || job->group >= job->service->groups_n) {
		job_fail(job, ERR_INVALID, "malformed request, or no such group");
		return;
	}
	job->deadline_ms = clock_mono_ms() + wait_ms;
	if (executor_applied(job->service->executors->of[job->group]) >= job->index || wait_ms == 0)
		pool_submit(job);
	else
		executor_wait(job->service->executors->of[job->group], job);
}

static void call_control(struct job *job)
{
	struct rd r = rd_of(job_body(job));

	job->group = (uint32_t)rd_varint(&r);
	if (job->kind == JOB_TRANSFER)
		job->target = (uint32_t)rd_varint(&r);
	if (!rd_end(&r) || job->group >= job->service->groups_n)
		job_fail(job, ERR_INVALID, "malformed request, or no such group");
	else if (job->kind == JOB_BARRIER)
		executor_submit(job->service->executors->of[job->group], job);
	else
		placement_transfer(job);
}

struct fault_call {
	struct service *svc;
	struct rpc_call *call;
	struct fault_request request;
};

static void reply_faults(struct fault_call *take_call, int rc, struct err *e)
{
	json_t *list = rc == 0 ? status_faults(take_call->svc) : NULL;
	char *body = list ? json_dumps(list, JSON_COMPACT) : NULL;

	if (rc == 0 && !body)
		rc = err_set(e, ERR_NOMEM, "no memory for the response");
	rpc_reply(take_call->call, rc, slice_str(rc ? e->text : body));
	free(body);
	json_decref(list);
	free(take_call);
}

static void *damage_files(void *ctx)
{
	struct fault_call *c = ctx;
	struct err e = {0};
	int rc = 0;

	for (uint32_t i = 0; i < c->request.faults_n && rc == 0; i++)
		if (fault_forms[c->request.faults[i].kind].is_once)
			rc = fault_damage(c->svc->conf, &c->request.faults[i],
					  rpc_call_peer(c->call)->name, &e);
	reply_faults(c, rc, &e);
	return NULL;
}

/* Handled at once on this thread, so that faults can be removed from a node too busy for jobs. Only
 * damage to files, which waits for the disk, gets a thread. */
static void call_fault(struct service *svc, struct rpc_call *call)
{
	const char *by = rpc_call_peer(call)->name;
	struct fault_call *c = calloc(1, sizeof *c);
	struct err e = {0};
	bool damages = false;

	if (!c) {
		rpc_reply(call, ERR_NOMEM, slice_str("no memory for the request"));
		return;
	}
	c->svc = svc;
	c->call = call;
	int rc = fault_request_decode(&c->request, rpc_call_body(call), &e);
	if (rc == 0 && c->request.op == FAULT_SET)
		rc = faults_set(svc->faults, &c->request, by, clock_mono_ms(), &e);
	if (rc == 0 && c->request.op == FAULT_CLEAR)
		faults_clear(svc->faults, &c->request, by, clock_mono_ms());
	for (uint32_t i = 0; rc == 0 && i < c->request.faults_n; i++)
		damages |= fault_forms[c->request.faults[i].kind].is_once;
	if (damages)
		rc = thread_spawn(NULL, "fault", damage_files, c, &e);
	if (!damages || rc < 0)
		reply_faults(c, rc, &e);
}

static void reply_snapshot(void *ctx, struct slice body)
{
	struct rpc_call *call = ctx;

	if (body.n > 0)
		rpc_reply(call, 0, body);
	else
		rpc_reply(call, ERR_BUSY,
			  slice_str("too many snapshot requests are queued; try again"));
}

/* A snapshot contains all data, so only admins and member nodes may have it. */
static bool may_snapshot(struct service *svc, struct rpc_call *call)
{
	const struct link_identity *who = rpc_call_peer(call);
	struct member_row row;

	/* A removed node's link may still be open. */
	if (who->role == LINK_ROLE_ADMIN ||
	    (who->role == LINK_ROLE_NODE && member_list_find(svc->members, who->node_id, &row) &&
	     row.role != MEMBER_REMOVED))
		return true;
	rpc_reply(call, ERR_AUTH, slice_str("only admins can request snapshots"));
	return false;
}

/* false: the call was answered. */
static bool may_call(struct rpc_call *call)
{
	static struct log_limit limit;
	const struct link_identity *who = rpc_call_peer(call);
	unsigned method = rpc_call_method(call);
	uint64_t left_out;
	char text[200];

	if (roles_may_call(who->role, method))
		return true;
	if (!roles_may_call(LINK_ROLE_ADMIN, method) && !roles_may_call(LINK_ROLE_JOIN, method)) {
		rpc_reply(call, ERR_UNSUPPORTED,
			  slice_str("this agent does not support the method"));
		return false;
	}
	if (who->role == LINK_ROLE_JOIN)
		snprintf(text, sizeof text, "a join token can only be used to join");
	else if (who->role == LINK_ROLE_PROXY)
		snprintf(text, sizeof text,
			 "'%s' has the role proxy, which can only run 'drover proxy'", who->name);
	else
		snprintf(text, sizeof text, "'%s' has the role %s, but this request is only for %s",
			 who->name, roles_name(who->role),
			 method == RPC_JOIN ? "join tokens" : "admins");
	if (log_allowed(&limit, &left_out))
		log_warn("net", "refused request %u from '%s' (%s) (%llu similar suppressed)",
			 method, who->name, roles_name(who->role), (unsigned long long)left_out);
	rpc_reply(call, ERR_AUTH, slice_str(text));
	return false;
}

void service_call(void *ctx, struct rpc_call *call)
{
	static const enum job_kind kinds[] = {
		[RPC_SQL] = JOB_SQL,
		[RPC_STATUS] = JOB_STATUS,
		[RPC_WAL] = JOB_WAL,
		[RPC_BARRIER] = JOB_BARRIER,
		[RPC_DIGEST] = JOB_DIGEST,
		[RPC_TRANSFER] = JOB_TRANSFER,
		[RPC_NAMESPACES] = JOB_NAMESPACES,
		[RPC_GROUPS] = JOB_GROUPS,
		[RPC_MEMBER] = JOB_MEMBER,
		[RPC_JOIN] = JOB_JOIN,
		[RPC_SNAPSHOT] = JOB_SNAPSHOT,
		[RPC_CERT] = JOB_CERT,
		[RPC_CERT_SET] = JOB_CERT,
		[RPC_OBSERVE] = JOB_OBSERVE,
	};
	static void (*const without_job[])(struct service * svc, struct rpc_call * take_call) = {
		[RPC_FETCH] = result_stream_call, [RPC_PREPARE] = change_call,
		[RPC_ACTIVITY] = activity_call,	  [RPC_CONFIG] = config_call,
		[RPC_BACKUP] = call_backup,	  [RPC_CHUNK] = call_chunk,
		[RPC_LOGIN] = key_logins_call,	  [RPC_OFFLINE] = offline_call,
		[RPC_ALERTS] = call_alerts,	  [RPC_REPAIR] = call_repair,
	};
	static void (*const while_stopping[])(struct service * svc, struct rpc_call * take_call) = {
		[RPC_EVENT] = events_call, [RPC_FAULT] = call_fault, [RPC_HEALTH] = proxies_call};
	struct service *svc = ctx;
	unsigned method = rpc_call_method(call);

	if (rpc_call_peer(call)->role == 0) {
		status_answer_removed(svc, call);
		return;
	}
	if (!may_call(call))
		return;
	if (method < sizeof while_stopping / sizeof *while_stopping && while_stopping[method]) {
		while_stopping[method](svc, call);
		return;
	}
	if (method == RPC_SNAPSHOT_OPEN || method == RPC_SNAPSHOT_READ) {
		if (may_snapshot(svc, call))
			snapshot_source_ask(snapshots_source(svc->snapshots), rpc_call_body(call),
					    reply_snapshot, call);
		return;
	}
	/* Open transactions may finish while leadership is handed over. */
	if (atomic_load(svc->stopping) && method != RPC_STATUS &&
	    !(method == RPC_SQL && loop_handing_over(svc->loop))) {
		/* Unlike ERR_BUSY, this sends an SQL client to another node at once. */
		rpc_reply(call, method == RPC_SQL ? ERR_UNREACHABLE : ERR_BUSY,
			  slice_str("this node is stopping"));
		return;
	}
	if (method < sizeof without_job / sizeof *without_job && without_job[method]) {
		without_job[method](svc, call);
		return;
	}
	struct job *job = job_new(&answer_ports, svc, call, kinds[method], svc->conf->request_ms,
				  svc->conf->answer_bytes);
	if (!job) {
		rpc_reply(call, ERR_NOMEM, slice_str("no memory for the request"));
		return;
	}
	switch (job->kind) {
	case JOB_SQL:
		service_sql(job);
		break;
	case JOB_WAL:
	case JOB_DIGEST:
		call_at_index(job, true);
		break;
	case JOB_BARRIER:
	case JOB_TRANSFER:
		call_control(job);
		break;
	case JOB_MEMBER:
	case JOB_JOIN:
		member_call(job);
		break;
	case JOB_SNAPSHOT:
		snapshot_copies_make(job);
		break;
	case JOB_STATUS:
	case JOB_NAMESPACES:
	case JOB_GROUPS:
	case JOB_CERT:
	case JOB_OBSERVE:
		pool_submit(job);
		break;
	}
}

static void work(struct job *job, system_read *read, void *reader)
{
	switch (job->kind) {
	case JOB_SQL:
		command_work(job, read, reader);
		break;
	case JOB_STATUS:
		status_answer(job->service, job);
		break;
	case JOB_NAMESPACES:
		status_answer_namespaces(job->service, job);
		break;
	case JOB_GROUPS:
		status_answer_groups(job->service, job);
		break;
	case JOB_WAL:
		status_answer_wal(job->service, job);
		break;
	case JOB_DIGEST:
		status_answer_digest(job->service, job);
		break;
	case JOB_OBSERVE:
		observe_answer(job, read, reader);
		break;
	case JOB_CERT:
		certificates_answer(job);
		break;
	case JOB_MEMBER:
		member_answer_list(job->service, job);
		break;
	case JOB_JOIN:
	case JOB_BARRIER:
	case JOB_TRANSFER:
	case JOB_SNAPSHOT:
		job_fail(job, ERR_INVALID, "not a read request");
		break;
	}
}

const struct service_hooks service_hooks = {
	.ports = &answer_ports,
	.sql = service_sql,
	.route = service_route,
	.route_to = service_route_to,
	.write = service_write,
	.work = work,
	.fail_finally = job_fail_finally_err,
	.recall = forward_recall,
};
