/* The state of the MySQL server and of its event loops. */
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

/* Only for the thread whose turn it is (turns.h), except where noted. */
struct mysql_loop {
	struct mysql_server *server;
	struct shared_loop
		shared; /* has the loop's lock and its sessions, and so its connections */
	struct planners planners;
	int epoll, wake;
	struct turns turns;
	pthread_t threads[2];
	bool ready;	   /* it has seen server.ready; changed with the loop's lock */
	atomic_bool left;  /* it has seen server.leaves, and its sessions have ended */
	uint64_t swept_ms; /* guarded by the loop's lock */
	uint64_t terms;	   /* server.terms at the last sweep */
	bool polled;	   /* the last round has called epoll_wait() */
	int events_n;	   /* since then, including returned connections */
	bool alone;	   /* the newest request came from the node's only active client */
	struct awake awake;
	bool gathers; /* strand_gather() was called; help() does the gathered work */
	/* Connections whose responses wait for write_unsent(), and since when; still `away`. */
	struct mysql_conn *unsent, **unsent_end;
	uint64_t unsent_ms;
	uint8_t scratch[PORTION_BYTES]; /* for a single read */

	/* Any thread. */
	struct mysql_conn *_Atomic returned; /* by other threads; the latest comes first */
	atomic_bool woken;		     /* there may be such connections, or queued reads */
	atomic_bool polls;		     /* in epoll_wait(), so waking it needs the eventfd */
};

struct mysql_server {
	struct mysql_options o;
	struct shared shared;
	struct secure_port *secure;
	struct mysql_loop *loops;
	unsigned loops_n;
	pthread_t thread; /* the main one */
	int listener, wake;
	int unix_listener;	    /* -1: none */
	_Atomic uint32_t latest_id; /* the session with the newest request, */
	_Atomic uint64_t others_ms; /* and when another one had the newest */
	/* May clients' commands be read? In a new cluster they wait, for at most AGREE_MS, until
	 * the members agree on a feature level: before that, a table would get no MySQL definition,
	 * and a transaction not its isolation level. A member that has not connected is awaited
	 * only for MEET_MS. */
	atomic_bool ready;
	atomic_uint proxied_n;	/* sessions of proxies */
	_Atomic uint64_t terms; /* a sum that changes when a group has a new leader */
	atomic_bool leaves;	/* the sessions are to end */
	atomic_bool stop;	/* the loops are to end */
};

#endif
