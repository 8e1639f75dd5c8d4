#include "agent/planner/expr/alike.h"

#include "agent/planner/expr/call/argument.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/parameter.h"

struct alike_part {
	struct alike_part *next;
	const struct term *before;
	struct typed value;
};

static struct typed common(const struct emit *m, struct typed a, struct typed b)
{
	if (a.type.is_unsigned ? a.declared : b.declared)
		typed_align_signs(m, &a.type, &b.type);
	return typed_common(a, b);
}

void alike_after(struct emit *m, struct alike *a, const struct term *before, struct typed t)
{
	struct alike_part *p = emit_memory(m, sizeof *p);

	a->all = common(m, a->first ? a->all : typed_of(MY_NULL), t);
	a->has_value |= t.not_null;
	if (!p)
		return;
	*p = (struct alike_part){.before = before, .value = t};
	*(a->last ? &a->last->next : &a->first) = p;
	a->last = p;
}

void alike_add(struct emit *m, struct alike *a, struct typed t)
{
	alike_after(m, a, term_word(m, a->first ? "," : ""), t);
}

void alike_when(struct emit *m, struct alike *a, struct typed test, struct typed t)
{
	alike_after(m, a, TERM(m, " WHEN % THEN ", test), t);
}

void alike_else(struct emit *m, struct alike *a, struct typed t)
{
	alike_after(m, a, term_word(m, " ELSE "), t);
}

static const struct term *convert(struct emit *m, struct typed t, struct typed all)
{
	if (my_type_number(t.type) && (typed_is_text(all) || my_type_binary(all.type))) {
		t = convert_to_text(m, t);
		if (my_type_binary(t.type))
			return t.term;
		return TERM(m, my_type_binary(all.type) ? "my_as_binary(%)" : "my_as_char(%)", t);
	}
	if (typed_is_json(m, t) && typed_is_text(all) && all.type.base != MY_JSON &&
	    emit_may_correct(m))
		return TERM(m, "my_as_char(%)", t); /* JSON functions must see a string */
	if (typed_is_single(t) && all.type.base == MY_DOUBLE)
		return TERM(m, "my_single(%)", t);
	if (typed_is_null(t) || t.type.base == MY_UNKNOWN)
		return t.term;
	if (typed_is_double(all) && !typed_is_double(t))
		return TERM(m, "my_double(%)", t);
	if (!my_type_moment(all.type) ||
	    (t.type.base == all.type.base && t.type.scale == all.type.scale))
		return t.term;
	if (emit_is_revised(m))
		t = clock_argument(m, t, all.type.base == MY_TIME);
	if (all.type.base != MY_TIME)
		t = my_type_moment(t.type) ? clock_date(m, t) : VALUE(m, t, "my_dated(%)", t);
	return clock_as(m, t, all.type);
}

static bool is_parameter(struct typed t)
{
	return t.node && t.node->kind == AST_PARAM;
}

/* The type in which GREATEST and LEAST compare. If one argument is a date or time, all are compared
 * as such. Beside a number, a parameter is a number too. */
static struct typed compared(const struct emit *m, const struct alike *a)
{
	struct typed moment = typed_of(MY_NULL);
	bool number = false, string = false;
	int digits = 0;

	for (const struct alike_part *p = a->first; p; p = p->next) {
		struct typed t = p->value;
		number |= my_type_number(t.type);
		string |= t.type.base >= MY_CHAR && !(t.node && t.node->kind == AST_PARAM);
		if (my_type_moment(t.type))
			moment = typed_common(moment, t);
		else if (t.node && !is_parameter(t) && argument_digits(t.node, t, true) > digits)
			digits = argument_digits(t.node, t, true);
	}
	if (moment.type.base != MY_DATE && digits > moment.type.scale && emit_is_revised(m))
		moment.type.scale = (uint8_t)digits;
	if (!typed_is_null(moment))
		return typed_result(moment);
	return number && !string && typed_is_text(a->all) ? typed_of(MY_DOUBLE) : a->all;
}

/* Parameters follow the other values. */
static struct alike with_parameters(struct emit *m, struct alike a)
{
	struct typed others = typed_of(MY_NULL);
	bool any = false;

	for (const struct alike_part *p = a.first; p; p = p->next) {
		any |= is_parameter(p->value);
		others = is_parameter(p->value) ? others : common(m, others, p->value);
	}
	if (!any)
		return a;
	a.all = others;
	for (struct alike_part *p = a.first; p; p = p->next) {
		if (!is_parameter(p->value))
			continue;
		p->value =
			(a.compares ? parameter_compared : parameter_chosen)(m, p->value, others);
		a.all = common(m, a.all, p->value);
	}
	return a;
}

struct typed alike_end(struct emit *m, const struct alike *given)
{
	const struct alike derived = with_parameters(m, *given), *a = &derived;
	struct typed all = a->compares ? compared(m, a) : a->all;
	struct term *list = term_list(m, "");
	uint32_t length = 0;

	all.hex = a->chooses && my_type_binary(all.type) && emit_is_revised(m);
	all.has_hex = false;
	all.dated &= a->chooses;
	all.of_json = a->chooses && typed_is_text(all) && emit_may_correct(m);
	for (const struct alike_part *p = a->first; p; p = p->next) {
		all.of_json &= typed_is_json(m, p->value) || p->value.of_json ||
			       typed_is_number(p->value) || typed_is_null(p->value);
		uint32_t n = typed_length(p->value);
		length = n > length ? n : length;
		all.hex &= p->value.hex || typed_is_null(p->value);
		all.has_hex |= a->chooses && p->value.has_hex;
		term_add(m, list, p->before);
		term_add(m, list, convert(m, p->value, all));
	}
	if (all.type.base == MY_VARCHAR)
		all.type.length = length;
	return typed_with(all, list);
}
