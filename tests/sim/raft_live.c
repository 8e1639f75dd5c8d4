/* Liveness: a healthy majority makes progress whatever the other nodes do, and in a healthy cluster
 * all nodes catch up. */
#include "tests/sim/raft_sim.h"

#include <string.h>

#define HEALING_US_MAX 120000000
#define ENTRY_US_MAX 100000 /* the window may allow only one entry per round trip */
#define STANDSTILL_US_MAX 10000000

/* There must always be some progress, and the work must end in a time that suits its amount. */
struct patience {
	uint64_t from_us;
	uint64_t limit_us;
	uint64_t moved_us;
	uint64_t sum;
};

static uint64_t progress(const struct sim *s)
{
	uint64_t sum = 0;

	for (unsigned i = 0; i < s->nodes_n; i++)
		if (s->nodes[i].healed)
			sum += s->nodes[i].disk.last + s->nodes[i].seen_commit +
			       s->nodes[i].disk.applied;
	return sum;
}

/* The most entries that one node may have to fetch. */
static uint64_t backlog(const struct sim *s)
{
	uint64_t last = 0, agreed = UINT64_MAX;

	for (const struct sim_node *n = s->nodes; n < s->nodes + s->nodes_n; n++) {
		if (n->disk.last > last)
			last = n->disk.last;
		if (sim_member(s, n) && n->disk.applied < agreed)
			agreed = n->disk.applied;
	}
	return last > agreed ? last - agreed : 0;
}

static struct patience patience_begin(const struct sim *s)
{
	uint64_t fetching_us = backlog(s) * ENTRY_US_MAX;

	return (struct patience){
		.from_us = s->now_us,
		.limit_us = fetching_us > HEALING_US_MAX ? fetching_us : HEALING_US_MAX,
		.moved_us = s->now_us,
		.sum = progress(s),
	};
}

static void wait_a_little(struct sim *s, struct patience *p, const char *what)
{
	uint64_t sum;

	sim_advance(s);
	sum = progress(s);
	if (sum != p->sum) {
		p->sum = sum;
		p->moved_us = s->now_us;
	}
	if (s->now_us > p->from_us + p->limit_us || s->now_us > p->moved_us + STANDSTILL_US_MAX)
		sim_fail(s, NULL, "%s, but after %lu ms %s",
			 s->healed ? "all is well" : "a majority is well",
			 (s->now_us - p->from_us) / 1000, what);
}

static void node_heal(struct sim *s, struct sim_node *n)
{
	n->healed = true;
	n->still_until_us = 0;
	n->disk.sync_fails = false;
	sim_clock_set(s, n, 0, n->clock.ppm);
	if (n->retired)
		sim_crash(s, sim_at(s, n));
	if (!n->up)
		sim_node_start(s, n);
}

static bool reads_wait(const struct sim *s, unsigned node)
{
	for (unsigned i = 0; i < SIM_READS_MAX; i++)
		if (s->reads[i].id != 0 && s->reads[i].node == node)
			return true;
	return false;
}

/* Any leader, perhaps outside the healthy majority, gets a write from time to time until one is
 * committed. Then one node of the majority must answer a read. Not all of them need to: with a
 * leader outside the majority, some may not hear it. */
static void demand_progress(struct sim *s)
{
	struct patience p = patience_begin(s);
	uint64_t before = s->commit, ask_us = 0;
	bool room = s->commit + 200 < SIM_LOG_MAX;
	uint64_t first = s->values + 1, reads;

	while (!sim_failed(s) && room) {
		wait_a_little(s, &p, "nothing more is committed");
		if (s->commit > before && s->committed[s->commit].entry.value >= first)
			break;
		if (s->now_us < ask_us)
			continue;
		ask_us = s->now_us + 50000;
		for (unsigned i = 0; i < s->nodes_n; i++)
			if (sim_leads(&s->nodes[i]))
				sim_propose(s, &s->nodes[i], 1);
	}
	p = patience_begin(s);
	reads = s->reads_of_healed;
	while (!sim_failed(s) && s->reads_of_healed == reads) {
		for (unsigned i = 0; i < s->nodes_n; i++)
			if (s->nodes[i].healed && sim_runs(&s->nodes[i]) && !reads_wait(s, i))
				sim_read(s, &s->nodes[i]);
		wait_a_little(s, &p, "no read is answered");
	}
}

/* Are the chosen nodes a majority of this configuration's voters? */
static bool decides(const struct sim *s, const struct raft_config *config, unsigned chosen)
{
	unsigned voters = 0, have = 0;

	for (unsigned i = 0; i < s->nodes_n; i++) {
		bool votes = sim_role_in(config, &s->nodes[i]) == RAFT_VOTER;

		voters += votes;
		have += votes && (chosen >> i & 1);
	}
	return have > voters / 2;
}

/* Checks the committed configuration and every later one, since that may be on some disk or in
 * transit. */
static bool decides_all(const struct sim *s, unsigned chosen)
{
	if (!decides(s, &s->members, chosen))
		return false;
	for (unsigned i = 0; i < s->configs_n; i++)
		if (s->configs[i].index > s->members.index && !decides(s, &s->configs[i], chosen))
			return false;
	return true;
}

/* Chooses a minimal set of nodes that can decide, among those that may vote. Returns 0 if there is
 * none. */
static unsigned draw_majority(struct sim *s)
{
	unsigned able[SIM_NODES_MAX], able_n = 0, chosen = 0;

	for (unsigned i = 0; i < s->nodes_n; i++)
		if (!s->nodes[i].asking && !s->nodes[i].disk.rejoining)
			able[able_n++] = i;
	for (unsigned k = 0; k < able_n; k++) {
		unsigned j = k + (unsigned)sim_below(s, able_n - k), i = able[j];

		able[j] = able[k];
		chosen |= 1u << i;
		if (decides_all(s, chosen))
			return chosen;
	}
	return 0;
}

/* The other nodes stay as they are, are cut off from the majority in one or both directions, are
 * down, or come and go. Faults still happen to them. */
static void leave_the_rest(struct sim *s, unsigned chosen)
{
	bool deaf = sim_chance(s, 300), dumb = sim_chance(s, 300);

	for (unsigned i = 0; i < s->nodes_n; i++) {
		if (chosen >> i & 1)
			continue;
		if (sim_chance(s, 200))
			sim_crash(s, i);
		for (unsigned j = 0; j < s->nodes_n; j++) {
			if (deaf)
				sim_cut(s, j, i, true);
			if (dumb)
				sim_cut(s, i, j, true);
		}
	}
}

static void live_with_a_majority(struct sim *s)
{
	unsigned chosen = draw_majority(s);

	if (chosen == 0)
		return;
	sim_counters[SIM_MAJORITIES]++;
	s->majority = true;
	sim_trace(s, NULL, "* a majority is well from now on");
	for (unsigned i = 0; i < s->nodes_n; i++)
		if (chosen >> i & 1)
			node_heal(s, &s->nodes[i]);
	for (unsigned i = 0; i < s->nodes_n; i++)
		for (unsigned j = 0; j < s->nodes_n; j++)
			if ((chosen >> i & 1) && (chosen >> j & 1))
				sim_cut(s, i, j, false);
	leave_the_rest(s, chosen);
	demand_progress(s);
}

/* Returns a ready leader if all members have committed and applied everything, else NULL. */
static struct sim_node *settled(struct sim *s)
{
	struct sim_node *leader = NULL;

	for (unsigned i = 0; i < s->nodes_n; i++) {
		struct sim_node *n = &s->nodes[i];

		if (!sim_member(s, n))
			continue;
		if (!sim_runs(n) || n->seen_commit != s->commit || n->last != s->commit ||
		    n->applied != s->commit || n->disk.rejoining)
			return NULL;
		if (raft_ready(&n->raft))
			leader = n;
	}
	for (unsigned i = 0; i < s->nodes_n && leader; i++)
		if (sim_member(s, &s->nodes[i]) && raft_leader(&s->nodes[i].raft) != leader->id)
			return NULL;
	return leader;
}

static void live_with_all(struct sim *s)
{
	struct patience p = patience_begin(s);
	struct sim_node *leader = NULL;
	bool room;

	sim_trace(s, NULL, "* all is well from now on");
	s->healed = true;
	for (unsigned i = 0; i < s->nodes_n; i++)
		node_heal(s, &s->nodes[i]);
	sim_heal_network(s);
	while (!sim_failed(s) && !settled(s))
		wait_a_little(s, &p, "not everybody has everything");
	/* A leadership transfer may still be in progress; it ends within an election timeout. */
	p = patience_begin(s);
	room = s->commit + 101 <= SIM_LOG_MAX;
	while (!sim_failed(s) && room && !((leader = settled(s)) && sim_propose(s, leader, 1)))
		wait_a_little(s, &p, "proposals are refused");
	p = patience_begin(s);
	while (!sim_failed(s) && !settled(s))
		wait_a_little(s, &p, "not everybody has the last write");
	for (unsigned i = 0; i < s->nodes_n && !sim_failed(s); i++) {
		uint64_t reads = sim_counters[SIM_READS];

		if (!sim_member(s, &s->nodes[i]))
			continue;
		p = patience_begin(s);
		while (!sim_failed(s) && sim_counters[SIM_READS] == reads) {
			if (!reads_wait(s, i))
				sim_read(s, &s->nodes[i]);
			wait_a_little(s, &p, "a read is not answered");
		}
	}
}

void sim_live(struct sim *s)
{
	if (sim_chance(s, 400))
		live_with_a_majority(s);
	if (!sim_failed(s))
		live_with_all(s);
}
