#include "agent/net/faults.h"

#include "agent/base/event_log.h"
#include "common/clock.h"
#include "common/link.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct fault_peer {
	uint32_t id;
	bool is_replica;
	char name[LINK_NAME_MAX];
};

struct peer_fault_rule {
	struct fault_rule r;
	struct fault_peer peer; /* empty for a fault of the node itself */
	char by[LINK_NAME_MAX];
};

struct faults {
	const struct agent_conf *conf;
	atomic_uint set; /* equal to n, for readers without the lock */
	pthread_mutex_t lock;
	uint32_t leader;
	uint32_t n;
	struct peer_fault_rule rules[FAULT_RULES_MAX]; /* by kind, the order of their application */
	uint32_t peers_n;
	struct fault_peer peers[CONF_NODES_MAX];
};

int faults_new(struct faults **ret_faults, const struct agent_conf *conf, struct err *e)
{
	struct faults *f = calloc(1, sizeof *f);

	if (!f)
		return err_set(e, ERR_NOMEM, "no memory for the fault filter");
	f->conf = conf;
	pthread_mutex_init(&f->lock, NULL);
	faults_peers(f, conf->peers, conf->peers_n);
	*ret_faults = f;
	return 0;
}

void faults_free(struct faults *f)
{
	if (!f)
		return;
	pthread_mutex_destroy(&f->lock);
	free(f);
}

/* --- the caller holds the lock for the functions in this section --- */

static const struct fault_peer *find_peer(const struct faults *f, uint32_t id)
{
	for (uint32_t i = 0; i < f->peers_n; i++) {
		if (f->peers[i].id == id)
			return &f->peers[i];
	}
	return NULL;
}

static bool is_of_node(const struct fault *fault)
{
	return fault_forms[fault->kind].is_node;
}

/* Whether the rule's condition holds. */
static bool is_met(const struct faults *f, const struct peer_fault_rule *r)
{
	unsigned now = (f->leader == f->conf->id ? FAULT_WHEN_LEADS : FAULT_WHEN_FOLLOWS) |
		       (f->leader == r->peer.id ? FAULT_WHEN_PEER_LEADS : FAULT_WHEN_PEER_FOLLOWS);

	return (r->r.fault.when & ~now) == 0;
}

static const char *arrow(unsigned ways)
{
	return ways == FAULT_IN ? "from" : ways == FAULT_OUT ? "to" : "to and from";
}

static void bend_clock(struct faults *f, uint64_t now_ms)
{
	int64_t by_us = 0;

	for (uint32_t i = 0; i < f->n; i++) {
		const struct fault_rule *r = &f->rules[i].r;
		if (now_ms >= r->until_ms || !is_met(f, &f->rules[i]))
			continue;
		if (r->fault.kind == FAULT_CLOCK)
			by_us += r->fault.amount * 1000;
		if (r->fault.kind == FAULT_DRIFT)
			by_us += r->fault.amount * (int64_t)(now_ms - r->from_ms) / 1000;
	}
	clock_bend_wall(by_us);
}

static void remove_rule(struct faults *f, uint32_t i)
{
	f->n--;
	memmove(&f->rules[i], &f->rules[i + 1], (f->n - i) * sizeof f->rules[0]);
	atomic_store_explicit(&f->set, f->n, memory_order_relaxed);
}

static bool is_same(const struct peer_fault_rule *r, const struct fault *fault, enum fault_way way)
{
	const struct fault *old = &r->r.fault;

	return old->kind == fault->kind && old->peer == fault->peer && r->r.way == way &&
	       old->types == fault->types && old->when == fault->when;
}

/* Returns the rule that the fault replaces, or a new one among those of its kind. */
static struct peer_fault_rule *place_for(struct faults *f, const struct fault *fault,
					 enum fault_way way)
{
	uint32_t at = 0;

	while (at < f->n && f->rules[at].r.fault.kind <= fault->kind) {
		if (is_same(&f->rules[at], fault, way))
			return &f->rules[at];
		at++;
	}
	memmove(&f->rules[at + 1], &f->rules[at], (f->n - at) * sizeof f->rules[0]);
	f->n++;
	atomic_store_explicit(&f->set, f->n, memory_order_relaxed);
	return &f->rules[at];
}

static void set_rule(struct faults *f, const struct fault *fault, enum fault_way way,
		     const char *by, uint64_t now_ms)
{
	const struct fault_peer *peer = find_peer(f, fault->peer);
	struct peer_fault_rule *r = place_for(f, fault, way);

	memset(r, 0, sizeof *r);
	fault_rule_begin(&r->r, fault, way, now_ms);
	if (peer)
		r->peer = *peer;
	snprintf(r->by, sizeof r->by, "%s", by);
}

static void say_set(struct faults *f, const struct fault *fault, const char *by)
{
	const struct fault_peer *peer = find_peer(f, fault->peer);
	double for_s = (double)fault->for_ms / 1000;
	char text[200];

	if (fault->kind == FAULT_CUT) {
		event_log(LOG_WARN, EVENT_OF(FAULT), "'%s' cut the network %s %s for %.1f s", by,
			  arrow(fault->ways), peer->name, for_s);
		return;
	}
	fault_describe(fault, text, sizeof text);
	event_log(LOG_WARN, EVENT_OF(FAULT), "'%s' injected %s%s%s for %.1f s", by, text,
		  peer ? ", to " : "", peer ? peer->name : "", for_s);
}

/* `by` removed it; NULL: its lease has expired. */
static void say_gone(const struct peer_fault_rule *r, const char *by)
{
	unsigned long long lost = r->r.lost, count = r->r.count;
	char text[200];

	if (r->r.fault.kind != FAULT_CUT) {
		fault_describe(&r->r.fault, text, sizeof text);
		event_log(LOG_WARN, EVENT_OF(FAULT_ENDED),
			  "%s%s%s" EVENT_LINE_FAULT_ENDED "%s%s; triggered %llu times", text,
			  r->peer.id ? ", to " : "", r->peer.name, by ? "cleared by " : "expired",
			  by ? by : "", count);
		return;
	}
	if (by)
		event_log(LOG_WARN, EVENT_OF(FAULT_ENDED),
			  EVENT_LINE_HEALED "the network %s %s; %llu messages were lost", by,
			  arrow(r->r.way), r->peer.name, lost);
	else
		event_log(LOG_WARN, EVENT_OF(FAULT_ENDED),
			  EVENT_LINE_CUT_EXPIRED "'%s' %s %s has expired; %llu messages were lost",
			  r->by, arrow(r->r.way), r->peer.name, lost);
}

static int check_fault(const struct faults *f, const struct fault *fault, struct err *e)
{
	const struct fault_peer *peer = find_peer(f, fault->peer);

	if (fault_forms[fault->kind].damages && !f->conf->damage_faults)
		return err_set(
			e, ERR_REFUSED,
			"%s destroys stored data, so it needs damage_faults = yes under [node] "
			"in the agent.ini of %s, and a restart; use it only on a test cluster",
			fault_forms[fault->kind].name, f->conf->name);
	if (is_of_node(fault))
		return 0;
	if (!peer)
		return err_set(e, ERR_INVALID, "node %u is not a peer of %s", fault->peer,
			       f->conf->name);
	if (fault_forms[fault->kind].holds && (peer->is_replica || agent_conf_is_replica(f->conf)))
		return err_set(e, ERR_INVALID,
			       "the link between %s and %s serves a read replica: it can be cut or "
			       "lose messages, but does not support %s",
			       f->conf->name, peer->name, fault_forms[fault->kind].name);
	return 0;
}

static int check_all(const struct faults *f, const struct fault_request *r, struct err *e)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < f->n; i++)
		n += !r->replace || f->rules[i].r.fault.kind != FAULT_CUT;
	for (uint32_t i = 0; i < r->faults_n; i++) {
		int rc = check_fault(f, &r->faults[i], e);
		if (rc)
			return rc;
		n += r->faults[i].ways == FAULT_BOTH ? 2 : 1;
	}
	/* Replacements count as new rules here, which matters only if somebody sets very many. */
	if (n <= FAULT_RULES_MAX)
		return 0;
	return err_set(e, ERR_LIMIT,
		       "%s already has %u faults and the limit is %d; remove some with 'drover "
		       "fault clear'",
		       f->conf->name, f->n, FAULT_RULES_MAX);
}

static void remove_cuts(struct faults *f)
{
	for (uint32_t i = f->n; i-- > 0;) {
		if (f->rules[i].r.fault.kind == FAULT_CUT)
			remove_rule(f, i);
	}
}

/* --- functions from here on take the lock --- */

void faults_peers(struct faults *f, const struct conf_node *nodes, uint32_t n)
{
	pthread_mutex_lock(&f->lock);
	f->peers_n = 0;
	for (uint32_t i = 0; i < n && f->peers_n < CONF_NODES_MAX; i++) {
		if (nodes[i].id == f->conf->id)
			continue;
		struct fault_peer *peer = &f->peers[f->peers_n++];
		peer->id = nodes[i].id;
		peer->is_replica = nodes[i].role == CONF_REPLICA;
		memcpy(peer->name, nodes[i].name, sizeof peer->name);
	}
	for (uint32_t i = f->n; i-- > 0;) {
		if (f->rules[i].peer.id && !find_peer(f, f->rules[i].peer.id))
			remove_rule(f, i);
	}
	pthread_mutex_unlock(&f->lock);
}

void faults_led_by(struct faults *f, uint32_t leader)
{
	pthread_mutex_lock(&f->lock);
	f->leader = leader;
	pthread_mutex_unlock(&f->lock);
}

int faults_set(struct faults *f, const struct fault_request *r, const char *by, uint64_t now_ms,
	       struct err *e)
{
	pthread_mutex_lock(&f->lock);
	int rc = check_all(f, r, e);
	if (rc == 0 && r->replace) {
		uint32_t before = f->n;
		remove_cuts(f);
		if (f->n < before && r->faults_n == 0)
			event_log(LOG_WARN, EVENT_OF(FAULT_ENDED),
				  EVENT_LINE_HEALED "all network cuts on this node", by);
	}
	for (uint32_t i = 0; rc == 0 && i < r->faults_n; i++) {
		const struct fault *fault = &r->faults[i];
		if (fault_forms[fault->kind].is_once)
			continue;
		if (is_of_node(fault))
			set_rule(f, fault, FAULT_OUT, by, now_ms);
		for (unsigned way = FAULT_IN; way <= FAULT_OUT && !is_of_node(fault); way++) {
			if (fault->ways & way)
				set_rule(f, fault, (enum fault_way)way, by, now_ms);
		}
		say_set(f, fault, by);
	}
	bend_clock(f, now_ms);
	pthread_mutex_unlock(&f->lock);
	return rc;
}

static bool is_named(const struct fault_request *r, uint32_t peer)
{
	for (uint32_t i = 0; i < r->peers_n; i++) {
		if (r->peers[i] == peer)
			return true;
	}
	return r->peers_n == 0;
}

void faults_clear(struct faults *f, const struct fault_request *r, const char *by, uint64_t now_ms)
{
	pthread_mutex_lock(&f->lock);
	for (uint32_t i = f->n; i-- > 0;) {
		if (!is_named(r, f->rules[i].peer.id))
			continue;
		say_gone(&f->rules[i], f->rules[i].r.until_ms > now_ms ? by : NULL);
		remove_rule(f, i);
	}
	bend_clock(f, now_ms);
	pthread_mutex_unlock(&f->lock);
}

bool faults_any(const struct faults *f)
{
	return f && atomic_load_explicit(&f->set, memory_order_relaxed) > 0;
}

static void pass(struct faults *f, enum fault_way way, uint32_t peer, enum fault_type type,
		 size_t size_bytes, uint64_t now_ms, struct passage *p)
{
	*p = (struct passage){1, {now_ms}};
	pthread_mutex_lock(&f->lock);
	for (uint32_t i = 0; i < f->n && p->n > 0; i++) {
		struct peer_fault_rule *r = &f->rules[i];
		if (r->peer.id == peer && r->r.way == way &&
		    fault_rule_applies(&r->r, type, now_ms) && is_met(f, r))
			fault_rule_apply(&r->r, size_bytes, now_ms, p);
	}
	pthread_mutex_unlock(&f->lock);
}

void faults_send(struct faults *f, uint32_t peer, enum fault_type type, size_t size_bytes,
		 uint64_t now_ms, struct passage *ret_passage)
{
	pass(f, FAULT_OUT, peer, type, size_bytes, now_ms, ret_passage);
}

bool faults_passes(struct faults *f, enum fault_way way, uint32_t peer, uint64_t now_ms)
{
	struct passage p;

	pass(f, way, peer, FAULT_STREAM, 0, now_ms, &p);
	return p.n > 0;
}

/* Only cuts and delays affect RPC, because a call is not repeated like Raft's messages. */
static bool filter_rpc(void *ctx, uint32_t node_id, bool out, uint64_t *ret_due_ms)
{
	struct faults *f = ctx;
	enum fault_way way = out ? FAULT_OUT : FAULT_IN;

	if (!faults_any(f))
		return false;
	uint64_t now_ms = clock_mono_ms();
	struct passage p = {1, {now_ms}};
	pthread_mutex_lock(&f->lock);
	for (uint32_t i = 0; i < f->n && p.n > 0; i++) {
		struct peer_fault_rule *r = &f->rules[i];
		bool cuts = r->r.fault.kind == FAULT_CUT || r->r.fault.kind == FAULT_FLAP;
		bool delays = out && r->r.fault.kind == FAULT_DELAY;
		if ((cuts || delays) && r->r.fault.types == 0 && r->peer.id == node_id &&
		    r->r.way == way && now_ms < r->r.until_ms && is_met(f, r))
			fault_rule_apply(&r->r, 0, now_ms, &p);
	}
	pthread_mutex_unlock(&f->lock);
	if (p.at_ms[0] > now_ms)
		*ret_due_ms = p.at_ms[0];
	return p.n == 0;
}

void faults_guard(struct faults *f, struct hub *h)
{
	hub_lose(h, filter_rpc, f);
}

void faults_overflowed(struct faults *f, uint32_t peer)
{
	pthread_mutex_lock(&f->lock);
	for (uint32_t i = 0; i < f->n; i++) {
		struct peer_fault_rule *r = &f->rules[i];
		if (r->peer.id != peer || !fault_forms[r->r.fault.kind].holds)
			continue;
		r->r.lost++;
		break;
	}
	pthread_mutex_unlock(&f->lock);
}

bool faults_applies(struct faults *f, enum fault_kind kind, uint64_t now_ms)
{
	bool applies = false;

	pthread_mutex_lock(&f->lock);
	for (uint32_t i = 0; i < f->n; i++) {
		const struct peer_fault_rule *r = &f->rules[i];
		applies |= r->r.fault.kind == kind && now_ms < r->r.until_ms && is_met(f, r);
	}
	pthread_mutex_unlock(&f->lock);
	return applies;
}

bool faults_strikes(struct faults *f, enum fault_kind kind, uint64_t now_ms, int64_t *ret_amount)
{
	bool strikes = false;

	pthread_mutex_lock(&f->lock);
	for (uint32_t i = 0; i < f->n && !strikes; i++) {
		struct peer_fault_rule *r = &f->rules[i];
		if (r->r.fault.kind != kind || now_ms >= r->r.until_ms || !is_met(f, r))
			continue;
		if (fault_forms[kind].unit == FAULT_COUNT &&
		    r->r.count >= (uint64_t)r->r.fault.amount)
			continue;
		r->r.count++;
		strikes = true;
		if (ret_amount)
			*ret_amount = r->r.fault.amount;
	}
	pthread_mutex_unlock(&f->lock);
	return strikes;
}

void faults_tick(struct faults *f, uint64_t now_ms)
{
	if (!faults_any(f))
		return;
	pthread_mutex_lock(&f->lock);
	for (uint32_t i = f->n; i-- > 0;) {
		if (f->rules[i].r.until_ms > now_ms)
			continue;
		say_gone(&f->rules[i], NULL);
		remove_rule(f, i);
	}
	bend_clock(f, now_ms);
	pthread_mutex_unlock(&f->lock);
}

/* If `r` is a cut, finds the listed state of the same cut in the other direction; or NULL. */
static struct fault_state *other_way(struct fault_state *states, size_t n,
				     const struct peer_fault_rule *r, uint64_t left_ms)
{
	for (size_t i = 0; i < n && r->r.fault.kind == FAULT_CUT; i++) {
		if (states[i].fault.kind == FAULT_CUT && states[i].fault.peer == r->peer.id &&
		    states[i].left_ms == left_ms && strcmp(states[i].by, r->by) == 0)
			return &states[i];
	}
	return NULL;
}

size_t faults_list(struct faults *f, struct fault_state *ret_states, uint64_t now_ms)
{
	size_t n = 0;

	if (!faults_any(f))
		return 0;
	pthread_mutex_lock(&f->lock);
	for (uint32_t i = 0; i < f->n; i++) {
		const struct peer_fault_rule *r = &f->rules[i];
		if (now_ms >= r->r.until_ms)
			continue;
		uint64_t left_ms = r->r.until_ms - now_ms;
		struct fault_state *at = other_way(ret_states, n, r, left_ms);
		if (!at) {
			at = &ret_states[n++];
			*at = (struct fault_state){
				.fault = r->r.fault, .is_met = is_met(f, r), .left_ms = left_ms};
			at->fault.ways = 0;
			memcpy(at->by, r->by, sizeof at->by);
		}
		at->fault.ways |= r->r.way;
		at->count += r->r.count;
		at->lost += r->r.lost;
	}
	pthread_mutex_unlock(&f->lock);
	return n;
}
