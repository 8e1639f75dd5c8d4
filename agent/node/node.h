/* A node: makes all parts of the agent and connects them.
 *
 * Threads: the loop (consensus of all groups), the fetcher, which reads old entries for it, the
 * log's writer, one store thread per group (executor), one per digest in progress, a pool of
 * readers, a background thread that makes checkpoints, one for live statistics, and NNG's own,
 * whose callbacks only enqueue:
 *
 *   call -> service -> executor: execute -> loop: propose -> log, peers
 *        -> loop: commit -> executor: answer
 *   call -> service -> loop: confirm -> (executor: wait, flush) -> pool: read, answer
 *
 * This struct is private to agent/node/; only main.c and the simulator are above it. The subsystems
 * below get what they need as arguments or callbacks (ports.c), never the whole node.
 */
#ifndef DROVER_AGENT_NODE_NODE_H
#define DROVER_AGENT_NODE_NODE_H

#include "agent/request/base/service.h"
#include "agent/executor/executor.h"
#include "agent/wal/writer.h"

struct background;
struct layer_damage;
struct registration;
struct repair;
struct live_stats;

struct node {
	struct environment env;
	struct service service; /* the subsystems that serve requests */
	struct executors executors;
	struct identity *identity;
	struct wal_writer *writer;
	struct rpc_server *_Atomic rpc; /* NULL until clients are served */
	struct background *background;
	struct registration *registration;
	struct repair *_Atomic repair;
	struct live_stats *live_stats; /* NULL in a simulated node */
	atomic_bool stopping;
	/* Set after a forced recovery (recover.h), until the member list names only this node. */
	atomic_bool recovered;
};

/* Opens the data, joins the cluster, and serves until node_stop. The conf must outlive the node. */
int node_start(struct node **ret_node, const struct agent_conf *conf, struct settings *settings,
	       struct err *e);
/* The checks of node_start that need neither ports nor the log and databases. Only reads. The
 * process should end afterwards. */
int node_check(const struct agent_conf *conf, struct err *e);

/* Clean shutdown: hands over leadership, finishes acknowledged work, flushes and syncs. The process
 * should then call _exit; it cannot make a second node. */
void node_stop(struct node *n);

/* The steps of node_start and node_stop, for the simulator. node_open reads and checks the data on
 * disk; only the log's writer runs after it, and no connections are accepted. The directories
 * ("log", "group-<g>" in conf->data) must exist. *ret_node is set even on failure, after which the
 * process should end. node_retire hands over leadership, and can be repeated; node_end does the
 * rest. */
int node_open(struct node **ret_node, const struct agent_conf *conf, const struct environment *env,
	      struct err *e);
void node_retire(struct node *n);
bool node_leads(struct node *n);
void node_end(struct node *n);

/* The observer of the VFS (agent/store/sqlite/layer.h), once the node is open. Any thread. */
void node_note_damage(void *node, const struct layer_damage *d);

/* SIGHUP: reads keys and certificates again. */
void node_reload(struct node *n);

#endif
