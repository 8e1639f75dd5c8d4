#include "agent/request/read/cross_read.h"

#include "agent/request/base/loading.h"
#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/read/read_lease.h"
#include "agent/request/read/result_stream.h"
#include "agent/store/transaction/attached.h"
#include "agent/store/transaction/frozen.h"
#include "agent/stream/own_filters.h"
#include "common/mysql/condition.h"

#include <string.h>

#define NAME(s) (int)(s).n, (const char *)(s).p

static int resolve(const struct job *job, struct attached *a, struct err *e)
{
	a->n = sql_sources_get(&job->sql, a->sources);
	for (unsigned i = 0; i < a->n; i++) {
		struct slice name = a->sources[i].namespace;
		uint32_t group;
		if (job->sql.step != SQL_STEP_NONE && !a->sources[i].client)
			return err_set(e, ERR_PROTOCOL, "the SQL request names no snapshot");
		if (!local_namespace(job->service, name, &a->ns[i], &group))
			return namespace_list_missing(name, e);
		if (!job_is_checked(job) &&
		    !(local_privileges(job->service, job_account(job), name, job_role(job)) &
		      PRIVILEGE_SELECT))
			return my_refuse(e, 1142, "42000",
					 "SELECT command denied to user '%s' for "
					 "database '%.*s'",
					 job_user(job), NAME(name));
		if (group != job->group)
			return my_refuse(e, 1235, "42000",
					 "This version of drover doesn't yet support 'one query on "
					 "databases of different data groups' (%.*s and %.*s); "
					 "query them separately, or keep the tables in one "
					 "database",
					 NAME(job->sql.namespace), NAME(name));
	}
	return a->n ? 0 : err_set(e, ERR_PROTOCOL, "the SQL request is malformed");
}

static bool is_plain_read(const struct sql_request *q)
{
	return q->mode == SQL_READ && !(q->flags & (SQL_LOCK | SQL_CONTEXT)) &&
	       q->step == (q->flags & SQL_SNAPSHOT ? SQL_STEP_NEXT : SQL_STEP_NONE);
}

static bool are_stored_here(const struct job *job, const struct attached *a)
{
	char name[SQL_NAMESPACE_MAX];

	for (unsigned i = 0; i < a->n; i++)
		if (!local_namespace_name(job->service, a->ns[i], name) ||
		    !own_filters_pass(job->service->conf, slice_str(name)))
			return false;
	return true;
}

static bool may_serve_all(const struct job *job, const struct attached *a)
{
	for (unsigned i = 0; i < a->n; i++)
		if (!executor_may_serve(job->service->executors->of[job->group], a->ns[i],
					job->sql.step))
			return false;
	return true;
}

static bool find_loading(const struct job *job, const struct attached *a,
			 struct namespace_list_row *ret_row)
{
	for (unsigned i = 0; i < a->n; i++)
		if (namespace_list_by_id(job->service->namespace_list, a->ns[i], ret_row) &&
		    loading_bars(job, ret_row))
			return true;
	return false;
}

bool cross_read_admit(struct job *job)
{
	struct namespace_list_row loading;
	struct attached a;
	struct err e;

	if (!is_plain_read(&job->sql) || (!job->local && job_role(job) != LINK_ROLE_NODE)) {
		job_fail(job, ERR_UNSUPPORTED,
			 "only plain MySQL queries can read several namespaces");
		return false;
	}
	job->alone = true;
	int rc = resolve(job, &a, &e);
	if (rc == ERR_NOT_FOUND && !job->resolved)
		service_resolve(job, service_hooks.route);
	else if (rc)
		job_fail_err(job, &e);
	else if (find_loading(job, &a, &loading))
		loading_refuse(job, &loading);
	else if (!may_serve_all(job, &a))
		executor_refuse_damaged(job->service->executors->of[job->group], job);
	else if (!are_stored_here(job, &a))
		job_fail_not_leader(job);
	else
		return true;
	return false;
}

/* For a result_stream: makes the checks of read_latest() before the first rows leave. */
static int check_planned(struct job *job, struct err *e)
{
	struct store *store = executor_store(job->service->executors->of[job->group]);
	struct attached a;
	int rc = resolve(job, &a, e);

	for (unsigned i = 0; !rc && i < a.n; i++)
		if (a.sources[i].schema && store_defined(store, a.ns[i]) > a.sources[i].schema)
			rc = err_set(e, ERR_OUTDATED, "the schema has changed");
	return rc;
}

/* Leaves the index for the response in job->index. */
static int read_latest(struct job *job, struct store *store, struct reader *reader,
		       const struct attached *a, struct err *e)
{
	char dir[CONF_PATH_MAX + 64], after[sizeof dir];
	uint64_t applied = 0;
	int rc;

	do {
		if (store_dir(store, dir, sizeof dir, e))
			return e->code;
		rc = attached_read_files(reader, dir, a, &job->request, &applied, e);
		if (store_dir(store, after, sizeof after, e))
			return e->code;
	} while (strcmp(dir, after) != 0 && !parts_begun(&job->request));
	if (applied > job->index)
		job->index = applied;
	for (unsigned i = 0; i < a->n && !parts_begun(&job->request); i++) {
		uint64_t defined = store_defined(store, a->ns[i]);
		if (attached_is_outdated(a, i, defined, &job->request)) {
			job->index = defined;
			return 0;
		}
	}
	return rc;
}

void cross_read_run(struct job *take_job, struct reader *reader)
{
	struct job *job = take_job;
	struct executor *executor = job->service->executors->of[job->group];
	struct store *store = executor_store(executor);
	bool latest = job->sql.step == SQL_STEP_NONE;
	struct result_stream stream;
	struct attached a;
	struct err e;
	int rc = resolve(job, &a, &e);

	/* The executor waits for one namespace at a time, and then returns the job to the pool. */
	for (unsigned i = 0; !rc && latest && i < a.n; i++) {
		if (!store_readable(store, a.ns[i], executor_index_needed(executor, job))) {
			job->ns = a.ns[i];
			job_works(job, false);
			executor_wait(executor, job);
			return;
		}
	}
	result_stream_attach(&stream, job, true, latest ? check_planned : NULL);
	if (!rc && latest)
		rc = read_latest(job, store, reader, &a, &e);
	else if (!rc)
		job->index = store_frozen_read_attached(store, &a, &job->request);
	result_stream_detach(job);
	atomic_fetch_add(&job->service->reads, 1);
	if (rc)
		job_fail_err(job, &e);
	else
		read_lease_reply(job, job->index);
}
