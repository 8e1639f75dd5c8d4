/* The type and other known properties of a value, and the conversions that depend on them. */
#ifndef DROVER_AGENT_PLANNER_EXPR_TYPED_H
#define DROVER_AGENT_PLANNER_EXPR_TYPED_H

#include "agent/planner/expr/scope.h"

/* What is known of the value that was written. */
struct typed {
	struct my_type type;
	bool not_null;
	bool literal;  /* a single number or text */
	bool truth;    /* a comparison or a condition: 1, 0 or NULL */
	bool param;    /* a parameter itself */
	bool plain;    /* a literal, parameter or column, written without a function around it */
	bool digits;   /* a literal with more digits than SQLite's numbers have */
	bool marked;   /* a function's result, which tells functions itself that it is a DOUBLE */
	bool quotient; /* with more digits than it shows */
	bool settled;  /* what it is compared with has only those that it shows, too */
	bool hex;      /* 0x41: a text, or a number where one belongs */
	bool loose;    /* a user variable's decimal, which calculates with all digits it may have */
	bool keyed;    /* a decimal column as it is stored: my_type_keyed */
	bool mixed;    /* a text, or a BIGINT UNSIGNED as it is stored: typed_unmix */
	bool utc;      /* a TIMESTAMP as it is stored, while the session's zone is another */
	bool small;    /* a literal that is no real beyond TYPED_SMALL */
	bool equated;  /* the left side of = or IN */
	uint8_t way;   /* of a comparison's left side: compare_common_way(); 0: as the types say */
	uint8_t coercion; /* MySQL's COERCIBILITY(): the lower one's collation compares */
	/* A column itself. Results are described by it, and indexes serve it. */
	const struct scope_column *column;
	const struct scope_table *table;
};

#define DIGITS_MAX 65 /* of a DECIMAL */
#define SCALE_MAX 38
#define TYPED_SMALL 0x1p52 /* below it, reals have all whole numbers and their halves */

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
bool typed_is_text(struct typed t); /* characters, not bytes; also ENUM and SET */
/* Is it compared and sorted as a JSON value? A legacy column is a string. */
bool typed_is_json(const struct emit *m, struct typed t);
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
/* The same where an integer belongs. */
void typed_unquote_whole(struct emit *m, size_t at, struct typed t);
/* Makes the stored value of a decimal column a string that sorts, if it is not always a number.
 * Returns typed.keyed. */
bool typed_key(struct emit *m, size_t at, struct my_type type);
/* Makes a number of a decimal that is written as its column stores it. */
void typed_unkey(struct emit *m, size_t at, struct typed *t);
/* For calculating with it, for joining it to texts, for showing or keeping it. */
void typed_as_number(struct emit *m, size_t at, struct typed *t);
void typed_as_text(struct emit *m, size_t at, struct typed *t);
void typed_as_json(struct emit *m, size_t at, struct typed *t);
void typed_as_sorted(struct emit *m, size_t at, struct typed *t);
void typed_settle(struct emit *m, size_t at, struct typed *t);
/* For a column of another kind: a date or an ENUM becomes a number, a number the text that it
 * shows, and a time today's. */
void typed_for_column(struct emit *m, size_t at, struct typed *t, const struct my_type *column);

#endif
