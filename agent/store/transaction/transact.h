/* The internals of open transactions (transaction.h): what each holds, and how its writes are put
 * into the writer connection and taken out again.
 *
 * At most one transaction of a namespace is live: its writes are in SQLite, under the savepoint
 * "drover_transaction". Before any other use of the connection, and before SQLite's transaction is
 * committed or the connection closed, the live transaction must be parked. A transaction's records
 * are items of record.h. They include the definitions of their tables, so they can be applied
 * again, or be put into an entry unchanged.
 *
 * `version` counts the requests that have changed the namespace. If a transaction's `first` is
 * still the newest version, nobody else has written since its first write, and applying its records
 * again gives exactly the state from which they were captured. Only then may they hold schema
 * changes, or go into an entry unchanged. Otherwise COMMIT applies them with the hook on, and the
 * entry gets what the hook reports.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_TRANSACT_H
#define DROVER_AGENT_STORE_TRANSACTION_TRANSACT_H

#include "agent/store/run/run.h"
#include "agent/store/transaction/transaction.h"
#include "common/proto/isolation.h"

/* Extra buffer space for the one record that crosses the size limit. */
#define TRANSACT_SPARE_BYTES 4096

/* For inspect.h. */
struct transaction_origin {
	uint64_t client;
	char user[64], statement[201];
};

struct transaction {
	struct lock_owner owner; /* must be first: locks.h's pointers are cast to this struct */
	uint64_t client, number;
	enum isolation level;
	struct namespace *ns; /* NULL: it has ended */
	struct transaction *next;
	struct frozen *view;	 /* its snapshot; NULL: none, or deferred (view.h) */
	struct offload *offload; /* its last write, while that is offloaded; or NULL */
	bool awaits_checkpoint;	 /* namespace_view_begins() has refused its snapshot */
	uint64_t begun;		 /* version when it began: a snapshot must not be older */
	uint64_t since; /* the stamp (lock/history.h) of its snapshot, or else of its first write */
	bool dated;	/* false: neither exists yet, and `since` is the stamp at its start */
	bool wrote;	/* it uses the writer from now on */
	bool was_writable;  /* one of its steps ran while the namespace was not read-only */
	bool answered;	    /* a step was executed */
	uint64_t first;	    /* version at its first write */
	struct buf records; /* head, BEGIN, items; no END */
	size_t items_at;
	struct large_write *parts; /* the records before those (large.h); or NULL */
	uint64_t rows;
	/* Some records may be from before the setting FEED_ROWS was changed. */
	bool other_format;
	/* Triggers and foreign keys must be off when its records are applied again
	 * (write_set_relates()). */
	bool related;
	size_t counted_bytes; /* bytes of `records` that are included in the store's sum */
	int64_t changes, last_rowid;
	/* Tables whose AUTOINCREMENT counters its records may change (rows/sequence.h). */
	struct statement_tables counters;
	struct savepoints savepoints;
	/* partial.h */
	uint64_t changed_tables, keyed_tables, parent_tables; /* of all its write sets */
	uint64_t missing;	 /* while it is live: tables whose records are not all applied */
	uint64_t dependent_rows; /* from this record on, none depends on an earlier one */
	struct sketch sketch;
	/* early.h */
	struct history_series series;
	uint64_t early_stamp;

	struct guard *guards;	   /* guards.h */
	struct logged_read *reads; /* validate.h: its entries of read_log */
	uint32_t guards_n, reads_n;
	struct buf read_log;
	uint64_t begun_ms, used_ms;
	struct presence *sender; /* of its last step */
	struct transaction_origin origin;
	char why[200]; /* why it has ended, for the answer to its next step */
};

/* Finds the transaction of a step; FIRST creates it. ERR_CONFLICT: it has ended or is not known.
 * ERR_LIMIT: too many are open. Another error may leave the namespace broken (steps_lost). */
int transact_find(struct namespace *ns, const struct sql_request *q, struct transaction **ret,
		  struct err *e);
/* The size of all its records. */
uint64_t transact_bytes(const struct transaction *t);
/* Its reads come from a snapshot with this stamp. */
void transact_date(struct transaction *t, uint64_t snapshot);
/* Begins a transaction whose first write is offloaded on the current state. ERR_LIMIT, ERR_NOMEM.
 */
int transact_begin_offload(struct namespace *ns, struct offload *a, struct transaction **ret,
			   struct err *e);
/* Lets its next write be offloaded, on the current state plus what it has written. */
void transact_offload(struct transaction *t, struct offload *a);
/* Call when that write has come back or was abandoned. */
void transact_is_back(struct transaction *t);
/* Call if its first write left no changes: it then counts as having neither read nor written. */
void transact_wrote_nothing(struct transaction *t);
/* Whether a write of this transaction other than `a` is offloaded. */
bool transact_is_away(struct transaction *t, const struct offload *a);
/* Releases everything it holds. `why` NULL: it is forgotten; else its client will be told.
 * `committed`: its changes have just become part of an entry. */
void transact_end(struct transaction *t, bool committed, const char *why);
/* Ends a transaction that may be live, between requests. If that breaks the namespace, the next
 * request there gets the error. */
void transact_abort(struct transaction *t, const char *why);
void transact_end_all(struct namespace *ns, const char *why);
void transact_forget(struct store *s); /* frees transactions that have ended */

/* When this returns 0, the transaction's writes are in SQLite. ERR_CONFLICT: they no longer match
 * what others have committed. Other errors come from the connection. */
int transact_resume(struct transaction *t, struct err *e);
/* Takes the live transaction's writes out of SQLite. An error leaves the namespace broken. */
int transact_park(struct namespace *ns, struct err *e);
/* As transact_resume(), but applies only the records of these tables (partial.h). */
int transact_resume_tables(struct transaction *t, uint64_t tables, struct err *e);
/* As transact_resume(), but always applies the records anew, and calls reached() before each and
 * after the last. It may leave out those before `from`. */
int transact_retrace(struct transaction *t, uint64_t from, applier_reached *reached, void *ctx,
		     struct err *e);
/* Applies its records under the caller's savepoint, except the rows of skip_tables. */
int transact_apply(struct transaction *t, uint64_t skip_tables, enum capture_mode mode,
		   struct err *e);

/* Updates the list of savepoints for SAVEPOINT, RELEASE or ROLLBACK TO; undoes no write. */
int transact_savepoint(struct transaction *t, const struct statement *st, struct err *e);
/* Executes SAVEPOINT, RELEASE and ROLLBACK TO as a step. ERR_IO: the step is offloaded, where
 * these are not possible. */
int transact_control(struct run *run, struct statement *st, struct err *e);

/* Ends transactions that have been idle or open for too long, or whose sender is gone. Returns the
 * time of the next check (monotonic ms); UINT64_MAX: none is open. */
uint64_t store_transactions_expire(struct store *s, uint64_t now_ms);
/* Ends all transactions; the answers to their next steps say `why`. */
void store_transactions_end(struct store *s, const char *why);
/* Counts ended transactions and changes of the lock queue. When it grows, locks may be free. */
uint64_t store_transactions_ended(const struct store *s);
void store_transactions_count(struct store *s, struct store_transactions *ret_count);

/* The age of the oldest open transaction; 0: there is none. */
uint64_t store_transactions_age_ms(const struct store *s, uint64_t now_ms);

#endif
