#include "agent/request/report/system.h"

#include "agent/members/roles.h"
#include "agent/request/base/placement.h"
#include "agent/request/base/service.h"
#include "agent/request/base/sessions.h"
#include "agent/request/offline/conflict_requests.h"
#include "agent/request/offline/conflict_table.h"
#include "agent/request/report/scheduled_events.h"
#include "agent/request/report/status.h"
#include "agent/request/report/table_sizes.h"
#include "agent/store/base/errors.h"
#include "agent/store/sqlite/meter.h"
#include "agent/stream/own_filters.h"
#include "common/clock.h"
#include "common/mysql/marks.h"
#include "common/proto/user_shard.h"
#include "common/sql_token.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK_OPS 10000 /* SQLite's operations between two checks of the time */
#define SCHEMA_BYTES_MAX (64u << 20)

struct asking {
	struct service *service;
	const struct system_asker *who;
	uint64_t until_ms;
	const char *unread; /* the table whose rows could not be listed */
};

/* --- content of the tables: a list of objects each --- */

static json_t *list_namespaces(struct asking *a)
{
	struct namespace_list_row *rows;
	json_t *list = json_array();
	size_t n;

	if (namespace_list_list(a->service->namespace_list, &rows, &n) < 0)
		return list;
	for (size_t i = 0; i < n; i++) {
		struct core_view v;
		service_view(a->service, rows[i].group, &v);
		json_array_append_new(
			list,
			json_pack("{s:I,s:s,s:i,s:i,s:s,s:s,s:I}", "id", (json_int_t)rows[i].id,
				  "name", rows[i].name, "group_id", (int)rows[i].group, "leader_id",
				  (int)v.leader, "options",
				  namespace_options_text(&rows[i].options).text, "access",
				  namespace_options_word(&rows[i].options, OPTION_ACCESS),
				  "keep_log_after", (json_int_t)rows[i].options.keep_log_after));
	}
	free(rows);
	return list;
}

static json_t *table_row(const char *namespace, struct rd *values)
{
	static const char *const keys[] = {"name", "type", "sql"};
	json_t *row = json_pack("{s:s}", "namespace", namespace);

	for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++) {
		struct value v = value_get(values);
		if (v.type == VALUE_TEXT)
			json_object_set_new(row, keys[k], json_stringn((const char *)v.s.p, v.s.n));
	}
	return row;
}

/* Adds the tables of one namespace; without a file on this node it is empty. false: they could not
 * all be read. */
static bool add_tables(struct asking *a, const struct namespace_list_row *ns, json_t *list)
{
	static const char query[] =
		"SELECT rtrim(name, '@'), iif(instr(name, '@'), 'user table', type), sql "
		"FROM sqlite_schema m WHERE instr(name, '@') IN (0, length(name)) "
		"AND type IN ('table', 'view') AND name NOT LIKE 'sqlite~_%' ESCAPE '~' "
		"AND name NOT LIKE 'drover~_%' ESCAPE '~' AND " MARKS_NO_OWN_VIEW " ORDER BY name";
	struct sql_result r;
	struct buf b;

	buf_init(&b, SCHEMA_BYTES_MAX);
	int rc = a->who->read(a->who->reader, ns->group, ns->id, query, &b, NULL);
	struct sql_answer answer = {.results_n = 1, .results = buf_slice(&b)};
	bool complete = rc == 0 && sql_first_result(&answer, &r) && !r.truncated;
	for (uint64_t i = 0; complete && i < r.rows_n; i++)
		json_array_append_new(list, table_row(ns->name, &r.values));
	buf_done(&b);
	return complete;
}

static json_t *list_tables(struct asking *a)
{
	struct namespace_list_row *rows;
	size_t n;

	if (namespace_list_list(a->service->namespace_list, &rows, &n) < 0)
		return NULL;
	json_t *list = json_array();
	for (size_t i = 0; i < n && list; i++) {
		struct slice name = slice_str(rows[i].name);
		if (user_shard_number(rows[i].name) || !own_filters_pass(a->service->conf, name) ||
		    !users_privileges(a->service->users, a->who->user, name, a->who->role))
			continue;
		if (!add_tables(a, &rows[i], list)) {
			json_decref(list);
			list = NULL;
		}
	}
	free(rows);
	return list;
}

static json_t *user_of(const json_t *list, const char *name)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *o = json_array_get(list, i);
		if (strcasecmp(json_string_value(json_object_get(o, "name")), name) == 0 &&
		    strcmp(json_string_value(json_object_get(o, "host")), "%") == 0)
			return o;
	}
	return NULL;
}

static json_t *list_users(struct asking *a)
{
	struct conf_user *keyed = calloc(CONF_USERS_MAX, sizeof *keyed);
	json_t *list = users_json(a->service->users, a->who->admin ? NULL : a->who->user);
	size_t n = keyed && a->who->admin ? users_list(a->service->users, keyed) : 0;

	for (size_t i = 0; i < n; i++) {
		json_t *o = user_of(list, keyed[i].name);
		if (!o) {
			o = json_pack("{s:s,s:s,s:s,s:i,s:i,s:s}", "name", keyed[i].name, "host",
				      "%", "role", roles_name(keyed[i].role), "has_password", 0,
				      "has_second_password", 0, "grants", "");
			json_array_append_new(list, o);
		}
		json_object_set_new(o, "has_key", json_integer(1));
	}
	free(keyed);
	return list;
}

static json_t *list_cluster(struct asking *a)
{
	struct service *svc = a->service;
	struct member_row *rows;
	json_t *list = json_array();
	size_t rows_n;

	if (member_list_all(svc->members, &rows, &rows_n) < 0)
		return list;
	for (size_t i = 0; i < rows_n; i++) {
		bool self = rows[i].id == svc->conf->id;
		bool up = self || peers_up(svc->peers, rows[i].id);
		int leads = 0;
		for (uint32_t g = 0; g < svc->groups_n; g++) {
			struct core_view v;
			service_view(svc, g, &v);
			leads += v.leader == rows[i].id;
		}
		if (rows[i].role == MEMBER_REMOVED)
			continue;
		json_t *member =
			json_pack("{s:i,s:s,s:s,s:s,s:i,s:s,s:s,s:b}", "id", (int)rows[i].id,
				  "name", rows[i].name, "role", member_role_name(rows[i].role),
				  "state", up ? "up" : "down", "leads", leads, "peer", rows[i].peer,
				  "rpc", rows[i].rpc, "answered", (int)self);
		json_array_append_new(list, placement_add_member(svc, rows[i].id, member));
	}
	free(rows);
	return list;
}

/* A part of the node's status. */
static json_t *from_status(struct asking *a, const char *part)
{
	struct buf b;

	buf_init(&b, 4u << 20);
	status_json(a->service, STATUS_ALL, &b);
	json_t *status = json_loadb((const char *)b.data, b.len, 0, NULL);
	json_t *list = json_incref(json_object_get(status, part));
	buf_done(&b);
	json_decref(status);
	return list ? list : json_array();
}

static json_t *list_groups(struct asking *a)
{
	json_t *list = from_status(a, "groups");

	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *o = json_array_get(list, i);
		json_object_set(o, "group_id", json_object_get(o, "group"));
	}
	return list;
}

static json_t *list_replicas(struct asking *a)
{
	json_t *list = from_status(a, "replicas");

	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *o = json_array_get(list, i), *groups = json_object_get(o, "groups");
		json_int_t lag = 0;
		for (size_t k = 0; k < json_array_size(groups); k++)
			lag += json_integer_value(
				json_object_get(json_array_get(groups, k), "lag_entries"));
		json_object_set_new(o, "lag_entries", json_integer(lag));
	}
	return list;
}

/* Every sample of the metrics, without comment lines: name{labels} value. */
static json_t *list_stats(struct asking *a)
{
	json_t *list = json_array();
	struct buf b;

	buf_init(&b, 4u << 20);
	a->service->ports.put_metrics(a->service->ports.ctx, &b);
	char *rest = (char *)(uintptr_t)buf_str(&b), *line;
	while ((line = strsep(&rest, "\n"))) {
		char *value = strrchr(line, ' '), *labels = strchr(line, '{');
		if (line[0] == '#' || !value)
			continue;
		*value++ = 0;
		char *end = labels ? strrchr(labels, '}') : NULL;
		if (end) {
			*labels++ = 0;
			*end = 0;
		}
		json_array_append_new(list,
				      json_pack("{s:s,s:s,s:f}", "name", line, "labels",
						end ? labels : "", "value", strtod(value, NULL)));
	}
	buf_done(&b);
	return list;
}

/* Parses lines as in agent.ini: "# help", "key = value", and "#key = value" for a default. */
static json_t *list_settings(struct asking *a)
{
	json_t *list = json_array();
	char *text = NULL, section[64] = "", help[256] = "";
	size_t n;
	FILE *f = open_memstream(&text, &n);

	if (!f)
		return list;
	int rc = agent_conf_write(f, a->service->conf, NULL);
	fclose(f);
	char *rest = text, *line;
	while (rc == 0 && (line = strsep(&rest, "\n"))) {
		char *is = strstr(line, " = ");
		if (sscanf(line, "[%63[^]]", section) == 1)
			continue;
		if (strncmp(line, "# ", 2) == 0) {
			snprintf(help, sizeof help, "%s", line + 2);
		} else if (is && !strchr(section, ' ')) {
			*is = 0;
			json_array_append_new(
				list, json_pack("{s:s,s:s,s:s,s:b,s:s}", "section", section, "name",
						line + (line[0] == '#'), "value", is + 3,
						"is_default", line[0] == '#', "help", help));
		}
	}
	free(text);
	return list;
}

/* Long-running work: snapshots that are being sent to members. */
static json_t *list_jobs(struct asking *a)
{
	json_t *list = json_array();

	for (uint32_t g = 0; g < a->service->groups_n; g++) {
		struct core_view v;
		service_view(a->service, g, &v);
		for (unsigned i = 0; i < v.members_n && v.role == RAFT_LEADER; i++) {
			if (v.snapshot[i])
				json_array_append_new(
					list, json_pack("{s:s,s:i,s:i,s:I}", "kind", "snapshot",
							"group_id", (int)g, "node_id",
							(int)v.members[i], "entries_to_go",
							(json_int_t)(v.last_index - v.match[i])));
		}
	}
	return list;
}

/* Admins see all rows; other users see their own, and which nodes are missing. */
static json_t *visible(const struct asking *a, const json_t *all)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < json_array_size(all); i++) {
		json_t *o = json_array_get(all, i);
		const char *user = json_string_value(json_object_get(o, "account"));
		if (a->who->admin || json_object_get(o, "error") ||
		    (user && strcmp(user, a->who->user) == 0))
			json_array_append(rows, o);
	}
	return rows;
}

static json_t *list_sessions(struct asking *a)
{
	json_t *all = sessions_json(a->service->sessions), *rows = visible(a, all);

	json_decref(all);
	return rows;
}

static json_t *list_transactions(struct asking *a)
{
	return visible(a, json_object_get(a->who->activity, "transactions"));
}

static json_t *list_lock_waits(struct asking *a)
{
	return visible(a, json_object_get(a->who->activity, "lock_waits"));
}

static json_t *list_statements(struct asking *a)
{
	return visible(a, json_object_get(a->who->activity, "statements"));
}

static json_t *list_logs(struct asking *a)
{
	return a->who->admin ? log_tail_json(a->service->log_tail) : json_array();
}

static json_t *list_policies(struct asking *a)
{
	return conflict_requests_list_policies(a->service, a->who);
}

static json_t *list_events(struct asking *a)
{
	return scheduled_events_list(a->service, a->who);
}

/* --- as SQL --- */

#define COLUMNS_MAX 32

static const struct {
	const char *name;
	const char *columns; /* also the objects' keys, in this order */
	json_t *(*list)(struct asking *a);
} tables[] = {
	{"namespaces",
	 "id INTEGER,name TEXT,group_id INTEGER,leader_id INTEGER,options TEXT,access "
	 "TEXT,keep_log_after INTEGER",
	 list_namespaces},
	{"tables", "namespace TEXT,name TEXT,type TEXT,sql TEXT", list_tables},
	{"users",
	 "name TEXT,role TEXT,has_key INTEGER,has_password INTEGER,grants TEXT,host TEXT,"
	 "has_second_password INTEGER",
	 list_users},
	{"cluster_groups",
	 "group_id INTEGER,name TEXT,role TEXT,leader_id INTEGER,term INTEGER,first_index INTEGER,"
	 "last_index INTEGER,synced INTEGER,committed INTEGER,applied INTEGER,snapshot_index "
	 "INTEGER,lag_entries INTEGER,lag_ms REAL,pinned_id INTEGER",
	 list_groups},
	{"cluster",
	 "id INTEGER,name TEXT,role TEXT,state TEXT,leads INTEGER,peer TEXT,rpc TEXT,answered "
	 "INTEGER,priority INTEGER,zone TEXT",
	 list_cluster},
	{"stats", "name TEXT,labels TEXT,value REAL", list_stats},
	{"settings", "section TEXT,name TEXT,value TEXT,is_default INTEGER,help TEXT",
	 list_settings},
	{"jobs", "kind TEXT,group_id INTEGER,node_id INTEGER,entries_to_go INTEGER", list_jobs},
	{"sessions",
	 "id INTEGER,protocol TEXT,user TEXT,host TEXT,seconds REAL,statements INTEGER,statement "
	 "TEXT,running_ms INTEGER",
	 list_sessions},
	{"transactions",
	 "id INTEGER,node TEXT,session INTEGER,connection_id INTEGER,protocol TEXT,user TEXT,"
	 "host TEXT,namespace TEXT,isolation TEXT,read_only INTEGER,state TEXT,age_ms INTEGER,"
	 "rows_locked INTEGER,rows_changed INTEGER,statement TEXT,error TEXT,progress TEXT",
	 list_transactions},
	{"lock_waits",
	 "waiter INTEGER,blocker INTEGER,waiting_ms INTEGER,namespace TEXT,table_name TEXT,"
	 "object TEXT,mode TEXT,blocker_mode TEXT,node TEXT,error TEXT",
	 list_lock_waits},
	{"statements",
	 "id INTEGER,user TEXT,namespace TEXT,protocol TEXT,statement TEXT,calls INTEGER,total_ms "
	 "REAL,mean_ms REAL,p99_ms REAL,max_ms REAL,rows INTEGER,errors INTEGER,lock_wait_ms "
	 "REAL,node TEXT,error TEXT,rows_examined INTEGER,examined_per_row INTEGER",
	 list_statements},
	{"conflict_policies", "namespace TEXT,table_name TEXT,column_name TEXT,policy TEXT",
	 list_policies},
	{"scheduled_events",
	 "namespace TEXT,name TEXT,definer TEXT,state TEXT,node TEXT,occurrence TEXT,"
	 "started TEXT,finished TEXT,errno INTEGER,error TEXT,runs INTEGER,failures INTEGER",
	 list_events},
	{"server_logs", "time TEXT,level TEXT,part TEXT,text TEXT", list_logs},
	{"replicas", "id INTEGER,name TEXT,filtered INTEGER,lag_entries INTEGER,sent_bytes INTEGER",
	 list_replicas},
};

static void bind_json(sqlite3_stmt *st, int at, const json_t *v)
{
	if (json_is_integer(v))
		sqlite3_bind_int64(st, at, json_integer_value(v));
	else if (json_is_real(v))
		sqlite3_bind_double(st, at, json_real_value(v));
	else if (json_is_boolean(v))
		sqlite3_bind_int(st, at, json_is_true(v));
	else if (json_is_string(v))
		sqlite3_bind_text(st, at, json_string_value(v), (int)json_string_length(v),
				  SQLITE_TRANSIENT);
	else
		sqlite3_bind_null(st, at);
}

static int fill(sqlite3 *db, const char *name, const char *columns, const json_t *list)
{
	char sql[800], keys[400], *rest = keys, *column;
	const char *key[COLUMNS_MAX];
	sqlite3_stmt *st = NULL;
	int n = 0;

	snprintf(sql, sizeof sql, "CREATE TABLE system.%s(%s)", name, columns);
	snprintf(keys, sizeof keys, "%s", columns);
	while ((column = strsep(&rest, ",")) && n < COLUMNS_MAX) {
		column[strcspn(column, " ")] = 0;
		key[n++] = column;
	}
	int rc = sqlite3_exec(db, sql, NULL, NULL, NULL);
	size_t at = (size_t)snprintf(sql, sizeof sql, "INSERT INTO system.%s VALUES(?", name);
	for (int k = 1; k < n; k++)
		at += (size_t)snprintf(sql + at, sizeof sql - at, ",?");
	snprintf(sql + at, sizeof sql - at, ")");
	if (rc == SQLITE_OK)
		rc = sqlite3_prepare_v2(db, sql, -1, &st, NULL);
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *o = json_array_get(list, i);
		for (int k = 0; k < n && st; k++)
			bind_json(st, k + 1, json_object_get(o, key[k]));
		if (st && sqlite3_step(st) == SQLITE_DONE)
			sqlite3_reset(st);
	}
	sqlite3_finalize(st);
	return rc;
}

bool system_names(struct slice sql, const char *table)
{
	char name[32];
	size_t at = 0;
	bool from = false;

	for (struct token t, before = {0}; (t = token_next(sql, &at)).kind != TOKEN_END;
	     before = t) {
		if (from && token_name(t, token_is_char(before, '.'), name, sizeof name) &&
		    strcasecmp(name, table) == 0)
			return true;
		from |= token_is_word(t, "from") || token_is_word(t, "in");
	}
	return false;
}

/* Fills only tables that the statement may name: some are expensive. */
static int fill_tables(sqlite3 *db, struct asking *a, struct slice sql)
{
	int rc = sqlite3_exec(db, "ATTACH ':memory:' AS system", NULL, NULL, NULL);
	bool sizes = system_names(sql, "table_sizes");

	for (size_t i = 0; i < sizeof tables / sizeof tables[0] && rc == SQLITE_OK; i++) {
		if (!system_names(sql, tables[i].name) &&
		    !(sizes && tables[i].list == list_namespaces))
			continue;
		json_t *list = tables[i].list(a);
		a->unread = list ? NULL : tables[i].name;
		rc = list ? fill(db, tables[i].name, tables[i].columns, list) : SQLITE_IOERR;
		json_decref(list);
	}
	if (rc == SQLITE_OK && system_names(sql, "conflicts"))
		rc = conflict_table_define(db, a->service, a->who);
	return rc == SQLITE_OK && sizes ? table_sizes_define(db, a->service, a->who) : rc;
}

bool system_needs_activity(struct slice sql)
{
	return system_names(sql, "transactions") || system_names(sql, "lock_waits") ||
	       system_names(sql, "statements");
}

static int only_read(void *ctx, int action, const char *a, const char *b, const char *c,
		     const char *d)
{
	(void)ctx, (void)a, (void)b, (void)c, (void)d;
	return action == SQLITE_SELECT || action == SQLITE_READ || action == SQLITE_FUNCTION ||
			       action == SQLITE_RECURSIVE
		       ? SQLITE_OK
		       : SQLITE_DENY;
}

static int is_late(void *ctx)
{
	return clock_mono_ms() > ((struct asking *)ctx)->until_ms || !allowance_spend(0);
}

static int bind(sqlite3_stmt *st, const struct sql_statement *s)
{
	struct rd params = s->params;
	int rc = SQLITE_OK;

	for (uint32_t i = 0; i < s->params_n && rc == SQLITE_OK; i++) {
		struct value v = value_get(&params);
		rc = connection_bind(st, (int)i + 1, &v);
	}
	return rc;
}

static int put_rows(sqlite3_stmt *st, uint64_t rows_max, struct store_request *r)
{
	struct sql_rows_writer w;
	int columns = sqlite3_column_count(st), rc;
	uint64_t n = 0;

	sql_rows_begin(&w, &r->results, (uint32_t)columns);
	for (int i = 0; i < columns; i++)
		sql_rows_column(&w, sqlite3_column_name(st, i), sqlite3_column_decltype(st, i));
	while ((rc = sqlite3_step(st)) == SQLITE_ROW && n < rows_max) {
		for (int i = 0; i < columns; i++) {
			struct value v = value_of_column(st, i);
			value_put(&r->results, &v);
		}
		n++;
	}
	sql_rows_end(&w, n, rc == SQLITE_ROW);
	r->results_n = 1;
	return rc == SQLITE_ROW ? SQLITE_DONE : rc;
}

void system_select(struct service *svc, const struct system_asker *who,
		   const struct sql_statement *s, struct store_request *r)
{
	struct asking a = {
		.service = svc, .who = who, .until_ms = clock_mono_ms() + svc->conf->statement_ms};
	sqlite3 *db = NULL;
	sqlite3_stmt *st = NULL;
	int rc = sqlite3_open(":memory:", &db);

	if (rc == SQLITE_OK)
		rc = fill_tables(db, &a, s->text);
	struct connection c = {.db = db, .statement_ms_max = db ? svc->conf->statement_ms : 0};
	struct meter meter;
	meter_begin(&meter, &c);
	if (rc == SQLITE_OK) {
		sqlite3_set_authorizer(db, only_read, NULL);
		sqlite3_progress_handler(db, CHECK_OPS, is_late, &a);
		rc = sqlite3_prepare_v2(db, (const char *)s->text.p, (int)s->text.n, &st, NULL);
	}
	if (rc == SQLITE_OK)
		rc = bind(st, s);
	if (rc == SQLITE_OK)
		rc = put_rows(st, sql_rows_max(r->sql, svc->conf->rows), r);
	if (a.unread)
		r->status =
			err_set(&r->err, ERR_IO, "cannot read system.%s on this node", a.unread);
	else if (rc != SQLITE_OK && rc != SQLITE_DONE)
		r->status = errors_take(db, ERR_SQL, &r->err);
	r->status = meter_end(&meter, r->status, &r->err);
	sqlite3_finalize(st);
	sqlite3_close(db);
}
