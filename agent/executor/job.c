#include "agent/executor/job.h"

#include "agent/store/transaction/offload.h"
#include "common/clock.h"
#include "common/invariant.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

struct job *job_new(const struct job_ports *ports, struct service *svc, struct rpc_call *call,
		    enum job_kind kind, uint64_t default_ms, uint64_t answer_bytes_max)
{
	struct job *job = calloc(1, sizeof *job);
	int64_t left_ms = call ? rpc_call_left_ms(call) : 0;

	if (!job)
		return NULL;
	job->ports = ports;
	job->service = svc;
	job->call = call;
	job->kind = kind;
	job->arrived_us = clock_mono_us();
	job->deadline_ms = job->arrived_us / 1000 + (left_ms > 0 ? (uint64_t)left_ms : default_ms);
	job->read.deadline_ms = job->deadline_ms;
	buf_init(&job->own, SQL_REQUEST_BYTES_MAX);
	buf_init(&job->table_grants, SQL_REQUEST_BYTES_MAX);
	job->writer.b = &job->own;
	buf_init(&job->request.results, answer_bytes_max);
	job->request.sql = &job->sql;
	job->request.owner = job;
	job->request.offset = -1;
	job->request.stop = call ? rpc_call_ended(call) : NULL;
	job->request.sender = call ? rpc_call_presence(call) : NULL;
	job->request.queues = true;
	return job;
}

void job_add(struct job *job, const char *sql, const struct value *params)
{
	uint32_t n = 0;

	for (const char *p = sql; (p = strchr(p, '?')); p++) {
		uint32_t number = (uint32_t)strtoul(p + 1, NULL, 10);
		n = number > n ? number : n;
	}
	if (job->writer.n == 0)
		buf_clear(&job->own);
	sql_request_add(&job->writer, slice_str(sql), params, n);
}

bool job_rewrite(struct job *job)
{
	job->sql.statements = buf_slice(&job->own);
	job->sql.statements_n = job->writer.n;
	job->writer.n = 0;
	if (buf_ok(&job->own))
		return true;
	job_fail(job, ERR_NOMEM, "no memory for the request");
	return false;
}

void job_restart(struct job *job)
{
	struct store_request *r = &job->request;

	buf_done(&r->script);
	buf_done(&r->ids);
	store_offload_leave(r);
	buf_clear(&r->results);
	*r = (struct store_request){.sql = r->sql,
				    .owner = job,
				    .user = r->user,
				    .stop = r->stop,
				    .sender = r->sender,
				    .queues = true,
				    .offset = -1,
				    .results = r->results};
	job->index = 0;
	job->next = JOB_TO_POOL;
}

void job_watch(struct job *job, void (*on_end)(void *watcher), void *watcher)
{
	if (job->on_end)
		job->on_end(job->watcher);
	job->on_end = on_end;
	job->watcher = watcher;
}

void job_free(struct job *job)
{
	assert(!job->request.waiter);
	job_watch(job, NULL, NULL);
	presence_hold(&job->watched, NULL);
	buf_done(&job->request.script);
	buf_done(&job->request.ids);
	store_offload_leave(&job->request);
	free(job->member);
	free(job->command);
	buf_done(&job->own);
	buf_done(&job->restated);
	buf_done(&job->table_grants);
	buf_done(&job->per_user.body);
	buf_done(&job->request.results);
	free(job);
}

void job_watch_sender(struct job *job)
{
	presence_hold(&job->watched, job->request.sender);
}

void job_works(struct job *job, bool works)
{
	if (job->call)
		rpc_call_works(job->call, works);
}

uint64_t job_age_us(const struct job *job)
{
	return clock_mono_us() - job->arrived_us + (uint64_t)job->age_ms * 1000;
}

void job_takes_long(struct job *job)
{
	uint64_t until_ms = job->arrived_us / 1000 + job->sql.timeout_ms;

	if (job->call && until_ms > job->deadline_ms)
		job->deadline_ms = job->read.deadline_ms = until_ms;
}

void job_fail(struct job *job, int status, const char *fmt, ...)
{
	struct err e;
	va_list ap;

	va_start(ap, fmt);
	err_vset(&e, status, fmt, ap);
	va_end(ap);
	job->ports->fail(job, &e);
}

void job_fail_err(struct job *job, const struct err *e)
{
	job->ports->fail(job, e);
}

void job_fail_not_leader(struct job *job)
{
	job->ports->fail_not_leader(job);
}

void job_reply_sql(struct job *job, uint64_t index)
{
	job->ports->reply_sql(job, index);
}

void job_reply(struct job *job, struct slice body)
{
	job->ports->reply(job, body);
}

void job_ready(struct job *take_job)
{
	take_job->ports->ready(take_job);
}

void job_read(struct job *take_job)
{
	take_job->ports->read(take_job);
}

void job_list_init(struct job_list *l)
{
	l->first = NULL;
	l->last = &l->first;
	l->n = 0;
}

void job_list_add(struct job_list *l, struct job *job)
{
	INVARIANT(!*l->last && (l->n == 0) == !l->first);
	job->mail.next = NULL;
	*l->last = job;
	l->last = (struct job **)&job->mail.next;
	l->n++;
}

void job_list_insert(struct job_list *l, struct job *job)
{
	struct job **at = &l->first;

	while (*at && (*at)->arrived_us <= job->arrived_us)
		at = (struct job **)&(*at)->mail.next;
	job->mail.next = (struct mail *)*at;
	if (!*at)
		l->last = (struct job **)&job->mail.next;
	*at = job;
	l->n++;
}

void job_list_remove(struct job_list *l, struct job *job)
{
	struct job **at = &l->first;

	while (*at != job)
		at = (struct job **)&(*at)->mail.next;
	*at = (struct job *)job->mail.next;
	if (!*at)
		l->last = at;
	l->n--;
}

struct job *job_list_take(struct job_list *l)
{
	struct job *job = l->first;

	if (!job)
		return NULL;
	l->first = (struct job *)job->mail.next;
	if (!l->first)
		l->last = &l->first;
	l->n--;
	return job;
}
