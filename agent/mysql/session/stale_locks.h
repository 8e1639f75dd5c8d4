/* Removes the named locks (advisory.h) that dead nodes have left behind. They may never be
 * requested again, and the cluster can store only a bounded number of locks.
 *
 * A node that has used locks recently polls which processes hold any, and their renewal numbers. A
 * live process raises its number every LOCKS_RENEW_MS, and ends its sessions when it could not do
 * so for LOCKS_LOST_MS. One whose number is unchanged for LOCKS_DEAD_MS is dead, by the same rule
 * that lock waiters use, and CLUSTER LOCK CLEAR deletes its rows up to that number. If it is still
 * alive, its rows have a greater one by then, and stay.
 *
 * A leader that does not know these statements refuses them; then the rows stay until another one
 * leads.
 *
 * Bounds: one request at a time; STALE_LOCKS_PROCESSES_MAX processes are watched.
 *
 * Threads: the MySQL server's main thread.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_STALE_LOCKS_H
#define DROVER_AGENT_MYSQL_SESSION_STALE_LOCKS_H

#include "agent/mysql/session/server_request.h"

#define STALE_LOCKS_LOOK_MS 5000
#define STALE_LOCKS_USED_MS 60000 /* poll for this long after the last use of a lock */
#define STALE_LOCKS_PROCESSES_MAX 64

struct advisory;

struct stale_locks_process {
	char id[17], number[17];
	uint64_t since_ms; /* when this number was first seen */
};

struct stale_locks {
	const struct advisory *advisory;
	struct server_request server_request;
	struct buf answer; /* written before server_request.answered is set */
	bool lists, clears;
	uint64_t looked_ms;
	uint32_t n;
	struct stale_locks_process seen[STALE_LOCKS_PROCESSES_MAX];
};

void stale_locks_init(struct stale_locks *all, struct service *service,
		      const struct advisory *advisory);
/* Call at least once a second. */
void stale_locks_turn(struct stale_locks *all, uint64_t now_ms);

#endif
