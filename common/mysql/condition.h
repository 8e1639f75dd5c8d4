/* Errors that have one of MySQL's numbers, its SQLSTATE and its message.
 *
 * In a `struct err` these are fields. SQL can raise only a string, so the argument of my_fail() and
 * RAISE() is a *condition literal*: '#1264/22003 Out of range value'. Stored triggers contain
 * these, so the format is permanent. Only this module writes and reads it.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_CONDITION_H
#define DROVER_COMMON_MYSQL_CONDITION_H

#include "common/err.h"

/* The start of a literal, for constants and for SQL expressions. */
#define CONDITION(number, state) "#" #number "/" state " "
#define CONDITION_SQL(number, state) "'#'||" number "||'/'||" state "||' '||"
#define CONDITION_BYTES_MAX (ERR_TEXT_MAX + 16)

/* As err_set() with ERR_REFUSED. */
int my_refuse(struct err *e, unsigned number, const char *state, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* Gives an error these two, if e is not NULL. */
void condition_set(struct err *e, unsigned number, const char *state);

/* Writes and returns the literal without quotes; for an error without a number, only its text. */
const char *condition_print(const struct err *e, char ret_text[CONDITION_BYTES_MAX]);
/* Takes the number and SQLSTATE from the front of *literal. false: it has none. */
bool condition_take(struct slice *literal, struct err_detail *detail);

#endif
