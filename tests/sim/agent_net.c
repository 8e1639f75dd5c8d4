/* Implements agent/net/peers.h for simulated nodes: messages are byte strings in transit.
 *
 * A link connects two processes: a message to a process that has died does not reach its successor.
 * Within a link, messages are lost, duplicated, reordered, delayed and replayed.
 */
#include "tests/sim/agent_world.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define OLD_MAX 128

struct peers {
	struct process *p;
	struct peers_events ev;
};

struct old_messages {
	struct event *row[OLD_MAX];
	unsigned next;
};

static struct process *node_of(struct world *w, uint32_t id)
{
	return id >= 1 && id <= w->all_n ? &w->nodes[id - 1] : NULL;
}

bool net_reaches(const struct world *w, uint32_t from, uint32_t to)
{
	const struct sim_link *l = &w->nodes[from - 1].links[to];

	return !l->cut;
}

static void fire_deliver(struct world *w, struct event *ev);

static struct event *copy_of(struct world *w, const struct event *ev)
{
	struct event *copy = event_new(w, fire_deliver, 0);

	copy->node = ev->node;
	copy->other = ev->other;
	copy->incarnation = ev->incarnation;
	copy->a = ev->a;
	buf_append(&copy->body, ev->body.data, ev->body.len);
	return copy;
}

static uint64_t delay(struct world *w, const struct sim_link *l)
{
	uint64_t us = w->weather.delay_us + world_random(w, w->weather.spread_us + 1);

	if (world_chance(w, w->weather.reorder))
		us += world_random(w, 20 * w->weather.spread_us + 1000);
	if (l->stall_us > w->now_us + us)
		us = l->stall_us - w->now_us + world_random(w, 200);
	return us;
}

/* Takes ownership of the body's bytes. */
static void post(struct process *p, uint32_t to, struct buf *body)
{
	struct world *w = p->world;
	struct sim_link *l = &p->links[to];
	bool raft = body->data[0] != PEER_TERMS_ASK && body->data[0] != PEER_TERMS_TELL;
	struct event *ev = event_new(w, fire_deliver, p->spent_us + delay(w, l));
	if (body->data[0] == PEER_SNAPSHOT_TELL && !w->calm)
		ev->at_us += world_random(w, w->copy_us + 1);

	ev->node = to;
	ev->other = p->id;
	ev->incarnation = l->incarnation;
	ev->a = p->wipes;
	ev->body = *body;
	world_note_bytes(w, body->data, body->len);
	if (raft && world_chance(w, w->weather.duplicates)) {
		struct event *twin = copy_of(w, ev);
		twin->at_us = ev->at_us + delay(w, l);
		event_push(w, twin);
	}
	if (raft && world_chance(w, 100)) {
		struct event **slot = &w->old->row[w->old->next++ % OLD_MAX];
		if (*slot)
			event_free(*slot);
		*slot = copy_of(w, ev);
	}
	if (l->cut || world_chance(w, w->weather.loss))
		event_free(ev);
	else
		event_push(w, ev);
}

static void trace_message(const struct process *p, const struct raft_message *m, uint32_t group)
{
	static const char *const kinds[RAFT_MESSAGE_KINDS] = {
		[RAFT_PRE_VOTE] = "pre-vote",
		[RAFT_PRE_VOTE_REPLY] = "pre-vote reply",
		[RAFT_VOTE] = "vote",
		[RAFT_VOTE_REPLY] = "vote reply",
		[RAFT_APPEND] = "append",
		[RAFT_APPEND_REPLY] = "append reply",
		[RAFT_READ] = "read",
		[RAFT_READ_REPLY] = "read reply",
		[RAFT_TIMEOUT_NOW] = "timeout now",
	};

	world_trace(
		p->world,
		"node %u -> %u group %u: %s term %llu prev %llu/%llu count %u match %llu commit "
		"%llu round %llu%s",
		p->id, m->to, group, kinds[m->kind] ? kinds[m->kind] : "?",
		(unsigned long long)m->term, (unsigned long long)m->prev_index,
		(unsigned long long)m->prev_term, m->count, (unsigned long long)m->match,
		(unsigned long long)m->commit, (unsigned long long)m->round,
		m->granted ? " granted" : "");
}

static enum effect effect_of(const struct raft_message *m, size_t n)
{
	if (m->kind == RAFT_VOTE || m->kind == RAFT_VOTE_REPLY)
		return EFFECT_VOTE;
	if (m->kind == RAFT_APPEND_REPLY)
		return EFFECT_ACK;
	return n > 0 ? EFFECT_APPEND : EFFECT_ANY;
}

bool peers_send(struct peers *ps, uint32_t group, const struct raft_message *m,
		const struct wal_entry *entries, size_t n)
{
	struct process *p = ps->p;
	struct memory *before = process_leave();
	enum effect effect = effect_of(m, n);
	struct buf body;

	process_effect(p, effect, false);
	bool up = p->links[m->to].up;
	if (up) {
		buf_init(&body, 64u << 20);
		wire_u8(&body, PEER_RAFT);
		message_put(&body, group, m, entries, n);
		for (size_t i = 0; i < n; i++)
			buf_append(&body, entries[i].data->data, entries[i].data->size_bytes);
		assert(buf_ok(&body));
		if (p->world->trace)
			trace_message(p, m, group);
		post(p, m->to, &body);
		process_effect(p, effect, true);
	}
	process_back(before);
	return up;
}

static void send_plain(struct process *p, uint32_t to, enum peer_frame type, struct slice rest)
{
	struct buf body;

	if (!p->links[to].up)
		return;
	buf_init(&body, 1u << 20);
	wire_u8(&body, (uint8_t)type);
	buf_append(&body, rest.p, rest.n);
	post(p, to, &body);
}

bool peers_send_snapshot(struct peers *ps, uint32_t peer, uint8_t type, struct slice rest)
{
	struct process *p = ps->p;
	struct memory *before = process_leave();
	struct buf body;

	process_effect(p, EFFECT_SNAPSHOT, false);
	bool up = p->links[peer].up;
	if (up) {
		world_trace(p->world, "node %u -> %u: snapshot frame %u of %zu bytes", p->id, peer,
			    type, rest.n);
		buf_init(&body, 64u << 20);
		wire_u8(&body, type);
		buf_append(&body, rest.p, rest.n);
		assert(buf_ok(&body));
		post(p, peer, &body);
		if (type == PEER_SNAPSHOT_TELL) {
			mending_check_snapshot(p, rest);
			faults_at_copy(p->world, p->id, peer);
		}
		process_effect(p, EFFECT_SNAPSHOT, true);
	}
	process_back(before);
	return up;
}

void peers_ask_terms(struct peers *ps)
{
	struct memory *before = process_leave();

	for (uint32_t i = 1; i <= ps->p->world->nodes_n; i++)
		if (i != ps->p->id)
			send_plain(ps->p, i, PEER_TERMS_ASK, slice_str(""));
	process_back(before);
}

static void do_deliver(struct process *p, void *arg)
{
	struct event *ev = arg;
	struct peers *ps = p->node->service.peers;
	struct slice body = {ev->body.data + 1, ev->body.len - 1};
	struct message m;
	struct err e;

	switch (ev->body.data[0]) {
	case PEER_RAFT:
		if (message_get(&m, body, &e) < 0 || m.raft.from != ev->other || m.raft.to != p->id)
			assert(!"a message that was sent decodes");
		ps->ev.receive(ps->ev.ctx, &m);
		break;
	case PEER_TERMS_ASK: {
		struct buf b;
		buf_init(&b, 4096);
		if (ps->ev.terms(ps->ev.ctx, &b)) {
			struct memory *before = process_leave();
			send_plain(p, ev->other, PEER_TERMS_TELL, buf_slice(&b));
			process_back(before);
		}
		buf_done(&b);
		break;
	}
	case PEER_TERMS_TELL:
		ps->ev.terms_reported(ps->ev.ctx, ev->other, body);
		break;
	default:
		ps->ev.snapshot(ps->ev.ctx, ev->other, ev->body.data[0], body);
		break;
	}
}

static void fire_deliver(struct world *w, struct event *ev)
{
	struct process *p = node_of(w, ev->node), *from = node_of(w, ev->other);

	if (p->node && process_paused(p)) {
		ev->at_us = p->paused_until_us + world_random(w, 500);
		event_push(w, ev);
		return;
	}
	if (p->node && !p->opening && p->incarnation == ev->incarnation && ev->a == from->wipes &&
	    !from->links[p->id].cut) {
		world_note(w, p->id, 400 + ev->other);
		if (process_enter(p, do_deliver, ev))
			process_schedule(p);
	}
	event_free(ev);
}

/* --- links open and close --- */

static void do_down(struct process *p, void *arg)
{
	struct peers *ps = p->node->service.peers;

	ps->ev.down(ps->ev.ctx, ((struct event *)arg)->other);
}

static void fire_down(struct world *w, struct event *ev)
{
	struct process *p = node_of(w, ev->node);
	struct sim_link *l = &p->links[ev->other];

	if (p->node && !p->opening && p->incarnation == ev->incarnation && l->up &&
	    l->incarnation == ev->a) {
		l->up = false;
		world_note(w, p->id, 500 + ev->other);
		if (process_enter(p, do_down, ev))
			process_schedule(p);
	}
	event_free(ev);
}

static void down_in(struct process *p, uint32_t other, uint64_t us)
{
	struct event *ev = event_new(p->world, fire_down, us);

	ev->node = p->id;
	ev->other = other;
	ev->incarnation = p->incarnation;
	ev->a = p->links[other].incarnation;
	event_push(p->world, ev);
}

void net_process_died(struct process *p)
{
	struct world *w = p->world;

	links_process_died(p);
	p->announcements = 0;
	for (uint32_t i = 1; i <= w->nodes_n; i++) {
		struct process *q = node_of(w, i);
		p->links[i].up = false;
		if (q == p || !q->node || !q->links[p->id].up)
			continue;
		/* Usually the peer learns of it at once, sometimes only by the silence timeout. */
		down_in(q, p->id,
			world_chance(w, 850) ? world_between(w, 50, 20000)
					     : q->conf.silence_ms * 1000u);
	}
}

/* In worlds without features, nodes announce nothing, so their level stays the first. */
void peers_announce(struct peers *ps)
{
	struct process *p = ps->p;

	if (p->world->seed % 4 == 0)
		return;
	struct memory *before = process_leave();
	buf_clear(&p->announcement);
	ps->ev.announce(ps->ev.ctx, &p->announcement);
	assert(buf_ok(&p->announcement));
	p->announcements++;
	process_back(before);
}

/* Real links keep their order, so pings and announcements are late at worst. They arrive with the
 * next tick. */
static void listen_to(struct peers *ps, const struct process *q)
{
	struct world *w = q->world;
	struct sim_link *l = &ps->p->links[q->id];
	const struct sim_link *back = &q->links[ps->p->id];

	if (!l->up || !q->node || q->incarnation != l->incarnation || process_paused(q) ||
	    back->cut || back->stall_us > w->now_us)
		return;
	l->heard_us = w->now_us;
	if (l->announced < q->announcements)
		ps->ev.announced(ps->ev.ctx, q->id, buf_slice(&q->announcement));
	l->announced = q->announcements;
}

void peers_tick(struct peers *ps, uint64_t now_ms)
{
	struct process *p = ps->p;
	struct world *w = p->world;
	struct memory *before = process_leave();

	(void)now_ms;
	for (uint32_t i = 1; i <= w->nodes_n; i++) {
		struct process *q = node_of(w, i);
		struct sim_link *l = &p->links[i];
		bool cut = l->cut || q->links[p->id].cut;
		if (q == p || p->replica)
			continue;
		if (!l->up && !cut && q->node && !q->opening && !process_paused(q) &&
		    world_chance(w, 700)) {
			l->up = true;
			l->incarnation = q->incarnation;
			l->announced = 0;
		} else if (l->up && cut && w->now_us > l->cut_us + p->conf.silence_ms * 1000u) {
			down_in(p, i, 1);
		}
	}
	process_back(before);
	if (!p->announcements)
		peers_announce(ps);
	for (unsigned i = 0; i < w->nodes_n; i++)
		listen_to(ps, &w->nodes[i]);
}

const struct link_events *net_stream_events(const struct process *p)
{
	return &p->node->service.peers->ev.stream;
}

bool peers_up(struct peers *ps, uint32_t peer)
{
	return ps->p->links[peer].up;
}

/* All simulated nodes have the same version. */
void peers_require(struct peers *ps, unsigned least_standing)
{
	(void)ps;
	(void)least_standing;
}

bool peers_standing(struct peers *ps, uint32_t peer, unsigned *ret_standing)
{
	*ret_standing = ps->p->links[peer].announced ? VERSION_FEATURES : PEER_STANDING_SILENT;
	return peers_up(ps, peer);
}

void peers_ping(struct peers *ps)
{
	(void)ps;
	assert(!"a simulated node runs no threads");
}

uint32_t peers_list(struct peers *ps, struct peer_state *ret_states)
{
	const struct process *p = ps->p;
	uint32_t n = 0;

	for (uint32_t id = 1; id <= p->world->nodes_n && !p->replica; id++) {
		const struct sim_link *l = &p->links[id];
		if (id != p->id)
			ret_states[n++] = (struct peer_state){
				.id = id,
				.up = l->up,
				.heard_ms = (p->world->now_us - l->heard_us) / 1000};
	}
	return n;
}

int peers_new(struct peers **ret_peers, struct hub *h, const struct agent_conf *conf,
	      const struct peers_events *ev, struct err *e)
{
	struct peers *ps = calloc(1, sizeof *ps);

	(void)h;
	(void)conf;
	(void)e;
	assert(ps);
	ps->p = world->at_work;
	ps->ev = *ev;
	*ret_peers = ps;
	return 0;
}

/* Every node can reach every other; the configurations decide who is a member. */
int peers_set(struct peers *ps, const struct conf_node *nodes, uint32_t n, struct err *e)
{
	(void)ps;
	(void)nodes;
	(void)n;
	(void)e;
	return 0;
}

int peers_listen(struct peers *ps, struct err *e)
{
	(void)ps;
	(void)e;
	assert(!"a simulated node runs no threads");
	return 0;
}

void peers_free(struct peers *ps)
{
	free(ps);
}

void net_forget(struct process *p)
{
	for (unsigned i = 0; i < OLD_MAX; i++) {
		struct event **slot = &p->world->old->row[i];
		if (*slot && ((*slot)->node == p->id || (*slot)->other == p->id)) {
			event_free(*slot);
			*slot = NULL;
		}
	}
}

void net_replay(struct world *w)
{
	const struct event *old = w->old->row[world_random(w, OLD_MAX)];

	if (!old)
		return;
	struct event *again = copy_of(w, old);
	again->at_us = w->now_us + world_random(w, 1000);
	world_trace(w, "an old message of node %u reaches node %u again", old->other, old->node);
	event_push(w, again);
}

void net_init(struct world *w)
{
	w->old = calloc(1, sizeof *w->old);
	assert(w->old);
}

void net_done(struct world *w)
{
	for (unsigned i = 0; i < OLD_MAX; i++)
		if (w->old->row[i])
			event_free(w->old->row[i]);
	free(w->old);
	links_done(w);
}
