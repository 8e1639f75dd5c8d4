#include "agent/net/peers_state.h"

#include "common/clock.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define BACKOFF_MIN_MS 50
#define BACKOFF_MAX_MS 1000
#define TELL_REFUSED_MS 60000
#define RTT_GOOD_MS 5000
#define HEAD_BYTES_MAX (1u << 20)
/* Blobs in one append; one message may have as many entries. */
#define BLOBS_MAX 512

/* Sends the announcement, which must be the first frame on the link. */
static void announce(struct peers *p, struct link *l)
{
	struct buf b;

	if (!p->ev.announce)
		return;
	buf_init(&b, HEAD_BYTES_MAX);
	p->ev.announce(p->ev.ctx, &b);
	struct slice body = buf_slice(&b);
	if (buf_ok(&b))
		link_send(l, PEER_TERMS_ASK, &body, 1);
	buf_done(&b);
}

static void lane_opened(void *ctx, struct link *l)
{
	struct lane *lane = ctx;
	struct peers *p = lane->peer->all;

	announce(p, l);
	pthread_mutex_lock(&p->lock);
	lane->up = true;
	lane->backoff_ms = BACKOFF_MIN_MS;
	if (lane->purpose == LINK_FAST)
		lane->peer->end = PEER_END_NOT;
	pthread_mutex_unlock(&p->lock);
	if (lane->purpose == LINK_FAST)
		log_info("net", "connected to %s (%s)", lane->peer->node.name,
			 lane->peer->node.peer);
}

/* On the links that this node dials, a peer only sends answers. */
static void lane_frame(void *ctx, struct link *l, uint8_t type, struct slice body)
{
	(void)ctx;
	(void)type;
	(void)body;
	link_close(l);
}

/* Both ends log why they do not talk. This is the refused end, which logs it once a minute. */
static void tell_refused(struct lane *lane, const struct err *why)
{
	uint64_t now_ms = clock_mono_ms();

	if (why->code != ERR_AUTH || lane->purpose != LINK_FAST ||
	    (lane->peer->logged_ms != 0 && now_ms < lane->peer->logged_ms + TELL_REFUSED_MS))
		return;
	lane->peer->logged_ms = now_ms;
	log_warn("net",
		 "%s (%s) rejected this node: %s; if this node was removed from the cluster, stop "
		 "it; otherwise compare the members' keys (drover member list)",
		 lane->peer->node.name, lane->peer->node.peer, why->text);
}

static enum peer_end end_of(const struct err *why, bool was_up)
{
	if (was_up)
		return why->code == ERR_CLOSED ? PEER_END_CLOSED : PEER_END_OTHER;
	return why->sys_errno == ECONNREFUSED ? PEER_END_REFUSED
	       : why->sys_errno		      ? PEER_END_UNREACHABLE
					      : PEER_END_OTHER;
}

static void lane_closed(void *ctx, struct link *l, const struct err *why)
{
	struct lane *lane = ctx;
	struct peers *p = lane->peer->all;

	(void)l;
	pthread_mutex_lock(&p->lock);
	bool was_up = lane->up;
	struct link *gone = lane->link;
	if (gone) {
		struct link_stats s;
		link_stats(gone, &s);
		lane->ended_bytes += s.sent_bytes;
	}
	lane->link = NULL;
	lane->up = false;
	if (lane->purpose == LINK_FAST)
		lane->peer->end = end_of(why, was_up);
	lane->dial_at_ms = clock_mono_ms() + lane->backoff_ms;
	if (lane->backoff_ms < BACKOFF_MAX_MS)
		lane->backoff_ms *= 2;
	bool left = lane->peer->gone;
	pthread_mutex_unlock(&p->lock);
	link_unref(gone);
	if (was_up && lane->purpose == LINK_FAST && !left)
		log_warn("net", "connection to %s (%s) lost: %s", lane->peer->node.name,
			 lane->peer->node.peer, why->text);
	else if (!was_up && !left)
		tell_refused(lane, why);
	if (was_up)
		p->ev.down(p->ev.ctx, lane->peer->node.id);
	pthread_mutex_lock(&p->lock);
	lane->peer->links--;
	pthread_mutex_unlock(&p->lock);
}

/* After hosts have moved, either agent.ini or the cluster may have the newer address, so they are
 * tried in turns. Whichever node answers must prove its identity. */
static const char *address_of(struct net_peer *peer)
{
	const struct agent_conf *conf = peer->all->conf;
	bool other = peer->dials++ % 4 > 1; /* counts the dials of both lanes */

	for (uint32_t i = 0; i < conf->peers_n && other; i++) {
		if (conf->peers[i].id == peer->node.id)
			return conf->peers[i].peer;
	}
	return peer->node.peer;
}

static void lane_dial(struct lane *lane, uint64_t now_ms)
{
	struct net_peer *peer = lane->peer;
	struct peers *p = peer->all;
	struct link_events ev = {
		.opened = lane_opened, .frame = lane_frame, .closed = lane_closed, .ctx = lane};
	struct link_identity expect = {.kind = LINK_NODE, .node_id = peer->node.id};
	struct link *l = NULL;
	struct err e;

	memcpy(expect.key, peer->node.key, sizeof expect.key);
	memcpy(expect.name, peer->node.name, sizeof expect.name);
	if (!lane->link && now_ms >= lane->dial_at_ms) {
		if (link_dial(p->hub, address_of(peer), lane->purpose, &expect, &ev, &l, &e) == 0) {
			lane->link = l;
			peer->links++;
		} else {
			lane->dial_at_ms = now_ms + BACKOFF_MAX_MS;
		}
	}
}

static void free_gone(struct peers *p)
{
	for (struct net_peer **at = &p->gone; *at;) {
		struct net_peer *peer = *at;
		if (peer->links > 0) {
			at = &peer->next_gone;
			continue;
		}
		*at = peer->next_gone;
		free(peer);
	}
}

void peers_tick(struct peers *p, uint64_t now_ms)
{
	faults_tick(p->ev.faults, now_ms);
	/* Lock held, so that lane_closed cannot run before lane->link is set. */
	pthread_mutex_lock(&p->lock);
	for (uint32_t i = 0; i < p->n; i++) {
		lane_dial(&p->row[i]->fast, now_ms);
		lane_dial(&p->row[i]->bulk, now_ms);
	}
	free_gone(p);
	pthread_mutex_unlock(&p->lock);
}

struct net_peer *peers_find(struct peers *p, uint32_t id)
{
	for (uint32_t i = 0; i < p->n; i++) {
		if (p->row[i]->node.id == id)
			return p->row[i];
	}
	return NULL;
}

/* Lock held. If more than PEER_STANDING_SILENT is required, the peer must announce itself first. */
static bool is_admitted(const struct peers *p, const struct net_peer *peer)
{
	return (peer->heard_on ? peer->standing : PEER_STANDING_SILENT) >= p->least_standing;
}

struct link *peers_link(struct peers *p, uint32_t id, enum link_purpose purpose)
{
	struct link *l = NULL;

	pthread_mutex_lock(&p->lock);
	struct net_peer *to = peers_find(p, id);
	struct lane *lane = !to ? NULL : purpose == LINK_BULK ? &to->bulk : &to->fast;
	if (lane && lane->up && lane->link && is_admitted(p, to))
		l = link_ref(lane->link);
	pthread_mutex_unlock(&p->lock);
	return l;
}

bool peers_up(struct peers *p, uint32_t peer)
{
	pthread_mutex_lock(&p->lock);
	struct net_peer *to = peers_find(p, peer);
	bool up = to && to->fast.up;
	pthread_mutex_unlock(&p->lock);
	return up;
}

void peers_require(struct peers *p, unsigned least_standing)
{
	pthread_mutex_lock(&p->lock);
	p->least_standing = least_standing;
	pthread_mutex_unlock(&p->lock);
}

bool peers_standing(struct peers *p, uint32_t peer, unsigned *ret_standing)
{
	pthread_mutex_lock(&p->lock);
	const struct net_peer *from = peers_find(p, peer);
	bool heard = from && from->heard_on;
	if (heard)
		*ret_standing = from->standing;
	pthread_mutex_unlock(&p->lock);
	return heard;
}

/* Lock held. */
static void add_lane(const struct lane *lane, struct peer_state *s)
{
	struct link_stats now = {0};

	if (lane->link)
		link_stats(lane->link, &now);
	s->sent_bytes += lane->ended_bytes + now.sent_bytes;
	s->queued_bytes += now.queued_bytes;
}

/* Lock held. */
static uint64_t sustained_rtt_us(const struct net_peer *peer)
{
	uint64_t least = peer->rtt_us;

	for (unsigned i = 0; i < PEER_TRIPS; i++) {
		if (peer->trips_us[i] < least)
			least = peer->trips_us[i];
	}
	return least;
}

uint32_t peers_list(struct peers *p, struct peer_state *ret_states)
{
	pthread_mutex_lock(&p->lock);
	uint64_t now_ms = clock_mono_ms();
	uint32_t n = p->n;
	for (uint32_t i = 0; i < n; i++) {
		const struct net_peer *peer = p->row[i];
		bool good = peer->rtt_ms != 0 && now_ms < peer->rtt_ms + RTT_GOOD_MS;
		ret_states[i] = (struct peer_state){
			.id = peer->node.id,
			.up = peer->fast.up,
			.rtt_us = good ? peer->rtt_us : 0,
			.heard_ms = peer->heard_ms ? now_ms - peer->heard_ms : UINT64_MAX,
			.sustained_rtt_us = good ? sustained_rtt_us(peer) : 0,
			.end = peer->end,
			.received_bytes = peer->received_bytes,
		};
		add_lane(&peer->fast, &ret_states[i]);
		add_lane(&peer->bulk, &ret_states[i]);
	}
	pthread_mutex_unlock(&p->lock);
	return n;
}

bool peers_send(struct peers *p, uint32_t group, const struct raft_message *m,
		const struct wal_entry *entries, size_t n)
{
	struct blob *blobs[BLOBS_MAX];
	struct buf head;
	int rc = ERR_LIMIT;

	if (n > BLOBS_MAX)
		return false;
	struct link *l = peers_link(p, m->to, n > 0 ? LINK_BULK : LINK_FAST);
	if (!l)
		return false;
	buf_init(&head, HEAD_BYTES_MAX);
	message_put(&head, group, m, entries, n);
	for (size_t i = 0; i < n; i++)
		blobs[i] = entries[i].data;
	if (buf_ok(&head))
		rc = outbox_send(p->outbox, l, message_type(m->kind, n), PEER_RAFT,
				 buf_slice(&head), blobs, n);
	buf_done(&head);
	link_unref(l);
	return rc == 0;
}

bool peers_send_snapshot(struct peers *p, uint32_t peer, uint8_t type, struct slice body)
{
	struct link *l = peers_link(p, peer, type == PEER_SNAPSHOT_TELL ? LINK_BULK : LINK_FAST);

	if (!l)
		return false;
	int rc = outbox_send(p->outbox, l, FAULT_SNAPSHOT, type, body, NULL, 0);
	link_unref(l);
	return rc == 0;
}

/* A ping contains the time when it was sent, so that nothing has to be stored. */
static void ask_all(struct peers *p, bool ping)
{
	uint32_t ids[CONF_NODES_MAX], n = 0;

	pthread_mutex_lock(&p->lock);
	for (uint32_t i = 0; i < p->n; i++)
		ids[n++] = p->row[i]->node.id;
	pthread_mutex_unlock(&p->lock);
	for (uint32_t i = 0; i < n; i++) {
		struct link *l = peers_link(p, ids[i], LINK_FAST);
		uint64_t now_us = clock_mono_us();
		if (l)
			outbox_send(p->outbox, l, ping ? FAULT_PING : FAULT_TERMS, PEER_TERMS_ASK,
				    slice_of(&now_us, ping ? PEER_PING_BYTES : 0), NULL, 0);
		link_unref(l);
	}
}

void peers_ask_terms(struct peers *p)
{
	ask_all(p, false);
}

void peers_announce(struct peers *p)
{
	struct link *links[2 * CONF_NODES_MAX];
	uint32_t n = 0;

	pthread_mutex_lock(&p->lock);
	for (uint32_t i = 0; i < 2 * p->n; i++) {
		const struct lane *lane = i % 2 ? &p->row[i / 2]->bulk : &p->row[i / 2]->fast;
		if (lane->up && lane->link)
			links[n++] = link_ref(lane->link);
	}
	pthread_mutex_unlock(&p->lock);
	for (uint32_t i = 0; i < n; i++) {
		announce(p, links[i]);
		link_unref(links[i]);
	}
}

void peers_ping(struct peers *p)
{
	ask_all(p, true);
}

int peers_new(struct peers **ret_peers, struct hub *h, const struct agent_conf *conf,
	      const struct peers_events *ev, struct err *e)
{
	struct peers *p = calloc(1, sizeof *p);

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for the peers' links");
	p->hub = h;
	p->ev = *ev;
	p->self = conf->id;
	p->conf = conf;
	p->least_standing = PEER_STANDING_SILENT;
	pthread_mutex_init(&p->lock, NULL);
	*ret_peers = p;
	int rc = outbox_new(&p->outbox, ev->faults, e);
	return rc ? rc : peers_set(p, conf->peers, conf->peers_n, e);
}

static bool same_node(const struct conf_node *a, const struct conf_node *b)
{
	return a->id == b->id && strcmp(a->name, b->name) == 0 && strcmp(a->peer, b->peer) == 0 &&
	       memcmp(a->key, b->key, LINK_KEY_BYTES) == 0;
}

static struct net_peer *peer_new(struct peers *p, const struct conf_node *node)
{
	struct net_peer *peer = calloc(1, sizeof *peer);

	if (!peer)
		return NULL;
	peer->all = p;
	peer->node = *node;
	peer->fast =
		(struct lane){.peer = peer, .purpose = LINK_FAST, .backoff_ms = BACKOFF_MIN_MS};
	peer->bulk =
		(struct lane){.peer = peer, .purpose = LINK_BULK, .backoff_ms = BACKOFF_MIN_MS};
	return peer;
}

static void part_from(struct peers *p, struct net_peer *peer)
{
	peer->gone = true;
	peer->next_gone = p->gone;
	p->gone = peer;
	if (peer->fast.link)
		link_close(peer->fast.link);
	if (peer->bulk.link)
		link_close(peer->bulk.link);
}

int peers_set(struct peers *p, const struct conf_node *nodes, uint32_t n, struct err *e)
{
	struct net_peer *row[CONF_NODES_MAX] = {NULL};
	uint32_t row_n = 0;
	bool ok = true;

	pthread_mutex_lock(&p->lock);
	for (uint32_t i = 0; i < n && row_n < CONF_NODES_MAX && ok; i++) {
		/* Replicas dial other nodes and are never dialed. */
		if (nodes[i].id == p->self || nodes[i].role == CONF_REPLICA ||
		    agent_conf_is_replica(p->conf))
			continue;
		struct net_peer *peer = peers_find(p, nodes[i].id);
		if (!peer || !same_node(&peer->node, &nodes[i]))
			peer = peer_new(p, &nodes[i]);
		row[row_n++] = peer;
		ok = peer != NULL;
	}
	for (uint32_t i = 0; i < p->n && ok; i++) {
		bool stays = false;
		for (uint32_t k = 0; k < row_n; k++)
			stays |= row[k] == p->row[i];
		if (!stays)
			part_from(p, p->row[i]);
	}
	if (ok) {
		memcpy(p->row, row, row_n * sizeof row[0]);
		p->n = row_n;
	}
	pthread_mutex_unlock(&p->lock);
	if (!ok)
		return err_set(e, ERR_NOMEM, "no memory for the peers' links");
	if (p->ev.faults)
		faults_peers(p->ev.faults, nodes, n);
	return 0;
}

int peers_listen(struct peers *p, struct err *e)
{
	struct link_events in = peers_in(p);
	unsigned purposes = 1u << LINK_FAST | 1u << LINK_BULK;
	if (p->ev.stream.frame)
		purposes |= 1u << LINK_STREAM;
	return link_listen(p->hub, p->conf->peer, purposes, &in, &p->listener, e);
}

void peers_free(struct peers *p)
{
	if (!p)
		return;
	outbox_free(p->outbox);
	while (p->n > 0)
		free(p->row[--p->n]);
	while (p->gone) {
		struct net_peer *peer = p->gone;
		p->gone = peer->next_gone;
		free(peer);
	}
	pthread_mutex_destroy(&p->lock);
	free(p);
}
