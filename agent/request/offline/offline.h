/* Offline writes: in a namespace with CONFLICTS = 'MERGE', a replica that cannot reach the cluster
 * queues writes, and has the leader merge them later.
 *
 * THE INVARIANT. Every acknowledged offline transaction is applied at most once, and is at any time
 * in at least one of three places that a command can show: a queue, the data, or the list of
 * conflicts. What its client was told is true of the merged result, or it is listed. The only
 * exceptions are a replica's disk that is lost or rewound, and an operator who discards it or
 * restores an earlier state. Whatever ends, replaces or rewinds a queue keeps this, or refuses.
 *
 * A replica is cut off once it has had no source, or its source no leader, for a second. Writes
 * wait during that second. A write is also queued, under its own client and sequence, if it was
 * being forwarded when the replica was cut off, or if forwarding finds no leader in time.
 *
 * This module decides which requests need a backlog (backlog.h), and owns the thread that serves
 * them. Requests of HTTP and MySQL clients may always be queued; those of native clients only with
 * SQL_OFFLINE, since others cannot tell that from a replicated write.
 *
 * Bounds: queued_requests jobs wait; more get ERR_BUSY.
 *
 * Threads: any, unless noted. One thread, "offline", runs the backlogs, and on every node counts
 * the conflicts.
 */
#ifndef DROVER_AGENT_REQUEST_OFFLINE_OFFLINE_H
#define DROVER_AGENT_REQUEST_OFFLINE_OFFLINE_H

#include "agent/members/namespace_list.h"
#include "agent/executor/job.h"

#include <jansson.h>

struct offline;

/* Loads the queues. Call it before the node serves requests. ERR_CONFIG: it has some, and is not a
 * replica. */
int offline_new(struct offline **ret, struct service *svc, struct err *e);
int offline_run(struct offline *o, struct err *e);
/* Fails the waiting jobs, and ends the thread. */
void offline_stop(struct offline *o);
/* Without a thread (node/step.h): runs one round; returns the monotonic time in us of the next. */
uint64_t offline_step(struct offline *o);
bool offline_waits(struct offline *o);

/* Whether the job's namespace has a queue here, which forwarding the job would overtake. */
bool offline_must_stay(const struct job *job);

/* Each returns true if it has taken the job. Call the first when its namespace is known, the second
 * when it turns out to write, and the third when forwarding it has failed with `status`. */
bool offline_takes(struct job *job, const struct namespace_list_row *row);
bool offline_takes_write(struct job *job);
bool offline_takes_back(struct job *job, int status);

/* Whether a transaction in this namespace would run at this node. */
bool offline_serves(struct offline *o, struct slice namespace);

/* Whether it is cut off, has a namespace in which it may queue writes, and no queue is full. */
bool offline_accepts_writes(struct offline *o);

void offline_call(struct service *svc, struct rpc_call *take_call); /* queue_calls.h */

/* {"queued":3,"queued_bytes":420,"oldest_us":…,"cut_off":true,"conflicts":0} */
json_t *offline_json(struct offline *o);
void offline_put_metrics(struct offline *o, struct buf *b);

#endif
