/* Runs with a leader lease (agent/raft/lease.h): their settings, and the rules that make reads by
 * the lease safe. */
#include "tests/sim/raft_sim.h"

#include "agent/raft/lease.h"

#define LEASES 0x1ea5e
#define ROUNDING_MS 1
/* The slowest clock then has four fifths of the fastest one's rate. */
#define DRIFT_PPM_MAX 111111

void sim_lease_weather(struct sim *s)
{
	struct sim_prng own = {s->seed ^ LEASES};

	s->weather.leases = sim_prng_chance(&own, 400);
	if (s->weather.leases)
		s->weather.drift_ppm = DRIFT_PPM_MAX;
}

void sim_lease_set(struct sim *s, struct sim_node *n)
{
	uint32_t lease_ms = 2 * s->raft_options.heartbeat_ms + (uint32_t)sim_below(s, 1500);

	if (sim_chance(s, 200))
		lease_ms = 0;
	sim_trace(s, n, "* lease_ms is %u", lease_ms);
	raft_set_lease(&n->raft, lease_ms);
}

uint64_t sim_boot_ms(const struct sim *s, const struct sim_node *n)
{
	return (sim_clock_us(s, n) + n->suspended_us) / 1000;
}

/* For how long a node will not vote, by its own clock, even if it restarts now. */
static uint64_t bound_ms(const struct sim *s, const struct sim_node *n)
{
	uint64_t now_ms = sim_clock_us(s, n) / 1000, end_ms = raft_lease_promised_ms(&n->raft);

	if (!sim_runs(n) || !n->raft.started)
		return n->disk.promise_ms;
	if (raft_role(&n->raft) != RAFT_FOLLOWER || end_ms <= now_ms)
		return 0;
	return end_ms - now_ms < n->disk.promise_ms ? end_ms - now_ms : n->disk.promise_ms;
}

/* An election within a lease needs much bad luck, so check that none is possible, whatever the
 * clocks may still do. */
static void check_voters(struct sim *s, const struct sim_node *leader)
{
	uint64_t left_ms = raft_lease_until_ms(&leader->raft) - sim_boot_ms(s, leader);
	unsigned voters = 0, bound = 0;

	for (unsigned i = 0; i < s->nodes_n; i++) {
		const struct sim_node *n = &s->nodes[i];

		if (sim_role_in(&leader->raft.config, n) != RAFT_VOTER)
			continue;
		voters++;
		bound += n == leader || n->disk.rejoining ||
			 bound_ms(s, n) * 4 / 5 + ROUNDING_MS >= left_ms;
	}
	if (bound <= voters / 2)
		sim_fail(s, leader, "has a lease for %lu ms, but only %u of %u voters are bound",
			 left_ms, bound, voters);
}

/* Paused nodes count too: a thread that reads may continue before the one that runs Raft. */
void sim_check_leases(struct sim *s)
{
	for (unsigned i = 0; i < s->nodes_n; i++) {
		const struct sim_node *n = &s->nodes[i];

		if (!sim_runs(n) || sim_boot_ms(s, n) >= raft_lease_until_ms(&n->raft))
			continue;
		sim_counters[SIM_LEASES]++;
		if (raft_term(&n->raft) < s->leader_term)
			sim_fail(s, n, "has a lease in term %lu, but term %lu has a leader",
				 raft_term(&n->raft), s->leader_term);
		if (raft_commit(&n->raft) < s->commit)
			sim_fail(s, n, "has a lease to read at %lu, but %lu is committed",
				 raft_commit(&n->raft), s->commit);
		if (n->config_at > s->commit)
			sim_fail(s, n, "has a lease while it changes the members");
		check_voters(s, n);
	}
}
