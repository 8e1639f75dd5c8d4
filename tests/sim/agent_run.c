/* One run of the agents layer, from starting the first node to the final checks. */
#include "tests/sim/agent_world.h"

#include "agent/store/schema/absent.h"
#include "agent/store/sqlite/hook_columns.h"
#include "common/log.h"

#include <assert.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SETUP_US 10000000
#define PROGRESS_US 20000000
#define FOLLOW_US 80000000 /* a replica may have just begun to wait for a minute */
#define DROPS_US 2500000
#define OPEN_TRANSACTIONS 0xc04
#define FILES 0xf11ec
#define DEFINITIONS 0xdef120e
#define PLACEMENT 0x91ace
#define PLACED_US 60000000 /* a node that has failed often is trusted late */
#define STAY_US 2000000
#define OFFLINE_WRITES 0x0ff11e
#define LEASES 0x1ea5e
#define DAMAGE 0xda3a6e
#define MEND_US 90000000 /* a replica may wait for a minute here too */
#define SCRUB_US 500000
#define LOG_NONE ((enum log_level)(LOG_ERROR + 1))

/* Uses separate random numbers, so that worlds without such a part, including those of
 * tests/sim/seeds, did not change when it was added. */
static bool has(uint64_t seed, uint64_t part, unsigned per_mille)
{
	struct sim_prng prng = {seed ^ part};

	return sim_prng_chance(&prng, per_mille);
}

static void begin(struct world *w, uint64_t seed, bool trace)
{
	const sqlite3_value *absent;

	*w = (struct world){.seed = seed, .trace = trace, .prng = {seed ^ 0xa9e475a9e475a9e4u}};
	/* The numbers of nodes and groups are within the limits of common/config/conf.h. */
	w->nodes_n = world_chance(w, 250) ? 5 : world_chance(w, 100) ? 4 : 3;
	w->groups_n = 2 + (unsigned)world_random(w, 2);
	w->end_us = world_between(w, 4000000, 12000000);
	w->replicas_n = world_chance(w, 500) ? 1 + world_chance(w, 500) : 0;
	w->all_n = w->nodes_n + w->replicas_n;
	w->stream_loss = world_chance(w, 300) ? 1 + (unsigned)world_random(w, 50) : 0;
	w->deaf_sources = world_chance(w, 200);
	if (w->deaf_sources)
		w->stream_loss = 200 + (unsigned)world_random(w, 700);
	w->nodes = calloc(w->all_n, sizeof *w->nodes);
	assert(w->nodes);
	log_set_level(trace ? LOG_DEBUG : LOG_NONE);
	if (trace)
		log_init(STDOUT_FILENO, LOG_DEBUG);
	/* A process probes SQLite once. That must not use up a world's random numbers. */
	int missing = absent_value(&absent, NULL) || hook_columns_check(NULL);
	assert(!missing);
	/* Reseeds SQLite's generator from this world. */
	sqlite3_randomness(0, NULL);
	net_init(w);
	check_init(w);
	clients_init(w);
	faults_init(w);
	if (has(seed, OPEN_TRANSACTIONS, 500))
		tellers_init(w);
	else if (seed % 4) /* these have the features (agent_process.c) */
		isolated_init(w);
	if (has(seed, FILES, 400) && seed % 4)
		scribes_init(w);
	if (has(seed, DEFINITIONS, 400))
		definer_init(w);
	if (has(seed, PLACEMENT, 400) && seed % 4)
		placer_init(w);
	if (has(seed, OFFLINE_WRITES, 800) && seed % 4)
		tills_init(w);
	w->leases = has(seed, LEASES, 400) && seed % 4;
	if (has(seed, DAMAGE, 450) && seed % 4)
		damage_init(w);
	for (unsigned i = 0; i < w->all_n; i++)
		process_init(&w->nodes[i], w, i + 1);
	w->weather = (struct weather){.delay_us = 100, .spread_us = 100};
	for (unsigned i = 0; i < w->all_n; i++)
		process_start(&w->nodes[i]);
}

static void end(struct world *w)
{
	struct event *ev;

	for (unsigned i = 0; i < w->all_n; i++)
		process_done(&w->nodes[i]);
	while ((ev = event_pop(w))) {
		rpc_drop(ev);
		event_free(ev);
	}
	free(w->queue);
	clients_done(w);
	tellers_done(w);
	isolated_done(w);
	scribes_done(w);
	definer_done(w);
	placer_done(w);
	tills_done(w);
	check_done(w);
	net_done(w);
	free(w->nodes);
}

/* Runs until `done` returns true, or returns false when the time is up. */
static bool run_until(struct world *w, uint64_t until_us, bool (*done)(struct world *w))
{
	while (!w->failure[0] && !(done && done(w))) {
		if (w->queue_n == 0 || w->queue[0]->at_us > until_us) {
			w->now_us = until_us;
			return done == NULL;
		}
		struct event *ev = event_pop(w);
		w->now_us = ev->at_us;
		w->events++;
		world_note(w, w->now_us, ev->node);
		ev->fire(w, ev);
	}
	return true;
}

static bool is_ready(struct world *w)
{
	return clients_ready(w);
}

static bool all_progress(struct world *w)
{
	return clients_least_successes(w) >= 1 && tellers_successes(w) >= 1 &&
	       scribes_successes(w) >= 1;
}

static bool all_idle(struct world *w)
{
	return clients_idle(w) && tellers_idle(w) && isolated_idle(w) && scribes_idle(w) &&
	       definer_idle(w) && placer_idle(w) && tills_idle(w);
}

static bool all_up(struct world *w)
{
	for (unsigned i = 0; i < w->nodes_n; i++) {
		struct process *p = &w->nodes[i];
		if (!p->node || p->opening || p->retiring || !loop_ready(p->node->service.loop))
			return false;
		for (uint32_t g = 0; g < w->groups_n; g++)
			if (executor_applied(p->node->executors.of[g]) < check_committed(w, g))
				return false;
	}
	return true;
}

static bool all_followed(struct world *w)
{
	return replicas_caught_up(w);
}

static bool all_merged(struct world *w)
{
	return tills_merged(w);
}

static bool all_read(struct world *w)
{
	return clients_read_all(w) && tellers_read_all(w) && scribes_read_all(w) &&
	       tills_read_all(w);
}

static uint64_t marks_since_us;

static bool all_compared(struct world *w)
{
	return check_all_compared(w, marks_since_us);
}

/* Requests a digest of every group from every node until all have been compared at one index. */
static bool compare_all(struct world *w)
{
	marks_since_us = w->now_us;
	for (unsigned tries = 0; tries < 10; tries++) {
		for (uint32_t g = 0; g < w->groups_n; g++)
			for (uint32_t id = 1; id <= w->nodes_n; id++) /* not from replicas */
				check_mark(w, g, id);
		if (run_until(w, w->now_us + 2000000, all_compared))
			return true;
	}
	return false;
}

static void demand(struct world *w, uint64_t bound_us, bool (*done)(struct world *w),
		   const char *what)
{
	if (!w->failure[0] && !run_until(w, w->now_us + bound_us, done))
		world_fail(w, "within %" PRIu64 " s of calm %s", bound_us / 1000000, what);
}

static bool is_misplaced(struct world *w)
{
	return !placer_in_place(w);
}

/* A move for the zones' sake, which is not checked here, may displace group 0 for a moment. So the
 * leaders get several chances to stay. */
static void check_placement(struct world *w)
{
	for (unsigned tries = 0; tries < 5; tries++) {
		demand(w, PLACED_US, placer_in_place, "the leaders are not in their places");
		uint64_t elections = agent_counters[COUNT_ELECTIONS];
		if (!run_until(w, w->now_us + STAY_US, is_misplaced) &&
		    elections == agent_counters[COUNT_ELECTIONS])
			return;
	}
	world_fail(w, "the leaders keep moving");
}

/* Reads every page on every node, again and again, until all are intact. */
static void check_mended(struct world *w)
{
	uint64_t until_us = w->now_us + MEND_US;

	/* Some damage to a WAL shows only in its recovery. */
	for (unsigned i = 0; i < w->all_n && !w->failure[0]; i++)
		if (w->nodes[i].harm.groups && w->nodes[i].node && world_chance(w, 500))
			process_crash(&w->nodes[i], CRASH_KILL);
	while (!w->failure[0]) {
		uint32_t damaged = 0;
		for (unsigned i = 0; i < w->all_n; i++)
			if (!mending_scrub(&w->nodes[i]))
				damaged = i + 1;
		if (!damaged)
			return;
		if (w->now_us > until_us)
			world_fail(w, "the databases of node %u do not become intact", damaged);
		run_until(w, w->now_us + SCRUB_US, NULL);
	}
}

static void last_part(struct world *w)
{
	clients_forget_successes(w);
	tellers_forget_successes(w);
	scribes_forget_successes(w);
	/* With changing voters, a majority of all nodes need not contain a majority of the
	 * voters. Nor need it have an intact copy. */
	if (world_chance(w, 300) && faults_all_disks_whole(w) && !w->churn && !w->spread) {
		faults_heal(w, false);
		demand(w, PROGRESS_US, all_progress,
		       "a majority does not get every client's writes done");
	}
	if (!w->failure[0])
		faults_heal(w, true);
	clients_forget_successes(w);
	tellers_forget_successes(w);
	scribes_forget_successes(w);
	demand(w, PROGRESS_US, all_progress, "not every client's writes get done");
	clients_stop(w);
	tellers_stop(w);
	isolated_stop(w);
	scribes_stop(w);
	definer_stop(w);
	placer_stop(w);
	/* The tills go on meanwhile, so that their writes meet the end of a queue. */
	demand(w, FOLLOW_US, all_merged, "the queues of offline writes do not end");
	tills_stop(w);
	demand(w, PROGRESS_US, all_idle, "requests do not come to an end");
	check_mended(w);
	demand(w, FOLLOW_US, all_merged, "not all queues of offline writes are merged");
	demand(w, PROGRESS_US, all_up, "not all nodes have caught up");
	demand(w, FOLLOW_US, all_followed, "not all replicas have caught up");
	if (!w->failure[0])
		clients_last_reads(w);
	if (!w->failure[0])
		tellers_last_reads(w);
	if (!w->failure[0])
		scribes_last_reads(w);
	if (!w->failure[0])
		tills_last_reads(w);
	demand(w, PROGRESS_US, all_read, "last reads do not come to an end");
	/* Files of dropped namespaces may be deleted late if a disk was full. */
	run_until(w, w->now_us + DROPS_US, NULL);
	isolated_last_round(w);
	demand(w, PROGRESS_US, all_idle, "isolated transactions do not come to an end");
	if (w->placer)
		check_placement(w);
	w->clients_ended = true;
	if (!w->failure[0] && !compare_all(w))
		world_fail(w, "not all nodes tell a digest");
	if (!w->failure[0])
		replicas_judge(w);
	if (!w->failure[0])
		clients_judge(w);
	tellers_judge(w);
	isolated_judge(w);
}

static void run(uint64_t seed, bool trace, struct sim_result *ret_result)
{
	static struct world w;

	memory_init();
	vfs_faulty_register();
	mending_observe();
	world = &w;
	begin(&w, seed, trace);
	demand(&w, SETUP_US, is_ready, "tables cannot be made");
	run_until(&w, w.now_us + w.end_us, NULL);
	if (!w.failure[0])
		last_part(&w);
	end(&w);
	world = NULL;
	ret_result->events = w.events;
	ret_result->now_ms = w.now_us / 1000;
	ret_result->hash = w.hash;
	snprintf(ret_result->failure, sizeof ret_result->failure, "%s", w.failure);
	log_set_level(LOG_INFO);
}

static const char *const counter_names[] = {"elections",
					    "kills",
					    "power cuts",
					    "orderly stops",
					    "wipes",
					    "refusals",
					    "partitions",
					    "pauses",
					    "reads by a lease",
					    "transfers",
					    "members changed",
					    "disk faults",
					    "bit rot",
					    "bit rot under a running node",
					    "bit rot found by a read",
					    "damaged pages",
					    "damaged pages of a stopped node",
					    "groups found damaged",
					    "reads asked of a damaged copy",
					    "writes",
					    "reads",
					    "unknown",
					    "digests",
					    "entries streamed",
					    "undecided",
					    "transactions over several requests",
					    "isolated transactions",
					    "own rows laid over snapshots",
					    "requests on files",
					    "offline writes",
					    "conflicts",
					    NULL};

static const char *const mark_dirs[] = {"agent/wal",	  "agent/node",	  "agent/store",
					"agent/snapshot", "agent/stream", NULL};

const struct sim_layer sim_agents = {
	.name = "agents",
	.run = run,
	.counter_names = counter_names,
	.counters = agent_counters,
	.marks = mark_dirs,
	.marks_seeds = 600,
};
