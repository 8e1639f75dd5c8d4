/* A resolved value: its term, its type and what else is known of it. */
#ifndef DROVER_AGENT_PLANNER_EXPR_TYPED_H
#define DROVER_AGENT_PLANNER_EXPR_TYPED_H

#include "agent/planner/expr/scope.h"
#include "agent/planner/expr/term.h"

struct typed {
	const struct term *term;
	const struct ast *node; /* that it was resolved from */
	struct my_type type;
	bool not_null;
	bool literal;  /* a single number or string */
	bool truth;    /* a comparison or a condition: 1, 0 or NULL */
	bool param;    /* a parameter itself */
	bool bare;     /* a literal, parameter or column, without a function around it */
	bool digits;   /* a literal with more digits than SQLite's numbers have */
	bool marked;   /* a function's result, marked as a DOUBLE for other functions */
	bool quotient; /* with more digits than it shows */
	/* Of a comparison's left side: the right side must be rounded to its displayed digits. */
	bool settled;
	bool hex;     /* 0x41: a string, or a number where one belongs */
	bool has_hex; /* it may be such a literal, also one that IF, CASE or a query passes on */
	/* A decimal from a user variable or parameter: calculations assume the maximum scale. */
	bool loose;
	bool dated;    /* a string from date arithmetic: converts to a number like a date */
	bool of_json;  /* a string from IF or CASE of JSON and numbers: converts to a number like
			  JSON */
	bool fraction; /* of unknown type, but computed with a decimal fraction */
	bool keyed;    /* a decimal column as it is stored: my_type_keyed */
	bool utc;      /* a TIMESTAMP as it is stored, while the session's zone is another */
	bool small;    /* a floating-point literal below TYPED_SMALL */
	bool declared; /* an integer with the size that a definition gave it; MySQL sends others as
			  BIGINT */
	bool equated;  /* the left side of = or IN */
	/* A constant that is not a valid date or time, so the date or time that it is compared with
	 * is converted to the constant's type instead: compare_check(). */
	bool incomparable;
	uint8_t way; /* of a comparison's left side: compare_common_way(); 0: as the types say */
	uint8_t coercion; /* MySQL's COERCIBILITY(): the lower one's collation compares */
	/* A column itself. Results are described by it, and indexes serve it. */
	const struct scope_column *column;
	const struct scope_table *table;
	const struct row_operand *row; /* only for the operands of a comparison: compare.h */
};

/* The arguments of a call, or the values of a list. Without memory, n is 0. */
struct operands {
	struct typed *of;
	uint32_t n;
};

/* TERM(m, "my_round(%,%)", value, 2) is a new term. Its one to six operands may be values, terms,
 * integers, and SQL as a string constant or a slice. */
#ifndef CPPCHECK /* which cannot parse _Generic, and takes TERM for a function instead */
#define TERM(m, form, ...) \
	TERM_NEW(m, form, OPERANDS_N(__VA_ARGS__, 6, 5, 4, 3, 2, 1, 0), __VA_ARGS__)
#endif
/* The same, as a value with the properties of `t`. */
#define VALUE(m, t, ...) typed_with(t, TERM(m, __VA_ARGS__))

#define TERM_NEW(m, form, n, ...) term_new(m, form, OPERANDS(m, n, __VA_ARGS__), n)
#define OPERANDS_N(a, b, c, d, e, f, n, ...) n
#define OPERANDS(m, n, ...) ((const struct term *const[]){OPERANDS_##n(m, __VA_ARGS__)})
#define OPERANDS_6(m, x, ...) OPERANDS_1(m, x), OPERANDS_5(m, __VA_ARGS__)
#define OPERANDS_5(m, x, ...) OPERANDS_1(m, x), OPERANDS_4(m, __VA_ARGS__)
#define OPERANDS_4(m, x, ...) OPERANDS_1(m, x), OPERANDS_3(m, __VA_ARGS__)
#define OPERANDS_3(m, x, ...) OPERANDS_1(m, x), OPERANDS_2(m, __VA_ARGS__)
#define OPERANDS_2(m, x, ...) OPERANDS_1(m, x), OPERANDS_1(m, __VA_ARGS__)
/* clang-format off */
#define OPERANDS_1(m, x)                                             \
	_Generic((x), struct typed: typed_term,                      \
		 const struct term *: typed_same_term,               \
		 struct term *: typed_same_term,                     \
		 const char *: term_word,                            \
		 char *: term_word,                                  \
		 struct slice: term_sql,                             \
		 default: term_number)(m, x)
/* clang-format on */

static inline const struct term *typed_term(struct emit *m, struct typed t)
{
	(void)m;
	return t.term;
}

static inline const struct term *typed_same_term(struct emit *m, const struct term *t)
{
	(void)m;
	return t;
}

static inline struct typed typed_with(struct typed t, const struct term *term)
{
	t.term = term;
	return t;
}

struct operands operands_new(struct emit *m, uint32_t n);
const struct term *operands_list(struct emit *m, struct operands all); /* with commas */
bool operands_not_null(struct operands all);

#define DIGITS_MAX 65 /* of a DECIMAL */
#define SCALE_MAX 38
#define TYPED_SMALL 0x1p52 /* below it, doubles hold all multiples of 0.5 exactly */

/* These make the properties of a value, without a term. */
struct typed typed_of(enum my_base base);
struct typed typed_truth(bool not_null);		       /* of a condition */
struct typed typed_constant(enum my_base base, size_t length); /* a literal */
/* An integer type of this display length: INT if it is short. */
struct typed typed_whole(uint32_t length, bool is_unsigned);
/* The result of a calculation with parameters, or with columns that have SQLite's rules: a number
 * whose type is known only at run time. */
struct typed typed_any_number(void);
/* The value of a column with SQLite's rules and a numeric type: usually a SQLite number. */
struct typed typed_declared_number(void);
/* A value that may be either: IF(x, a, b). */
struct typed typed_common(struct typed a, struct typed b);
/* With mysql_compat, a declared unsigned integer beside a signed one becomes the next larger signed
 * type, so that they have an integer type in common, and not DECIMAL. */
void typed_align_signs(const struct emit *m, struct my_type *a, struct my_type *b);
/* x + INTERVAL n unit */
struct typed typed_shifted(struct typed t, unsigned unit);
/* What a function returns that passes a value on: no column, BIT or YEAR, and no leading zeros. */
struct typed typed_result(struct typed t);

bool typed_is_null(struct typed t);
bool typed_is_text(struct typed t);   /* characters, not bytes; also ENUM and SET */
bool typed_is_choice(struct typed t); /* ENUM, SET */
/* Is it compared and sorted as a JSON value? A legacy column is a string. */
bool typed_is_json(const struct emit *m, struct typed t);
bool typed_is_double(struct typed t); /* FLOAT, DOUBLE */
bool typed_is_number(struct typed t); /* of a numeric type, or typed_any_number */
/* A number that may have more digits than SQLite's have, and then is a string. */
bool typed_is_long(struct typed t);
/* Is it a bare column of a base table, not of a view or subquery? */
bool typed_is_kept(struct typed t);
/* A FLOAT as it is stored: 1.1 in single precision is another number than 1.1. */
bool typed_is_single(struct typed t);
/* BIGINT UNSIGNED, BIT: from 2^63 on these are bytes (common/mysql/number.h). */
bool typed_is_large(struct typed t);
/* The most digits that a number has before the point. */
uint32_t typed_digits(struct typed t);
/* The most characters that it has as a string. */
uint32_t typed_length(struct typed t);

#endif
