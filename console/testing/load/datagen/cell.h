/* One value of a row, in a form that all databases' types can be written from.
 *
 * Which kind of cell a column has follows from its type alone:
 *
 *   BOOL                                   CELL_BOOL     i: 0 or 1
 *   TINY_INT SMALL_INT INT BIG_INT         CELL_INT      i
 *   FLOAT DOUBLE                           CELL_REAL     r; of a FLOAT rounded to 32 bits
 *   DECIMAL                                CELL_DECIMAL  i: the value times 10^scale
 *   DATE TIME DATE_TIME DATE_TIME_NANO
 *   TIMESTAMP_TZ TIME_TZ                   CELL_TIME     i: microseconds since 1970, UTC; of a time
 *                                                        since midnight; of a date at midnight
 *   UUID                                   CELL_UUID     s: 16 bytes
 *   BLOB BYTES                             CELL_BYTES    s
 *   JSON JSONB OBJECT GEOMETRY             CELL_JSON     s: JSON without spaces; GeoJSON
 *   ARRAY SET                              CELL_LIST     list
 *   all others                             CELL_TEXT     s: UTF-8
 *
 * and CELL_NULL for a null of any type.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_CELL_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_CELL_H

#include "console/testing/load/datagen/pool.h"
#include "console/testing/load/datagen/schema.h"

enum cell_kind {
	CELL_NULL,
	CELL_BOOL,
	CELL_INT,
	CELL_REAL,
	CELL_DECIMAL,
	CELL_TIME,
	CELL_UUID,
	CELL_TEXT,
	CELL_BYTES,
	CELL_JSON,
	CELL_LIST,
};

struct cell {
	enum cell_kind kind;
	union {
		int64_t i;
		double r;
		struct slice s; /* borrowed */
		struct {
			const struct cell *p; /* borrowed */
			size_t n;
		} list;
	};
};

/* Which kind the cells of a type have that are not null. */
enum cell_kind cell_kind_of(enum data_kind kind);

/* Bytes of a text that fit into the length of its type, which counts characters. */
size_t cell_fit(const struct data_type *type, struct slice text);

/* Appends a value as text, without quotes. This is what CSV files hold and what most databases
 * accept: "true", "12.30", "2024-01-15", "2024-01-15T10:00:00.123456Z", "6ba7b810-…", base64 for
 * bytes, JSON for lists (a SET: joined by commas), nothing for a null. */
void cell_text(struct buf *b, const struct data_type *type, const struct cell *c);
/* Appends it as a JSON value, with quotes where JSON has them; "null". */
void cell_json(struct buf *b, const struct data_type *type, const struct cell *c);
/* The same as cell_text, but times as SQL has them: "2024-01-15 10:00:00.123456", which is UTC, so
 * the session's time zone must be UTC as well; and bytes as two hexadecimal digits each. */
void cell_sql(struct buf *b, const struct data_type *type, const struct cell *c);

/* Reads a value from any of these three forms, and from what databases make of them: 't' and 'f',
 * "12.3" for 12.30, a time with an offset, JSON with spaces, "{a,b}" for a list. Two things must be
 * done before: a JSON string is given without its quotes, and hexadecimal digits get "\x" in front,
 * since they could also be base64. `text` NULL (p): a null.
 *
 * What the cell points to is taken from `space`, also the bytes of `text`; all cells of a row may
 * share it, and the caller clears it after the row. ERR_INVALID: this is no value of the type. */
int cell_parse(const struct data_type *type, struct slice text, struct pool *space,
	       struct cell *ret_cell, struct err *e);

/* Whether two cells of a type are the same value. Reals may differ in their last digits, JSON in
 * spaces and the order of keys, and CHAR in spaces at the end. */
bool cell_equal(const struct data_type *type, const struct cell *a, const struct cell *b);

#endif
