/* Trees of MySQL statements for the tests of the parser: written out, compared, and printed as SQL
 * again. */
#ifndef DROVER_TESTS_UNIT_KITS_MYSQL_TREE_H
#define DROVER_TESTS_UNIT_KITS_MYSQL_TREE_H

#include "common/mysql/parse/parse.h"

/* Appends the tree as (kind word 'text' +flag children…); numbers, texts, names and operators are
 * shorter: (= t.a 1). */
void mysql_tree_dump(const struct ast *n, struct buf *b);

/* Appends the statement, of the sql_mode '', with all parentheses that it may have. For queries,
 * INSERT, UPDATE and DELETE; what it does not know is <not printed>. */
void mysql_tree_print(const struct ast *n, struct buf *b);

#endif
