/* One namespace: its SQLite file and the store's only writer connection to it.
 *
 * The connection works in one of two modes. EXECUTE runs clients' statements, with the hook set,
 * triggers and foreign keys on, and shadow tables protected. APPLY applies records, with all of
 * these off. Full-text and R-tree tables keep state in the connection, which becomes stale when
 * records write their rows directly. So a namespace with such tables commits and reopens the file
 * when the mode changes.
 *
 * SQLite's transaction stays open over many entries (store.h). The namespace retains the payloads
 * that this node executed since the last commit. If one request makes SQLite roll back the whole
 * transaction (a timeout during a write, a full disk), the payloads are applied again and only that
 * request fails. At most RETAINED_BYTES_MAX is retained; above that, such a failure requires
 * store_rewind().
 *
 * Threads: the store's; fields under "shared" are guarded by the store's lock.
 */
#ifndef DROVER_AGENT_STORE_NAMESPACE_NAMESPACE_H
#define DROVER_AGENT_STORE_NAMESPACE_NAMESPACE_H

#include "agent/store/derived/derived.h"
#include "agent/store/hints/word_index.h"
#include "agent/store/lock/waits.h"
#include "agent/store/namespace/damage.h"
#include "agent/store/namespace/features.h"
#include "agent/store/rows/apply.h"
#include "agent/store/rows/capture.h"
#include "agent/store/rows/dedup.h"
#include "agent/store/rows/sequence.h"
#include "agent/store/schema/schema.h"
#include "agent/store/sqlite/connection.h"

#define RETAINED_BYTES_MAX (256u << 20)
#define NAMESPACE_UNPROPOSED UINT64_MAX
#define UNCHANGED_CLIENTS_MAX 1024

struct store;

enum namespace_mode { MODE_NONE, MODE_EXECUTE, MODE_APPLY };

/* The writer's own prepared statements. */
enum namespace_sql {
	SQL_BEGIN,
	SQL_COMMIT,
	SQL_ROLLBACK,
	SQL_SAVEPOINT, /* around a request */
	SQL_RELEASE,
	SQL_ROLLBACK_TO,
	SQL_TRANSACTION, /* a savepoint around the live transaction's writes */
	SQL_TRANSACTION_RELEASE,
	SQL_TRANSACTION_ROLLBACK_TO,
	SQL_PROBE, /* a savepoint around the rows of other transactions */
	SQL_PROBE_RELEASE,
	SQL_PROBE_ROLLBACK_TO,
	SQL_MERGE, /* a savepoint around a queued transaction */
	SQL_MERGE_RELEASE,
	SQL_MERGE_ROLLBACK_TO,
	SQL_STATEMENT, /* a savepoint around one statement: run/foreign.h */
	SQL_STATEMENT_RELEASE,
	SQL_STATEMENT_ROLLBACK_TO,
	SQL_SET_META,
	SQL_REMEMBER, /* for dedup_flush */
	SQL_FORGET,
	SQL_PAGE_COUNT,
	SQL_FREE_PAGES,
	SQL_N
};

struct retained {
	struct retained *next;
	size_t n;
	uint8_t bytes[];
};

/* A namespace's open transactions (transact.h). */
struct transactions {
	unsigned open_n;
	unsigned offload_n; /* of these, the ones with a write that is offloaded (offload.h) */
	/* Incremented when no open transaction has rows left, which invalidates the rowids reserved
	 * for them (transaction/reserve.h). */
	uint64_t age;
	struct transaction *live; /* has its writes in SQLite, on top of all others; or NULL */
	uint64_t version;	  /* counts requests and entries that changed something */
	uint64_t flushed;	  /* the version that is committed in SQLite */
	/* A transaction that has read the current version, and whose snapshot must be opened before
	 * the next change; or NULL. */
	struct transaction *put_off;
	struct locks locks;
	struct row_history history;
	uint64_t history_index;	    /* newest entry in `history`; UINT64_MAX: history is invalid */
	struct write_set write_set; /* of the current request */
};

struct namespace
{
	uint64_t id;
	struct store *store;
	bool open;
	bool was_open; /* in this process */
	struct connection connection;
	struct schema schema;
	struct capture capture;
	struct applier applier;
	struct dedup dedup;
	struct dedup unchanged; /* see run/retry.h */
	struct sequences sequences;
	struct numbering numbering;
	struct generated generated;
	struct id_ranges ranges;
	sqlite3_stmt *merge_sql[MERGE_STATEMENTS_MAX]; /* merge/tables.h; prepared when needed */
	struct statistics statistics;
	struct word_watch words;
	struct transactions transactions;
	struct online online;
	sqlite3_stmt *sql[SQL_N];
	enum namespace_mode mode;
	/* SQLite's transaction has a schema change. Until it ends, SQLite reads the whole schema
	 * again after each rollback to a savepoint; `reloads` counts those. */
	bool schema_is_new;
	unsigned reloads;
	bool in_transaction;
	bool broken;		/* an entry is half applied, or unflushed entries are lost: call
				   store_rewind() first */
	bool changed;		/* the open transaction has changes */
	uint64_t applied, term; /* newest entry that changed it, including speculative ones */
	uint64_t flushed;	/* the newest entry that is committed in SQLite */
	/* The newest entry that may have changed definitions, including speculative ones, or
	 * NAMESPACE_UNPROPOSED if that is the batch without an index yet. `defined_flushed` is its
	 * value at the last flush. */
	uint64_t defined, defined_flushed;
	uint64_t hlc_us;
	size_t speculative; /* batches, including the one not proposed yet */
	struct retained *retained, **retained_end;
	size_t retained_bytes;
	bool not_retained;	 /* some batch could not be retained */
	uint64_t rows, since_us; /* the number of unflushed rows, and the time of the oldest */
	uint64_t pages;		 /* upper bound on pages changed since the last flush */
	uint64_t used;		 /* time of last use on the store's use counter; the least recently
				    used is closed */
	/* Its file in the snapshot that is being installed has no checksums. */
	bool next_lacks_checksums;
	/* Shared. */
	struct copy_status copy;     /* only the store's thread sets `stopped` */
	uint64_t committed, durable; /* `flushed`, and the part of it that is synced */
	bool has_finding;	     /* store_take_finding() */
	bool unsaved;		     /* group.db lacks a change of `copy` or `durable` */
	bool has_file, dropped, gate;
	char suspended[DERIVED_NAME_BYTES]; /* derived_report(); only the store's thread sets it */
	uint64_t dirty_from;		    /* first unflushed entry; UINT64_MAX: none */
	uint64_t log_kept;		    /* state_keep_log(); UINT64_MAX: nobody needs the log */
	uint64_t log_kept_for_repair;	    /* the same (repair/replacement.h) */
	uint64_t flushes, synced;	    /* commits so far; commits that are durable */
	uint64_t wal_bytes, data_bytes;
	uint64_t pages_bytes; /* the size of the file once it has all that the WAL has */
	bool wal_is_empty;    /* its file was truncated by the last checkpoint */
	uint64_t out_bytes;   /* bytes of the WAL that the system was told to write (write_out.c) */
	unsigned pins;	      /* snapshots that still need its current state */
	/* Open transactions that read a snapshot, and whether new ones must wait because a
	 * checkpoint waits for the last of them to end. */
	unsigned views;
	bool calm;
	/* A new snapshot waits for the checkpoint that has set `gate`; read without the lock. */
	atomic_bool gate_awaited;
	int reset_frames; /* for the checkpointer: WAL length, in frames, from which it tries again
			     to restart the WAL */
};

void namespace_init(struct namespace *ns, struct store *s, uint64_t id);
void namespace_done(struct namespace *ns); /* its transactions have ended */
/* Writes the path of the namespace's file to ret_path. */
void namespace_path(const char *dir, uint64_t id, char *ret_path, size_t size);
bool namespace_of_name(const char *name, uint64_t *ret_id); /* false: another file */

int namespace_open(struct namespace *ns, struct err *e);
void namespace_close(struct namespace *ns); /* rolls back the open transaction */
int namespace_run(struct namespace *ns, enum namespace_sql which, struct err *e);
/* The same for statements that must not change rows. ERR_CORRUPT: one did, outside of any entry. */
int namespace_run_watched(struct namespace *ns, enum namespace_sql which, struct err *e);

int namespace_set_mode(struct namespace *ns, enum namespace_mode mode, struct err *e);
/* Turns triggers and foreign keys off, and back, for the store's own statements between
 * clients'. SQLite then prepares all statements again, unless the schema has neither. */
void namespace_suppress(struct namespace *ns, bool suppress);
/* Applies records between clients' statements. `suppress`: triggers or foreign keys would act. */
int namespace_apply(struct namespace *ns, struct slice payload, bool suppress,
		    struct applied *ret_applied, struct err *e);
/* The same for the records in `out` from byte `start` on, whose last transaction lacks its END. */
int namespace_apply_open(struct namespace *ns, struct buf *out, size_t start, bool suppress,
			 struct err *e);
/* Opens the transaction if it is not open. */
int namespace_begin(struct namespace *ns, struct err *e);
/* The first half of namespace_begin(): waits for a checkpoint or for the worker of online/online.h,
 * and keeps that worker out of the file. */
void namespace_hold_file(struct namespace *ns);

/* For the worker, which writes to the file on a connection of its own (turn.h). */
void namespace_pass_gate(struct namespace *ns); /* waits for a checkpoint that needs the file */
void namespace_watch_wal(struct namespace *ns, struct connection *c);
/* Commits its transaction, or rolls it back if `code` is an error. Returns `code` or a new error.
 */
int namespace_end_beside(struct namespace *ns, struct connection *c, int code, struct err *e);

/* Call this when the schema has changed, or a schema change was rolled back. */
void namespace_schema_changed(struct namespace *ns);
/* The same with a cheaper reload, when only `change` (enum listing_change) has happened. */
void namespace_schema_changed_by(struct namespace *ns, unsigned change);

/* Rolls back to a savepoint and releases it. `schema_changed`: this undoes a schema change. */
int namespace_undo(struct namespace *ns, enum namespace_sql rollback, enum namespace_sql release,
		   bool schema_changed, struct err *e);

/* Whether statements are being compiled again and again, or snapshots wait for a checkpoint that
 * waits for the writer, and a flush would end that. */
bool namespace_wants_flush(const struct namespace *ns);
int namespace_flush(struct namespace *ns, struct err *e);
/* Rolls back the open transaction and forgets everything read from it. */
void namespace_rollback(struct namespace *ns);

/* Marks the live transaction as parked, because SQLite has rolled back everything, or will. */
void namespace_lose_live(struct namespace *ns);
/* Retains a copy of an executed payload. */
void namespace_retain(struct namespace *ns, struct slice payload);
/* Restores the transaction's content after SQLite has rolled it back, including `batch`, the
 * payload that is being written, if it has transactions already. */
int namespace_replay(struct namespace *ns, struct slice batch, struct err *e);

/* Whether a new snapshot has to wait for a checkpoint. An `urgent` one waits only while the WAL is
 * being restarted. Any thread. */
bool namespace_view_must_wait(struct namespace *ns, bool urgent);
/* Asks for a snapshot for a transaction. true: namespace_view_ends() must follow. false: try again
 * later, because a checkpoint needs a moment without snapshots. */
bool namespace_view_begins(struct namespace *ns);
/* The same for a snapshot that cannot be refused: it waits as long as a write would. Call it only
 * while SQLite's transaction is not open. */
void namespace_view_begins_soon(struct namespace *ns);
/* The same without waiting, for any thread. */
void namespace_view_begins_now(struct namespace *ns);
void namespace_view_ends(struct namespace *ns);

#endif
