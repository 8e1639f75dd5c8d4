/* Runs one request's statements on a connection and encodes their results. The leader's writer and
 * the readers share this code.
 *
 * With a namespace (the writer), statements that change something run under the savepoint
 * "drover_request", which is opened before the first of them; the caller keeps or undoes it
 * (execute.h). Without one (a reader), such a statement ends the run with `writes` set.
 *
 * In a step of a transaction over several requests, savepoints belong to the transaction
 * (transact.h), and BEGIN is not allowed.
 *
 * A request is atomic, so BEGIN and COMMIT in it have little effect. Each BEGIN needs its COMMIT in
 * the same request, ROLLBACK undoes what was done since BEGIN, and savepoints work but must be
 * closed too.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_RUN_RUN_H
#define DROVER_AGENT_STORE_RUN_RUN_H

#include "agent/store/base/options.h"
#include "agent/store/base/request.h"
#include "agent/store/namespace/namespace.h"
#include "agent/store/run/savepoints.h"

struct run {
	struct connection *c;
	struct namespace *ns;		 /* NULL: a reader */
	struct transaction *transaction; /* of a step on the writer; or NULL */
	struct online_run *online;	 /* online/request.h; or NULL */
	struct foreign *foreign;	 /* foreign.h; or NULL */
	struct regenerate *regenerate;	 /* transaction/regenerate.h; or NULL */
	struct store_request *r;
	struct sql_descriptor descriptor; /* of the current statement */
	struct rd params;		  /* likewise */
	uint64_t rows_max;
	bool writes; /* a reader met a statement that writes; nothing was done */
	bool began;  /* the savepoint is open */
	/* The savepoint was opened for the request's own changes, not only to try other
	 * transactions' rows (transaction/probe.h). */
	bool modifies;
	/* Between BEGIN and COMMIT; that block was opened by SAVEPOINT instead of BEGIN. */
	bool block, implicit;
	uint32_t statements;  /* so far */
	bool schema_changed;  /* this request has changed the schema */
	bool defines;	      /* it changes definitions, or commits such a change */
	bool clear_cache;     /* the schema has changed since the last statement */
	bool raised_counters; /* transaction/ranges.h */
	/* An online change reads rows in a way that its script does not show. */
	bool reads_rows;
	bool deferred;	   /* PRAGMA defer_foreign_keys */
	bool step;	   /* of a transaction over several requests (transact.h) */
	bool each_row;	   /* the statement belongs to a script: each_row.h */
	bool needs_all;	   /* transaction/partial.h */
	bool refused;	   /* a write has failed with ERR_SQL, and its locks stay (claims.h) */
	bool files;	   /* it has file operations, whose reads are not in its write set */
	bool merges;	   /* it is a request of merge/merge.h, */
	struct buf merged; /* … and has ended these transactions before its last one */
	bool controlled; /* a step set a savepoint or rolled back to one; it may do nothing else */
	struct capture_mark cut; /* where ROLLBACK TO in a step cuts the records; len 0: none */
	struct capture_mark start, block_mark;
	struct savepoints savepoints;
	/* How many rows TRUNCATE has removed. 0 for a large table, which it empties without reading
	 * it. */
	uint64_t truncated_rows;
	int64_t changes, last_rowid; /* sums */
	int64_t changed, inserted;   /* by the last writing statement: rows, and its last rowid */
	struct sql_effects effects;  /* the current statement's counts and rowids */
	int64_t examined;	     /* by the current statement (measure.h) */
	int refusal;		     /* SQLite's extended code, if that statement has failed */
	char inserts[128];	     /* in a branch: the table of the last statement that inserts */
	struct slice last_text;	     /* the statement just run, if it is cached */
	struct statement *last;
	/* With `may_prefetch`, a write among the request's first few statements fails instead of
	 * waiting for the disk, and then sets `prefetching` (sqlite/prefetch.h). */
	bool may_prefetch, prefetching;
};

typedef int run_step(struct run *run, struct statement *st, struct err *e);

/* The calls to the layers above, which agent/store/hooks.c fills in. dispatch() runs a statement of
 * any kind. The others are the functions of the same name. */
extern const struct run_hooks {
	int (*dispatch)(struct run *run, const struct sql_statement *q, struct err *e);
	int (*claims_run)(struct run *run, struct statement *st, struct rd params,
			  run_step *execute, struct err *e);
	int (*claims_define)(struct run *run, struct slice sql,
			     const struct statement_tables *tables, struct err *e);
	int (*partial_refuse)(struct run *run, struct err *e);
	int (*reserve_settle)(struct run *run, struct err *e);
	int (*branch_admit)(struct run *run, const struct statement *st, struct err *e);
	int (*keys_skip)(struct run *run, struct err *e);
	int (*ranges_before_define)(struct run *run, struct err *e);
	void (*generated_skip)(struct namespace *ns, const char *table, int64_t counter);
	run_step *ranges_skip, *reserve_numbers, *reserve_insert, *transact_control, *online_query;
} run_hooks;

/* Fills r's results, or r->status, err, statement and offset. Returns r->status. */
int run_request(struct run *run);
void run_done(struct run *run);
/* For dispatch(): these run a statement of their kind, and add the result of one without rows. */
int run_sqlite(struct run *run, const struct sql_statement *q, struct err *e);
int run_definition(struct run *run, const struct sql_statement *q, struct err *e);
void run_put_done(struct run *run, int64_t changes, int64_t last_rowid);

/* Opens the transaction and the savepoint. Call it before the request's first change. */
int run_write_ready(struct run *run, struct err *e);
/* The same for changes that the caller undoes itself. */
int run_open_savepoint(struct run *run, struct err *e);
/* Runs a statement of any kind with q's parameters, under the time limit that is running. */
int run_prepared(struct run *run, struct statement *st, const struct sql_statement *q,
		 struct err *e);
/* Steps a statement to its end, with rows captured (mode) or not. */
int run_step_all(struct run *run, sqlite3_stmt *stmt, enum capture_mode mode, struct err *e);
/* Runs a writing statement with its rows captured; sets changed and inserted. */
int run_write_step(struct run *run, struct statement *st, struct err *e);
/* write_set_relates() for the request's changes. */
bool run_relates(const struct run *run);
/* Makes full-text tables write out what they hold in memory. */
int run_flush_virtual(struct run *run, struct err *e);
/* Forgets the cached table information, since `sql` has changed definitions. Cached statements are
 * dropped if none is in use. */
void run_schema_changed(struct run *run, struct slice sql);

/* BEGIN, COMMIT, ROLLBACK, SAVEPOINT, RELEASE, ROLLBACK TO. */
int run_control(struct run *run, struct statement *st, struct err *e);
/* CREATE, ALTER, DROP, ANALYZE, REINDEX. */
int run_schema(struct run *run, struct statement *st, struct err *e);
/* For a write that touches no table. DROP TABLE IF EXISTS of a per-user table is one, and must fail
 * like DROP TABLE, for agent/request/per_user/route.h to carry it out. CREATE … IF NOT EXISTS is
 * one too, and fails if the name belongs to a table of another owner. */
int run_check_idle(struct run *run, const struct statement *st, struct err *e);

#endif
