/* Captures the rows that statements change, using SQLite's preupdate hook, and writes them as
 * records into the payload of the log entry.
 *
 * The hook alone is not enough. These cases need extra work:
 *   - The hook also reports changes that are undone later. The owner marks the payload at
 *     statements, savepoints and requests, and truncates it to the mark.
 *   - Generated columns shift the hook's column numbers. schema.h maps them, and generated values
 *     are sent only in the images of whole rows (row_image.h).
 *   - Rows from before ADD COLUMN … DEFAULT lack the column. An insert copied from such a row omits
 *     the column, so that the follower's default fills it too; an update compares with the default.
 *   - DROP TABLE with foreign keys deletes row by row. Only the deletes that cascade to other
 *     tables are kept (CAPTURE_CASCADES).
 *   - sqlite_sequence, sqlite_stat1 and drover's own tables are not captured: see sequence.h and
 *     the schema statements.
 *   - An incremental blob write (full-text tables use it) is reported as a delete. Such a row is
 *     read again after the statement and sent whole.
 *
 * Shadow tables of virtual tables are captured like any other table. Full-text tables write them at
 * the next savepoint or commit, so the store sets a savepoint before it ends a request, and checks
 * that no change comes later.
 *
 * The hook must be registered before any statement is prepared. Otherwise SQLite deletes all rows
 * of a table (DELETE without WHERE) without calling the hook.
 */
#ifndef DROVER_AGENT_STORE_ROWS_CAPTURE_H
#define DROVER_AGENT_STORE_ROWS_CAPTURE_H

#include "agent/store/lock/write_set.h"
#include "agent/store/rows/tally.h"
#include "agent/store/schema/schema.h"
#include "agent/store/sqlite/connection.h"
#include "common/proto/record.h"

enum capture_mode {
	CAPTURE_OFF,
	CAPTURE_ROWS,
	CAPTURE_CASCADES,
	CAPTURE_NAMES, /* only for the write set */
	CAPTURE_WATCH, /* no change is expected; any that happens is counted in `stray` */
};

#define CAPTURE_TOUCHED_MAX 64

struct capture_touched {
	struct schema_table *table;
	int64_t rowid;
	struct buf before; /* with whole rows: the image from before the first write */
};

struct capture {
	struct connection *connection;
	struct schema *schema;
	enum capture_mode mode;
	bool whole;	     /* row records get images, except those of temporary tables */
	bool optional_items; /* the log may have them (record.h) */
	/* The old values of changed rows (old_values.h) are logged until the transaction's records
	 * have `old_until` bytes, and only for the table `old_only_of` unless that is NULL.
	 * `has_old`: the current attempt has logged some. */
	uint64_t old_until;
	const char *old_only_of;
	bool has_old;
	const char *dropped; /* CASCADES: the table whose own rows are not captured */
	struct buf *out;
	size_t start;		   /* of the payload in out */
	size_t len_max;		   /* of out */
	struct large_write *large; /* takes the payload whenever it is full; or NULL */
	size_t items_at;	   /* in out: what follows the newest BEGIN */
	uint64_t namespace;
	uint64_t hlc_us; /* of the payload's first transaction */
	uint64_t batch;	 /* counts payloads, to recognise old table numbers */
	uint64_t request;
	uint64_t client;  /* the writing client; 0: unknown */
	bool locks;	  /* it makes or ends locks of tables (schema/held.h) */
	uint64_t records; /* of this payload */
	uint64_t stray;
	uint64_t deleted;   /* counts deleted rows; the owner resets it */
	uint32_t numbers_n; /* tables numbered in this payload; numbers are reused in turn */
	struct schema_table *numbered[RECORD_TABLES_MAX];
	struct schema_table *last;
	struct capture_touched touched[CAPTURE_TOUCHED_MAX]; /* to read again */
	uint32_t touched_n;
	struct buf unchecked;	     /* rows for duplicates_check() */
	struct write_set *write_set; /* also records each changed row; or NULL */
	/* For transaction/reserve.h, which raises (shifts) new rowids above those that open
	 * transactions have used. `age` is the namespace's transactions.age plus 1; rowids reserved
	 * in another age are ignored. `shifts` is the request's number if its rowids may be
	 * shifted, else 0. `shifted`: some were. */
	uint64_t age, shifts;
	bool shifted;
	void (*reserve)(struct capture *k, struct hook_row *before, struct hook_row *after);
	int64_t stored_rowid; /* of the old row in the hook, not shifted */
	/* Also called for each changed row, inside the preupdate hook; or NULL. */
	void (*observe)(void *ctx, sqlite3 *db, int op, const char *table);
	void *observe_ctx;
	bool keeps_unchanged; /* an update gets a record even if it changes nothing */
	/* Is told the old rowid of each row that is deleted or gets another one; or NULL. */
	struct word_watch *words;
	struct conform *conform;	/* notes the rows whose values need converting; or NULL */
	const struct sqlite_gate *gate; /* checks new rows (schema/gate_rows.h); or NULL */
	struct sql_effects tally;	/* of the current statement */
	const sqlite3_value *absent;	/* how SQLite reports a column that a row lacks */
	struct foreign *foreign;	/* notes the changes of foreign keys; or NULL */
	int (*foreign_note)(struct foreign *f, struct schema_table *t, struct hook_row *before,
			    struct hook_row *after, struct err *e);
	/* If not 0, the statement is interrupted after so many rows that follow a failure. That
	 * makes SQLite roll back its whole transaction, so short statements may end first. */
	uint32_t rows_until_stop;
	int failed;
	struct err err;
};

void capture_init(struct capture *k, struct connection *c, struct schema *schema);
/* Looks up `absent`. Call it after the connection is opened or reopened. */
int capture_attach(struct capture *k, struct err *e);
/* Sets or clears the hook. */
void capture_hook(struct capture *k, bool on);
/* Call this when the schema's tables have been freed. */
void capture_forget_tables(struct capture *k);

/* Call it between statements. */
void capture_set_whole(struct capture *k, bool whole);

/* Starts a payload at out->len. */
void capture_start(struct capture *k, struct buf *out, uint64_t namespace, size_t payload_max);
/* Continues a payload that begins at `start` of out, after other payloads have been written. */
void capture_go_on(struct capture *k, struct buf *out, size_t start, size_t payload_max);
/* Starts a transaction. */
void capture_begin(struct capture *k, uint64_t hlc_us, uint64_t client, uint64_t sequence);
/* Call directly after capture_begin(): records the transaction's account, unless it is empty. */
void capture_user(struct capture *k, struct slice account);
void capture_text(struct capture *k, struct slice sql);
/* A RECORD_SCHEMA, or a RECORD_ORIGIN in the form that the log may have. */
void capture_optional(struct capture *k, enum record_kind kind, struct slice content);
/* Adds items copied from another payload, with the definitions of all tables that they name. */
void capture_items(struct capture *k, struct slice items, uint64_t records);
void capture_end(struct capture *k, struct slice answer);
/* Moves the payload to `large` if it is large enough for a part, and ends it with an END record of
 * CAPTURE_PART_END_BYTES. */
#define CAPTURE_PART_END_BYTES 2
void capture_end_full_part(struct capture *k);

struct capture_mark {
	size_t len;
	uint64_t records;
	uint32_t numbers_n;
	uint32_t part;
};
struct capture_mark capture_mark(const struct capture *k);
void capture_cut(struct capture *k, struct capture_mark mark);
/* Call after each statement: sends the rows that must be read again, and checks suspended keys. */
int capture_settle(struct capture *k, struct err *e);
/* Returns an error and fills *e if capturing failed or the payload is over its limit. */
int capture_check(struct capture *k, struct err *e);

/* Reads all rows of a table by SQL and captures them, for rows that the hook does not report
 * (CREATE TABLE AS). */
int capture_table_rows(struct capture *k, const char *table, struct err *e);

#endif
