/* GET_LOCK and related functions: named locks that apply to the whole cluster.
 *
 * A lock is a row of group 0, in its table `secrets`: its name, and its holder. So there is one
 * holder at a time, whichever node leads, and a change of leader changes nothing. The row names the
 * node's process, the connection, and a number that the node raises every LOCKS_RENEW_MS for all of
 * its locks with one write; without locks it writes nothing.
 *
 *   - When a session ends, the next renewal deletes its locks: it keeps the node's own rows only
 *     if their locks are still listed.
 *   - When a node dies, its numbers stop changing. A waiter for such a lock that has seen the same
 *     number for LOCKS_DEAD_MS, by its own clock, takes it; the row must still be the same.
 *     stale_locks.h removes those that nobody asks for.
 *   - A node that could not renew for LOCKS_LOST_MS ends the connections that have locks, before
 *     anyone else may take them: its clients then know that they have lost them, as when a MySQL
 *     server stops. The same happens if a renewal finds fewer rows than there are locks.
 *
 * A node whose sessions have temporary tables (temporary_cleanup.h) holds one more lock, by which
 * others see that it is alive. No session owns that one, and GET_LOCK cannot name it.
 *
 * Not guaranteed: an order among waiters, since they poll; an error for deadlocks (they end by the
 * callers' timeouts); and that a process which was halted for longer than LOCKS_DEAD_MS notices it
 * before its clients' next statement.
 *
 * Bounds: LOCKS_MAX locks of a node's sessions, held or waited for; 4096 in the cluster. Names are
 * compared without regard to the case of A to Z.
 *
 * Threads: any, but only its own session uses a struct advisory_lock. advisory_turn() and
 * advisory_live() are for the server's main thread, without the lock of a loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_ADVISORY_H
#define DROVER_AGENT_MYSQL_SESSION_ADVISORY_H

#include "agent/mysql/session/server_request.h"

#include <pthread.h>

#define LOCKS_MAX 1024
#define LOCKS_RENEW_MS 3000
#define LOCKS_LOST_MS 12000
#define LOCKS_DEAD_MS 20000
#define LOCK_NAME_MAX (64 * 4 + 1)
#define LOCK_HOLDER_BYTES 27	       /* the node's process and the connection */
#define LOCK_ROW_MAX (27 + 1 + 16 + 1) /* … and the number */
#define LOCKS_SEEN_MAX 64

struct mysql_session;
struct shared;

struct advisory_lock {
	struct advisory_lock *next;
	struct mysql_session *session; /* NULL: the node's own */
	_Atomic uint32_t times;	       /* recursion count; 0: the session is waiting for it */
	bool releasing;		       /* a request may be deleting its row */
	bool expected;		       /* the latest renewal must find its row */
	char name[LOCK_NAME_MAX];
};

/* Another node's lock, as first observed. */
struct advisory_seen {
	char name[LOCK_NAME_MAX], row[LOCK_ROW_MAX];
	uint64_t since_ms;
};

struct advisory {
	struct shared *shared;
	uint64_t process;
	_Atomic uint64_t used_ms; /* when a lock was last wanted; 0: never */
	pthread_mutex_t lock;	  /* guards the rest */
	struct advisory_lock *first;
	uint32_t n;
	uint64_t number;
	uint64_t renewed_ms;		      /* start of the last successful renewal */
	uint64_t asked_ms;		      /* when the last one began */
	bool asks;			      /* a renewal is in progress */
	bool takes;			      /* the node's own lock is being requested */
	uint64_t wanted_ms;		      /* since when that lock has been needed */
	bool dirty;			      /* there may be rows of locks no longer held here */
	struct server_request server_request; /* the next fields hold its result */
	bool failed;
	uint64_t found;
	struct buf names;
	struct advisory_seen seen[LOCKS_SEEN_MAX];
	unsigned seen_next;
};

void advisory_init(struct advisory *all, struct shared *shared);
/* Call at least once a second: renews locks, and ends sessions whose locks may be lost. */
void advisory_turn(struct advisory *all, uint64_t now_ms);
/* Are there no locks, and no rows left to delete? */
bool advisory_is_idle(struct advisory *all);

/* The session's lock of this name, held or waited for. `name` NULL: any of its locks. */
struct advisory_lock *advisory_of(struct advisory *all, const struct mysql_session *s,
				  const char *name);
/* Does a session of this node hold it? */
bool advisory_held(struct advisory *all, const char *name);
/* Registers the session as a waiter for the lock. NULL: there are too many locks. */
struct advisory_lock *advisory_want(struct advisory *all, struct mysql_session *s,
				    const char *name);
/* The session's row was written, by a request that began at asked_ms. */
void advisory_got(struct advisory *all, struct advisory_lock *lock, uint64_t asked_ms);
/* Call it with true before a request that deletes the row, and with false if that has failed. A
 * renewal may miss the row before the session has its response. */
void advisory_releasing(struct advisory *all, struct advisory_lock *lock, bool releasing);
/* `deleted`: there is no row any more. */
void advisory_drop(struct advisory *all, struct advisory_lock *take_lock, bool deleted);
/* Drops all of the session's locks. */
void advisory_leave(struct advisory *all, const struct mysql_session *s);

/* Acquires or releases the node's own lock. If others may think that the node is dead, its sessions
 * with temporary tables end. */
void advisory_live(struct advisory *all, bool lives, uint64_t now_ms);
/* The name of that lock for the given process id. ret_name: LOCK_NAME_MAX bytes. */
void advisory_process_lock(const char *process, char *ret_name);

/* The row's value for a session that takes a lock now. Each has a greater number than all before,
 * so that none looks like one that others have seen. */
void advisory_row(struct advisory *all, const struct mysql_session *s, char *ret_row);
/* Is this row's holder gone? */
bool advisory_is_dead(struct advisory *all, const char *name, struct slice row, uint64_t now_ms);

#endif
