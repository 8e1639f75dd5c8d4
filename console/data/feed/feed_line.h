/* Parses a line of the change feed (`drover wal -o json`; see drover-change-data-capture(7)).
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_DATA_FEED_FEED_LINE_H
#define DROVER_CONSOLE_DATA_FEED_FEED_LINE_H

#include "common/err.h"
#include "common/proto/value.h"

#include <jansson.h>

enum feed_op {
	FEED_INSERT,
	FEED_UPDATE,
	FEED_DELETE,
	FEED_DDL,
	FEED_SEQUENCE, /* a table's counter in sqlite_sequence */
	FEED_START,    /* what follows is complete from seq + 1 on */
	FEED_POSITION, /* all changes up to seq have been sent */
	FEED_OTHER,    /* an entry that changes no data, or a kind that a later version adds */
};

struct feed_line {
	enum feed_op op;
	uint64_t seq;
	uint32_t group;
	const char *cluster_id; /* START; NULL: unknown */
	uint64_t incarnation;	/* START, POSITION; 0: unknown */
	/* Of a change: the numbers of its transaction and of the change in the entry, from 1. */
	uint64_t tx, n;
	uint64_t part, parts; /* of a transaction in several entries, from 1; else 0 */
	bool last;
	uint64_t time_us; /* 0: unknown */
	const char *namespace;
	uint64_t namespace_id; /* 0: unknown */
	const char *table;
	struct slice sql; /* DDL */
	/* JSON objects: the row's key, and its new values. `after` has only the columns that were
	 * written, even if the line has whole rows, and is JSON's null or NULL if there is none. */
	const json_t *key, *after;
	json_t *document; /* owns everything above */
};

/* ERR_INVALID: the text says what is wrong with the line. */
int feed_line_parse(struct slice text, struct feed_line *ret_line, struct err *e);
void feed_line_done(struct feed_line *l);

/* Reads a column's value. Bytes written in hex are appended to *scratch; the value then points
 * there and is valid until *scratch changes. ERR_INVALID */
int feed_value(const json_t *json, struct buf *scratch, struct value *ret_value, struct err *e);
/* The same for a string of hex digits. */
int feed_hex(const json_t *json, struct buf *scratch, struct slice *ret_bytes, struct err *e);

#endif
