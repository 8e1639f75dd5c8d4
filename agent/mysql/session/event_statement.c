#include "agent/mysql/session/event_statement.h"

#include "agent/mysql/session/access.h"
#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/blockers.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/transaction.h"
#include "agent/planner/ddl/event.h"
#include "agent/request/admin/event_rows.h"
#include "common/json.h"

#include <stdlib.h>

static void send_request(struct mysql_session *s, const char *sql, json_t *take_param,
			 void (*then)(struct mysql_session *s, const struct sql_answer *a))
{
	char *text = json_dumps(take_param, JSON_COMPACT);
	struct value param = value_text(slice_str(text ? text : ""));

	prerequisite_send(s, &(struct prerequisite_request){.database = "main",
							    .sql = slice_str(sql),
							    .param = &param,
							    .as_admin = true,
							    .then = then});
	free(text);
	json_decref(take_param);
}

static json_t *change_of(const struct mysql_session *s, json_t *take_set)
{
	return json_pack("{s:s,s:o,s:o}", "database", s->run.database, "id",
			 json_text(s->run.d.event->event.id), "set", take_set);
}

static void warn(struct mysql_session *s, unsigned number, const char *text)
{
	warnings_add(&s->warnings, WARNING_WARNING, number, slice_str(text));
}

static void approved(struct mysql_session *s, const struct sql_answer *a)
{
	if (a->status)
		answer_fail(s, a);
	else if (!event_rows_result(a).n)
		query_refuse(s, 1538, "HY000",
			     "Failed to store the event: its database was dropped, or the cluster "
			     "has reached its limit of " EVENT_ROWS_MAX " events");
	else
		query_run_sql(s);
}

void event_statement_begin(struct mysql_session *s)
{
	const struct event_change *change = s->run.d.event;
	const char *definer = change->event.attributes.definer;

	if (!change->approves[0] || transaction_forbids(s)) {
		query_run_sql(s);
		return;
	}
	bool exists = access_has_account(s, definer),
	     enabled = change->event.status == EVENT_ENABLED;
	bool anonymous = !exists && access_role(s) == LINK_ROLE_ADMIN &&
			 (strcmp(definer, s->account) == 0 ||
			  (s->variables.replicates && access_definer_is_valid(s, definer)));
	if (enabled && !exists && !anonymous)
		warn(s, 1449,
		     "The event's definer has no account, so its runs will fail; create the "
		     "account, or use ALTER DEFINER = account EVENT name ENABLE");
	if (enabled && s->shared->service->executors->events.off)
		warn(s, 1105, "The event will not run until an admin sets event_scheduler = ON");
	json_t *set =
		json_pack("{s:o,s:o,s:{s:b}}", "name", json_text(change->event.name), "definer",
			  json_text(slice_str(definer)), "versions", change->approves, anonymous);
	send_request(s, "CLUSTER EVENT APPROVE", change_of(s, set), approved);
}

static void revoked(struct mysql_session *s, const struct sql_answer *a)
{
	if (a->status)
		warn(s, 1105,
		     "The event was changed, but its old definition may still start until the "
		     "scheduler has seen that");
	query_succeed(s, 0, 0);
}

void event_statement_end(struct mysql_session *s)
{
	const char *version = s->run.d.event->revokes;

	if (version[0])
		send_request(s, "CLUSTER EVENT UPDATE",
			     change_of(s, json_pack("{s:{s:n}}", "versions", version)), revoked);
	else
		query_succeed(s, 0, 0);
}

void event_statement_states(struct mysql_session *s)
{
	send_request(s, "CLUSTER EVENT TIMES", json_object(), blockers_listed);
}

static void switched(struct mysql_session *s, const struct sql_answer *a)
{
	session_follow_settings(s);
	if (a->status)
		answer_fail(s, a);
	else
		query_succeed(s, 0, 0);
}

void event_statement_switch(struct mysql_session *s, struct value value)
{
	static const struct setting setting = {"event_scheduler", "ON", SETTING_SWITCH, NULL};
	struct buf text;
	struct err e;

	buf_init(&text, VARIABLE_BYTES_MAX);
	int rc = setting_take(&setting, &value, &text, &e);
	json_int_t since_s =
		slice_is(buf_slice(&text), "ON") ? (json_int_t)(clock_wall_us() / 1000000) : -1;
	buf_done(&text);
	if (rc < 0)
		query_fail_err(s, &e);
	else
		send_request(s, "CLUSTER EVENT SWITCH", json_pack("{s:I}", "since", since_s),
			     switched);
}
