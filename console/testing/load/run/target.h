/* The flags that `drover load worker` and `drover load verify` share: the schema, the source, and
 * which rows. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_TARGET_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_TARGET_H

#include "console/cli/command.h"
#include "console/testing/load/run/deal.h"
#include "console/testing/load/drivers/source.h"

/* Rows of a command's table. */
#define TARGET_FLAGS                                                                              \
	{"schema", 0, FLAG_TEXT, "FILE", NULL, "table definitions"},                              \
		{"source", 's',	 FLAG_TEXT,                                                       \
		 "NAME",   NULL, "database or file type, if the URL does not imply it"},          \
		{"connection-string", 0, FLAG_TEXT, "URL", NULL, "database URL, or a directory"}, \
		{"password-file", 0,	FLAG_TEXT,                                                \
		 "FILE",	  NULL, "read the password from FILE, not the URL"},              \
		{"tables", 0, FLAG_TEXT, "LIST", NULL, "only these tables, comma-separated"},     \
		{"row-count", 'r',     FLAG_NUMBER,                                               \
		 "N",	      "10000", "rows per table, unless the schema sets a count"},         \
		{"seed", 0, FLAG_NUMBER, "N", "42", "seed for the generated rows"},               \
	{                                                                                         \
		"timeout", 0, FLAG_DURATION, "TIME", "30s", "time limit per batch or operation"   \
	}

#define TARGET_PASSWORD_MAX 1024

struct load_target {
	/* Set before target_read: without --schema, the schema has no tables. */
	bool schema_optional;
	struct data_schema *schema;
	const struct source_kind *kind;
	struct connect_options source;
	uint32_t tables[DEAL_TABLES_MAX];
	uint32_t tables_n;
	uint64_t rows_n;
	uint64_t seed;
	char password[TARGET_PASSWORD_MAX];
};

/* The source that an address implies: by its scheme, by being libpq's keywords, or by being a
 * cluster file. NULL: it implies none, or is NULL. */
const struct source_kind *target_kind(const char *address);

/* Reads the flags and the files they name. ERR_INVALID, ERR_NOT_FOUND: the text says which flag is
 * missing or wrong. */
int target_read(const struct cli *cli, struct load_target *t, struct err *e);
/* Sets t->source.password to the first line of a file. */
int target_read_password(struct load_target *t, const char *path, struct err *e);
void target_done(struct load_target *t);

#endif
