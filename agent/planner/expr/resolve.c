#include "agent/planner/expr/resolve.h"

#include "agent/planner/ddl/portable.h"
#include "agent/planner/ddl/view_names.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/alike.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/cast.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/constant.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/expr/operator.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/subquery.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/select.h"
#include "agent/planner/rules/hidden.h"
#include "agent/planner/rules/program.h"
#include "common/mysql/schema/type_read.h"

#include <string.h>

#define REPEATED_HEIGHT_MAX 4

/* May it have another value each time that it is evaluated? */
static bool varies(const struct ast *x)
{
	return function_is_random(x) || assigned_within(x);
}

/* --- names --- */

/* Resolves the expression of a select alias. Names in it do not refer to aliases, except to the
 * earlier ones that a subquery in the select list can see. */
static struct typed item_of(struct emit *m, const struct scope_item *item, const struct ast *name)
{
	const struct scope *outer = m->scope;
	bool listing = item->scope && item->scope->listing;
	struct scope plain = item->scope ? *item->scope : *outer;
	bool beside = m->beside, inner = item->scope && item->scope->tables != outer->tables &&
					 select_aggregates(item->x);

	if (inner && outer->clause == CLAUSE_WHERE)
		emit_fail(m, 1247, "42S22",
			  "Reference '%.*s' not supported (reference to group function)",
			  (int)item->name.n, (const char *)item->name.p);
	if (plain.firsts && plain.select != outer->select) {
		plain.select->exposes_first = true;
		plain.firsts = false;
	}
	plain.items_n = listing ? (uint32_t)(item - plain.items) : 0;
	if (scope_in_aggregate(plain.having, name) || scope_in_aggregate(plain.order, name))
		plain.grouped = NULL;
	m->scope = &plain;
	m->beside |= inner;
	struct typed t = resolve(m, item->x);
	m->beside = beside;
	m->scope = outer;
	return inner ? VALUE(m, t, "(SELECT %)", t) : t;
}

struct typed resolve_column(struct emit *m, const struct scope_table *table,
			    const struct scope_column *c)
{
	bool is_view = c->table && c->table->is_view;
	struct typed t = {.term = scope_term(m, table, c),
			  .type = m->function_limit ? my_type(MY_UNKNOWN)
						    : c->type, /* nothing is converted */
			  .bare = !c->as.p,
			  .declared = !c->widened,
			  .not_null = c->flags & MY_NOT_NULL,
			  .quotient = c->inner && c->inner->quotient,
			  .fraction = c->inner && c->inner->fraction,
			  .coercion = c->inner && c->inner->coercible ? 4 : 2,
			  .column = c,
			  .table = table};

	/* A view or a subquery has converted it already. */
	t.utc = t.type.base == MY_TIMESTAMP && !c->inner && !is_view && clock_has_zone(m);
	return c->column && !is_view && !(c->flags & MY_FREE) ? convert_to_key(m, t) : t;
}

static struct typed column(struct emit *m, const struct ast *x)
{
	const struct scope_table *table = NULL;
	const struct scope_item *item = NULL;
	const struct scope_column *c = scope_find(m, x, &table, &item);

	if (c && m->view_names)
		view_names_column(m, x, table);
	if (!emit_ok(m) || (!item && !c))
		return typed_of(MY_UNKNOWN);
	return outer_tied(m, item ? item_of(m, item, x) : resolve_column(m, table, c));
}

/* DEFAULT(a) */
static struct typed default_of(struct emit *m, const struct ast *x)
{
	const struct scope_table *table = NULL;
	const struct scope_item *item = NULL;
	const struct scope_column *c = x->first ? scope_find(m, x->first, &table, &item) : NULL;

	if (c && c->column)
		return stored_default(m, c->table, c->column);
	emit_uncovered(m);
	return typed_of(MY_UNKNOWN);
}

/* --- others --- */

/* Can the subject of a CASE be converted once, for all its comparisons? */
static bool suits_all(struct typed subject, struct operands tests)
{
	bool suits = true;

	for (uint32_t i = 0; i < tests.n && typed_is_text(subject); i++)
		suits &= tests.of[i].param || typed_is_null(tests.of[i]) ||
			 (typed_is_text(tests.of[i]) && collate_is_of(subject, tests.of[i]));
	return suits;
}

/* Unlike =, CASE compares a JSON value as a number if the other side is one, and else as its text.
 * So WHEN 'null' matches JSON's null, and WHEN TRUE its true. */
static struct typed case_side(struct emit *m, struct typed t, struct typed other)
{
	if (!typed_is_json(m, t) || !emit_may_correct(m))
		return t;

	struct typed side = typed_is_number(other)
				    ? convert_to_number(m, t)
				    : VALUE(m, typed_of(MY_LONGTEXT), "my_as_char(%)", t);
	side.node = t.node;
	if (typed_is_text(side))
		side.coercion = 2;
	return side;
}

/* CASE [x] WHEN a THEN b … [ELSE c] END */
static struct typed choice(struct emit *m, const struct ast *x)
{
	const struct ast *operand = ast_find(x, AST_OPERAND), *otherwise = ast_find(x, AST_ELSE);
	const struct ast *when = operand ? operand->next : x->first;
	struct typed subject = operand ? resolve_raw(m, operand->first) : typed_of(MY_NULL);
	struct operands tests = operands_new(m, ast_count(x) - !!operand - !!otherwise);
	struct operands values = operands_new(m, tests.n);
	struct alike results = {.chooses = true};

	for (uint32_t i = 0; i < values.n; i++, when = when->next) {
		tests.of[i] = (operand ? resolve_raw : resolve_test)(m, when->first);
		values.of[i] = resolve_argument(m, when->first->next);
	}

	if (typed_is_text(subject) && emit_may_correct(m))
		collate_share(&subject, tests);

	/* Else the subject is repeated in each WHEN, with conversions of its own. */
	bool once = operand && !resolve_repeats(operand->first) &&
		    (varies(operand) || suits_all(subject, tests));
	if (once && tests.n) { /* the first WHEN decides how JSON is converted */
		subject = convert_decode(m, case_side(m, subject, tests.of[0]));
		subject = collate_sorted(m, compare_with_any(m, subject));
	}
	for (uint32_t i = 0; i < values.n; i++) {
		struct typed test = operand ? case_side(m, tests.of[i], subject) : tests.of[i];
		test.bare &= !once; /* a column must take the form of the subject */
		if (operand)
			test = once ? compare_side(m, test, subject)
				    : compare_pair(m, S_EQ, case_side(m, subject, test), test);
		alike_when(m, &results, test, values.of[i]);
	}
	if (otherwise)
		alike_else(m, &results, resolve_argument(m, otherwise->first));

	struct typed t = alike_end(m, &results);
	t.not_null &= otherwise != NULL;
	return once ? VALUE(m, t, "CASE %% END", subject, t) : VALUE(m, t, "CASE% END", t);
}

/* JSON_VALUE(x, path [RETURNING type] [NULL ON EMPTY] [NULL ON ERROR]) */
static struct typed json_value(struct emit *m, const struct ast *x)
{
	const struct ast *type = ast_find(x, AST_TYPE), *rest = x->first->next->next;
	struct typed t = typed_of(MY_VARCHAR);

	for (const struct ast *on = type ? type->next : rest; on; on = on->next)
		if (on->word != W_NULL)
			emit_fail(m, 1235, "42000",
				  "This version of drover doesn't yet support 'JSON_VALUE with %s "
				  "ON %s'",
				  word_text(on->word),
				  on->kind == AST_ON_EMPTY ? "EMPTY" : "ERROR");
	t.type.length = PLAN_LENGTH_MAX;
	t.term = TERM(m, type && type->word == W_JSON ? "my_json_extract(%)" : "my_json_value(%)",
		      operands_list(m, resolve_each(m, x->first, rest, resolve)));
	if (!type)
		return t;

	enum my_base base = my_type_base(type->word);
	if (base >= MY_TINYINT && base <= MY_DOUBLE)
		t.term = TERM(m, "CASE % WHEN 'true' THEN '1' WHEN 'false' THEN '0' ELSE % END", t,
			      t);
	t = cast_if_fits(m, t, type);
	if (base == MY_INT || base == MY_BIGINT)
		t = VALUE(m, typed_of(MY_DECIMAL), "my_as_decimal(%,%,0)", t, DIGITS_MAX);
	return cast_to(m, t, type);
}

/* Is the node written the same way with and without a function limit? Others go through
 * define_portable(). */
static bool is_plain(const struct emit *m, const struct ast *x)
{
	const struct ast *row = x->kind == AST_COLUMN ? ast_find(x, AST_QUALIFIER) : NULL;

	if (m->row && row &&
	    (my_name_eq(row->text, slice_str("NEW")) || my_name_eq(row->text, slice_str("OLD"))))
		return false;
	return x->kind == AST_INSERTED || x->kind == AST_DEFAULT ||
	       (x->kind < AST_ASSIGN && x->kind != AST_MOMENT && x->kind != AST_BITS);
}

/* What has a meaning in SQLite only: j ->> 'a', the path '$[#]', format('%d', a). */
static bool is_of_sqlite(const struct ast *x)
{
	bool arrow = x->kind == AST_OP && (x->word == S_ARROW || x->word == S_ARROW_TEXT);

	if (x->kind == AST_CALL && call_is(x, "FORMAT"))
		return x->first && x->first->kind == AST_TEXT && x->first->text.n &&
		       memchr(x->first->text.p, '%', x->first->text.n);
	if (!arrow && (x->kind != AST_CALL || !x->first ||
		       !call_is(x, "JSON_EXTRACT JSON_INSERT JSON_SET JSON_REPLACE JSON_REMOVE")))
		return false;
	for (const struct ast *path = x->first->next; path; path = path->next) {
		if (path->kind != AST_TEXT || !path->text.n)
			continue;
		if (*path->text.p == '$' ? memmem(path->text.p, path->text.n, "[#", 2) != NULL
					 : arrow)
			return true;
	}
	return false;
}

static struct typed by_kind(struct emit *m, const struct ast *x)
{
	struct typed t = typed_of(MY_UNKNOWN);
	size_t at = m->out->len;

	if (is_of_sqlite(x))
		emit_uncovered(m);
	if (!emit_ok(m))
		return t;
	if (m->function_limit && !is_plain(m, x)) {
		if (!define_portable(m, NULL, x))
			emit_uncovered(m);
		return typed_with(t, term_take(m, at));
	}
	if (x->kind >= AST_INTEGER && x->kind <= AST_MOMENT)
		return constant_resolve(m, x);

	switch (x->kind) {
	case AST_PARAM:
		return parameter_resolve(m, x);
	case AST_COLUMN:
		return column(m, x);
	case AST_INSERTED:
		return upsert_inserted(m, x);
	case AST_ASSIGN:
		return assigned_resolve(m, x);
	case AST_VARIABLE:
	case AST_SYSTEM:
		return variable_resolve(m, x);
	case AST_OP:
		return operator_resolve(m, x);
	case AST_CASE:
		return choice(m, x);
	case AST_ROW:
		return VALUE(m, t, "(%)",
			     operands_list(m, resolve_each(m, x->first, NULL, resolve_value)));
	case AST_EXISTS:
		return subquery_exists(m, x->first);
	case AST_SUBQUERY:
		return subquery_resolve(m, x);
	case AST_DEFAULT:
		return default_of(m, x);
	case AST_MATCH:
		m->unrepeatable++;
		return match_resolve(m, x);
	case AST_OVER:
		return window_resolve(m, x);
	case AST_JSON_VALUE:
		return json_value(m, x);
	case AST_COLLATE:
		return collate_resolve(m, x);
	case AST_CALL:
		m->unrepeatable +=
			call_is(x, "RAND UUID UUID_SHORT RANDOM_BYTES SYSDATE SLEEP BENCHMARK");
		return outer_call(m, x);
	case AST_SIGNAL: /* in a stored function */
		return typed_with(typed_of(MY_NULL), program_signal(m, x));
	case AST_CAST:
		if (x->flags & AST_F_ARRAY)
			emit_fail(m, 1235, "42000",
				  "CAST(... ARRAY) can only be a part of an index");
		return x->flags & AST_F_LOCAL ? cast_to_variable(m, x)
					      : cast_to(m, resolve(m, x->first), x->first->next);
	default:
		emit_uncovered(m);
		return t;
	}
}

/* A key of ROLLUP sees its columns as the rows have them, even those that are later keys. */
static struct typed of_rollup(struct emit *m, const struct ast *x, uint32_t key)
{
	const struct scope *groups = m->scope;
	struct scope rows = *groups;

	rows.grouped = NULL;
	m->scope = &rows;
	struct typed t = by_kind(m, hidden_for(m, x));
	m->scope = groups;
	return key >= groups->keys_n ? rollup_total(m, t) : t;
}

struct typed resolve_raw(struct emit *m, const struct ast *x)
{
	uint32_t key = rollup_place(m->scope, x);
	struct typed t = key == UINT32_MAX ? by_kind(m, hidden_for(m, x)) : of_rollup(m, x, key);

	t.node = x;
	return t;
}

struct typed resolve(struct emit *m, const struct ast *x)
{
	return convert_decode(m, resolve_raw(m, x));
}

struct typed resolve_value(struct emit *m, const struct ast *x)
{
	return convert_settle(m, resolve(m, x));
}

struct typed resolve_argument(struct emit *m, const struct ast *x)
{
	return convert_to_argument(m, resolve(m, x));
}

struct typed resolve_number(struct emit *m, const struct ast *x)
{
	return resolve_as_number(m, resolve(m, x));
}

struct typed resolve_as_number(struct emit *m, struct typed t)
{
	if (typed_is_choice(t)) /* like any string, it calculates as a double */
		t = typed_with(typed_of(MY_DOUBLE), convert_to_number(m, t).term);
	return convert_to_number(m, t);
}

struct typed resolve_shown(struct emit *m, const struct ast *x)
{
	return convert_to_text(m, resolve(m, x));
}

struct typed resolve_json(struct emit *m, const struct ast *x)
{
	struct typed t = parameter_as_decimal(m, resolve(m, x));

	/* JSON also gets the digits that a quotient does not show. */
	if (t.quotient && t.type.base == MY_DECIMAL && emit_may_correct(m))
		t.type.scale = operator_quotient_scale(t);
	return convert_to_json(m, t);
}

static struct typed tested(struct emit *m, const struct ast *x)
{
	m->unrepeatable += x->kind == AST_MATCH;
	return x->kind == AST_MATCH && !m->function_limit ? match_condition(m, x) : resolve(m, x);
}

struct typed resolve_truth(struct emit *m, const struct ast *x)
{
	struct typed t = tested(m, x);

	if (typed_is_json(m, t) &&
	    emit_follows_quirk(m, "even false holds as a JSON condition; compare it with TRUE"))
		return VALUE(m, typed_truth(t.not_null), "(%<>my_json_key(0))",
			     compare_json_key(m, t));
	return convert_to_truth(m, t);
}

struct typed resolve_test(struct emit *m, const struct ast *x)
{
	return convert_to_truth(m, tested(m, x));
}

struct typed resolve_sorted(struct emit *m, const struct ast *x)
{
	bool strict = m->strict;

	m->strict = false; /* the order changes no values */
	struct typed t = resolve_raw(m, x);
	m->strict = strict;
	/* CHAR(65) is a text to SQLite, which sorts those before all blobs. */
	if (my_type_binary(t.type) && !t.column && emit_is_revised(m))
		t.term = TERM(m, "CAST(% AS BLOB)", t);
	/* SQLite would take an integer for the position of a column. */
	return t.literal ? typed_with(typed_of(MY_NULL), term_word(m, "NULL"))
			 : convert_to_sorted(m, t);
}

struct operands resolve_each(struct emit *m, const struct ast *first, const struct ast *end,
			     resolver *how)
{
	uint32_t n = 0;

	for (const struct ast *x = first; x != end; x = x->next)
		n++;
	struct operands all = operands_new(m, n);
	for (uint32_t i = 0; i < all.n; i++, first = first->next)
		all.of[i] = how(m, first);
	return all;
}

bool resolve_repeats(const struct ast *x)
{
	return x->height <= REPEATED_HEIGHT_MAX && !varies(x);
}

void emit_value(struct emit *m, const struct ast *x)
{
	emit_term(m, resolve_value(m, x).term);
}

void emit_truth(struct emit *m, const struct ast *x)
{
	emit_term(m, resolve_test(m, x).term);
}
