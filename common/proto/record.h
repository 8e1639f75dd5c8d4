/* The content of a log entry of kind DATA (drover-formats(7), "Entries").
 *
 * A payload starts with a byte for its format:
 *   1 BATCH  transactions of one namespace, as row records
 *   2 MARK   nothing to apply; asks every node for a digest at this index, unless its varint has
 *            the bit RECORD_MARK_OPTIONS (agent/executor/executor_options.h)
 *   3 PART   a BATCH with a piece of one transaction, from feature level 3 on
 * Unknown formats are an error, never skipped.
 *
 * BATCH: varint namespace id, varint HLC time (µs) of the first transaction, then items up to the
 * end of the payload. An item is a byte, whose low four bits are its kind and whose high bits are
 * flags, and then:
 *   TABLE     u8 number; its definition as byte string (below). From here on
 *             the number means this table; a number may be reassigned.
 *   BEGIN     varint HLC time less the batch's; u64 client (0: none); varint sequence
 *   INSERT    varint table; key; [with flag SOME: the mask]; values
 *   UPDATE    varint table; old key; [flag MOVED: new rowid]; mask; values
 *   DELETE    varint table; key
 *   TEXT      byte string: one SQL statement (DDL, and the few settings that
 *             are replicated as text)
 *   SEQUENCE  byte string: table; u8 1 and a value: its row in sqlite_sequence, or 0: none
 *   END       the answer for a retry (below)
 * INSERT to SEQUENCE are between BEGIN and END, in the order of execution.
 *
 * From feature level 5, a first byte of RECORD_OPTIONAL or more begins an optional item, and is
 * followed by one byte string. A reader skips those that it does not know, so a kind that a node
 * must act on needs a feature level of its own.
 *   USER      the account that made the transaction; directly after BEGIN
 *   OLD       a mask, and the values that these columns had; directly before an UPDATE or DELETE
 *   ORIGIN    the statement in MySQL's dialect (origin.h)
 *   SCHEMA    what the transaction's statements have done to the tables (table_event.h)
 *   RANGE     a u64 key for a table, and the u64 ceiling of its AUTO_INCREMENT numbers, or 0 for
 *             none (agent/store/transaction/ranges.h)
 * record_next() returns the first two as fields of their BEGIN or row. Feature level 4 has the
 * account and the origin in another form (record_legacy.h).
 *
 * PART: varint namespace id and HLC time; varint number of this part, from 0; varint number of
 * parts; varint index of the entry with part 0 (in that part: 0); a byte string with the names of
 * the tables that later parts change, each a byte string; then items as in a BATCH. Each part has
 * the transaction's BEGIN and an END of its own; only the last END counts. The parts are
 * consecutive entries, or they have no effect (agent/wal/decided.h).
 *
 * A definition: table name; varint number of columns, each a name; varint number of key columns. 0:
 * rows are named by rowid, and the name under which SQL reaches the rowid follows; else the key
 * columns' numbers, each a varint. Generated columns and the column that is another name of the
 * rowid are not among the columns.
 *
 * A key is a zigzag varint (rowid), or the key columns' values; an INSERT into a table without
 * rowid has none, since its values hold it. A mask has a bit for each column, low bit first, which
 * says whether its value follows; an INSERT leaves out columns that take their default.
 *
 * Whole rows, from feature level 3 on: a TABLE with the flag WHOLE continues with a varint number
 * of stored generated columns, each a name. A whole row is the values of the definition's columns,
 * then of these. Each row record of such a table has an image right after the table's number:
 *   INSERT    the generated columns' values; with flag SOME the whole row
 *   UPDATE    the whole old row, then the generated columns' new values
 *   DELETE    the whole old row
 * The rest of the record does not depend on the image, so only change feeds read it.
 *
 * An answer is a byte, 0: none; 1: varint number of results and their bytes as in an SQL answer
 * (common/proto/sql.h); 2: the results were too large to keep: zigzag varints changes and last
 * rowid, and a retry gets one DONE result with these. With -1 changes, the transaction was
 * written offline and not applied, and the second number is its conflict's id.
 *
 * The store writes records; the store (apply) and every program that shows the log read them.
 * Decoding allocates nothing; slices point into the payload.
 */
#ifndef DROVER_COMMON_PROTO_RECORD_H
#define DROVER_COMMON_PROTO_RECORD_H

#include "common/proto/value.h"

#define RECORD_FORM_BATCH 1
#define RECORD_FORM_BARRIER 2
#define RECORD_FORM_PART 3

#define RECORD_TABLES_MAX 256 /* table numbers */
#define RECORD_USER_TABLE 255
#define RECORD_RANGE_KEY_MIN (1ull << 62)
#define RECORD_COLUMNS_MAX 32767 /* SQLite's own ceiling */
#define RECORD_MASK_BYTES(columns_n) (((size_t)(columns_n) + 7) / 8)

enum record_kind {
	RECORD_TABLE = 1,
	RECORD_BEGIN = 2,
	RECORD_INSERT = 3,
	RECORD_UPDATE = 4,
	RECORD_DELETE = 5,
	RECORD_TEXT = 6,
	RECORD_SEQUENCE = 7,
	RECORD_END = 8,
	RECORD_OPTIONAL = 0x80,
	RECORD_USER = RECORD_OPTIONAL,
	RECORD_OLD = 0x81,
	RECORD_ORIGIN = 0x82,
	RECORD_SCHEMA = 0x83,
	RECORD_RANGE = 0x84,
};
#define RECORD_SOME 0x10  /* INSERT: a mask follows */
#define RECORD_MOVED 0x10 /* UPDATE: the row gets a new rowid */
#define RECORD_WHOLE 0x10 /* TABLE: its row records have images */

#define RECORD_MARK_OPTIONS (1ull << 63)

enum record_answer { RECORD_ANSWER_NONE = 0, RECORD_ANSWER_RESULTS = 1, RECORD_ANSWER_SUMS = 2 };

/* Reading. */

struct record_part {
	uint32_t number, count; /* count 0: the batch is not a part */
	uint64_t first;
	struct slice later;
};

struct record_head {
	uint8_t form; /* a PART is reported as BATCH */
	struct record_part part;
	struct slice items; /* BATCH */
	uint64_t namespace; /* BATCH */
	uint64_t hlc_us;    /* BATCH */
	uint64_t mark;	    /* MARK: a number chosen by the requester */
};
/* Decodes only format and head; cheap. false: unknown format or malformed. */
bool record_head_decode(struct slice payload, struct record_head *ret_head);

/* Whether the transaction goes on in the next entry. */
static inline bool record_continues(const struct record_head *h)
{
	return h->part.number + 1 < h->part.count;
}

struct record_table {
	struct slice definition; /* the whole definition: equal bytes mean the same table */
	struct slice name;
	struct slice rowid_name; /* n 0: a table without rowid */
	uint32_t columns_n;
	uint32_t keys_n;
	struct rd columns; /* rd_bytes() columns_n times: the names */
	struct rd keys;	   /* rd_varint() keys_n times: column numbers */
	/* Only from record_next(): */
	bool whole;
	uint32_t generated_n;
	struct rd generated; /* rd_bytes() generated_n times: the names */
};
bool record_table_decode(struct slice definition, struct record_table *ret_table);
/* Name of a column of the whole row; empty if there is none. Slow: for display only. */
struct slice record_table_column(const struct record_table *t, uint32_t column);

struct record {
	enum record_kind kind;
	uint32_t table_number;		  /* TABLE, INSERT, UPDATE, DELETE */
	const struct record_table *table; /* the same; lives in the iterator */
	int64_t rowid;			  /* rows of tables with rowid: the (old) key */
	int64_t new_rowid;		  /* UPDATE: equal to rowid unless it moved */
	struct slice mask;  /* INSERT with some columns, UPDATE; p NULL: all columns */
	uint32_t values_n;  /* INSERT, UPDATE: how many columns' values follow */
	struct slice image; /* rows of a table that is `whole` */
	struct slice old;   /* UPDATE, DELETE: the content of its OLD; p NULL: it has none */
	uint64_t hlc_us, client, sequence; /* BEGIN */
	struct slice user;		   /* BEGIN; empty: not recorded */
	struct slice text;		   /* TEXT and optional items; SEQUENCE: the table's name */
	bool present;			   /* SEQUENCE */
	struct value value;		   /* SEQUENCE */
	struct slice answer;  /* END: the encoded answer, its first byte an enum record_answer */
	const uint8_t *start; /* for record_item() */
};

/* One value of the current record: first the old key's (UPDATE and DELETE in tables without rowid),
 * then the columns'. */
struct record_value {
	bool key;
	uint32_t column;
	struct value value;
};

struct record_iter {
	struct rd rd;
	struct record_head head;
	bool inside; /* between BEGIN and END */
	const struct record_table *table;
	struct rd keys;
	uint32_t keys_left, values_left, column;
	struct slice mask;
	uint64_t defined[RECORD_TABLES_MAX / 64]; /* one bit per number: defined */
	struct record_table tables[RECORD_TABLES_MAX];
};
/* false: not a valid BATCH. The iterator takes some 36 KiB; it borrows the payload. */
bool record_iter_init(struct record_iter *it, struct slice payload);
/* 1: *ret_record is the next record (unread values of the previous one are skipped); 0: the regular
 * end; -1: malformed. */
int record_next(struct record_iter *it, struct record *ret_record);
/* false: no more values in this record (or malformed, which the next record_next() reports). */
bool record_value_next(struct record_iter *it, struct record_value *ret_value);

/* Skips the current record's values, and returns its bytes, without any OLD. */
struct slice record_item(struct record_iter *it, const struct record *r);

static inline bool record_mask_has(const uint8_t *mask, uint32_t column)
{
	return mask[column / 8] >> (column % 8) & 1;
}

static inline void record_mask_set(uint8_t *mask, uint32_t column)
{
	mask[column / 8] |= (uint8_t)(1u << (column % 8));
}

/* Reads a record's `old`. Zero it first. false: the end, or it is malformed and `rd` has failed. */
struct record_old {
	struct rd rd;
	struct slice mask;
	uint32_t column;
};
bool record_old_next(struct record_old *old, const struct record *r,
		     struct record_value *ret_value);

static inline uint32_t record_whole_n(const struct record_table *t)
{
	return t->columns_n + t->generated_n;
}
/* Builds the rows before and after a change of a table that is `whole`, from the record and all its
 * values. Both arrays have record_whole_n() elements. Ignore `before` for an INSERT, and
 * `after` for a DELETE. */
void record_whole_rows(const struct record *r, const struct record_value *values, size_t values_n,
		       struct value *before, struct value *after);

/* A decoded END answer. false: malformed. */
struct record_results {
	enum record_answer kind;
	uint32_t results_n; /* RESULTS */
	struct slice results;
	int64_t changes, last_rowid; /* SUMS */
	int64_t conflict_id;	     /* SUMS: it was written offline and not applied; 0: it was */
};
bool record_answer_decode(struct slice answer, struct record_results *ret_results);

/* Writing. Failures are sticky, as in buf.h. */

void record_put_batch(struct buf *b, uint64_t namespace, uint64_t hlc_us);
void record_put_head(struct buf *b, const struct record_head *head); /* of a BATCH or PART */
void record_put_mark(struct buf *b, uint64_t mark);
void record_put_table(struct buf *b, uint8_t number, struct slice definition);
/* `generated`: the number and names of the stored generated columns, encoded. */
void record_put_whole_table(struct buf *b, uint8_t number, struct slice definition,
			    struct slice generated);
void record_put_begin(struct buf *b, uint64_t hlc_delta_us, uint64_t client, uint64_t sequence);
/* After a USER, a table with the number RECORD_USER_TABLE must be defined again, so that the
 * payload can be converted for earlier releases. */
void record_put_optional(struct buf *b, enum record_kind kind, struct slice content);
void record_put_range(struct buf *b, uint64_t key, int64_t ceiling);
/* Writes the head of a row record; the caller appends image, key values, mask and values. */
void record_put_row(struct buf *b, uint8_t kind_and_flags, uint8_t table_number);
void record_put_text(struct buf *b, struct slice sql);
void record_put_sequence(struct buf *b, struct slice table,
			 const struct value *value); /* NULL: none */
void record_put_end(struct buf *b, struct slice answer);

/* Writes a complete definition; rowid_name NULL: no rowid; keys are the key columns' numbers. */
void record_definition_put(struct buf *b, const char *name, const char *const *columns,
			   uint32_t columns_n, const char *rowid_name, const uint32_t *keys,
			   uint32_t keys_n);
void record_answer_results(struct buf *b, uint32_t results_n, struct slice results);
void record_answer_sums(struct buf *b, int64_t changes, int64_t last_rowid);
void record_answer_conflict(struct buf *b, int64_t conflict_id);

#endif
