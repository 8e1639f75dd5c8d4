/* Parses the lines of a file that a client sends for LOAD DATA LOCAL, as MySQL reads them.
 *
 * The text arrives in chunks; a row is returned once it is complete. The parser knows nothing of
 * types or tables, and does no I/O. */
#ifndef DROVER_AGENT_MYSQL_SESSION_LOAD_FILE_H
#define DROVER_AGENT_MYSQL_SESSION_LOAD_FILE_H

#include "common/buf.h"

#define LOAD_FIELDS_MAX 2000
#define LOAD_MARK_MAX 16

/* Character sets in which the second byte of a character can be ASCII. */
enum load_pairs { LOAD_PAIRS_NONE, LOAD_PAIRS_CHINESE, LOAD_PAIRS_SJIS };

/* FIELDS TERMINATED BY … ENCLOSED BY … ESCAPED BY …, LINES STARTING BY … TERMINATED BY … */
struct load_format {
	char field[LOAD_MARK_MAX], line[LOAD_MARK_MAX], start[LOAD_MARK_MAX];
	char enclosed, escaped; /* 0: none */
	enum load_pairs pairs;
};

struct load_field {
	size_t at, n; /* in `letters` */
	bool is_null;
};

struct load_file {
	struct load_format format;
	struct buf text; /* received but not yet parsed */
	size_t at;
	size_t enough;	 /* shorter text has no complete row, or is not worth rescanning */
	bool whole;	 /* the whole file has arrived */
	uint64_t skip;	 /* IGNORE n LINES: also those without the STARTING BY mark count */
	bool skips_rows; /* with LINES TERMINATED BY '', it counts rows instead */
	struct buf letters;
	struct load_field fields[LOAD_FIELDS_MAX];
	uint32_t fields_n; /* of the row that was taken last */
	bool truncated;	   /* its line has more text */
	/* Set by the caller; 0: unknown. A row ends after this many fields, and the rest of its
	 * line is skipped. Without a line terminator of its own, the next row follows at once. */
	uint32_t expected_n;
};

enum load_pairs load_file_pairs(struct slice charset);
void load_file_init(struct load_file *f, const struct load_format *format, size_t bytes_max);
void load_file_done(struct load_file *f);
void load_file_add(struct load_file *f, struct slice text);
/* Goes back to the first line. No text may have been added since a row was taken. */
void load_file_rewind(struct load_file *f, uint64_t skip);
/* 1: a row was parsed; 0: no complete row yet, or end of file; -1: it has too many fields. */
int load_file_next(struct load_file *f);

#endif
