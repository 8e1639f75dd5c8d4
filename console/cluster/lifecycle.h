/* Stops and signals nodes, for `stop`, `kill`, `pause`, `resume`, `up`, `clean` and `check`;
 * starting.h starts them. Each function acts on all nodes of a set at once, waits for all of them,
 * and records the outcome of each. */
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

/* cluster.ini lacks the members that joined with a token, or were added from another copy of it.
 * The functions below keep "all" from skipping them silently. They learn of them from any node that
 * responds, without waiting for nodes that are down. */

/* For commands that need only the agents: adds those members to cli->conf, with control = none. */
int life_learn_members(struct cli *cli, struct err *e);
/* For commands that need the hosts: if the arguments say "all", or there are none, names those
 * members on stderr. Returns EXIT_DEGRADED if there are any. */
int life_report_omitted(struct cli *cli, const struct node_set *set);
/* The same after starting nodes, for only those members that do not respond. */
int life_report_omitted_down(struct cli *cli, const struct node_set *set);
/* Runs `act` on the nodes that the arguments name, after life_report_omitted. Returns an exit code.
 */
int life_run(struct cli *cli, int (*act)(struct cli *cli, struct node_set *set));

#endif
