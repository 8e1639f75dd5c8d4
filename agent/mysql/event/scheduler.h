/* Starts MySQL's scheduled events when they are due.
 *
 * An event's definition is in its database (common/mysql/schema/event.h), and its state in group 0
 * (agent/request/admin/event_rows.h). The leader of group 0 compares the two, and hands what is due
 * to its runners (runner.h). It needs no MySQL listener.
 *
 * Invariants:
 *   - A definition runs only if CREATE or ALTER EVENT has approved exactly that version for that
 *     database. Backups contain no approvals, so a copy or an imitation does not run.
 *   - A run begins only after its claim is committed. The claim records the occurrence, and fails
 *     if another was made since the row was read. So no occurrence runs twice, whatever the clocks
 *     show and whichever nodes take themselves for the leader.
 *   - Nothing is claimed while the event's last run is alive. A run that has not renewed its claim
 *     for SCHEDULER_LOST_MS is recorded as lost, and not repeated.
 *   - Of several occurrences that are overdue, only the latest runs.
 *   - Nothing runs that was due while its database's ACCESS was not READ_WRITE.
 *
 * Bounds: SCHEDULER_RUNNERS runs on a node, and half as many for one database. Other events wait,
 * and the one that has not run for the longest goes first.
 *
 * Threads: its own, which sleeps while the cluster has no events.
 */
#ifndef DROVER_AGENT_MYSQL_EVENT_SCHEDULER_H
#define DROVER_AGENT_MYSQL_EVENT_SCHEDULER_H

#include "common/err.h"

#define SCHEDULER_RUNNERS 8
#define SCHEDULER_LOST_MS 15000

struct scheduler;
struct service;

/* It lives as long as the process. On a replica it does nothing. */
int scheduler_start(struct scheduler **ret_scheduler, struct service *svc, struct err *e);
/* Gives the runs a moment to finish, and interrupts the rest. */
void scheduler_stop(struct scheduler *s);

#endif
