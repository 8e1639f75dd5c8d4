/* The locks that open transactions hold in a namespace.
 *
 * Everything that can be locked has a 64-bit name: the namespace, a table, a row, a key value. A
 * lock on a part comes with intention locks on its table and on the namespace. This module only
 * records locks; waits.h decides who may have one.
 *
 * At most rows_max rows are locked at a time.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_LOCK_LOCKS_H
#define DROVER_AGENT_STORE_LOCK_LOCKS_H

#include "agent/store/lock/history.h"

enum lock_mode {
	LOCK_INTENT_SHARED = 1,
	LOCK_INTENT_EXCLUSIVE = 2,
	LOCK_SHARED = 4,
	LOCK_EXCLUSIVE = 8,
};

enum lock_object {
	LOCK_NAMESPACE,
	LOCK_TABLE,
	LOCK_ROW,
	LOCK_KEY,
	LOCK_PREDICATE, /* covers all guards of one transaction (transaction/guards.h) */
};

struct lock_request {
	uint64_t name, table;
	enum lock_mode mode; /* 0: there is no request */
	enum lock_object object;
	bool writes; /* the object, or a part of it, was changed */
};

/* A point in a transaction: how many row records and non-locking reads it has made so far. */
struct lock_moment {
	uint32_t records, reads;
};

struct lock {
	uint64_t name;
	struct lock_owner *owner;
	struct lock *next, *next_owned;
	/* `records`: how many the owner had made before it first changed the object. `reads`: how
	 * many non-locking reads it had made before its last locking read of the object. */
	struct lock_moment at;
	uint8_t modes, object;
	bool written;
};

struct lock_owner {
	struct lock *locks;
	size_t rows_n;
	uint64_t written_below; /* at.records of its written locks is less than this */
	bool by_table;		/* locks_keep_tables() */
	/* For waits.c. */
	struct lock_request waits_for;
	struct waiter *waiter; /* its place in the queue, or NULL */
	uint64_t visited;
};

struct locks {
	struct lock **slots;
	size_t slots_n, n;
	size_t rows_n, rows_max;
	struct lock_owner *everything; /* holds the namespace exclusively; or NULL */
	/* For waits.c. */
	struct waiter *queue;
	uint64_t searches;
};

void locks_init(struct locks *l, size_t rows_max);
void locks_done(struct locks *l); /* all must have been released */

/* Whether a lock with these modes excludes another owner's request. */
bool locks_exclude(unsigned modes, enum lock_mode wanted);
/* Iterates over the locks on a name; `after` is NULL for the first. */
struct lock *locks_next(const struct locks *l, uint64_t name, const struct lock *after);
struct lock *locks_find(const struct locks *l, uint64_t name, const struct lock_owner *owner);
/* Whether no other owner holds a lock that excludes the request. Waiters do not count. */
bool locks_available(const struct locks *l, const struct lock_request *q,
		     const struct lock_owner *me);

/* Calls visit() for each lock that a write set needs, until it returns other than 0. */
int locks_each_needed(const struct write_set *t,
		      int (*visit)(void *ctx, const struct lock_request *q), void *ctx);

/* These do not check for conflicts. ERR_LIMIT, ERR_NOMEM: what was locked so far stays locked. */
int locks_take(struct locks *l, const struct write_set *t, struct lock_owner *me,
	       struct lock_moment now, struct err *e);
int locks_take_one(struct locks *l, const struct lock_request *q, struct lock_owner *me,
		   struct lock_moment now, struct err *e);
/* The owner has undone all but its first `records`. It keeps the locks. */
void locks_undo(struct lock_owner *me, uint64_t records);
/* The owner has locked whole tables, and will lock no more rows or keys. Releases its exclusive
 * locks on those, and optionally the shared ones. */
void locks_keep_tables(struct locks *l, struct lock_owner *me, bool shared_too);
/* Releases all locks of `me`. If it has committed, its changes are added to `history`; else pass
 * NULL. */
void locks_release(struct locks *l, struct lock_owner *me, struct row_history *history);

#endif
