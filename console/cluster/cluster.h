/* Determines the state of the cluster at one moment. Every node is examined through its control
 * and, if its process runs, asked over RPC, all at the same time. Then the cluster's health is
 * judged. `cluster_judge` and `cluster_resolve` are pure, so that tests can make up a cluster. */
#ifndef DROVER_CONSOLE_CLUSTER_CLUSTER_H
#define DROVER_CONSOLE_CLUSTER_CLUSTER_H

#include "console/cli/command.h"
#include "console/cluster/control/control.h"
#include "console/cluster/node_status.h"

/* Resolves ids, names, leader, followers, minority, random and all to a set without duplicates.
 * Roles are those in group 1; the cluster is asked for them if needed. */
int cli_nodes(struct cli *cli, int argc, char **argv, struct node_set *ret_set, struct err *e);

enum node_state { NODE_UP, NODE_DOWN, NODE_PAUSED, NODE_UNREACHABLE };
enum health { HEALTH_HEALTHY, HEALTH_DEGRADED, HEALTH_NO_QUORUM };

/* A node counts as lagging if it is behind the leader's commit index by more than this. */
#define CLUSTER_LAG_ENTRIES 1000

struct cluster_node {
	const struct conf_node *conf;
	enum node_state state;
	pid_t pid; /* 0: unknown */
	enum control_lacks lacks;
	json_t *status; /* UP: the answer to RPC_STATUS, an object */
	/* `status` decoded, as the verdict needs it. NULL: the node has not answered. */
	struct node_status *said;
	/* UNREACHABLE: why there is no answer; DOWN: last error in the log */
	char why[ERR_TEXT_MAX];
};

struct cluster_view {
	const struct cluster_conf *conf;
	uint32_t n;
	struct cluster_node nodes[CONF_NODES_MAX]; /* in the order of conf, without removed nodes */
	/* Set by cluster_judge: */
	enum health health;
	/* The cluster is healthy, or is degraded only by problems that waiting does not end, such
	 * as a failing backup (node_is_impaired in problems.h lists them). */
	bool serves_well;
	char verdict[600];
};

const char *node_state_name(enum node_state state);
const char *health_name(enum health health);
int health_exit_code(enum health health);

/* Examines all nodes and judges the cluster. Fails only if no node can be asked at all (no key, no
 * memory, interrupted); ret_view must not be used then. */
int cluster_ask(struct cli *cli, uint32_t timeout_ms, struct cluster_view *ret_view, struct err *e);
void cluster_view_done(struct cluster_view *view);
/* Like cluster_ask, but allocates the view; returns NULL on failure. */
struct cluster_view *cluster_look(struct cli *cli, uint32_t timeout_ms, struct err *e);
void cluster_view_free(struct cluster_view *view);
/* Returns the id of the group's leader; 0: there is none, or no node answers. */
uint32_t cluster_ask_leader(struct cli *cli, unsigned group, uint32_t timeout_ms);

/* One call to one node, and its result. */
struct cluster_call {
	const struct conf_node *node;
	struct slice body;
	int code;	/* 0, or why there is no answer */
	json_t *answer; /* the caller frees it */
	char why[160];
};
/* Calls the same method on several nodes at once and waits for all answers. Fails only if no node
 * can be asked at all; the calls are unchanged then. */
int cluster_call_all(struct cli *cli, unsigned method, struct cluster_call *calls, size_t n,
		     uint32_t timeout_ms, struct err *e);

/* Asks only nodes[0..n) for RPC_STATUS, without examining their processes. ret_status[i] is the
 * answer, or NULL with the reason in ret_why[i]. */
int cluster_ask_nodes(struct cli *cli, const struct conf_node *const *nodes, size_t n,
		      uint32_t timeout_ms, json_t **ret_status, char (*ret_why)[160],
		      struct err *e);

/* Decodes each node's `status` into `said`. */
void cluster_read(struct cluster_view *view);
/* Calls cluster_read first. */
void cluster_judge(struct cluster_view *view);

/* For use before an operation that would wait long for a quorum. Asks repeatedly for a while,
 * because nodes may just be starting, and says so on stderr. ERR_NO_QUORUM: the text is the
 * verdict. */
int cluster_await_quorum(struct cli *cli, uint64_t timeout_ms, struct err *e);

/* The status document of `drover status -o json`. */
json_t *cluster_json(const struct cluster_view *view);

/* The highest commit index of a group that any node knows. */
uint64_t cluster_committed(const struct cluster_view *view, unsigned group);

/* A group in a node's decoded status; NULL if the node does not answer or does not have the
 * group. */
const struct group_status *node_group(const struct cluster_node *node, unsigned group);
/* The same group as JSON, as the node sent it. */
const json_t *cluster_group(const struct cluster_node *node, unsigned group);
/* The group's leader, if a majority of the voters knows it as such; otherwise NULL. */
const struct cluster_node *cluster_leader(const struct cluster_view *view, unsigned group);
/* Which leader a node knows for a group. */
struct leader_claim {
	uint32_t id; /* the id of the node that says so */
	bool votes, leads;
	uint32_t leader; /* id of the leader that it knows; 0: none */
	uint64_t term;
};
/* The rule of cluster_leader, for callers without JSON. Returns the leader's index in claims, or
 * -1. */
int cluster_settle(const struct leader_claim *claims, uint32_t n, unsigned majority);
unsigned cluster_majority(const struct cluster_conf *conf);
/* Returns "-" if no node has the id. */
const char *cluster_node_name(const struct cluster_view *view, int64_t id);

/* Whether the node arguments, which may be comma-separated lists, include this word. */
bool cluster_words_have(int argc, char *const *argv, const char *wanted);
/* Resolves node words of the command line. view may be NULL if no word needs it
 * (cluster_words_need_view). `seed` determines the choice for `random` and `minority`. ERR_INVALID:
 * no such node; ERR_NO_QUORUM: there is no leader. */
bool cluster_words_need_view(int argc, char *const *argv);
/* Returns a new random seed, or DROVER_SEED if it is set, which makes the choice repeatable. */
uint64_t cluster_seed(void);
int cluster_resolve(const struct cluster_conf *conf, const struct cluster_view *view, int argc,
		    char *const *argv, uint64_t seed, struct node_set *ret_set, struct err *e);

#endif
