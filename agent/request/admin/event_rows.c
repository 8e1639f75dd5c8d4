#include "agent/request/admin/event_rows.h"

#include "agent/sql/command.h"

#define NAME                                                                                  \
	"(SELECT 'event:' || id || ':' || (?1 ->> 'id') FROM namespaces WHERE name = ?1 ->> " \
	"'database')"
#define PATCHED(value) "json_patch(" value ", ?1 -> 'set')"
#define UPDATE                                                                        \
	"UPDATE secrets SET value = " PATCHED(                                        \
		"value") " WHERE name = " NAME                                        \
			 " AND NOT EXISTS(SELECT 1 FROM json_each(?1, '$.expect') e " \
			 "WHERE json_extract(secrets.value, '$.' || e.key) IS NOT e.value)"
#define INSERT                                                                  \
	"INSERT OR IGNORE INTO secrets(name, value) SELECT " NAME               \
	" AS new, '{\"runs\":0,\"failures\":0}' "                               \
	"WHERE new NOTNULL AND (SELECT count(*) FROM secrets WHERE " EVENT_ROWS \
	") < " EVENT_ROWS_MAX
#define DELETE_UNUSED                            \
	"DELETE FROM secrets WHERE name = " NAME \
	" AND value -> 'versions' = '{}' AND value ->> 'state' IS NOT 'running'"
#define SELECT "SELECT value FROM secrets WHERE name = " NAME
#define LIST "SELECT json_object('since', " EVENTS_SINCE ", 'rows', json((" EVENT_ROWS_SELECT ")))"
#define TIMES                                                                               \
	"SELECT json_group_object(lower(n.name) || substr(secrets.name, -17), "             \
	"json_object('started', value ->> 'started', 'completed', value ->> 'completed')) " \
	"FROM " EVENT_ROWS_JOINED " AND n.name NOTNULL"
#define FORGET                                                          \
	"DELETE FROM secrets WHERE " EVENT_ROWS " AND " EVENT_NAMESPACE \
	" NOT IN (SELECT id FROM namespaces WHERE name IS NOT ?1 ->> 'database')"
#define SWITCH \
	EVENTS_SET_SINCE "?1 ->> 'since' WHERE (?1 ->> 'since' < 0) <> (" EVENTS_SINCE " < 0)"

static const char *const statements[][4] = {
	[EVENTS_LIST] = {LIST},
	[EVENTS_TIMES] = {TIMES},
	[EVENTS_APPROVE] = {INSERT, UPDATE, SELECT},
	[EVENTS_CLAIM] = {UPDATE " AND " EVENTS_SINCE " >= 0", SELECT},
	[EVENTS_UPDATE] = {UPDATE, DELETE_UNUSED, SELECT},
	[EVENTS_FORGET] = {"SELECT 'null'", FORGET},
	[EVENTS_SWITCH] = {SWITCH},
};

void event_rows_work(struct job *take_job)
{
	struct job *job = take_job;
	struct sql_statement s = sql_first_statement(&job->sql);
	struct value param = s.params_n == 1 ? value_get(&s.params) : value_null();
	struct core_view v;
	struct err e;

	if (service_await_feature(job, FEATURE_APPLICATIONS, "events", &e)) {
		job_fail_err(job, &e);
		return;
	}
	service_view(job->service, META_GROUP, &v);
	if (v.role != RAFT_LEADER) {
		job_fail_not_leader(job);
	} else if (param.type != VALUE_TEXT) {
		job_fail(job, ERR_INVALID, "CLUSTER EVENT takes one string as its parameter");
	} else {
		for (const char *const *sql = statements[job->command->event]; *sql; sql++)
			job_add(job, *sql, &param);
		service_write_meta(job, 0);
	}
}

struct slice event_rows_result(const struct sql_answer *a)
{
	struct sql_result_cursor cursor;
	struct sql_result r;

	sql_result_cursor_init(&cursor, a);
	while (sql_result_next(&cursor, &r) == 1)
		if (r.kind == SQL_ROWS && r.rows_n)
			return value_get(&r.values).s;
	return slice_str("");
}
