/* Tables as files in a directory: what CSV and JSONL share.
 *
 *	users.csv      the whole table
 *	users-2.csv    what worker 2 has written of it: a complete file too, with its own header
 *
 * A worker writes its own part, users-1.csv. If that turns out to hold the whole table, it
 * becomes users.csv at the end, so programs that wait for users.csv never see half of it. A
 * source without a worker's number (0) writes users.csv itself. Reading takes all files of a
 * table together.
 *
 * A batch is written as a whole, or taken back when the disk is full. After a crash the file
 * may end within a line: the next writer finds the last complete row, cuts off the beginning of
 * the row after it, and continues. Any other unterminated line is left alone, and is an error.
 * This relies on a worker's rows being written in the order of their numbers. finish() waits
 * until everything is on the disk.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_FILES_FILES_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_FILES_FILES_H

#include "console/testing/load/drivers/json_row.h"
#include "console/testing/load/drivers/parsed_row.h"
#include "console/testing/load/drivers/source.h"

/* What get_head learns of a file for get. */
struct files_shape {
	char separator;
	uint32_t fields_n;
	int32_t *columns; /* in which column each field of a line belongs; -1: none */
};

struct files_format {
	const char *text;      /* "CSV" */
	const char *extension; /* ".csv" */
	bool quotes;	       /* a newline within "quotes" does not end a line */

	/* Appends a file's first line; NULL: there is none. */
	void (*put_head)(struct buf *b, const struct data_table *t);
	void (*put)(struct buf *b, const struct json_row *names, const struct cell *cells);

	int (*get_head)(struct files_shape *s, const struct data_table *t, struct slice line,
			struct err *e);
	/* *row is all null before. */
	int (*get)(struct files_shape *s, struct parsed_row *row, struct slice line, struct err *e);
};

/* The functions of a source_kind; open needs to be given the format. */
int files_open(struct source **ret_source, const struct source_kind *kind,
	       const struct files_format *format, const struct connect_options *o, struct err *e);
int files_check(const struct data_table *t, uint32_t batch, struct err *e);
void files_close(struct source *s);
void files_version(struct source *s, char *ret_text, size_t size);
int files_look(struct source *s, const struct data_table *t, struct source_found *ret_found,
	       struct err *e);
int files_create(struct source *s, const struct data_table *t, struct err *e);
int files_drop(struct source *s, const struct data_table *t, struct err *e);
int files_write(struct source *s, const struct source_batch *b, uint64_t *bytes, struct err *e);
int files_finish(struct source *s, const struct data_table *t, struct err *e);
int files_scan(struct source *s, const struct data_table *t,
	       int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e);

#endif
