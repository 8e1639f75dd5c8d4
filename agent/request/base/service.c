#include "agent/request/base/service.h"

#include "agent/request/base/local_api.h"
#include "common/clock.h"
#include "common/mark.h"

#include <stdlib.h>
#include <unistd.h>

#define FEATURE_WAIT_MS 5000
#define FEATURE_LOOK_MS 10

struct slice job_body(const struct job *job)
{
	if (job->restated.len)
		return buf_slice(&job->restated);
	return job->local ? job->local->body : rpc_call_body(job->call);
}

enum link_role job_role(const struct job *job)
{
	return job->local ? job->local->role : rpc_call_peer(job->call)->role;
}

const char *job_user(const struct job *job)
{
	return job->local ? job->local->user : rpc_call_peer(job->call)->name;
}

const char *job_account(const struct job *job)
{
	return job->local && job->local->definer ? job->local->definer : job_user(job);
}

struct slice job_namespace(const struct job *job)
{
	if (job->unplaced && !job_is_checked(job))
		return slice_str(USERS_EVERYWHERE);
	return job->sql.namespace.n ? job->sql.namespace : slice_str("main");
}

uint32_t job_privileges(const struct job *job)
{
	return users_privileges(job->service->users, job_account(job), job_namespace(job),
				job_role(job));
}

uint32_t job_privileges_within(const struct job *job)
{
	return users_privileges_within(job->service->users, job_account(job), job_namespace(job),
				       job_role(job));
}

bool job_is_checked(const struct job *job)
{
	return job->local && (job->local->authorized || job->local->checked);
}

void job_put_grants(struct job *job)
{
	struct service *svc = job->service;

	if (job_role(job) == LINK_ROLE_NODE)
		return;
	bool known = features_on(svc->features, FEATURE_APPLICATIONS);
	job->sql.user = slice_str(known ? job_user(job) : "");
	job->sql.lacks = known ? PRIVILEGES_WRITER & ~job_privileges(job) : 0;
	if (known && job_role(job) != LINK_ROLE_ADMIN)
		job->sql.lacks |= PRIVILEGE_AS_ADMIN;
	buf_clear(&job->table_grants);
	if (job->sql.lacks & PRIVILEGES_OF_TABLE)
		users_put_table_grants(svc->users, job_account(job), job_namespace(job),
				       &job->table_grants);
	job->sql.table_grants = buf_slice(&job->table_grants);
}

void job_fail_finally(struct job *job, int status, const char *text)
{
	struct err e;

	err_set(&e, status, "%s", text);
	service_hooks.fail_finally(job, &e);
}

bool service_may_write(const struct job *job)
{
	/* namespaces_run() has checked CREATE and DROP NAMESPACE. */
	return job->change.create_or_drop || job_privileges_within(job) & PRIVILEGES_WRITING;
}

void service_resolve(struct job *take_job, void (*again)(struct job *take_job))
{
	take_job->next = JOB_TO_RESOLVE;
	take_job->again = again;
	take_job->group = META_GROUP;
	loop_read(take_job->service->loop, take_job->group, &take_job->read);
}

bool service_find(struct job *job, struct slice name, void (*again)(struct job *take_job),
		  struct namespace_list_row *ret_row)
{
	struct err e;

	if (namespace_list_find(job->service->namespace_list, name, ret_row))
		return true;
	if (job->resolved) {
		namespace_list_missing(name, &e);
		job_fail_err(job, &e);
	} else {
		MARK(namespace_looked_up_again);
		service_resolve(job, again);
	}
	return false;
}

void service_saw(struct service *svc, uint64_t group, uint64_t index)
{
	if (group < svc->groups_n)
		executor_saw(svc->executors->of[group], index);
}

void service_add_metrics(struct service *svc, struct metrics_source source)
{
	unsigned at = atomic_load(&svc->metrics_n);

	if (at == METRICS_SOURCES_MAX)
		return;
	svc->metrics[at] = source;
	atomic_store(&svc->metrics_n, at + 1);
}

int service_await_feature(const struct job *job, enum feature feature, const char *what,
			  struct err *e)
{
	struct features *f = job->service->features;
	uint64_t since_ms = job->arrived_us / 1000;

	while (!features_on(f, feature)) {
		int rc = features_missing(f, feature, what, e);
		uint64_t now_ms = clock_mono_ms();
		/* Wait for at most half of the job's time limit, to leave time to execute it. */
		if (rc != ERR_BUSY || now_ms >= since_ms + FEATURE_WAIT_MS ||
		    2 * now_ms >= since_ms + job->deadline_ms)
			return rc;
		usleep(FEATURE_LOOK_MS * 1000);
	}
	return 0;
}

void service_write_meta(struct job *take_job, uint32_t flags)
{
	take_job->sql.mode = SQL_WRITE;
	take_job->sql.flags = flags;
	take_job->sql.denied = 0;
	take_job->sql.namespace = slice_str("");
	take_job->group = META_GROUP;
	take_job->ns = META_NS;
	if (job_rewrite(take_job))
		executor_submit(take_job->service->executors->of[META_GROUP], take_job);
}

void job_reply_json(struct job *take_job, json_t *take_json)
{
	char *text = json_dumps(take_json, JSON_COMPACT | JSON_REAL_PRECISION(6));

	if (text)
		job_reply(take_job, slice_str(text));
	else
		job_fail(take_job, ERR_NOMEM, "no memory for the response");
	free(text);
	json_decref(take_json);
}
