/* Applies one offline transaction to the current state, or finds out why it conflicts.
 *
 * It conflicts if it depends on an earlier one that has conflicted (taint.h), if a row that it
 * updates or refers to was deleted, if it loses a column (columns.h), or if a constraint fails.
 *
 * The changes include the effects of triggers and foreign keys, so both are off. Foreign keys are
 * checked at the transaction's end instead, and the rules of MySQL tables, which are triggers, do
 * run.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_RESOLVE_H
#define DROVER_AGENT_STORE_MERGE_RESOLVE_H

#include "agent/store/merge/target.h"
#include "agent/store/schema/conform.h"

#define RESOLVE_NO_CHANGE UINT32_MAX

/* The rows of the cluster that a transaction has overwritten, for conflicts.h. */
struct overwritten {
	size_t singly, singly_bytes; /* listed as conflicts of their own */
	struct buf undo;	     /* the changes that restore the others, */
	const struct target *last;   /* and the table of the last one; NULL: there are none */
};

struct resolver {
	struct run *run;
	struct targets targets;
	uint32_t node;
	struct slice node_name;
	uint64_t queue;
	uint64_t restored_us; /* earlier versions are of data that a restore has replaced */
	bool retries; /* a user retries a conflict: the change wins, and its versions are recorded
			 as the request's */
	bool tainted; /* some transaction of the queue has conflicted */
	/* Rows are being given the keys that the replica generated (executed.h). */
	bool corrects_keys;
	bool suppress;
	struct corrections *corrections; /* of a retry; or NULL */
	uint64_t versions;
	struct buf adapted; /* memory for adapt.h */
	struct buf rules;   /* statements that drop the temporary triggers */
	/* The current transaction. The caller sets the first three. */
	const struct queued *t;
	uint64_t time_us;
	uint32_t denied; /* privileges that its user has lost on some table */
	struct conform conform;
	struct overwritten overwritten;
	struct buf checks, key;
	/* Why it conflicts, at which of its changes, and the row that was in the way, as JSON. */
	const char *reason;
	uint32_t at;
	struct buf rival;
};

void resolver_init(struct resolver *m, struct run *run);
/* Also ends what resolver_begin() has begun. Returns `code` or a new error. */
int resolver_done(struct resolver *m, int code, struct err *e);

/* Call it for all transactions before resolver_begin(): may change the schema. */
int resolver_prepare(struct resolver *m, struct slice changes, struct err *e);
/* Turns triggers and foreign keys off, and the capture on. */
int resolver_begin(struct resolver *m, struct err *e);

/* ERR_CONFLICT: see `reason`; the caller rolls back to its savepoint. */
int resolve_transaction(struct resolver *m, struct err *e);

/* Sets `reason`, and returns ERR_CONFLICT. */
int resolve_refuse(struct resolver *m, const char *reason, struct err *e, const char *format, ...)
	__attribute__((format(printf, 4, 5)));

#endif
