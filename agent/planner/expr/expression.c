#include "agent/planner/expr/expression.h"

#include "agent/planner/ddl/plain.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/alike.h"
#include "agent/planner/expr/call.h"
#include "agent/planner/expr/cast.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/operator.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/subquery.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/select.h"
#include "agent/planner/rules/hidden.h"
#include "agent/planner/rules/program.h"
#include "common/mysql/moment.h"
#include "common/mysql/number.h"
#include "common/mysql/text.h"

#include <string.h>

#define EXACT_DIGITS 15 /* of a number that SQLite keeps */
#define HEIGHT_MAX 4	/* of what may be written several times */

/* --- literals --- */

static struct slice without_zeros(struct slice digits)
{
	while (digits.n > 1 && *digits.p == '0' && digits.p[1] >= '0' && digits.p[1] <= '9')
		digits = slice_of(digits.p + 1, digits.n - 1);
	return digits;
}

static bool beyond(struct slice digits, const char *most)
{
	size_t n = strlen(most);

	return digits.n > n || (digits.n == n && memcmp(digits.p, most, n) > 0);
}

static struct typed number(struct emit *m, const struct ast *x)
{
	struct slice s = without_zeros(x->text);
	const uint8_t *point = x->kind == AST_DECIMAL ? memchr(s.p, '.', s.n) : NULL;
	struct typed t = typed_constant(x->kind == AST_INTEGER	 ? MY_BIGINT
					: x->kind == AST_DECIMAL ? MY_DECIMAL
								 : MY_DOUBLE,
					s.n - (point != NULL));

	if (point)
		t.type.scale = (uint8_t)(s.p + s.n - point - 1 < 38 ? s.p + s.n - point - 1 : 38);
	else if (x->kind == AST_INTEGER && !beyond(s, "2147483647"))
		t.type.base = MY_INT;
	else if (x->kind == AST_INTEGER && beyond(s, "18446744073709551615"))
		t.type.base = MY_DECIMAL;
	else if (x->kind == AST_FLOAT && !number_is_finite(s))
		emit_fail(m, 1367, "22007", "Illegal double '%.*s' value found during parsing",
			  (int)(s.n < 64 ? s.n : 64), (const char *)s.p);
	t.digits = t.type.base == MY_DECIMAL && t.type.length > EXACT_DIGITS;
	t.small = x->kind == AST_FLOAT && number_of_text(s) < TYPED_SMALL;
	if (t.type.base == MY_BIGINT && beyond(s, "9223372036854775807")) {
		bool negative;
		t.type.is_unsigned = true;
		emit_whole(m, number_from_base(s, 10, &negative));
	} else {
		emit_slice(m, s);
	}
	return t;
}

struct typed operand_negative(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;
	struct typed t = number(m, x);

	/* The least integer has one more digit than the largest one without the minus. */
	if (t.type.is_unsigned) {
		struct slice s = without_zeros(x->text);
		t.digits = beyond(s, "9223372036854775808");
		t.type.base = t.digits ? MY_DECIMAL : MY_BIGINT;
		t.type.is_unsigned = false;
		buf_cut(m->out, at);
		emit_slice(m, s);
	}
	emit_insert(m, at, "-");
	t.type.length += my_type_whole(t.type);
	return t;
}

static struct typed text(struct emit *m, const struct ast *x)
{
	struct typed t = typed_constant(MY_VARCHAR, (size_t)text_length(x->text, false));
	struct typed own = collate_literal(m, x);

	collate_copy(&t, own);
	t.coercion = own.coercion;
	emit_text(m, x->text);
	return t;
}

/* 0x41, x'41': an odd number of digits gets a zero in front. */
static struct typed hexadecimal(struct emit *m, const struct ast *x)
{
	struct typed t = typed_constant(MY_VARBINARY, (x->text.n + 1) / 2);

	t.hex = !(x->flags & AST_F_QUOTED);
	emit_put(m, x->text.n % 2 ? "x'0" : "x'");
	emit_slice(m, x->text);
	emit_put(m, "'");
	return t;
}

static struct typed bits(struct emit *m, const struct ast *x)
{
	struct typed t = typed_constant(MY_VARBINARY, (x->text.n + 7) / 8);
	uint8_t byte = 0;

	t.hex = true;
	emit_put(m, "x'");
	for (size_t i = 0; i < x->text.n; i++) {
		byte = (uint8_t)(byte << 1 | (x->text.p[i] == '1'));
		if ((x->text.n - i) % 8 == 1)
			emit_printf(m, "%02x", byte);
	}
	emit_put(m, "'");
	return t;
}

/* _latin1'text', _binary'bytes' */
static struct typed introduced(struct emit *m, const struct ast *x)
{
	const struct ast *value = x->first;

	if (slice_eq(x->text, slice_str("binary")) && value->kind == AST_TEXT) {
		emit_blob(m, value->text);
		return typed_constant(MY_VARBINARY, value->text.n);
	}
	if (value->kind == AST_TEXT) {
		struct typed t = text(m, value);
		t.type.collation = COLLATION_UTF8MB4_BIN; /* its bytes are UTF-8's in any case */
		return t;
	}
	size_t at = m->out->len;
	struct typed t = operand_write(m, value), as = t;
	if (slice_eq(x->text, slice_str("binary")))
		return t;
	t.hex = false;
	as = collate_convert(m, at, t, x->text);
	as.coercion = 4;
	as.not_null = true;
	return as;
}

static struct typed moment(struct emit *m, const struct ast *x)
{
	enum my_base base = x->word == W_DATE ? MY_DATE : x->word == W_TIME ? MY_TIME : MY_DATETIME;
	const uint8_t *point = memchr(x->text.p, '.', x->text.n);
	struct typed t = typed_constant(base, 0);

	struct moment read;
	bool good = base == MY_TIME
			    ? moment_read_time(x->text, &read)
			    : moment_read(x->text, &read) && read.time == (base == MY_DATETIME);
	if (!good)
		emit_fail(m, 1525, "HY000", "Incorrect %s value: '%.*s'",
			  base == MY_DATE   ? "DATE"
			  : base == MY_TIME ? "TIME"
					    : "DATETIME",
			  (int)(x->text.n < 64 ? x->text.n : 64), (const char *)x->text.p);
	t.type.scale =
		point ? (uint8_t)(x->text.p + moment_without_offset(x->text).n - point - 1) : 0;
	t.type.scale = t.type.scale < 6 ? t.type.scale : 6;
	emit_put(m, base == MY_DATE ? "my_date(" : base == MY_TIME ? "my_time(" : "my_datetime(");
	size_t at = m->out->len;
	emit_text(m, x->text);
	if (clock_moves(m, x))
		clock_read(m, at, typed_of(MY_VARCHAR));
	if (base != MY_DATE)
		emit_printf(m, ",%u", t.type.scale);
	emit_put(m, ")");
	return t;
}

/* --- names --- */

/* The item is written again in a subquery, where a table of the same name would take its columns.
 */
static void refuse_capture(struct emit *m, const struct scope_item *item, const struct ast *x)
{
	const struct scope_table *own = NULL;

	if (!item->scope || ast_is_query(x))
		return;
	if (x->kind == AST_COLUMN)
		scope_column(m, item->scope, x, &own);
	for (const struct scope *s = m->scope; own && s && s->tables != item->scope->tables;
	     s = s->outer)
		for (const struct scope_table *t = s->tables; t; t = t->next)
			if (scope_same_name(t->name, own->name))
				emit_fail(m, 1235, "42000",
					  "This version of drover doesn't yet support 'an outer "
					  "alias in a subquery on the same table': give '%.*s' an "
					  "alias there",
					  (int)t->name.n, (const char *)t->name.p);
	for (x = x->first; x; x = x->next)
		refuse_capture(m, item, x);
}

/* What an alias stands for. Its own names are not aliases again, but for those that a subquery in
 * the select list knows. */
static struct typed item_of(struct emit *m, const struct scope_item *item)
{
	const struct scope *outer = m->scope;
	bool listing = item->scope && item->scope->listing;
	struct scope plain = item->scope ? *item->scope : *outer;
	bool beside = m->beside, inner = item->scope && item->scope->tables != outer->tables &&
					 select_aggregates(item->x);

	if (inner && outer->clause && strcmp(outer->clause, "where clause") == 0)
		emit_fail(m, 1247, "42S22",
			  "Reference '%.*s' not supported (reference to group function)",
			  (int)item->name.n, (const char *)item->name.p);
	refuse_capture(m, item, item->x);
	plain.items_n = listing ? (uint32_t)(item - plain.items) : 0;
	m->scope = &plain;
	m->beside |= inner;
	emit_put(m, inner ? "(SELECT " : "");
	struct typed t = operand_write(m, item->x);
	emit_put(m, inner ? ")" : "");
	m->beside = beside;
	m->scope = outer;
	return t;
}

/* A TIMESTAMP stays in UTC. */
static struct typed table_column(struct emit *m, const struct scope_table *table,
				 const struct scope_column *c)
{
	struct typed t = typed_of(MY_UNKNOWN);
	size_t at = m->out->len;

	scope_put_column(m, table, c);
	bool is_view = c->table && c->table->is_view;

	t.type = c->type;
	t.plain = !c->as.p;
	t.not_null = c->flags & MY_NOT_NULL;
	t.column = c;
	t.table = table;
	t.coercion = c->inner && c->inner->coercible ? 4 : 2;
	/* A view, or a query within, has told it in the session's zone already. */
	t.utc = t.type.base == MY_TIMESTAMP && !c->inner && !is_view && clock_has_zone(m);
	t.quotient = c->inner && c->inner->quotient;
	t.keyed = c->column && !is_view && !(c->flags & MY_FREE) && !m->plain &&
		  typed_key(m, at, c->type);
	if (m->plain) { /* nothing is converted */
		t.type = my_type(MY_UNKNOWN);
		t.utc = false;
	}
	return t;
}

struct typed emit_column(struct emit *m, const struct scope_table *table,
			 const struct scope_column *column)
{
	size_t at = m->out->len;
	struct typed t = table_column(m, table, column);

	typed_unkey(m, at, &t);
	clock_local(m, at, &t);
	return t;
}

static struct typed column(struct emit *m, const struct ast *x)
{
	const struct scope_table *table = NULL;
	const struct scope_item *item = NULL;
	struct typed t = typed_of(MY_UNKNOWN);
	const struct scope_column *c = scope_find(m, x, &table, &item);

	if (item)
		return item_of(m, item);
	if (!c || !emit_ok(m))
		return t;
	return table_column(m, table, c);
}

/* --- others --- */

/* CASE [x] WHEN a THEN b … [ELSE c] END */
static struct typed choice(struct emit *m, const struct ast *x)
{
	const struct ast *subject = ast_find(x, AST_OPERAND);
	struct alike values = {0};

	emit_put(m, "CASE");
	/* Written once if it is long, else at each WHEN, with conversions of its own. */
	bool once = subject && subject->height > HEIGHT_MAX;
	struct typed of = typed_of(MY_UNKNOWN);
	if (once) {
		emit_put(m, " ");
		size_t at = m->out->len;
		of = operand_write(m, subject->first);
		compare_with_any(m, at, &of);
	}
	for (const struct ast *part = subject ? subject->next : x->first; part; part = part->next) {
		const struct ast *result = part->first;
		if (part->kind == AST_WHEN) {
			emit_put(m, " WHEN ");
			if (once)
				compare_side(m, part->first, of);
			else if (subject)
				compare_pair(m, S_EQ, subject->first, part->first);
			else
				emit_truth(m, part->first);
			result = part->first->next;
		}
		emit_put(m, part->kind == AST_WHEN ? " THEN " : " ELSE ");
		size_t at = m->out->len;
		struct typed t = call_put_value(m, result);
		alike_add(m, &values, at, t);
	}
	emit_put(m, " END");
	struct typed all = alike_end(m, &values);
	all.not_null &= ast_find(x, AST_ELSE) != NULL;
	return all;
}

static struct typed row(struct emit *m, const struct ast *x)
{
	emit_put(m, "(");
	for (const struct ast *part = x->first; part; part = part->next) {
		emit_value(m, part);
		emit_put(m, part->next ? "," : ")");
	}
	return typed_of(MY_UNKNOWN);
}

/* JSON_VALUE(x, path [RETURNING type] [NULL ON EMPTY] [NULL ON ERROR]) */
static struct typed json_value(struct emit *m, const struct ast *x)
{
	const struct ast *type = ast_find(x, AST_TYPE);
	size_t at = m->out->len;

	for (const struct ast *on = type ? type->next : x->first->next->next; on; on = on->next)
		if (on->word != W_NULL)
			emit_fail(m, 1235, "42000",
				  "This version of drover doesn't yet support 'JSON_VALUE with %s "
				  "ON %s'",
				  word_text(on->word),
				  on->kind == AST_ON_EMPTY ? "EMPTY" : "ERROR");
	emit_put(m, type && type->word == W_JSON ? "my_json_extract(" : "my_json_value(");
	operand_write(m, x->first);
	emit_put(m, ",");
	operand_write(m, x->first->next);
	emit_put(m, ")");
	struct typed t = typed_of(MY_VARCHAR);
	t.type.length = PLAN_LENGTH_MAX;
	return type ? cast_written(m, at, t, type) : t;
}

static struct typed exists(struct emit *m, const struct ast *x)
{
	emit_put(m, "EXISTS(");
	emit_query(m, x->first, NULL);
	emit_put(m, ")");
	struct typed t = typed_truth();
	t.not_null = true;
	return t;
}

static struct typed call(struct emit *m, const struct ast *x)
{
	bool outer = outer_is_aggregate(m, x);

	emit_put(m, outer ? "(SELECT " : "");
	struct typed t = call_write(m, x);
	emit_put(m, outer ? ")" : "");
	return t;
}

/* DEFAULT(a) */
static struct typed default_of(struct emit *m, const struct ast *x)
{
	const struct scope_table *table = NULL;
	const struct scope_item *item = NULL;
	struct typed t = typed_of(MY_UNKNOWN);
	const struct scope_column *c = x->first ? scope_find(m, x->first, &table, &item) : NULL;

	if (!c || !c->column) {
		emit_uncovered(m);
		return t;
	}
	if (!emit_default(m, c->table, c->column))
		emit_fail(m, 1364, "HY000", "Field '%.*s' doesn't have a default value",
			  (int)c->name.n, (const char *)c->name.p);
	t.type = c->type;
	return t;
}

/* What is written in one way only. */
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

	if (is_of_sqlite(x))
		emit_uncovered(m);
	if (!emit_ok(m))
		return t;
	if (m->plain && !is_plain(m, x)) {
		if (!define_plain(m, NULL, x))
			emit_uncovered(m);
		return t;
	}
	switch (x->kind) {
	case AST_INTEGER:
	case AST_DECIMAL:
	case AST_FLOAT:
		return number(m, x);
	case AST_TEXT:
		return text(m, x);
	case AST_HEX:
		return hexadecimal(m, x);
	case AST_BITS:
		return bits(m, x);
	case AST_NULL:
		emit_put(m, "NULL");
		t = typed_of(MY_NULL);
		t.literal = t.plain = true;
		return t;
	case AST_TRUE:
	case AST_FALSE:
		emit_put(m, x->kind == AST_TRUE ? "1" : "0");
		t = typed_truth();
		t.literal = t.plain = t.not_null = true;
		return t;
	case AST_INTRODUCED:
		return introduced(m, x);
	case AST_MOMENT:
		return moment(m, x);
	case AST_PARAM:
		return parameter_write(m, x);
	case AST_COLUMN:
		return column(m, x);
	case AST_INSERTED:
		return emit_inserted(m, x);
	case AST_ASSIGN:
		return assigned_write(m, x);
	case AST_VARIABLE:
	case AST_SYSTEM:
		return variable_write(m, x);
	case AST_OP:
		return operator_write(m, x);
	case AST_CASE:
		return choice(m, x);
	case AST_ROW:
		return row(m, x);
	case AST_EXISTS:
		return exists(m, x);
	case AST_SUBQUERY:
		return subquery_write(m, x);
	case AST_DEFAULT:
		return default_of(m, x);
	case AST_MATCH:
		return match_write(m, x);
	case AST_OVER:
		return window_write(m, x);
	case AST_JSON_VALUE:
		return json_value(m, x);
	case AST_COLLATE:
		return collate_write(m, x);
	case AST_CALL:
		return call(m, x);
	case AST_SIGNAL: /* in a stored function */
		program_put_signal(m, x);
		return typed_of(MY_NULL);
	case AST_CAST:
		return call_write(m, x);
	default:
		emit_uncovered(m);
		return t;
	}
}

struct typed operand_raw(struct emit *m, const struct ast *x)
{
	unsigned before = m->nullable;
	struct typed t = by_kind(m, hidden_for(m, x));

	/* A condition is NULL only if one of its operands is. */
	if (x->kind == AST_OP && x->word != W_MEMBER && t.truth && m->nullable == before)
		t.not_null = true;
	m->nullable = before + !t.not_null;
	return t;
}

struct typed operand_write(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;
	struct typed t = operand_raw(m, x);

	typed_unkey(m, at, &t);
	clock_local(m, at, &t);
	return t;
}

struct typed emit_value(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;
	struct typed t = operand_write(m, x);

	typed_settle(m, at, &t);
	return t;
}

void emit_truth(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;
	struct typed t = operand_write(m, x);

	/* '00:00:01' begins with 0 and is true all the same. */
	if (t.hex || t.digits || t.type.base == MY_TIME || t.type.base == MY_ENUM ||
	    t.type.base == MY_SET || t.type.base == MY_JSON || (m->strict && typed_is_text(t)))
		typed_as_number(m, at, &t);
	else if (typed_is_large(t) ||
		 (t.type.base == MY_DECIMAL && typed_is_long(t))) /* bytes are false */
		emit_wrap(m, at, "(", "<>0)");
}

struct typed emit_sorted(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;
	bool strict = m->strict;

	m->strict = false; /* the order changes no values */
	struct typed t = operand_raw(m, x);
	m->strict = strict;

	typed_as_sorted(m, at, &t);
	return t;
}

struct typed emit_shown(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;
	struct typed t = operand_write(m, x);

	typed_as_text(m, at, &t);
	return t;
}
