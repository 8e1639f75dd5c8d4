#include "agent/planner/expr/parameter.h"

#include "agent/planner/context/param.h"
#include "agent/planner/expr/call/argument.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/lift.h"
#include "common/mysql/decimal.h"
#include "common/mysql/number.h"

#include <string.h>

#define DECIMAL_PARAM_DIGITS 65
#define DECIMAL_PARAM_SCALE 30

static bool is_returned(const struct emit *m)
{
	return m->d->kind == PLAN_READ && !m->function_limit && m->scope && m->scope->listing &&
	       m->select == m->statement;
}

/* Gives *t the type that the client sent. false: its value tells its type well enough. */
static bool as_sent(struct emit *m, const struct param *p, struct typed *t)
{
	bool is_text = p->value.type == VALUE_TEXT && !p->long_data;
	unsigned type = p->type & 0xff;
	struct decimal d;

	switch (type) {
	case TYPE_TINY:
	case TYPE_SHORT:
	case TYPE_LONG:
	case TYPE_LONGLONG:
		if (p->value.type == VALUE_NULL || p->long_data)
			return false;
		*t = typed_with(typed_of(MY_BIGINT), t->term);
		t->type.is_unsigned = p->value.type == VALUE_BLOB; /* from 2^63 on */
		return true;
	case TYPE_VARCHAR:
	case TYPE_VAR_STRING:
	case TYPE_STRING:
		if (!is_text)
			return false;
		*t = typed_with(collate_text(m), t->term);
		t->type.length = (uint32_t)p->value.s.n;
		return true;
	case TYPE_DOUBLE:
		*t = VALUE(m, typed_of(MY_DOUBLE), "CAST(% AS REAL)", *t);
		return true;
	case TYPE_TINY_BLOB:
	case TYPE_BLOB:
	case TYPE_MEDIUM_BLOB:
	case TYPE_LONG_BLOB:
		*t = VALUE(m, typed_of(MY_LONGBLOB), "CAST(% AS BLOB)", *t);
		return true;
	case TYPE_NEWDECIMAL:
		if (!is_text || !p->value.s.n || decimal_read(p->value.s, &d) != p->value.s.n)
			return false;
		*t = VALUE(m, typed_of(MY_DECIMAL), "my_exact(%)", *t);
		t->type.scale = (uint8_t)d.scale;
		return true;
	case TYPE_DATE:
	case TYPE_TIME:
	case TYPE_DATETIME:
	case TYPE_TIMESTAMP:
		if (!is_text)
			return false;
		*t = typed_with(typed_of(type == TYPE_DATE   ? MY_DATE
					 : type == TYPE_TIME ? MY_TIME
							     : MY_DATETIME),
				t->term);
		t->type.scale = memchr(p->value.s.p, '.', p->value.s.n) ? 6 : 0;
		return true;
	default:
		return false;
	}
}

struct typed parameter_resolve(struct emit *m, const struct ast *x)
{
	const struct plan_session *s = m->c->session;
	struct typed t = VALUE(m, typed_of(MY_UNKNOWN), "?%", (unsigned)x->number + 1);

	if (lift_is(x) && lift_resolve(m, x, &t))
		return t;
	if (is_returned(m)) {
		m->d->uncacheable = true;
		if (x->number < s->params_n && as_sent(m, &s->params[x->number], &t))
			return t;
	}
	t.param = t.bare = true;
	collate_copy(&t, collate_text(m));
	return t;
}

/* NULL: the statement is only being prepared. */
static const struct param *param_of(const struct emit *m, const struct ast *x)
{
	const struct plan_session *s = m->c->session;

	return x->number < s->params_n ? &s->params[x->number] : NULL;
}

static bool is_untyped(const struct emit *m, struct typed t)
{
	return t.param && t.bare && t.node && t.node->kind == AST_PARAM && !lift_is(t.node) &&
	       !m->function_limit;
}

static bool is_sent_as_blob(const struct param *p)
{
	unsigned type = p->type & 0xff;

	return type >= TYPE_TINY_BLOB && type <= TYPE_BLOB;
}

/* The bound value, if SQLite gets it as a blob that may mean something else. */
static const struct param *misread_blob(struct emit *m, struct typed t)
{
	if (!is_untyped(m, t))
		return NULL;

	const struct param *p = param_of(m, t.node);
	m->d->unambiguous_params |= plan_param_bit(t.node->number);
	if (!p || !(params_looks_large(p) || params_is_text_with_zero(p)))
		return NULL;
	m->d->uncacheable = true;
	return params_looks_large(p) || !is_sent_as_blob(p) ? p : NULL;
}

static struct typed with_meaning(struct emit *m, const struct param *p, struct typed t)
{
	const struct ast *x = t.node;

	if (!as_sent(m, p, &t))
		t = params_is_text_with_zero(p) ? VALUE(m, collate_text(m), "CAST(% AS TEXT)", t)
						: typed_with(typed_of(MY_LONGBLOB), t.term);
	t.node = x;
	return t;
}

struct typed parameter_as_string(struct emit *m, struct typed t)
{
	const struct param *p = misread_blob(m, t);

	return p ? with_meaning(m, p, t) : t;
}

struct typed parameter_stored(struct emit *m, struct typed t, struct my_type column)
{
	bool bytes = my_type_binary(column);

	if (!is_untyped(m, t) || !(bytes || my_type_number(column)))
		return t;

	const struct param *p = param_of(m, t.node);
	*(bytes ? &m->d->no_large_params : &m->d->no_lookalike_params) |=
		plan_param_bit(t.node->number);
	return p && params_looks_large(p) && params_is_large(p) == bytes ? parameter_as_string(m, t)
									 : t;
}

struct typed parameter_passed(struct emit *m, struct typed t)
{
	const struct param *blob = misread_blob(m, t);

	if (blob && params_looks_large(blob))
		return with_meaning(m, blob, t);
	if (!is_untyped(m, t))
		return t;

	const struct param *p = param_of(m, t.node);
	if (!p || !params_is_string(p)) {
		m->d->stringless_params |= plan_param_bit(t.node->number);
		return t;
	}
	m->d->text_params |= plan_param_bit(t.node->number);
	struct typed string = typed_with(collate_text(m), t.term);
	string.node = t.node;
	return string;
}

struct typed parameter_as_double(struct emit *m, struct typed t)
{
	if (!is_untyped(m, t) || !emit_follows_quirk(m, NULL))
		return t;

	const struct param *p = param_of(m, t.node);
	if (!p || !params_is_double(p)) {
		m->d->realless_params |= plan_param_bit(t.node->number);
		return t;
	}
	m->d->real_params |= plan_param_bit(t.node->number);
	struct typed real = VALUE(m, typed_of(MY_DOUBLE), "CAST(% AS REAL)", t);
	real.node = t.node;
	return real;
}

struct typed parameter_as_decimal(struct emit *m, struct typed t)
{
	if (!is_untyped(m, t) || !emit_may_correct(m))
		return t;

	const struct param *p = param_of(m, t.node);
	m->d->no_decimal_params |= plan_param_bit(t.node->number);
	if (!p || !params_is_decimal(p))
		return t;
	m->d->uncacheable = true;
	return with_meaning(m, p, t);
}

struct typed parameter_as_number(struct emit *m, struct typed t)
{
	if (!is_untyped(m, t) || !m->strict)
		return t;

	const struct param *p = param_of(m, t.node);
	m->d->number_params |= plan_param_bit(t.node->number);
	if (!p || params_suits_number(p))
		return t;
	m->d->uncacheable = true;
	return argument_require(m, t, "number");
}

struct typed parameter_to_number(struct emit *m, struct typed t)
{
	if (!is_untyped(m, t))
		return t;

	struct typed number =
		VALUE(m, typed_any_number(), "my_number(%)", parameter_as_number(m, t));
	number.node = t.node;
	return number;
}

static struct typed resolve_to_number(struct emit *m, const struct ast *x)
{
	struct typed t = resolve(m, x);

	return is_untyped(m, t) ? parameter_to_number(m, t) : convert_to_number(m, t);
}

struct typed parameter_extreme(struct emit *m, struct typed t, struct my_type with)
{
	const struct ast *x = t.node;

	if (!x || x->kind != AST_CALL || !my_type_number(with) || my_type_number(t.type) ||
	    m->function_limit || !call_is(x, "LEAST GREATEST"))
		return t;
	for (const struct ast *a = x->first; a; a = a->next)
		if (a->kind != AST_PARAM || lift_is(a))
			return t;
	t = VALUE(m, typed_any_number(), call_is(x, "LEAST") ? "my_least(%)" : "my_greatest(%)",
		  call_arguments(m, x, resolve_to_number));
	t.node = x;
	return t;
}

/* For a parameter that is compared with a string, but is bound as a number or a blob. */
static struct typed beside_text(struct emit *m, const struct param *p, struct typed t)
{
	unsigned type = p->type & 0xff;

	if (p->value.type == VALUE_INT || p->value.type == VALUE_REAL)
		return typed_with(typed_of(p->value.type == VALUE_INT ? MY_BIGINT : MY_DOUBLE),
				  t.term);
	if ((type == TYPE_LONGLONG || type == TYPE_NEWDECIMAL) && as_sent(m, p, &t))
		return t;
	return VALUE(m, t, "CAST(% AS TEXT)", t); /* a string with a NUL comes as bytes */
}

struct typed parameter_beside(struct emit *m, struct typed t, struct typed with)
{
	const struct ast *x = t.node;

	/* SQLite's tables hold values as they were sent. */
	if (!t.param || x->kind != AST_PARAM ||
	    (with.column && with.column->flags & MY_FREE && !typed_is_number(with)))
		return t;

	const struct param *p = param_of(m, x);
	if (typed_is_text(with)) {
		m->d->text_params |= plan_param_bit(x->number);
		if (!p || params_suits_text(p))
			return t;
		t = beside_text(m, p, t);
	} else if (my_type_binary(with.type) && with.column) {
		m->d->bytes_params |= plan_param_bit(x->number);
		if (!p || params_suits_bytes(p))
			return t;
		t = beside_text(m, p, t);
	} else if (typed_is_number(with)) {
		m->d->number_params |= plan_param_bit(x->number);
		/* A FLOAT(8,2) equals the decimal 19.99, but not that double. */
		bool fixed = with.type.base == MY_FLOAT && with.type.scale < MY_SCALE_NONE;
		m->d->uncacheable |= fixed;
		if (!p || (params_suits_number(p) && !(fixed && p->type == TYPE_NEWDECIMAL)))
			return t;
		if (params_looks_large(p) && !params_is_large(p))
			t = VALUE(m, collate_text(m), "CAST(% AS TEXT)", t);
		else if (!as_sent(m, p, &t))
			t = typed_with(p->value.type == VALUE_REAL ? typed_of(MY_DOUBLE)
								   : collate_text(m),
				       t.term);
		t.literal = typed_is_double(t);
	} else {
		return t;
	}
	m->d->uncacheable = true;
	t.node = x;
	return t;
}

void parameter_beside_string(struct emit *m, struct typed *t, struct typed *string)
{
	static const struct ast zero = {.kind = AST_INTEGER, .text = {(const uint8_t *)"0", 1}};

	if (!is_untyped(m, *t) || !typed_is_text(*string) || !emit_follows_quirk(m, NULL))
		return;
	*t = parameter_beside(m, *t, *string);
	const struct ast *x = string->node;
	if (my_type_number(t->type) && x && x->kind == AST_TEXT && !x->text.n)
		*string = resolve(m, &zero);
}

struct typed parameter_operand(struct emit *m, const struct ast *x, struct typed t,
			       struct typed with)
{
	if (x->kind != AST_PARAM || emit_is_legacy(m) ||
	    (with.column && with.column->flags & MY_FREE))
		return t;
	t = parameter_as_double(m, t);
	if (!(t.param || typed_is_text(t)) ||
	    !(my_type_whole(with.type) || with.type.base == MY_DECIMAL))
		return t;

	const struct param *p = param_of(m, x);
	m->d->sum_params |= plan_param_bit(x->number);
	if (t.param && !is_returned(m) && (!p || params_suits_sum(p)))
		return VALUE(m, t, "(%+0)", t);
	m->d->uncacheable = true;
	t = convert_from_bytes(m, t);
	if (!p || params_is_large(p) || (p->value.type != VALUE_TEXT && !params_looks_large(p)))
		return t;

	struct decimal d = decimal_of_int(0);
	struct typed exact = typed_of(MY_DECIMAL);
	decimal_read(p->value.s, &d);
	exact.type.length = DECIMAL_PARAM_DIGITS;
	exact.type.scale = (uint8_t)(d.scale < DECIMAL_PARAM_SCALE ? d.scale : DECIMAL_PARAM_SCALE);
	exact.loose = params_is_string(p) && !(params_suits_sum(p) && my_type_whole(with.type));
	m->warns = true;
	return VALUE(m, exact, "my_as_decimal(%,%,%%)", t, exact.type.length, exact.type.scale,
		     m->strict ? ",1" : "");
}

/* The parameter's string; "0" if it has another value. */
static struct slice text_of(const struct emit *m, const struct ast *x)
{
	const struct param *p = param_of(m, x);

	return p && p->value.type == VALUE_TEXT ? p->value.s : slice_str("0");
}

static struct typed as_date(struct emit *m, struct typed t, struct typed date)
{
	return typed_with(date, clock_as(m, clock_argument(m, t, false), date.type));
}

/* A string parameter beside a date in IF, CASE or COALESCE: it keeps its time of day, even beside a
 * DATE. In a value that a write assigns it stays a string, which the column converts, so that the
 * plan can be cached. */
static struct typed chosen_date(struct emit *m, struct typed t, struct typed with)
{
	struct typed date = typed_result(with);
	struct slice text = text_of(m, t.node);

	if (with.type.base == MY_TIME || emit_is_legacy(m) ||
	    (m->d->kind != PLAN_READ && !scope_in_condition(m)))
		return typed_with(collate_text(m), t.term);
	m->d->uncacheable = true;
	date.not_null = false;
	if (slice_has(text, ":")) {
		date.type.base = MY_DATETIME;
		date.type.scale = slice_has(text, ".") ? 6 : date.type.scale;
	}
	return as_date(m, t, date);
}

struct typed parameter_chosen(struct emit *m, struct typed t, struct typed with)
{
	struct slice text = text_of(m, t.node);

	if (with.type.base == MY_JSON) /* a string would make the others strings too */
		return t;
	if (my_type_moment(with.type))
		return chosen_date(m, t, with);
	if (!my_type_number(with.type))
		return parameter_passed(m, t);
	if (!text.n || number_length(text) != text.n) {
		m->d->uncacheable = true;
		return parameter_passed(m, t);
	}
	t = parameter_operand(m, t.node, t, typed_of(MY_DECIMAL));
	t.loose = false;
	return t;
}

struct typed parameter_compared(struct emit *m, struct typed t, struct typed with)
{
	struct typed date = typed_of(MY_DATETIME);

	if (typed_is_text(with))
		return parameter_as_string(m, t);
	if (!my_type_moment(with.type) || with.type.base == MY_TIME || emit_is_legacy(m))
		return parameter_operand(m, t.node, t, with);
	m->d->uncacheable |= with.type.base == MY_DATE;
	if (with.type.base == MY_DATE && !slice_has(text_of(m, t.node), ":"))
		return as_date(m, t, typed_of(MY_DATE));
	date.type.scale = 6;
	return as_date(m, t, date);
}
