#include "agent/consensus/balancer.h"

#include "agent/consensus/leader_choice.h"
#include "agent/consensus/loop_state.h"
#include "agent/members/announcement.h"
#include "agent/members/features.h"
#include "agent/members/namespace_list.h"
#include "agent/members/preferences.h"

#include <stdio.h>
#include <stdlib.h>

#define WATCH_MS 100
#define CHOOSE_MS 200 /* interval between choices, plus up to twice that at random */
#define PROBES 3
#define PROBE_MS 1000 /* time limit for all PROBES together */
#define DRAIN_FIRST_MS 10
#define RETRY_FIRST_MS 250u
#define RETRY_MAX_MS 8000u
#define CATCH_UP_MS 300 /* for a new leader to apply the entries of its predecessors */

/* Growing pauses between attempts; initially all zero. */
struct retry {
	uint64_t at_ms;
	uint32_t pause_ms;
};

struct watched {
	raft_id id;
	bool heard; /* since the last watch() */
	uint64_t heard_ms;
	bool willing;
	struct steadiness steadiness;
	struct retry slow; /* after it has failed a probe, or did not take over */
};

struct balancer {
	struct loop *loop;
	const struct loop_options *o;
	uint64_t watch_ms, choose_ms;
	struct core_view views[CORE_GROUPS_MAX]; /* as of the last look() */
	struct watched peers[RAFT_PEERS_MAX];
	struct steadiness own;
	bool willing;
	uint64_t hold_until_ms, hold_changes;
	struct {
		struct retry busy;
		uint32_t drain_ms;  /* 0: DRAIN_FIRST_MS */
		uint64_t inherited; /* the last index when this node was last seen not to lead */
	} groups[CORE_GROUPS_MAX];
	struct {
		struct choice_move move; /* CHOICE_NONE: no probe is in progress */
		uint64_t term, index;	 /* the entry that the target is to acknowledge */
		unsigned passed;
		uint64_t deadline_ms;
	} probe;
	pthread_mutex_t lock; /* guards the report */
	struct balancer_report report;
};

struct balancer *balancer_new(struct loop *l)
{
	struct balancer *b = calloc(1, sizeof *b);

	if (!b)
		return NULL;
	b->loop = l;
	b->o = &l->o;
	pthread_mutex_init(&b->lock, NULL);
	return b;
}

static void retry_later(struct retry *r, uint64_t now_ms)
{
	r->pause_ms = r->pause_ms ? 2 * r->pause_ms : RETRY_FIRST_MS;
	if (r->pause_ms > RETRY_MAX_MS)
		r->pause_ms = RETRY_MAX_MS;
	r->at_ms = now_ms + r->pause_ms;
}

/* --- what is known about the nodes --- */

static struct watched *find_peer(struct balancer *b, raft_id id)
{
	for (unsigned i = 0; i < RAFT_PEERS_MAX && id; i++) {
		if (b->peers[i].id == id)
			return &b->peers[i];
	}
	return NULL;
}

/* -1: it is not a voter of the group. */
static int voter_index(const struct core_view *v, raft_id id)
{
	for (unsigned i = 0; i < v->members_n; i++) {
		if (v->members[i] == id && v->roles[i] == RAFT_VOTER)
			return (int)i;
	}
	return -1;
}

static void look(struct balancer *b)
{
	for (uint32_t g = 0; g < b->o->groups_n; g++)
		core_view(b->loop->core, g, &b->views[g]);
}

void balancer_sends(const struct balancer *b, uint32_t group, struct raft_message *m)
{
	const struct handover *h = &b->loop->handovers[group];

	if (m->kind == RAFT_APPEND_REPLY)
		m->willing = b->willing && !atomic_load(b->o->stopping);
	else if (m->kind == RAFT_TIMEOUT_NOW)
		m->manual = h->state != HANDOVER_IDLE && h->request.kind == HANDOVER_MANUAL;
}

void balancer_receives(struct balancer *b, struct core_now t, const struct raft_message *m)
{
	struct watched *peer = find_peer(b, m->from);

	if (m->kind == RAFT_TIMEOUT_NOW && m->manual)
		balancer_hold(b, t);
	if (!peer)
		return;
	peer->heard = true;
	if (m->kind == RAFT_APPEND_REPLY)
		peer->willing = m->willing;
}

void balancer_fails(struct balancer *b, struct core_now t, raft_id id)
{
	struct watched *peer = find_peer(b, id);

	if (peer) {
		peer->heard = peer->willing = false;
		peer->heard_ms = 0;
		steadiness_fails(&peer->steadiness, t.now_ms, b->o->conf->balance_settle_ms);
	} else if (id == b->o->conf->id) {
		b->willing = false;
		steadiness_fails(&b->own, t.now_ms, b->o->conf->balance_settle_ms);
	}
}

void balancer_hold(struct balancer *b, struct core_now t)
{
	b->hold_until_ms = t.now_ms + b->o->conf->balance_hold_s * UINT64_C(1000);
	b->hold_changes = preferences_changes(b->o->preferences);
}

static void watch_self(struct balancer *b, struct core_now t)
{
	const struct loop_options *o = b->o;

	if (fitness_watch_is_fit(b->loop) && !core_abstaining(b->loop->core))
		steadiness_works(&b->own, t.now_ms);
	else
		balancer_fails(b, t, o->conf->id);
	b->willing = steadiness_holds(&b->own, t.now_ms, o->conf->balance_settle_ms);
	for (uint32_t g = 0; g < o->groups_n && b->willing; g++)
		b->willing = b->views[g].role == RAFT_LEADER ||
			     pace_late_ms(o->pace, g, o->ports.applied(o->ports.ctx, g)) <=
				     o->conf->balance_lag_ms;
	if (b->hold_changes != preferences_changes(o->preferences))
		b->hold_until_ms = 0;
}

static void watch_peer(struct balancer *b, struct core_now t, struct watched *peer)
{
	bool expected = false; /* two nodes exchange messages only if one of them leads a group */

	for (uint32_t g = 0; g < b->o->groups_n; g++)
		expected |= b->views[g].role == RAFT_LEADER || b->views[g].leader == peer->id;
	if (peer->heard)
		peer->heard_ms = t.now_ms;
	peer->heard = false;
	if (peer->heard_ms && t.now_ms - peer->heard_ms < b->o->conf->election_ms)
		steadiness_works(&peer->steadiness, t.now_ms);
	else if (expected)
		balancer_fails(b, t, peer->id);
	else
		peer->steadiness.works = false;
}

/* Keeps a record of each other voter of group 0. */
static void watch(struct balancer *b, struct core_now t)
{
	const struct core_view *meta = &b->views[META_GROUP];
	unsigned next = 0;

	look(b);
	watch_self(b, t);
	for (struct watched *peer = b->peers; peer < b->peers + RAFT_PEERS_MAX; peer++) {
		if (voter_index(meta, peer->id) < 0)
			*peer = (struct watched){0};
		for (; !peer->id && next < meta->members_n; next++) {
			raft_id id = meta->members[next];
			if (meta->roles[next] == RAFT_VOTER && id != b->o->conf->id &&
			    !find_peer(b, id))
				peer->id = id;
		}
		if (peer->id)
			watch_peer(b, t, peer);
	}
}

/* --- choosing --- */

static bool stays_voter(const struct balancer *b, raft_id id)
{
	struct member_row row;
	bool votes = member_list_find(b->o->members, id, &row) && row.role == MEMBER_VOTER;

	for (uint32_t g = 0; g < b->o->groups_n; g++)
		votes &= voter_index(&b->views[g], id) >= 0;
	return votes;
}

/* Why the peer cannot be given a group now; NULL: it can. */
static const char *why_not_ready(const struct balancer *b, const struct watched *peer,
				 uint64_t now_ms)
{
	if (!steadiness_holds(&peer->steadiness, now_ms, b->o->conf->balance_settle_ms))
		return "it has not been reachable for long enough";
	if (!peer->willing && features_fitness_of(b->o->features, peer->id).rank == FITNESS_SLOW)
		return "its disk responds too slowly";
	if (!peer->willing)
		return "it is behind, stopping, short of disk space or recovering from a disk "
		       "fault";
	return now_ms < peer->slow.at_ms ? "it acknowledges entries too slowly" : NULL;
}

/* Why the group must not be moved now; NULL: it may be. */
static const char *why_resting(const struct balancer *b, uint32_t group, uint64_t now_ms)
{
	const struct core_view *v = &b->views[group];

	if (now_ms < b->groups[group].busy.at_ms)
		return "the group has open transactions or a long write in progress";
	if (!v->ready || now_ms < v->since_ms + b->o->conf->balance_settle_ms)
		return "the group has just changed its leader";
	if (v->config_index > v->commit)
		return "the group's members are changing";
	for (unsigned i = 0; i < v->members_n; i++) {
		if (v->snapshot[i])
			return "a snapshot is being sent";
	}
	return b->o->ports.long_work(b->o->ports.ctx, group);
}

static void add_node(const struct balancer *b, struct choice_view *v, raft_id id, bool ready)
{
	struct preference p = preferences_of(b->o->preferences, id);

	if (v->nodes_n < RAFT_PEERS_MAX)
		v->nodes[v->nodes_n++] =
			(struct choice_node){id, p.priority, member_zone_number(p.zone), ready};
}

static void make_view(const struct balancer *b, uint64_t now_ms, struct choice_view *ret_view)
{
	const struct agent_conf *conf = b->o->conf;

	*ret_view = (struct choice_view){.self = conf->id,
					 .pins_only = !conf->balance || now_ms < b->hold_until_ms,
					 .groups_n = b->o->groups_n};
	add_node(b, ret_view, conf->id, false);
	for (const struct watched *peer = b->peers; peer < b->peers + RAFT_PEERS_MAX; peer++) {
		if (peer->id && stays_voter(b, peer->id))
			add_node(b, ret_view, peer->id, !why_not_ready(b, peer, now_ms));
	}
	for (uint32_t g = 0; g < b->o->groups_n; g++)
		ret_view->groups[g] =
			(struct choice_group){.leader = b->views[g].leader,
					      .pin = preferences_pin(b->o->preferences, g),
					      .resting = why_resting(b, g, now_ms) != NULL};
}

/* For how long the voter has lacked a committed entry. */
static uint64_t late_ms(const struct balancer *b, uint32_t group, raft_id id)
{
	int i = voter_index(&b->views[group], id);

	return i < 0 ? UINT64_MAX : pace_late_ms(b->o->pace, group, b->views[group].match[i]);
}

raft_id balancer_successor(struct balancer *b, struct core_now t, uint32_t group)
{
	struct choice_view v;

	look(b);
	make_view(b, t.now_ms, &v);
	for (unsigned i = 0; i < v.nodes_n; i++)
		v.nodes[i].ready &= late_ms(b, group, v.nodes[i].id) <= b->o->conf->balance_lag_ms;
	/* A node that stops gives up all its groups at once. */
	for (uint32_t g = 0; g < v.groups_n; g++) {
		if (b->loop->handovers[g].state == HANDOVER_TRANSFERRING)
			v.groups[g].leader = b->loop->handovers[g].request.to;
	}
	return choice_successor(&v, group);
}

/* Reports the move that would be made if every connected voter were ready. */
static void report(struct balancer *b, struct choice_view *v, uint64_t now_ms)
{
	const char *why = NULL;

	for (unsigned i = 0; i < v->nodes_n; i++)
		v->nodes[i].ready = peers_up(b->o->peers, v->nodes[i].id);
	for (uint32_t g = 0; g < v->groups_n; g++)
		v->groups[g].resting = false;
	struct choice_move wanted = choice_next(v);
	if (wanted.to)
		why = why_not_ready(b, find_peer(b, wanted.to), now_ms);
	if (wanted.to && !why)
		why = why_resting(b, wanted.group, now_ms);
	pthread_mutex_lock(&b->lock);
	b->report.hold_ms = now_ms < b->hold_until_ms ? b->hold_until_ms - now_ms : 0;
	b->report.group = wanted.group;
	b->report.to = wanted.to;
	b->report.why = why ? why : "the move is in progress";
	pthread_mutex_unlock(&b->lock);
}

void balancer_report(struct loop *l, struct balancer_report *ret_report)
{
	pthread_mutex_lock(&l->balancer->lock);
	*ret_report = l->balancer->report;
	pthread_mutex_unlock(&l->balancer->lock);
}

/* --- moving --- */

static void probe_next(struct balancer *b)
{
	uint32_t group = b->probe.move.group;

	b->probe.index = b->views[group].last_index + 1;
	b->o->ports.probe(b->o->ports.ctx, group);
}

static void choose(struct balancer *b, struct core_now t)
{
	const struct loop_options *o = b->o;
	struct choice_view v;

	if (!features_on(o->features, FEATURE_PLACEMENT))
		return;
	make_view(b, t.now_ms, &v);
	/* A node that is catching up with group 0 has outdated preferences. */
	if (!atomic_load(&b->loop->handing_over) && !atomic_load(o->stopping) &&
	    o->ports.applied(o->ports.ctx, META_GROUP) >= b->views[META_GROUP].commit)
		b->probe.move = choice_next(&v);
	report(b, &v, t.now_ms);
	if (b->probe.move.reason == CHOICE_NONE)
		return;
	b->probe.term = b->views[b->probe.move.group].term;
	b->probe.passed = 0;
	b->probe.deadline_ms = t.now_ms + PROBE_MS + PROBES * (uint64_t)o->conf->balance_lag_ms;
	probe_next(b);
}

static void hand_over(struct balancer *b, struct core_now t, struct choice_move move)
{
	static const char *const reasons[] = {
		[CHOICE_PIN] = "the group is pinned there",
		[CHOICE_PRIORITY] = "that node has a higher priority",
		[CHOICE_SPREAD] = "to spread the leaders evenly",
	};
	uint32_t drain_ms = b->groups[move.group].drain_ms;
	struct handover_request r = {.kind = HANDOVER_AUTOMATIC,
				     .to = move.to,
				     .drain_ms = drain_ms ? drain_ms : DRAIN_FIRST_MS};
	struct election *election = &b->loop->elections[move.group];

	if (handover_begin(b->loop, t, move.group, &r) == RAFT_REFUSED_NOT)
		snprintf(election->why, sizeof election->why, "%s", reasons[move.reason]);
}

/* A new leader executes nothing before it has applied the older entries, so it need not drain. */
static void step_aside_if_behind(struct balancer *b, struct core_now t, uint32_t group)
{
	const struct core_view *v = &b->views[group];
	struct election *election = &b->loop->elections[group];
	struct handover_request r = {.kind = HANDOVER_BEHIND};
	uint64_t applied = b->o->ports.applied(b->o->ports.ctx, group);

	if (v->role != RAFT_LEADER)
		b->groups[group].inherited = v->last_index;
	if (!v->ready || t.now_ms < v->since_ms + CATCH_UP_MS || t.now_ms < b->hold_until_ms ||
	    applied >= b->groups[group].inherited ||
	    pace_late_ms(b->o->pace, group, applied) < CATCH_UP_MS)
		return;
	for (const struct watched *peer = b->peers; peer < b->peers + RAFT_PEERS_MAX; peer++) {
		if (peer->willing && late_ms(b, group, peer->id) == 0 && stays_voter(b, peer->id))
			r.to = peer->id;
	}
	if (r.to && handover_begin(b->loop, t, group, &r) == RAFT_REFUSED_NOT)
		snprintf(election->why, sizeof election->why,
			 "this node is still applying older entries");
}

/* false: the probe has ended. */
static bool probe_goes_on(struct balancer *b, struct core_now t)
{
	struct choice_move move = b->probe.move;
	struct watched *peer = find_peer(b, move.to);
	struct core_view *v = &b->views[move.group];

	core_view(b->loop->core, move.group, v);
	int i = voter_index(v, move.to);
	if (v->role != RAFT_LEADER || v->term != b->probe.term || i < 0 || !peer ||
	    why_not_ready(b, peer, t.now_ms) ||
	    (move.reason != CHOICE_PIN && t.now_ms < b->hold_until_ms))
		return false;
	if (late_ms(b, move.group, move.to) > b->o->conf->balance_lag_ms) {
		retry_later(&peer->slow, t.now_ms);
		return false;
	}
	if (v->match[i] >= b->probe.index && v->commit >= b->probe.index) {
		if (++b->probe.passed == PROBES) {
			hand_over(b, t, move);
			return false;
		}
		probe_next(b);
	}
	if (t.now_ms < b->probe.deadline_ms)
		return true;
	retry_later(&b->groups[move.group].busy, t.now_ms);
	return false;
}

void balancer_handed(struct balancer *b, struct core_now t, uint32_t group, raft_id to,
		     enum handover_outcome outcome)
{
	struct watched *peer = find_peer(b, to);
	uint32_t *drain_ms = &b->groups[group].drain_ms;

	switch (outcome) {
	case HANDOVER_MOVED:
		*drain_ms = 0;
		b->groups[group].busy = (struct retry){0};
		if (peer)
			peer->slow = (struct retry){0};
		pthread_mutex_lock(&b->lock);
		b->report.moves++;
		pthread_mutex_unlock(&b->lock);
		break;
	case HANDOVER_TOO_SLOW:
		*drain_ms = 2 * (*drain_ms ? *drain_ms : DRAIN_FIRST_MS);
		if (*drain_ms > LOOP_DRAIN_MAX_MS)
			*drain_ms = LOOP_DRAIN_MAX_MS;
		retry_later(&b->groups[group].busy, t.now_ms);
		break;
	case HANDOVER_BUSY:
		retry_later(&b->groups[group].busy, t.now_ms);
		break;
	case HANDOVER_FAILED: /* writes have waited for an election timeout */
		balancer_fails(b, t, to);
		break;
	}
}

void balancer_run(struct balancer *b, struct core_now t, uint64_t *deadline_ms)
{
	if (t.now_ms >= b->watch_ms) {
		b->watch_ms = t.now_ms + WATCH_MS;
		watch(b, t);
		for (uint32_t g = 0; g < b->o->groups_n; g++)
			step_aside_if_behind(b, t, g);
		if (t.now_ms >= b->choose_ms && b->probe.move.reason == CHOICE_NONE) {
			b->choose_ms = t.now_ms + CHOOSE_MS + t.random % (2 * CHOOSE_MS);
			choose(b, t);
		}
	}
	if (b->probe.move.reason != CHOICE_NONE && !probe_goes_on(b, t))
		b->probe.move.reason = CHOICE_NONE;
	/* Poll during a probe: lateness can be measured only while the acknowledgement is
	 * missing. */
	if (b->probe.move.reason != CHOICE_NONE && t.now_ms + 2 < *deadline_ms)
		*deadline_ms = t.now_ms + 2;
}
