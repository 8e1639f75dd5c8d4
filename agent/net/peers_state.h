/* Internal state of peers.h: peers.c has the links that are dialed, peers_in.c the accepted
 * ones. */
#ifndef DROVER_AGENT_NET_PEERS_STATE_H
#define DROVER_AGENT_NET_PEERS_STATE_H

#include "agent/net/outbox.h"
#include "agent/net/peers.h"
#include "common/log.h"

#include <pthread.h>

struct net_peer;

/* One of a peer's two outgoing links. */
struct lane {
	struct net_peer *peer;
	enum link_purpose purpose;
	struct link *link; /* a reference; NULL: must be dialed */
	bool up;
	uint64_t ended_bytes; /* sent on earlier links */
	uint64_t dial_at_ms;
	uint32_t backoff_ms;
};

/* Freed when it is no longer a peer and its links' last callbacks have returned. */
struct net_peer {
	struct peers *all;
	struct conf_node node; /* never changes: a new address makes a new peer */
	struct lane fast, bulk;
	uint64_t logged_ms; /* last log line about its refusal; fast lane's callbacks only */
	bool gone;
	unsigned dials;
	unsigned links; /* dialed links whose `closed` callback has not returned yet */
	struct net_peer *next_gone;
	uint64_t heard_ms; /* monotonic; 0: never */
	enum peer_end end;
	uint64_t received_bytes;
	uint64_t rtt_us, rtt_ms; /* of the newest ping, and when it was measured */
	/* The latest round trips that did not overlap, newest first, and when the newest ended. */
	uint64_t trips_us[PEER_TRIPS], trip_ended_us;
	/* The fast link that the peer has dialed, once something was received on it, and the
	 * standing announced there. */
	const struct link *heard_on;
	unsigned standing;
};

struct peers {
	struct hub *hub;
	struct outbox *outbox;
	struct peers_events ev;
	uint32_t self;
	const struct agent_conf *conf;
	struct listener *listener;
	pthread_mutex_t lock; /* guards all below except the limit */
	uint32_t n;
	struct net_peer *row[CONF_NODES_MAX];
	struct net_peer *gone; /* removed peers; freed when their links have ended */
	unsigned least_standing;
	struct log_limit bad_limit;
};

/* Lock held. NULL: there is no such peer. */
struct net_peer *peers_find(struct peers *p, uint32_t id);
/* Returns a reference to the open link; NULL if there is none, or if it may not be used. */
struct link *peers_link(struct peers *p, uint32_t id, enum link_purpose purpose);

/* peers_in.c: the callbacks for accepted links. */
struct link_events peers_in(struct peers *p);

#endif
