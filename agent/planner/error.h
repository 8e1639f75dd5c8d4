/* Maps the errors of drover and SQLite to those of MySQL: a number and a SQLSTATE.
 *
 * Clients and their libraries repeat a statement automatically after 1205, 1213 and 1020, and after
 * errors that report a lost connection or a read-only server. A write that may have been executed
 * is therefore 1105, "unknown error", which none of them repeats; its text begins with "Outcome
 * unknown".
 *
 * Values and names must not choose the number. A message is therefore recognized only by how it
 * begins, never by what it contains. Messages are all that older leaders send, so nothing else
 * about the error is assumed.
 */
#ifndef DROVER_AGENT_PLANNER_ERROR_H
#define DROVER_AGENT_PLANNER_ERROR_H

#include "common/buf.h"
#include "common/err.h"

struct mysql_error {
	unsigned number;
	char state[6];
	char text[ERR_TEXT_MAX];
};

/* status: ERR_*, with its text in `message`. `statement` is the executed one: some errors have
 * another number for DROP and DELETE. */
void mysql_error_of(int status, struct slice message, struct slice statement, const char *database,
		    struct mysql_error *ret_error);

/* A user's definition can choose a message from its start: RAISE() in a trigger of SQLite's
 * dialect, and a check with the name of one of drover's. Returns such a message of ERR_SQL with its
 * number before it, in `room` of ERR_TEXT_MAX bytes, and any other unchanged. `c` may be NULL. */
struct catalog;
struct slice mysql_error_attribute(const struct catalog *c, struct slice message, char *room);

/* Is it SQLite's message of a unique key that has failed? */
bool mysql_error_is_duplicate(struct slice message);

/* For a duplicate entry (1062): the text names the value and the key. `message`: as above. The
 * table is one of these; NULL: they are not known. */
void mysql_error_duplicate(struct mysql_error *e, struct slice message, const struct catalog *c);

/* Rows that do not fit a table's new definition are other errors than new ones that do not. */
void mysql_error_define(struct mysql_error *e);

/* For a syntax error (1064) in the statement at the beginning of `sql`: the text becomes MySQL's,
 * with the place, if the statement is none of MySQL's either. Otherwise, and for a text of more
 * than ERROR_PLACE_BYTES_MAX, it stays. `modes`: of parse.h. */
#define ERROR_PLACE_BYTES_MAX (1u << 20)
void mysql_error_place(struct slice sql, unsigned modes, struct mysql_error *e);

#endif
