/* Splits a text into SQL statements, and recognises those that open and close a transaction.
 *
 * A statement ends at a semicolon outside of strings, quoted names and comments; CREATE TRIGGER
 * ends at the semicolon after END (sqlite3_complete decides that). White space and comments around
 * a statement are not part of it, and neither is its semicolon.
 */
#ifndef DROVER_CONSOLE_DATA_SQL_SCRIPT_H
#define DROVER_CONSOLE_DATA_SQL_SCRIPT_H

#include "common/buf.h"
#include "common/err.h"

#include <stdio.h>

#define SCRIPT_BYTES_MAX (256u << 20)

/* Reads a whole file (called `name` in errors) into *ret_text as UTF-8. The caller frees it with
 * buf_done; on failure it stays as it is. encoding: the file's encoding, or NULL
 * (common/encoding.h). Lines that end with only a carriage return, as on old Macs, get a newline
 * instead, because otherwise a comment would not end. ERR_LIMIT, ERR_IO, ERR_INVALID. */
int script_read(FILE *f, const char *name, const char *encoding, struct buf *ret_text,
		struct err *e);

/* If the script looks like a dump from a program other than SQLite's shell, says which, and where
 * it can be loaded. Otherwise returns NULL. */
const char *script_advice(struct slice script);

struct script_statement {
	struct slice text;
	size_t at;     /* offset of its beginning in the script, in bytes */
	bool complete; /* it ended with a semicolon, not with the script */
};

/* Skips white space, comments and semicolons from `at`: returns where the next statement would
 * begin. */
size_t script_start(struct slice script, size_t at);

/* Finds the first statement at or after *at, and moves *at behind it. Returns 1 if there is one, 0
 * if only white space, comments and semicolons are left, or ERR_NOMEM. */
int script_next(struct slice script, size_t *at, struct script_statement *ret_statement);

enum script_kind {
	SCRIPT_OTHER,
	SCRIPT_BEGIN,
	SCRIPT_COMMIT,	 /* also END */
	SCRIPT_ROLLBACK, /* not ROLLBACK TO a savepoint */
};
enum script_kind script_kind(struct slice statement);

/* Returns the next word in lower case, or "" if something else comes next. The return value is
 * where it ends. */
size_t script_word(struct slice s, size_t at, char *ret_word, size_t size);

/* Finds the first character outside of quotes that only looks like one of SQL's own, as word
 * processors and web pages produce them. Returns its description, or NULL if there is none. */
const char *script_disguised(struct slice statement, size_t *ret_at);

/* Line and column (in characters) of byte `at`, both counted from 1. */
void script_place(struct slice script, size_t at, unsigned *ret_line, unsigned *ret_column);

/* Returns the whole line that contains byte `at`, without its newline, and the position of `at` in
 * it. */
struct slice script_line(struct slice script, size_t at, size_t *ret_at_in_line);

#endif
