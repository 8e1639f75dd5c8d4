/* The file that a worker writes of a table: files.h tells its names and what happens to it after a
 * crash. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_FILES_FILES_PART_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_FILES_FILES_PART_H

#include "console/testing/load/drivers/files/files.h"

#define FILES_NAME_MAX (SCHEMA_NAME_MAX + 32)

/* Name of the file of a worker; 0: of the whole table. */
void files_name(char ret_name[FILES_NAME_MAX], const struct files_format *format,
		const struct data_table *t, uint32_t worker);

struct files_part {
	struct files_part *next;
	const struct files_format *format;
	const struct data_table *table;
	char name[FILES_NAME_MAX];
	int directory; /* borrowed */
	int fd;
	uint64_t size_bytes;
	struct json_row names;
	struct buf *buf;     /* borrowed; for what is about to be written */
	uint64_t from, to;   /* rows `from` to `to` - 1 are in it */
	uint64_t table_rows; /* of the whole table */
	bool gaps;	     /* some rows from `from` to `to` are missing */
};

/* Opens the file for the first batch of a table, and brings it in order if it has rows already.
 * ERR_EXISTS: they are not of this table; ERR_REFUSED: another process is writing it. */
int files_part_open(struct files_part **ret_part, const struct files_format *format, int directory,
		    uint32_t worker, const struct source_batch *b, struct buf *buf, struct err *e);
int files_part_write(struct files_part *p, const struct source_batch *b, uint64_t *bytes,
		     struct err *e);
/* Waits until all is on the disk, and gives a whole table its final name. */
int files_part_finish(struct files_part *p, struct err *e);
void files_part_close(struct files_part *p); /* NULL is fine */

#endif
