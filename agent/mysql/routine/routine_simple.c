/* Expressions on whole numbers, which need no SQLite: they are what loops consist of. */
#include "agent/mysql/routine/routine_state.h"
#include "common/mysql/number.h"

#include <stdckdint.h>

#define DIGITS_MAX 18

static bool variable(const struct routine_frame *f, const struct ast *x, int64_t *ret)
{
	uint32_t i = x->first ? CODE_NONE : code_find(&f->code, CODE_VARIABLE, x->text, f->at);

	if (i == CODE_NONE || f->locals[i].value.type != VALUE_INT ||
	    !my_type_whole(f->code.names[i].type) || f->code.names[i].type.is_unsigned)
		return false;
	*ret = f->locals[i].value.i;
	return true;
}

static bool apply(unsigned word, int64_t a, int64_t b, int64_t *ret)
{
	switch (word) {
	case S_PLUS:
		return !ckd_add(ret, a, b);
	case S_MINUS:
		return !ckd_sub(ret, a, b);
	case S_STAR:
		return !ckd_mul(ret, a, b);
	case S_EQ:
		*ret = a == b;
		return true;
	case S_NE:
		*ret = a != b;
		return true;
	case S_LT:
		*ret = a < b;
		return true;
	case S_LE:
		*ret = a <= b;
		return true;
	case S_GT:
		*ret = a > b;
		return true;
	case S_GE:
		*ret = a >= b;
		return true;
	case W_AND:
		*ret = a && b;
		return true;
	case W_OR:
		*ret = a || b;
		return true;
	default:
		return false;
	}
}

static bool operation(const struct routine_frame *f, const struct ast *x, int64_t *ret)
{
	const struct ast *second = x->first->next;
	int64_t b;

	if (x->flags || !routine_simple(f, x->first, ret))
		return false;
	if (!second && (x->word == W_NOT || x->word == S_BANG)) {
		*ret = !*ret;
		return true;
	}
	for (; second; second = second->next)
		if (!routine_simple(f, second, &b) || !apply(x->word, *ret, b, ret))
			return false;
	return x->first->next != NULL;
}

bool routine_simple(const struct routine_frame *f, const struct ast *x, int64_t *ret)
{
	switch (x->kind) {
	case AST_INTEGER:
		*ret = x->text.n <= DIGITS_MAX ? number_read_int(x->text) : 0;
		return x->text.n <= DIGITS_MAX;
	case AST_TRUE:
	case AST_FALSE:
		*ret = x->kind == AST_TRUE;
		return true;
	case AST_COLUMN:
		return variable(f, x, ret);
	case AST_OP:
		return operation(f, x, ret);
	default:
		return false;
	}
}
