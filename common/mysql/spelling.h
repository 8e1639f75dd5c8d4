/* SQL expressions for the partial indexes of strings that SQLite's NOCASE cannot compare as their
 * collation does (agent/planner/query/spelling.h). The index definitions and the searches share
 * these expressions, which use only SQLite's built-in functions. Pure. */
#ifndef DROVER_COMMON_MYSQL_SPELLING_H
#define DROVER_COMMON_MYSQL_SPELLING_H

#include "common/mysql/letters.h"

/* Each writes SQL. `x`: a column or a parameter. */

/* Whether the string has non-ASCII characters or trailing spaces. */
void spelling_put_is_other(const char *x, struct buf *sql);
/* A hash that is the same for strings that are equal in the collation, and for few others. It
 * combines the length with the counts of some letters that have no accents in common languages. */
void spelling_put_number(enum letters_order order, const char *x, struct buf *sql);
/* Computes the same hash in C. */
int64_t spelling_number(enum letters_order order, struct slice text);

#endif
