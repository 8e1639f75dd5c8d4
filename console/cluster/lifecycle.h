/* Stops and signals nodes, for `stop`, `kill`, `pause`, `resume`, `up`, `clean` and `check`;
 * starting.h starts them. Each function acts on all nodes of a set at once, waits for all of them,
 * and records the outcome of each. None of them prints. */
#ifndef DROVER_CONSOLE_CLUSTER_LIFECYCLE_H
#define DROVER_CONSOLE_CLUSTER_LIFECYCLE_H

#include "console/cluster/starting.h"

/* Sends SIGTERM, to paused nodes also SIGCONT, and waits until the processes have ended. */
void life_stop(const struct node_set *set, uint64_t timeout_ms, struct outcomes *ret_outcomes);
/* Sends SIGKILL, SIGSTOP or SIGCONT and waits until it has taken effect. */
void life_signal(const struct node_set *set, int number, struct outcomes *ret_outcomes);

/* Whether a majority of the voters runs now, but would not without these nodes. */
bool life_loses_quorum(const struct cluster_conf *conf, const struct node_set *set);
/* "n1, n2" */
void life_names(const struct node_set *set, char *ret_text, size_t size);
/* Asks for consent before nodes are taken away. Returns true to go on. Otherwise *ret_code is the
 * exit code of a refusal, or of a dry run, which it prints. verb: "stop". */
bool life_consent(struct cli *cli, const struct node_set *set, const char *verb, int *ret_code);
/* Records the request as an event. Call it first, since afterwards no node may be running. */
void life_record(struct cli *cli, const struct node_set *set, const char *verb);

/* Asks until the cluster is healthy and every node has applied all entries that were committed when
 * this began. ret_view gets the last view on success and on ERR_TIMEOUT, but not on other
 * errors. */
int life_wait_healthy(struct cli *cli, uint64_t timeout_ms, struct cluster_view *ret_view,
		      struct err *e);

/* The array of members as one node knows it, without waiting for nodes that are down. NULL: none
 * responds. The caller frees it. */
json_t *life_members(struct cli *cli);
/* If the command is for all nodes, names on stderr the members that `set` lacks because cluster.ini
 * does not list them. Returns EXIT_DEGRADED if there are any. */
int life_report_omitted(struct cli *cli, const struct node_set *set);

#endif
