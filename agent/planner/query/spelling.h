/* Finds texts that a collation takes for equal although SQLite's built-in ones do not: é and e, И
 * and и, a blank at the end.
 *
 * Stored tables may use SQLite's own collations only, so the columns of such a collation and their
 * keys are declared NOCASE, which knows the case of ASCII's letters. A sort key in a column of its
 * own would serve all queries, but every writer would have to fill it, and SELECT * and INSERT
 * without a column list, over HTTP and in sqlite3, would see an unexpected column. Instead:
 *
 *   - A text of ASCII without a blank at its end is plain. Equal plain texts are equal by NOCASE,
 *     too, so the key finds them: by the searched text, folded to ASCII (my_spelling).
 *   - The others are in a small index beside the keys, table.column.letters, which SQLite's own
 *     functions define. So every writer maintains it, and in a table of plain texts it is
 *     empty. It sorts texts by a number that equal ones have in common.
 *   - a = 'x' becomes a comparison by the key with x as the table spells it, which my_spelling
 * finds in the small index (agent/store/functions/functions.h). A few microseconds more.
 *   - A value for a unique key is written as the table spells it already. Then the key itself finds
 *     the duplicate, with all that IGNORE, REPLACE and ON DUPLICATE KEY UPDATE make of it.
 *
 * REPLACE and ON DUPLICATE KEY UPDATE a = VALUES(a) therefore keep the spelling that was there.
 *
 * A join compares exactly, and beside that by the key, with the other column's value as this table
 * spells it: SQLite then has the choice. Ranges (a > 'x'), MIN, MAX and ORDER BY need another order
 * than the key's: range.h.
 */
#ifndef DROVER_AGENT_PLANNER_QUERY_SPELLING_H
#define DROVER_AGENT_PLANNER_QUERY_SPELLING_H

#include "agent/planner/expr/typed.h"

/* Does the column have an index of other spellings? */
bool spelling_has_index(const struct my_table *t, const struct my_column *c);
void spelling_index(struct emit *m, const struct my_table *t, const struct my_column *c,
		    bool if_not_exists);
void spelling_drop_index(struct emit *m, const struct my_table *t, const struct my_column *c);

/* Finds the table column behind `t`, also through a subquery in FROM, if it is the first column of
 * a key and equal values can be spelled differently. */
struct spelling_place {
	const struct my_table *table;
	const struct my_column *column;
};
bool spelling_place(const struct emit *m, struct typed t, struct spelling_place *ret);
/* Converts what a column is compared with. NULL: it is not compared as a string, or not by the
 * column's collation. */
const struct term *spelling_side(struct emit *m, struct typed t, struct typed column);
/* `column = x` or, for a list, `column IN (x, y)`. NULL unless it is such a column and the values
 * do not depend on a row. */
const struct term *spelling_equal(struct emit *m, struct typed column, struct operands values,
				  bool list);
/* Redundant conditions to append to `a = b` in ON or WHERE, so that SQLite can search by a key of
 * either side. NULL in other clauses. */
const struct term *spelling_search(struct emit *m, struct typed a, struct typed b);
/* For `column IN (SELECT …)`: a table of the spellings of `value`. NULL: the key cannot find them.
 */
const struct term *spelling_each(struct emit *m, struct typed column, struct typed value);

/* Changes the values that a row is to have into the table's spelling, where a unique key asks for
 * it. `values`: by column, SQL in parentheses; .p NULL: it gets none. `alias`: of the row that is
 * changed, .p NULL: it is new. */
void spelling_row(struct emit *m, const struct my_table *t, struct slice *values,
		  struct slice alias);
/* Has the table such keys? */
bool spelling_checks(const struct my_table *t);
/* For a unique key that is new to the table's rows: ends the statement with MySQL's error if two
 * of them differ in their spelling only. */
void spelling_check_rows(struct emit *m, const struct my_table *t, const struct my_key *key);

#endif
