/* Comparisons: =, BETWEEN, IN, IS.
 *
 * MySQL converts both sides by their types; SQLite by the types of columns only. What is compared
 * with a column gets the form in which the column keeps its values, while the statement is written
 * or by a function around the other side, so that the column's index serves. */
#ifndef DROVER_AGENT_PLANNER_EXPR_COMPARE_H
#define DROVER_AGENT_PLANNER_EXPR_COMPARE_H

#include "agent/planner/expr/expression.h"

/* x = y, BETWEEN, IN, LIKE, IS … */
struct typed compare_write(struct emit *m, const struct ast *x);
/* What follows WHERE. */
void compare_where(struct emit *m, const struct ast *x);
/* SQLite's "=" for S_EQ …; NULL: it compares nothing. */
const char *compare_sign(unsigned word);
/* Takes back what was written from `at` on, to write it in another way. false: the statement has
 * failed, perhaps since that happens too often in expressions inside of each other. */
bool compare_again(struct emit *m, size_t at);
/* (a = b); `word` is the operator. */
void compare_pair(struct emit *m, unsigned word, const struct ast *a, const struct ast *b);

/* --- compare_side.c --- */
/* The way in which two values are compared: a small number. */
unsigned compare_way(struct typed a, struct typed b);
/* One way for a number that is written once and compared with several others, for typed.way. `ways`
 * has a bit for each of theirs. 0: none is needed. */
uint8_t compare_common_way(unsigned ways);
/* Converts a number, written from `at` on, for comparisons with values that are not known yet. */
void compare_with_any(struct emit *m, size_t at, struct typed *t);
/* Is it a column of dates and times? Of two, the other one gets the form of that which holds more.
 */
bool compare_holds_moments(struct typed t);
bool compare_holds_more(struct typed t, struct typed with);
/* The right side of a comparison whose left one is `with`. */
struct typed compare_side(struct emit *m, const struct ast *x, struct typed with);
/* Converts the left side, from `at` to `end`, now that both are known. */
void compare_left(struct emit *m, size_t at, size_t end, struct typed left, struct typed right,
		  const char *operation);
/* Would it change the left side's value? */
bool compare_converts(const struct emit *m, struct typed left, struct typed right);
/* The same as compare_left for what ends the output, without collation. true: it had to be
 * converted. */
bool compare_convert(struct emit *m, size_t at, struct typed t, struct typed with);

#endif
