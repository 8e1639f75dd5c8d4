/* The cluster client's internals, shared by the files of common/client.
 *
 * A request has one owner at a time: the thread in client_start, then the thread that calls
 * rpc_start's `done`, or the timer thread while the request waits for its next try. rpc_start and
 * hub_timer_set transfer ownership, so the fields of a caller's request need no lock, but the
 * caller must not be accessed after either call. The user's `done` is called only from rpc's `done`
 * or from the timer, never inside client_start.
 *
 * Locks: client.lock guards the lists, `active` and the creation of connections. No callback is
 * called while it is held.
 */
#ifndef DROVER_COMMON_CLIENT_IMPL_H
#define DROVER_COMMON_CLIENT_IMPL_H

#include "common/client.h"
#include "common/link/impl.h"
#include "common/rpc/conn.h"

#define SPACE_BUCKETS 256
#define SPACES_MAX 65536
#define SEEN_MAX 256 /* groups for which a caller remembers an index */

struct client_member {
	struct client *client;
	char address[LINK_ADDRESS_MAX];
	uint32_t _Atomic id; /* 0: not known; learned from its hello */
	bool met;	     /* discovered through another node; it must prove this key: */
	uint8_t key[LINK_KEY_BYTES];
	struct rpc_conn *_Atomic
		*conns; /* client.connections of them; all but the first are created when needed */
};

/* Information about a namespace. Freed only with the client. */
struct space {
	struct space *next;
	char name[SQL_NAMESPACE_MAX];
	atomic_int leader; /* index of a node, -1: not known */
	uint64_t _Atomic group;
	atomic_bool group_known;
};

struct client {
	struct hub *hub;
	struct client_member nodes[CLIENT_NODES_MAX];
	atomic_uint nodes_n;	 /* only rises; nodes below it are fully initialised */
	atomic_bool meeting;	 /* a node is being asked for the members */
	uint64_t _Atomic met_us; /* when it was last asked */
	uint32_t connections, timeout_ms, retry_min_ms, retry_max_ms;
	atomic_bool freeing;
	uint64_t _Atomic requests, resends, redirects, unknown, failed, met;

	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct space *spaces[SPACE_BUCKETS];
	size_t spaces_n;
	struct caller *callers;
	unsigned callers_made;
	uint64_t active; /* requests under way */
};

struct seen_index {
	uint64_t group, index;
};

struct caller {
	struct client *client; /* NULL after client_free */
	struct caller *prev, *next;
	uint64_t id, sequence;
	uint64_t transaction;	       /* the number of its latest transaction */
	bool in_transaction;	       /* it is open */
	char shard[SQL_NAMESPACE_MAX]; /* the user shard that it was sent to, or "" */
	unsigned slot;		       /* index into a node's connections */
	unsigned home;		       /* the node to ask first if any will do */
	struct seen_index *seen;
	size_t seen_n;
	bool changed_meta;    /* the last request may have dropped or created its namespace */
	uint64_t next_age_us; /* caller_continue(); 0: the next request is new */
	atomic_bool busy;

	/* the pending request */
	struct space *space;
	struct buf body;
	enum sql_mode mode;
	enum sql_step step;
	bool wants_leader;
	bool pinned;   /* must go to `target` */
	bool starts;   /* goes to `target` first */
	bool as_other; /* uses an identity that is not the caller's */
	bool resendable;
	bool maybe_done;       /* an earlier try may have been executed */
	bool given_up;	       /* cancelled; only waits for the timer thread to report it */
	unsigned target;       /* index of the node for this try */
	unsigned turn;	       /* counts failed nodes, so that each try uses another one */
	unsigned hops;	       /* tries since the last pause */
	uint32_t queuing_node; /* not 0: only this node gets the request with SQL_OFFLINE */
	uint32_t timeout_ms, backoff_ms;
	uint64_t started_us, deadline_us;
	uint64_t earlier_us; /* its age at the start, if another sender has tried it */
	bool sent_age;	     /* this try has the prefix of common/proto/resend.h */
	bool omits_age;	     /* omit that prefix in the next try: the node is too old */
	uint64_t full_us;    /* when a node first reported that it has no space; 0: none has */
	int last_status;     /* status of the last failure */
	char last_text[ERR_TEXT_MAX];
	int lost_at; /* the node whose link was closed during this first step; or -1 */
	/* These three are for relay.h's caller_expire(), caller_was_unanswered() and
	 * caller_outdated_index(). */
	atomic_bool expired;
	bool unanswered;
	struct seen_index outdated;
	client_done *done;
	void *ctx;
	struct hub_timer retry;
};

/* client.c */
struct space *client_space(struct client *c, struct slice name); /* NULL: no memory, too many */
int client_node_by_id(struct client *c, uint32_t id); /* -1: none; prefers one that is up */
int client_node_by_address(struct client *c, struct slice address);
/* Lock held, before the node is visible to others: initialises it and its first connection. */
int client_node_init(struct client *c, unsigned at, const struct link_identity *who,
		     const char *address, struct err *e);
bool client_enter(struct client *c); /* counts a request; false: the client is being freed */
void client_leave(struct client *c);

/* route.c */
unsigned route_pick(struct caller *k); /* an index */
struct rpc_conn *route_conn(struct client *c, unsigned node, unsigned slot);
/* The leader according to the target's NOT_LEADER answer. -1: not given, or not known here yet; an
 * unknown one is looked up. */
int route_hint(struct caller *k, const struct sql_answer *a);
void route_forget(struct caller *k); /* the target is not the leader, or is down */

/* discovery.c */
/* Call when `node` has answered NOT_LEADER with a leader that is not known here: asks that node for
 * the members, unless this is being done or was done a moment ago. */
void discovery_ask(struct client *c, unsigned node, unsigned slot);

/* request.c */
void request_retry(void *ctx); /* callback of the retry timer */
rpc_done request_done;
void request_try(struct caller *k);

#endif
