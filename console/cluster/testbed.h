/* A throw-away cluster in a temporary directory, on free ports, for `check` and the benchmarks.
 *
 * It is removed when testbed_free returns, whatever happened before, and also if the program dies
 * (cleanup.h; call cleanup_start before anything else).
 *
 * Nodes are named by their ids, 1 to n; sets of them are masks with bit 1 << id.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_CLUSTER_TESTBED_H
#define DROVER_CONSOLE_CLUSTER_TESTBED_H

#include "console/cluster/lifecycle.h"

struct testbed {
	char dir[CONF_PATH_MAX];
	struct cli cli; /* of this cluster: conf, hub, client */
	uint32_t nodes; /* including replicas */
	pid_t proxy;	/* 0: none runs */
};

struct testbed_options {
	const struct command *command; /* gives the name for messages */
	uint32_t nodes;		       /* voters */
	uint32_t replicas;	       /* their ids follow the voters' */
	uint32_t shards;
	bool tls;
	const char *settings; /* NULL, or sections with settings to add to each agent.ini */
};

/* Makes the cluster's files; nothing runs yet. */
int testbed_new(struct testbed **ret_testbed, const struct testbed_options *o, struct err *e);
/* Kills the running nodes. Removes the directory unless `keep` is set. */
void testbed_free(struct testbed *t, bool keep);

static inline uint32_t testbed_all(const struct testbed *t)
{
	return (2u << t->nodes) - 2;
}

int testbed_start(struct testbed *t, uint32_t mask, struct err *e);
int testbed_stop(struct testbed *t, uint32_t mask, struct err *e);
int testbed_kill(struct testbed *t, uint32_t mask, struct err *e);
/* Deletes all data of a node, which must not be running. */
int testbed_empty(struct testbed *t, uint32_t id, struct err *e);

/* Waits until all nodes use the latest feature level. */
int testbed_features(struct testbed *t, struct err *e);
/* Does the same, and starts `drover proxy`, which logs to
 * proxy.log. It may not listen yet. Only for the program drover, on its first thread. */
int testbed_start_proxy(struct testbed *t, char ret_address[CONF_ADDRESS_MAX], struct err *e);
void testbed_kill_proxy(struct testbed *t);

/* Waits until each group has a leader among the running nodes. ret_leader (of group 1) may be NULL.
 * ERR_NO_QUORUM: timeout_ms is over; ERR_REFUSED: interrupted. */
int testbed_leader(struct testbed *t, uint32_t timeout_ms, uint32_t *ret_leader, struct err *e);

/* Waits until all nodes of the mask have appended, committed and applied the same entries in every
 * group. ret_index: the last entry of group 1; may be NULL. */
int testbed_settle(struct testbed *t, uint32_t mask, uint32_t timeout_ms, uint64_t *ret_index,
		   struct err *e);

/* Runs statements in "main" as one request and retries until it succeeds, for at most timeout_ms.
 * Only for statements that may safely run twice. */
int testbed_sql(struct testbed *t, const char *sql, uint32_t timeout_ms, struct err *e);

/* Makes a separate client for all of the nodes. */
int testbed_client(struct testbed *t, uint32_t connections, struct client **ret_client,
		   struct err *e);

const struct conf_node *testbed_node(const struct testbed *t, uint32_t id);

#endif
