/* Private to the planner's expressions: values as they are written, before anyone needs them in a
 * certain form.
 *
 * What operand_write writes can stand next to any operator of SQLite's. The others put a conversion
 * around what was written from `at` on, if the value needs one: each node of the tree does so a few
 * times at most, over its own text only, so that long statements stay quick.
 */
#ifndef DROVER_AGENT_PLANNER_EXPR_OPERAND_H
#define DROVER_AGENT_PLANNER_EXPR_OPERAND_H

#include "agent/planner/emit.h"

#define DIGITS_MAX 65 /* of a DECIMAL */
#define SCALE_MAX 38
#define TYPED_SMALL 0x1p52 /* below it, reals have all whole numbers and their halves */

/* --- expression.c --- */
struct typed operand_write(struct emit *m, const struct ast *x);
/* -1.5: a number with a minus before it */
struct typed operand_negative(struct emit *m, const struct ast *number);

/* The same, but a TIMESTAMP column stays in UTC: for comparisons. */
struct typed operand_raw(struct emit *m, const struct ast *x);

/* --- clock.c: the session's time, and functions of it --- */
/* Empty: UTC. */
struct slice clock_zone(const struct emit *m);
/* Converts a TIMESTAMP to the session's zone, and other dates and times to UTC. */
void clock_local(struct emit *m, size_t at, struct typed *t);
void clock_utc(struct emit *m, size_t at);
/* Does the column keep another time than the session's clock shows? Then clock_store converts the
 * value behind `at`. */
bool clock_shifts(const struct emit *m, const struct my_column *to);
void clock_store(struct emit *m, size_t at);
/* A TIME becomes today's date with it, for functions of dates. */
void clock_date(struct emit *m, size_t at, struct typed *t);
/* Where rows change, a text that is no date is refused, not NULL. */
void clock_sure(struct emit *m, size_t at, struct typed t);
bool clock_write(struct emit *m, const struct ast *x, struct typed *ret);

/* --- argument.c --- */
/* A count, a place in a text, or so many units of time. */
struct typed argument_amount(struct emit *m, const struct ast *x);
/* The value of a count that is known before the statement runs: a literal, a parameter or a user's
 * variable. false: it is not. */
bool argument_known(struct emit *m, const struct ast *x, int64_t *ret);
/* Is that argument, from 0, one of these? */
bool argument_counts(const struct ast *call, unsigned place);
/* A date or time; of a YEAR it is 2024-00-00, which argument_year makes of what has been written.
 */
struct typed argument_moment(struct emit *m, const struct ast *x);
void argument_year(struct emit *m, size_t at, struct typed *t);
/* How many digits of the second x has, as a date or time, or else as a number of seconds. -1: only
 * its value will tell. */
int argument_digits(const struct ast *x, struct typed t, bool of_moment);
/* Gives the time that was written from `at` on so many. */
void argument_show_digits(struct emit *m, size_t at, struct typed *t, int digits);

/* --- times.c --- */
/* TIME(), TIMEDIFF(), SEC_TO_TIME() …; false: it is none of them. */
bool times_write(struct emit *m, const struct ast *x, struct typed *ret);
/* x + INTERVAL by unit */
struct typed times_shift(struct emit *m, const struct ast *x, const struct ast *by, unsigned unit,
			 bool back);
/* Rounds the time that was written from `at` on. `how`: round, truncate, ceil, floor. */
struct typed times_round(struct emit *m, size_t at, struct typed t, const char *how,
			 int64_t digits);

/* --- subquery.c --- */
struct typed subquery_write(struct emit *m, const struct ast *x);
/* x IN (SELECT …) and x = ANY (SELECT …), x < ALL (SELECT …) */
void subquery_in(struct emit *m, const struct ast *x, const struct ast *query, bool negated);
void subquery_any(struct emit *m, const struct ast *x);
/* (SELECT a, b …) = (1, 2) */
bool subquery_is_row(const struct ast *x);
void subquery_rows(struct emit *m, unsigned word, const struct ast *a, const struct ast *b);

/* --- assigned.c: @a := x, LAST_INSERT_ID(x) --- */
/* Around the statement: what tells the session of its variables. */
void assigned_begin(struct emit *m, const struct ast *statement);
void assigned_end(struct emit *m, const struct ast *statement);
/* Does the tree assign any? Then it must be evaluated once, and in the order of the rows. */
bool assigned_within(const struct ast *x);
/* A variable, or LAST_INSERT_ID(), that the statement assigns somewhere; false: it does not. */
bool assigned_read(struct emit *m, const struct ast *x, struct typed *ret);
struct typed assigned_write(struct emit *m, const struct ast *x);

/* --- parameter.c --- */
struct typed parameter_write(struct emit *m, const struct ast *x);
/* What the parameter that was written from `at` on is in a comparison with `with`. */
struct typed parameter_beside(struct emit *m, size_t at, const struct ast *x, struct typed t,
			      struct typed with);

/* --- variable.c --- */
struct typed variable_write(struct emit *m, const struct ast *x);

/* --- window.c --- */
struct typed window_write(struct emit *m, const struct ast *x);

/* --- match.c --- */
struct typed match_write(struct emit *m, const struct ast *x);

/* --- typed.c: what is known of values --- */
struct typed typed_of(enum my_base base);
struct typed typed_truth(void);				       /* of a condition */
struct typed typed_constant(enum my_base base, size_t length); /* a literal */
/* What a value is that may be either: IF(x, a, b). */
struct typed typed_common(struct typed a, struct typed b);
/* What a function returns that gives a value back: no column, BIT or YEAR, and without zeros in
 * front. */
struct typed typed_result(struct typed t);
/* For what was written from `at` on, and may be any of its parts: a text is one in each case. */
void typed_unmix(struct emit *m, size_t at, struct typed *t);
/* Warns if the text, which is compared with a number, is none. */
void typed_warn_text(struct emit *m, struct slice text);
bool typed_is_null(struct typed t);
bool typed_is_text(struct typed t);   /* characters, not bytes; also ENUM and SET */
bool typed_is_double(struct typed t); /* FLOAT, DOUBLE */
/* How many a number has before the point at most. */
uint32_t typed_digits(struct typed t);
/* How many characters it has as a text at most. */
uint32_t typed_length(struct typed t);
/* A whole number of so many characters: an INT if it has few. */
struct typed typed_whole(uint32_t length, bool is_unsigned);
/* The result of a calculation with parameters, or with columns that have SQLite's rules: a number
 * of which only the value tells the type. */
struct typed typed_any_number(void);
/* The value of such a column that is declared as a number: one of SQLite's, as a rule. */
struct typed typed_declared_number(void);
bool typed_is_number(struct typed t); /* one of these, or of a numeric type */
/* A number that may have more digits than SQLite's have, and then is a text. */
bool typed_is_long(struct typed t);
/* A column of a table, as it is. */
bool typed_is_kept(struct typed t);
/* A FLOAT as it is stored: 1.1 in single precision is another number than 1.1. */
bool typed_is_single(struct typed t);
/* BIGINT UNSIGNED, BIT: from 2^63 on these are bytes (common/mysql/number.h). */
bool typed_is_large(struct typed t);
/* x + INTERVAL n unit */
struct typed typed_shifted(struct typed t, unsigned unit);
/* What a JSON function has returned is 5 for "5" and 1 for true, where a number belongs. */
void typed_unquote(struct emit *m, size_t at, struct typed t);
/* Makes a number of a decimal that is written as its column stores it. */
void typed_unkey(struct emit *m, size_t at, struct typed *t);
/* For calculating with it, for joining it to texts, for showing or keeping it. */
void typed_as_number(struct emit *m, size_t at, struct typed *t);
void typed_as_text(struct emit *m, size_t at, struct typed *t);
void typed_settle(struct emit *m, size_t at, struct typed *t);
/* For a column of another kind: a date or an ENUM becomes a number, a number the text that it
 * shows, and a time today's. */
void typed_for_column(struct emit *m, size_t at, struct typed *t, const struct my_type *column);

/* --- call_many.c: calls that SQLite would not take as they are --- */
/* Write what stands before the argument at `place`, and behind the last of n. With n = 0 the
 * function does not know agent/store/functions/many.h, and gets commas only. */
void call_many_before(struct emit *m, unsigned place, unsigned n);
void call_many_end(struct emit *m, unsigned n);
/* Many REPLACEs inside of each other as one, with all their pairs; NULL: it is no such chain. */
const struct ast *call_many_replaces(struct emit *m, const struct ast *x);

/* --- alike.c: values of which an expression is one --- */
/* Begins as {0}. Each value is added when it has been written, from `at` on; alike_end then
 * converts those that are of another type than all have together, and tells that one. */
struct alike {
	struct alike_part *first, *last;
	bool has_value; /* one of them is never NULL */
	bool compares;	/* GREATEST, LEAST */
	struct typed all;
};
void alike_add(struct emit *m, struct alike *a, size_t at, struct typed t);
struct typed alike_end(struct emit *m, struct alike *a);

/* --- operator.c, compare.c --- */
struct typed operator_write(struct emit *m, const struct ast *x);
/* a AND b AND c …, a OR b: `put` writes each of them. */
typedef void operator_put(struct emit *m, const struct ast *x);
void operator_logic(struct emit *m, const struct ast *x, operator_put *put);
/* How many digits a quotient has more than what is divided: div_precision_increment. */
unsigned operator_more_digits(const struct emit *m);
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

/* --- pattern.c --- */
struct typed pattern_write(struct emit *m, const struct ast *x);
struct typed pattern_regexp_like(struct emit *m, const struct ast *x);
/* REGEXP_INSTR, _SUBSTR and _REPLACE with a match type as their last argument; false: it is none.
 */
bool pattern_regexp_told(struct emit *m, const struct ast *x, struct typed *ret);

/* --- collate.c --- */
#define COLLATE_TIMES " COLLATE my_times" /* for the order of TIME values */
/* What a text is that takes its collation from no other: a literal, DAYNAME(x). */
struct typed collate_text(const struct emit *m);
/* The same of a TEXT, which may stand for a routine's variable: then its word is the collation. */
struct typed collate_literal(const struct emit *m, const struct ast *x);
/* x COLLATE name */
struct typed collate_write(struct emit *m, const struct ast *x);
/* What SQLite has to be told for a comparison of two texts: " COLLATE my_ci", or "". */
const char *collate_of(struct typed a, struct typed b);
/* The same for <, > and BETWEEN. */
const char *collate_of_range(struct typed a, struct typed b);
bool collate_folds(struct typed a, struct typed b);
/* MySQL's error 1267 if neither collation goes before the other. */
void collate_mix(struct emit *m, struct typed a, struct typed b, const char *operation);
/* Are they compared by the column's own collation? */
bool collate_is_of(struct typed column, struct typed other);
/* The text from `at` on becomes the bytes that MySQL sees: those of its character set, for HEX and
 * LENGTH, and those of what stands behind BINARY. */
void collate_bytes(struct emit *m, size_t at, struct typed *t);
/* What stands there has been read as this character set's, or is text that has to fit into it: for
 * CONVERT(x USING latin1) and _latin1 x'e4'. */
struct typed collate_convert(struct emit *m, size_t at, struct typed t, struct slice charset);
/* Which collation a text has that is made of several. */
void collate_join(struct typed *all, struct typed part);
/* LOCATE, FIELD, REGEXP_SUBSTR … ignore case and accents if their texts' collation does. The call
 * has been written, its arguments from `begin` to `end`. */
struct collate_argument {
	size_t begin, end;
	bool text;
};
void collate_call(struct emit *m, const struct ast *call, const struct collate_argument *a,
		  unsigned n, struct typed texts);
/* The same for sorting. */
const char *collate_order(struct typed t);
/* Is it a column whose index a comparison can use? */
bool collate_has_index(struct typed t);

/* --- call.c --- */
struct typed call_write(struct emit *m, const struct ast *x);
/* Is it a call of one of these functions, divided by blanks? */
bool call_is(const struct ast *x, const char *names);
void call_wrong_count(struct emit *m, const struct ast *x);
/* Writes a call of a function that SQLite has and MySQL lacks, or has with other arguments. false:
 * SQLite has none, either. */
bool call_of_sqlite(struct emit *m, const struct ast *x);
/* An argument that a function of ours takes as a number or as it is, or in JSON. As a text:
 * emit_shown. */
struct typed call_put_value(struct emit *m, const struct ast *x);
/* For calculating with it. */
struct typed call_put_number(struct emit *m, const struct ast *x);
struct typed call_put_json(struct emit *m, const struct ast *x);

/* --- call_length.c --- */
/* Of a call's arguments, as texts. Begins as {0}. */
struct call_lengths {
	uint32_t of[4], n;
	uint64_t sum;
	/* How firmly the firmest one holds to being bytes, and to being letters; 0: none is. */
	uint8_t bytes, letters;
};
void call_length_add(struct call_lengths *l, struct typed t);
/* Gives the result its length, if it is a text; one that is made of bytes becomes bytes. The call
 * has been written from `at` on. */
void call_length(struct emit *m, size_t at, const struct ast *x, const struct call_lengths *l,
		 struct typed *result);

/* --- outer.c --- */
/* Does a subquery's clause call it for the groups of a query around? */
bool outer_is_aggregate(const struct emit *m, const struct ast *call);
/* Behind COUNT(*), SUM(1) …: SQLite tells by the columns that a call names whose rows are meant. */
void outer_tie(struct emit *m);

/* --- functions with a syntax or types of their own; false: it is none of them --- */
/* call_syntax.c */
bool call_special(struct emit *m, const struct ast *x, struct typed *ret);
/* call_rare.c; call_lacks refuses by name what MariaDB has and drover has not */
bool call_rare(struct emit *m, const struct ast *x, struct typed *ret);
bool call_lacks(struct emit *m, const struct ast *x);
/* group.c: of groups and windows */
bool group_write(struct emit *m, const struct ast *x, struct typed *ret);
/* rollup.c: GROUPING(a, b) has a bit for each key that the row is a sum over */
struct typed rollup_grouping(struct emit *m, const struct ast *x);
/* session.c: the session's values */
struct typed session_id(struct emit *m); /* LAST_INSERT_ID(), before the statement */
bool session_write(struct emit *m, const struct ast *x, struct typed *ret);
uint64_t session_number(const struct emit *m, const char *setting);
/* cast.c */
struct typed cast_write(struct emit *m, const struct ast *x);
/* The same for a value that has been written from `at` on. */
struct typed cast_written(struct emit *m, size_t at, struct typed given, const struct ast *type);

#endif
