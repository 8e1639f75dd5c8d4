#include "agent/snapshot/snapshots_state.h"

#include "common/clock.h"
#include "common/log.h"
#include "common/mark.h"
#include "agent/base/fatal.h"
#include "common/thread.h"

#include <stdlib.h>
#include <string.h>

#define FRAMES_MAX 64 /* waiting messages of peers; more are dropped, and the peers repeat them */

static struct snapshots_mail *mail_new(enum snapshots_mail_kind kind, uint32_t group, uint32_t peer)
{
	struct snapshots_mail *m = calloc(1, sizeof *m);

	if (m) {
		m->kind = kind;
		m->group = group;
		m->peer = peer;
	}
	return m;
}

/* Posts what must not be lost: messages of the node's own parts. */
static void post(struct snapshots *s, const struct snapshots_mail *from)
{
	struct snapshots_mail *m = mail_new(from->kind, from->group, from->peer);
	struct err e;

	if (!m) {
		err_set(&e, ERR_NOMEM, "no memory for snapshot tasks");
		agent_fatal("snapshot", &e);
	}
	*m = *from;
	mailbox_post(&s->box, &m->mail);
}

void snapshots_order(struct snapshots *s, uint32_t group, raft_id peer, uint64_t min_index,
		     uint64_t term)
{
	post(s, &(struct snapshots_mail){.kind = SNAPSHOTS_ORDER,
					 .group = group,
					 .peer = peer,
					 .index = min_index,
					 .term = term});
}

void snapshots_frame(struct snapshots *s, uint32_t peer, uint8_t type, struct slice body)
{
	struct snapshots_mail *m = mail_new(SNAPSHOTS_FRAME, 0, peer);

	if (!m)
		return;
	m->type = type;
	buf_init(&m->body, SNAPSHOT_MANIFEST_BYTES_MAX + 4096);
	buf_append(&m->body, body.p, body.n);
	if (buf_ok(&m->body) && mailbox_offer(&s->box, &m->mail))
		return;
	buf_done(&m->body);
	free(m);
}

void snapshots_down(struct snapshots *s, uint32_t peer)
{
	post(s, &(struct snapshots_mail){.kind = SNAPSHOTS_DOWN, .peer = peer});
}

void snapshots_taken(struct snapshots *s, uint32_t group, bool wanted, bool have)
{
	pthread_mutex_lock(&s->lock);
	s->placing[group].wanted = wanted;
	pthread_mutex_unlock(&s->lock);
	post(s, &(struct snapshots_mail){
			.kind = SNAPSHOTS_TAKEN, .group = group, .wanted = wanted, .have = have});
}

void snapshots_commit(struct snapshots *s, uint32_t group, uint64_t index)
{
	struct placing *p = &s->placing[group];
	struct err e;

	pthread_mutex_lock(&s->lock);
	bool due = p->wanted && index >= p->m.index;
	p->wanted = p->wanted && !due;
	int rc = due ? s->o.install(s->o.ctx, group, p->dir, &p->m, &e) : 0;
	pthread_mutex_unlock(&s->lock);
	if (rc < 0)
		agent_fatal("snapshot", &e);
}

void snapshots_installed(struct snapshots *s, uint32_t group, uint64_t index)
{
	post(s,
	     &(struct snapshots_mail){.kind = SNAPSHOTS_INSTALLED, .group = group, .index = index});
}

struct snapshot_source *snapshots_source(struct snapshots *s)
{
	return s->source;
}

/* --- the leader's side: orders --- */

static void order_end(struct snapshots *s, struct order *o, uint64_t index)
{
	o->used = false;
	loop_snapshot_sent(s->loop, o->group, o->peer, index);
}

static struct order *order_find(struct snapshots *s, uint32_t group, uint32_t peer)
{
	for (unsigned i = 0; i < ORDERS_MAX; i++) {
		struct order *o = &s->orders[i];
		if (o->used && o->group == group && o->peer == peer)
			return o;
	}
	return NULL;
}

static void order_add(struct snapshots *s, const struct snapshots_mail *m, uint64_t now)
{
	struct order *o = NULL;
	char name[32];

	for (unsigned i = 0; i < ORDERS_MAX && !o; i++) {
		if (!s->orders[i].used)
			o = &s->orders[i];
	}
	/* Raft waits for the end of an order before the next for the same peer, but after a new
	 * election this node's Raft does not know the old order. */
	struct order *same = order_find(s, m->group, m->peer);
	if (same)
		order_end(s, same, 0);
	if (!o) {
		loop_snapshot_sent(s->loop, m->group, m->peer, 0);
		return;
	}
	*o = (struct order){.used = true,
			    .group = m->group,
			    .peer = m->peer,
			    .min_index = m->index,
			    .term = m->term,
			    .heard_ms = now};
	log_info("snapshot", "%s: node %u needs compacted entries: offering a snapshot",
		 core_group_name(m->group, name, sizeof name), m->peer);
}

void snapshots_send(struct snapshots *s, uint32_t peer, uint8_t type, uint32_t group, uint64_t term,
		    uint64_t index)
{
	struct buf b;

	buf_init(&b, 64);
	wire_varint(&b, group);
	wire_varint(&b, term);
	wire_varint(&b, index);
	if (buf_ok(&b))
		peers_send_snapshot(s->o.peers, peer, type, buf_slice(&b));
	buf_done(&b);
}

static void orders_step(struct snapshots *s, uint64_t now)
{
	char name[32];

	for (unsigned i = 0; i < ORDERS_MAX; i++) {
		struct order *o = &s->orders[i];
		if (!o->used)
			continue;
		if (now >= o->heard_ms + s->o.conf->silence_ms) {
			MARK(snapshot_order_given_up);
			log_info("snapshot", "%s: node %u did not respond to the snapshot offer",
				 core_group_name(o->group, name, sizeof name), o->peer);
			order_end(s, o, 0);
		} else if (now >= o->offer_ms) {
			o->offer_ms = now + OFFER_AGAIN_MS;
			snapshots_send(s, o->peer, PEER_SNAPSHOT_OFFER, o->group, o->term,
				       o->min_index);
		}
		if (o->used && o->offer_ms < s->next_ms)
			s->next_ms = o->offer_ms;
	}
}

struct snapshot_call {
	struct snapshots *s;
	uint32_t peer;
};

static void tell(void *ctx, struct slice body)
{
	struct snapshot_call *a = ctx;

	if (body.n > 0)
		peers_send_snapshot(a->s->o.peers, a->peer, PEER_SNAPSHOT_TELL, body);
	free(a);
}

static void on_ask(struct snapshots *s, const struct snapshots_mail *m, uint64_t now)
{
	struct snapshot_call *a = malloc(sizeof *a);
	struct snapshot_request r;
	struct err e;

	if (snapshot_request_get(&r, buf_slice(&m->body), &e) < 0 || !a) {
		free(a);
		return;
	}
	struct order *o =
		order_find(s, r.kind == SNAPSHOT_OPEN ? r.open.group : r.read.group, m->peer);
	if (o)
		o->heard_ms = now;
	*a = (struct snapshot_call){s, m->peer};
	snapshot_source_ask(s->source, buf_slice(&m->body), tell, a);
}

static void on_done(struct snapshots *s, uint32_t peer, uint32_t group, uint64_t term,
		    uint64_t index)
{
	struct order *o = order_find(s, group, peer);

	/* The failure of an earlier order does not end this one. */
	if (o && (index > 0 || term == o->term))
		order_end(s, o, index);
}

static void on_down(struct snapshots *s, uint32_t peer)
{
	for (unsigned i = 0; i < ORDERS_MAX; i++) {
		if (s->orders[i].used && s->orders[i].peer == peer)
			order_end(s, &s->orders[i], 0);
	}
}

/* --- one round --- */

static void on_frame(struct snapshots *s, const struct snapshots_mail *m, uint64_t now)
{
	if (m->type == PEER_SNAPSHOT_ASK) {
		on_ask(s, m, now);
		return;
	}
	if (m->type == PEER_SNAPSHOT_TELL) {
		fetches_receive(s, m->peer, buf_slice(&m->body), now);
		return;
	}
	struct rd r = rd_of(buf_slice(&m->body));
	uint64_t group = rd_varint(&r), term = rd_varint(&r), index = rd_varint(&r);
	if (!rd_end(&r) || group >= s->o.groups_n)
		return;
	if (m->type == PEER_SNAPSHOT_OFFER)
		fetch_offered(s, (uint32_t)group, m->peer, term, index, now);
	else
		on_done(s, m->peer, (uint32_t)group, term, index);
}

/* Returns false to stop. */
static bool handle(struct snapshots *s, struct snapshots_mail *m, uint64_t now)
{
	switch (m->kind) {
	case SNAPSHOTS_ORDER:
		order_add(s, m, now);
		break;
	case SNAPSHOTS_FRAME:
		on_frame(s, m, now);
		break;
	case SNAPSHOTS_DOWN:
		on_down(s, m->peer);
		break;
	case SNAPSHOTS_TAKEN:
		fetch_taken(s, m->group, m->wanted, m->have);
		break;
	case SNAPSHOTS_INSTALLED:
		fetch_installed(s, m->group, m->index);
		break;
	case SNAPSHOTS_STOP:
		return false;
	}
	return true;
}

static uint64_t round_of(struct snapshots *s, struct mail *list, bool *ret_go_on)
{
	uint64_t now = clock_mono_ms();
	size_t offered = 0;

	while (list) {
		struct snapshots_mail *m = (struct snapshots_mail *)list;
		list = list->next;
		offered += m->kind == SNAPSHOTS_FRAME;
		*ret_go_on &= handle(s, m, now);
		if (m->kind == SNAPSHOTS_FRAME)
			buf_done(&m->body);
		free(m);
	}
	if (offered)
		mailbox_taken(&s->box, offered);
	s->next_ms = UINT64_MAX;
	orders_step(s, now);
	fetches_step(s, now);
	return s->next_ms == UINT64_MAX ? UINT64_MAX : s->next_ms * 1000;
}

static void *run(void *arg)
{
	struct snapshots *s = arg;
	uint64_t wake_us = 0;
	bool go_on = true;

	while (go_on)
		wake_us = round_of(s, mailbox_take(&s->box, wake_us), &go_on);
	return NULL;
}

uint64_t snapshots_step(struct snapshots *s)
{
	bool go_on = true;

	return round_of(s, mailbox_take(&s->box, 0), &go_on);
}

bool snapshots_waits(struct snapshots *s)
{
	return mailbox_waits(&s->box);
}

/* --- start and stop --- */

int snapshots_new(struct snapshots **ret_snapshots, const struct snapshots_options *options,
		  struct err *e)
{
	struct snapshots *s = calloc(1, sizeof *s);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for snapshots");
	s->o = *options;
	mailbox_init(&s->box, FRAMES_MAX);
	pthread_mutex_init(&s->lock, NULL);
	struct snapshot_source_options o = {
		.disk = s->o.env->disk,
		.data = s->o.conf->data,
		.groups_n = s->o.groups_n,
		.random = s->o.env->random,
		.random_ctx = s->o.env->random_ctx,
		.pin = s->o.pin,
		.origin = s->o.origin,
		.ctx = s->o.ctx,
	};
	int rc = snapshot_source_new(&s->source, &o, e);
	if (rc < 0) {
		free(s);
		return rc;
	}
	*ret_snapshots = s;
	return 0;
}

void snapshots_loop(struct snapshots *s, struct loop *loop)
{
	s->loop = loop;
}

int snapshots_run(struct snapshots *s, struct err *e)
{
	int rc = thread_start(&s->thread, "snap-fetch", run, s);

	if (rc != 0)
		return err_sys(e, ERR_IO, rc, "cannot start the snapshot thread");
	s->running = true;
	return snapshot_source_run(s->source, e);
}

void snapshots_stop(struct snapshots *s)
{
	if (!s)
		return;
	snapshot_source_stop(s->source);
	post(s, &(struct snapshots_mail){.kind = SNAPSHOTS_STOP});
	if (s->running)
		pthread_join(s->thread, NULL);
	else
		run(s);
	s->running = false;
}
