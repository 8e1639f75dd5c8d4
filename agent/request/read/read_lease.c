#include "agent/request/read/read_lease.h"

#include "agent/request/base/service.h"
#include "agent/store/transaction/frozen.h"

bool read_lease_begin(struct job *job)
{
	/* drover's own statements are not answered through read_lease_reply. */
	uint64_t index = job->command ? 0 : loop_lease_index(job->service->loop, job->group);

	job->lease = index ? JOB_LEASE_UNCHECKED : JOB_LEASE_NONE;
	if (index)
		job->index = index;
	return index != 0;
}

bool read_lease_check(struct job *job)
{
	struct service *svc = job->service;

	if (job->lease != JOB_LEASE_UNCHECKED)
		return job->lease == JOB_LEASE_NONE;
	bool held = loop_lease_index(svc->loop, job->group) != 0;
	if (held)
		atomic_fetch_add_explicit(&svc->lease_reads[job->group], 1, memory_order_relaxed);
	job->lease = held ? JOB_LEASE_NONE : JOB_LEASE_ENDED;
	return held;
}

void read_lease_reply(struct job *take_job, uint64_t index)
{
	struct job *job = take_job;

	if (read_lease_check(job)) {
		job_reply_sql(job, index);
		return;
	}
	if (job->sql.step == SQL_STEP_FIRST)
		store_frozen_end(executor_store(job->service->executors->of[job->group]),
				 job->sql.client, job->sql.transaction);
	job->lease = JOB_LEASE_NONE;
	job_restart(job);
	job_works(job, false);
	loop_read(job->service->loop, job->group, &job->read);
}
