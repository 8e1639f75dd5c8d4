/* How tightly operators bind, as in MySQL's manual, "Operator Precedence". Pure. */
#ifndef DROVER_COMMON_MYSQL_PARSE_PRECEDENCE_H
#define DROVER_COMMON_MYSQL_PARSE_PRECEDENCE_H

#include "common/mysql/parse/tree.h"

enum level {
	NO_OPERATOR,
	OR,
	XOR,
	AND,
	NOT,
	COMPARISON,
	PREDICATE, /* IN, LIKE, BETWEEN …: a = b IN (c) is a = (b IN (c)) */
	BIT_OR,
	BIT_AND,
	SHIFT,
	SUM,
	PRODUCT,
	POWER,
	CONCAT,
	SIGN,
	ALONE, /* needs no parentheses anywhere */
};

/* Of an operator after its first operand. That of || depends on sql_mode. */
static inline enum level precedence_of(enum word word)
{
	switch (word) {
	case W_OR:
		return OR;
	case W_XOR:
		return XOR;
	case W_AND:
		return AND;
	case S_EQ:
	case S_NULL_SAFE:
	case S_NE:
	case S_LT:
	case S_LE:
	case S_GT:
	case S_GE:
	case W_IS:
		return COMPARISON;
	case W_NOT:
	case W_IN:
	case W_LIKE:
	case W_BETWEEN:
	case W_REGEXP:
	case W_RLIKE:
	case W_SOUNDS:
	case W_MEMBER:
		return PREDICATE;
	case S_OR:
		return BIT_OR;
	case S_AND:
		return BIT_AND;
	case S_LEFT:
	case S_RIGHT:
		return SHIFT;
	case S_PLUS:
	case S_MINUS:
		return SUM;
	case S_STAR:
	case S_SLASH:
	case W_DIV:
	case W_MOD:
		return PRODUCT;
	case S_XOR:
		return POWER;
	default:
		return NO_OPERATOR;
	}
}

#endif
