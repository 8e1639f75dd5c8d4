/* The links between this node and its peers.
 *
 * This node dials two links to every peer and only sends on them: fast (everything small) and bulk
 * (appends with entries), so that a heartbeat never waits behind megabytes. It receives on the
 * links that the peers dial. While a link is down its frames are dropped; Raft tolerates loss. Lost
 * links are dialed again with back-off.
 *
 * All Raft messages, questions for terms and snapshot frames pass through the fault filter
 * (faults.h), when sent (outbox.h) and when received. A message that it drops counts as sent, as on
 * a network that loses it.
 *
 * A ping uses the fast link, and its answer the other node's fast link. So the round trip is that
 * of a small message and includes the fault filter's effect.
 *
 * Each link begins with an announcement by its dialer. `announce` writes it; at the other end
 * `announced` turns it into a number, the peer's standing. A peer that does not announce itself has
 * PEER_STANDING_SILENT. Messages from and to peers below the standing set by peers_require are
 * dropped. Announcements do not pass through the fault filter.
 *
 * The set of peers may change at any time (peers_set). A node that is no longer a peer is neither
 * dialed nor heard; one whose address has changed is dialed there.
 *
 * Threads: peers_send, peers_ping, peers_up and peers_list: any. peers_tick and peers_set: one. The
 * receiver is called on link threads and must only enqueue; the same holds for `down`, which is
 * called when the links to a peer have ended.
 */
#ifndef DROVER_AGENT_NET_PEERS_H
#define DROVER_AGENT_NET_PEERS_H

#include "agent/net/faults.h"
#include "agent/net/message.h"
#include "common/config/conf.h"
#include "common/link.h"

#define PEER_STANDING_SILENT 1

struct peers;

struct peers_events {
	/* Takes ownership of the message. */
	void (*receive)(void *ctx, struct message *take_message);
	/* A peer asks for this node's terms: writes the answer to *b, as PEER_TERMS_TELL's body.
	 * false: this node cannot answer. */
	bool (*terms)(void *ctx, struct buf *b);
	void (*terms_reported)(void *ctx, uint32_t peer, struct slice terms);
	void (*down)(void *ctx, uint32_t peer);
	/* A frame PEER_SNAPSHOT_*; its body is valid only during the call. */
	void (*snapshot)(void *ctx, uint32_t peer, uint8_t type, struct slice body);
	/* Announcements: bodies longer than a ping, valid during the call. Set both or none. */
	void (*announce)(void *ctx, struct buf *b);
	unsigned (*announced)(void *ctx, uint32_t peer, struct slice body);
	/* For links of purpose LINK_STREAM, which are refused if `frame` is not set. */
	struct link_events stream;
	struct faults *faults; /* borrowed; NULL: there are no faults */
	void *ctx;
};

/* Starts with conf's peers. Dials at the first peers_tick and listens on conf->peer from
 * peers_listen on; callbacks may come from then on. */
int peers_new(struct peers **ret_peers, struct hub *h, const struct agent_conf *conf,
	      const struct peers_events *ev, struct err *e);
int peers_listen(struct peers *p, struct err *e);
/* Replaces the set of peers (this node itself is skipped). Links to unchanged peers stay up. At
 * most CONF_NODES_MAX. ERR_NOMEM: nothing has changed. */
int peers_set(struct peers *p, const struct conf_node *nodes, uint32_t n, struct err *e);
/* Call after the hub has ended, since that closes the links and the listener. */
void peers_free(struct peers *p);

bool peers_send(struct peers *p, uint32_t group, const struct raft_message *m,
		const struct wal_entry *entries, size_t n);
/* Sends a frame PEER_SNAPSHOT_*; large ones use the bulk link. false: it was not accepted. */
bool peers_send_snapshot(struct peers *p, uint32_t peer, uint8_t type, struct slice body);
void peers_ask_terms(struct peers *p);
/* Repeats the announcement on all open links, after its content has changed. Any thread. */
void peers_announce(struct peers *p);

/* Dials links that are down and due, and lets faults expire; call about ten times a second. */
void peers_tick(struct peers *p, uint64_t now_ms);

/* Measures the round trip to each peer. Call about once a second, but not between link_hold and
 * link_release, since that delay would be included. */
void peers_ping(struct peers *p);

/* Whether the fast link to this peer is up. */
bool peers_up(struct peers *p, uint32_t peer);

/* Sets the lowest accepted standing; initially all but standing 0 are accepted. Any thread. */
void peers_require(struct peers *p, unsigned least_standing);
/* The standing that the peer announced on its open fast link. false: none is open, or nothing has
 * been received on it yet. Any thread. */
bool peers_standing(struct peers *p, uint32_t peer, unsigned *ret_standing);

/* How the last fast link to a peer ended, or why there is none. PEER_END_NOT while one is open. */
enum peer_end {
	PEER_END_NOT,
	PEER_END_CLOSED,      /* by the other node, or by its system when the process ended */
	PEER_END_REFUSED,     /* the host answers, but nothing listens on the port */
	PEER_END_UNREACHABLE, /* the host does not answer, or there is no route to it */
	PEER_END_OTHER,
};

#define PEER_TRIPS 3

struct peer_state {
	uint32_t id;
	bool up;	   /* as peers_up */
	uint64_t rtt_us;   /* of the newest ping; 0: unknown or too old */
	uint64_t heard_ms; /* ms since a frame was received from it; UINT64_MAX: never */
	/* The least of rtt_us and the last PEER_TRIPS round trips that did not overlap. A single
	 * stall does not raise it, however many pings it delays. */
	uint64_t sustained_rtt_us;
	enum peer_end end;
	uint64_t queued_bytes; /* waiting to be sent to it, on both links */
	/* Since it became a peer at this address: bytes written to its links, and bytes received
	 * from it that the fault filter let pass. */
	uint64_t sent_bytes, received_bytes;
};
/* ret_states: CONF_NODES_MAX. Returns their number. */
uint32_t peers_list(struct peers *p, struct peer_state *ret_states);

#endif
