#include "agent/consensus/fitness_watch.h"

#include "agent/consensus/loop_state.h"
#include "agent/members/announcement.h"
#include "agent/members/features.h"
#include "agent/members/namespace_list.h"
#include "common/clock.h"
#include "common/mark.h"

#include <stdio.h>

#define STALLED_MS 2500 /* a stall report lasts this long; it is repeated every second */
#define REPEAT_MS 1000
#define PAUSE_FIRST_MS 500u
/* Leading for less time than this cannot be the cause of a slow disk. */
#define CAUSE_MS ((FITNESS_SECONDS - 2) * 1000)
#define PAUSE_MAX_MS 16000u
#define FOLLOWERS_HEAR_MS 3000 /* followers hear each other only by a ping every second */

void fitness_watch_init(struct fitness_watch *w)
{
	pthread_mutex_init(&w->lock, NULL);
}

/* --- ranks --- */

static enum fitness rank_in(const struct announced_fitness *f, uint32_t group)
{
	bool blocks_backup = group == META_GROUP && (f->damaged || f->unusable);
	enum fitness copies = f->unusable >> group & 1	? FITNESS_UNUSABLE
			      : f->damaged >> group & 1 ? FITNESS_DAMAGED
			      : blocks_backup		? FITNESS_NO_COPIES
							: FITNESS_FIT;
	enum fitness node = f->rank < FITNESS_ABSENT ? (enum fitness)f->rank : FITNESS_ABSENT;

	return node > copies ? node : copies;
}

static struct announced_fitness own_fitness(struct loop *l)
{
	const struct loop_options *o = &l->o;
	struct fitness_watch *w = &l->fitness;

	pthread_mutex_lock(&w->lock);
	struct announced_fitness f = {.wait_ms = fitness_disk_report(&w->disk),
				      .rank = w->disk.rank};
	pthread_mutex_unlock(&w->lock);
	if (f.rank < FITNESS_STALLED && clock_mono_ms() < atomic_load(&w->stalled_until_ms))
		f.rank = FITNESS_STALLED;
	if (f.rank < FITNESS_FULL && !wal_takes(o->wal))
		f.rank = FITNESS_FULL;
	if (f.rank < FITNESS_TIGHT && wal_disk_tight(o->wal))
		f.rank = FITNESS_TIGHT;
	for (uint32_t g = 0; g < o->groups_n; g++) {
		enum copy_state copies = o->ports.copies(o->ports.ctx, g);
		f.damaged |= (uint64_t)(copies == COPIES_DAMAGED) << g;
		f.unusable |= (uint64_t)(copies == COPIES_UNUSABLE) << g;
	}
	return f;
}

static enum fitness own_rank(struct loop *l, uint32_t group)
{
	struct announced_fitness f = own_fitness(l);

	return rank_in(&f, group);
}

static bool is_heard(const struct peer_state *peers, uint32_t n, raft_id id, uint64_t within_ms)
{
	for (uint32_t i = 0; i < n; i++) {
		if (peers[i].id == id)
			return peers[i].up && peers[i].heard_ms < within_ms;
	}
	return false;
}

/* Returns whether this node leads the group. */
static bool look(struct loop *l, uint32_t group, struct fitness_view *ret_view)
{
	struct peer_state peers[CONF_NODES_MAX];
	uint32_t peers_n = peers_list(l->o.peers, peers);
	struct core_view v;

	loop_view(l, group, &v);
	bool leads = v.role == RAFT_LEADER;
	uint64_t within_ms = 2ull * l->o.conf->election_ms + (leads ? 0 : FOLLOWERS_HEAR_MS);
	*ret_view = (struct fitness_view){0};
	for (unsigned i = 0; i < v.members_n; i++) {
		raft_id id = v.members[i];
		ret_view->voters_n += v.roles[i] == RAFT_VOTER;
		if (v.roles[i] != RAFT_VOTER || id == l->o.conf->id)
			continue;
		struct announced_fitness f = features_fitness_of(l->o.features, id);
		bool present = is_heard(peers, peers_n, id, within_ms) && !(leads && v.snapshot[i]);
		ret_view->others[ret_view->others_n++] = (struct fitness_voter){
			id, present ? rank_in(&f, group) : FITNESS_ABSENT, f.wait_ms, v.match[i]};
	}
	return leads;
}

/* --- for any thread --- */

enum fitness loop_disk_waited(struct loop *l, uint32_t wait_ms)
{
	struct fitness_watch *w = &l->fitness;
	struct fitness_view v;

	look(l, META_GROUP, &v);
	pthread_mutex_lock(&w->lock);
	fitness_disk_sample(&w->disk, wait_ms, &v);
	enum fitness rank = w->disk.rank;
	pthread_mutex_unlock(&w->lock);
	return rank;
}

void loop_stalled(struct loop *l)
{
	atomic_store(&l->fitness.stalled_until_ms, clock_mono_ms() + STALLED_MS);
}

enum fitness loop_best_other(struct loop *l, uint32_t group)
{
	struct fitness_view v;

	look(l, group, &v);
	const struct fitness_voter *best = fitness_best(&v, 0, 0);
	return best ? best->rank : FITNESS_ABSENT;
}

bool loop_is_last_resort(struct loop *l, uint32_t group)
{
	struct core_view v;

	loop_view(l, group, &v);
	if (v.role != RAFT_LEADER)
		return false;
	enum fitness best = loop_best_other(l, group);
	return best >= FITNESS_DAMAGED && best >= own_rank(l, group);
}

const char *loop_why_unfit(struct loop *l, uint32_t group, raft_id id)
{
	enum fitness own = own_rank(l, group), best = loop_best_other(l, group);
	enum fitness rank = id == l->o.conf->id ? own : FITNESS_ABSENT;
	struct fitness_view v;

	look(l, group, &v);
	for (unsigned i = 0; i < v.others_n; i++) {
		if (v.others[i].id == id)
			rank = v.others[i].rank;
	}
	return rank < FITNESS_ABSENT && (rank > own || rank > best) ? fitness_reason(rank) : NULL;
}

/* --- in the loop --- */

bool fitness_watch_is_fit(struct loop *l)
{
	struct announced_fitness f = own_fitness(l);

	pthread_mutex_lock(&l->fitness.lock);
	bool was_slow = l->fitness.disk.remembered_ms != 0;
	pthread_mutex_unlock(&l->fitness.lock);
	return f.rank == FITNESS_FIT && !f.damaged && !f.unusable && !was_slow;
}

raft_id fitness_watch_successor(struct loop *l, struct core_now t, uint32_t group)
{
	struct fitness_view v;

	look(l, group, &v);
	const struct fitness_voter *best =
		fitness_best(&v, balancer_successor(l->balancer, t, group), 0);
	return best ? best->id : 0;
}

/* A link that is being opened may miss a change, so each is sent twice. */
static void announce(struct loop *l, struct announced_fitness f, uint64_t now_ms)
{
	struct fitness_watch *w = &l->fitness;

	if (!l->core || core_abstaining(l->core) || atomic_load(l->o.stopping))
		f.rank = FITNESS_ABSENT;
	bool changed = features_set_fitness(l->o.features, &f);
	if (!changed && (!w->repeat_ms || now_ms < w->repeat_ms))
		return;
	w->repeat_ms = changed ? now_ms + REPEAT_MS : 0;
	peers_announce(l->o.peers);
}

static void give_way(struct loop *l, struct core_now t, uint32_t group, enum fitness own)
{
	struct fitness_watch *w = &l->fitness;
	struct fitness_attempt *a = &w->attempts[group];
	struct election *election = &l->elections[group];
	struct fitness_view v;
	struct core_view own_view;

	loop_view(l, group, &own_view);
	if (own_view.role != RAFT_LEADER)
		w->followed_ms[group] = t.now_ms;
	if (own == FITNESS_FIT || t.now_ms > a->next_ms + 4 * PAUSE_MAX_MS)
		*a = (struct fitness_attempt){0};
	if (own == FITNESS_FIT || t.now_ms < a->next_ms || !look(l, group, &v))
		return;
	const struct fitness_voter *best =
		fitness_best(&v, balancer_successor(l->balancer, t, group), a->to);
	if (!best || best->rank >= own)
		return;
	/* An executor that is stuck would not drain. */
	const struct handover_request r = {.kind = HANDOVER_UNFIT,
					   .to = best->id,
					   .drain_ms = own < FITNESS_HUNG ? LOOP_DRAIN_MAX_MS : 0};
	if (handover_begin(l, t, group, &r) != RAFT_REFUSED_NOT)
		return;
	MARK(leadership_handed_to_a_fitter_voter);
	snprintf(election->why, sizeof election->why, "this node's %s", fitness_reason(own));
	a->to = best->id;
	a->pause_ms = a->pause_ms ? 2 * a->pause_ms : PAUSE_FIRST_MS;
	if (a->pause_ms > PAUSE_MAX_MS)
		a->pause_ms = PAUSE_MAX_MS;
	a->next_ms = t.now_ms + a->pause_ms;
	if (own == FITNESS_SLOW && t.now_ms >= w->followed_ms[group] + CAUSE_MS) {
		pthread_mutex_lock(&w->lock);
		fitness_disk_gave_way(&w->disk);
		pthread_mutex_unlock(&w->lock);
	}
}

void fitness_watch_run(struct loop *l, struct core_now t)
{
	if (agent_conf_is_replica(l->o.conf))
		return;
	struct announced_fitness f = own_fitness(l);

	announce(l, f, t.now_ms);
	for (uint32_t g = 0; l->core && g < l->o.groups_n; g++)
		give_way(l, t, g, rank_in(&f, g));
}
