#include "tests/sim/raft_sim.h"

#include <assert.h>

static void hit(struct sim *s, enum sim_fault f, const struct sim_node *n)
{
	static const char *const names[SIM_FAULTS] = {
		[SIM_F_CRASH] = "crash",
		[SIM_F_POWER] = "power cut",
		[SIM_F_POINT] = "a crash at a named point is due",
		[SIM_F_PAUSE] = "stands still",
		[SIM_F_RUMOUR] = "rumour of a broken link",
		[SIM_F_PARTITION] = "partition",
		[SIM_F_HEAL] = "the network heals",
		[SIM_F_STALL] = "links stall",
		[SIM_F_REPLAY] = "old messages come again",
		[SIM_F_SLOW_DISK] = "slow disk",
		[SIM_F_FULL_DISK] = "full disk",
		[SIM_F_SYNC_ERROR] = "the next sync will fail",
		[SIM_F_WIPE] = "its data directory is emptied",
		[SIM_F_CLOCK_JUMP] = "its clock jumps",
		[SIM_F_CLOCK_RATE] = "its clock goes at another rate",
		[SIM_F_TRANSFER] = "is to hand over",
		[SIM_F_RETIRE] = "is asked to end",
		[SIM_F_CHANGE] = "is to change the members",
		[SIM_F_SNAPSHOT] = "begins a snapshot",
	};

	if (f != SIM_F_SYNC_ERROR && f != SIM_F_CHANGE && f != SIM_F_SNAPSHOT) /* counted later */
		sim_counters[SIM_C_FAULTS + f]++;
	sim_trace(s, n, "* %s", names[f]);
}

/* Some nodes return quickly, others stay away. */
static uint64_t away_us(struct sim *s)
{
	return 1000 + sim_mostly(s, 20000, 1500000);
}

void sim_crash(struct sim *s, unsigned i)
{
	if (!s->nodes[i].up)
		return;
	sim_node_crash(s, &s->nodes[i]);
	for (unsigned j = 0; j < s->nodes_n; j++)
		if (j != i)
			sim_tell_unreachable(s, j, i);
	sim_schedule(s, SIM_RESTART, i, away_us(s));
}

/* Returns one of the nodes that believe that they lead, or NULL. */
static struct sim_node *a_leader(struct sim *s)
{
	struct sim_node *n = NULL;
	unsigned leaders = 0;

	for (unsigned i = 0; i < s->nodes_n; i++)
		if (sim_leads(&s->nodes[i]) && sim_below(s, ++leaders) == 0)
			n = &s->nodes[i];
	return n;
}

/* Returns any node, but prefers leaders. */
struct sim_node *sim_victim(struct sim *s)
{
	struct sim_node *n = sim_chance(s, 500) ? a_leader(s) : NULL;

	return n ? n : &s->nodes[sim_below(s, s->nodes_n)];
}

static void power_cut(struct sim *s)
{
	unsigned share = (unsigned)sim_below(s, 1001);

	for (unsigned i = 0; i < s->nodes_n; i++)
		if (!s->nodes[i].healed && sim_chance(s, share))
			sim_crash(s, i);
}

static void transfer(struct sim *s, struct sim_node *n)
{
	struct raft_event ev = {.kind = RAFT_EV_TRANSFER};
	unsigned to = (unsigned)sim_below(s, s->nodes_n + 1);

	if (!sim_leads(n))
		return;
	ev.peer = to < s->nodes_n ? s->nodes[to].id : 0;
	if (sim_node_step(s, n, &ev, NULL) == RAFT_REFUSED_NOT)
		hit(s, SIM_F_TRANSFER, n);
}

/* SIGTERM: the node no longer campaigns, hands over leadership, and then ends. */
static void retire(struct sim *s, struct sim_node *n)
{
	struct raft_event ev = {.kind = RAFT_EV_TRANSFER};

	if (!sim_runs(n) || n->retired)
		return;
	hit(s, SIM_F_RETIRE, n);
	n->retired = true;
	raft_retire(&n->raft);
	sim_schedule(s, SIM_STOP, sim_at(s, n), sim_mostly(s, 100000, 1000000));
	if (sim_leads(n))
		sim_node_step(s, n, &ev, NULL);
}

/* The rejoin protocol (rejoin.h) tolerates one emptied voter at a time, if the others can elect a
 * leader. */
static void wipe(struct sim *s, struct sim_node *n)
{
	unsigned voters = 0;

	for (unsigned i = 0; i < s->nodes_n; i++) {
		const struct sim_node *o = &s->nodes[i];

		voters += sim_votes(s, o);
		if (o != n && sim_votes(s, o) && (o->asking || o->disk.rejoining))
			return;
	}
	if (n->disk.founding || (sim_votes(s, n) ? voters - 1 < voters / 2 + 1 : voters < 2))
		return;
	if (n->up)
		sim_crash(s, sim_at(s, n));
	hit(s, SIM_F_WIPE, n);
	sim_disk_wipe(s, n);
}

static void clock_fault(struct sim *s, struct sim_node *n, enum sim_fault f)
{
	uint64_t drift = s->weather.drift_ppm;

	hit(s, f, n);
	if (f == SIM_F_CLOCK_JUMP && s->weather.leases) /* which assume steady monotonic clocks */
		n->suspended_us += sim_mostly(s, 1000000, 20000000);
	else if (f == SIM_F_CLOCK_JUMP)
		sim_clock_set(s, n, sim_mostly(s, 1000000, 20000000), n->clock.ppm);
	else
		sim_clock_set(s, n, 0, 1000000 - drift + sim_below(s, 2 * drift + 1));
}

static void disk_fault(struct sim *s, struct sim_node *n, enum sim_fault f)
{
	hit(s, f, n);
	switch (f) {
	case SIM_F_SLOW_DISK:
		n->disk.slow_us = sim_mostly(s, 30000, 500000);
		n->disk.slow_until_us = s->now_us + sim_below(s, 2000000);
		break;
	case SIM_F_FULL_DISK:
		n->disk.full_until_us = s->now_us + sim_below(s, 2000000);
		break;
	default:
		n->disk.sync_fails = n->up;
	}
}

static void befall(struct sim *s, enum sim_fault f, struct sim_node *n)
{
	switch (f) {
	case SIM_F_CRASH:
		hit(s, f, n);
		sim_crash(s, sim_at(s, n));
		break;
	case SIM_F_POWER:
		hit(s, f, NULL);
		power_cut(s);
		break;
	case SIM_F_POINT:
		hit(s, f, NULL);
		s->point = 1 + (unsigned)sim_below(s, SIM_POINTS);
		s->point_after = (unsigned)sim_below(s, 4);
		break;
	case SIM_F_PAUSE: /* its timers fire late and its messages wait */
		hit(s, f, n);
		n->still_until_us = s->now_us + sim_below(s, 1000000);
		break;
	case SIM_F_RUMOUR:
		hit(s, f, n);
		sim_schedule(s, SIM_UNREACHABLE, sim_at(s, n), 0)->peer =
			(uint8_t)sim_below(s, s->nodes_n);
		break;
	case SIM_F_SLOW_DISK:
	case SIM_F_FULL_DISK:
	case SIM_F_SYNC_ERROR:
		disk_fault(s, n, f);
		break;
	case SIM_F_WIPE:
		wipe(s, n);
		break;
	case SIM_F_CLOCK_JUMP:
	case SIM_F_CLOCK_RATE:
		clock_fault(s, n, f);
		break;
	case SIM_F_TRANSFER:
		transfer(s, n);
		break;
	case SIM_F_RETIRE:
		retire(s, n);
		break;
	case SIM_F_SNAPSHOT:
		if (sim_runs(n)) {
			hit(s, f, n);
			sim_snapshot_begin(s, n);
		}
		break;
	default:
		assert(false);
	}
}

/* Faults that do not concern a single node. */
static bool befall_network(struct sim *s, enum sim_fault f)
{
	switch (f) {
	case SIM_F_PARTITION:
		hit(s, f, NULL);
		sim_partition(s);
		return true;
	case SIM_F_HEAL:
		hit(s, f, NULL);
		sim_heal_network(s);
		return true;
	case SIM_F_STALL:
		hit(s, f, NULL);
		sim_stall(s);
		return true;
	case SIM_F_REPLAY:
		hit(s, f, NULL);
		sim_replay(s, NULL);
		return true;
	case SIM_F_CHANGE:
		sim_next_change(s);
		return true;
	default:
		return false;
	}
}

/* Membership changes often follow closely on one another. */
void sim_next_change(struct sim *s)
{
	struct sim_node *n = a_leader(s);

	if (s->healed || s->majority || !n)
		return;
	hit(s, SIM_F_CHANGE, n);
	sim_change(s, n);
	if (sim_chance(s, 600))
		sim_schedule(s, SIM_CHANGE, 0, sim_mostly(s, 30000, 300000));
}

void sim_chaos(struct sim *s)
{
	uint64_t at = sim_below(s, s->weather.weight_sum);
	unsigned f = 0;
	struct sim_node *n = sim_victim(s);

	if (s->healed)
		return;
	if (s->weather.leases && sim_runs(n) && sim_chance(s, 200))
		sim_lease_set(s, n);
	for (; at >= s->weather.weight[f]; f++)
		at -= s->weather.weight[f];
	if (!befall_network(s, f) && !n->healed)
		befall(s, f, n);
	sim_schedule(s, SIM_CHAOS, 0, sim_below(s, 2 * s->weather.chaos_us));
}

bool sim_propose(struct sim *s, struct sim_node *n, uint32_t count)
{
	uint64_t values[SIM_APPEND_MAX];
	struct raft_event ev = {
		.kind = RAFT_EV_PROPOSE,
		.count = count,
		.entry_kind = RAFT_ENTRY_DATA,
	};

	if (n->last + count + 100 > SIM_LOG_MAX || sim_disk_full(s, n))
		return false;
	for (uint32_t i = 0; i < count; i++)
		values[i] = ++s->values;
	return sim_node_step(s, n, &ev, values) == RAFT_REFUSED_NOT && n->up;
}

void sim_read(struct sim *s, struct sim_node *n)
{
	struct raft_event ev = {.kind = RAFT_EV_READ, .read_id = ++s->read_ids};
	struct sim_read *read = &s->reads[ev.read_id % SIM_READS_MAX];

	if (read->id != 0)
		return;
	*read = (struct sim_read){ev.read_id, sim_at(s, n), s->now_us, s->commit};
	if (sim_node_step(s, n, &ev, NULL) != RAFT_REFUSED_NOT && read->id == ev.read_id)
		read->id = 0;
}

static bool answers(const struct sim *s, const struct sim_node *n)
{
	return sim_runs(n) && s->now_us >= n->still_until_us;
}

void sim_client(struct sim *s)
{
	struct sim_node *n = &s->nodes[sim_below(s, s->nodes_n)];

	if (s->healed)
		return;
	/* Asks every node that believes that it leads, including deposed leaders. */
	for (unsigned i = 0; i < s->nodes_n; i++)
		if (answers(s, &s->nodes[i]) && sim_leads(&s->nodes[i]) &&
		    s->nodes[i].last + 400 < SIM_LOG_MAX)
			sim_propose(s, &s->nodes[i], 1 + (uint32_t)sim_mostly(s, 3, 20));
	if (answers(s, n) && sim_chance(s, 500))
		sim_read(s, n);
	sim_schedule(s, SIM_CLIENT, 0, sim_below(s, 2 * s->weather.client_us));
}
