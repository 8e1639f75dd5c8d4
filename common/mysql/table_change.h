/* What a schema change has done to the names and values of one table. Rows that were written
 * offline before it are changed in the same way (agent/store/merge/schema_log.h).
 *
 * The encoding is a u8 with the flags 1 (`renumbers`) and 2, the byte string `new_name`, with flag
 * 2 the byte string `generated`, and then the fields of each column that has changed, as byte
 * strings and varints. All columns change at once, so they may swap names.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_TABLE_CHANGE_H
#define DROVER_COMMON_MYSQL_TABLE_CHANGE_H

#include "common/mysql/type.h"
#include "common/proto/wire.h"

/* The format of a column's stored values. In columns of the same format, a value means the same,
 * though it may not fit. These numbers are stored. */
enum column_format {
	FORMAT_UNKNOWN,		      /* matches every format */
	FORMAT_DROPPED,		      /* of a queued value whose column is gone */
	FORMAT_SQLITE,		      /* plus enum affinity */
	FORMAT_MYSQL = 16,	      /* and above: column_format_of() */
	FORMAT_UNCONVERTED = 1 << 30, /* flag: converting a queued value has failed */
};

uint32_t column_format_of(struct my_type type);

static inline bool column_formats_match(uint32_t a, uint32_t b)
{
	return a == b || a == FORMAT_UNKNOWN || b == FORMAT_UNKNOWN;
}

struct column_change {
	struct slice from, to; /* old name (empty: added) and new name (empty: dropped) */
	uint32_t from_format, to_format;
	/* A query that computes the new value from the old one in ?1. It may carry time zone rules
	 * (zone_notes.h). Empty: the value is unchanged. */
	struct slice query;
	struct slice inputs; /* if set, the new columns that are its parameters, as byte strings */
};

struct table_change {
	bool renumbers;	       /* rows may have other rowids */
	struct slice new_name; /* empty: not renamed. A rename has no other changes. */
	/* From feature level 5: the generated columns that become ordinary ones, each encoded like
	 * an added column, but with the names from before the change. Their queries compute the
	 * values that they keep. An input that is not needed has an empty name. */
	struct slice generated;
	struct rd columns;
};

/* Writes all but the columns. Append those after it. */
void table_change_begin(struct buf *b, const struct table_change *t);
void column_change_put(struct buf *b, const struct column_change *c);

/* The results point into the input. */
struct table_change table_change_of(struct slice encoded);
bool column_change_next(struct rd *columns, struct column_change *ret_column);

#endif
