/* A cluster's SQL client: what `drover sql`, `stress`, `check` and the console use.
 *
 * Finding nodes: the client starts with the given addresses. If a node names a leader that the
 * client does not know, the client asks that node for the members (RPC_STATUS). From then on it
 * knows the members that can lead: their addresses and their exact keys, for which the hub's trust
 * callback is not asked. So it continues when nodes are added or moved. It finds each namespace's
 * leader by trying nodes and by the hints in NOT_LEADER answers.
 *
 * Sending: writes and linearizable reads go to the leader, other reads where the caller wants. AUTO
 * requests go to the leader too, unless a node is named. Waiting requests are sent together.
 *
 * Retries: a failed request is sent again, to the current leader, until its deadline, provided that
 * it was certainly not executed or that it has a (client, sequence). One try then lasts at most a
 * quarter of the deadline (1 to 5 s), so that a node that hangs does not use all of it. NOT_LEADER
 * without a usable hint, BUSY, NO_QUORUM, STALE and UNKNOWN_OUTCOME are retried after a pause;
 * NOT_LEADER with a hint, a lost link, and UNREACHABLE while other nodes are left are retried at
 * once. STALE and DISK_FULL are retried for at most 2 s. All other statuses are final. A write that
 * was certainly not executed is not retried after a pause in the last 100 ms (or quarter) of its
 * deadline.
 *
 * Outcome after the last try: UNKNOWN_OUTCOME if the request may have been executed: the deadline
 * has passed after it was sent, or the link broke and it has no (client, sequence). This also holds
 * if only an earlier try got no answer, or if somebody else has tried the request before
 * (client_request.maybe_done). If it was certainly never executed: the last failure, TIMEOUT or
 * UNREACHABLE.
 *
 * A caller (struct caller) is one sequence of requests. It holds the client id, the next sequence,
 * and per group the newest index seen (session reads). It can have one pending request at a time;
 * use many callers for concurrency, since they are small.
 *
 * A caller may have a transaction over several requests open (common/proto/sql.h): its steps are
 * requests with `step` set. Steps go to the leader and are sent once, except COMMIT, which is sent
 * again until its outcome is known. CONFLICT means that the transaction has ended without effect,
 * for whatever reason, including a lost link; after other failures it is still open. The next FIRST
 * abandons one that was left open.
 *
 * Threads: any for different callers. `done` is called on a hub's or NNG's thread, never inside
 * client_start. It must not block, and may start the caller's next request or free the caller.
 */
#ifndef DROVER_COMMON_CLIENT_H
#define DROVER_COMMON_CLIENT_H

#include "common/rpc.h"
#include "common/proto/sql.h"

#define CLIENT_NODES_MAX 64 /* including those that it discovers; more are ignored */

struct client;

struct client_node {
	uint32_t id;	     /* 0: not known */
	const char *address; /* RPC, "host:port" */
};

struct client_options {
	struct hub *hub; /* the caller's; must outlive the client */
	const struct client_node *nodes;
	size_t nodes_n;
	uint32_t connections;  /* per node; 0: 1 */
	uint32_t timeout_ms;   /* a request's default deadline; 0: 10000 */
	uint32_t retry_min_ms; /* back-off between tries, doubled up to retry_max_ms; 0: 5 */
	uint32_t retry_max_ms; /* 0: 200 */
};

int client_new(struct client **ret_client, const struct client_options *o, struct err *e);
/* Fails pending requests and waits for callbacks. Must not be called from one. */
void client_free(struct client *c);

struct caller;
int caller_new(struct caller **ret_caller, struct client *c, struct err *e); /* random client id */
void caller_free(struct caller *k); /* must be idle; before or after client_free and hub_free */
uint64_t caller_id(const struct caller *k);

bool caller_in_transaction(const struct caller *k); /* the caller must be idle */
uint32_t
caller_last_node(const struct caller *k); /* idle: the id of the node that was asked last */

struct client_statement {
	struct slice text;
	const struct value *params;
	uint32_t params_n;
};

/* Identifies a request to the cluster. */
struct client_identity {
	uint64_t client, sequence;
	uint64_t transaction; /* of a step */
};

struct client_request {
	const char *namespace; /* NULL: "main" */
	enum sql_mode mode;
	enum sql_level level;
	uint32_t flags;	     /* SQL_BRIEF */
	uint32_t limit_ms;   /* of SQL_LIMITED */
	uint32_t timeout_ms; /* 0: the client's */
	uint32_t max_rows;
	/* Not 0: only this node, no redirect. Writes still go to the leader, but with SQL_OFFLINE
	 * only after this node has declined them. */
	uint32_t node;
	uint32_t first_node; /* not 0: the first try goes there, and further ones as usual */
	enum sql_step
		step;	  /* of the caller's transaction; COMMIT and ROLLBACK have no statements */
	bool no_sequence; /* send only once, without (client, sequence) */
	/* The request was sent before, by the one who passes it on here, and may be in a log. So no
	 * later failure is reported as "not done". */
	bool maybe_done;
	const struct client_statement *statements;
	size_t statements_n;
	/* Somebody else's request to forward, instead of statements and flags. It keeps its own
	 * client and sequence, if it has them, and its min_index. */
	const struct sql_request *passed_on;
};

/* *answer is valid during the call. answer->status is the outcome. If the request failed outside of
 * SQL, message is the client's own text. */
typedef void client_done(void *ctx, const struct sql_answer *answer);

/* The request is encoded before this returns; no reference to it is kept. `done` is called exactly
 * once if this returns 0. ERR_BUSY: this caller has a pending request. ERR_LIMIT: the request is
 * too large. */
int client_start(struct caller *k, const struct client_request *r, client_done *done, void *ctx,
		 struct err *e);

/* Any thread, while the caller exists: cancels the pending request, whose outcome nobody needs. The
 * node that runs it stops it, and `done` is called with the result. false: it is being forwarded
 * between nodes, or there is none: try again later. */
bool caller_give_up(struct caller *k);

/* The blocking form: *ret_answer points into *ret_body, which the caller inits and frees. Returns 0
 * if the answer has status 0; otherwise its status, with *e filled. */
int client_wait(struct caller *k, const struct client_request *r, struct buf *ret_body,
		struct sql_answer *ret_answer, struct err *e);

/* Asks for the answer that follows a part (sql_answer.stream), or with `cancel` for an early end.
 * `done` gets it encoded, as in rpc_start. It is never retried: after an error the rest is lost. */
int client_fetch(struct client *c, struct sql_stream stream, bool cancel, rpc_done *done, void *ctx,
		 struct err *e);

/* Control: a blocking RPC to one node, and that node's connection (for feeds). No redirects, no
 * retries. node_id 0: any node that is up and not stopping or busy. If the nodes were given without
 * ids, an id is known once that node has answered a hello. ERR_NOT_FOUND, NULL: no such node (yet).
 */
int client_rpc(struct client *c, uint32_t node_id, unsigned method, struct slice body,
	       uint32_t timeout_ms, struct buf *ret_body, struct err *e);
struct rpc_conn *client_conn(struct client *c, uint32_t node_id);

/* Learns the members that can lead from an answer to RPC_STATUS. Any thread but a callback's. */
void client_discover(struct client *c, struct slice status);

struct client_stats {
	uint64_t requests, resends, redirects, unknown, failed;
	uint64_t met; /* discovered nodes */
};
void client_stats(const struct client *c, struct client_stats *ret_stats);

#endif
