#include "agent/request/admin/activity.h"

#include "agent/request/admin/change.h"
#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/base/sessions.h"
#include "agent/request/base/statement_stats.h"
#include "agent/request/read/pool.h"
#include "common/utf8.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- this node's report --- */

struct activity_report {
	struct executor_inspection executors; /* must be first */
	struct service *service;
	struct rpc_call *call;
	uint32_t group; /* the next one to inspect */
	bool statements;
	bool refused; /* the connection to be ended is another user's */
};

/* Names the namespace, and removes passwords. */
static void finish_row(struct service *svc, json_t *row)
{
	const char *text = json_string_value(json_object_get(row, "statement"));
	char name[SQL_NAMESPACE_MAX] = "";

	local_namespace_name(svc, (uint64_t)json_integer_value(json_object_get(row, "namespace")),
			     name);
	json_object_set_new(row, "namespace", json_string(name));
	json_object_set(row, "account", json_object_get(row, "user"));
	if (text) {
		size_t n = utf8_sound(slice_of(text, session_shown(text, strlen(text))));
		json_object_set_new(row, "statement", json_stringn(text, n));
	}
}

static char *report_text(const struct activity_report *r)
{
	const struct executor_inspection *executors = &r->executors;
	struct service *svc = r->service;

	for (size_t i = 0; i < json_array_size(executors->rows); i++)
		finish_row(svc, json_array_get(executors->rows, i));
	json_t *o = json_pack("{s:O,s:o,s:b,s:b}", "transactions", executors->rows, "sessions",
			      sessions_active_json(svc->sessions), "killed", executors->killed,
			      "refused", r->refused);
	if (r->statements)
		json_object_set_new(o, "statements", statement_stats_report(svc->statements));
	char *text = json_dumps(o, JSON_COMPACT);
	json_decref(o);
	return text;
}

/* Visits the groups that this node leads, one after the other, and then replies. */
static void inspect_next(struct executor_inspection *executors)
{
	struct activity_report *r = (struct activity_report *)executors;
	struct service *svc = r->service;
	struct core_view v = {.role = RAFT_FOLLOWER};

	while (v.role != RAFT_LEADER && r->group < svc->groups_n)
		service_view(svc, r->group++, &v);
	if (v.role == RAFT_LEADER && executor_inspect(svc->executors->of[r->group - 1], executors))
		return;
	char *text = v.role == RAFT_LEADER ? NULL : report_text(r);
	rpc_reply(r->call, text ? 0 : ERR_BUSY, slice_str(text ? text : "the node is overloaded"));
	free(text);
	json_decref(executors->rows);
	free(r);
}

void activity_call(struct service *svc, struct rpc_call *take_call)
{
	struct rd body = rd_of(rpc_call_body(take_call));
	json_int_t kill = (json_int_t)rd_varint(&body);
	bool statements = rd_u8(&body);
	struct session_target target = {0};

	if (rd_left(&body)) {
		target.connection = rd_varint(&body);
		target.only_query = rd_u8(&body);
		target.user = rd_bytes(&body);
	}
	if (!rd_end(&body)) {
		rpc_reply(take_call, ERR_INVALID, slice_str("malformed request"));
		return;
	}
	struct activity_report *r = malloc(sizeof *r);
	if (!r) {
		rpc_reply(take_call, ERR_NOMEM, slice_str("no memory for the request"));
		return;
	}
	*r = (struct activity_report){
		.executors = {.kill = kill, .rows = json_array(), .done = inspect_next},
		.service = svc,
		.call = take_call,
		.statements = statements};
	r->executors.killed = kill && sessions_kill_transaction(svc->sessions, kill);
	r->executors.killed |= change_inspect(svc, kill, r->executors.rows);
	r->executors.killed |= sessions_kill_proxied(svc->sessions, target, &r->refused);
	inspect_next(&r->executors);
}

/* --- gathering: job->own gets each member's name, negated status and response --- */

struct gathering {
	pthread_mutex_t lock; /* guards job->own */
	struct job *job;
	atomic_size_t pending;
	struct activity_call {
		struct gathering *all;
		char name[LINK_NAME_MAX];
	} asked[];
};

static void release(struct gathering *g)
{
	if (atomic_fetch_sub(&g->pending, 1) > 1)
		return;
	if (!buf_ok(&g->job->own))
		job_fail(g->job, ERR_LIMIT, "there are too many transactions to list");
	else if (g->job->own.len == 0 || atomic_load(g->job->service->stopping))
		job_fail(g->job, ERR_BUSY, "this node is starting or stopping");
	else
		pool_submit(g->job);
	pthread_mutex_destroy(&g->lock);
	free(g);
}

static void on_report(void *ctx, int status, struct slice body)
{
	const struct activity_call *a = ctx;
	struct gathering *g = a->all;

	pthread_mutex_lock(&g->lock);
	wire_bytes(&g->job->own, slice_str(a->name));
	wire_varint(&g->job->own, (uint64_t)-status);
	wire_bytes(&g->job->own, body);
	pthread_mutex_unlock(&g->lock);
	release(g);
}

void activity_gather(struct job *take_job, uint64_t kill, struct session_target target,
		     bool statements)
{
	struct service *svc = take_job->service;
	struct member_row *rows = NULL;
	struct gathering *g = NULL;
	struct buf body;
	struct err e;
	size_t n;

	if (member_list_all(svc->members, &rows, &n) < 0 ||
	    !(g = calloc(1, sizeof *g + n * sizeof *g->asked))) {
		free(rows);
		job_fail(take_job, ERR_NOMEM, "no memory for the request");
		return;
	}
	pthread_mutex_init(&g->lock, NULL);
	g->job = take_job;
	take_job->own.max = SQL_ANSWER_BYTES_MAX;
	g->pending = 1;
	buf_init(&body, 256);
	wire_varint(&body, kill);
	wire_u8(&body, statements);
	if (target.connection) { /* nodes up to 0.3.0 reject this, but have no proxy's sessions */
		wire_varint(&body, target.connection);
		wire_u8(&body, target.only_query);
		wire_bytes(&body, target.user);
	}
	for (size_t i = 0; i < n && svc->neighbours; i++) {
		struct activity_call *a = &g->asked[i];
		if (rows[i].role == MEMBER_REMOVED)
			continue;
		a->all = g;
		snprintf(a->name, sizeof a->name, "%s", rows[i].name);
		g->pending++;
		if (neighbours_call(svc->neighbours, &rows[i], RPC_ACTIVITY, buf_slice(&body),
				    ACTIVITY_ANSWER_MS, on_report, a, &e) < 0)
			on_report(a, e.code, slice_str(e.text));
	}
	buf_done(&body);
	free(rows);
	release(g);
}

/* --- joining --- */

struct joining {
	json_t *by_id, *transactions, *waits, *statements;
};

/* The joined row with the id of `part`. If there is none and `adds` is set, `part` becomes it. */
static json_t *row_of(const struct joining *j, json_t *part, bool adds)
{
	char key[24];

	snprintf(key, sizeof key, "%lld", json_integer_value(json_object_get(part, "id")));
	if (adds && !json_object_get(j->by_id, key)) {
		json_object_set_new(j->by_id, key, json_copy(part));
		json_array_append(j->transactions, json_object_get(j->by_id, key));
	}
	return json_object_get(j->by_id, key);
}

static void join_waits(const struct joining *j, json_t *part)
{
	json_t *row = row_of(j, part, false), *waits = json_object_get(part, "waits");

	for (size_t i = 0; i < json_array_size(waits); i++) {
		json_t *wait = json_array_get(waits, i);
		json_object_set_new(row, "state", json_string("waiting"));
		json_object_set(wait, "account", json_object_get(row, "account"));
		json_object_set(wait, "waiter", json_object_get(part, "id"));
		json_object_set(wait, "waiting_ms", json_object_get(part, "age_ms"));
		json_object_set(wait, "namespace", json_object_get(part, "namespace"));
		json_object_set(wait, "node", json_object_get(part, "node"));
		json_array_append(j->waits, wait);
	}
}

static void join(const struct joining *j, const json_t *at_leaders, const json_t *sessions)
{
	for (size_t i = 0; i < json_array_size(at_leaders); i++)
		row_of(j, json_array_get(at_leaders, i), true);
	/* A statement outside of transactions is listed only if it holds or awaits locks. */
	for (size_t i = 0; i < json_array_size(sessions); i++) {
		json_t *s = json_array_get(sessions, i);
		json_object_update(row_of(j, s, json_object_get(s, "isolation") != NULL), s);
	}
	for (size_t i = 0; i < json_array_size(at_leaders); i++)
		join_waits(j, json_array_get(at_leaders, i));
}

static void add_rows(json_t *to, json_t *rows, const char *node)
{
	for (size_t i = 0; i < json_array_size(rows); i++)
		json_object_set_new(json_array_get(rows, i), "node", json_string(node));
	json_array_extend(to, rows);
}

static void add_failure(const struct joining *j, const char *node, int status, struct slice why)
{
	bool old = status == ERR_UNSUPPORTED;

	if (old || !status)
		why = slice_str(old ? "its version does not report them" : "malformed response");
	json_t *row =
		json_pack("{s:s,s:s,s:s%}", "node", node, "state",
			  old ? "unsupported" : "unreachable", "error", why.p, utf8_sound(why));
	json_array_append(j->transactions, row);
	json_array_append(j->statements, row);
	json_array_append_new(j->waits, row);
}

json_t *activity_join(struct slice reports)
{
	struct joining j = {json_object(), json_array(), json_array(), json_array()};
	json_t *at_leaders = json_array(), *sessions = json_array(), *counted = json_array();
	bool killed = false, refused = false, complete = true;

	for (struct rd r = rd_of(reports); rd_ok(&r) && rd_left(&r);) {
		char node[LINK_NAME_MAX];
		rd_text(&r, node, sizeof node);
		int status = -(int)rd_varint(&r);
		struct slice body = rd_bytes(&r);
		json_t *o = status ? NULL
				   : json_loadb((const char *)body.p, body.n, JSON_ALLOW_NUL, NULL);
		if (!o) {
			add_failure(&j, node, status, body);
			complete = false;
			continue;
		}
		add_rows(at_leaders, json_object_get(o, "transactions"), node);
		add_rows(sessions, json_object_get(o, "sessions"), node);
		json_array_extend(counted, json_object_get(o, "statements"));
		killed |= json_is_true(json_object_get(o, "killed"));
		refused |= json_is_true(json_object_get(o, "refused"));
		json_decref(o);
	}
	join(&j, at_leaders, sessions);
	json_t *statements = statement_stats_merge(counted);
	json_array_extend(j.statements, statements);
	json_decref(statements);
	json_decref(counted);
	json_decref(at_leaders);
	json_decref(sessions);
	json_decref(j.by_id);
	return json_pack("{s:o,s:o,s:o,s:b,s:b,s:b}", "statements", j.statements, "transactions",
			 j.transactions, "lock_waits", j.waits, "killed", killed, "refused",
			 refused, "complete", complete);
}
