#include "agent/mysql/session/persist.h"

#include "agent/mysql/session/access.h"
#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/replayable.h"
#include "agent/mysql/session/session.h"
#include "agent/planner/context/persisted.h"

#include <stdlib.h>

static void send_request(struct mysql_session *s, const char *sql, struct value param,
			 void (*then)(struct mysql_session *s, const struct sql_answer *a))
{
	prerequisite_send(s, &(struct prerequisite_request){.database = "main",
							    .sql = slice_str(sql),
							    .param = &param,
							    .as_admin = true,
							    .then = then});
}

static void send_changes(struct mysql_session *s, const char *sql, const json_t *changes,
			 void (*then)(struct mysql_session *s, const struct sql_answer *a))
{
	if (s->failover && replayable_refuses_effect(s))
		return;
	char *text = json_dumps(changes, JSON_COMPACT);

	send_request(s, sql, value_text(slice_str(text ? text : "")), then);
	free(text);
}

static void warn_unconfirmed(struct mysql_session *s, struct slice node, struct slice why)
{
	char text[ERR_TEXT_MAX + 2 * LINK_NAME_MAX];

	snprintf(text, sizeof text, "The change is stored, but not yet confirmed by %.*s: %.*s",
		 (int)node.n, (const char *)node.p, (int)why.n, (const char *)why.p);
	warnings_add(&s->warnings, WARNING_WARNING, 1105, slice_str(text));
}

static void spread(struct mysql_session *s, const struct sql_answer *a)
{
	struct sql_result r;
	struct err e;

	if (sql_answer_error(a, &e))
		warn_unconfirmed(s, slice_str("the other nodes"), slice_str(e.text));
	else if (sql_first_result(a, &r))
		for (uint64_t i = 0; i < r.rows_n; i++) {
			struct slice node = value_get(&r.values).s;
			warn_unconfirmed(s, node, value_get(&r.values).s);
		}
	session_follow_settings(s);
	s->run.persist.then(s, NULL);
}

static void written(struct mysql_session *s, const struct sql_answer *a)
{
	struct err e;

	if (sql_answer_error(a, &e))
		s->run.persist.then(s, &e);
	else
		send_request(s, "CLUSTER VARIABLES AWAIT", value_int((int64_t)a->index), spread);
}

void persist_store(struct mysql_session *s, const json_t *changes, persist_then *then)
{
	s->run.persist.then = then;
	send_changes(s, "CLUSTER VARIABLES SET", changes, written);
}

/* --- RESET PERSIST --- */

static void end_reset(struct mysql_session *s, const struct err *failure)
{
	if (failure)
		query_fail_err(s, failure);
	else
		query_succeed(s, 0, 0);
}

static void report_missing(struct mysql_session *s, const struct ast *x)
{
	struct err e;

	my_refuse(&e, 3615, "HY000", "Variable %.*s does not exist in persisted config file",
		  (int)(x->text.n < 64 ? x->text.n : 64), (const char *)x->text.p);
	if (x->flags & AST_F_IF_EXISTS)
		warnings_add(&s->warnings, WARNING_WARNING, 3615, slice_str(e.text));
	end_reset(s, x->flags & AST_F_IF_EXISTS ? NULL : &e);
}

static void removed(struct mysql_session *s, const struct sql_answer *a)
{
	const struct ast *x = s->run.d.tree;
	struct sql_result r;

	/* Resetting all variables leaves event_scheduler off, since it may have been turned off for
	 * a restore or an import. */
	if (!a->status && !x->text.n && !s->variables.defaults.event_scheduler)
		warnings_add(&s->warnings, WARNING_WARNING, 1105,
			     slice_str("event_scheduler stays OFF; change it with SET GLOBAL"));
	if (!a->status && x->text.n && sql_first_result(a, &r) && r.changes == 0)
		report_missing(s, x);
	else
		written(s, a);
}

void persist_reset(struct mysql_session *s, const struct ast *statement)
{
	struct value none = value_null();
	json_t *names = json_object();
	struct err e;

	warnings_clear(&s->warnings);
	s->run.persist.then = end_reset;
	if (access_role(s) != LINK_ROLE_ADMIN)
		query_refuse(s, 1227, "42000",
			     "Access denied; you need (at least one of) the SUPER privilege(s) for "
			     "this operation");
	else if (!statement->text.n || persisted_add(names, false, statement->text, &none, &e) == 0)
		send_changes(s, "CLUSTER VARIABLES RESET", names, removed);
	else if (slice_is(statement->text, "event_scheduler"))
		query_fail_err(s, &e);
	else
		report_missing(s, statement);
	json_decref(names);
}
