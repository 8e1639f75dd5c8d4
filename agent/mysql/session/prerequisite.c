#include "agent/mysql/session/prerequisite.h"

#include "agent/mysql/session/session.h"
#include "agent/mysql/session/submit.h"

#include <stdio.h>
#include <string.h>

void prerequisite_done(struct prerequisite *t)
{
	if (t->then)
		plan_done(&t->d);
	t->then = NULL;
}

void prerequisite_send(struct mysql_session *s, const struct prerequisite_request *r)
{
	struct prerequisite *t = &s->prerequisite;
	struct query_run *run = &s->run;

	prerequisite_done(t);
	t->then = r->then;
	t->linearizable = r->linearizable;
	t->d = run->d;
	t->purpose = (int)run->purpose;
	memcpy(t->database, run->database, sizeof t->database);

	plan_init(&run->d);
	run->d.authorized = true;
	if (r->sql.n)
		plan_add(&run->d, r->sql);
	run->d.values = r->param;
	run->d.params_of[0] = r->param != NULL;
	run->d.changes_schema = r->locks;
	run->d.tables.any = true;
	if (r->savepoint)
		run->d.kind = PLAN_SAVEPOINT;
	if (r->locks) {
		run->d.kind = PLAN_WRITE;
		run->d.temporary = TEMPORARY_LOCKED;
	}
	snprintf(run->database, sizeof run->database, "%s", r->database);
	run->purpose = FOR_PREREQUISITE;
	run->step = r->step;
	run->snapshot_client = r->client;
	submit_query(s, r->locks ? SQL_DEFINE : r->flags);
	if (r->as_admin)
		run->local.role = LINK_ROLE_ADMIN;
}

void prerequisite_answered(struct mysql_session *s, const struct sql_answer *a)
{
	struct prerequisite *t = &s->prerequisite;
	struct query_run *run = &s->run;
	void (*then)(struct mysql_session *, const struct sql_answer *) = t->then;

	plan_done(&run->d);
	run->d = t->d;
	run->purpose = (enum purpose)t->purpose;
	run->step = SQL_STEP_NONE;
	memcpy(run->database, t->database, sizeof run->database);
	t->then = NULL;
	then(s, a);
}
