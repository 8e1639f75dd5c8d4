/* What `drover load worker` and `drover load verify` are told alike: the schema, the source, and
 * which rows. */
#ifndef DROVER_CONSOLE_LOAD_RUN_TARGET_H
#define DROVER_CONSOLE_LOAD_RUN_TARGET_H

#include "console/cli/command.h"
#include "console/load/run/deal.h"
#include "console/load/drivers/source.h"

/* Rows of a command's table. */
#define TARGET_FLAGS                                                                                 \
	{"schema", 0, FLAG_TEXT, "FILE", NULL, "which tables, and what is in them"},                 \
		{"source", 's',	 FLAG_TEXT,                                                          \
		 "NAME",   NULL, "kind of database or files, if the URL does not say it"},           \
		{"connection-string", 0, FLAG_TEXT, "URL", NULL, "where it is; for files a folder"}, \
		{"password-file", 0,	FLAG_TEXT,                                                   \
		 "FILE",	  NULL, "its password, instead of one in the URL"},                  \
		{"tables", 0, FLAG_TEXT, "LIST", NULL, "only these, with commas between"},           \
		{"row-count", 'r',     FLAG_NUMBER,                                                  \
		 "N",	      "10000", "rows of each table for which the schema has no number"},     \
		{"seed", 0, FLAG_NUMBER, "N", "42", "another one makes other rows"},                 \
	{                                                                                            \
		"timeout", 0, FLAG_DURATION, "TIME", "30s", "for one batch or operation"             \
	}

#define TARGET_PASSWORD_MAX 1024

struct target {
	struct schema *schema;
	const struct source_kind *kind;
	struct source_options source;
	uint32_t tables[DEAL_TABLES_MAX];
	uint32_t tables_n;
	uint64_t rows_n;
	uint64_t seed;
	char password[TARGET_PASSWORD_MAX];
};

/* "postgresql://…" says itself what is there, and so does a cluster file. NULL: it does not, or is
 * NULL. */
const struct source_kind *target_kind(const char *address);

/* Reads the flags and the files they name. ERR_INVALID, ERR_NOT_FOUND: the text says which flag is
 * missing or wrong. */
int target_read(const struct cli *cli, struct target *t, struct err *e);
void target_done(struct target *t);

#endif
