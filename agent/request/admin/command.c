#include "agent/request/admin/command.h"

#include "agent/members/roles.h"
#include "agent/members/users.h"
#include "agent/request/admin/activity.h"
#include "agent/request/admin/event_rows.h"
#include "agent/request/admin/grants.h"
#include "agent/request/admin/lock_rows.h"
#include "agent/request/admin/passwords.h"
#include "agent/request/admin/snapshot_copies.h"
#include "agent/request/admin/variable_rows.h"
#include "agent/request/base/placement.h"
#include "agent/request/base/service.h"
#include "agent/request/base/sessions.h"
#include "agent/request/read/pool.h"
#include "agent/request/report/table_sizes.h"
#include "agent/stream/own_filters.h"
#include "common/mysql/condition.h"
#include "common/proto/user_shard.h"
#include "common/sql_token.h"

#include <ctype.h>
#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define TRIES_MAX 200 /* of a change that races with others for the same account */

#define SET_ROLE "UPDATE users SET role = ?2 WHERE name = ?1"
/* Keys are dropped separately (users.h): the row is deleted only if the user has none. */
#define DROP "DELETE FROM users WHERE name = ?1 AND key IS NULL"
#define DROP_PASSWORD "UPDATE users SET secret = NULL WHERE name = ?1"
#define DROP_GRANTS "DELETE FROM grants WHERE user = ?1"
#define NOTE_DROPPED "REPLACE INTO secrets(name, value) VALUES('dropped:' || ?1, '')"
#define FORGET_DROPPED                                                                             \
	"DELETE FROM secrets WHERE name IN (SELECT name FROM secrets WHERE name GLOB 'dropped:*' " \
	"ORDER BY rowid DESC LIMIT -1 OFFSET 4096)"

static bool is_admin(const struct job *job)
{
	return job_role(job) == LINK_ROLE_ADMIN || job_role(job) == LINK_ROLE_NODE;
}

static bool rotates(const struct parsed_command *c)
{
	return c->retains_password || c->discards_password;
}

static bool may(const struct job *job)
{
	const struct parsed_command *c = job->command;

	switch (c->verb) {
	case COMMAND_SYSTEM:
	case COMMAND_FLUSH:
	case COMMAND_CLUSTER_LIST:
	case COMMAND_CLUSTER_STATUS:
	case COMMAND_CLUSTER_LOCK:
	case COMMAND_KILL_PROXIED:
		return true;
	case COMMAND_SHOW_GRANTS:
		return is_admin(job) || !c->user[0] || strcasecmp(c->user, job_account(job)) == 0;
	case COMMAND_ALTER_USER:
		return is_admin(job) || (!c->has_role && !c->password_is_hash && !rotates(c) &&
					 strcasecmp(c->user, job_account(job)) == 0);
	default:
		return is_admin(job);
	}
}

/* --- users --- */

static bool is_grant(const struct parsed_command *c)
{
	return c->verb == COMMAND_GRANT || c->verb == COMMAND_REVOKE;
}

static int write_change(struct job *job, const struct login_secret *secret, struct err *e)
{
	const struct parsed_command *c = job->command;
	struct value v[] = {value_text(slice_str(c->user)),
			    value_text(slice_str(roles_name(c->role)))};

	if (is_grant(c))
		return grants_write(job, e);
	if (c->verb == COMMAND_DROP_USER) {
		job_add(job, DROP, v);
		job_add(job, DROP_PASSWORD, v);
		job_add(job, DROP_GRANTS, v);
		if (features_on(job->service->features, FEATURE_APPLICATIONS)) {
			job_add(job, NOTE_DROPPED, v);
			job_add(job, FORGET_DROPPED, v);
		}
	} else if ((c->has_password || c->discards_password) && passwords_write(job, secret, e)) {
		return e->code;
	}
	if (c->verb == COMMAND_ALTER_USER && c->has_role)
		job_add(job, SET_ROLE, v);
	return 0;
}

static int no_user(const struct parsed_command *c, struct err *e)
{
	struct slice name = account_name(c->user);

	return err_because(
		e, ERR_NOT_FOUND, REASON_NO_USER, NULL,
		"there is no user '%.*s' with the host '%s'; 'drover user list' shows the "
		"users and their hosts",
		(int)name.n, (const char *)name.p, account_host(c->user));
}

static bool is_namespace_name(const char *name)
{
	const char *p = name;

	while (isalnum((unsigned char)*p) || *p == '_' || *p == '-')
		p++;
	return !*p && isalpha((unsigned char)name[0]);
}

/* 0: go on; 1: there is nothing to do. */
static int check_user(struct job *job, struct err *e)
{
	struct parsed_command *c = job->command;
	struct namespace_list_row row;
	enum link_role role = 0;
	struct conf_user keyed;
	struct login login;
	bool there = users_role(job->service->users, c->user, &role);
	bool has_password = users_login(job->service->users, slice_str(c->user), &login);

	if (role == LINK_ROLE_PROXY && c->verb != COMMAND_DROP_USER && c->verb != COMMAND_REVOKE)
		return err_set(e, ERR_REFUSED,
			       "'%s' has the role proxy, which allows no password or privileges; "
			       "use another name for the application's account",
			       c->user);
	if (c->verb == COMMAND_CREATE_USER && has_password)
		return c->if_clause;
	if ((c->verb == COMMAND_CREATE_USER || (c->verb == COMMAND_ALTER_USER && c->has_role)) &&
	    !c->role && users_find(job->service->users, c->user, &keyed))
		return err_set(e, ERR_REFUSED,
			       "'%s' has a key, so it needs a role for all namespaces: admin, "
			       "writer or reader",
			       c->user);
	if (c->verb == COMMAND_CREATE_USER)
		return 0;
	if (!there)
		return c->if_clause ? 1 : no_user(c, e);
	if (c->verb == COMMAND_ALTER_USER && !c->has_password && !c->has_role && !rotates(c))
		return 1;
	if (!has_password && !c->has_password && !is_grant(c))
		return c->if_clause ? 1
				    : err_set(e, ERR_REFUSED,
					      "'%s' has a key and no password; manage it with "
					      "drover user",
					      c->user);
	if (is_grant(c) && user_shard_number(c->namespace))
		return err_set(e, ERR_INVALID,
			       "%s is a user shard, which has the privileges of its namespace",
			       c->namespace);
	/* As in MySQL, privileges may be granted before the namespace is created, and outlast it.
	 */
	bool ahead = c->has_privileges && !c->bare && is_namespace_name(c->namespace) &&
		     features_on(job->service->features, FEATURE_PRIVILEGES);
	if (is_grant(c) && !ahead && strcmp(c->namespace, USERS_EVERYWHERE) != 0 &&
	    !namespace_list_find(job->service->namespace_list, slice_str(c->namespace), &row) &&
	    !users_granted(job->service->users, c->user, c->place))
		return namespace_list_missing(slice_str(c->namespace), e);
	/* Setting a first password does not change the role. */
	if (c->verb == COMMAND_ALTER_USER && !c->has_role)
		c->role = role;
	return 0;
}

/* Every node checks this before it forwards the statement, since an older leader would ignore hosts
 * and widen privileges. A new cluster has the feature a moment after it starts, which is waited
 * for. Returns as check_user() does. */
static int check_feature(struct job *job, const struct login_secret *secret, struct err *e)
{
	const struct parsed_command *c = job->command;

	if (rotates(c) || secret->n > LOGIN_SECRET_BYTES)
		return service_await_feature(job, FEATURE_SECOND_PASSWORD, "second passwords", e);
	if (secret->bytes[0] == LOGIN_SECRET_IMPORTED)
		return service_await_feature(job, FEATURE_APPLICATIONS, "MySQL's password hashes",
					     e);
	if (privileges_table_of(c->place)[0])
		return service_await_feature(job, FEATURE_APPLICATIONS, "privileges on tables", e);
	if (strcmp(account_host(c->user), "localhost.localdomain") == 0)
		return service_await_feature(job, FEATURE_APPLICATIONS, "accounts with this host",
					     e);
	if (!c->has_privileges && !strchr(c->user, '@'))
		return 0;
	int rc = service_await_feature(job, FEATURE_PRIVILEGES,
				       "hosts other than % and privileges other than SELECT or ALL",
				       e);
	int as_roles = rc ? grants_as_roles(job) : 0;
	return as_roles < 0 ? rc : as_roles;
}

static void reply_done(struct job *job)
{
	sql_result_done(&job->request.results, 0, 0);
	job->request.results_n = 1;
	job_reply_sql(job, 0);
}

static void work_user(struct job *job)
{
	struct parsed_command *c = job->command;
	struct login_secret secret = {.n = LOGIN_SECRET_BYTES};
	struct core_view v;
	struct err e;

	int rc = c->password_is_hash ? login_hash_take(c->password, &secret, &e) : 0;
	if (rc == 0)
		rc = check_feature(job, &secret, &e);
	service_view(job->service, META_GROUP, &v);
	if (rc == 0 && v.role != RAFT_LEADER) {
		sodium_memzero(&secret, sizeof secret);
		job_fail_not_leader(job);
		return;
	}
	if (rc == 0)
		rc = check_user(job, &e);
	if (rc == 0 && c->has_password && !c->password_is_hash)
		rc = login_hash(slice_str(c->password), secret.bytes, &e);
	if (rc == 0)
		rc = write_change(job, &secret, &e);
	sodium_memzero(&secret, sizeof secret);
	if (rc)
		sodium_memzero(c->password, sizeof c->password);
	if (rc < 0)
		job_fail_err(job, &e);
	else if (rc > 0)
		reply_done(job);
	else
		service_write_meta(job, SQL_BRIEF);
}

static bool retry_change(struct job *job)
{
	struct store_request *r = &job->request;
	struct parsed_command *c = job->command;

	if (r->status != ERR_SQL || r->err.detail.reason != REASON_PRECONDITION ||
	    (c->verb != COMMAND_CREATE_USER && c->verb != COMMAND_ALTER_USER && !is_grant(c)))
		return false;
	if (c->verb == COMMAND_CREATE_USER) {
		r->status = err_because(&r->err, ERR_EXISTS, REASON_USER_EXISTS, c->user,
					"user '%s' already exists; use ALTER USER to change it",
					c->user);
		return false;
	}
	if (++job->tries == TRIES_MAX) {
		r->status =
			err_set(&r->err, ERR_CONFLICT, "the %s of '%s' keep changing; try again",
				is_grant(c) ? "privileges" : "passwords", c->user);
		return false;
	}
	job_restart(job);
	pool_submit(job);
	return true;
}

bool command_written(struct job *job)
{
	if (retry_change(job))
		return true;
	sodium_memzero(job->command->password, sizeof job->command->password);
	return false;
}

static void show_grants(struct job *job)
{
	struct err e;

	/* A forwarded request comes from a node, which has no account. */
	if (job_role(job) == LINK_ROLE_NODE && !job->command->user[0])
		job_fail(job, ERR_BUSY, "this node's user list is out of date; try again");
	else if (grants_show(job, &e))
		job_fail_err(job, &e);
	else
		job_reply_sql(job, 0);
}

/* It must see the changes that its client has made, also through another node. */
static void begin_show_grants(struct job *job)
{
	struct executor *meta = job->service->executors->of[META_GROUP];

	job->ns = META_NS;
	job->index = executor_seen(meta);
	if (!job->local)
		loop_read(job->service->loop, job->group, &job->read);
	else if (executor_applied(meta) < job->index)
		executor_wait(meta, job);
	else
		pool_submit(job);
}

/* --- the cluster --- */

static void transfer(struct job *job)
{
	const struct parsed_command *c = job->command;
	struct namespace_list_row row;
	struct member_row member = {0};
	char *end;

	if (!service_find(job, job->sql.namespace, transfer, &row))
		return;
	unsigned long id = strtoul(c->node, &end, 10);
	if (c->node[0] &&
	    !(*end == 0 && member_list_find(job->service->members, (uint32_t)id, &member)) &&
	    !member_list_find_name(job->service->members, c->node, &member)) {
		job_fail(job, ERR_NOT_FOUND, "there is no node '%s' (CLUSTER LIST shows them)",
			 c->node);
		return;
	}
	job->group = row.group;
	job->target = member.id;
	placement_transfer(job);
}

void command_reply_json(struct job *job, struct slice json)
{
	static const char *const names[] = {"group", "name", "index", "bytes", "files", "ms"};
	json_t *list = json.n ? json_loadb((const char *)json.p, json.n, 0, NULL) : NULL;
	struct buf *b = &job->request.results;
	struct sql_rows_writer w;

	if (!list) {
		reply_done(job);
		return;
	}
	sql_rows_begin(&w, b, 6);
	for (size_t i = 0; i < 6; i++)
		sql_rows_column(&w, names[i], i == 1 ? "TEXT" : "INTEGER");
	for (size_t k = 0; k < json_array_size(list); k++) {
		for (size_t i = 0; i < 6; i++) {
			const json_t *o = json_object_get(json_array_get(list, k), names[i]);
			const char *text = json_string_value(o);
			struct value v = text ? value_text(slice_str(text))
					      : value_int(json_integer_value(o));
			value_put(b, &v);
		}
	}
	sql_rows_end(&w, json_array_size(list), false);
	job->request.results_n = 1;
	json_decref(list);
	job_reply_sql(job, 0);
}

/* --- information about the node --- */

/* NULL: the job was taken; it fails, or comes back with the members' reports. */
static json_t *activity_of(struct job *job, bool statements)
{
	if (job->own.len == 0) {
		const struct parsed_command *c = job->command;
		struct session_target target = {.connection = c->session,
						.only_query = c->only_query};
		if (!is_admin(job))
			target.user = account_name(job_user(job));
		activity_gather(job, c->transaction, target, statements);
		return NULL;
	}
	json_t *activity = activity_join(buf_slice(&job->own));
	if (!activity)
		job_fail(job, ERR_NOMEM, "no memory for the list of transactions");
	return activity;
}

static void end_transaction(struct job *job)
{
	json_t *activity = activity_of(job, false);

	if (!activity)
		return;
	bool complete = json_is_true(json_object_get(activity, "complete"));
	if (json_is_true(json_object_get(activity, "killed")))
		reply_done(job);
	else
		job_fail(job, ERR_NOT_FOUND, "found no transaction %llu that can be ended%s",
			 (unsigned long long)job->command->transaction,
			 complete ? "" : ", but some nodes did not report");
	json_decref(activity);
}

static void end_proxied(struct job *job)
{
	unsigned long long id = job->command->session;
	json_t *activity = activity_of(job, false);
	struct err e;

	if (!activity)
		return;
	if (json_is_true(json_object_get(activity, "refused")))
		my_refuse(&e, 1095, "HY000", "You are not owner of thread %llu", id);
	else
		my_refuse(&e, 1094, "HY000", "Unknown thread id: %llu", id);
	if (json_is_true(json_object_get(activity, "killed")))
		reply_done(job);
	else
		job_fail_err(job, &e);
	json_decref(activity);
}

/* Does the client want the cluster's current state? Others have chosen this node, or accept any. */
static bool wants_leader(const struct job *job)
{
	return !job->local && job->sql.level == SQL_LINEARIZABLE && !(job->sql.flags & SQL_FRESH);
}

static void work_system(struct job *job, system_read *read, void *reader)
{
	struct system_asker who = {.user = job_user(job),
				   .role = job_role(job),
				   .admin = is_admin(job),
				   .read = read,
				   .reader = reader};
	struct sql_statement s = sql_first_statement(&job->sql);

	if (job->command->verb == COMMAND_CLUSTER_LIST)
		s.text = slice_str("SELECT * FROM system.cluster");
	else if (job->command->verb == COMMAND_CLUSTER_STATUS)
		s.text = slice_str("SELECT * FROM system.cluster_groups");
	bool reads_files = system_names(s.text, "tables") || system_names(s.text, "table_sizes") ||
			   system_names(s.text, "conflicts") ||
			   system_names(s.text, "conflict_policies");
	if (reads_files && wants_leader(job) && own_filters_exist(job->service->conf)) {
		job_fail_not_leader(job);
		return;
	}
	if (reads_files && table_sizes_wait(job))
		return;
	json_t *activity = NULL;
	if (system_needs_activity(s.text) &&
	    !(activity = activity_of(job, system_names(s.text, "statements"))))
		return;
	who.activity = activity;
	system_select(job->service, &who, &s, &job->request);
	json_decref(activity);
	job_reply_sql(job, 0);
}

void command_work(struct job *take_job, system_read *read, void *reader)
{
	switch (take_job->command->verb) {
	case COMMAND_SYSTEM:
	case COMMAND_CLUSTER_LIST:
	case COMMAND_CLUSTER_STATUS:
		work_system(take_job, read, reader);
		break;
	case COMMAND_CLUSTER_KILL:
		end_transaction(take_job);
		break;
	case COMMAND_KILL_PROXIED:
		end_proxied(take_job);
		break;
	case COMMAND_CLUSTER_SET:
	case COMMAND_CLUSTER_PIN:
		placement_work(take_job);
		break;
	case COMMAND_CLUSTER_LOCK:
		lock_rows_work(take_job);
		break;
	case COMMAND_CLUSTER_EVENT:
		event_rows_work(take_job);
		break;
	case COMMAND_CLUSTER_VARIABLES:
		variable_rows_work(take_job);
		break;
	case COMMAND_SHOW_GRANTS:
		show_grants(take_job);
		break;
	default:
		work_user(take_job);
		break;
	}
}

static void end_session(struct job *job)
{
	unsigned long long id = job->command->session;

	if (sessions_kill(job->service->sessions, id))
		reply_done(job);
	else
		job_fail(job, ERR_NOT_FOUND, "this node has no session %llu (system.sessions)", id);
}

static int take_password(struct parsed_command *c, const struct sql_statement *s, struct err *e)
{
	struct rd params = s->params;
	struct value v = s->params_n == 1 ? value_get(&params) : value_null();
	size_t max = c->password_is_hash ? sizeof c->password - 1 : LOGIN_PASSWORD_MAX;

	if (v.type != VALUE_TEXT || v.s.n > max || memchr(v.s.p, 0, v.s.n))
		return err_set(e, ERR_INVALID,
			       "the password parameter must be a string of at most 256 bytes");
	memcpy(c->password, v.s.p, v.s.n);
	c->password[v.s.n] = 0;
	return 0;
}

/* Accesses each table without reading rows, so that a missing one is an error. All tables must be
 * in one namespace: the last one named. */
static void put_flush(struct slice tables, struct buf *sql, char *ret_namespace)
{
	const char *between = " WHERE";
	struct token t;
	size_t at = 0;

	buf_printf(sql, "SELECT 'flushed' AS result");
	while ((t = token_next(tables, &at)).kind != TOKEN_END) {
		if (token_is_char(t, ','))
			continue;
		if (token_is_char(token_peek(tables, at), '.')) {
			token_name(t, false, ret_namespace, SQL_NAMESPACE_MAX);
			token_next(tables, &at);
			t = token_next(tables, &at);
		}
		buf_printf(sql, "%s NOT EXISTS(SELECT 1 FROM %.*s LIMIT 0)", between, (int)t.text.n,
			   (const char *)t.text.p);
		between = " AND";
	}
}

/* A linearizable read: after it the namespace's data are in its file, here and on the leader. */
static void flush(struct job *job)
{
	struct buf sql;

	buf_init(&sql, SQL_REQUEST_BYTES_MAX);
	put_flush(job->command->tables, &sql, job->change.name);
	free(job->command);
	job->command = NULL;
	job->sql.mode = SQL_READ;
	job->sql.level = SQL_LINEARIZABLE;
	if (job->change.name[0])
		job->sql.namespace = slice_str(job->change.name);
	sql_request_add(&job->writer, buf_slice(&sql), NULL, 0);
	job->own.failed |= sql.failed;
	buf_done(&sql);
	if (job_rewrite(job))
		service_hooks.route(job);
}

/* The leader would not know whose password a forwarded SET PASSWORD means, and older ones know only
 * ALTER USER. false: the job has failed. */
static bool restate_set_password(struct job *job)
{
	struct parsed_command *c = job->command;
	struct value password = value_text(slice_str(c->password));
	struct buf *body = &job->restated;
	char sql[ACCOUNT_MAX + 72];
	struct sql_writer w;

	if (!c->user[0])
		snprintf(c->user, sizeof c->user, "%s", job_account(job));
	snprintf(sql, sizeof sql, "ALTER USER '%.*s'@'%s' %s", (int)account_name(c->user).n,
		 c->user, account_host(c->user),
		 c->discards_password  ? "DISCARD OLD PASSWORD"
		 : c->retains_password ? "PASSWORD ? RETAIN CURRENT PASSWORD"
				       : "PASSWORD ?");
	buf_init(body, SQL_REQUEST_BYTES_MAX);
	sql_request_begin(&w, body, &job->sql, 1);
	sql_request_add(&w, slice_str(sql), &password, c->has_password);
	if (buf_ok(body))
		return true;
	job_fail(job, ERR_NOMEM, "no memory for the request");
	return false;
}

void command_begin(struct job *take_job, struct parsed_command *c, const struct sql_statement *s)
{
	struct job *job = take_job;
	struct err e;
	int rc = c->password_is_param ? take_password(c, s, &e) : 0;

	if (rc == 0 && !(job->command = malloc(sizeof *c)))
		rc = err_set(&e, ERR_NOMEM, "no memory for the request");
	if (rc) {
		job_fail_err(job, &e);
		return;
	}
	*job->command = *c;
	sodium_memzero(c, sizeof *c);
	job->group = META_GROUP;
	if (job->command->sets_password && !restate_set_password(job))
		return;
	if (!may(job))
		job_fail(job, ERR_AUTH, "'%s' is not an admin", job_account(job));
	else if (job->command->verb == COMMAND_FLUSH)
		flush(job);
	else if (job->command->verb == COMMAND_CLUSTER_TRANSFER)
		transfer(job);
	else if (job->command->verb == COMMAND_SHOW_GRANTS)
		begin_show_grants(job);
	else if (job->command->verb == COMMAND_KILL)
		end_session(job);
	else if (job->command->verb == COMMAND_CLUSTER_SNAPSHOT)
		snapshot_copies_make(job);
	else
		pool_submit(job);
}
