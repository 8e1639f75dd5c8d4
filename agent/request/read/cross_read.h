/* Serves a query that reads several namespaces (sql_request.attached).
 *
 *   - Only this node's protocols and other nodes may send one. It is a plain read, or a step on
 *     snapshots that are already open.
 *   - The user needs SELECT on every namespace. The client's node checks that before it forwards.
 *   - All namespaces are in one group, so the index that the consistency level requires applies to
 *     each. The query waits until every file has it.
 *   - A replica that lacks one of them forwards the query.
 *   - A result is returned only if no schema is newer than the plan, and no snapshot was installed
 *     during the read.
 *
 * Threads: any; cross_read_run() a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_READ_CROSS_READ_H
#define DROVER_AGENT_REQUEST_READ_CROSS_READ_H

#include "agent/executor/job.h"
#include "agent/store/run/reader.h"

/* Call when job->group is known. true: route it as any read. false: the job has been taken. */
bool cross_read_admit(struct job *job);
void cross_read_run(struct job *take_job, struct reader *reader);

#endif
