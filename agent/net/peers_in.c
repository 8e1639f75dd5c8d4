#include "agent/net/peers_state.h"

#include "common/clock.h"

#include <string.h>

#define FRAME_HEAD 5 /* before a frame's body */

static void answer_ping(struct peers *p, uint32_t peer, struct slice body)
{
	struct link *l = peers_link(p, peer, LINK_FAST);

	if (l)
		outbox_send(p->outbox, l, FAULT_PING, PEER_PONG, body, NULL, 0);
	link_unref(l);
}

/* Lock held. */
static void record_round_trip(struct net_peer *peer, uint64_t sent_us, uint64_t now_us)
{
	peer->rtt_us = now_us - sent_us;
	peer->rtt_ms = now_us / 1000;
	if (sent_us < peer->trip_ended_us)
		return;

	memmove(peer->trips_us + 1, peer->trips_us, (PEER_TRIPS - 1) * sizeof peer->trips_us[0]);
	peer->trips_us[0] = peer->rtt_us;
	peer->trip_ended_us = now_us;
}

static void take_pong(struct peers *p, uint32_t peer, struct slice body)
{
	uint64_t now_us = clock_mono_us(), sent_us;

	if (body.n != sizeof sent_us)
		return;
	memcpy(&sent_us, body.p, sizeof sent_us);
	if (sent_us > now_us)
		return;
	pthread_mutex_lock(&p->lock);
	struct net_peer *from = peers_find(p, peer);
	if (from)
		record_round_trip(from, sent_us, now_us);
	pthread_mutex_unlock(&p->lock);
}

static void answer_terms(struct peers *p, uint32_t peer)
{
	struct link *l = peers_link(p, peer, LINK_FAST);
	struct buf b;

	if (!l)
		return;
	buf_init(&b, TERMS_BYTES_MAX);
	if (p->ev.terms(p->ev.ctx, &b) && buf_ok(&b))
		outbox_send(p->outbox, l, FAULT_TERMS, PEER_TERMS_TELL, buf_slice(&b), NULL, 0);
	buf_done(&b);
	link_unref(l);
}

static void in_opened(void *ctx, struct link *l)
{
	struct peers *p = ctx;

	if (link_purpose_of(l) == LINK_STREAM)
		p->ev.stream.opened(p->ev.stream.ctx, l);
}

static void in_raft(struct peers *p, struct link *l, struct slice body)
{
	const struct link_identity *from = link_peer(l);
	struct message m;
	struct err e;
	uint64_t left_out;

	int rc = message_get(&m, body, &e);
	if (rc == 0 && m.raft.from == from->node_id && m.raft.to == p->self) {
		p->ev.receive(p->ev.ctx, &m);
		return;
	}
	if (rc == 0) {
		message_done(&m);
		err_set(&e, ERR_PROTOCOL, "a message from %u to %u", m.raft.from, m.raft.to);
	}
	if (log_allowed(&p->bad_limit, &left_out))
		log_warn("net", "dropped a message from %s: %s (%llu similar suppressed)",
			 from->name, e.text, (unsigned long long)left_out);
}

/* The link's user pointer holds the dialer's standing plus one; it is NULL before the
 * announcement. */
static unsigned standing_of(const struct link *l)
{
	uintptr_t said = (uintptr_t)link_user(l);

	return said ? (unsigned)said - 1 : PEER_STANDING_SILENT;
}

static void in_frame(void *ctx, struct link *l, uint8_t type, struct slice body)
{
	struct peers *p = ctx;
	uint32_t from = link_peer(l)->node_id;

	if (link_purpose_of(l) == LINK_STREAM) {
		p->ev.stream.frame(p->ev.stream.ctx, l, type, body);
		return;
	}
	bool says = type == PEER_TERMS_ASK && body.n > PEER_PING_BYTES && p->ev.announced;
	if (says)
		link_set_user(l, (void *)(uintptr_t)(p->ev.announced(p->ev.ctx, from, body) + 1));
	bool passed = !says && (!faults_any(p->ev.faults) ||
				faults_passes(p->ev.faults, FAULT_IN, from, clock_mono_ms()));
	pthread_mutex_lock(&p->lock);
	struct net_peer *peer = peers_find(p, from);
	bool known = peer != NULL;
	if (known && link_purpose_of(l) == LINK_FAST) {
		peer->heard_on = l;
		peer->standing = standing_of(l);
	}
	passed &= standing_of(l) >= p->least_standing;
	if (known && passed) {
		peer->heard_ms = clock_mono_ms();
		peer->received_bytes += FRAME_HEAD + body.n;
	}
	pthread_mutex_unlock(&p->lock);
	/* The node was removed; or it is so new that this node does not know it, and dials
	 * again. */
	if (!known) {
		link_close(l);
		return;
	}
	if (!passed)
		return;
	switch (type) {
	case PEER_RAFT:
		in_raft(p, l, body);
		break;
	case PEER_TERMS_ASK:
		if (body.n == PEER_PING_BYTES)
			answer_ping(p, from, body);
		else
			answer_terms(p, from);
		break;
	case PEER_PONG:
		take_pong(p, from, body);
		break;
	case PEER_TERMS_TELL:
		p->ev.terms_reported(p->ev.ctx, from, body);
		break;
	case PEER_SNAPSHOT_OFFER:
	case PEER_SNAPSHOT_ASK:
	case PEER_SNAPSHOT_TELL:
	case PEER_SNAPSHOT_DONE:
		p->ev.snapshot(p->ev.ctx, from, type, body);
		break;
	default:
		link_close(l);
	}
}

static void in_closed(void *ctx, struct link *l, const struct err *why)
{
	struct peers *p = ctx;

	if (link_purpose_of(l) == LINK_STREAM) {
		p->ev.stream.closed(p->ev.stream.ctx, l, why);
		return;
	}
	pthread_mutex_lock(&p->lock);
	struct net_peer *peer = peers_find(p, link_peer(l)->node_id);
	if (peer && peer->heard_on == l)
		peer->heard_on = NULL;
	bool down = peer && !peer->fast.up;
	pthread_mutex_unlock(&p->lock);
	/* Report the peer as down again: a dead leader's last messages may have arrived after the
	 * first report, and made it seem alive. */
	if (down)
		p->ev.down(p->ev.ctx, link_peer(l)->node_id);
}

struct link_events peers_in(struct peers *p)
{
	return (struct link_events){
		.opened = in_opened, .frame = in_frame, .closed = in_closed, .ctx = p};
}
