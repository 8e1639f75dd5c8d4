#include "agent/request/admin/member.h"

#include "agent/consensus/reconcile.h"
#include "agent/members/announcement.h"
#include "agent/members/identity.h"
#include "agent/members/regain.h"
#include "agent/members/roles.h"
#include "agent/members/sqlite_versions.h"
#include "agent/request/admin/join_token.h"
#include "agent/request/admin/user_changes.h"
#include "agent/request/base/events.h"
#include "agent/request/base/placement.h"
#include "agent/request/base/service.h"
#include "agent/request/read/pool.h"
#include "common/clock.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DAY_US UINT64_C(86400000000)
#define TOKENS_KEPT 48

/* What a change needs besides the request. */
struct ground {
	struct member_view view;
	struct member_row *rows;
	struct core_view *groups;
	uint64_t newest_us; /* since_us of the newest change */
	uint64_t now_us;    /* the current time, but always after newest_us */
};

static bool is_up(void *ctx, uint32_t id)
{
	struct service *svc = ctx;

	return peers_up(svc->peers, id);
}

static int ground_init(struct ground *g, struct service *svc, struct err *e)
{
	size_t rows_n = 0;

	*g = (struct ground){.now_us = clock_wall_us()};
	g->groups = calloc(svc->groups_n, sizeof *g->groups);
	if (!g->groups || member_list_all(svc->members, &g->rows, &rows_n) < 0) {
		free(g->groups);
		return err_set(e, ERR_NOMEM, "no memory for the members");
	}
	for (uint32_t i = 0; i < svc->groups_n; i++)
		loop_view(svc->loop, i, &g->groups[i]);
	for (size_t i = 0; i < rows_n; i++) {
		if (g->rows[i].since_us > g->newest_us)
			g->newest_us = g->rows[i].since_us;
	}
	if (g->now_us <= g->newest_us)
		g->now_us = g->newest_us + 1;
	g->view = (struct member_view){
		.rows = g->rows,
		.rows_n = rows_n,
		.kept = member_list_is_kept(svc->members),
		.groups = g->groups,
		.groups_n = svc->groups_n,
		.self = svc->conf->id,
		.up = is_up,
		.ctx = svc,
	};
	return 0;
}

static void ground_done(struct ground *g)
{
	free(g->rows);
	free(g->groups);
}

/* --- the write --- */

/* Fails if another change was made in between (member_done gives the reason). ?1: the newest known
 * change; ?2: the time of this one. */
#define GUARD                                                                          \
	"CASE WHEN coalesce((SELECT max(since_us) FROM members),0) = ?1 THEN ?2 ELSE " \
	"precondition_failed() END"
#define FILL "INSERT OR IGNORE INTO members VALUES(?1,?2,?3,?4,?5,?6,0)"
#define ADD "INSERT INTO members VALUES(?3,?4,?5,?6,?7,?8," GUARD ")"
#define SET_ROLE "UPDATE members SET role = ?4, since_us = " GUARD " WHERE id = ?3"
#define SET_ADDRESS "UPDATE members SET peer = ?4, rpc = ?5, since_us = " GUARD " WHERE id = ?3"
#define SET_KEY "UPDATE members SET key = ?4, since_us = " GUARD " WHERE id = ?3"
#define ALONE                                                                                  \
	"UPDATE members SET role = CASE id WHEN ?3 THEN 'voter' ELSE 'removed' END, since_us " \
	"= " GUARD
/* ?2: one byte, the level. */
#define RAISE                                                                               \
	"INSERT INTO secrets(name, value) VALUES('features', " GUARD ") ON CONFLICT(name) " \
	"DO UPDATE SET value = max(value, excluded.value)"
#define FIRST_INCARNATION "INSERT OR IGNORE INTO secrets(name, value) VALUES('incarnation', ?1)"
#define NEXT_INCARNATION "UPDATE secrets SET value = ?1 WHERE name = 'incarnation'"
#define MYSQL_DEFAULTS                                \
	"INSERT OR IGNORE INTO secrets(name, value) " \
	"VALUES('setting:transactions.mysql_defaults', 'yes')"
#define MYSQL_COMPAT                                  \
	"INSERT OR IGNORE INTO secrets(name, value) " \
	"VALUES('setting:transactions.mysql_compat', '8.4')"
/* These run before RAISE. ?1: the level that has new defaults; ?2: whether a cluster that has
 * stored no level is an old one. */
#define IS_UPGRADED "coalesce((SELECT value < ?1 FROM secrets WHERE name = 'features'), ?2)"
#define MYSQL_CHECKS_WARN                             \
	"INSERT OR IGNORE INTO secrets(name, value) " \
	"SELECT 'setting:transactions.mysql_checks', 'warn' WHERE " IS_UPGRADED
#define MARK_OLD_NAMESPACES                                                               \
	"INSERT OR IGNORE INTO secrets(name, value) SELECT " NAMESPACE_LIST_LAST_OLD ", " \
	"iif(" IS_UPGRADED ", max(id), 0) FROM namespaces"
#define USE_TOKEN "UPDATE tokens SET name = ?2 WHERE key = ?1"
#define FORGET_TOKENS                                                                          \
	"DELETE FROM tokens WHERE expires_us < ?1 OR key IN (SELECT key FROM tokens ORDER BY " \
	"expires_us DESC LIMIT -1 OFFSET " TOKENS_TEXT ")"
#define TOKENS_TEXT "48"
#define ADD_TOKEN "INSERT INTO tokens VALUES(?1,?2,'')"

static_assert(TOKENS_KEPT < MEMBER_TOKENS_MAX, "and one more");

static void put_row(struct job *job, const struct member_row *row)
{
	struct value v[] = {
		value_int(row->id),
		value_text(slice_str(row->name)),
		value_text(slice_str(member_role_name(row->role))),
		value_text(slice_str(row->peer)),
		value_text(slice_str(row->rpc)),
		value_blob(slice_of(row->key, sizeof row->key)),
	};

	job_add(job, FILL, v);
}

static void put_change(struct job *job, const struct ground *g, const struct member_request *r)
{
	struct value v[8] = {value_int((int64_t)g->newest_us), value_int((int64_t)g->now_us),
			     value_int(r->id)};

	switch (r->op) {
	case MEMBER_ADD:
		v[3] = value_text(slice_str(r->name));
		v[4] = value_text(slice_str(member_role_name((enum member_role)r->role)));
		v[5] = value_text(slice_str(r->peer));
		v[6] = value_text(slice_str(r->rpc));
		v[7] = value_blob(slice_of(r->key, sizeof r->key));
		job_add(job, ADD, v);
		break;
	case MEMBER_ADDRESS:
		v[3] = value_text(slice_str(r->peer));
		v[4] = value_text(slice_str(r->rpc));
		job_add(job, SET_ADDRESS, v);
		break;
	case MEMBER_KEY:
		v[3] = value_blob(slice_of(r->key, sizeof r->key));
		job_add(job, SET_KEY, v);
		break;
	case MEMBER_PROMOTE:
	case MEMBER_DEMOTE:
	case MEMBER_REMOVE:
		v[3] = value_text(slice_str(r->op == MEMBER_PROMOTE  ? "voter"
					    : r->op == MEMBER_DEMOTE ? "learner"
								     : "removed"));
		job_add(job, SET_ROLE, v);
		break;
	default: /* alone */
		job_add(job, ALONE, v);
		break;
	}
}

static void put_incarnation(struct job *job, const char *sql, const struct incarnation *i)
{
	uint8_t bytes[IDENTITY_BYTES_MAX];
	struct buf b = {.data = bytes, .cap = sizeof bytes, .max = sizeof bytes};

	identity_put(&b, i);
	features_put_founders(job->service->features, &b);
	struct value v = value_blob(buf_slice(&b));
	job_add(job, sql, &v);
}

/* These three take the job. token_key: the join token that is used up by the change;
 * renewed: the incarnation that it starts. Both may be NULL. */
static void write_change(struct job *job, const struct ground *g, const struct member_request *r,
			 const uint8_t *token_key, const struct incarnation *renewed)
{
	size_t fill = g->view.kept ? 0 : g->view.rows_n;

	for (size_t i = 0; i < fill; i++)
		put_row(job, &g->rows[i]);
	put_change(job, g, r);
	if (renewed) {
		put_incarnation(job, NEXT_INCARNATION, renewed);
		/* The lost entries may have claimed occurrences of events. */
		job_add(job, EVENTS_SET_SINCE "-1 WHERE " EVENTS_EXIST, NULL);
	}
	if (token_key) {
		struct value v[] = {value_blob(slice_of(token_key, LINK_KEY_BYTES)),
				    value_text(slice_str(r->name))};
		job_add(job, USE_TOKEN, v);
	}
	service_write_meta(job, 0);
}

static void write_token(struct job *job, const struct member_request *r)
{
	uint64_t now_us = clock_wall_us();
	struct value old = value_int((int64_t)(now_us - DAY_US));
	struct value v[] = {value_blob(slice_of(r->key, sizeof r->key)),
			    value_int((int64_t)(now_us + r->for_s * UINT64_C(1000000)))};

	job_add(job, FORGET_TOKENS, &old);
	job_add(job, ADD_TOKEN, v);
	service_write_meta(job, 0);
}

static bool has_founders(struct features *features)
{
	uint8_t bytes[IDENTITY_BYTES_MAX];
	struct buf b = {.data = bytes, .cap = sizeof bytes, .max = sizeof bytes};

	features_put_founders(features, &b);
	return b.len > 0;
}

/* An upgraded cluster gets mysql_checks = warn, and its namespaces log no old values. Neither a new
 * cluster nor one of release 0.1.0 has stored a level, but only a new one has founders
 * (identity.h). */
static void put_defaults(struct job *job, uint8_t level)
{
	uint8_t needed = (uint8_t)features_level_of(FEATURE_CORRECTIONS);
	struct value v[] = {value_blob(slice_of(&needed, 1)),
			    value_int(!has_founders(job->service->features))};

	if (level < needed)
		return;
	job_add(job, MYSQL_CHECKS_WARN, v);
	job_add(job, MARK_OLD_NAMESPACES, v);
}

static void write_level(struct job *job, const struct ground *g, uint8_t level)
{
	struct value v[] = {value_int((int64_t)g->newest_us), value_blob(slice_of(&level, 1))};
	const struct environment *env = job->service->env;
	struct incarnation first =
		incarnation_next(&(struct incarnation){0}, env->random(env->random_ctx));
	bool has_id = level >= features_level_of(FEATURE_INCARNATION);
	bool gets_settings = level >= features_level_of(FEATURE_SETTINGS) &&
			     !features_on(job->service->features, FEATURE_SETTINGS);
	size_t libraries_n =
		level >= features_level_of(FEATURE_SQLITE_VERSIONS) ? g->view.rows_n : 0;

	put_defaults(job, level);
	job_add(job, RAISE, v);
	for (size_t i = 0; i < libraries_n; i++) {
		struct member_sqlite fact = {.id = g->rows[i].id};
		fact.library = sqlite_versions_of(features_sqlite(job->service->features), fact.id);
		sqlite_versions_write(&job->writer, &fact);
	}
	if (has_id)
		put_incarnation(job, FIRST_INCARNATION, &first);
	if (gets_settings && job->service->conf->initial_mysql_defaults)
		job_add(job, MYSQL_DEFAULTS, NULL);
	if (gets_settings && job->service->conf->initial_mysql_compat)
		job_add(job, MYSQL_COMPAT, NULL);
	service_write_meta(job, 0);
}

static void write_sqlite(struct job *job)
{
	sqlite_versions_write(&job->writer, &job->member->sqlite);
	service_write_meta(job, 0);
}

/* --- answers --- */

static json_t *node_json(const struct member_row *row)
{
	char key[2 * LINK_KEY_BYTES + 1];

	key_to_hex(row->key, key);
	return json_pack("{s:i,s:s,s:s,s:s,s:s,s:s,s:I}", "id", (int)row->id, "name", row->name,
			 "role", member_role_name(row->role), "peer", row->peer, "rpc", row->rpc,
			 "key", key, "since_us", (json_int_t)row->since_us);
}

/* Everything that a new node needs to start. */
static json_t *join_json(struct service *svc, const struct member_request *r)
{
	json_t *nodes = json_array(), *users = user_changes_list(svc);
	struct member_row *rows;
	size_t rows_n;

	if (member_list_all(svc->members, &rows, &rows_n) == 0) {
		for (size_t i = 0; i < rows_n; i++) {
			if (rows[i].role != MEMBER_REMOVED)
				json_array_append_new(nodes, node_json(&rows[i]));
		}
		free(rows);
	}
	return json_pack("{s:s,s:i,s:i,s:s,s:s,s:o,s:o,s:{s:s,s:s,s:s}}", "cluster_id",
			 svc->conf->cluster_id, "shards", (int)svc->conf->shards, "id", (int)r->id,
			 "name", r->name, "role", member_role_name((enum member_role)r->role),
			 "nodes", nodes, "users", users, "listen", "rpc", svc->conf->rpc, "http",
			 svc->conf->http, "mysql", svc->conf->mysql);
}

static void reply_done(struct job *job)
{
	const struct member_request *r = job->member;

	if (r->op == MEMBER_ADD)
		job_reply_json(job, join_json(job->service, r));
	else
		job_reply_json(job, json_pack("{s:i,s:s}", "id", (int)r->id, "name", r->name));
}

static void log_change(const struct job *job)
{
	static const char *const done[MEMBER_OPS_END + 1] = {
		[MEMBER_ADD] = "added",
		[MEMBER_PROMOTE] = "promoted",
		[MEMBER_DEMOTE] = "demoted",
		[MEMBER_REMOVE] = "removed",
		[MEMBER_ADDRESS] = "changed the addresses of",
		[MEMBER_KEY] = "changed the key of",
	};
	const struct member_request *r = job->member;
	struct service *svc = job->service;
	const char *by = job->call ? job_user(job) : svc->conf->name;

	if (r->op == MEMBER_TOKEN)
		events_record(svc, by, "created a join token valid for %u s", r->for_s);
	else if (r->op == MEMBER_USER_SET)
		events_record(svc, by, "set the key of user '%s', with role %s", r->name,
			      roles_name(r->user_role));
	else if (r->op == MEMBER_USER_DROP)
		events_record(svc, by, "dropped the key of user '%s'", r->name);
	else if (done[r->op])
		events_record(svc, by, "%s member %s (node %u)", done[r->op], r->name, r->id);
}

static bool is_about_users(const struct member_request *r)
{
	return r->op == MEMBER_USERS || r->op == MEMBER_USER_SET || r->op == MEMBER_USER_DROP;
}

void member_done(struct job *take_job)
{
	const struct store_request *r = &take_job->request;

	if (r->status == 0) {
		if (take_job->member->op == MEMBER_OPS_END && take_job->member->for_s > 0)
			features_agreed(take_job->service->features, take_job->member->for_s);
		log_change(take_job);
		reply_done(take_job);
	} else if (r->status == ERR_SQL && is_about_users(take_job->member)) {
		job_fail(take_job, ERR_REFUSED,
			 "'%s' is the last admin, and the cluster needs at least one",
			 take_job->member->name);
	} else if (r->status == ERR_SQL && r->err.detail.reason == REASON_PRECONDITION) {
		job_fail(take_job, ERR_BUSY, "the members were changed concurrently; try again");
	} else {
		job_fail_err(take_job, &r->err);
	}
}

/* --- the call --- */

static bool may(const struct job *job, struct err *e)
{
	const struct link_identity *who = rpc_call_peer(job->call);
	const struct member_request *r = job->member;

	if (r->op == MEMBER_SQLITE) {
		if (who->role == LINK_ROLE_NODE && (!r->sqlite.id || who->node_id == r->sqlite.id))
			return true;
		err_set(e, ERR_AUTH, "only a node itself can report its SQLite version");
		return false;
	}
	if (job->kind == JOB_JOIN ? who->role == LINK_ROLE_JOIN : who->role == LINK_ROLE_ADMIN)
		return true;
	/* A node may update its own address, and leave (console/admin/pod/pod_leave.h). */
	if (job->kind == JOB_MEMBER && (r->op == MEMBER_ADDRESS || r->op == MEMBER_REMOVE) &&
	    who->role == LINK_ROLE_NODE && who->node_id == r->id)
		return true;
	if (job->kind == JOB_MEMBER && r->op == MEMBER_LIST)
		return true;
	if (job->kind == JOB_MEMBER && r->op == MEMBER_USERS && who->role != LINK_ROLE_JOIN)
		return true;
	if (job->kind == JOB_JOIN)
		err_set(e, ERR_AUTH, "joining requires a join token (drover member token)");
	else
		err_set(e, ERR_AUTH,
			"user '%s' is not an admin; only admins can change members and users",
			who->name);
	return false;
}

/* Refuses a program that is too old for the cluster's feature level, as the members would refuse it
 * later. */
static bool may_join(struct job *job)
{
	unsigned level = features_level(job->service->features);

	if (job->kind != JOB_JOIN || job->member->op != MEMBER_ADD ||
	    level == VERSION_FEATURES_FIRST || job->member->understands >= level)
		return true;
	job_fail(job, ERR_REFUSED,
		 "the cluster is at feature level %u, which requires drover %s or later; upgrade "
		 "the node and join again; nothing was changed",
		 level, announcement_since(level));
	return false;
}

/* Could the change lose contents of files? A join that is rolled back never had any. */
static bool endangers_files(const struct job *job)
{
	const struct member_request *r = job->member;
	struct member_row row;

	return r->op == MEMBER_REMOVE && r->for_s != MEMBER_FORCE && job->kind == JOB_MEMBER &&
	       features_on(job->service->features, FEATURE_FS) &&
	       member_list_find(job->service->members, r->id, &row) && row.role != MEMBER_REPLICA;
}

#define UNCHECKED UINT64_MAX

/* checked_us: as for member_checked(), or UNCHECKED. */
static void change(struct job *job, uint64_t checked_us)
{
	const struct service_chunks *chunks = atomic_load(&job->service->chunks);
	struct ground g;
	struct err e;

	if (!may_join(job))
		return;
	if (ground_init(&g, job->service, &e) < 0) {
		job_fail_err(job, &e);
		return;
	}
	switch (member_check(&g.view, job->member, &e)) {
	case MEMBER_NOT:
		job_fail_err(job, &e);
		break;
	case MEMBER_DONE_ALREADY:
		reply_done(job);
		break;
	case MEMBER_GO:
		if (chunks && checked_us != g.newest_us && endangers_files(job))
			chunks->check_removal(chunks->ctx, job, g.newest_us);
		else
			write_change(job, &g, job->member,
				     job->kind == JOB_JOIN ? rpc_call_peer(job->call)->key : NULL,
				     NULL);
		break;
	}
	ground_done(&g);
}

void member_checked(struct job *take_job, uint64_t members_us)
{
	change(take_job, members_us);
}

void member_call(struct job *take_job)
{
	struct job *job = take_job;
	struct core_view v;
	struct err e;

	job->group = META_GROUP;
	job->member = calloc(1, sizeof *job->member);
	if (!job->member) {
		job_fail(job, ERR_NOMEM, "no memory for the request");
		return;
	}
	if (member_request_decode(job->member, rpc_call_body(job->call), &e) < 0 || !may(job, &e)) {
		job_fail_err(job, &e);
		return;
	}
	if (job->kind == JOB_JOIN && job->member->op != MEMBER_ADD &&
	    job->member->op != MEMBER_REMOVE) {
		job_fail(job, ERR_INVALID, "a join request can only add a node or undo that");
		return;
	}
	if (job->member->op == MEMBER_LIST || job->member->op == MEMBER_USERS) {
		pool_submit(job);
		return;
	}
	loop_view(job->service->loop, META_GROUP, &v);
	if (v.role != RAFT_LEADER || !v.ready) {
		job_fail_not_leader(job);
		return;
	}
	if (job->kind == JOB_JOIN && !join_token_is_good(job, &e))
		job_fail_err(job, &e);
	else if (is_about_users(job->member))
		user_changes_write(job);
	else if (job->member->op == MEMBER_TOKEN)
		write_token(job, job->member);
	else if (job->member->op == MEMBER_SQLITE)
		write_sqlite(job);
	else
		change(job, UNCHECKED);
}

/* --- the node's own changes --- */

static struct job *own_job(struct service *svc, const struct member_request *r)
{
	struct job *job =
		job_new(service_hooks.ports, svc, NULL, JOB_MEMBER, svc->conf->request_ms, 4096);
	struct core_view v;

	if (!job)
		return NULL;
	job->member = calloc(1, sizeof *job->member);
	loop_view(svc->loop, META_GROUP, &v);
	if (!job->member || v.role != RAFT_LEADER || !v.ready) {
		job_fail(job, ERR_NOT_LEADER, "this node is not the leader");
		return NULL;
	}
	*job->member = *r;
	return job;
}

/* Changes that only the node itself can request: raises the feature level to `level`, or if that is
 * 0, makes this node the only member. */
static void change_own(struct service *svc, uint32_t level, const struct incarnation *renewed)
{
	struct member_request r = {.op = MEMBER_OPS_END, .id = svc->conf->id, .for_s = level};
	struct job *job = own_job(svc, &r);
	struct ground g;

	if (!job)
		return;
	if (ground_init(&g, svc, NULL) < 0) {
		job_fail(job, ERR_NOMEM, "no memory");
		return;
	}
	if (level)
		write_level(job, &g, (uint8_t)level);
	else
		write_change(job, &g, &r, NULL, renewed);
	ground_done(&g);
}

void member_alone(struct service *svc, const struct incarnation *renewed)
{
	change_own(svc, 0, renewed->id ? renewed : NULL);
}

void member_raise(struct service *svc, uint32_t level)
{
	change_own(svc, level, NULL);
}

void member_regain(struct service *svc, const struct regain_plan *plan)
{
	struct job *job = own_job(svc, &(struct member_request){.op = MEMBER_OPS_END});
	struct ground g;

	if (!job)
		return;
	if (user_changes_regain(job, plan->user, plan->user_key) || ground_init(&g, svc, NULL)) {
		job_fail(job, ERR_NOMEM, "no memory");
		return;
	}
	for (size_t i = 0; !g.view.kept && i < g.view.rows_n; i++)
		put_row(job, &g.rows[i]);
	for (uint32_t i = 0; i < plan->nodes_n; i++) {
		struct member_request r = {.op = MEMBER_KEY, .id = plan->nodes[i].id};
		memcpy(r.key, plan->nodes[i].key, sizeof r.key);
		put_change(job, &g, &r);
		g.newest_us = g.now_us;
	}
	job_add(job, "DELETE FROM tokens", NULL);
	service_write_meta(job, 0);
	ground_done(&g);
}

void member_moved(struct service *svc)
{
	struct member_request r = {.op = MEMBER_ADDRESS, .id = svc->conf->id};

	snprintf(r.peer, sizeof r.peer, "%s", agent_conf_peer(svc->conf));
	snprintf(r.rpc, sizeof r.rpc, "%s", agent_conf_rpc(svc->conf));
	struct job *job = own_job(svc, &r);
	if (job)
		change(job, UNCHECKED);
}

void member_record_sqlite(struct service *svc, const struct member_request *r)
{
	struct job *job = own_job(svc, r);

	if (job)
		write_sqlite(job);
}

/* --- the list --- */

static json_t *standing_json(const struct core_view *v, unsigned i)
{
	uint64_t to_go = v->match[i] < v->last_index ? v->last_index - v->match[i] : 0;
	bool leads = v->role == RAFT_LEADER;
	json_t *o = json_pack("{s:i,s:s}", "id", (int)v->members[i], "role",
			      v->roles[i] == RAFT_VOTER ? "voter" : "learner");

	if (!leads || !o)
		return o;
	json_object_set_new(o, "match", json_integer((json_int_t)v->match[i]));
	json_object_set_new(o, "entries_to_go", json_integer((json_int_t)to_go));
	json_object_set_new(o, "bytes_to_go", json_integer((json_int_t)(to_go * v->entry_bytes)));
	json_object_set_new(o, "percent",
			    json_real(v->last_index
					      ? 100.0 * (double)v->match[i] / (double)v->last_index
					      : 100.0));
	json_object_set_new(o, "snapshot", json_boolean(v->snapshot[i]));
	return o;
}

static json_t *group_json(struct service *svc, uint32_t g, const struct ground *ground)
{
	const struct core_view *v = &ground->groups[g];
	json_t *members = json_array();
	char name[32];
	raft_id other;

	for (unsigned i = 0; i < v->members_n; i++)
		json_array_append_new(members, standing_json(v, i));
	return json_pack("{s:i,s:s,s:o,s:b,s:b,s:I,s:o}", "group", (int)g, "name",
			 core_group_name(g, name, sizeof name), "leader_id",
			 v->leader ? json_integer(v->leader) : json_null(), "leads",
			 v->role == RAFT_LEADER && v->ready, "settled",
			 v->members_n > 0 && !atomic_load(svc->recovered) &&
				 reconcile_settled(v, ground->rows, ground->view.rows_n, 0, &other),
			 "last_index", (json_int_t)v->last_index, "members", members);
}

void member_answer_list(struct service *svc, struct job *take_job)
{
	struct ground g;
	struct err e;

	if (take_job->member->op == MEMBER_USERS) {
		job_reply_json(take_job, user_changes_list(svc));
		return;
	}
	if (ground_init(&g, svc, &e) < 0) {
		job_fail_err(take_job, &e);
		return;
	}
	json_t *members = json_array(), *groups = json_array();
	for (size_t i = 0; i < g.view.rows_n; i++) {
		json_t *o = placement_add_member(svc, g.rows[i].id, node_json(&g.rows[i]));
		json_object_set_new(o, "up",
				    json_boolean(g.rows[i].id == svc->conf->id ||
						 peers_up(svc->peers, g.rows[i].id)));
		json_array_append_new(members, o);
	}
	regain_add_former_keys(trust_regain(svc->trust), members);
	for (uint32_t i = 0; i < svc->groups_n; i++)
		json_array_append_new(groups, group_json(svc, i, &g));
	job_reply_json(take_job,
		       json_pack("{s:i,s:i,s:b,s:I,s:o,s:o,s:o}", "answered_by", (int)svc->conf->id,
				 "understands", VERSION_FEATURES, "kept", g.view.kept, "index",
				 (json_int_t)member_list_index(svc->members), "members", members,
				 "groups", groups, "sqlite",
				 sqlite_versions_json(features_sqlite(svc->features))));
	ground_done(&g);
}
