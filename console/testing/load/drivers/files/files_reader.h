/* Reads one file of a table: its header, then line by line. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_FILES_FILES_READER_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_FILES_FILES_READER_H

#include "console/testing/load/drivers/files/files.h"
#include "console/testing/load/drivers/files/line_reader.h"

struct files_reader {
	const struct files_format *format;
	struct line_reader lines;
	struct files_shape shape;
	struct parsed_row row; /* the cells of files_reader_parse */
};

/* `fd` and `name` are borrowed. */
int files_reader_open(struct files_reader *r, const struct files_format *format,
		      const struct data_table *t, int fd, const char *name, struct err *e);
void files_reader_done(struct files_reader *r);

/* 1: *ret_line holds a row; 0: there are no more. Empty lines are no rows. */
int files_reader_next(struct files_reader *r, struct slice *ret_line, struct err *e);
/* Makes cells of a line, in r->row. */
int files_reader_parse(struct files_reader *r, struct slice line, struct err *e);

#endif
