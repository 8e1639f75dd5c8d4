/* Decides who gets a lock: the queue of waiting requests, and deadlocks.
 *
 * A request takes all its locks at once or none. If one is not available, the request is undone and
 * gets a place in the queue, which it keeps over all its tries.
 *
 *   - A request is blocked by the holders of conflicting locks, and by earlier waiters that have
 *     met such a conflict. So nobody is overtaken for ever. A waiter that has met
 *     WAITS_WANTED_MAX different conflicts waits for the whole table.
 *   - It passes an earlier waiter that is itself waiting for the request's transaction, directly or
 *     not. So the queue alone never causes a deadlock.
 *   - The request that would close a cycle of holders is refused instead. It is the only victim.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_LOCK_WAITS_H
#define DROVER_AGENT_STORE_LOCK_WAITS_H

#include "agent/store/lock/locks.h"

#define WAITS_WANTED_MAX 8

struct waiter {
	struct locks *locks;
	struct waiter *next;	  /* arrived later */
	struct lock_owner *owner; /* NULL: the request is not part of an open transaction */
	uint64_t visited;
	struct lock_request wanted[WAITS_WANTED_MAX + 1]; /* most recent first */
	uint32_t wanted_n;
	bool woken; /* it is about to be tried again */
	/* For transaction/inspect.h. */
	uint64_t client;
	char table[65];
};

/* The requester. Both may be NULL. */
struct asker {
	struct lock_owner *owner;
	struct waiter *waiter;
};

bool waits_blocked(struct locks *l, struct asker who, const struct lock_request *q);
/* The same for a write set; sets *ret_wanted to the first lock that is not available. */
bool waits_blocked_set(struct locks *l, struct asker who, const struct write_set *t,
		       struct lock_request *ret_wanted);

struct blocker {
	struct asker who;
	unsigned modes;
};
/* Lists up to `max` holders that block a request, or else the first waiter that does. */
size_t waits_blockers(struct locks *l, struct asker who, const struct lock_request *q,
		      struct blocker *ret_list, size_t max);

/* Records that `me` waits for a lock. false: that would be a deadlock. */
bool waits_begin(struct locks *l, struct lock_owner *me, const struct lock_request *q);

/* Queues a blocked request. *waiter is NULL at first, and stays so if there is no memory. */
void waits_enqueue(struct locks *l, struct lock_owner *me, const struct lock_request *q,
		   struct waiter **waiter);
/* Whether the request should be tried again. Ask the waiters in the order of their arrival. */
bool waits_wake(struct waiter *w);
/* Frees *waiter, if there is one. Every waiter must leave before its locks are freed. */
void waits_leave(struct waiter **waiter);
/* The owner's transaction ends. Its waiters block nobody from now on, and will be woken. */
void waits_disown(struct locks *l, struct lock_owner *me);

#endif
