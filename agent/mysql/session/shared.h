/* What the sessions of a node share: the list of them, caches, global variables, locks, counters.
 * It lives as long as the process.
 *
 * Threads: those with the server's lock (client.h); the atomic counters any.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_SHARED_H
#define DROVER_AGENT_MYSQL_SESSION_SHARED_H

#include "agent/mysql/session/catalogs.h"
#include "agent/mysql/session/stale_locks.h"
#include "agent/mysql/session/temporary_cleanup.h"
#include "agent/planner/cache.h"
#include "common/config/conf.h"

/* Cumulative request and traffic counters of all clients. */
struct traffic {
	atomic_uint_fast64_t questions, received_bytes, sent_bytes;
	/* Denied logins, and connections that either side dropped without an orderly close. */
	atomic_uint_fast64_t denied, aborted;
};

struct shared {
	struct service *service;
	const struct agent_conf *conf;
	const struct session_client *client;
	struct mysql_session *first;
	atomic_uint sessions_n;
	unsigned sessions_most; /* peak number of concurrent sessions */
	uint32_t last_id;
	uint64_t started_ms;
	_Atomic uint64_t
		wake_ms; /* the earliest of the sleeping sessions'; UINT64_MAX: none sleeps */
	struct traffic traffic;
	struct catalogs catalogs;
	struct catalogs whole_catalogs; /* the leader's, at a filtered replica */
	struct plan_cache plans;
	struct advisory advisory;
	struct stale_locks stale_locks;
	struct temporary_cleanup cleanup;
	struct node_variables node;
	uint64_t opened_tables;	    /* definitions read so far */
	struct variables variables; /* of SET GLOBAL */
	struct buf names;	    /* of the namespaces, while they are being listed */
	size_t names_at, names_i;
};

/* *s must be all zero. */
void shared_init(struct shared *s, struct service *service, const struct agent_conf *conf,
		 const struct session_client *client);
/* Renews locks and removes unused temporary tables. Call it at least once a second. */
void shared_turn(struct shared *s, uint64_t now_ms);
/* Call it repeatedly when the server stops and its sessions have ended. true: none of their locks
 * and temporary tables is left. */
bool shared_leave(struct shared *s, uint64_t now_ms);
/* The name of the i-th namespace; NULL after the last. Count i up from 0. */
const char *shared_database(struct shared *s, size_t i);
bool shared_has_database(struct shared *s, const char *name);
void shared_status(const struct mysql_session *asker, struct plan_status *ret_status);

#endif
