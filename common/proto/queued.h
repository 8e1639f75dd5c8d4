/* The format of a transaction in a replica's queue, in which it also travels to the leader.
 *
 * A queue is a series of byte strings, one for each transaction. Each has these fields:
 *   varint  number, oldest, time_us, base_us, base_index
 *   u64     client
 *   varint  sequence, flags, privileges
 *   bytes   user, answer
 *   bytes   table_grants, only with QUEUED_TABLE_GRANTS
 *           changes, up to the end
 *
 * A change is a u8 operation, a byte string with its heading (empty: that of the previous change),
 * the row before unless it is an insert, and the row after unless it is a delete. A heading is the
 * table's name, a count and that many column names; a row has one value for each. Columns are named
 * so that the schema may change while a transaction waits. From feature level 4 on, varints follow
 * the names: schema_us, and the format of each column; then `marks`, if they are known.
 *
 * Decoding allocates nothing: slices point into the input.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_QUEUED_H
#define DROVER_COMMON_PROTO_QUEUED_H

#include "common/proto/sql.h"

enum queued_flag {
	QUEUED_FORWARDED = 1,	 /* it was sent to the leader before, and may have been executed */
	QUEUED_ANONYMOUS = 2,	 /* its user has no account */
	QUEUED_TABLE_GRANTS = 4, /* set by queued_put() */
	/* It was recovered without the id of its queue and may have been merged before, so it is
	 * listed as a conflict instead of being applied. */
	QUEUED_DOUBTFUL = 8,
};

struct queued {
	uint64_t number; /* in its queue, from 1 */
	uint64_t oldest; /* it ran on top of the queued transactions from this number on */
	uint64_t time_us;
	uint64_t base_us, base_index; /* the replicated state below those: its HLC and log index */
	uint64_t client, sequence;
	uint32_t flags;
	uint32_t privileges;	   /* that the replica knew its user to have */
	struct slice table_grants; /* likewise, as in struct sql_request */
	struct slice user;
	struct slice answer; /* as in record.h's END */
	struct slice changes;
};

void queued_put(struct buf *b, const struct queued *t);
/* false: the end, or malformed if the reader is then bad. */
bool queued_next(struct rd *r, struct queued *ret_queued);

enum row_operation { ROW_INSERT = 1, ROW_UPDATE = 2, ROW_DELETE = 3 };

enum column_mark {
	COLUMN_KEY = 1,	     /* it identifies the row */
	COLUMN_ASSIGNED = 2, /* by an update, perhaps to the same value; from feature level 5 on */
};

struct row_change {
	enum row_operation operation;
	struct slice heading, table;
	uint32_t columns_n;
	struct rd names;    /* rd_bytes() columns_n times */
	struct rd formats;  /* rd_varint() likewise: enum column_format, or 0 if there are none */
	struct slice marks; /* a byte of enum column_mark for each column; empty: unknown */
	uint64_t schema_us; /* it has the schema changes up to this one (schema_log.h) */
	struct rd before, after; /* value_get() columns_n times, where the operation has the row */
};

/* *change is zeroed at first, and then holds the previous change. Returns as queued_next(). */
bool row_change_next(struct rd *r, struct row_change *change);
const char *row_operation_name(enum row_operation operation); /* "insert" */

/* Append the change as JSON members: "table":"t","op":"update","before":{…},"after":{…}. */
void row_change_json(struct buf *b, const struct row_change *change);
/* Appends one of its rows as a JSON object. */
void row_change_json_row(struct buf *b, const struct row_change *change, struct rd row);

/* The first parameter of a REQUEST_MERGE, each with its further ones. A user is NULL for an admin,
 * who may handle all conflicts. */
enum merge_verb {
	/* Node id, node name, queue id, namespace id, the replica's wall clock, and transactions.
	 * The result is a struct merge_result (legacy_done.h). */
	MERGE_QUEUE = 1,
	MERGE_POLICY,  /* table, column, policy: as policy_set() */
	MERGE_RETRY,   /* conflict id, user, and from level 4 on any corrections (corrections.h) */
	MERGE_DISCARD, /* conflict id or 0 for all, user */
};
#define MERGE_PARAMS_MAX 7

#endif
