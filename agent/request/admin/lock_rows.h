/* CLUSTER LOCK: the rows of group 0 that stand for the named locks of MySQL's clients
 * (agent/mysql/session/advisory.h describes how they are used).
 *
 * A lock's value is its holder (a node's process and a connection), followed by a number that the
 * process raises at each renewal.
 *
 *   TAKE   name, value, old        stores `value` if the lock is free, or still has the value `old`
 *                                  of a dead holder; returns its value after the attempt
 *   GIVE   name, holder            deletes the lock if its value begins with `holder`
 *   SEE    name                    returns the lock's value
 *   RENEW  process, number, names  deletes the process's locks that are not in `names` (in hex, as
 *                                  in ",6e616d65,"), and writes the number into the rest
 *   LIST                           returns each process and its greatest number
 *   CLEAR  process, number         deletes the process's locks with numbers up to this one
 *
 * All arguments are parameters. Any user may run these, since the locks are only advisory.
 *
 * Threads: a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_LOCK_ROWS_H
#define DROVER_AGENT_REQUEST_ADMIN_LOCK_ROWS_H

#include "agent/executor/job.h"

void lock_rows_work(struct job *take_job);

#endif
