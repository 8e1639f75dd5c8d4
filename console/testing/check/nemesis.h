/* Executes a fault plan on a running testbed, in its own thread, and repairs everything at the end.
 *
 * A fault's nodes are determined when it begins, because it may name the leader. Nodes that an
 * earlier fault still affects are left out. Nodes that come back during a partition are told about
 * it. If a node does not come back, or ends without having been killed, the run has failed and the
 * thread ends.
 *
 * Every action is reported when it is done, with the time since nemesis_start.
 *
 * Threads: one, but `tell` is called on nemesis's own thread. Between nemesis_start and
 * nemesis_stop nobody else may use the testbed's cli.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_NEMESIS_H
#define DROVER_CONSOLE_TESTING_CHECK_NEMESIS_H

#include "console/cluster/testbed.h"
#include "console/testing/check/fault_plan.h"

struct nemesis;

struct nemesis_action {
	uint32_t at_ms;
	const char *what; /* "kill", "start", "pause", "resume", "restart", "partition", "heal",
			     "inject" */
	uint32_t nodes;	  /* mask of ids; for a partition the nodes that the plan names */
	char text[300];	  /* "kill n2 (leads group 1)" */
};

struct nemesis_options {
	struct testbed *testbed;       /* all of its nodes run; must outlive nemesis */
	const struct fault_plan *plan; /* must outlive nemesis too */
	void (*tell)(void *ctx, const struct nemesis_action *action);
	void *ctx;
};

int nemesis_new(struct nemesis **ret_nemesis, const struct nemesis_options *o, struct err *e);
void nemesis_free(struct nemesis *n); /* must be stopped */

int nemesis_start(struct nemesis *n, struct err *e);
/* Whether the plan is complete or something has failed. Any thread. */
bool nemesis_is_over(struct nemesis *n);
/* Waits for the thread, which ends after its current action. Returns the first failure. */
int nemesis_stop(struct nemesis *n, struct err *e);

/* Resumes, heals and starts all nodes, so that the cluster can become healthy again. nemesis must
 * be stopped. */
int nemesis_heal(struct nemesis *n, struct err *e);

#endif
