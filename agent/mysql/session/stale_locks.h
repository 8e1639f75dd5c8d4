/* Removes the named locks (advisory.h) that dead nodes have left, for which nobody may ever ask
 * again: the cluster has room for a bounded number of them.
 *
 * A node that has used locks lately looks from time to time which processes have any, and at their
 * numbers. A living process raises its number every LOCKS_RENEW_MS, and ends its sessions when it
 * could not do so for LOCKS_LOST_MS. One whose number has stood still for LOCKS_DEAD_MS is dead, as
 * for those who wait for its locks, and CLUSTER LOCK CLEAR deletes its rows up to that number. If
 * it lives after all, its rows have a greater one by then, and stay.
 *
 * A leader that does not know these statements refuses them; then the rows stay until another one
 * leads.
 *
 * Bounds: one request at a time; STALE_LOCKS_PROCESSES_MAX processes are watched.
 *
 * Threads: the MySQL server's.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_STALE_LOCKS_H
#define DROVER_AGENT_MYSQL_SESSION_STALE_LOCKS_H

#include "agent/mysql/session/server_request.h"

#define STALE_LOCKS_LOOK_MS 5000
#define STALE_LOCKS_USED_MS 60000 /* so long after the node's last lock it looks */
#define STALE_LOCKS_PROCESSES_MAX 64

struct advisory;

struct stale_locks_process {
	char id[17], number[17];
	uint64_t since_ms; /* it has had this number */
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
/* Call it once a second at least. */
void stale_locks_turn(struct stale_locks *all, uint64_t now_ms);

#endif
