/* Reads a file line by line in bounded memory, and tells where each line is. For data files: lines
 * are long, and in CSV files a line goes on after a newline that is within quotes.
 *
 * A UTF-8 byte order mark is skipped, also a \r before the end of a line.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_FILES_LINE_READER_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_FILES_LINE_READER_H

#include "common/buf.h"
#include "common/err.h"

#define LINE_BYTES_MAX (256u << 20)

struct line_reader {
	int fd;		  /* borrowed; read from `offset` on, without moving its position */
	const char *name; /* for messages; borrowed */
	bool quotes;

	/* Of the newest line. */
	uint64_t number; /* from 1; newlines within quotes do not count */
	uint64_t begin;	 /* its first byte's position in the file */
	uint64_t end;	 /* the byte after it and its newline */
	bool complete;	 /* it has a newline */

	struct buf buf; /* private from here on */
	uint64_t buf_at;
	size_t line_at, scanned;
	bool in_quotes, at_end;
};

void line_reader_init(struct line_reader *r, int fd, const char *name, bool quotes);
void line_reader_done(struct line_reader *r);

/* 1: *ret_line is the next line, valid until the next call; 0: there is none. ERR_IO; ERR_LIMIT: no
 * end within LINE_BYTES_MAX; ERR_UNSUPPORTED: the text is UTF-16. */
int line_reader_next(struct line_reader *r, struct slice *ret_line, struct err *e);

#endif
