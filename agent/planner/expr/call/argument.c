#include "agent/planner/expr/call/argument.h"

#include "agent/planner/context/param.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/clock.h"
#include "common/mysql/number.h"

#include <string.h>

#define SECOND_DIGITS_MAX 6

static struct typed checked(struct emit *m, struct typed t, const char *kind)
{
	const struct node_defaults *defaults = &m->c->session->variables->defaults;

	if (!m->strict || m->in_rule || m->function_limit || !defaults->mysql ||
	    !emit_is_corrected(m))
		return t;
	m->warns |= !defaults->rejects;
	return VALUE(m, t, "my_checked_%(%,%)", kind, t, defaults->rejects);
}

struct typed argument_require(struct emit *m, struct typed t, const char *kind)
{
	bool may_be_string = t.param || (typed_is_text(t) && t.type.base != MY_JSON && !t.dated);

	return may_be_string ? checked(m, t, kind) : t;
}

struct typed argument_require_date(struct emit *m, struct typed t)
{
	return typed_is_number(t) ? checked(m, t, "date") : argument_require(m, t, "date");
}

struct typed argument_number(struct emit *m, struct typed t)
{
	/* The numeric value of a hex literal, ENUM, SET or date is not that of its string. */
	if (t.hex || typed_is_choice(t) || my_type_moment(t.type))
		return convert_to_number(m, t);
	return convert_from_bytes(m, t);
}

struct typed argument_mask(struct emit *m, const struct ast *x)
{
	if (!emit_may_correct(m))
		return argument_amount(m, x);
	return argument_require(m, argument_number(m, resolve_argument(m, x)), "number");
}

struct typed argument_amount(struct emit *m, const struct ast *x)
{
	struct typed given = resolve_argument(m, x), t = argument_number(m, given);
	bool large = typed_is_large(t) && (!given.hex || emit_may_correct(m));

	/* From 2^63 on, it would pass for a negative number. */
	return large || (t.type.base == MY_DECIMAL && x->kind == AST_INTEGER)
		       ? VALUE(m, typed_of(MY_BIGINT), "my_least(%,9223372036854775807)", t)
		       : argument_require(m, t, "number");
}

bool argument_known(struct emit *m, const struct ast *x, int64_t *ret)
{
	const struct plan_session *s = m->c->session;
	struct value v = value_null();
	const struct variable *own;

	if (x->kind == AST_OP && x->word == S_MINUS && !x->first->next &&
	    x->first->kind == AST_INTEGER) {
		*ret = -number_read_int(x->first->text);
		return true;
	}
	m->d->uncacheable |= x->kind == AST_PARAM || x->kind == AST_VARIABLE;
	if (x->kind == AST_INTEGER || x->kind == AST_TEXT)
		v = value_text(x->text);
	else if (x->kind == AST_PARAM && x->number < s->params_n)
		v = s->params[x->number].value;
	else if (x->kind == AST_VARIABLE && !m->assigned_n &&
		 (own = variables_own(s->variables, x->text)) && own->type == VALUE_INT)
		v = value_text(buf_slice(&own->text));
	if (v.type != VALUE_INT && v.type != VALUE_TEXT)
		return false;
	*ret = v.type == VALUE_INT ? v.i : number_read_int(v.s);
	return true;
}

struct typed argument_moment(struct emit *m, const struct ast *x)
{
	return clock_argument(m, argument_year(m, resolve_argument(m, x)), false);
}

struct typed argument_year(struct emit *m, struct typed t)
{
	return t.type.base == MY_YEAR ? VALUE(m, typed_of(MY_DATE), "(my_digits(%,4)||'-00-00')", t)
				      : t;
}

bool argument_counts(const struct ast *call, unsigned place)
{
	static const struct {
		const char *names;
		unsigned places; /* a bit for each */
	} counts[] = {
		{"ELT SPACE FROM_DAYS INET_NTOA", 1},
		{"LEFT RIGHT REPEAT LPAD RPAD WEEK YEARWEEK", 2},
		{"MAKEDATE PERIOD_ADD PERIOD_DIFF", 1 | 2},
		{"LOCATE SUBSTRING_INDEX", 4},
		{"INSERT CONV", 2 | 4},
	};

	if (call_is(call, "INTERVAL"))
		return true;
	for (size_t i = 0; i < sizeof counts / sizeof counts[0] && place < 3; i++)
		if (counts[i].places >> place & 1 && call_is(call, counts[i].names))
			return true;
	return false;
}

/* The number of fractional digits with which a literal is written. */
static size_t written_digits(struct slice text)
{
	const uint8_t *point = text.n ? memrchr(text.p, '.', text.n) : NULL;
	size_t n = 0;

	while (point && point + 1 + n < text.p + text.n && point[1 + n] >= '0' &&
	       point[1 + n] <= '9')
		n++;
	return n;
}

int argument_digits(const struct ast *x, struct typed t, bool of_moment)
{
	size_t n = t.type.scale;

	if (t.type.base == MY_UNKNOWN)
		return -1;
	if (x->kind == AST_TEXT && of_moment)
		n = written_digits(x->text);
	else if (typed_is_text(t) && of_moment && !t.column)
		return -1;
	else if (typed_is_text(t) || my_type_binary(t.type))
		n = SECOND_DIGITS_MAX;
	return n < SECOND_DIGITS_MAX ? (int)n : SECOND_DIGITS_MAX;
}

struct typed argument_show_digits(struct emit *m, struct typed t, int digits)
{
	if (digits < 0 || t.type.base == MY_DATE || !my_type_moment(t.type))
		return t;
	t.type.scale = (uint8_t)digits;
	return typed_with(t, clock_as(m, t, t.type));
}
