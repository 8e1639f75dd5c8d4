#include "agent/request/outdated.h"

#include "agent/request/answer.h"
#include "agent/request/base/service.h"
#include "agent/executor/executor_options.h"
#include "agent/store/namespace/journal.h"
#include "agent/stream/own_filters.h"

#include <string.h>

#define UNKNOWN_TEXT "the leader changed during this write, and the schema may have changed too"

static void give_up(struct job *job, const struct err *e)
{
	(void)e;
	job->ports = &answer_ports;
	job_fail_finally(job, ERR_UNKNOWN_OUTCOME, UNKNOWN_TEXT);
}

/* store_defined() may report a change where there was none; the journal does not. */
static bool has_certainly_changed(struct store *store, const struct job *job)
{
	struct buf changes;
	uint64_t applied;

	buf_init(&changes, JOURNAL_BYTES_MAX);
	bool changed =
		journal_read(store, job->ns, job->sql.schema, &changes, &applied) && changes.len;
	buf_done(&changes);
	return changed;
}

static void caught_up(struct job *job)
{
	struct service *svc = job->service;
	struct executor *executor = svc->executors->of[job->group];
	bool changed = has_certainly_changed(executor_store(executor), job);
	uint64_t defined = store_defined(executor_store(executor), job->ns);
	bool same_namespace = executor_options_are_current(executor) &&
			      !namespace_list_dropped(svc->namespace_list, job->ns);

	job->ports = &answer_ports;
	job->next = JOB_TO_POOL;
	if (same_namespace && defined <= job->sql.schema) {
		job->sql.schema = job->index;
		job_fail(job, ERR_UNKNOWN_OUTCOME, UNKNOWN_TEXT); /* forwards the job again */
	} else if (!same_namespace || !changed) {
		give_up(job, NULL);
	} else if (defined > job->index) {
		/* A copy may have been executed between the refusal and the change. Ask again. */
		job_fail(job, ERR_UNKNOWN_OUTCOME, UNKNOWN_TEXT);
	} else {
		job_restart(job);
		job->request.status = planned_check(&job->sql, defined, &job->request.err);
		job_reply_sql(job, job->index);
	}
}

void outdated_settle(struct job *take_job, uint64_t index)
{
	static const struct job_ports waiting = {.ready = caught_up, .fail = give_up};
	struct job *job = take_job;
	struct service *svc = job->service;
	bool filtered = svc->replica && (strcmp(svc->conf->replica_tables, "*") != 0 ||
					 !own_filters_pass(svc->conf, job->sql.namespace));

	if (filtered || !(job->sql.flags & SQL_SCHEMA) || index <= job->sql.schema) {
		give_up(job, NULL);
		return;
	}
	job->ports = &waiting;
	job->next = JOB_TO_ANSWER;
	job->index = index;
	executor_wait(svc->executors->of[job->group], job);
}

bool outdated_check_namespace(struct job *job)
{
	struct sql_request *q = &job->sql;

	if (!(q->flags & SQL_SCHEMA))
		return false;
	if (!q->schema_ns)
		q->schema_ns = job->ns;
	if (q->schema_ns == job->ns)
		return false;
	if (q->schema_ns > job->ns && !job->resolved) { /* ids only rise, so this node lags */
		service_resolve(job, service_hooks.route);
		return true;
	}
	job->group = META_GROUP;
	job->request.status = err_set(&job->request.err, ERR_OUTDATED,
				      "the namespace was replaced after the request was planned");
	job_reply_sql(job, executor_applied(job->service->executors->of[META_GROUP]));
	return true;
}

bool outdated_by_namespace(const struct sql_answer *a)
{
	return a->status == ERR_OUTDATED && a->group == META_GROUP;
}
