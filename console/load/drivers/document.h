/* MongoDB's documents in their binary form, BSON: https://bsonspec.org/spec.html
 *
 * A row is written with its key as _id, so that the server refuses to have it twice, and under the
 * column's own name as well, so that readers find all columns. Types: numbers and bools are
 * themselves, times are dates (with milliseconds), uuids and bytes binaries, JSON and GeoJSON
 * documents, lists arrays; all else is text.
 *
 * Documents are built in a buffer, whose failure is sticky: check buf_ok once. Pure.
 */
#ifndef DROVER_CONSOLE_LOAD_DRIVERS_DOCUMENT_H
#define DROVER_CONSOLE_LOAD_DRIVERS_DOCUMENT_H

#include "console/load/drivers/parsed_row.h"

enum document_type {
	DOCUMENT_END = 0,
	DOCUMENT_DOUBLE = 1,
	DOCUMENT_TEXT = 2,
	DOCUMENT_OBJECT = 3,
	DOCUMENT_ARRAY = 4,
	DOCUMENT_BINARY = 5,
	DOCUMENT_ID = 7,
	DOCUMENT_BOOL = 8,
	DOCUMENT_DATE = 9,
	DOCUMENT_NULL = 10,
	DOCUMENT_INT32 = 16,
	DOCUMENT_INT64 = 18,
};

/* --- writing --- */

/* Begins a document, one within another (OBJECT) or an array; the result is for document_end. */
size_t document_begin(struct buf *b);
size_t document_begin_in(struct buf *b, const char *name, enum document_type type);
void document_end(struct buf *b, size_t begin);

void document_int(struct buf *b, const char *name, int32_t v);
void document_bool(struct buf *b, const char *name, bool v);
void document_text(struct buf *b, const char *name, const char *text);
void document_cell(struct buf *b, const char *name, const struct data_type *type,
		   const struct cell *c);
/* A whole row as a document. */
void document_row(struct buf *b, const struct data_table *t, const struct cell *cells);

/* --- reading --- */

struct document_item {
	enum document_type type;
	const char *name;
	int64_t i; /* INT32, INT64, BOOL, DATE */
	double r;
	uint8_t subtype; /* of BINARY */
	struct slice s;	 /* TEXT without its NUL, BINARY, ID; OBJECT and ARRAY as documents */
};

/* Takes the first item off *items; false at the end, or if the rest is damaged. Begin with
 * document_items of a document. */
bool document_next(struct slice *items, struct document_item *ret_item);
struct slice document_items(struct slice document);
/* The item with this name; false: there is none. */
bool document_find(struct slice document, const char *name, struct document_item *ret_item);

/* All columns of a row, which is all null before. */
void document_parse(struct parsed_row *row, struct slice document);

#endif
