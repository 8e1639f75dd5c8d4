#include "tests/sim/raft_sim.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static void sync_begin(struct sim *s, struct sim_node *n)
{
	struct sim_disk *d = &n->disk;
	uint64_t us = s->weather.disk_us / 2 + sim_below(s, s->weather.disk_us + 1);

	if (d->syncing != 0 || d->jobs_n == 0)
		return;
	if (!n->healed) {
		if (sim_chance(s, s->weather.disk_stall))
			us = sim_below(s, s->weather.disk_stall_us + 1);
		if (s->now_us < d->slow_until_us)
			us += sim_below(s, d->slow_us + 1);
	}
	d->syncing = d->jobs[d->jobs_n - 1].persist_id;
	sim_schedule(s, SIM_SYNCED, sim_at(s, n), us);
}

void sim_disk_stage(struct sim *s, struct sim_node *n, const struct sim_job *job)
{
	struct sim_disk *d = &n->disk;
	size_t count = job->last ? job->last - job->first + 1 : 0;

	if (d->jobs_n == d->jobs_cap) {
		d->jobs_cap = d->jobs_cap ? d->jobs_cap * 2 : 64;
		d->jobs = realloc(d->jobs, d->jobs_cap * sizeof(d->jobs[0]));
		assert(d->jobs);
	}
	if (d->staged_n + count > d->staged_cap) {
		d->staged_cap = (d->staged_n + count) * 2;
		d->staged = realloc(d->staged, d->staged_cap * sizeof(d->staged[0]));
		assert(d->staged);
	}
	d->jobs[d->jobs_n] = *job;
	d->jobs[d->jobs_n++].entries_at = d->staged_n;
	if (count > 0)
		memcpy(&d->staged[d->staged_n], &n->log[job->first], count * sizeof(d->staged[0]));
	d->staged_n += count;
	sync_begin(s, n);
}

/* Returns the number of parts that a job writes in order (see wal.h): hard state, reset or
 * truncation, entries. */
static uint64_t parts(const struct sim_job *job)
{
	return 2 + (job->last ? job->last - job->first + 1 : 0);
}

/* The first `done` parts of a job have reached the disk. */
static void job_apply(struct sim *s, struct sim_node *n, const struct sim_job *job, uint64_t done)
{
	struct sim_disk *d = &n->disk;

	if (done >= 1 && job->hard_changed)
		d->hard = job->hard;
	if (done >= 2 && job->reset.index != 0) {
		sim_log_reset(s, d->log, job->reset.index);
		d->last = job->reset.index;
		d->first = d->last + 1;
		d->snapshot = job->reset;
	}
	if (done >= 2 && job->truncate_from != 0)
		d->last = job->truncate_from - 1;
	if (done >= 2 && job->promise_changed)
		d->promise_ms = job->promise_ms;
	if (done > 2) {
		assert(job->first == d->last + 1);
		memcpy(&d->log[job->first], &d->staged[job->entries_at],
		       (done - 2) * sizeof(d->log[0]));
		d->last = job->first + done - 3;
	}
	if (done >= 1)
		d->founding = false;
	if (done >= 2 && (job->truncate_from != 0 || job->reset.index != 0))
		sim_check_cut(s, n, job->truncate_from ? job->truncate_from : 1);
	sim_check_durable(s, n);
}

static void jobs_drop(struct sim_disk *d, size_t jobs)
{
	if (jobs == 0)
		return;
	memmove(d->jobs, d->jobs + jobs, (d->jobs_n - jobs) * sizeof(d->jobs[0]));
	d->jobs_n -= jobs;
	if (d->jobs_n == 0)
		d->staged_n = 0;
}

void sim_disk_synced(struct sim *s, struct sim_node *n)
{
	struct sim_disk *d = &n->disk;
	uint64_t id = d->syncing;
	size_t jobs = 0;

	if (d->sync_fails) { /* the process ends at once, whether or not the data was written */
		d->sync_fails = false;
		sim_counters[SIM_C_FAULTS + SIM_F_SYNC_ERROR]++;
		sim_crash(s, sim_at(s, n));
		return;
	}
	if (sim_point(s, n, SIM_P_SYNC))
		return;
	for (; jobs < d->jobs_n && d->jobs[jobs].persist_id <= id; jobs++)
		job_apply(s, n, &d->jobs[jobs], parts(&d->jobs[jobs]));
	jobs_drop(d, jobs);
	d->syncing = 0;
	if (sim_point(s, n, SIM_P_SYNCED))
		return;
	sim_mail(s, n->asking ? SIM_ADOPTED : SIM_PERSISTED, n, sim_below(s, 200))->a = id;
	sync_begin(s, n);
}

/* Pending jobs may or may not have reached the disk, but in order; the last one perhaps in part. */
void sim_disk_crash(struct sim *s, struct sim_node *n)
{
	struct sim_disk *d = &n->disk;
	size_t whole = sim_below(s, d->jobs_n + 1);
	uint64_t to;

	for (size_t i = 0; i < whole; i++)
		job_apply(s, n, &d->jobs[i], parts(&d->jobs[i]));
	if (whole < d->jobs_n) {
		uint64_t all = parts(&d->jobs[whole]), done = sim_below(s, all);

		job_apply(s, n, &d->jobs[whole], done);
		sim_counters[SIM_PARTIAL_JOBS] += done > 0;
	}
	for (size_t i = whole; i < d->jobs_n; i++)
		if (d->jobs[i].last != 0)
			sim_counters[SIM_LOST_ENTRIES] += d->jobs[i].last - d->jobs[i].first + 1;
	jobs_drop(d, d->jobs_n);
	d->syncing = 0;
	d->sync_fails = false;
	/* The state machine's own file may have any state since its last durable one. */
	to = d->applied + sim_below(s, n->applied - d->applied + 1);
	for (; d->applied < to; d->applied++)
		d->digest = sim_digest(d->digest, &s->committed[d->applied + 1].entry);
}

void sim_disk_wipe(struct sim *s, struct sim_node *n)
{
	struct sim_disk *d = &n->disk;

	assert(!n->up);
	d->hard = (struct raft_hard_state){0};
	d->promise_ms = 0;
	d->first = 1;
	d->last = 0;
	d->snapshot = (struct sim_snapshot){0};
	d->applied = 0;
	d->digest = 0;
	d->founding = false;
	d->rejoining = true; /* or will be before it takes part */
	n->durable_seen = (struct raft_hard_state){0};
	n->acked = 0;
	/* Its unfinished campaigns are lost, so nobody counts its votes for itself. */
	for (unsigned t = 0; t < SIM_TERMS_MAX; t++)
		if (n->vote_given[t] == n->id && s->leaders[t] != n->id)
			n->vote_given[t] = 0;
	sim_check_cut(s, n, 1);
}

/* Without room for entries, a node appends nothing on behalf of others (core.c). */
bool sim_disk_full(const struct sim *s, const struct sim_node *n)
{
	return !n->healed && s->now_us < n->disk.full_until_us;
}

void sim_disk_done(struct sim_disk *d)
{
	free(d->jobs);
	free(d->staged);
}
