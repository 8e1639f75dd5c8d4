/* A request to the store or to a reader, and its outcome. */
#ifndef DROVER_AGENT_STORE_BASE_REQUEST_H
#define DROVER_AGENT_STORE_BASE_REQUEST_H

#include "common/presence.h"
#include "common/proto/permission.h"
#include "common/proto/sql.h"

#include <stdatomic.h>

/* How far a schema change of a large table, or VACUUM, has got (online/request.h). */
enum store_change {
	CHANGE_UNDECIDED,
	CHANGE_PREPARED,
	CHANGE_ON_WRITER, /* the change cannot be prepared in the background */
};

/* What the caller must do for a request after store_execute(). With ERR_BUSY the request was
 * deferred for this reason, and is to be tried again afterwards. Otherwise it has its outcome. */
enum store_awaits {
	AWAITS_NOTHING, /* a deferred one needs only the next batch, as when the entry is full */
	AWAITS_FLUSH,	/* call store_flush() before the next batch */
	AWAITS_SPACE,	/* the same, and wait BUDGET_WAIT_MS (run/budget.h) */
	/* Keep it until store_execute() has been called for its namespace without requests
	 * (transaction/ranges.h). If it was not deferred, answer it with the newest entry. */
	AWAITS_RANGES,
	AWAITS_PREPARATION, /* have `script` prepared, then set `change` */
};

/* One request of a batch, in and out. */
struct store_request {
	const struct sql_request *sql; /* borrowed */
	void *owner;		       /* the caller's own */
	const char *user;	       /* of a native client, else NULL; borrowed */
	/* NULL, or a flag that another thread sets to stop the running statement, which then fails
	 * with ERR_TIMEOUT. Borrowed. */
	const atomic_bool *stop;
	struct presence *sender; /* a transaction ends when it is gone; borrowed, may be NULL */
	struct parts *parts;	 /* readers only; NULL: the results are returned whole (parts.h) */
	bool needs_no_index;	 /* see reader_execute_many() */
	bool read_only;		 /* run/read_only.h */
	bool was_writable;	 /* an earlier try ran without `read_only` */
	bool may_undo;		 /* an admin has sent it, so it may be a REQUEST_UNDO */
	/* An earlier attempt may have been executed, in an entry after `sent_after`. */
	bool resent;
	uint64_t sent_after;
	/* NULL, or the request may be a merge (merge/merge.h), and this returns what a user may do
	 * now in a table of its namespace, or with NULL in any. */
	uint32_t (*privileges_of)(const struct store_request *r, struct slice user,
				  const struct slice *table);
	/* Finds the privileges of definers in `users`. NULL: none has an account. */
	permission_lookup *lookup;
	void *users;
	/* Out: 0, with `results_n` results (common/proto/sql.h) in `results`, or the error.
	 * ERR_BUSY: it was deferred; see `awaits`. ERR_LOCKED: an open transaction holds rows that
	 * it would change (transaction.h); try again later. */
	int status;
	enum store_awaits awaits;
	struct err err;
	uint32_t statement; /* of the error, from 0 */
	int32_t offset;	    /* of the error in that statement's text, -1 unknown */
	uint64_t took_us;   /* time that it occupied SQLite */
	uint32_t results_n;
	struct buf results; /* the caller inits with its ceiling and frees */
	/* Out: true: the request changed something and is part of the entry, or it repeats a
	 * request of the same batch; answer only when that entry is committed. false and status 0:
	 * it only read, or it was executed before, at log index `duplicate_of` (0: it was not);
	 * answer when that index is committed. */
	bool wrote;
	uint64_t duplicate_of;
	/* Out, steps of a transaction: the answer contains only committed data; send it at once. */
	bool settled;
	/* With `settled`: the answer is right even if pending entries are lost, and is sent with
	 * index 0 (transaction/early.h). */
	bool early;
	bool changed;	/* the transaction has changed rows, so COMMIT makes an entry */
	struct buf ids; /* out: transaction/generated.h; zeros at first; the caller frees it */
	/* How long it took to apply a large transaction's writes again; 0: that was not needed. */
	uint64_t resumed_us;
	/* The disk has too little space for the write; `space_waits` counts how often it was
	 * deferred for that (run/budget.h). */
	bool lacks_space;
	unsigned space_waits;
	/* Out: the request takes too long to let others wait. If `offload` is set, call
	 * store_offload_run(), else store_transaction_read(). If it shared a read transaction with
	 * others (reader.h), run them again, the first of them alone. */
	bool too_slow;
	/* In: after ERR_LOCKED it gets a place in the lock queue, `waiter`. The caller then has to
	 * try it again or call store_wait_end() (transaction/claims.h). */
	bool queues;
	struct waiter *waiter;
	struct offload
		*offload; /* the store's; NULL at first; call store_offload_leave() at the end */
	bool large;	  /* it has overflowed an entry (large_write.h) */
	bool without_old_values; /* rows/old_values.h made it exceed a limit */
	enum store_change change;
	struct buf script; /* zeros at first; the caller frees it */
};

/* Returns ERR_BUSY, which is also the request's status then. */
static inline int request_defer(struct store_request *r, enum store_awaits awaits, const char *why)
{
	r->awaits = awaits;
	return r->status = err_set(&r->err, ERR_BUSY, "%s", why);
}

static inline void request_clear_results(struct store_request *r)
{
	r->results_n = 0;
	buf_clear(&r->results);
}

/* Whether a request was planned for the schema that it finds (SQL_SCHEMA). `defined`: the newest
 * entry that changed definitions, of those that the request would see. */
static inline int planned_check(const struct sql_request *q, uint64_t defined, struct err *e)
{
	if (!(q->flags & SQL_SCHEMA) || defined <= q->schema)
		return 0;
	return err_set(e, ERR_OUTDATED, "the schema changed after the request was planned");
}

#endif
