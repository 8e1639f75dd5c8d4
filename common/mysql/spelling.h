/* The small indexes of texts that SQLite's NOCASE does not take for equal to all that their
 * collation does (agent/planner/query/spelling.h): what stands in their definitions, and so in the
 * searches that they serve. It is made of SQLite's own functions. Pure. */
#ifndef DROVER_COMMON_MYSQL_SPELLING_H
#define DROVER_COMMON_MYSQL_SPELLING_H

#include "common/mysql/letters.h"

/* Each writes SQL. `x`: a column or a parameter. */

/* Is the text not plain? */
void spelling_put_is_other(const char *x, struct buf *sql);
/* A number that all texts have in common that are equal, and few others: how many letters there
 * are, and how often those that have no accents in the common languages. */
void spelling_put_number(enum letters_order order, const char *x, struct buf *sql);
/* The same number of a text at hand. */
int64_t spelling_number(enum letters_order order, struct slice text);

#endif
