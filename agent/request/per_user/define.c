#include "agent/request/per_user/define.h"

#include "agent/request/base/service.h"
#include "agent/request/per_user/reconcile.h"
#include "common/clock.h"

#include <stdlib.h>

struct define {
	struct job *job;
	struct namespace_list_row parent;
	bool creates;
	struct local_request request;
	struct buf body, answer;
};

static void define_free(struct define *d)
{
	buf_done(&d->body);
	buf_done(&d->answer);
	free(d);
}

static void fail(struct define *d, const struct err *e)
{
	service_hooks.fail_finally(d->job, e);
	define_free(d);
}

static void reconcile(struct define *d, void (*done)(void *ctx, const struct reconciled *result))
{
	reconcile_shards(d->job->service, d->parent.name, 1,
			 d->parent.options.of[OPTION_USER_SHARDS], d->job->deadline_ms, done, d);
}

static void followed(void *ctx, const struct reconciled *result)
{
	struct define *d = ctx;
	struct err e;

	if (result->err.code || !buf_ok(&d->answer)) {
		err_set(&e, ERR_UNKNOWN_OUTCOME,
			"the schema change is committed, and will reach all user shards without "
			"further action, but has not yet: %.300s",
			result->err.code ? result->err.text : "no memory for the response");
		fail(d, &e);
		return;
	}
	job_reply(d->job, buf_slice(&d->answer));
	define_free(d);
}

static void execute(void *ctx, const struct reconciled *result);

static void executed(void *ctx, int status, struct slice body)
{
	struct define *d = ctx;
	struct sql_answer a;
	struct err e;

	if (status || !sql_answer_decode(body, &a)) {
		err_set(&e, status ? status : ERR_UNKNOWN_OUTCOME, "%.*s", status ? (int)body.n : 0,
			(const char *)body.p);
		fail(d, &e);
	} else if (a.status == ERR_OUTDATED && !(d->job->sql.flags & SQL_SCHEMA)) {
		reconcile(d, execute); /* until the deadline */
	} else if (a.status) {
		job_reply(d->job, body);
		define_free(d);
	} else {
		buf_append(&d->answer, body.p, body.n);
		reconcile(d, followed);
	}
}

/* Sends the request again, with the same user and identity, so that its answer comes back here. */
static void execute(void *ctx, const struct reconciled *result)
{
	struct define *d = ctx;
	struct job *job = d->job;
	struct sql_request head = job->sql;
	uint64_t now_ms = clock_mono_ms();
	struct sql_writer w;
	struct err e = result->err;

	head.flags &= ~(SQL_STREAM | SQL_STREAM_EARLY);
	if (d->creates && (!(head.flags & SQL_SCHEMA) || result->parent_index < head.schema)) {
		head.flags |= SQL_SCHEMA;
		head.schema = result->parent_index;
	}
	buf_clear(&d->body);
	sql_request_begin(&w, &d->body, &head, head.statements_n);
	buf_append(&d->body, head.statements.p, head.statements.n);
	if (!e.code && !buf_ok(&d->body))
		err_set(&e, ERR_NOMEM, "no memory for the request");
	if (e.code) {
		fail(d, &e);
		return;
	}
	d->request = job->local
			     ? *job->local
			     : (struct local_request){.user = job_user(job), .role = job_role(job)};
	d->request.body = buf_slice(&d->body);
	d->request.timeout_ms =
		now_ms < job->deadline_ms ? (uint32_t)(job->deadline_ms - now_ms) : 1;
	d->request.here = NULL;
	d->request.own_tables = d->request.defines_shards = true;
	d->request.done = executed;
	d->request.ctx = d;
	local_sql(job->service, &d->request);
}

void user_shards_define(struct job *job, const struct namespace_list_row *parent, bool creates)
{
	struct define *d = job->sql.step == SQL_STEP_NONE ? malloc(sizeof *d) : NULL;

	if (job->sql.step != SQL_STEP_NONE) {
		job_fail_finally(job, ERR_SQL,
				 "with user shards, a per-user table cannot be defined in an "
				 "interactive transaction; commit first");
		return;
	}
	if (!d) {
		job_fail_finally(job, ERR_NOMEM, "no memory for the request");
		return;
	}
	*d = (struct define){.job = job, .parent = *parent, .creates = creates};
	buf_init(&d->body, SQL_REQUEST_BYTES_MAX);
	buf_init(&d->answer, SQL_ANSWER_BYTES_MAX);
	job_takes_long(job);
	job_works(job, true);
	if (creates)
		reconcile(d, execute);
	else
		execute(d, &(struct reconciled){0});
}
