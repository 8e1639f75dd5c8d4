#include "agent/planner/expr/storage_class.h"

#include "agent/planner/context/param.h"

static bool is_binary_literal(const struct ast *x)
{
	return x && x->kind == AST_TEXT && value_bytes(x->text).type == VALUE_BLOB;
}

static bool holds_text(const struct my_column *column)
{
	return my_column_is_loose(column) && my_type_text(column->type);
}

/* Such a parameter arrives as a blob. It is rare, so it gets a plan of its own. */
static bool is_param_with_zero(struct emit *m, const struct ast *x)
{
	const struct plan_session *s = m->c->session;

	if (!x || x->kind != AST_PARAM)
		return false;
	m->d->unambiguous_params |= plan_param_bit(x->number);
	if (x->number >= s->params_n || !params_is_text_with_zero(&s->params[x->number]))
		return false;
	m->d->uncacheable = true;
	return true;
}

struct typed storage_class_for(struct emit *m, struct typed value, const struct my_column *column)
{
	const struct ast *x = value.node;

	if (is_binary_literal(x) && !(holds_text(column) && value_is_utf8(x->text)))
		return typed_with(value, term_blob(m, x->text));
	if (holds_text(column) && is_param_with_zero(m, x))
		return VALUE(m, value, "CAST(% AS TEXT)", value);
	return value;
}

const struct term *storage_class_both(struct emit *m, struct typed value, struct typed column)
{
	if (!column.column || !(column.column->flags & MY_FREE) || typed_is_number(column))
		return NULL;
	const struct my_column *stored = column.column->column;
	bool may_hold_text = !stored || !my_type_binary(stored->type);
	if (!is_binary_literal(value.node) && !(may_hold_text && is_param_with_zero(m, value.node)))
		return NULL;
	return TERM(m, "CAST(% AS TEXT),CAST(% AS BLOB)", value, value);
}
