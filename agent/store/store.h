/* The state machine of one group: its namespaces, each one SQLite file.
 *
 * On the leader, store_execute() runs a batch of requests of one namespace on its only writer
 * connection, captures the rows that they change, and returns the bytes of the log entry. The batch
 * is then speculative: it stays in the open SQLite transaction until consensus. store_committed()
 * makes it final; store_rewind() undoes all speculative batches when leadership is lost. On
 * followers, and after a rewind or restart for entries that the files lack, store_apply() applies
 * the row records of committed entries.
 *
 * SQLite's own commit is lazy: store_flush() does it when a reader needs it or a limit is reached.
 * This is possible only while a namespace has no speculative batch, since SQLite cannot commit half
 * of a transaction. Flushed changes survive a killed process; changes that store_checkpoint() has
 * synced survive a power failure. The log covers the rest: after open, the caller applies again all
 * committed entries from store_replay_from() on.
 *
 * A rewind rolls back the whole open transaction of each namespace with speculative batches.
 * Committed but unflushed entries are lost with it, so store_applied() steps back, and the caller
 * applies again all committed entries from store_applied() + 1 on. Entries that a namespace already
 * has are skipped, so applying too many does no harm.
 *
 * If SQLite stops a request by rolling back the whole transaction (a write that runs too long),
 * only that request fails. The store restores the rest from the payloads of unflushed batches,
 * which it keeps in memory.
 *
 * Files in dir: ns-<id>.db for each namespace, group.db for the group's own data. Each namespace's
 * file also holds its applied index and, for each client, the sequence and answer of its last
 * write. They are in tables whose names start with "drover_", which sqlite_schema lists but clients
 * cannot use. At most sessions_max clients are remembered; the one whose last write is oldest in
 * the log is forgotten first, so that all nodes with the same sessions_max forget the same ones.
 * Results of more than 4 KiB are not kept: a retry of such a request gets one DONE result with the
 * sums of changes and the last rowid.
 *
 * Transactions over several requests: transaction.h.
 *
 * Which SQL is supported, and how each feature is captured or why it is refused: classify.h,
 * capture.h, schema.h, sequence.h, run.h. A failed statement fails its whole request, even with OR
 * FAIL.
 *
 * Threads: a store belongs to one thread (its group's store thread). Other threads may call only
 * store_readable(), store_applied(), store_durable(), store_is_dropped(), store_mark_dropped(),
 * store_namespaces(), store_dir() and store_stats(), and functions marked so below. Readers
 * (reader.h) have connections of their own and need no lock. Copies of the whole state, and moving
 * to another folder: snapshot.h.
 */
#ifndef DROVER_AGENT_STORE_STORE_H
#define DROVER_AGENT_STORE_STORE_H

#include "common/buf.h"
#include "common/disk.h"
#include "common/err.h"
#include "common/presence.h"
#include "common/proto/sql.h"
#include "common/sqlite/need.h"

#include <stdatomic.h>

/* What work beside the writer (online/online.h) needs of the node. Any thread. */
typedef int store_take_entry(void *ctx, uint64_t index, uint64_t term, struct slice payload,
			     struct err *e);
struct store_node {
	void (*flush)(void *ctx); /* has store_flush() called soon */
	/* Calls take() for the data entries in this range of committed entries. */
	int (*read_log)(void *ctx, uint64_t from, uint64_t to, store_take_entry *take,
			void *take_ctx, struct err *e);
	void (*replaced)(void *ctx); /* readers should call reader_forget_replaced() */
	void *ctx;
};

struct store_options {
	const char *dir; /* exists */
	uint32_t group;
	const struct disk *disk;  /* lists and syncs the folder; NULL: the system's disk */
	const char *vfs;	  /* sqlite3_vfs name; NULL: the default. The simulator has one. */
	const char *first_schema; /* NULL, or SQL that is run when namespace `first_schema_ns` is
				     created: the same on every node, part of the state before entry
				     1 */
	uint64_t first_schema_ns;
	uint32_t cache_kib;	   /* page cache of a writer connection; grows only as used */
	uint32_t statements_max;   /* prepared statements kept per connection */
	uint32_t sessions_max;	   /* clients remembered per namespace */
	uint32_t statement_ms_max; /* a write statement that runs longer fails (checked by the
				      progress handler); 0: no limit */
	uint32_t busy_ms_max;	   /* a write that occupies the writer longer continues aside
				      (lent); 0: never */
	bool (*late)(void *ctx);   /* decides that instead; called at each statement; or NULL */
	void *late_ctx;
	const atomic_bool *mixed_libraries; /* see define/portable.h; NULL: never */
	struct sqlite_gate sqlite;	    /* see define/gate.h */
	uint32_t rows_max;		    /* rows in an answer */
	uint64_t answer_bytes_max;
	uint64_t entry_bytes_max; /* a request whose records would not fit into an entry fails, */
	uint64_t write_bytes_max; /* unless they fit into this (large_write.h) */
	uint32_t write_ms_max;	  /* a request may raise statement_ms_max up to here for a write */
	struct store_node node;	  /* all NULL: nothing is done beside the writer */
	uint32_t online_rows; /* from this size on a table is changed beside the writer; 0: never */
	uint64_t compact_bytes; /* less unused space is not returned unasked; 0: none is */
	bool whole_rows;	/* store_set_whole_rows() */
	/* Transactions over several requests (transaction.h); 0: the default. */
	struct {
		uint32_t open_max;
		uint32_t idle_ms;   /* between two steps */
		uint32_t total_ms;  /* from the first step on */
		uint32_t rows_max;  /* locked or watched, in a namespace */
		uint64_t bytes_max; /* records kept for all transactions together */
	} transactions;
};

struct store;

int store_open(struct store **ret_store, const struct store_options *o, struct err *e);
/* Rolls back unflushed changes and closes. For an orderly shutdown, flush first. */
void store_free(struct store *s);

/* The first log index that a namespace may lack after a power failure. After open, the caller
 * starts applying here; the log may be cut below it. */
uint64_t store_replay_from(struct store *s);
/* store_replay_from() - 1: all entries up to here are synced to disk. Any thread. */
uint64_t store_durable(struct store *s);
/* Highest index known to be applied, flushed or not, not speculative. A rewind lowers it. Any
 * thread. */
uint64_t store_applied(struct store *s);

/* After open: the newest log entry that any namespace's file holds. A log that ends below it does
 * not belong to this store. Opens every namespace. */
int store_held(struct store *s, uint64_t *ret_index, struct err *e);

/* How far a schema change of a large table, or VACUUM, has got (online/request.h). */
enum store_change {
	CHANGE_UNDECIDED,
	CHANGE_TO_PREPARE, /* out, with ERR_BUSY: have `script` prepared, then set one of the others
			    */
	CHANGE_PREPARED,
	CHANGE_ON_WRITER, /* it cannot be prepared */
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
	/* NULL, or the request may be a merge (merge/merge.h), and this returns what a user may do
	 * in its namespace now. */
	uint32_t (*privileges_of)(const struct store_request *r, struct slice user);
	/* Out: 0, with `results_n` results (common/proto/sql.h) in `results`, or the error.
	 * ERR_BUSY: the request did not fit into this entry after the others; put it into the next
	 * batch. ERR_LOCKED: an open transaction holds rows that it would change (transaction.h);
	 * try again later. */
	int status;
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
	bool early;   /* … with index 0 (transaction/early.h) */
	bool changed; /* … and the transaction has changed rows: COMMIT makes an entry */
	/* How long it took to apply a large transaction's writes again; 0: that was not needed. */
	uint64_t resumed_us;
	bool needs_flush; /* with ERR_BUSY: call store_flush() before the next try */
	/* Out: the request takes too long to let others wait. If `aside` is set, call
	 * store_aside_run(), else store_transaction_read(). If it shared a read transaction with
	 * others (reader.h), run them again, the first of them alone. */
	bool lent;
	/* In: after ERR_LOCKED it gets a place in the lock queue, `waiter`. The caller then has to
	 * try it again or call store_wait_end() (transaction/claims.h). */
	bool queues;
	struct waiter *waiter;
	struct aside *aside; /* the store's; NULL at first; call store_aside_leave() at the end */
	bool large;	     /* it has overflowed an entry (large_write.h) */
	enum store_change change;
	struct buf script; /* zeros at first; the caller frees it */
};

/* Executes requests of namespace `ns` (created if it does not exist) on the writer connection, each
 * atomically, and in order unless one has to wait for the disk. `now_us` is the wall clock for HLC.
 * Appends the entry's payload to *payload (record.h); payload->len stays the same if nothing was
 * changed. payload->max should leave room for entry_bytes_max.
 *
 * Each request gets its own status. The return value is an error of the whole batch, and then the
 * requests' statuses mean nothing. ERR_NOT_FOUND: the namespace was dropped. ERR_IO, ERR_DISK_FULL,
 * ERR_CORRUPT, ERR_NOMEM: the caller must call store_rewind().
 *
 * A pure read in a batch sees everything before it, including speculative batches: answer it no
 * earlier than those. After a call that produced a payload, exactly one of store_proposed() or
 * store_rewind() must follow before the next store_execute(), unless that one has only steps of
 * transactions other than COMMIT.
 */
int store_execute(struct store *s, uint64_t ns, struct store_request *const *requests, size_t n,
		  uint64_t now_us, struct buf *payload, struct err *e);

/* Says whether the following calls of store_execute() write whole rows (record.h). If that differs
 * from a namespace's last call, its open transactions are captured again at COMMIT. */
void store_set_whole_rows(struct store *s, bool whole);

/* The same for whether the namespace has CONFLICTS = 'MERGE' (merge/versions.h, merge/keys.h). */
void store_set_merges(struct store *s, bool merges);

/* Tells the store that the batch just executed is log entry `index` of `term`. It is speculative
 * until committed. */
void store_proposed(struct store *s, uint64_t index, uint64_t term);

/* If the batch just executed needs several entries, returns their number, else 0. Its payload was
 * part 0; tell the store that entry's index. store_proposed() gets the last part's. Nothing else
 * may be executed until the batch is flushed. */
uint32_t store_parts(struct store *s);
void store_parts_begin(struct store *s, uint64_t first);
/* Appends the payload of a later part. After an error call store_rewind(). */
int store_part(struct store *s, uint32_t number, uint64_t first, struct buf *payload,
	       struct err *e);
/* Whether some parts of a request have been applied, but not the last. Until then the namespace
 * cannot be flushed, and store_rewind() undoes exactly those parts. */
bool store_is_unfinished(struct store *s);

/* Tells the store that its own speculative batches up to `index` are committed. */
void store_committed(struct store *s, uint64_t index);
size_t store_speculative(struct store *s); /* batches waiting */

/* Undoes all speculative batches and all unflushed changes in their namespaces. Also call it after
 * an error of store_execute, store_apply or store_flush. Currently it cannot fail. */
int store_rewind(struct store *s, struct err *e);

/* Applies a committed entry that this store did not execute itself, or lost in a rewind. Entries
 * must come in order; those that a namespace already has are skipped. An empty payload (no-op,
 * configuration) only advances the applied index. Must not be called while batches are speculative.
 * ERR_CORRUPT: the payload does not decode or does not match the data. This node's state then
 * differs from the log, and the node must stop; the error names namespace, table and index. After
 * other errors (disk, memory) call store_rewind() and try again. */
int store_apply(struct store *s, uint64_t index, uint64_t term, struct slice payload,
		struct err *e);

/* Whether readers see all changes of `ns` up to entry `index`. Any thread; never blocks long. */
bool store_readable(struct store *s, uint64_t ns, uint64_t index);

/* Any thread: the newest applied entry that may have changed the definitions of `ns`; readers do
 * not see any newer ones. 0: none since the start. */
uint64_t store_defined(struct store *s, uint64_t ns);
/* Any thread. false: the store has seen no per-user table in `ns`. */
bool store_may_have_per_user(struct store *s, uint64_t ns);

/* Commits SQLite's transaction of `ns` (0: of all namespaces). ERR_BUSY: batches are speculative;
 * all namespaces without such batches have been flushed. */
int store_flush(struct store *s, uint64_t ns, struct err *e);
/* Rows and age of unflushed changes, for the caller's lazy-commit limit. */
struct store_pending {
	uint64_t rows;
	uint64_t since_us; /* monotonic clock of the oldest unflushed change; 0: nothing */
	bool heavy;	   /* a flush may write more than STORE_HEAVY_PAGES */
};
#define STORE_HEAVY_PAGES 60000 /* 240 MiB: about half a second */
void store_pending(struct store *s, struct store_pending *ret_pending);

/* Moves the SQLite WALs into the files, syncs these, and records the durable index (store_durable).
 * Checkpoints use their own connections, so a background thread may call store_checkpointer_*, for
 * example each second. It must end before store_free(). */
struct store_checkpointer; /* one a store; belongs to the background thread */
int store_checkpointer_new(struct store_checkpointer **ret, struct store *s, struct err *e);
/* Does one round over all namespaces that were flushed since the last: a PASSIVE checkpoint, and a
 * RESTART if the WAL is larger than restart_bytes. During a RESTART the store's thread waits, for
 * at most about half a second, if it wants to begin its next transaction in that namespace. ERR_IO:
 * a write or sync failed. The process must end, because a later sync may report success for lost
 * data. After other errors the next round tries again. */
int store_checkpoint(struct store_checkpointer *c, uint64_t restart_bytes, struct err *e);
void store_checkpointer_free(struct store_checkpointer *c);
/* Asks the system to start writing what the next checkpoint will sync. Otherwise all of it would go
 * to the disk at once and delay every sync of the log. Call it often if the files are real ones.
 * Returns whether there was something to write. */
bool store_write_out(struct store *s);

/* Closes and deletes the files of a namespace that was removed from the namespace list. Later
 * entries for this id are skipped, for ever. Not between store_execute() and store_proposed(). */
int store_drop(struct store *s, uint64_t ns, struct err *e);
/* The first half of store_drop(), for any thread: when this returns 0, the drop is durable.
 * store_drop() or the next store_open() deletes the files. */
int store_mark_dropped(struct store *s, uint64_t ns, struct err *e);
bool store_is_dropped(struct store *s, uint64_t ns); /* any thread */
/* Writes at most `max` ids of namespaces that have files; returns how many there are. */
size_t store_namespaces(struct store *s, uint64_t *ret_ids, size_t max);

/* The store's current folder: the one given to store_open, or to the last store_replace
 * (snapshot.h). Any thread; call it before each use. ERR_LIMIT: the path does not fit. */
int store_dir(struct store *s, char *ret_dir, size_t size, struct err *e);

/* Runs a read on the writer connection in the store's thread, including speculative data, for the
 * namespace list of group 0. Calls row() with each row's values, at most 64. ERR_NOT_FOUND: there
 * is no such namespace. */
int store_select(struct store *s, uint64_t ns, const char *sql,
		 int (*row)(void *ctx, const struct value *values, unsigned n), void *ctx,
		 struct err *e);

struct store_stats {
	uint64_t requests, rows_captured, rows_applied, rows_resumed;
	uint64_t flushes, rewinds, duplicates, failed;
	uint64_t sqlite_wal_bytes, data_bytes;
};
void store_stats(struct store *s, struct store_stats *ret_stats);

/* Adopts the time limits, write_bytes_max, rows_max, online_rows, compact_bytes, and the number and
 * times of transactions. Call it between requests. */
void store_set_limits(struct store *s, const struct store_options *o);
/* Any thread: adopts those of them that apply to reads of a transaction's snapshot. */
void store_set_read_limits(struct store *s, const struct store_options *o);

#endif
