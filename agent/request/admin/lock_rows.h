/* CLUSTER LOCK: the rows of group 0 that stand for the named locks of MySQL's clients
 * (agent/mysql/session/advisory.h tells how they are used).
 *
 *   CLUSTER LOCK TAKE   name, row, dead row    answers with the row that is there then
 *   CLUSTER LOCK GIVE   name, holder           deletes it if the row begins so
 *   CLUSTER LOCK SEE    name
 *   CLUSTER LOCK RENEW  process, number, ",6e616d65," deletes the process's rows of other names,
 * and writes the number into the rest
 *   CLUSTER LOCK LIST                          answers with each process and its greatest number
 *   CLUSTER LOCK CLEAR  process, number        deletes the process's rows up to this number
 *
 * All values are parameters. Every user may: the locks bind only those who ask for them.
 *
 * Threads: a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_LOCK_ROWS_H
#define DROVER_AGENT_REQUEST_ADMIN_LOCK_ROWS_H

#include "agent/shard/job.h"

void lock_rows_work(struct job *take_job);

#endif
