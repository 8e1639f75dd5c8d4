/* The local API: how protocols that the agent itself speaks (MySQL, HTTP) send requests to their
 * node.
 *
 * A request is encoded as in common/proto/sql.h, and is answered with a sql_answer, as an RPC of
 * the same content would be. The same service routes it, so a node that cannot serve it returns
 * ERR_NOT_LEADER inside the answer. The protocol has authenticated the user, and passes name and
 * role.
 *
 * Threads: any may send requests. `done` is called exactly once for each, on a thread of the node
 * (or on the caller's, inside local_sql, when the request fails at once). It must not block, and
 * the answer is valid only during the call.
 */
#ifndef DROVER_AGENT_REQUEST_BASE_LOCAL_API_H
#define DROVER_AGENT_REQUEST_BASE_LOCAL_API_H

#include "agent/members/features.h"
#include "agent/members/users.h"
#include "agent/request/base/neighbours.h"
#include "common/client.h"
#include "common/proto/change.h"

#define LOCAL_GROUPS_MAX 33

struct local_reader;
struct service;
struct sessions;

struct local_request {
	const char *user; /* the account (common/proto/account.h); borrowed until `done` is called,
			     like the body */
	const char *definer; /* NULL, or the account whose grants and `role` apply instead */
	enum link_role role; /* ADMIN, WRITER or READER */
	struct slice body;   /* an encoded sql_request */
	uint32_t timeout_ms; /* 0: the node's default */
	uint64_t slow_us;    /* it is logged if it takes this long; 0: after limits.slow_ms */
	/* NULL, or the caller's reader (agent/request/read/pool_here.h). A short read may then be
	 * executed, and `done` called, inside local_sql() or pool_here_run(). */
	struct local_reader *here;
	/* A read for the node's own upkeep. It sees what SQLite has committed, which may be
	 * flush_ms old, and never makes a busy store commit for it. */
	bool in_passing;
	bool own_copy; /* a stale read that waits for min_index, and does not see offline writes */
	/* NULL, or the node to which the request is first forwarded, or 0 for the leader. If it is
	 * forwarded, this is set to the node that has responded. */
	uint32_t *node;
	/* If the request reads no table, the response need not report the namespace's applied
	 * index, only the one waited for. That saves SQLite from parsing a changed schema. */
	bool needs_no_index;
	/* Hidden tables that the protocol itself has put into the statements: the user's own
	 * per-user tables (per_user/route.h), and the temporary tables whose names have this
	 * prefix, if not NULL. */
	bool own_tables;
	const char *temporary;
	/* The protocol has checked the privileges for these statements, which are its own or a
	 * translation that does more than the client's statement. */
	bool authorized;
	bool checked; /* the same for a query, whose tables may still have to be resolved */
	/* It uses tables on a client's behalf, so it fails while the namespace is LOADING. */
	bool uses_rows;
	bool defines_shards; /* it is sent by agent/request/per_user/define.h */
	/* NULL, or set to true by any thread when the answer is no longer wanted: the request then
	 * ends at once on this node. */
	const atomic_bool *stop;
	rpc_done *done; /* status 0: the body is a sql_answer; else an ERR_* and its text */
	void *ctx;
};

/* *r is borrowed and must not change until `done`. A session read sees all that was returned
 * earlier to any client of this API, as users may write and read on different connections. */
void local_sql(struct service *svc, const struct local_request *r);
/* Ends a snapshot (SQL_SNAPSHOT) at once, if this node holds it. */
void local_snapshot_end(struct service *svc, uint64_t group, uint64_t client, uint64_t number);

/* Returns a cluster client, for requests that this node answers with ERR_NOT_LEADER. It uses this
 * node's identity, so check the user's rights first. */
int local_client(struct service *svc, struct client **ret_client, struct err *e);

/* What the protocols share: users and sessions. */
struct users *local_users(struct service *svc);
/* Why a login that has failed here may be valid on other nodes, or NULL. */
const char *local_users_incomplete(struct service *svc);
struct sessions *local_sessions(struct service *svc);
const char *local_role_name(enum link_role role); /* "admin"; 0: "none" */

/* Id and group of a namespace; false: there is none of this name. An empty name means "main". */
bool local_namespace(struct service *svc, struct slice name, uint64_t *ret_id, uint32_t *ret_group);
bool local_namespace_name(struct service *svc, uint64_t id, char *ret_name); /* SQL_NAMESPACE_MAX */
/* Its USER_SHARDS (common/proto/user_shard.h); 0 also for a shard itself. */
unsigned local_user_shards(struct service *svc, struct slice namespace);
bool local_is_writable(struct service *svc, struct slice namespace); /* by its ACCESS */
/* Appends its options for a dump, from namespace_options_text(). A dump that was READ_ONLY could
 * not be loaded, so that is left out. */
void local_namespace_options(struct service *svc, struct slice namespace, struct buf *b);
/* As users_privileges. An empty name means "main". */
uint32_t local_privileges(struct service *svc, const char *account, struct slice namespace,
			  enum link_role role);
/* The newest entry that this node has applied and that changed definitions in the namespace, or may
 * have. 0: there was none since its start, or no such namespace is known. Cheap. */
uint64_t local_defined(struct service *svc, struct slice namespace);
/* The changes of its definitions after entry `since`, as journal_read()
 * (agent/store/namespace/journal.h) returns them. */
bool local_changed_definitions(struct service *svc, uint32_t group, uint64_t id, uint64_t since,
			       struct buf *ret_changes, uint64_t *ret_index);
/* Index of the newest entry that this node has applied. */
uint64_t local_applied(struct service *svc, uint32_t group);
/* Passes committed entries from `from` on, at most a megabyte, to take(). *ret_next: where to
 * continue. ERR_NOT_FOUND: the log begins later, at *ret_next. Old entries are read from disk. */
int local_log(struct service *svc, uint32_t group, uint64_t from,
	      int (*take)(void *ctx, const struct log_entry *entry, struct err *e), void *ctx,
	      uint64_t *ret_next, struct err *e);

/* Does every member understand the feature? (features.h) */
bool local_feature_on(const struct service *svc, enum feature feature);
/* Is the feature off, but possibly enabled soon? false if a member is too old for it; and without
 * `awaits_members`, if one has not connected. */
bool local_feature_awaited(struct service *svc, enum feature feature, bool awaits_members);
/* All metrics, as text. */
void local_metrics(struct service *svc, struct buf *b);

/* Appends the names of all namespaces to *ret_names, each ended by a NUL. User shards come
 * last. */
int local_namespaces(struct service *svc, struct buf *ret_names, struct err *e);

#endif
