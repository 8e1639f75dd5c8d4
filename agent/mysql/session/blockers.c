#include "agent/mysql/session/blockers.h"

#include "agent/mysql/session/access.h"
#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/session.h"

#include <stdio.h>

static void ask(struct mysql_session *s, struct slice sql,
		void (*then)(struct mysql_session *s, const struct sql_answer *a))
{
	const char *other = access_privileges(s, "main") ? NULL : access_database(s, 0);

	prerequisite_send(s, &(struct prerequisite_request){
				     .database = other ? other : "main", .sql = sql, .then = then});
}

/* Empty if there is none. */
static struct slice first_text(const struct sql_answer *a)
{
	struct sql_result r;

	if (a->status || !sql_first_rows(a, &r) || !r.rows_n)
		return slice_str("");
	struct value v = value_get(&r.values);
	return v.type == VALUE_TEXT ? v.s : slice_str("");
}

void blockers_listed(struct mysql_session *s, const struct sql_answer *a)
{
	struct query_run *run = &s->run;

	if (a->status) {
		answer_fail(s, a);
	} else if (!results_keep(&run->results, run->d.tree->at, &(struct my_type){0},
				 value_text(first_text(a)))) {
		query_fail(s, ERR_NOMEM, "out of memory for a table of information_schema");
	} else {
		run->at.p = run->at.end - run->left;
		run->again = run->repeats = true;
	}
}

void blockers_list(struct mysql_session *s, struct slice query)
{
	ask(s, query, blockers_listed);
}

static void named(struct mysql_session *s, const struct sql_answer *a)
{
	struct slice who = first_text(a);
	struct err e;

	err_set(&e, ERR_LOCKED, "%s%.*s", s->aborted.text, (int)who.n, (const char *)who.p);
	query_fail_err(s, &e);
}

void blockers_fail(struct mysql_session *s, const struct err *e)
{
	char sql[256];

	s->aborted = *e;
	if (s->run.limit_ms && s->run.wait_ms == s->run.limit_ms)
		s->aborted.detail =
			(struct err_detail){.reason = REASON_TIME_LIMIT, .id = s->run.limit_ms};
	if (s->aborted.detail.reason != REASON_BLOCKED ||
	    (s->run.flags & SQL_WAITS && s->run.wait_ms == 0)) {
		query_fail_err(s, &s->aborted);
		return;
	}
	snprintf(sql, sizeof sql,
		 "SELECT ' of user ' || quote(user) || "
		 "' (' || ifnull('session ' || session, protocol) || ' on ' || node || ')' "
		 "FROM system.transactions WHERE user NOTNULL AND id = %llu",
		 (unsigned long long)e->detail.id);
	ask(s, slice_str(sql), named);
}
