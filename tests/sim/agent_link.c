/* Implements common/link.h for simulated nodes, as far as streams need it, so that agent/stream
 * runs unchanged.
 *
 * A connection consists of two directions, each a queue of frames that arrive in order, as over
 * TCP. A lost frame arrives late and delays those after it. A cut direction holds all frames back
 * until it is healed or the silence timeout ends the link. Sometimes a link breaks, or a frame is
 * dropped, as the fault filter of a node does (agent/net/faults.h).
 *
 * A link belongs to a process: it is in its memory and dies with it. A connection belongs to the
 * world.
 */
#include "tests/sim/agent_link.h"

#include "agent/stream/wire.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define QUEUE_BYTES_MAX (64u << 20)

struct process *link_process(struct world *w, const struct end *end)
{
	struct process *p = &w->nodes[end->node - 1];

	return p->node && !p->opening && p->incarnation == end->incarnation ? p : NULL;
}

bool link_is_cut(const struct world *w, const struct connection *c, unsigned from)
{
	return w->nodes[c->ends[from].node - 1].links[c->ends[!from].node].cut;
}

void link_way_clear(struct way *way)
{
	for (struct frame *f = way->first, *next; f; f = next) {
		next = f->next;
		free(f);
	}
	way->first = NULL;
	way->last = &way->first;
	way->bytes = 0;
}

/* Of the frames that a dying or closing end has sent, all, some or none still arrive. */
static void way_lose_tail(struct world *w, struct way *way)
{
	struct frame **at = &way->first;

	if (world_chance(w, 500))
		return;
	while (*at && ((*at)->kind == FRAME_OPENED || world_chance(w, 700)))
		at = &(*at)->next;
	struct way tail = {.first = *at};
	*at = NULL;
	way->last = at;
	link_way_clear(&tail);
	way->bytes = 0;
	for (const struct frame *f = way->first; f; f = f->next)
		way->bytes += f->n;
}

/* --- frames in transit --- */

static void fire_way(struct world *w, struct event *ev);

static void arm(struct world *w, struct connection *c, unsigned from, uint64_t at_us)
{
	struct event *ev = event_new(w, fire_way, 0);

	c->ways[from].armed = true;
	ev->at_us = at_us;
	ev->node = c->ends[!from].node;
	ev->p = c;
	ev->a = from;
	event_push(w, ev);
}

static uint64_t arrival(struct world *w, struct connection *c, unsigned from, uint8_t type,
			uint64_t spent_us)
{
	const struct process *p = &w->nodes[c->ends[from].node - 1];
	uint64_t us = w->now_us + spent_us + w->weather.delay_us +
		      world_random(w, w->weather.spread_us + 1);

	if (type == STREAM_SNAPSHOT_TELL && !w->calm)
		us += world_random(w, w->copy_us + 1);
	if (world_chance(w, w->weather.loss))
		us += world_between(w, 5000, 200000);
	if (us < p->links[c->ends[!from].node].stall_us)
		us = p->links[c->ends[!from].node].stall_us;
	return us > c->ways[from].last_us ? us : c->ways[from].last_us + 1;
}

struct frame *link_frame(int kind, uint8_t type, size_t n)
{
	struct frame *f = calloc(1, sizeof *f + n);

	assert(f);
	f->kind = kind;
	f->type = type;
	f->n = n;
	return f;
}

void link_put(struct world *w, struct connection *c, unsigned from, struct frame *f,
	      uint64_t spent_us)
{
	struct way *way = &c->ways[from];

	f->at_us = way->last_us = arrival(w, c, from, f->type, spent_us);
	*way->last = f;
	way->last = &f->next;
	way->bytes += f->n;
	if (!way->armed)
		arm(w, c, from, f->at_us);
}

struct telling {
	struct connection *c;
	unsigned side;
	int code;
	const char *text;
	const struct frame *frame;
};

/* Tells this end, once, that its link is closed. */
static void do_closed(struct process *p, void *arg)
{
	struct telling *t = arg;
	struct link *l = t->c->ends[t->side].link;
	struct err e;

	(void)p;
	if (!l || l->told)
		return;
	l->told = l->closing = true;
	l->open = false;
	t->c->ends[t->side].link = NULL;
	err_set(&e, t->code, "%s", t->text);
	l->ev.closed(l->ev.ctx, l, &e);
	link_unref(l);
}

static void closed_now(struct world *w, struct connection *c, unsigned side, int code,
		       const char *text)
{
	struct process *p = link_process(w, &c->ends[side]);
	struct telling t = {.c = c, .side = side, .code = code, .text = text};

	world_trace(w, "node %u: its link to node %u ends: %s", c->ends[side].node,
		    c->ends[!side].node, text);
	if (p && process_enter(p, do_closed, &t))
		process_schedule(p);
}

static void fire_closed(struct world *w, struct event *ev)
{
	struct connection *c = ev->p;
	struct process *p = link_process(w, &c->ends[ev->a]);

	if (p && process_paused(p)) {
		ev->at_us = p->paused_until_us + world_random(w, 500);
		event_push(w, ev);
		return;
	}
	world_note(w, ev->node, 950);
	closed_now(w, c, (unsigned)ev->a, (int)(int64_t)ev->b, (const char *)ev->body.data);
	event_free(ev);
}

void link_close_in(struct world *w, struct connection *c, unsigned side, int code, const char *text,
		   uint64_t us)
{
	struct event *ev = event_new(w, fire_closed, us);

	ev->node = c->ends[side].node;
	ev->p = c;
	ev->a = side;
	ev->b = (uint64_t)(int64_t)code;
	buf_append(&ev->body, text, strlen(text) + 1);
	event_push(w, ev);
}

static void do_frame(struct process *p, void *arg)
{
	struct telling *t = arg;
	struct link *l = t->c->ends[t->side].link;
	const struct frame *f = t->frame;

	(void)p;
	if (!l || l->closing)
		return;
	if (f->kind == FRAME_OPENED) {
		l->open = true;
		l->ev.opened(l->ev.ctx, l);
	} else if (l->open) {
		l->stats.received_frames++;
		l->stats.received_bytes += f->n;
		l->ev.frame(l->ev.ctx, l, f->type, slice_of(f->body, f->n));
	}
}

static void deliver(struct world *w, struct connection *c, unsigned from, struct frame *f)
{
	struct process *p = link_process(w, &c->ends[!from]);
	struct telling t = {.c = c, .side = !from, .frame = f};

	if (!p)
		return;
	world_note(w, p->id, 900 + (unsigned)f->kind);
	if (f->kind == FRAME_CLOSED) {
		closed_now(w, c, !from, ERR_CLOSED, "the other end closed it");
		return;
	}
	if (f->kind == FRAME_BODY)
		account_delivered(c->account, f->type, slice_of(f->body, f->n));
	if (process_enter(p, do_frame, &t))
		process_schedule(p);
}

static void fire_way(struct world *w, struct event *ev)
{
	struct connection *c = ev->p;
	unsigned from = (unsigned)ev->a;
	struct way *way = &c->ways[from];
	struct process *p = link_process(w, &c->ends[!from]);
	struct frame *f = way->first;

	event_free(ev);
	way->armed = false;
	if (!p || !c->ends[!from].link)
		link_way_clear(way);
	f = way->first;
	if (!f)
		return;
	if (f->at_us > w->now_us) {
		arm(w, c, from, f->at_us);
	} else if (process_paused(p)) {
		arm(w, c, from, p->paused_until_us + world_random(w, 500));
	} else if (link_is_cut(w, c, from)) {
		arm(w, c, from, w->now_us + world_between(w, 20000, 100000));
	} else {
		way->first = f->next;
		if (!way->first)
			way->last = &way->first;
		way->bytes -= f->n;
		if (way->first)
			arm(w, c, from,
			    way->first->at_us > w->now_us ? way->first->at_us : w->now_us + 1);
		deliver(w, c, from, f);
		free(f);
	}
}

/* --- silence timeout --- */

static void watch_end(struct world *w, struct connection *c, unsigned side)
{
	const struct process *p = link_process(w, &c->ends[side]);
	const struct sim_link *l = &w->nodes[c->ends[!side].node - 1].links[c->ends[side].node];

	if (!p || !c->ends[side].link || process_paused(p))
		return;
	uint64_t silence_us = p->conf.silence_ms * 1000ull;
	if ((l->cut && w->now_us > l->cut_us + silence_us &&
	     w->now_us > c->begun_us + LINK_DIAL_US) ||
	    (c->silent_us && w->now_us > c->silent_us + silence_us)) {
		link_put(w, c, side, link_frame(FRAME_CLOSED, 0, 0), 0);
		closed_now(w, c, side, ERR_TIMEOUT, "nothing was heard");
	}
}

void link_fire_watch(struct world *w, struct event *ev)
{
	struct connection *c = ev->p;

	for (unsigned side = 0; side < 2; side++)
		watch_end(w, c, side);
	if (!c->ends[0].link && !c->ends[1].link) {
		event_free(ev);
		return;
	}
	/* Sometimes a connection breaks for both ends. */
	if (!w->calm && world_chance(w, w->weather.client_loss / 8)) {
		for (unsigned side = 0; side < 2; side++)
			link_close_in(w, c, side, ERR_CLOSED, "the connection broke",
				      world_between(w, 1, 3000));
	}
	ev->at_us = w->now_us + LINK_WATCH_US;
	event_push(w, ev);
}

/* --- using a link --- */

static int send_parts(struct link *l, uint8_t type, const struct slice *parts, size_t n)
{
	struct process *p = l->p;
	struct world *w = p->world;
	size_t bytes = 0;

	for (size_t i = 0; i < n; i++)
		bytes += parts[i].n;
	if (!l->open)
		return ERR_CLOSED;
	if (l->c->ways[l->side].bytes + bytes > QUEUE_BYTES_MAX)
		return ERR_BUSY;
	process_effect(p, EFFECT_STREAM, false);
	struct frame *f = link_frame(FRAME_BODY, type, bytes);
	for (size_t i = 0, at = 0; i < n; at += parts[i++].n)
		if (parts[i].n)
			memcpy(f->body + at, parts[i].p, parts[i].n);
	world_note_bytes(w, f->body, f->n);
	world_trace(w, "node %u -> %u: stream frame %u of %zu bytes", p->id, l->peer.node_id, type,
		    bytes);
	account_sent(l->c->account, type, slice_of(f->body, f->n));
	if (type == STREAM_SNAPSHOT_TELL) {
		mending_check_snapshot(p, slice_of(f->body, f->n));
		faults_at_copy(w, p->id, l->peer.node_id);
	}
	l->stats.sent_frames++;
	l->stats.sent_bytes += bytes;
	if (!w->calm && !(w->deaf_sources && l->side == 1) && world_chance(w, w->stream_loss))
		free(f);
	else
		link_put(w, l->c, l->side, f, p->spent_us);
	process_effect(p, EFFECT_STREAM, true);
	return 0;
}

int link_send(struct link *l, uint8_t type, const struct slice *parts, size_t n)
{
	struct memory *before = process_leave();
	int rc = send_parts(l, type, parts, n);

	process_back(before);
	return rc;
}

int link_send_blobs(struct link *l, uint8_t type, struct slice head, struct blob *const *blobs,
		    size_t n)
{
	struct slice parts[8] = {head};

	assert(n < 8);
	for (size_t i = 0; i < n; i++)
		parts[i + 1] = blob_slice(blobs[i]);
	return link_send(l, type, parts, n + 1);
}

void link_close(struct link *l)
{
	struct memory *before = process_leave();

	if (!l->closing) {
		struct world *w = l->p->world;
		l->closing = true;
		l->open = false;
		way_lose_tail(w, &l->c->ways[l->side]);
		link_put(w, l->c, l->side, link_frame(FRAME_CLOSED, 0, 0), l->p->spent_us);
		link_close_in(w, l->c, l->side, ERR_CLOSED, "closed here", world_delay(w, 50));
	}
	process_back(before);
}

struct link *link_ref(struct link *l)
{
	l->refs++;
	return l;
}

void link_unref(struct link *l)
{
	if (l && --l->refs == 0)
		free(l);
}

const struct link_identity *link_peer(const struct link *l)
{
	return &l->peer;
}

void *link_user(const struct link *l)
{
	return l->user;
}

void link_set_user(struct link *l, void *user)
{
	l->user = user;
}

void link_stats(const struct link *l, struct link_stats *ret_stats)
{
	*ret_stats = l->stats;
	ret_stats->queued_bytes = l->c->ways[l->side].bytes;
}

/* --- when processes die --- */

void links_process_died(struct process *p)
{
	struct world *w = p->world;

	for (struct connection *c = w->connections; c; c = c->next) {
		for (unsigned side = 0; side < 2; side++) {
			struct end *end = &c->ends[side];
			if (end->node != p->id || !end->link || end->incarnation != p->incarnation)
				continue;
			end->link = NULL;
			way_lose_tail(w, &c->ways[side]);
			/* Usually the peer learns of it at once, sometimes only by the silence
			 * timeout. */
			if (world_chance(w, 850))
				link_put(w, c, side, link_frame(FRAME_CLOSED, 0, 0), 0);
			else
				c->silent_us = w->now_us;
		}
	}
}

void links_done(struct world *w)
{
	for (struct connection *c = w->connections, *next; c; c = next) {
		next = c->next;
		for (unsigned i = 0; i < 2; i++)
			link_way_clear(&c->ways[i]);
		account_free(c->account);
		free(c);
	}
	w->connections = NULL;
}
