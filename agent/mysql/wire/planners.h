/* Threads for sessions whose statement takes long to plan
 * (agent/mysql/session/planning.h), and the lock that lets them use the server's state.
 *
 * A thread is started for a connection, and ends when no other waits. Beyond PLANNERS_MAX threads,
 * connections wait in order of arrival.
 *
 * Threads: any; planners_add() needs the lock.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_PLANNERS_H
#define DROVER_AGENT_MYSQL_WIRE_PLANNERS_H

#include "agent/mysql/wire/conn.h"

#include <pthread.h>

#define PLANNERS_MAX 16

struct planners {
	/* Whoever waits for `lock` holds `gate`. Otherwise a busy server's thread would take the
	 * lock again before the waiting one has woken up. */
	pthread_mutex_t gate, lock;
	void (*work)(struct mysql_conn *c);
	struct mysql_conn *first, **last; /* linked by done_next */
	unsigned threads_n;
};

/* `work` is called with the lock, and must return with it. */
void planners_init(struct planners *p, void (*work)(struct mysql_conn *c));
void planners_lock(struct planners *p);
void planners_unlock(struct planners *p);
/* false: no thread could be started, and the connection stays the caller's. */
bool planners_add(struct planners *p, struct mysql_conn *c);

#endif
