/* CLUSTER EVENT: the rows of group 0 that say which of MySQL's events may run, and which have run.
 * agent/mysql/event/scheduler.h describes how they are used.
 *
 * An event has the row `event:NAMESPACE_ID:EVENT_ID` of `secrets`, a JSON object:
 *
 *   versions        the approved versions of its definition. Each is true if its definer is a local
 *                   admin without an account, else false
 *   completed       the version that has no further occurrence
 *   name, definer, runs, failures
 *   occurrence, token, node, started, finished     of the last run
 *   errno, error, failed_as                        of the last failure, until a run succeeds
 *   state           "running", "succeeded", "failed" or "lost"
 *   beat            changes while the run is alive
 *
 * Times are seconds since 1970. Each statement has one parameter, a JSON object with these members:
 *
 *   LIST                                returns {"since": EVENTS_SINCE, "rows": EVENT_ROWS_SELECT}
 *   TIMES                               returns {"database:id": {"started", "completed"}}
 *   APPROVE  database, id, set          merges `set` into the row (RFC 7396), which may be new
 *   UPDATE   database, id, set, expect  the same, if the row has the values at `expect`'s paths
 *   CLAIM    the same                   like UPDATE, but only while the scheduler is on
 *   FORGET   [database]                 deletes its rows, and those of dropped databases
 *   SWITCH   since                      turns the scheduler on, or off with -1
 *
 * APPROVE, UPDATE and CLAIM return the row, if it exists afterwards. UPDATE deletes one that has
 * neither a version nor a run. All may be repeated, and need an admin and FEATURE_APPLICATIONS.
 *
 * Threads: a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_EVENT_ROWS_H
#define DROVER_AGENT_REQUEST_ADMIN_EVENT_ROWS_H

#include "agent/request/base/service.h"

#define EVENT_ROWS_MAX "2000" /* APPROVE creates no more */

void event_rows_work(struct job *take_job);
/* What such a statement has returned; empty: nothing. Any thread. */
struct slice event_rows_result(const struct sql_answer *a);

#endif
