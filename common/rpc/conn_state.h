/* A connection's internal state. conn.c creates it, keeps it up and sends requests, ask.c handles
 * long requests, feeds.c has the subscriptions. Private to common/rpc. */
#ifndef DROVER_COMMON_RPC_CONN_STATE_H
#define DROVER_COMMON_RPC_CONN_STATE_H

#include "common/link/impl.h"
#include "common/rpc/conn.h"
#include "common/rpc/frames.h"
#include "common/rpc/pending.h"

#include <pthread.h>

enum conn_state {
	CONN_DIALING, /* requests wait */
	CONN_UP,
	CONN_RESTING, /* waiting for the next dial; requests fail */
	CONN_STOPPED,
};

struct rpc_feed {
	struct rpc_feed *next;
	char topic[RPC_TOPIC_MAX];
	rpc_feed_item *item;
	void *ctx;
};

/* References are held by the owner, and by a link until its `closed` has returned. */
struct rpc_conn {
	struct hub *hub;
	char address[LINK_ADDRESS_MAX];
	bool expects;
	struct link_identity expect;
	rpc_conn_state *on_state;
	void *on_state_ctx;
	atomic_uint refs;

	pthread_mutex_t lock;
	pthread_cond_t changed;
	atomic_int state; /* written under lock */
	struct link *link;
	bool linked;	/* from the dial until `closed` has finished */
	bool said_down; /* the owner was told that it is down */
	bool known;
	struct link_identity peer;
	struct err why; /* the last link's end or failed dial */
	struct pending_table table;
	struct rpc_pending *waiting, **waiting_end;
	size_t waiting_n, waiting_bytes;
	uint64_t next_id;
	struct hub_timer deadline, redial;
	uint64_t deadline_us; /* when the timer is set to fire; UINT64_MAX: not set */
	uint64_t dialed_us, opened_us;
	uint64_t ping_answered_ms; /* only for the link's callbacks */
	uint32_t backoff_ms;
	struct rpc_feed *feeds;
};

/* ask.c. The lock is held. */
/* Handles requests whose time is up. Those that may get more time are put back, and the other end
 * is asked about them. Returns the rest; *next_us is when the first of those put back is due. */
struct rpc_pending *conn_ask(struct rpc_conn *c, struct rpc_pending *due, uint64_t now_us,
			     uint64_t *next_us);
/* Handles the answer to such a question. Returns the request, removed from the table, if it fails
 * because of the answer; otherwise NULL. */
struct rpc_pending *conn_handle_ask_reply(struct rpc_conn *c, const struct rpc_reply_frame *f);

/* In a callback of the link, without the lock. */
void conn_answer_ping(struct rpc_conn *c);

/* conn.c. The lock is held: makes the deadline timer fire no later than due_us. */
void conn_due(struct rpc_conn *c, uint64_t due_us);

/* feeds.c */
void conn_item(struct rpc_conn *c, struct slice frame);
void conn_free_feeds(struct rpc_conn *c);
/* The lock is held: renews all subscriptions on a new link. */
void conn_renew_feeds(struct rpc_conn *c, struct link *l);

#endif
