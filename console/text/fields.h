/* Formats rows that are JSON objects, for commands, the console's lists, and files.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_TEXT_FIELDS_H
#define DROVER_CONSOLE_TEXT_FIELDS_H

#include "common/buf.h"
#include "console/text/output.h"

enum field_kind {
	FIELD_VALUE, /* as SQL shows it, NULL included */
	FIELD_TEXT,
	FIELD_NODE,
	FIELD_TIME, /* From here on they are aligned right. */
	FIELD_COUNT,
	FIELD_MS,
	FIELD_BYTES
};
/* A list of fields ends with key NULL. */
struct field {
	const char *key, *title;
	enum field_kind kind;
	int rank; /* in a narrow console, the highest rank is hidden first; 0: never */
};

/* Appends the field for people. Counts and bytes of a row with "exact":0 begin with ~. */
void field_put(struct buf *b, const struct field *f, const json_t *row);
/* "160 ms", "2.5 s", "3m05s"; "12.3 MB" */
void field_put_ms(struct buf *b, double ms);
void field_put_bytes(struct buf *b, double bytes);

/* Prints a table, or TSV with plain numbers. fields NULL: the keys of the first row. */
void fields_print(FILE *f, const struct field *fields, const json_t *rows, enum output form,
		  bool color);

/* Prints a document's "summary" after its rows; with TSV, on stderr. */
void fields_print_summary(const json_t *document, enum output form);

#endif
