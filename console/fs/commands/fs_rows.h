/* Prints results of `drover fs` row by row: as a table, as TSV, or as a JSON array that is written
 * as it grows, so that a directory of a million files needs no million objects.
 *
 * Each row is a JSON object; a column shows the value of its key. Only in the table, a key that
 * ends with "bytes" is shown as 1.5K, a time in microseconds (_us) as a date, and what is missing
 * as "-".
 *
 * Threads: one. */
#ifndef DROVER_CONSOLE_FS_COMMANDS_FS_ROWS_H
#define DROVER_CONSOLE_FS_COMMANDS_FS_ROWS_H

#include "common/buf.h"
#include "console/cli/command.h"

struct fs_rows {
	const struct cli *cli;
	const struct column *columns;
	size_t columns_n;
	struct output_table *table; /* NULL: JSON */
	size_t n;
};

void fs_rows_begin(struct fs_rows *r, const struct cli *cli, const struct column *columns,
		   size_t columns_n);
void fs_rows_add(struct fs_rows *r, json_t *take_row);
/* Finishes the output. Without rows, nothing is printed for a table or after a failure. */
void fs_rows_end(struct fs_rows *r, bool failed);

/* Appends a value as the table shows it, or as TSV has it. */
void fs_row_put(struct buf *b, const json_t *row, const char *key, bool tsv);
/* Sets row[key] to a string that may have any bytes, such as a file name. If it is not UTF-8, its
 * bytes are also stored in hex, under the key with the suffix "_hex". */
void fs_row_name(json_t *row, const char *key, struct slice name);
/* "1.5K", as ls -h; "0" */
void fs_size_text(uint64_t bytes, char *ret_text, size_t size);

#endif
