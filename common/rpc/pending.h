/* A connection's open requests, by id. Threads: the owner's lock. */
#ifndef DROVER_COMMON_RPC_PENDING_H
#define DROVER_COMMON_RPC_PENDING_H

#include "common/rpc.h"

#define PENDING_MAX 65536

struct rpc_pending {
	uint64_t id;
	uint64_t due_us;
	uint64_t working_us; /* latest deadline while the other end is working on it */
	uint64_t part_us;    /* length of each extension */
	bool asked;	     /* an RPC_CALL_HOW about it is unanswered */
	rpc_done *done;
	void *ctx;
	struct rpc_pending *next; /* in its bucket, or in a list of the owner's */
	struct blob *body;	  /* what rpc_start was given, if the request waits to be sent */
	uint16_t method;
};

struct pending_table {
	struct rpc_pending **buckets;
	size_t buckets_n; /* a power of two, or 0 */
	size_t n;
	struct rpc_pending *spare; /* kept for later requests */
	size_t spare_n;
};

void pending_init(struct pending_table *t);
void pending_done(struct pending_table *t); /* must be empty */

struct rpc_pending *pending_alloc(struct pending_table *t); /* NULL: no memory */
void pending_release(struct pending_table *t, struct rpc_pending *p);

bool pending_put(struct pending_table *t,
		 struct rpc_pending *p); /* false: no memory, or PENDING_MAX */
struct rpc_pending *pending_take(struct pending_table *t, uint64_t id); /* NULL: unknown */
/* A request with this callback and context; NULL: there is none. Searches the whole table. */
struct rpc_pending *pending_find(const struct pending_table *t, rpc_done *done, const void *ctx);
/* Removes all requests that are due at now_us (UINT64_MAX: all) and returns them as a list;
 * *ret_next_us is when the next of the others is due. */
struct rpc_pending *pending_take_due(struct pending_table *t, uint64_t now_us,
				     uint64_t *ret_next_us);

#endif
