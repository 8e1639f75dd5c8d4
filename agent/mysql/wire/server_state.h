/* The MySQL server's own state. server.c starts and stops it and answers the other files'
 * questions, accept.c takes new clients, and serve.c serves them. Only for the thread whose turn it
 * is (turns.h), except where noted. */
#ifndef DROVER_AGENT_MYSQL_WIRE_SERVER_STATE_H
#define DROVER_AGENT_MYSQL_WIRE_SERVER_STATE_H

#include "agent/mysql/wire/awake.h"
#include "agent/mysql/session/catalogs.h"
#include "agent/mysql/wire/conn.h"
#include "agent/mysql/session/stale_locks.h"
#include "agent/mysql/session/leftovers.h"
#include "agent/mysql/session/plans.h"
#include "agent/mysql/wire/turns.h"

#define SERVER_EVENTS_MAX 256
#define SERVER_WRITE_MS 60000 /* for a client that reads nothing of its answer */

struct mysql_server {
	struct mysql_options o;
	struct secure_port *secure;
	int listener, epoll, wake;
	struct turns turns;
	pthread_t threads[2];
	atomic_bool stop;
	atomic_bool leaves, left; /* before that: its sessions end, and have ended */
	bool ready;		  /* server_is_ready */
	struct mysql_conn *first;
	uint32_t next_id;
	atomic_uint conns_n; /* also read by the metrics thread */
	bool deaf;	     /* no descriptor was free for the next client: try again later */
	uint64_t started_ms, swept_ms;
	struct traffic traffic;
	unsigned conns_most;   /* at once, so far */
	struct client *client; /* created when the first request is forwarded */
	struct catalogs catalogs;
	struct plans plans;
	struct advisory advisory;
	struct stale_locks stale_locks;
	struct leftovers leftovers;
	struct variables variables;
	int events_n;		   /* of this round */
	struct mysql_conn *latest; /* the connection with the newest request, */
	uint64_t others_ms;	   /* when another one had the newest, */
	bool alone;		   /* and whether that is long ago */
	struct awake awake;
	bool gathers;	  /* since strand_gather: this thread does what it notes */
	uint64_t wake_ms; /* the first of the connections that sleep; UINT64_MAX: none does */
	struct buf names; /* of the namespaces, while a statement is translated */
	size_t names_at, names_i;
	atomic_size_t held_bytes;
	pthread_mutex_t lock;
	struct mysql_conn *done; /* connections whose answer has arrived */
	/* Those that the thread with the turn has answered, and since when it keeps the answers
	 * back; still away. */
	struct mysql_conn *unsent, **unsent_end;
	uint64_t unsent_ms;
	uint8_t scratch[PORTION_BYTES];
};

/* --- serve.c --- */
void *server_run(void *server); /* one of its two threads */
/* Reads and writes as much as possible; call it after the connection's state has changed. */
void server_serve(struct mysql_conn *c);
void server_wake(struct mysql_server *s); /* any thread */

/* --- accept.c --- */
void server_accept(struct mysql_server *s);
/* After a time without a free descriptor. */
void server_listen_again(struct mysql_server *s);

#endif
