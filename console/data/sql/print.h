/* Prints results of SQL statements.
 *
 * table: columns aligned by display width, declared types under the names if a column has one,
 *   numbers aligned right, NULL as NULL (the text "NULL" in quotes), blobs as x'…'; or, if
 *   expanded, one line for each value. Then "(2 rows)"; for a statement without rows "ok" or "ok, 3
 *   rows changed".
 * json: one line with one JSON value for each statement: rows as an array of objects, in the order
 *   of the columns (a repeated name gets _2, _3 …), a statement without rows as
 *   {"changes":3,"last_rowid":7}. Blobs are {"hex":"00ff"}; in text that is not UTF-8 the bad bytes
 *   are replaced by U+FFFD; infinities are 9e999 and -9e999.
 * tsv: a line of names, then one line for each row. NULL is \N; a backslash, tab, newline, carriage
 *   return or NUL inside a value is \\, \t, \n, \r, \0; blobs are x'…'. Nothing for statements
 *   without rows.
 */
#ifndef DROVER_CONSOLE_DATA_SQL_PRINT_H
#define DROVER_CONSOLE_DATA_SQL_PRINT_H

#include "common/err.h"
#include "common/proto/sql.h"

#include <stdio.h>

enum print_form { PRINT_TABLE, PRINT_JSON, PRINT_TSV };

struct print_options {
	FILE *out;
	enum print_form form;
	bool expanded; /* table: one line for each value */
	bool color;
	bool timing; /* table: also shows `us`, in the line below */
	uint64_t us;
};

/* ERR_PROTOCOL: the result does not decode; the part before the error may have been printed. */
int print_result(const struct print_options *o, const struct sql_result *r, struct err *e);

/* The state between the parts of a streamed result; all zero before the first. A table's columns
 * only grow wider in later parts. If the last part never comes, a JSON array stays open. */
struct print_parts {
	uint64_t rows_n;
	size_t *widths;
};
int print_part(const struct print_options *o, const struct sql_result *r, struct print_parts *parts,
	       bool last, struct err *e);
void print_parts_done(struct print_parts *parts);

/* Print one value as JSON, or as in the table; `wal` uses both. */
void print_json_value(FILE *f, const struct value *v);
void print_json_text(FILE *f, struct slice s);
void print_cell(struct buf *b, const struct value *v);

#endif
