#include "tests/sim/raft_sim.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EVENTS_MAX 4000 /* for the part with faults; the end takes as many as it needs */

uint64_t sim_counters[SIM_COUNTERS];

static const char *const counter_names[SIM_COUNTERS + 1] = {
	[SIM_MESSAGES] = "messages delivered",
	[SIM_LEADERS] = "elections won",
	[SIM_COMMITTED] = "entries committed",
	[SIM_READS] = "reads confirmed",
	[SIM_READS_VOID] = "reads void",
	[SIM_LEASES] = "leases checked",
	[SIM_LOST_ENTRIES] = "entries lost in crashes",
	[SIM_PARTIAL_JOBS] = "updates written in part",
	[SIM_TRUNCATIONS] = "truncations",
	[SIM_REJOINED] = "nodes rejoined",
	[SIM_REFUSED_FULL] = "appends refused, disk full",
	[SIM_BURSTS] = "bursts after a stall",
	[SIM_SNAPSHOTS_SENT] = "snapshots received",
	[SIM_RESETS] = "snapshots put in place",
	[SIM_MAJORITIES] = "majorities alone",
	[SIM_C_POINTS + SIM_P_APPEND] = "crashes before append",
	[SIM_C_POINTS + SIM_P_APPENDED] = "crashes after append",
	[SIM_C_POINTS + SIM_P_SYNC] = "crashes before sync",
	[SIM_C_POINTS + SIM_P_SYNCED] = "crashes after sync",
	[SIM_C_POINTS + SIM_P_VOTE] = "crashes before vote reply",
	[SIM_C_POINTS + SIM_P_REPLY] = "crashes before append reply",
	[SIM_C_POINTS + SIM_P_APPLY] = "crashes before apply",
	[SIM_C_POINTS + SIM_P_APPLIED] = "crashes after apply",
	[SIM_C_FAULTS + SIM_F_CRASH] = "crashes",
	[SIM_C_FAULTS + SIM_F_POWER] = "power cuts",
	[SIM_C_FAULTS + SIM_F_POINT] = "named points armed",
	[SIM_C_FAULTS + SIM_F_PAUSE] = "pauses",
	[SIM_C_FAULTS + SIM_F_RUMOUR] = "rumours",
	[SIM_C_FAULTS + SIM_F_PARTITION] = "partitions",
	[SIM_C_FAULTS + SIM_F_HEAL] = "heals",
	[SIM_C_FAULTS + SIM_F_STALL] = "stalls",
	[SIM_C_FAULTS + SIM_F_REPLAY] = "replays",
	[SIM_C_FAULTS + SIM_F_SLOW_DISK] = "slow disks",
	[SIM_C_FAULTS + SIM_F_FULL_DISK] = "full disks",
	[SIM_C_FAULTS + SIM_F_SYNC_ERROR] = "sync errors",
	[SIM_C_FAULTS + SIM_F_WIPE] = "emptied directories",
	[SIM_C_FAULTS + SIM_F_CLOCK_JUMP] = "clock jumps",
	[SIM_C_FAULTS + SIM_F_CLOCK_RATE] = "clock rates",
	[SIM_C_FAULTS + SIM_F_TRANSFER] = "transfers",
	[SIM_C_FAULTS + SIM_F_RETIRE] = "retirements",
	[SIM_C_FAULTS + SIM_F_CHANGE] = "membership changes",
	[SIM_C_FAULTS + SIM_F_SNAPSHOT] = "snapshots made",
};

static const uint64_t counters_least[SIM_COUNTERS] = {
	[SIM_MESSAGES] = 200000,
	[SIM_LEADERS] = 4000,
	[SIM_COMMITTED] = 50000,
	[SIM_READS] = 10000,
	[SIM_READS_VOID] = 1000,
	[SIM_LEASES] = 100000,
	[SIM_LOST_ENTRIES] = 2000,
	[SIM_PARTIAL_JOBS] = 500,
	[SIM_TRUNCATIONS] = 200,
	[SIM_REJOINED] = 100,
	[SIM_REFUSED_FULL] = 500,
	[SIM_BURSTS] = 500,
	[SIM_SNAPSHOTS_SENT] = 100,
	[SIM_RESETS] = 50,
	[SIM_MAJORITIES] = 200,
	[SIM_C_POINTS + SIM_P_APPEND] = 50,
	[SIM_C_POINTS + SIM_P_APPENDED] = 50,
	[SIM_C_POINTS + SIM_P_SYNC] = 50,
	[SIM_C_POINTS + SIM_P_SYNCED] = 50,
	[SIM_C_POINTS + SIM_P_VOTE] = 20,
	[SIM_C_POINTS + SIM_P_REPLY] = 50,
	[SIM_C_POINTS + SIM_P_APPLY] = 50,
	[SIM_C_POINTS + SIM_P_APPLIED] = 50,
	[SIM_C_FAULTS + SIM_F_CRASH] = 2000,
	[SIM_C_FAULTS + SIM_F_POWER] = 500,
	[SIM_C_FAULTS + SIM_F_POINT] = 500,
	[SIM_C_FAULTS + SIM_F_PAUSE] = 500,
	[SIM_C_FAULTS + SIM_F_RUMOUR] = 500,
	[SIM_C_FAULTS + SIM_F_PARTITION] = 1000,
	[SIM_C_FAULTS + SIM_F_HEAL] = 1000,
	[SIM_C_FAULTS + SIM_F_STALL] = 500,
	[SIM_C_FAULTS + SIM_F_REPLAY] = 500,
	[SIM_C_FAULTS + SIM_F_SLOW_DISK] = 500,
	[SIM_C_FAULTS + SIM_F_FULL_DISK] = 500,
	[SIM_C_FAULTS + SIM_F_SYNC_ERROR] = 200,
	[SIM_C_FAULTS + SIM_F_WIPE] = 100,
	[SIM_C_FAULTS + SIM_F_CLOCK_JUMP] = 500,
	[SIM_C_FAULTS + SIM_F_CLOCK_RATE] = 500,
	[SIM_C_FAULTS + SIM_F_TRANSFER] = 200,
	[SIM_C_FAULTS + SIM_F_RETIRE] = 100,
	[SIM_C_FAULTS + SIM_F_CHANGE] = 500,
	[SIM_C_FAULTS + SIM_F_SNAPSHOT] = 1000,
};

uint64_t sim_below(struct sim *s, uint64_t n)
{
	return sim_prng_below(&s->prng, n);
}

bool sim_chance(struct sim *s, unsigned per_mille)
{
	return sim_prng_chance(&s->prng, per_mille);
}

uint64_t sim_mostly(struct sim *s, uint64_t usual, uint64_t most)
{
	return sim_below(s, (sim_chance(s, 800) ? usual : most) + 1);
}

unsigned sim_position(const struct sim *s, raft_id id)
{
	assert(id <= SIM_ID_MAX && s->position[id] != 0);
	return s->position[id] - 1u;
}

bool sim_votes(const struct sim *s, const struct sim_node *n)
{
	return sim_role_in(&s->members, n) == RAFT_VOTER;
}

bool sim_member(const struct sim *s, const struct sim_node *n)
{
	return sim_role_in(&s->members, n) != 0;
}

void sim_fail(struct sim *s, const struct sim_node *n, const char *fmt, ...)
{
	char *to = s->result->failure;
	size_t size = sizeof s->result->failure;
	va_list ap;
	int at;

	if (sim_failed(s))
		return;
	at = snprintf(to, size, "seed %lu, %lu.%03lu ms, ", s->seed, s->now_us / 1000,
		      s->now_us % 1000);
	at += n ? snprintf(to + at, size - (size_t)at, "node %u: ", n->id)
		: snprintf(to + at, size - (size_t)at, "all: ");
	va_start(ap, fmt);
	vsnprintf(to + at, size - (size_t)at, fmt, ap);
	va_end(ap);
}

/* Each day has only some kinds of fault, with their own frequencies. */
static void draw_faults(struct sim *s)
{
	static const unsigned usual[SIM_FAULTS] = {
		[SIM_F_CRASH] = 10,    [SIM_F_POWER] = 3,      [SIM_F_POINT] = 8,
		[SIM_F_PAUSE] = 4,     [SIM_F_RUMOUR] = 4,     [SIM_F_PARTITION] = 12,
		[SIM_F_HEAL] = 10,     [SIM_F_STALL] = 6,      [SIM_F_REPLAY] = 6,
		[SIM_F_SLOW_DISK] = 4, [SIM_F_FULL_DISK] = 3,  [SIM_F_SYNC_ERROR] = 3,
		[SIM_F_WIPE] = 4,      [SIM_F_CLOCK_JUMP] = 3, [SIM_F_CLOCK_RATE] = 3,
		[SIM_F_TRANSFER] = 6,  [SIM_F_RETIRE] = 2,     [SIM_F_CHANGE] = 12,
		[SIM_F_SNAPSHOT] = 8,
	};
	struct sim_weather *w = &s->weather;
	bool quiet = sim_chance(s, 50);

	for (unsigned f = 0; f < SIM_FAULTS; f++)
		if (f == SIM_F_HEAL || sim_chance(s, quiet ? 50 : 600))
			w->weight[f] = 1 + (unsigned)sim_below(s, 2 * usual[f]);
	/* Partitions must heal from time to time. */
	if (w->weight[SIM_F_PARTITION] > 3 * w->weight[SIM_F_HEAL])
		w->weight[SIM_F_HEAL] = w->weight[SIM_F_PARTITION] / 3;
	/* The rejoin protocol (rejoin.h) assumes that the members do not change. */
	w->weight[sim_chance(s, 400) ? SIM_F_CHANGE : SIM_F_WIPE] = 0;
	for (unsigned f = 0; f < SIM_FAULTS; f++)
		w->weight_sum += w->weight[f];
}

static void draw_weather(struct sim *s)
{
	bool calm = sim_chance(s, 250);
	uint32_t heartbeat_ms = 30 + (uint32_t)sim_below(s, 71);

	s->weather = (struct sim_weather){
		.loss = calm ? 0 : (unsigned)sim_below(s, 150),
		.repeat = calm ? 0 : (unsigned)sim_below(s, 150),
		.slow = calm ? 10 : (unsigned)sim_below(s, 300),
		.ordered = sim_chance(s, 300),
		.trim = (unsigned)sim_below(s, 400),
		.send_fails = calm ? 0 : (unsigned)sim_below(s, 50),
		.lose_link_news = (unsigned)sim_below(s, 1000),
		.late_tick = sim_chance(s, 500) ? (unsigned)sim_below(s, 200) : 0,
		.net_us = 100 + sim_below(s, 5000),
		.slow_us = 1000 + sim_mostly(s, 200000, 2000000),
		.disk_us = 100 + sim_below(s, 10000),
		.disk_stall_us = sim_below(s, 1000000),
		.disk_stall = (unsigned)sim_below(s, 50),
		.drift_ppm = sim_chance(s, 500) ? 100 : sim_mostly(s, 50000, 300000),
		.chaos_us = 5000 + sim_below(s, 200000),
		.client_us = 1000 + sim_mostly(s, 20000, 200000),
	};
	draw_faults(s);
	if (s->weather.weight[SIM_F_REPLAY])
		s->weather.keep = 100;
	if (s->weather.weight[SIM_F_WIPE]) /* to replay what a node said before it lost its data */
		s->weather.keep = 300;
	s->raft_options = (struct raft_options){
		.heartbeat_ms = heartbeat_ms,
		.election_min_ms = heartbeat_ms * (5 + (uint32_t)sim_below(s, 6)),
		.inflight_messages = 1 + (uint32_t)sim_below(s, RAFT_INFLIGHT_MAX),
		.inflight_bytes = 100 + sim_below(s, 10000),
		.append_entries_max = 1 + (uint32_t)sim_below(s, SIM_APPEND_MAX),
	};
}

struct sim_node *sim_node_new(struct sim *s)
{
	struct sim_node *n = &s->nodes[s->nodes_n];
	uint64_t drift = s->weather.drift_ppm;

	assert(s->nodes_n < SIM_NODES_MAX);
	do
		n->id = 1 + (raft_id)sim_below(s, SIM_ID_MAX);
	while (s->position[n->id] != 0);
	s->position[n->id] = (uint8_t)++s->nodes_n;
	n->clock = (struct sim_clock){s->now_us, sim_below(s, 100000000),
				      1000000 - drift + sim_below(s, 2 * drift + 1)};
	n->disk.founding = true;
	n->disk.first = 1;
	return n;
}

static void draw_cluster(struct sim *s)
{
	static const unsigned usual[] = {1, 2, 3, 3, 3, 3, 3, 4, 4, 5, 5, 5, 6, 7, 7};
	unsigned voters = usual[sim_below(s, sizeof(usual) / sizeof(usual[0]))];
	unsigned learners = sim_chance(s, 250) ? 1 + (unsigned)sim_below(s, 2) : 0;

	s->nodes = calloc(SIM_NODES_MAX, sizeof(s->nodes[0]));
	assert(s->nodes);
	s->members.n = voters + learners;
	for (unsigned i = 0; i < s->members.n; i++)
		s->members.members[i] = (struct raft_member){
			.id = sim_node_new(s)->id,
			.role = i < voters ? RAFT_VOTER : RAFT_LEARNER,
		};
	for (unsigned i = 0; i < s->nodes_n; i++) {
		s->nodes[i].made_with = s->members;
		sim_node_start(s, &s->nodes[i]);
	}
}

static void drain(struct sim *s)
{
	sim_queue_done(s);
	for (unsigned i = 0; i < SIM_NODES_MAX; i++)
		for (unsigned j = 0; j < SIM_NODES_MAX; j++)
			for (unsigned k = 0; k < s->links[i][j].held_n; k++)
				free(s->links[i][j].held[k]);
	for (unsigned i = 0; i < SIM_KEPT_MAX; i++)
		free(s->kept[i]);
	while (s->free_messages) {
		struct sim_message *m = s->free_messages;

		s->free_messages = m->next;
		free(m);
	}
	for (unsigned i = 0; i < s->nodes_n; i++)
		sim_disk_done(&s->nodes[i].disk);
	free(s->nodes);
	free(s);
}

static void run(uint64_t seed, bool trace, struct sim_result *ret_result)
{
	struct sim *s = calloc(1, sizeof(*s));

	assert(s);
	memset(ret_result, 0, sizeof(*ret_result));
	s->seed = seed;
	s->trace = trace;
	s->result = ret_result;
	s->prng.state = seed * 0xd1342543de82ef95u + 1;
	s->now_us = 1000000 + sim_below(s, 1000000);
	draw_weather(s);
	sim_lease_weather(s);
	draw_cluster(s);
	sim_schedule(s, SIM_CLIENT, 0, 100000);
	sim_schedule(s, SIM_CHAOS, 0, 500000);
	while (ret_result->events < EVENTS_MAX && !sim_failed(s))
		sim_advance(s);
	if (!sim_failed(s))
		sim_live(s);
	ret_result->now_ms = s->now_us / 1000;
	if (trace)
		sim_dump(s);
	drain(s);
}

static const char *const marks[] = {"agent/raft", NULL};

const struct sim_layer sim_consensus = {
	.name = "consensus",
	.run = run,
	.counter_names = counter_names,
	.counters = sim_counters,
	.marks = marks,
	.marks_seeds = 5000,
	.counters_least = counters_least,
};
