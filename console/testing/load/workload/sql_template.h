/* Turns a statement with named parameters (:name, :name.column) into one with the placeholders of
 * its dialect, so that values are always bound and never become part of the text.
 *
 * A colon starts no parameter inside a string, a quoted name or a comment, in a cast (::int), or
 * directly after a name or number (a[1:n]). Strings are read as the session has them: with
 * backslash escapes in MySQL and in PostgreSQL's E'...'. Pure. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_WORKLOAD_SQL_TEMPLATE_H
#define DROVER_CONSOLE_TESTING_LOAD_WORKLOAD_SQL_TEMPLATE_H

#include "console/testing/load/drivers/sql_text.h"

#define SQL_TEMPLATE_NAMES_MAX 1000

struct sql_template {
	struct slice names[SQL_TEMPLATE_NAMES_MAX]; /* of each placeholder, without the colon */
	uint32_t names_n;
	bool writes; /* judging by its keywords */
	bool calls;  /* a procedure */
};

/* Appends the statement to `out`, without a final semicolon. ERR_INVALID, with a text that has no
 * line number: an unterminated string or comment, a positional placeholder, several statements, or
 * one that is neither a query nor a change of rows (such as COMMIT or CREATE). */
int sql_template_parse(struct sql_template *ret_template, struct buf *out, const char *text,
		       enum sql_dialect d, struct err *e);

/* Whether a statement can refer to a parameter with this name. */
bool sql_template_is_name(const char *name);

#endif
