/* Linearizable reads by the leader lease (agent/raft/lease.h).
 *
 * Such a read gets its index from the lease instead of from a round of heartbeats. The lease is
 * checked again after the read's snapshot was taken, before any of its result leaves. If it has
 * ended by then, the result is discarded and the read is repeated with a round.
 *
 * Threads: the job's owner. The checks take no lock.
 */
#ifndef DROVER_AGENT_REQUEST_READ_READ_LEASE_H
#define DROVER_AGENT_REQUEST_READ_READ_LEASE_H

#include "agent/executor/job.h"

/* Sets job->index. false: the read needs loop_read. */
bool read_lease_begin(struct job *job);
/* For any read that has its snapshot: may its result leave? The first call decides. */
bool read_lease_check(struct job *job);
/* job_reply_sql for any read, unless it must be repeated. */
void read_lease_reply(struct job *take_job, uint64_t index);

#endif
