/* Records the result of an action for each of several nodes. */
#ifndef DROVER_CONSOLE_CLUSTER_OUTCOMES_H
#define DROVER_CONSOLE_CLUSTER_OUTCOMES_H

#include "console/cluster/cluster.h"

#define OUTCOME_TEXT_MAX 2048

struct outcome {
	const struct conf_node *node;
	int code;	 /* enum exit_code */
	const char *did; /* for JSON: "started", "already_running", "stopped", … or "failed" */
	pid_t pid;
	uint64_t ms;
	char text[OUTCOME_TEXT_MAX]; /* "started, pid 4711"; after a failure what to do */
};

struct outcomes {
	uint32_t n;
	struct outcome items[CONF_NODES_MAX + CONF_PROXIES_MAX];
};

/* Adds an empty outcome for each node. */
void outcomes_begin(struct outcomes *o, const struct node_set *set);
void outcome_conclude(struct outcome *o, int code, const char *did, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* Returns the first code that is not 0. */
int outcomes_code(const struct outcomes *o);
/* Prints in the output form that the command line asks for. With a table, failures go to stderr. */
void outcomes_print(const struct cli *cli, const struct outcomes *o);
/* Makes outcomes_print() append to `all` instead, so that several steps give one document. NULL
 * ends that. */
void outcomes_collect(struct outcomes *all);

#endif
