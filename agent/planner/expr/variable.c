#include "agent/planner/expr/variable.h"

#include "agent/planner/ddl/database.h"
#include "agent/planner/expr/collate.h"
#include "common/mysql/number.h"

/* A decimal or a large whole number of the user's is written like a literal. */
static bool exact_variable(struct emit *m, const struct ast *x, struct typed *ret)
{
	const struct variable *v =
		x->kind == AST_VARIABLE ? variables_own(m->c->session->variables, x->text) : NULL;

	if (!v || v->as.base == MY_UNKNOWN)
		return false;
	bool negative = v->text.len > 0 && v->text.data[0] == '-',
	     is_decimal = v->as.base == MY_DECIMAL;
	struct ast number_of = {.kind = is_decimal ? AST_DECIMAL : AST_INTEGER,
				.text = slice_of(v->text.data + negative, v->text.len - negative)};
	*ret = negative ? operand_negative(m, &number_of) : operand_write(m, &number_of);
	ret->type.is_unsigned = !is_decimal;
	ret->loose = is_decimal;
	ret->coercion = 2;
	return true;
}

struct typed variable_write(struct emit *m, const struct ast *x)
{
	struct value v;
	struct typed t = typed_of(MY_NULL);
	struct buf name;

	if (x->kind == AST_VARIABLE && assigned_read(m, x, &t))
		return t;
	m->d->fleeting = true;
	if (exact_variable(m, x, &t))
		return t;
	buf_init(&name, 256);
	buf_printf(&name, "%s%.*s",
		   x->kind != AST_SYSTEM ? "@"
		   : x->word == W_GLOBAL ? "@@global."
					 : "@@",
		   (int)x->text.n, (const char *)x->text.p);
	bool found = buf_ok(&name) && variables_get(m->c->session->variables, buf_slice(&name), &v);
	buf_done(&name);
	if (!found) {
		emit_fail(m, 1193, "HY000", "Unknown system variable '%.*s'",
			  (int)(x->text.n < 64 ? x->text.n : 64), (const char *)x->text.p);
		return t;
	}
	if (x->kind == AST_SYSTEM && x->word != W_GLOBAL)
		database_variable(m, x->text, &v);
	const struct variable *own =
		x->kind == AST_VARIABLE ? variables_own(m->c->session->variables, x->text) : NULL;
	if (own && own->type == VALUE_BLOB)
		v.type = VALUE_BLOB;
	if (v.type == VALUE_NULL) {
		emit_put(m, "NULL");
	} else if (v.type == VALUE_INT) {
		t = typed_constant(MY_BIGINT, 20);
		emit_printf(m, "%lld", (long long)v.i);
	} else if (v.type == VALUE_REAL) {
		char digits[NUMBER_TEXT_MAX];
		t = typed_constant(MY_DOUBLE, 23);
		emit_slice(m, slice_of(digits, number_text(v.r, digits)));
	} else if (v.type == VALUE_TEXT) {
		t = typed_constant(MY_VARCHAR, v.s.n);
		emit_text(m, v.s);
	} else {
		t = typed_constant(MY_VARBINARY, v.s.n);
		emit_blob(m, v.s);
	}
	t.coercion = x->kind == AST_SYSTEM ? 3 : 2;
	/* Which collation its value had is not kept, so a column's goes first. */
	uint16_t collation = collate_text(m).type.collation;
	if (typed_is_text(t) && collation != t.type.collation) {
		collate_copy(&t, collate_text(m));
		t.coercion = 3;
	}
	return t;
}
