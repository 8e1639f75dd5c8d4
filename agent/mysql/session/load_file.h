/* The lines of a file that a client sends for LOAD DATA LOCAL, as MySQL reads them.
 *
 * The text comes in portions; a row is taken when its end has come. Nothing else is known here: no
 * types, no tables. Pure. */
#ifndef DROVER_AGENT_MYSQL_SESSION_LOAD_FILE_H
#define DROVER_AGENT_MYSQL_SESSION_LOAD_FILE_H

#include "common/buf.h"

#define LOAD_FIELDS_MAX 2000
#define LOAD_MARK_MAX 16

/* FIELDS TERMINATED BY … ENCLOSED BY … ESCAPED BY …, LINES STARTING BY … TERMINATED BY … */
struct load_format {
	char field[LOAD_MARK_MAX], line[LOAD_MARK_MAX], start[LOAD_MARK_MAX];
	char enclosed, escaped; /* 0: none */
};

struct load_field {
	size_t at, n; /* in `letters` */
	bool is_null;
};

struct load_file {
	struct load_format format;
	struct buf text; /* what has come and was not taken */
	size_t at;
	size_t enough; /* less than this has no end of a row, or is not worth another look */
	bool whole;    /* nothing more comes */
	uint64_t skip; /* IGNORE n LINES: also those without the STARTING BY mark count */
	struct buf letters;
	struct load_field fields[LOAD_FIELDS_MAX];
	uint32_t fields_n; /* of the row that was taken last */
};

void load_file_init(struct load_file *f, const struct load_format *format, size_t bytes_max);
void load_file_done(struct load_file *f);
void load_file_add(struct load_file *f, struct slice text);
/* Goes back to the first line. No text may have been added since a row was taken. */
void load_file_rewind(struct load_file *f, uint64_t skip);
/* 1: a row was taken; 0: there is none yet, or at last none any more; -1: it has too many fields.
 */
int load_file_next(struct load_file *f);

#endif
