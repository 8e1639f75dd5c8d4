/* Applies row records to SQLite. Followers do this with log entries; the leader does it when SQLite
 * has rolled back more than one request.
 *
 * Records are applied in the order of execution, with a prepared statement for each (table,
 * operation, set of columns). Consecutive inserts into one table share a statement, since starting
 * one costs as much as a row. Triggers, foreign keys and CHECKs are off meanwhile
 * (applier_set_rules), because the records include their effects. If a row is not where the record
 * expects it, this node's data differs from the log: that is ERR_CORRUPT and never ignored.
 *
 * Statements are cached by the table definition in the payload, so a statement is never reused
 * after the schema has changed.
 */
#ifndef DROVER_AGENT_STORE_ROWS_APPLY_H
#define DROVER_AGENT_STORE_ROWS_APPLY_H

#include "agent/store/rows/dedup.h"
#include "agent/store/rows/suppress.h"
#include "common/proto/record.h"

struct apply_table;

/* Called before each record, with the number of those before it. An error ends the run. */
typedef int applier_reached(void *ctx, uint64_t records, struct err *e);

struct applier {
	struct connection *connection;
	struct suppression suppress;
	uint32_t statements_max, statements_n;
	struct apply_table **slots;
	uint32_t tables_n;
	struct apply_table *numbered[RECORD_TABLES_MAX];
	sqlite3_stmt *sequence_delete, *sequence_insert, *sequence_grow;
	bool grows; /* a SEQUENCE record only raises the stored value; the owner sets this for
		       records that are older than other writers' changes */
	/* The records are committed, so derived data that refuses them is suspended
	 * (derived/derived.h). The connection must be able to roll back to a savepoint. */
	bool forces;
	/* Set by the owner for one run. */
	uint64_t before; /* records in earlier payloads, which `skip` and reached() count too */
	uint64_t skip;	 /* number of records to skip */
	/* Row records of these tables are skipped too; a mask of table_bit(). */
	uint64_t skip_tables;
	applier_reached *reached;
	void *reached_ctx;
	/* Called before each schema statement; or NULL. */
	int (*before_text)(void *ctx, struct slice text, struct err *e);
	void *before_text_ctx;
	/* Is told the old rowid of each row that is deleted or gets another one; or NULL. */
	struct word_watch *words;
	/* Is told which features of SQLite the schema statements need (schema/gate.h); or NULL. */
	const struct sqlite_gate *gate;
	uint64_t deleted; /* counts deleted rows; the owner resets it */
	bool cold;	  /* the last entry needed pages from the disk */
	uint64_t hlc_us;  /* of the current transaction */
	struct record_iter iter;
	/* What the last payload's schema statements have changed. `defines` is set only if one of
	 * them concerns more than a session's temporary table. */
	unsigned schema_changed; /* enum listing_change */
	bool defines;
};

/* Switches triggers, foreign keys, CHECKs and the protection of shadow tables on or off. They must
 * be off while committed entries are applied. */
int applier_set_rules(struct connection *c, bool on, struct err *e);

int applier_init(struct applier *a, struct connection *c, uint32_t statements_max, struct err *e);
/* Finalizes all statements. Call it before the connection is closed. */
void applier_forget(struct applier *a);
void applier_done(struct applier *a);
/* Compiles its statements again, as suppress_prepare() describes. */
int applier_prepare_suppress(struct applier *a, struct err *e);

struct applied {
	uint64_t rows;
	uint64_t hlc_us; /* the latest */
};

/* Applies a BATCH, or the first transactions of one. `dedup` records each client's write; pass NULL
 * if these are recorded already. */
int applier_run(struct applier *a, struct slice payload, uint64_t index, struct dedup *dedup,
		struct applied *ret_applied, struct err *e);
/* The same for entries that follow each other. While their rows have to be read from the disk, it
 * asks for all pages of an entry at once (sqlite/prefetch.h). */
int applier_run_prefetching(struct applier *a, struct slice payload, uint64_t index,
			    struct dedup *dedup, struct applied *ret_applied, struct err *e);

#endif
