/* The simulator: one program with two layers, each of which runs a whole cluster in one thread.
 *
 *   consensus  agent/raft alone, on an abstract disk: thousands of events per
 *              millisecond, for many seeds (sim/raft_*.c)
 *   agents     the core loop, executors, store (real SQLite) and log of whole
 *              agents, on simulated time, network and disk (sim/agent_*.c)
 *
 * One 64-bit seed decides everything in a run: cluster size, network conditions, faults, the order
 * of simultaneous events. The same seed gives exactly the same run in any process on any machine.
 * So nothing may depend on addresses, real time, the environment, or which node has which number.
 *
 *   build/release/sim/sim [LAYER] [--seeds N] [--from SEED] [--jobs N] [--first] [--marks]
 *   build/release/sim/sim LAYER --seed SEED [--trace]
 *   build/release/sim/sim LAYER --tap [--seeds N] [--known FILE]
 *
 * The driver (main.c, driver.h) distributes seeds over forked processes and adds up their results.
 * It prints each failing seed with the rule that it broke and how to repeat it. The exit code is 1
 * if a seed failed. In a run of at least marks_seeds seeds it is also 1 if a mark (common/mark.h)
 * under a layer's marks directories was never reached or a counter stayed below the layer's
 * minimum.
 * --tap reports the same as tests, runs some seeds again in other processes, and runs each formerly
 * failing seed of FILE (lines: LAYER SEED why) as a test.
 */
#ifndef DROVER_TESTS_SIM_SIM_H
#define DROVER_TESTS_SIM_SIM_H

#include <stdint.h>

struct sim_result {
	uint64_t events;
	uint64_t now_ms;    /* simulated time */
	uint64_t hash;	    /* of all events: equal for equal seeds */
	char failure[1024]; /* empty: all rules held; else which one did not, where and when */
};

struct sim_layer {
	const char *name;
	/* Runs one seed; trace: prints the events for a reader. Leaves no state behind. */
	void (*run)(uint64_t seed, bool trace, struct sim_result *ret_result);
	/* Totals of the runs in this process, for the summary and the minimums below; may be NULL.
	 * The driver adds them up over all processes. */
	const char *const *counter_names; /* ends with NULL */
	uint64_t *counters;
	/* Directories whose marks this layer promises to reach; ends with NULL. */
	const char *const *marks;
	uint64_t marks_seeds;
	/* Minimum of each counter per 1,000 seeds, by position in counter_names, checked in runs of
	 * at least marks_seeds seeds: runs in which nothing happens prove nothing. NULL: no
	 * minimums. */
	const uint64_t *counters_least;
};

extern const struct sim_layer sim_consensus;
extern const struct sim_layer sim_drill; /* for the driver's own test: driver.t */
extern const struct sim_layer sim_agents __attribute__((weak)); /* NULL if not linked */

/* splitmix64: the only source of randomness in a run. */
struct sim_prng {
	uint64_t state;
};
uint64_t sim_prng_next(struct sim_prng *d);
uint64_t sim_prng_below(struct sim_prng *d, uint64_t n); /* 0..n-1; n > 0 */
bool sim_prng_chance(struct sim_prng *d, unsigned per_mille);

#endif
