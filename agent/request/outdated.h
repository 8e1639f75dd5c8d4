/* Requests whose plan may be outdated, where the index of their schema does not settle that.
 *
 * A leader can refuse a forwarded write with ERR_OUTDATED after an earlier attempt got no response.
 * The refusal shows that the write has not been executed so far, but not that it never will be. A
 * node that has restarted does not know when the schema last changed, and refuses every plan from
 * before its start. A later leader may still accept the delayed first copy, so the write must not
 * simply be planned again under a new sequence number. Instead this node, which made the plan,
 * catches up with the refusal and consults its own history:
 *
 *   - The schema has not changed. The same request is sent again with the newer index, and its
 *     sequence number lets only one copy take effect.
 *   - It has changed. Every leader refuses every copy from now on, so the result is ERR_OUTDATED.
 *   - The history is incomplete, as after a snapshot. The outcome remains unknown.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_OUTDATED_H
#define DROVER_AGENT_REQUEST_OUTDATED_H

#include "agent/executor/job.h"

/* Resolves an ERR_OUTDATED refusal as described above. `index` is the refusal's log index in the
 * job's group. */
void outdated_settle(struct job *take_job, uint64_t index);

/* Checks a request that is being routed to job->ns. If it was planned for an earlier namespace of
 * that name, it gets ERR_OUTDATED with an index of group 0, which the client's node applies before
 * it plans again. Returns whether the job was taken. */
bool outdated_check_namespace(struct job *job);
bool outdated_by_namespace(const struct sql_answer *a);

#endif
