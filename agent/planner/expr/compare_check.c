/* Values that are compared with a date or time, but are not one, and likewise for numbers.
 *
 * Such a value must not select rows for a write: read as 0000-00-00, '' is before every date. What
 * MySQL 8.4 does depends on where the value comes from:
 *
 *                    strict write   other statements
 *   literal          1292           1525; in BETWEEN and IN, a warning and 0000-00-00
 *   parameter        1292           a warning and NULL
 *   variable, column 1292           a warning and 0000-00-00
 *   number           1292           a warning, and the date is compared as a number
 *
 * A literal fails when the statement is planned. The others fail only if they are evaluated,
 * because applications write `? = '' OR at >= ?`. */
#include "agent/planner/context/param.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/call/argument.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/lift.h"
#include "common/mysql/moment.h"
#include "common/mysql/number.h"
#include "common/mysql/stored.h"

#define SHOWN_MAX 128 /* of a value in a message */

enum defect {
	DEFECT_NONE,
	DEFECT_SUFFIX,	    /* other characters follow, as in 2024-01-05T10:00:00Z */
	DEFECT_ZERO,	    /* 0000-00-00, which sql_mode forbids */
	DEFECT_NO_SUCH_DAY, /* 2024-04-31, or 2024-00-00 if sql_mode forbids it */
	DEFECT_UNREADABLE,
};

enum origin { FROM_LITERAL, FROM_PARAMETER, FROM_VARIABLE };

struct constant {
	enum origin origin;
	struct slice text; /* of a number, its digits */
	bool number;
};

/* --- reading --- */

static enum defect defect_of_date(struct constant c, unsigned unwanted)
{
	unsigned rules = MOMENT_REVISED | (c.number ? MOMENT_NUMBER : 0);
	struct moment v;

	if (!moment_read_by(c.text, rules | MOMENT_BOUND, &v))
		return DEFECT_UNREADABLE;
	if (c.number)
		return DEFECT_NONE;

	enum moment_suffix suffix = moment_suffix_of(c.text);
	unsigned zeros = v.year || v.month || v.day ? STORED_NO_ZERO_IN_DATE : STORED_NO_ZERO_DATE;
	/* An application has added the time to an empty date. */
	if (unwanted & zeros && !v.month && !slice_has(c.text, "-") && slice_has(c.text, ":"))
		return DEFECT_UNREADABLE;
	bool exists = (v.month && v.day) ? moment_read_by(c.text, rules, &v) : !(unwanted & zeros);
	return suffix == MOMENT_SUFFIX_SIGNIFICANT ? DEFECT_UNREADABLE
	       : !exists ? (v.year || v.month || v.day ? DEFECT_NO_SUCH_DAY : DEFECT_ZERO)
	       : suffix == MOMENT_SUFFIX_NONE ? DEFECT_NONE
					      : DEFECT_SUFFIX;
}

/* A TIME is valid if a column would take it. */
static enum defect defect_of_time(struct constant c)
{
	struct my_type type = my_type(MY_TIME);
	struct stored_fault fault = {0};
	struct buf space;

	type.revised = type.corrected = true;
	buf_init(&space, MOMENT_TEXT_MAX);
	stored_value(&type, value_text(c.text), c.number, &space, &fault);
	buf_done(&space);
	return fault.number ? DEFECT_UNREADABLE : DEFECT_NONE;
}

static enum defect defect_of(struct constant c, bool time, unsigned unwanted)
{
	return time ? defect_of_time(c) : defect_of_date(c, unwanted);
}

/* `space` has NUMBER_TEXT_MAX bytes. The value is not NULL. */
static struct constant of_value(enum origin origin, struct value v, char *space)
{
	if (v.type != VALUE_INT && v.type != VALUE_REAL)
		return (struct constant){origin, v.s, false};

	size_t n = number_text(v.type == VALUE_INT ? (double)v.i : v.r, space);
	return (struct constant){origin, slice_of(space, n), true};
}

static struct constant of_param(const struct param *p, char *space)
{
	struct constant c = of_value(FROM_PARAMETER, p->value, space);

	c.number |= (p->type & 0xff) == TYPE_NEWDECIMAL;
	return c;
}

bool compare_suits_time(const struct param *p, bool time)
{
	char space[NUMBER_TEXT_MAX];

	return p->value.type == VALUE_NULL ||
	       defect_of(of_param(p, space), time, 0) != DEFECT_UNREADABLE;
}

/* false: the value is NULL, or is not known yet. */
static bool find_constant(struct emit *m, struct typed t, bool time, char *space,
			  struct constant *ret)
{
	const struct plan_session *s = m->c->session;
	const struct ast *x = t.node;

	if (x->kind == AST_PARAM) {
		if (lift_is(x)) /* only valid dates are lifted */
			return false;
		*(time ? &m->d->time_params : &m->d->date_params) |= plan_param_bit(x->number);
		if (x->number >= s->params_n || compare_suits_time(&s->params[x->number], time))
			return false;
		m->d->uncacheable = true;
		*ret = of_param(&s->params[x->number], space);
		return true;
	}
	if (x->kind == AST_VARIABLE) {
		const struct variable *v = t.literal ? variables_own(s->variables, x->text) : NULL;
		if (!v || v->type != VALUE_TEXT || v->as.base != MY_UNKNOWN)
			return false;
		*ret = (struct constant){FROM_VARIABLE, buf_slice(&v->text), false};
		return true;
	}
	if (!t.literal || t.hex || (x->kind != AST_TEXT && !my_type_number(t.type)))
		return false;
	/* A routine's variable has been replaced by a literal, which has a collation of its own. */
	*ret = (struct constant){
		s->frame && (x->kind != AST_TEXT || x->word) ? FROM_PARAMETER : FROM_LITERAL,
		x->kind == AST_TEXT ? x->text : term_print(m, t.term), x->kind != AST_TEXT};
	return emit_ok(m);
}

/* --- statements --- */

/* Stored definitions must keep working, whatever they compare. */
static bool is_definition(const struct emit *m)
{
	return m->views || m->view_names || m->in_rule || m->stored || m->locals || m->inlined;
}

/* Is it in a view whose rows a statement reads? Defining or describing the view always works. */
static bool is_read_view(const struct emit *m)
{
	return m->views && !m->view_names && !m->types_only && !m->stored;
}

static bool is_write(const struct emit *m)
{
	unsigned kind = m->statement ? m->statement->kind : AST_NULL;

	return kind == AST_INSERT || kind == AST_UPDATE || kind == AST_DELETE;
}

static bool is_strict_write(const struct emit *m)
{
	if (m->views || m->in_rule)
		return false;
	if (m->locals)
		return m->strict && scope_in_condition(m);
	return !m->stored && is_write(m) && !stored_lax(m, m->statement);
}

static bool is_list(enum compare_use use)
{
	return use == USE_IN || use == USE_BETWEEN;
}

/* Did release 0.4.0 select the rows that the application meant? An equality finds at most zero
 * dates, `due <> ''` finds all others, and a query does no harm. */
static bool may_be_intended(const struct emit *m, struct constant c, enum compare_use use)
{
	if (c.origin == FROM_PARAMETER && !is_write(m) && !is_definition(m))
		return true;
	return use == USE_EQUAL ||
	       ((use == USE_UNEQUAL || use == USE_IN) && c.origin == FROM_LITERAL && !c.text.n);
}

static void describe(struct constant c, struct typed with, bool strict, struct err *ret)
{
	int shown = (int)(c.text.n < SHOWN_MAX ? c.text.n : SHOWN_MAX);
	const char *text = shown ? (const char *)c.text.p : "";
	unsigned base = with.type.base;

	if (strict)
		my_refuse(ret, 1292, "22007", "Incorrect %s value: '%.*s'",
			  base == MY_DATE   ? "date"
			  : base == MY_TIME ? "time"
					    : "datetime",
			  shown, text);
	else
		my_refuse(ret, 1525, "HY000", "Incorrect %s value: '%.*s'",
			  base == MY_DATE	 ? "DATE"
			  : base == MY_TIME	 ? "TIME"
			  : base == MY_TIMESTAMP ? "TIMESTAMP"
						 : "DATETIME",
			  shown, text);
}

/* A constant of this type, which needs no further check. */
static struct typed substitute(struct typed t, enum my_base base, const struct term *term)
{
	static const struct ast null = {.kind = AST_NULL}, moment = {.kind = AST_MOMENT};
	struct typed r = typed_with(typed_of(base), term);

	r.node = base == MY_NULL ? &null : &moment;
	r.not_null = base != MY_NULL && t.not_null;
	return r;
}

static struct typed fail_if_evaluated(struct emit *m, struct typed t, const struct err *e)
{
	size_t at = m->out->len;

	if (!m->c->session->functions)
		emit_fail(m, e->detail.number, e->detail.state, "%s", e->text);
	emit_condition(m, e);
	return substitute(t, MY_NULL, TERM(m, "my_fail(%)", term_take(m, at)));
}

/* Is it an error in a statement that is not a strict write? */
static bool is_always_error(const struct emit *m, struct constant c, bool time,
			    enum compare_use use)
{
	if (c.origin == FROM_PARAMETER)
		return false;
	if (time) /* MySQL's results differ by operator and index. A query compares strings. */
		return is_list(use) || c.number || (is_write(m) && c.text.n);
	return !c.number && !is_list(use) && (c.origin == FROM_LITERAL || use == USE_EQUAL);
}

/* What is compared if the statement does not fail. */
static struct typed fallback(struct emit *m, struct typed t, struct constant c, bool time,
			     enum compare_use use)
{
	struct moment v;

	/* Release 0.4.0 ignored an offset such as +0200, which is closer than 0000-00-00. */
	if (!m->c->session->variables->defaults.rejects && !time && !c.number &&
	    moment_read(c.text, &v) && v.month)
		return t;
	if (c.origin == FROM_PARAMETER)
		return time && !c.number && moment_read_time(c.text, &v)
			       ? t
			       : substitute(t, MY_NULL, term_word(m, "NULL"));
	t.incomparable = !time || !is_list(use);
	return time || c.number ? t : substitute(t, MY_DATE, term_word(m, "'0000-00-00'"));
}

static struct typed unreadable(struct emit *m, struct typed t, struct constant c, struct typed with,
			       enum compare_use use)
{
	const struct node_defaults *defaults = &m->c->session->variables->defaults;
	bool time = with.type.base == MY_TIME, rejects = is_always_error(m, c, time, use);
	/* MySQL lets `starts <> ''` pass. */
	bool strict =
		is_strict_write(m) && !(time && !c.text.n && !rejects && c.origin == FROM_LITERAL);
	struct err e, warning;

	describe(c, with, true, &warning);
	describe(c, with, strict, &e);
	if (rejects && is_read_view(m) && defaults->mysql) {
		if (defaults->rejects)
			return fail_if_evaluated(m, t, m->strict ? &warning : &e);
		emit_reject(m, e.detail.number, e.detail.state, "%s", e.text);
	}
	if (!defaults->rejects && may_be_intended(m, c, use)) {
		if (is_definition(m))
			return t;
		if (c.origin == FROM_PARAMETER && !is_write(m)) {
			emit_warning(m, warning.detail.number,
				     "%s (it matches no row with mysql_checks = reject)",
				     warning.text);
			return t;
		}
		if (strict || (rejects && (is_write(m) || defaults->mysql)))
			emit_reject(m, warning.detail.number, e.detail.state, "%s", warning.text);
		else
			emit_warning(m, warning.detail.number, "%s", warning.text);
		return fallback(m, t, c, time, use);
	}
	if (strict && (c.origin != FROM_LITERAL || is_definition(m)))
		return fail_if_evaluated(m, t, &e);
	if (is_definition(m))
		return t;

	if (strict || (rejects && is_write(m)))
		emit_fail(m, e.detail.number, e.detail.state, "%s", e.text);
	else if (rejects && defaults->mysql)
		emit_reject(m, e.detail.number, e.detail.state, "%s", e.text);
	else
		emit_warning(m, warning.detail.number, "%s", warning.text);
	return fallback(m, t, c, time, use);
}

struct typed compare_check(struct emit *m, struct typed t, struct typed with, enum compare_use use)
{
	bool time = with.type.base == MY_TIME;
	char space[NUMBER_TEXT_MAX];
	struct constant c;
	struct err e;

	if (!my_type_moment(with.type) || (with.column && with.column->flags & MY_FREE) ||
	    my_type_moment(t.type) || t.incomparable || !t.node ||
	    !find_constant(m, t, time, space, &c))
		return t;

	enum defect defect = defect_of(c, time, c.origin == FROM_PARAMETER ? 0 : clock_unwanted(m));
	if (defect == DEFECT_UNREADABLE)
		return unreadable(m, t, c, with, use);
	if (!defect || c.origin == FROM_PARAMETER || is_definition(m) ||
	    !m->c->session->variables->defaults.compat)
		return t;

	/* The value has an obvious meaning, with which earlier releases ran the statement. */
	bool strict = is_strict_write(m);
	bool warns =
		!strict && (defect == DEFECT_SUFFIX || (defect == DEFECT_ZERO && is_list(use)));
	describe(c, with, strict || warns, &e);
	if (!warns)
		emit_reject(m, e.detail.number, e.detail.state, "%s", e.text);
	else
		emit_warning(m, e.detail.number, "%s", e.text);
	return t;
}

static bool names_column(const struct ast *x)
{
	for (const struct ast *child = x->first; child; child = child->next)
		if (names_column(child))
			return true;
	return x->kind == AST_COLUMN;
}

/* The result of arithmetic, as in `at > NOW() - 86400`, need not be a date. */
static struct typed number_as_bound(struct emit *m, struct typed t, struct typed with)
{
	bool fails = is_strict_write(m) && m->c->session->variables->defaults.rejects;

	if (t.literal || t.bare || t.incomparable || m->in_rule || !emit_is_corrected(m))
		return t;
	m->warns |= !fails;
	return VALUE(m, t, "my_date_bound(%,%,%)", t, with.type.base != MY_DATE, fails);
}

struct typed compare_require_time(struct emit *m, struct typed t, struct typed with)
{
	bool time = with.type.base == MY_TIME;

	if (!my_type_moment(with.type) || (with.column && with.column->flags & MY_FREE) ||
	    m->function_limit)
		return t;
	if (my_type_number(t.type) && t.type.base != MY_YEAR && !time)
		return number_as_bound(m, t, with);
	if (!typed_is_text(t) || t.type.base == MY_JSON || t.literal || t.dated ||
	    (t.node && t.node->kind == AST_PARAM))
		return t;
	if (time && is_strict_write(m)) {
		struct my_column column = {.name = slice_str("time"), .type = my_type(MY_TIME)};
		bool by_row = m->by_row;
		column.type.scale = 6;
		m->by_row = false;
		t.term =
			stored_convert(m, t, &(struct my_table){.name = slice_str("")}, &column, 1);
		m->by_row = by_row;
	} else if (!time && t.column && !with.column && !m->locals &&
		   !m->c->session->variables->defaults.rejects) {
		t.term = argument_require(m, t, "date").term; /* it affects only the invalid rows */
	} else if (!time && (is_strict_write(m) || (is_write(m) && !is_definition(m) && t.node &&
						    !names_column(t.node)))) {
		t.term = TERM(m, "my_sure_date(%)", t);
		t.term = argument_require(m, t, "date").term;
		/* CONCAT('', ' 00:00:00') is a zero date. */
		if (clock_unwanted(m) && is_strict_write(m) && !emit_is_legacy(m) &&
		    (m->c->session->variables->defaults.rejects ||
		     (t.node && t.node->kind == AST_CALL && call_is(t.node, "CONCAT"))))
			t.term = TERM(m, "my_nonzero(%,%,1)", t, clock_unwanted(m));
	}
	return t;
}

struct typed compare_require_number(struct emit *m, struct typed t, struct typed with)
{
	const struct plan_session *s = m->c->session;
	const struct ast *x = t.node;
	struct err e;

	if (m->strict || !x || lift_is(x) || is_definition(m) || !is_strict_write(m) ||
	    !my_type_number(with.type) || (with.column && with.column->flags & MY_FREE))
		return t;

	/* parameter_beside() keeps such a parameter from using a cached plan. */
	struct value v = x->kind == AST_TEXT ? value_text(x->text)
			 : x->kind == AST_PARAM && x->number < s->params_n
				 ? s->params[x->number].value
				 : value_null();
	if (v.type != VALUE_TEXT)
		return t;
	struct slice rest = v.s;
	while (slice_take(&rest, " "))
		continue;
	if (!rest.n || number_length(rest))
		return t;
	m->d->uncacheable = true;
	my_refuse(&e, 1292, "22007", "Truncated incorrect DECIMAL value: '%.*s'",
		  (int)(v.s.n < SHOWN_MAX ? v.s.n : SHOWN_MAX), (const char *)v.s.p);
	return fail_if_evaluated(m, t, &e);
}
