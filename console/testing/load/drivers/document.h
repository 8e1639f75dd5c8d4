/* Rows as MongoDB's documents, written and read with libbson.
 *
 * A row is written with its key as _id, so that the server refuses to have it twice, and under the
 * column's own name as well, so that readers find all columns. Types: numbers and bools are
 * themselves, decimals Decimal128, dates and timestamps dates (with milliseconds), uuids and bytes
 * binaries, JSON and GeoJSON documents, lists arrays; all else is text. Decimals and dates are also
 * read from text, which is how releases up to 0.2.0 wrote them.
 *
 * Needs mongo_library_load(). libbson aborts if memory runs out.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_DOCUMENT_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_DOCUMENT_H

#include "console/testing/load/drivers/mongodb_client.h"
#include "console/testing/load/drivers/parsed_row.h"

/* Each of these appends to an initialised document. */
void document_int(struct mongo_document *d, const char *name, int32_t v);
void document_bool(struct mongo_document *d, const char *name, bool v);
void document_text(struct mongo_document *d, const char *name, const char *text);
void document_cell(struct mongo_document *d, const char *name, const struct data_type *type,
		   const struct cell *c);
/* Appends _id. A decimal or a date stays text there, so that the rows that releases up to 0.2.0
 * wrote are found and not written a second time. */
void document_id(struct mongo_document *d, const struct data_type *type, const struct cell *key);
void document_row(struct mongo_document *d, const struct data_table *t, const struct cell *cells);

/* The next value of a type in enum mongo_type; false at the end, or if the rest is damaged. */
bool document_next(struct mongo_iter *it, struct mongo_value *ret_value);
/* The value with this name; false: there is none. */
bool document_find(struct slice document, const char *name, struct mongo_value *ret_value);
/* An INT32, INT64, DOUBLE or BOOL as an integer; otherwise 0. */
int64_t document_number(const struct mongo_value *v);

/* All columns of a row, which is all null before. */
void document_parse(struct parsed_row *row, struct slice document);

#endif
