/* Converts a resolved value for its use, by MySQL's rules. Each function returns the value
 * unchanged if it needs no conversion. */
#ifndef DROVER_AGENT_PLANNER_EXPR_CONVERT_H
#define DROVER_AGENT_PLANNER_EXPR_CONVERT_H

#include "agent/planner/expr/typed.h"

/* Makes the stored value of a decimal column a string that sorts, if it is not always a number. */
struct typed convert_to_key(struct emit *m, struct typed column);
struct typed convert_from_key(struct emit *m, struct typed t);
/* From its stored form: a decimal's key becomes a number, and a TIMESTAMP local time. */
struct typed convert_decode(struct emit *m, struct typed t);
/* Rounds a quotient to the digits that it shows, and makes a number of a long literal. */
struct typed convert_settle(struct emit *m, struct typed t);
/* A long decimal is a string that my_exact() has marked as a number. Subqueries and windows lose
 * that mark; this adds it again. */
struct typed convert_mark(struct emit *m, struct typed t);
/* For a function that takes any type, and can tell them apart only by the value. */
struct typed convert_to_argument(struct emit *m, struct typed t);
/* For a value that is used as a number: prevents a binary string of eight bytes from being mistaken
 * for an encoded large number (common/mysql/number.h). The result is a string with the same numeric
 * value. */
struct typed convert_from_bytes(struct emit *m, struct typed t);
struct typed convert_to_number(struct emit *m, struct typed t);
struct typed convert_to_text(struct emit *m, struct typed t); /* as MySQL shows it */
struct typed convert_to_json(struct emit *m, struct typed t);
struct typed convert_to_truth(struct emit *m, struct typed t); /* 'a' is false, '1a' true */
struct typed convert_to_sorted(struct emit *m, struct typed t);
/* Where a number belongs, the JSON values "5" and true are 5 and 1. */
struct typed convert_unquote(struct emit *m, struct typed t);
struct typed convert_unquote_whole(struct emit *m, struct typed t);
/* For a column of another kind: a date or an ENUM becomes a number, a number the string that it
 * shows, and a TIME gets today's date. */
struct typed convert_for_column(struct emit *m, struct typed t, const struct my_type *column);
/* Warns if the string, which is compared with a number, is not one. */
void convert_warn_text(struct emit *m, struct slice text);

#endif
