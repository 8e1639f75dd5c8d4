/* Private to snapshots.h, shared by snapshots.c (orders, mail, start and stop) and
 * snapshots_fetch.c (fetching). Only for the thread of the snapshots, except where noted. */
#ifndef DROVER_AGENT_SNAPSHOT_SNAPSHOTS_STATE_H
#define DROVER_AGENT_SNAPSHOT_SNAPSHOTS_STATE_H

#include "agent/base/mailbox.h"
#include "agent/snapshot/sink.h"
#include "agent/snapshot/snapshots.h"

#include <pthread.h>

#define ORDERS_MAX (CORE_GROUPS_MAX * RAFT_PEERS_MAX)

enum snapshots_mail_kind {
	SNAPSHOTS_ORDER,
	SNAPSHOTS_FRAME,
	SNAPSHOTS_DOWN,
	SNAPSHOTS_TAKEN,
	SNAPSHOTS_INSTALLED,
	SNAPSHOTS_STOP,
};

struct snapshots_mail {
	struct mail mail;
	enum snapshots_mail_kind kind;
	uint32_t group;
	uint32_t peer;
	uint64_t index, term;
	bool wanted, have; /* TAKEN */
	uint8_t type;	   /* FRAME */
	struct buf body;
};

/* On a leader: a peer needs a snapshot. */
struct order {
	bool used;
	uint32_t group;
	uint32_t peer;
	uint64_t min_index;
	uint64_t term;
	uint64_t heard_ms; /* when the peer was last heard */
	uint64_t offer_ms; /* when to repeat the offer */
};

/* A group's snapshot that this node is fetching. */
struct snapshot_fetch {
	enum { FETCH_NOT, FETCHING, FETCH_TELLING, FETCH_PLACING } state;
	struct snapshots *s;
	struct snapshot_sink *sink; /* FETCHING and later */
	uint32_t group;
	uint32_t from; /* the node that sent the last offer */
	uint64_t leader_term;
	uint64_t heard_ms;
	uint64_t began_ms;
	uint64_t again_ms; /* after a failure: not before this time */
	int said_code;	   /* the failure that was logged last */
	uint64_t said_ms;  /* when it was logged */
};

/* A complete snapshot that was reported to the core. Guarded by the lock. */
struct placing {
	bool wanted; /* the core wants it, and it was not passed to the executor yet */
	char dir[SINK_PATH_MAX];
	struct manifest m;
};

struct snapshots {
	struct snapshots_options o;
	struct loop *loop;
	struct snapshot_source *source;
	struct mailbox box;
	pthread_t thread;
	bool running;
	uint64_t next_ms; /* when the next round is due */
	struct order orders[ORDERS_MAX];
	struct snapshot_fetch fetches[CORE_GROUPS_MAX];
	pthread_mutex_t lock; /* guards placing; held only briefly */
	struct placing placing[CORE_GROUPS_MAX];
};

/* snapshots_fetch.c */
void fetch_offered(struct snapshots *s, uint32_t group, uint32_t from, uint64_t term,
		   uint64_t min_index, uint64_t now_ms);
void fetches_receive(struct snapshots *s, uint32_t from, struct slice body, uint64_t now_ms);
void fetch_taken(struct snapshots *s, uint32_t group, bool wanted, bool have);
void fetch_installed(struct snapshots *s, uint32_t group, uint64_t index);
void fetches_step(struct snapshots *s, uint64_t now_ms);

/* Sends a message that consists of a group, a term and an index. */
void snapshots_send(struct snapshots *s, uint32_t peer, uint8_t type, uint32_t group, uint64_t term,
		    uint64_t index);

#endif
