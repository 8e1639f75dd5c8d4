#include "agent/planner/expr/lift.h"

#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/constant.h"
#include "agent/planner/expr/resolve.h"
#include "common/mysql/moment.h"
#include "common/mysql/number.h"
#include "common/mysql/stored.h"

#include <math.h>
#include <string.h>

#define INTEGER_DIGITS 18 /* that always fit into 64 bits */
#define REAL_DIGITS 15	  /* that a double keeps */
#define INT_DIGITS 10	  /* with so many, the value decides between INT and BIGINT */

/* --- values --- */

static bool is_integer(struct slice s, size_t digits_max)
{
	for (size_t i = 0; i < s.n; i++)
		if (s.p[i] < '0' || s.p[i] > '9')
			return false;
	return s.n > 0 && s.n <= digits_max;
}

/* 2024-02-29 or 2024-02-29 23:59:59[.999999], without zero parts */
static bool is_timestamp(struct slice s)
{
	static const char format[] = "0000-00-00 00:00:00.000000";
	struct moment read;

	if (s.n != 10 && s.n != 19 && (s.n < 21 || s.n >= sizeof format))
		return false;
	for (size_t i = 0; i < s.n; i++)
		if (format[i] == '0' ? s.p[i] < '0' || s.p[i] > '9' : s.p[i] != format[i])
			return false;
	return moment_read(s, &read) && read.year && read.month && read.day;
}

/* Trailing spaces, zero bytes and invalid UTF-8 have rules of their own. */
static bool is_ordinary_string(struct slice s, bool any_letters)
{
	return (!s.n || s.p[s.n - 1] != ' ') && value_bytes(s).type == VALUE_TEXT &&
	       (any_letters || slice_is_ascii(s));
}

static bool has_digits_of(struct slice s, struct my_type type)
{
	const uint8_t *point = memchr(s.p, '.', s.n);
	bool leading_zero = s.n > 1 && s.p[0] == '0' && s.p[1] != '.';

	return !leading_zero && s.n - (point != NULL) == type.length &&
	       type.length <= REAL_DIGITS &&
	       (point ? s.p + s.n - point - 1 == type.scale : s.n != INT_DIGITS);
}

/* An integer, or else a number's digits as a string, whose .p is NULL without memory. */
static struct value number_of(struct slice digits, bool negative, struct ast_memory *memory)
{
	if (is_integer(digits, INTEGER_DIGITS))
		return value_int(negative ? -number_read_int(digits) : number_read_int(digits));
	uint8_t *text = ast_allocate(memory, digits.n + 1);
	if (text) {
		text[0] = '-';
		memcpy(text + negative, digits.p, digits.n);
	}
	return value_text(slice_of(text, text ? digits.n + negative : 0));
}

/* SQLite reads a few decimal fractions as another double than the nearest one. A real is therefore
 * bound as its digits, so that a literal elsewhere still equals it. */
static bool convert(const struct lift *l, const struct shape_literal *literal,
		    struct ast_memory *memory, struct value *ret, bool *ret_numeral)
{
	bool number = literal->kind != S_TEXT;
	struct value v = number ? number_of(literal->value, l->negative, memory)
				: value_text(literal->value);
	struct stored_fault fault = {0};
	char digits[40];
	struct buf space;

	if (my_type_moment(l->type)
		    ? number || moment_without_offset(v.s).n < v.s.n
		    : number && v.type != VALUE_INT && !(v.s.p && my_type_number(l->type)))
		return false;
	buf_init(&space, SQL_REQUEST_BYTES_MAX);
	v = stored_wanted(&l->type, stored_value(&l->type, v, number, &space, &fault), l->unwanted,
			  &fault);
	bool fits = buf_ok(&space) && !fault.number && !fault.cut && v.type != VALUE_NULL &&
		    !(l->nonzero && (v.type != VALUE_INT || v.i == 0));
	*ret_numeral = !l->exact &&
		       (v.type == VALUE_REAL || (v.type == VALUE_INT && !my_type_whole(l->type)));
	if (v.type == VALUE_REAL && !l->exact) {
		fits &= isfinite(v.r) && (v.r != 0 || !signbit(v.r));
		value_real_text(v.r, digits, sizeof digits);
		v = value_text(slice_str(digits));
	}
	if (v.type == VALUE_TEXT || v.type == VALUE_BLOB)
		v.s = ast_keep(memory, v.s);
	buf_done(&space);
	*ret = v;
	return fits;
}

static bool value_for(const struct lift *l, const struct shape_literal *literal,
		      struct ast_memory *memory, struct value *ret)
{
	struct slice s = literal->value;
	bool is_string = literal->kind == S_TEXT, numeral;

	switch (l->use) {
	case LIFT_PINNED:
	case LIFT_UNDECIDED:
		*ret = value_null();
		return slice_eq(literal->token, l->token);
	case LIFT_INTEGER:
		*ret = number_of(s, l->negative, memory);
		return is_integer(s, is_string ? REAL_DIGITS : INTEGER_DIGITS);
	case LIFT_DECIMAL:
		*ret = number_of(s, l->negative, memory);
		return !is_string && s.n <= REAL_DIGITS;
	case LIFT_STRING:
		*ret = value_text(ast_keep(memory, s));
		return is_string && is_ordinary_string(s, l->any_letters);
	case LIFT_BYTES:
		*ret = value_blob(ast_keep(memory, s));
		return is_string;
	case LIFT_TIMESTAMP:
		*ret = value_text(ast_keep(memory, s));
		return is_timestamp(s);
	case LIFT_OPERAND:
		*ret = number_of(s, false, memory);
		return has_digits_of(s, l->type);
	case LIFT_STORED:
		return convert(l, literal, memory, ret, &numeral) && numeral == l->numeral;
	}
	return false;
}

bool lift_bind(const struct lift *lifts, const struct shape *shape, struct plan *d)
{
	struct value *v = ast_allocate(&d->memory, (shape->literals_n + 1) * sizeof *v);

	for (uint32_t i = 0; v && i < shape->literals_n; i++)
		if (!value_for(&lifts[i], &shape->literals[i], &d->memory, &v[i]) ||
		    ((v[i].type == VALUE_TEXT || v[i].type == VALUE_BLOB) && !v[i].s.p))
			return false;
	d->values = shape->has_params ? NULL : v;
	return v;
}

/* --- candidates --- */

void lift_begin(struct lifting *l, const struct shape *shape)
{
	l->shape = shape;
	l->any = l->again = false;
	for (uint32_t i = 0; i < shape->literals_n; i++)
		l->lifts[i] = (struct lift){.use = shape->has_params ? LIFT_PINNED : LIFT_UNDECIDED,
					    .token = shape->literals[i].token};
}

bool lift_settle(struct lifting *l)
{
	for (uint32_t i = 0; i < l->shape->literals_n; i++) {
		if (l->lifts[i].use == LIFT_UNDECIDED) {
			l->lifts[i].use = LIFT_PINNED;
			l->again |= l->any;
		}
	}
	return !l->again;
}

struct lift_search {
	struct lifting *lifting;
	const uint8_t *sql;
	bool lifted[SHAPE_LITERALS_MAX];
};

static void replace(struct lift_search *s, struct ast *x, int place)
{
	const struct shape *shape = s->lifting->shape;
	bool negative = x->kind == AST_OP && x->word == S_MINUS && !x->first->next;
	bool binary = x->kind == AST_INTRODUCED && slice_is(x->text, "binary");
	const struct ast *literal = negative || binary ? x->first : x;
	bool number = literal->kind == AST_INTEGER || literal->kind == AST_DECIMAL;

	if (place == LIFT_IN_SUM ? !number || negative
				 : !number && (negative || literal->kind != AST_TEXT))
		return;
	for (uint32_t i = 0; i < shape->literals_n; i++) {
		struct slice token = shape->literals[i].token;
		struct lift *l = &s->lifting->lifts[i];
		if (token.p != s->sql + literal->at || token.n != literal->n ||
		    l->use == LIFT_PINNED)
			continue;
		*l = (struct lift){.use = LIFT_UNDECIDED,
				   .place = place,
				   .negative = negative,
				   .binary = binary,
				   .token = token};
		*x = (struct ast){.kind = AST_PARAM,
				  .flags = AST_F_LIFTED,
				  .at = x->at,
				  .n = x->n,
				  .next = x->next};
		x->number = i;
		s->lifted[i] = s->lifting->any = true;
		return;
	}
}

static bool is_comparison(const struct ast *x)
{
	return x->kind == AST_OP &&
	       (compare_sign(x->word) || x->word == W_BETWEEN || x->word == W_IN);
}

/* The first of the values that a column is compared with; or NULL. */
static struct ast *compared_values(const struct ast *x)
{
	if (!is_comparison(x) || x->first->kind != AST_COLUMN)
		return NULL;
	return x->first->next->kind == AST_LIST ? x->first->next->first : x->first->next;
}

static void search_assignment(struct lift_search *s, struct ast *value)
{
	bool is_sum = value->kind == AST_OP && (value->word == S_PLUS || value->word == S_MINUS);
	struct ast *operand =
		is_sum && value->first->kind == AST_COLUMN ? value->first->next : NULL;

	if (operand && operand->at + operand->n == value->at + value->n)
		replace(s, operand, LIFT_IN_SUM);
	else
		replace(s, value, LIFT_IN_ROW);
}

/* It enters no expression whose text may become a column's name or part of a message. */
static void search(struct lift_search *s, struct ast *x)
{
	switch (x->kind) {
	case AST_ROWS:
		for (struct ast *row = x->first; row; row = row->next)
			for (struct ast *value = row->first; value; value = value->next)
				replace(s, value, LIFT_IN_ROW);
		return;
	case AST_SET:
	case AST_UPSERT:
		for (struct ast *a = x->first; a && a->kind == AST_ASSIGN; a = a->next)
			search_assignment(s, a->first->next);
		return;
	case AST_OP:
		for (struct ast *value = compared_values(x); value; value = value->next)
			replace(s, value, LIFT_IN_CONDITION);
		if (!is_comparison(x) && x->word != W_AND && x->word != W_OR && x->word != W_NOT)
			return;
		[[fallthrough]];
	case AST_SELECT:
	case AST_INSERT:
	case AST_UPDATE:
	case AST_DELETE:
	case AST_COMPOUND:
	case AST_BRANCH:
	case AST_WITH:
	case AST_CTE:
	case AST_FROM:
	case AST_JOIN:
	case AST_DERIVED:
	case AST_ON:
	case AST_WHERE:
	case AST_SUBQUERY:
	case AST_EXISTS:
		for (x = x->first; x; x = x->next)
			search(s, x);
		return;
	default:
		return;
	}
}

void lift_statement(struct emit *m, struct ast *x)
{
	struct lift_search s = {.lifting = m->c->lifting, .sql = m->sql.p};

	if (!s.lifting)
		return;
	s.lifting->any = s.lifting->again = false;
	search(&s, x);
	for (uint32_t i = 0; i < s.lifting->shape->literals_n; i++)
		if (!s.lifted[i])
			s.lifting->lifts[i].use = LIFT_PINNED;
}

/* --- uses --- */

static bool is_same_use(const struct lift *a, const struct lift *b)
{
	return a->use == b->use && a->any_letters == b->any_letters && a->nonzero == b->nonzero &&
	       a->exact == b->exact && a->type.base == b->type.base &&
	       a->type.length == b->type.length && a->type.scale == b->type.scale &&
	       a->type.is_unsigned == b->type.is_unsigned &&
	       a->type.collation == b->type.collation && a->type.legacy == b->type.legacy &&
	       a->type.values == b->type.values;
}

/* Pins the literal unless it suits `wanted`, and has had no other use. */
static void decide(struct emit *m, const struct ast *x, struct lift wanted)
{
	struct lifting *all = m->c->lifting;
	struct lift *l = &all->lifts[x->number];
	struct value unused;

	if (l->use == LIFT_UNDECIDED
		    ? value_for(&wanted, &all->shape->literals[x->number], m->memory, &unused)
		    : is_same_use(l, &wanted))
		*l = wanted;
	else
		l->use = LIFT_PINNED;
	all->again |= l->use == LIFT_PINNED;
}

static enum lift_use use_beside(struct typed column, bool binary)
{
	unsigned base = column.type.base;

	if (!typed_is_kept(column) || column.column->flags & MY_FREE || column.utc || column.keyed)
		return LIFT_PINNED;
	if (binary)
		return base == MY_BINARY || base == MY_VARBINARY ? LIFT_BYTES : LIFT_PINNED;
	if (base >= MY_TINYINT && base <= MY_BIGINT)
		return LIFT_INTEGER;
	if (base == MY_DECIMAL && column.type.length <= REAL_DIGITS)
		return LIFT_DECIMAL;
	if (base == MY_DATE || base == MY_DATETIME || base == MY_TIMESTAMP)
		return LIFT_TIMESTAMP;
	return typed_is_text(column) && base != MY_JSON ? LIFT_STRING : LIFT_PINNED;
}

static bool is_utf8mb4(struct my_type type)
{
	const struct my_collation *c = collation_of(type.collation);

	return c && strcmp(c->charset, "utf8mb4") == 0;
}

void lift_compared(struct emit *m, const struct ast *x)
{
	const struct ast *first = m->c->lifting ? compared_values(x) : NULL;
	bool any = false, all = true;

	for (const struct ast *value = first; value; value = value->next) {
		any |= lift_is(value);
		all &= lift_is(value);
	}
	if (!any)
		return;
	struct typed column = resolve_raw(m, x->first);
	for (const struct ast *value = first; value; value = value->next) {
		if (!lift_is(value))
			continue;
		struct lift wanted = m->c->lifting->lifts[value->number];
		/* Lift a list only as a whole: its other items affect how it is compared. */
		wanted.use = all && emit_ok(m) ? use_beside(column, wanted.binary) : LIFT_PINNED;
		wanted.any_letters = is_utf8mb4(column.type) && is_utf8mb4(collate_text(m).type);
		decide(m, value, wanted);
	}
}

void lift_stored(struct emit *m, const struct ast *x, const struct my_column *column,
		 struct my_type type)
{
	struct lift wanted = m->c->lifting->lifts[x->number];
	struct value unused;

	wanted.use = column->flags & MY_FREE || clock_shifts(m, column) ? LIFT_PINNED : LIFT_STORED;
	if (wanted.binary ? !my_type_binary(type) : collate_restores(m, type))
		wanted.use = LIFT_PINNED;
	wanted.type = type;
	wanted.exact = constant_is_exact_for(m, column->type);
	wanted.unwanted = clock_unwanted(m);
	wanted.nonzero = column->flags & MY_AUTO_INCREMENT;
	if (wanted.use == LIFT_STORED)
		convert(&wanted, &m->c->lifting->shape->literals[x->number], m->memory, &unused,
			&wanted.numeral);
	decide(m, x, wanted);
	emit_printf(m, wanted.numeral ? "(?%u+0)" : "?%u", (unsigned)x->number + 1);
}

bool lift_resolve(struct emit *m, const struct ast *x, struct typed *ret_value)
{
	const struct shape_literal *literal = &m->c->lifting->shape->literals[x->number];
	struct lift wanted = m->c->lifting->lifts[x->number];
	const struct ast number = {.kind = literal->kind == S_INTEGER ? AST_INTEGER : AST_DECIMAL,
				   .text = literal->value};

	if (wanted.place == LIFT_IN_CONDITION)
		return false;
	wanted.use = wanted.place == LIFT_IN_SUM ? LIFT_OPERAND : LIFT_PINNED;
	if (wanted.use == LIFT_OPERAND) {
		*ret_value = VALUE(m, constant_resolve(m, &number),
				   number.kind == AST_INTEGER ? "?%" : "(?%+0)",
				   (unsigned)x->number + 1);
		wanted.type = ret_value->type;
	}
	decide(m, x, wanted);
	return wanted.use == LIFT_OPERAND;
}
