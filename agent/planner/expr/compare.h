/* Comparisons: =, BETWEEN, IN, IS.
 *
 * MySQL converts both sides by their types; SQLite by the types of columns only. What is compared
 * with a column gets the form in which the column keeps its values, in the plan or by a function
 * around it, so that the column's index serves. The operands here come from resolve_raw. */
#ifndef DROVER_AGENT_PLANNER_EXPR_COMPARE_H
#define DROVER_AGENT_PLANNER_EXPR_COMPARE_H

#include "agent/planner/expr/resolve.h"

/* x = y, BETWEEN, IN, LIKE, IS … */
struct typed compare_resolve(struct emit *m, const struct ast *x);
/* What follows WHERE. */
struct typed compare_where(struct emit *m, const struct ast *x);
/* SQLite's "=" for S_EQ …; NULL: it is not a comparison. */
const char *compare_sign(unsigned word);
/* (a = b); `word` is the operator. */
struct typed compare_pair(struct emit *m, unsigned word, struct typed a, struct typed b);

/* --- compare_rows.c --- */

/* (a, b), or the columns of a subquery. */
struct row_operand {
	struct operands values;
	const struct term *with, *from; /* of a subquery: the text around its values */
};

/* Resolves `x` for a comparison with `other`, which may be NULL. Only here can it be a row. */
struct typed rows_operand(struct emit *m, const struct ast *x, const struct ast *other);
/* At least one of them is a row. */
struct typed rows_compare(struct emit *m, unsigned word, struct typed a, struct typed b);
/* (a, b) IN ((1, 2), (3, 4)), without parentheses */
struct typed rows_in(struct emit *m, struct typed row, const struct ast *list);
/* (a, b), or a subquery of several columns */
bool rows_is_row(const struct ast *x);
/* (a, b) [NOT] IN (SELECT …) */
struct typed rows_in_query(struct emit *m, struct typed row, const struct ast *query, bool negated);

/* --- compare_check.c --- */

enum compare_use { USE_EQUAL, USE_UNEQUAL, USE_IN, USE_BETWEEN, USE_OTHER };

/* If `t` is a constant that is not the date or time which `with` needs, fails or warns, and returns
 * what is compared in its place. */
struct typed compare_check(struct emit *m, struct typed t, struct typed with, enum compare_use use);
/* Makes a write fail at run time if the computed string `t` is not a valid date or time. */
struct typed compare_require_time(struct emit *m, struct typed t, struct typed with);
/* Without mysql_defaults, DELETE reads any string as a number. It must still fail if the bound of a
 * range does not even begin with one. */
struct typed compare_require_number(struct emit *m, struct typed t, struct typed with);
/* Can a cached plan compare the parameter with a date, or with a `time`? */
struct param;
bool compare_suits_time(const struct param *p, bool time);

/* --- compare_side.c --- */

/* How two values are compared (as numbers, strings, bytes, times …): an `enum way` of
 * compare_side.c. */
unsigned compare_way(struct typed a, struct typed b);
/* Chooses one such way, for typed.way, when a number is evaluated once and compared with several
 * values. `ways` has a bit for the way of each comparison. 0: no common way is needed. */
uint8_t compare_common_way(unsigned ways);
/* Converts a number, date or time for comparisons with values of any type. */
struct typed compare_with_any(struct emit *m, struct typed t);
/* Is it a date or time column? If both sides are, the less precise is converted to the format of
 * the other. */
bool compare_holds_moments(struct typed t);
bool compare_holds_more(struct typed t, struct typed with);
/* Converts the right side of a comparison whose left one is `with`. */
struct typed compare_side(struct emit *m, struct typed t, struct typed with);
/* Converts the left side and adds the collation. `right` is from compare_side. */
const struct term *compare_left(struct emit *m, struct typed left, struct typed right,
				const char *operation);
/* Would compare_left() change the left side's value? */
bool compare_converts(struct emit *m, struct typed left, struct typed right);
/* Where either side is JSON, both are compared by this. */
struct typed compare_json_key(struct emit *m, struct typed t);
/* Only the conversion of either side. */
struct typed compare_convert(struct emit *m, struct typed t, struct typed with);

#endif
