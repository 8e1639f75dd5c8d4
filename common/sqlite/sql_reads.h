/* Finds the tables and views that SQLite's SQL reads, for the check of privileges.
 *
 * It reports every name after FROM, JOIN and IN and in the list of a FROM, and may report more: the
 * names of WITH queries, and others after a keyword that can also be an alias. It omits none in a
 * statement that SQLite accepts, unless that has a parameter of the form $a(…).
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_SQLITE_SQL_READS_H
#define DROVER_COMMON_SQLITE_SQL_READS_H

#include "common/proto/privileges.h"
#include "common/sql_token.h"

#define SQL_CHECK_TABLE "drover_check_table" /* a function: agent/store/sqlite/integrity.h */

struct sql_reads {
	struct slice sql; /* the caller sets this, and zeroes the rest */
	size_t at;
	unsigned depth;
	uint64_t in_from; /* a bit for each depth: a comma there is followed by a table */
	char name[PRIVILEGES_TABLE_MAX]; /* the result; empty: it may be any table */
};

/* false: there are no more. */
bool sql_reads_next(struct sql_reads *s);
/* Whether a function of this name looks at tables that only its arguments name. */
bool sql_reads_are_hidden(struct slice function);

#endif
