/* The open transactions, lock waits and statement statistics of the whole cluster.
 *
 * A session's node knows its user and statement, and a group's leader its locks. Nothing is
 * exchanged until somebody asks. Then every member, this one included, reports both (RPC_ACTIVITY),
 * and the reports are joined by id (agent/store/transaction/inspect.h). The waits of a group are
 * from one instant; the rest is not.
 *
 * A member that is too old or does not answer within ACTIVITY_ANSWER_MS gets a row with `error` in
 * each list.
 *
 * Threads: activity_call: any; the others: a worker of the pool. None waits for another node.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_ACTIVITY_H
#define DROVER_AGENT_REQUEST_ADMIN_ACTIVITY_H

#include "agent/request/base/sessions.h"
#include "agent/executor/job.h"

#include <jansson.h>

#define ACTIVITY_ANSWER_MS 1000

void activity_call(struct service *svc, struct rpc_call *take_call);

/* Collects the reports in job->own and returns the job to the pool, or fails it. The members first
 * end the transaction `kill` and the connection `target`, unless these are 0. Statistics are
 * included only on request. */
void activity_gather(struct job *take_job, uint64_t kill, struct session_target target,
		     bool statements);
/* {"transactions":[…],"lock_waits":[…],"statements":[…],"killed":false,"refused":false,"complete":true},
 * for all users. The "account" of a wait is the waiter's. NULL: no memory. */
json_t *activity_join(struct slice reports);

#endif
