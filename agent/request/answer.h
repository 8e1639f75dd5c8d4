/* How a request's job ends: an answer to the client, by RPC or by the local API, or
 * forwarding to another node.
 *
 * Other modules end a job with the functions of executor/job.h.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_ANSWER_H
#define DROVER_AGENT_REQUEST_ANSWER_H

#include "agent/executor/job.h"

extern const struct job_ports answer_ports; /* for job_new */

/* Answers with an encoded sql_answer from another part. Frees the job. */
void job_reply_encoded(struct job *job, struct slice answer);
/* The same for a write that another node has committed, once this node has applied `index` too. The
 * write is done in any case, so the result is also sent if the wait fails or takes half the time
 * that is left. */
void job_reply_when_applied(struct job *take_job, struct slice answer, uint32_t group,
			    uint64_t index);
void job_fail_finally_err(struct job *job, const struct err *e);

#endif
