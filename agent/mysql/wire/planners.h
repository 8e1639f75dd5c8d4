/* Threads for sessions whose statement takes long to plan
 * (agent/mysql/session/planning.h). Each event loop has its own.
 *
 * A thread is started for a connection, and ends when no other waits. The loops divide
 * PLANNERS_MAX threads among them, but each may have PLANNERS_MIN. Further connections wait in
 * order of arrival.
 *
 * Threads: any that has the loop's lock.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_PLANNERS_H
#define DROVER_AGENT_MYSQL_WIRE_PLANNERS_H

#include "agent/mysql/wire/conn.h"

#define PLANNERS_MAX 16
#define PLANNERS_MIN 4

struct planners {
	struct shared_loop *loop;
	unsigned threads_max;
	void (*work)(struct mysql_conn *c);
	struct mysql_conn *first, **last; /* linked by done_next */
	unsigned threads_n;
};

/* `work` is called with the lock, and must return with it. */
void planners_init(struct planners *p, struct shared_loop *loop,
		   void (*work)(struct mysql_conn *c));
/* false: no thread could be started, and the connection stays the caller's. */
bool planners_add(struct planners *p, struct mysql_conn *c);

#endif
