/* What the MySQL sessions of a node share. It lives as long as the process.
 *
 * A session stays on one event loop. Each loop has its own list of sessions, caches and counters,
 * so an ordinary statement takes none of the locks here but its loop's. Global variables and
 * acknowledged schema changes concern all loops: a change raises a version before the client gets
 * its response, and each loop renews its copy when it finds a newer version.
 *
 * Locks: a thread holds the lock of at most one loop. It may then take shared.lock, or the lock of
 * advisory.h or temporary_cleanup.h, but never the other way round.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_SHARED_H
#define DROVER_AGENT_MYSQL_SESSION_SHARED_H

#include "agent/mysql/session/catalogs.h"
#include "agent/mysql/session/stale_locks.h"
#include "agent/mysql/session/temporary_cleanup.h"
#include "agent/planner/cache.h"
#include "agent/planner/context/defaults.h"
#include "common/config/conf.h"

#include <jansson.h>

/* Cumulative; any thread may use them. */
struct loop_counters {
	_Atomic uint64_t questions, received_bytes, sent_bytes;
	/* Denied logins, and connections that either side dropped without an orderly close. */
	_Atomic uint64_t denied, aborted;
	_Atomic uint64_t opened_tables; /* definitions read */
	_Atomic uint64_t plan_hits, plan_misses, commands[COUNTED_N];
};

/* What the sessions of one event loop share. */
struct shared_loop {
	struct shared *shared;
	struct shared_loop *next;
	struct local_reader *reader;
	struct loop_counters counters;
	atomic_uint sessions_n;
	_Atomic uint64_t wake_ms; /* the earliest of its sleeping sessions; UINT64_MAX: none */

	/* `lock` guards the rest, and the sessions that no other thread owns. A thread that waits
	 * for it holds `gate`, or a busy loop would take it again before that thread has woken. */
	pthread_mutex_t gate, lock;
	struct mysql_session *first;
	struct catalogs catalogs;
	struct catalogs whole_catalogs; /* the leader's, at a filtered replica */
	struct plan_cache plans;
	struct schema_changes changes; /* copies of those in struct shared */
	struct variables globals;
	uint64_t changes_version, globals_version;
	struct buf names; /* of the namespaces, while they are being listed */
	size_t names_at, names_i;
};

struct shared {
	struct service *service;
	const struct agent_conf *conf;
	const struct session_client *client;
	struct shared_loop *loops;
	uint64_t started_ms;
	struct node_variables node;
	atomic_uint sessions_n, sessions_most, last_id; /* only one thread creates sessions */
	struct advisory advisory;
	struct stale_locks stale_locks;
	struct temporary_cleanup cleanup;

	_Atomic uint64_t changes_version, globals_version;
	_Atomic uint64_t persisted_changes; /* variable_rows_changes() of `persisted` */
	pthread_mutex_t lock;		    /* guards the rest */
	struct schema_changes changes;
	struct variables globals; /* the cluster's values, and those of later SET GLOBALs here */
	json_t *persisted;	  /* the variable_rows_state() that they include */
};

/* *s and *l must be all zero. Add all loops before any of them runs. */
void shared_init(struct shared *s, struct service *service, const struct agent_conf *conf,
		 const struct session_client *client);
void shared_add_loop(struct shared *s, struct shared_loop *l);
void shared_lock(struct shared_loop *l);
void shared_unlock(struct shared_loop *l);

/* Calls visit() for each session of the node, with the lock of that session's loop. `held` is the
 * loop whose lock the caller has, or NULL. That lock is released meanwhile, so the caller's
 * pointers into catalogs become invalid, and its own session may be killed. */
void shared_visit(struct shared *s, struct shared_loop *held,
		  void (*visit)(struct mysql_session *session, void *ctx), void *ctx);
/* Adds the counters of all loops to *status. Any thread. */
void shared_add_counters(const struct shared *s, struct plan_status *status);

/* These two are for the server's main thread, without a lock. The first renews locks and removes
 * unused temporary tables; call it at least once a second. */
void shared_turn(struct shared *s, uint64_t now_ms);
/* Call it repeatedly when the server stops and its sessions have ended. true: none of their locks
 * and temporary tables is left. */
bool shared_leave(struct shared *s, uint64_t now_ms);

/* The rest need the loop's lock. */

/* Brings l->globals up to date. Without memory they stay as they are until the next call. */
void shared_follow_globals(struct shared_loop *l);
/* The same, after applying any changes of the values that the cluster stores. l->globals must have
 * the node's defaults. */
void shared_follow_cluster(struct shared_loop *l);
/* SET GLOBAL on this node only, of a name without @@ and scope. DEFAULT is the cluster's value, if
 * it has one. Fails as variables_set(). */
int shared_set_global(struct shared_loop *l, struct slice name, const struct value *value,
		      struct err *e);
/* The name of the i-th namespace; NULL after the last. Count i up from 0. */
const char *shared_database(struct shared_loop *l, size_t i);
bool shared_has_database(struct shared_loop *l, const char *name);
/* The figures stay 0 until ret_status->count() is called. */
void shared_status(const struct mysql_session *asker, struct plan_status *ret_status);

#endif
