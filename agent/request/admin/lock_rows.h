/* CLUSTER LOCK: the rows of group 0 that stand for the named locks of MySQL's clients
 * (agent/mysql/session/advisory.h describes how they are used).
 *
 *   CLUSTER LOCK TAKE   name, row, dead row    returns the lock's row after the attempt
 *   CLUSTER LOCK GIVE   name, holder           deletes the row if it begins with `holder`
 *   CLUSTER LOCK SEE    name
 *   CLUSTER LOCK RENEW  process, number, ",6e616d65," deletes the process's rows of other names,
 * and writes the number into the rest
 *   CLUSTER LOCK LIST                          returns each process and its greatest number
 *   CLUSTER LOCK CLEAR  process, number        deletes the process's rows up to this number
 *
 * All values are parameters. Any user may run these, since the locks are only advisory.
 *
 * Threads: a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_LOCK_ROWS_H
#define DROVER_AGENT_REQUEST_ADMIN_LOCK_ROWS_H

#include "agent/executor/job.h"

void lock_rows_work(struct job *take_job);

#endif
