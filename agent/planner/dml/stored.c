#include "agent/planner/dml/stored.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/constant.h"
#include "agent/planner/expr/lift.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/storage_class.h"
#include "common/mysql/number.h"
#include "common/mysql/stored.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define ROOM_BYTES_MAX PLAN_SQL_BYTES_MAX

static struct slice own_database(const struct emit *m)
{
	return slice_str(m->d->database[0] ? m->d->database : m->c->session->database);
}

/* `main`.`t`.`a` */
static struct slice full_name(struct emit *m, const struct my_table *t,
			      const struct my_column *column)
{
	struct slice parts[] = {own_database(m), t->name, column->name};
	uint8_t *to = emit_memory(m, parts[0].n + parts[1].n + parts[2].n + 8), *at = to;

	for (size_t i = 0; to && i < 3; i++) {
		if (i)
			*at++ = '.';
		*at++ = '`';
		if (parts[i].n) /* a variable may have no name */
			at = mempcpy(at, parts[i].p, parts[i].n);
		*at++ = '`';
	}
	return slice_of(to, (size_t)(at - to));
}

/* --- literals --- */

static struct value hex_value(struct emit *m, struct slice digits, unsigned bits)
{
	size_t n = (digits.n * bits + 7) / 8;
	uint8_t *to = emit_memory(m, n);

	for (size_t i = 0; to && i < digits.n; i++) {
		size_t at = (digits.n - 1 - i) * bits;
		uint8_t c = digits.p[i];
		unsigned digit = c <= '9' ? c - (unsigned)'0' : (c | 0x20) - (unsigned)'a' + 10;
		to[n - 1 - at / 8] |= (uint8_t)(digit << at % 8);
	}
	return value_blob(slice_of(to, n));
}

/* 0x41 and b'101' are numbers where a number is wanted. */
static struct value bits_value(struct emit *m, const struct ast *x, const struct my_type *t)
{
	struct value v = hex_value(m, x->text, x->kind == AST_HEX ? 4 : 1);
	bool text = t->legacy && x->kind == AST_HEX && x->flags & AST_F_QUOTED; /* as in MariaDB */
	int64_t number = 0;
	uint64_t large;

	if (!my_type_number(*t) || t->base == MY_BIT || text || v.s.n > 8 ||
	    number_read_large(v.s, &large))
		return v;
	for (size_t i = 0; i < v.s.n; i++)
		number = (int64_t)((uint64_t)number << 8 | v.s.p[i]);
	return value_int(number);
}

static struct value whole_value(struct slice digits, bool negative)
{
	int64_t v = 0;

	for (size_t i = 0; i < digits.n; i++)
		v = v * 10 + (digits.p[i] - '0');
	return value_int(negative ? -v : v);
}

static struct value number_value(struct emit *m, const struct ast *x, bool negative, bool *number)
{
	char text[400];

	*number = true;
	if (x->kind == AST_INTEGER && x->text.n <= 18)
		return whole_value(x->text, negative);
	if (x->kind == AST_FLOAT && x->text.n < sizeof text) {
		memcpy(text, x->text.p, x->text.n);
		text[x->text.n] = 0;
		double v = strtod(text, NULL);
		return value_real(negative ? -v : v);
	}
	if (!negative)
		return value_text(x->text);
	uint8_t *to = emit_memory(m, x->text.n + 1);
	if (to) {
		*to = '-';
		memcpy(to + 1, x->text.p, x->text.n);
	}
	return value_text(slice_of(to, to ? x->text.n + 1 : 0));
}

/* In a string column, .50 is 0.50. */
static struct value as_shown(struct emit *m, struct value v, const struct my_type *t)
{
	char text[DECIMAL_TEXT_MAX];
	struct decimal d;

	if (v.type != VALUE_TEXT || t->base < MY_CHAR || decimal_read(v.s, &d) != v.s.n)
		return v;
	return value_text(emit_keep(m, slice_of(text, decimal_text(&d, text))));
}

static bool is_number(const struct ast *x)
{
	return x->kind == AST_INTEGER || x->kind == AST_DECIMAL || x->kind == AST_FLOAT;
}

static bool is_minus(const struct ast *x)
{
	return x->kind == AST_OP && x->word == S_MINUS && x->first && !x->first->next &&
	       is_number(x->first);
}

/* false: it is more than a literal. */
static bool literal_value(struct emit *m, const struct ast *x, const struct my_type *t,
			  struct value *ret, bool *ret_number)
{
	*ret_number = false;
	switch (x->kind) {
	case AST_NULL:
		*ret = value_null();
		return true;
	case AST_TRUE:
	case AST_FALSE:
		*ret = value_int(x->kind == AST_TRUE);
		return true;
	case AST_MOMENT:
		if (!my_type_text(*t) && (x->word == W_TIME || t->base != MY_DATETIME))
			return false;
		[[fallthrough]];
	case AST_TEXT:
		*ret = value_text(x->text);
		return !collate_restores(m, *t) || slice_is_ascii(x->text);
	case AST_HEX:
	case AST_BITS:
		*ret = bits_value(m, x, t);
		return t->legacy || !collate_charset(*t);
	case AST_INTRODUCED:
		*ret = x->first->kind == AST_TEXT ? value_blob(x->first->text)
						  : bits_value(m, x->first, t);
		return my_name_eq(x->text, slice_str("binary")) &&
		       (my_type_binary(*t) || t->base == MY_BIT);
	case AST_INTEGER:
	case AST_DECIMAL:
	case AST_FLOAT:
		*ret = as_shown(m, number_value(m, x, false, ret_number), t);
		if (ret->type == VALUE_REAL && my_type_whole(*t))
			ret->r = nearbyint(ret->r); /* halves go to the even number */
		return true;
	default:
		if (!is_minus(x))
			return false;
		*ret = as_shown(m, number_value(m, x->first, true, ret_number), t);
		return true;
	}
}

static void put_value(struct emit *m, const struct value *v, struct my_type type)
{
	char number[40];

	switch (v->type) {
	case VALUE_NULL:
		emit_put(m, "NULL");
		break;
	case VALUE_INT:
		emit_printf(m, "%" PRId64, v->i);
		break;
	case VALUE_REAL:
		value_real_text(v->r, number, sizeof number);
		if (constant_is_exact_for(m, type) && constant_may_be_misread(slice_str(number)))
			emit_printf(m, "my_double('%s')", number);
		else
			emit_put(m, isfinite(v->r) ? number : "NULL");
		break;
	case VALUE_TEXT:
		emit_text(m, v->s);
		break;
	case VALUE_BLOB:
		emit_blob(m, v->s);
		break;
	}
}

static void refuse(struct emit *m, struct stored_fault fault, struct value in,
		   const struct my_table *t, const struct my_column *column, uint32_t row)
{
	if (emit_ok(m))
		m->rc = stored_error(fault, in, full_name(m, t, column), row ? row : 1, m->e);
}

static void warn(struct emit *m, struct stored_fault fault, struct value in,
		 const struct my_table *t, const struct my_column *column, uint32_t row)
{
	char text[ERR_TEXT_MAX];

	if (!emit_ok(m))
		return;
	if (fault.cut)
		fault.number = 1265;
	unsigned number = stored_warning(fault, in, full_name(m, t, column), row ? row : 1, text,
					 sizeof text);
	if (fault.cut)
		emit_note(m, number, "%s", text);
	else
		emit_warning(m, number, "%s", text);
}

/* NULL in such a column is the current time, as in release 0.2.0. MySQL 8 rejects it. */
static bool is_stamp(const struct emit *m, const struct my_column *c)
{
	return c->type.base == MY_TIMESTAMP && c->flags & MY_NOT_NULL &&
	       !m->c->session->variables->defaults.mysql;
}

static const struct term *stamp(struct emit *m, const struct my_column *c)
{
	return m->function_limit ? term_word(m, define_now(c->type)) : clock_now(m, c->type.scale);
}

void stored_now(struct emit *m, const struct my_column *column)
{
	struct typed now = {.term = clock_now(m, column->type.scale),
			    .utc = column->type.base != MY_TIMESTAMP && clock_has_zone(m)};

	emit_term(m, clock_local(m, now).term);
}

/* Legacy columns cut fractions of seconds off. */
static struct my_type stored_as(const struct emit *m, struct my_type t)
{
	t.revised = !t.legacy && emit_is_revised(m);
	t.corrected = t.revised && my_type_moment(t) && emit_is_corrected(m) && !m->in_rule &&
		      (t.base != MY_DATE || m->c->session->variables->defaults.rejects);
	t.legacy |= my_type_moment(t) && emit_has_mode(m, MODE_TIME_TRUNCATE_FRACTIONAL);
	return t;
}

/* The result may point into *space. */
static struct value convert_literal(struct emit *m, struct value in, bool number,
				    const struct my_table *t, const struct my_column *column,
				    uint32_t row, struct buf *space)
{
	struct stored_fault fault = {0};
	struct value v = in;

	if (in.type != VALUE_NULL) {
		struct my_type type = stored_as(m, column->type);
		v = stored_value(&type, in, number, space, &fault);
		v = stored_wanted(&column->type, v, clock_unwanted(m), &fault);
	} else if (column->flags & MY_NOT_NULL && !(column->flags & MY_AUTO_INCREMENT)) {
		stored_wrong(&fault, 1048, NULL);
		v = stored_for_null(&column->type, space);
	}
	bool refuses = !m->lax || stored_is_fatal(&column->type, fault) ||
		       (fault.number == 1048 && m->alone);
	if (fault.cut || (fault.number && !refuses))
		warn(m, fault, in, t, column, row);
	if (fault.number && refuses)
		refuse(m, fault, in, t, column, row);
	else if (!buf_ok(space))
		m->rc = m->rc ? m->rc : err_set(m->e, ERR_LIMIT, "a value is too large");
	else
		return v;
	return value_null();
}

static void put_literal(struct emit *m, struct value in, bool number, const struct my_table *t,
			const struct my_column *column, uint32_t row)
{
	struct buf space;

	if (in.type == VALUE_NULL && is_stamp(m, column)) {
		emit_term(m, stamp(m, column));
		return;
	}
	buf_init(&space, ROOM_BYTES_MAX);
	struct value v = convert_literal(m, in, number, t, column, row, &space);

	put_value(m, &v, column->type);
	buf_done(&space);
}

/* --- what is known later --- */

/* A table's value needs no conversion for another one of the same type. */
static bool fits(const struct typed *v, const struct my_column *to)
{
	const struct my_type *a = &v->type, *b = &to->type;

	if (!v->column || scope_is_computed(v->column) || a->open_scale || my_type_keyed(*b) ||
	    b->validated || my_type_spills(*b) || (b->base == MY_JSON && a->legacy != b->legacy) ||
	    (to->flags & MY_NOT_NULL && !v->not_null) || a->corrected < b->corrected)
		return false;
	return a->base == b->base && a->scale == b->scale && a->is_unsigned == b->is_unsigned &&
	       (a->base == MY_BINARY ? a->length == b->length : a->length <= b->length) &&
	       a->values == b->values && stored_letters_of(a) >= stored_letters_of(b);
}

const struct term *stored_description(struct emit *m, const struct stored_column *to)
{
	size_t at = m->out->len;

	stored_column_print(to, m->out);
	return term_text(m, emit_take(m, at));
}

/* Returns a 0 that depends on the row, since SQLite evaluates constants before it finds any row. In
 * an UPDATE it uses a qualified name, because a later assignment may copy it into a subquery. */
static const struct term *zero_of_row(struct emit *m)
{
	const struct scope_table *t = m->scope ? m->scope->tables : NULL;

	if (!t || m->stored || m->locals || m->statement->kind != AST_UPDATE)
		return term_word(m, "_rowid_*0");
	return TERM(m, "typeof(%.%)=''", term_name(m, t->name), term_name(m, t->columns[0].name));
}

/* Whether storing may drop digits or a time of day, which gives a note even in strict mode. */
static bool may_truncate(struct my_type from, struct my_type to)
{
	if (to.base != MY_DECIMAL)
		return to.base == MY_DATE && from.base != MY_DATE;
	if (from.open_scale || (to.length > 15 && !my_type_keyed(to)))
		return true;
	return from.base == MY_DECIMAL ? from.scale > to.scale : !my_type_whole(from);
}

const struct term *stored_convert(struct emit *m, struct typed v, const struct my_table *t,
				  const struct my_column *column, uint32_t row)
{
	bool shifts = clock_shifts(m, column) && !v.utc;
	bool checks = my_type_moment(column->type) && clock_unwanted(m) && !m->stored &&
		      m->statement->kind != AST_ALTER_TABLE &&
		      m->c->session->variables->defaults.compat;

	if (column->flags & MY_FREE || (fits(&v, column) && !shifts && !checks))
		return v.term;
	if (shifts) { /* the range of TIMESTAMP is in UTC */
		struct my_column local = {.name = column->name, .type = column->type};
		local.type.base = MY_DATETIME;
		v = clock_utc(m, typed_with(v, stored_convert(m, v, t, &local, row)));
	}
	/* my_store takes some blobs of eight bytes for large numbers. */
	if (my_type_text(column->type))
		v = parameter_as_string(m, v);
	if (my_type_binary(v.type) &&
	    (my_type_text(column->type) ||
	     (my_type_number(column->type) && !v.has_hex && emit_may_correct(m))))
		v.term = TERM(m, "CAST(% AS TEXT)", v);
	if (is_stamp(m, column) && !v.not_null)
		v.term = TERM(m, "ifnull(%,%)", v, stamp(m, column));

	m->warns |= m->lax || may_truncate(v.type, column->type);
	struct stored_column to = {
		.type = stored_as(m, column->type),
		.required = column->flags & MY_NOT_NULL && !(column->flags & MY_AUTO_INCREMENT),
		.ignores = m->lax,
		.alone = m->lax && m->alone,
		.even = v.param && my_type_whole(column->type) && !column->type.legacy,
		.unwanted = (uint8_t)(my_type_moment(column->type) ? clock_unwanted(m) : 0)};
	to.type.revised &= v.param || (my_type_moment(to.type)	 ? !my_type_moment(v.type)
				       : my_type_number(to.type) ? typed_is_text(v)
								 : typed_is_double(v));
	to.type.corrected &= to.type.revised;
	const char *lax =
		m->stored && !m->lax && !m->locals ? "||iif(my_setting('lax'),' ignore','')" : "";
	return TERM(m, "my_store(%,%%,%,%)", v, stored_description(m, &to), lax,
		    term_text(m, full_name(m, t, column)),
		    m->by_row ? zero_of_row(m) : term_number(m, row));
}

struct slice stored_conform(struct emit *m, struct slice value, const struct my_table *t,
			    const struct my_column *column)
{
	const struct term *to =
		stored_description(m, &(struct stored_column){.type = column->type, .again = true});

	return term_print(
		m, TERM(m, "my_store(%,%,%,1)", value, to, term_text(m, full_name(m, t, column))));
}

/* Whether the literal is invalid or truncated, and that must be reported only if a row matches. */
static bool is_late(struct emit *m, struct value in, bool number, const struct my_column *column)
{
	struct stored_fault fault = {0};
	struct buf room;

	if (!(m->by_row || m->stored || m->locals) || !m->c->session->functions ||
	    is_stamp(m, column))
		return false;
	if (in.type == VALUE_NULL)
		return column->flags & MY_NOT_NULL && !(column->flags & MY_AUTO_INCREMENT);
	buf_init(&room, ROOM_BYTES_MAX);
	struct my_type type = stored_as(m, column->type);
	struct value v = stored_value(&type, in, number, &room, &fault);
	stored_wanted(&column->type, v, clock_unwanted(m), &fault);
	buf_done(&room);
	return fault.number || fault.cut;
}

/* Writes a value for a MY_FREE column, which follows SQLite's typing rules instead of MySQL's. */
static void put_free(struct emit *m, const struct ast *x, const struct my_column *column)
{
	struct value v;
	bool number;

	if ((x->kind == AST_HEX || x->kind == AST_BITS) &&
	    literal_value(m, x, &column->type, &v, &number)) {
		if (v.type == VALUE_BLOB && my_type_text(column->type))
			v.type = VALUE_TEXT;
		put_value(m, &v, column->type);
		return;
	}
	if (x->kind == AST_INTEGER) { /* also a large one is SQLite's number */
		emit_slice(m, x->text);
		return;
	}
	struct typed t = storage_class_for(m, resolve(m, x), column);
	emit_term(m, (t.digits ? t : convert_settle(m, t)).term);
}

static const struct term *converted(struct emit *m, struct typed v, const struct my_table *t,
				    const struct my_column *column, uint32_t row)
{
	v = convert_from_key(m, clock_shifts(m, column) ? v : clock_local(m, v));
	if (!v.quotient ||
	    v.type.base != MY_DECIMAL) /* a decimal quotient keeps its undisplayed digits */
		v = convert_settle(m, v);
	v = collate_parameter(m, v, column->type);
	return stored_convert(m, convert_for_column(m, v, &column->type), t, column, row);
}

const struct term *stored_resolve(struct emit *m, const struct ast *x, const struct my_table *t,
				  const struct my_column *column, uint32_t row)
{
	return converted(m, resolve_raw(m, x), t, column, row);
}

struct typed stored_default(struct emit *m, const struct my_table *t,
			    const struct my_column *column)
{
	struct typed v = typed_of(MY_UNKNOWN);
	size_t at = m->out->len;

	if (column->flags & MY_AUTO_INCREMENT)
		emit_put(m, "0");
	else if (!emit_default(m, t, column))
		emit_fail(m, 1364, "HY000", "Field '%.*s' doesn't have a default value",
			  (int)column->name.n, (const char *)column->name.p);
	v.term = term_take(m, at);
	v.type = scope_column_of(t, column).type;
	v.utc = !m->function_limit && clock_shifts(m, column);
	return m->function_limit || column->flags & MY_FREE ? v : convert_to_key(m, v);
}

/* DEFAULT, or DEFAULT(name) */
static void put_default(struct emit *m, const struct ast *name, const struct my_table *t,
			const struct my_column *column, uint32_t row)
{
	uint32_t i = name ? my_table_column(t, name->text) : 0;

	if (i == UINT32_MAX) {
		emit_fail(m, 1054, "42S22", "Unknown column '%.*s' in 'VALUES'", (int)name->text.n,
			  (const char *)name->text.p);
		return;
	}

	bool lax = m->lax;
	m->lax &= !name || !m->c->session->variables->defaults.compat;
	struct typed v = stored_default(m, t, name ? &t->columns[i] : column);
	m->lax = lax;
	if (name && !m->function_limit && !(column->flags & MY_FREE))
		emit_term(m, converted(m, v, t, column, row));
	else
		emit_term(m,
			  v.keyed && my_type_spills(v.type) ? term_first_operand(v.term) : v.term);
}

/* Is it a literal that can be converted before the statement runs? */
static bool is_convertible(struct emit *m, const struct ast *x, const struct my_column *column,
			   struct value *ret, bool *ret_number)
{
	return literal_value(m, x, &column->type, ret, ret_number) && !clock_moves(m, x) &&
	       (ret->type == VALUE_NULL || !clock_shifts(m, column)) &&
	       !is_late(m, *ret, *ret_number, column);
}

bool stored_literal(struct emit *m, const struct ast *x, const struct my_table *t,
		    const struct my_column *column, uint32_t row, struct buf *space,
		    struct value *ret)
{
	struct value v;
	bool number;

	if (!is_convertible(m, x, column, &v, &number) ||
	    (v.type == VALUE_NULL && is_stamp(m, column)))
		return false;
	buf_clear(space);
	*ret = convert_literal(m, v, number, t, column, row, space);
	return true;
}

void emit_stored(struct emit *m, const struct ast *x, const struct my_table *t,
		 const struct my_column *column, uint32_t row)
{
	struct value v;
	bool number;

	if (x->kind == AST_DEFAULT) {
		put_default(m, x->first, t, column, row);
	} else if (lift_is(x)) {
		lift_stored(m, x, column, stored_as(m, column->type));
	} else if (column->flags & MY_FREE) {
		put_free(m, x, column);
	} else if (is_convertible(m, x, column, &v, &number)) {
		put_literal(m, v, number, t, column, row);
	} else {
		emit_term(m, stored_resolve(m, x, t, column, row));
	}
}

void stored_assigned(struct emit *m, const struct ast *x, const struct my_table *t,
		     const struct my_column *column)
{
	bool numbered = column->flags & MY_AUTO_INCREMENT && x->kind != AST_DEFAULT;
	struct my_column to = *column;
	size_t at = m->out->len;

	if (numbered && !m->inserted)
		to.flags = (to.flags & ~(uint32_t)MY_AUTO_INCREMENT) | MY_NOT_NULL;
	emit_stored(m, x, t, &to, 0);
	if (numbered && m->inserted)
		emit_wrap(m, at, "ifnull(", ",0)");
}

bool stored_lax(const struct emit *m, const struct ast *statement)
{
	const struct variables *v = m->c->session->variables;

	if (m->locals)
		return statement->flags & AST_F_IGNORE || m->lax; /* a trigger keeps its sql_mode */
	return statement->flags & AST_F_IGNORE || !(v->modes & MODE_STRICT);
}

bool stored_generates_id(struct emit *m, const struct ast *x, const struct my_column *column)
{
	struct my_type type = stored_as(m, column->type);
	struct value v;
	bool number;

	if (x->kind == AST_NULL || x->kind == AST_DEFAULT)
		return true;
	return !emit_has_mode(m, MODE_NO_AUTO_VALUE_ON_ZERO) &&
	       literal_value(m, x, &type, &v, &number) &&
	       (v.type == VALUE_INT || !(column->flags & MY_FREE)) &&
	       stored_is_zero(&type, v, number);
}

enum plan_ids stored_numbered(struct emit *m, const struct ast *x, const struct my_table *t,
			      const struct my_column *column, uint32_t row)
{
	size_t at = m->out->len;
	struct value v;
	bool number, literal = is_convertible(m, x, column, &v, &number);

	if (x->kind == AST_DEFAULT) {
		emit_put(m, "NULL");
		return IDS_NUMBERED;
	}
	emit_stored(m, x, t, column, row);
	if (lift_is(x))
		return IDS_GIVEN;
	if (!literal) {
		if (!emit_has_mode(m, MODE_NO_AUTO_VALUE_ON_ZERO))
			emit_wrap(m, at, "nullif(", ",0)");
		if (m->compiling)
			emit_wrap(m, at, "ifnull(", ",my_state('numbered',1))");
		return x->kind == AST_PARAM ? IDS_PARAM : IDS_GIVEN;
	}
	if (!emit_ok(m) || !stored_generates_id(m, x, column))
		return IDS_GIVEN;
	buf_cut(m->out, at); /* it was converted only for its warnings */
	emit_put(m, "NULL");
	return IDS_NUMBERED;
}

static void put_expression(struct emit *m, const struct my_table *t, const struct my_column *column)
{
	struct slice outer = m->sql;
	const struct ast *x = define_parse_expression(m, column->value, &m->sql);

	if (x)
		emit_stored(m, x, t, column, 0);
	else if (emit_ok(m))
		m->rc = err_set(m->e, ERR_CORRUPT, "a stored default value cannot be parsed");
	m->sql = outer;
}

bool emit_default(struct emit *m, const struct my_table *t, const struct my_column *column)
{
	struct buf room;

	if (column->flags & MY_AUTO_INCREMENT) {
		emit_put(m, "NULL");
	} else if (column->flags & MY_HAS_DEFAULT && column->value.p) {
		if (define_is_now(column) && !m->function_limit &&
		    (column->type.base == MY_DATETIME || column->type.base == MY_TIMESTAMP))
			stored_now(m, column);
		else if (column->flags & MY_DEFAULT_IS_SQL)
			put_expression(m, t, column);
		else if (column->type.base == MY_BIT)
			define_default(m, column); /* put_literal() would read it as bytes */
		else
			put_literal(m, value_text(column->value), false, t, column, 0);
	} else if (!(column->flags & MY_NOT_NULL)) {
		emit_put(m, "NULL");
	} else if (column->type.base == MY_ENUM || (m->lax && !column->type.validated)) {
		buf_init(&room, ROOM_BYTES_MAX);
		struct value v = stored_nothing(&column->type, &room);
		put_value(m, &v, column->type);
		buf_done(&room);
	} else {
		return false;
	}
	return true;
}
