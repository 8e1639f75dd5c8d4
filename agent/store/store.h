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
 * to another directory: snapshot.h. */
#ifndef DROVER_AGENT_STORE_STORE_H
#define DROVER_AGENT_STORE_STORE_H

#include "agent/store/base/request.h"
#include "agent/store/namespace/damage.h"
#include "agent/store/namespace/state_query.h"

int store_open(struct store **ret_store, const struct store_options *o, struct err *e);
/* Rolls back unflushed changes and closes. For an orderly shutdown, flush first. */
void store_free(struct store *s);

/* The first log index that a namespace may lack after a power failure. After open, the caller
 * starts applying here; the log may be cut below it. */
uint64_t store_replay_from(struct store *s);

/* After open: the newest log entry that any namespace's file holds. A log that ends below it does
 * not belong to this store. Opens every namespace. */
int store_held(struct store *s, uint64_t *ret_index, struct err *e);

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
 *
 * Without requests, it logs ranges of AUTO_INCREMENT numbers (transaction/ranges.h).
 */
int store_execute(struct store *s, uint64_t ns, struct store_request *const *requests, size_t n,
		  uint64_t now_us, struct buf *payload, struct err *e);

/* For the following calls of store_execute(). If `whole_rows` differs from a namespace's last call,
 * its open transactions are captured again at COMMIT. */
void store_set_format(struct store *s, struct store_format format);

/* The same for whether the namespace has CONFLICTS = 'MERGE' (merge/versions.h, merge/keys.h). */
void store_set_merges(struct store *s, bool merges, bool format_2);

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

/* Undoes all speculative batches and all unflushed changes in their namespaces. Also call it after
 * an error of store_execute, store_apply or store_flush. Currently it cannot fail. */
int store_rewind(struct store *s, struct err *e);

/* Applies a committed entry that this store did not execute itself, or lost in a rewind. Entries
 * must come in order; those that a namespace already has are skipped. An empty payload (no-op,
 * configuration) only advances the applied index. Must not be called while batches are speculative.
 * A copy that is damaged, or that the entry does not fit, is stopped if it may be (damage.h).
 * Otherwise that is ERR_CORRUPT, as for a payload of an unknown format, and the node must stop.
 * After other errors (disk, memory) call store_rewind() and try again. */
int store_apply(struct store *s, uint64_t index, uint64_t term, struct slice payload,
		struct err *e);

/* Commits SQLite's transaction of `ns` (0: of all namespaces). ERR_BUSY: batches are speculative;
 * all namespaces without such batches have been flushed. */
int store_flush(struct store *s, uint64_t ns, struct err *e);
/* Rows and age of unflushed changes, for the caller's lazy-commit limit. */
struct store_pending {
	uint64_t rows;
	uint64_t since_us; /* monotonic clock of the oldest unflushed change; 0: nothing */
	bool heavy;	   /* a flush may write more than STORE_HEAVY_PAGES */
	bool urgent;	   /* requests are slower until the next flush */
};
#define STORE_HEAVY_PAGES 60000 /* 240 MiB: about half a second */
void store_pending(struct store *s, struct store_pending *ret_pending);

/* Moves the SQLite WALs into the files, syncs these, and records the durable index (store_durable).
 * Checkpoints use their own connections, so a background thread may call this, for example each
 * second. It must end before store_free().
 *
 * Does one round over all namespaces that were flushed since the last: a PASSIVE checkpoint, and a
 * RESTART if the WAL is larger than restart_bytes. During a RESTART the store's thread waits, for
 * at most about half a second, if it wants to begin its next transaction in that namespace. ERR_IO:
 * a write or sync failed. The process must end, because a later sync may report success for lost
 * data. After other errors the next round tries again. */
#define STORE_TRUNCATE_WALS 0 /* as restart_bytes: also returns every WAL's space */
int store_checkpoint(struct store *s, uint64_t restart_bytes, struct err *e);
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

/* Runs a read on the writer connection in the store's thread, including speculative data, for the
 * namespace list of group 0. Calls row() with each row's values, at most 64. ERR_NOT_FOUND: there
 * is no such namespace. */
int store_select(struct store *s, uint64_t ns, const char *sql,
		 int (*row)(void *ctx, const struct value *values, unsigned n), void *ctx,
		 struct err *e);

/* Adopts the time limits, write_bytes_max, rows_max, online_rows, compact_bytes, and the number and
 * times of transactions. Call it between requests. */
void store_set_limits(struct store *s, const struct store_options *o);
/* Any thread: adopts those of them that apply to reads of a transaction's snapshot. */
void store_set_read_limits(struct store *s, const struct store_options *o);

#endif
