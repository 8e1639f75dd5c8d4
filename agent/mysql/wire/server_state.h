/* The MySQL server's own state. Only for the thread whose turn it is (turns.h), except where noted.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_SERVER_STATE_H
#define DROVER_AGENT_MYSQL_WIRE_SERVER_STATE_H

#include "agent/mysql/session/shared.h"
#include "agent/mysql/wire/awake.h"
#include "agent/mysql/wire/conn.h"
#include "agent/mysql/wire/planners.h"
#include "agent/mysql/wire/server.h"
#include "agent/mysql/wire/turns.h"

#define SERVER_EVENTS_MAX 256
#define SERVER_WRITE_MS 60000 /* at least, for a client that acknowledges nothing */

struct mysql_server {
	struct mysql_options o;
	struct shared shared; /* has the list of sessions, and so of connections */
	struct secure_port *secure;
	int listener, epoll, wake;
	struct turns turns;
	struct planners
		planners; /* has the lock on `shared` and the connections that are not away */
	pthread_t threads[2];
	atomic_bool stop;
	atomic_bool leaves, left; /* before that: its sessions end, and have ended */
	/* May clients' commands be read? In a new cluster they wait until its members agree on what
	 * they understand, at most AGREE_MS: a table that is made before has no definition of
	 * MySQL's. */
	bool ready;
	bool deaf; /* no descriptor was free for the next client: try again later */
	uint64_t swept_ms;
	int events_n;		   /* of this round */
	struct mysql_conn *latest; /* the connection with the newest request, */
	uint64_t others_ms;	   /* when another one had the newest, */
	bool alone;		   /* and whether that is long ago */
	struct awake awake;
	bool gathers; /* since strand_gather: this thread does what it notes */
	pthread_mutex_t lock;
	struct mysql_conn *done; /* connections whose answer has arrived */
	/* Those that the thread with the turn has answered, and since when it keeps the answers
	 * back; still away. */
	struct mysql_conn *unsent, **unsent_end;
	uint64_t unsent_ms;
	uint8_t scratch[PORTION_BYTES]; /* for a single read */
};

#endif
