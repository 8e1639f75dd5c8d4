#include "agent/planner/expr/cast.h"

#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/call/argument.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/times.h"
#include "common/mysql/number.h"
#include "common/mysql/schema/type_read.h"
#include "common/mysql/stored.h"

static uint32_t width(const struct ast *type, unsigned at, uint32_t otherwise)
{
	const struct ast *x = type->first;

	for (; x && at > 0; at--)
		x = x->next;
	if (!x || x->kind != AST_INTEGER)
		return otherwise;
	int64_t v = number_read_int(x->text);
	return v < UINT32_MAX ? (uint32_t)v : UINT32_MAX;
}

static struct typed moment(struct emit *m, struct typed t, enum my_base base, uint32_t digits)
{
	bool cuts = emit_has_mode(m, MODE_TIME_TRUNCATE_FRACTIONAL);

	if (digits > 6)
		emit_fail(m, 1426, "42000",
			  "Too big precision %u specified for 'cast'. Maximum is 6", digits);
	t = VALUE(m, typed_of(base), base == MY_TIME ? "my_time(%)" : "my_datetime(%)", t);
	return times_round(m, t, cuts ? "truncate" : "round", digits);
}

static struct typed decimal(struct emit *m, struct typed given, const struct ast *type)
{
	struct typed t = typed_of(MY_DECIMAL);
	uint32_t digits = width(type, 0, 10), scale = width(type, 1, 0);

	if (digits > 65 || scale > 38)
		emit_fail(m, digits > 65 ? 1426 : 1425, "42000",
			  "Too big %s %u specified for 'cast'. Maximum is %d",
			  digits > 65 ? "precision" : "scale", digits > 65 ? digits : scale,
			  digits > 65 ? 65 : 38);
	else if (scale > digits)
		emit_fail(m, 1427, "42000",
			  "For float(M,D), double(M,D) or decimal(M,D), M must be >= D (column "
			  "'cast').");
	t.type.length = digits;
	t.type.scale = (uint8_t)scale;
	return VALUE(m, t, "my_as_decimal(%,%,%%)", given, digits, scale, m->strict ? ",1" : "");
}

static uint32_t longest(struct typed t, bool in_bytes)
{
	uint64_t n = t.type.base == MY_UNKNOWN ? PLAN_LENGTH_MAX : typed_length(t);

	n *= in_bytes && typed_is_text(t) ? 4 : 1;
	return (uint32_t)(n < PLAN_LENGTH_MAX ? n : PLAN_LENGTH_MAX);
}

/* CHAR, BINARY, CHAR CHARACTER SET latin1 */
static struct typed string(struct emit *m, struct typed given, const struct ast *type, bool binary)
{
	const struct ast *set = binary ? NULL : ast_find(type, AST_OPTION);

	binary |= set && my_name_eq(set->first->text, slice_str("binary"));
	const char *function = binary ? "my_as_binary" : "my_as_char";
	struct typed t = binary ? typed_of(MY_VARBINARY) : collate_text(m);

	/* MySQL's is 2, which makes a comparison with a column of another collation an error. */
	if (!binary && t.type.collation)
		t.coercion = 3;
	t.coercion = binary ? 2 : t.coercion;
	uint32_t length = width(type, 0, longest(given, binary));
	given = convert_to_text(m, given);
	bool cuts = type->first && type->first->kind == AST_INTEGER;
	m->warns |= typed_is_text(given) && (cuts || binary || set || my_type_binary(given.type));
	if (binary)
		given = collate_bytes(m, given);
	else if (set)
		t = given = collate_convert(m, given, set->first->text);
	else if (my_type_binary(given.type))
		given = collate_convert(
			m, given,
			slice_str(collate_charset(t.type) ? collate_charset(t.type) : "utf8mb4"));
	const struct my_collation *c = collation_of(t.type.collation);
	if (!binary && c && type->flags & AST_F_BINARY)
		t.type.collation = collation_of_charset(slice_str(c->charset), true)->id;
	t.type.length = length;
	return cuts ? VALUE(m, t, "%(%,%)", function, given, length)
		    : VALUE(m, t, "%(%)", function, given);
}

static struct typed json(struct emit *m, struct typed t)
{
	if (my_type_number(t.type) || my_type_moment(t.type) || t.type.validated)
		return VALUE(m, typed_of(MY_JSON),
			     "nullif(my_json_extract(my_json_array(%),'$[0]'),'null')",
			     convert_to_json(m, t));
	m->warns |= typed_is_text(t);
	return VALUE(m, typed_of(MY_JSON), "my_json_loose(%)", call_json_sure(m, t, "d"));
}

/* SIGNED, UNSIGNED; `t` is what has been made of `given` so far. */
static struct typed whole(struct emit *m, const struct ast *type, struct typed given,
			  struct typed t)
{
	struct typed r = typed_of(MY_BIGINT);

	r.type.is_unsigned = type->flags & AST_F_UNSIGNED;
	r.not_null = given.not_null;
	if (!r.type.is_unsigned && t.type.base == MY_DECIMAL && typed_digits(t) > 18)
		t.term = TERM(m, "my_least(9223372036854775807,%)", t);
	return VALUE(m, r, r.type.is_unsigned ? "my_unsigned(%%)" : "my_signed(%%)", t,
		     m->strict ? ",1" : "");
}

/* FLOAT, DOUBLE, DOUBLE(5, 2) */
static struct typed real(struct emit *m, struct typed t, const struct ast *type)
{
	bool single = type->word == W_FLOAT;
	uint32_t scale = width(type, 1, MY_SCALE_NONE);

	t = VALUE(m, typed_of(single ? MY_FLOAT : MY_DOUBLE),
		  single ? "my_single(%)" : "my_double(%)", argument_require(m, t, "number"));
	t.marked = true;
	if (single || scale >= MY_SCALE_NONE)
		return t;
	t.type.scale = (uint8_t)scale;
	return VALUE(m, t, "my_double(%)", decimal(m, t, type));
}

/* UUID, INET4, INET6: strings in the one form that MariaDB shows them in, or NULL. */
static struct typed normal_text(struct emit *m, struct typed given, unsigned word)
{
	struct typed t = typed_of(MY_CHAR);

	t.type.length = word == W_UUID ? 36 : word == W_INET4 ? 15 : 39;
	t.type.collation = COLLATION_GENERAL_CI;
	t.coercion = 3;
	return VALUE(m, t, "my_as_%(%)",
		     word == W_UUID    ? "uuid"
		     : word == W_INET4 ? "inet4"
				       : "inet6",
		     given);
}

/* Prepares a value for the cast to a type that is no string. */
static struct typed prepared(struct emit *m, struct typed t, unsigned word)
{
	bool integer = word == W_BIGINT || word == W_INT;
	bool fraction = word == W_DECIMAL || word == W_DOUBLE || word == W_FLOAT;

	if (integer || fraction)
		t = convert_from_bytes(m, t);
	if (integer)
		t = times_to_seconds(m, parameter_as_double(m, t));
	if (t.digits || t.hex || typed_is_double(t) ||
	    ((integer || fraction) && (typed_is_choice(t) || my_type_moment(t.type))))
		t = convert_to_number(m, t);
	else if (fraction)
		t = convert_unquote(m, t);
	else if (integer || word == W_YEAR)
		t = convert_unquote_whole(m, t);

	if (word == W_DATE || word == W_DATETIME || word == W_TIMESTAMP)
		t = clock_sure(m, clock_date(m, argument_year(m, t)), true);
	else if (word == W_TIME)
		t = clock_time(m, t);
	m->warns |= typed_is_text(t) || (word == W_DECIMAL && !my_type_whole(t.type));
	return t;
}

struct typed cast_to(struct emit *m, struct typed given, const struct ast *type)
{
	bool binary = type->word == W_BINARY || type->word == W_VARBINARY;

	if (binary || type->word == W_CHAR || type->word == W_VARCHAR)
		return string(m, given, type, binary);
	if (type->word == W_JSON)
		return json(m, given);

	bool parses = type->word == W_UUID || type->word == W_INET4 || type->word == W_INET6;
	struct typed t = parses ? given : prepared(m, given, type->word);
	switch (type->word) {
	case W_BIGINT:
	case W_INT:
		return whole(m, type, given, t);
	case W_DECIMAL:
		return decimal(m, t, type);
	case W_DATE:
		return VALUE(m, typed_of(MY_DATE), "my_date(%)", t);
	case W_TIME:
		return moment(m, t, MY_TIME, width(type, 0, 0));
	case W_DATETIME:
	case W_TIMESTAMP:
		return moment(m, t, MY_DATETIME, width(type, 0, 0));
	case W_YEAR:
		return VALUE(m, typed_of(MY_YEAR),
			     my_type_moment(t.type) ? "my_year(%)" : "my_as_year(%)",
			     clock_date(m, t));
	case W_FLOAT:
	case W_DOUBLE:
		return real(m, t, type);
	case W_UUID:
	case W_INET4:
	case W_INET6:
		return normal_text(m, t, type->word);
	default:
		emit_uncovered(m);
		return t;
	}
}

/* In an inlined function, x->word is the collation of the operand's literals, and the word of a
 * third child is the default collation of the type. 0 stands for the connection's. */
struct typed cast_to_variable(struct emit *m, const struct ast *x)
{
	struct my_column to = {.name = x->text};
	const struct ast *database = x->first->next->next;
	uint16_t collation = m->collation;
	struct typed t = collate_text(m);
	bool lax = m->lax, by_row = m->by_row;

	if (emit_ok(m))
		m->rc = my_type_read(x->first->next,
				     database && database->word ? database->word : t.type.collation,
				     to.name, m->memory, &to.type, m->e);
	to.type.legacy = emit_is_legacy(m);
	to.type.collation = collate_id(m, to.type.collation);
	if (to.type.base == MY_TIMESTAMP) /* it is not converted to UTC */
		to.type.base = MY_DATETIME;
	m->collation = x->word ? x->word : collation;
	m->lax = x->flags & AST_F_IGNORE;
	m->by_row = false;
	t.term = stored_resolve(m, x->first, &(struct my_table){.name = slice_str("")}, &to, 1);
	m->lax = lax;
	m->by_row = by_row;
	m->collation = collation;

	t.type = to.type;
	t.declared = true;
	t.coercion = typed_is_text(t) ? 3 : 5; /* it yields to a column's collation */
	return convert_from_key(m, convert_to_key(m, t));
}

struct typed cast_if_fits(struct emit *m, struct typed t, const struct ast *type)
{
	bool limited = type->word == W_BIGINT || type->word == W_INT || type->word == W_DECIMAL ||
		       type->word == W_DOUBLE || (type->word == W_CHAR && width(type, 0, 0));
	struct ast as = *type;
	struct my_type to;

	if (!limited || emit_is_legacy(m) || !emit_ok(m))
		return t;
	as.word = type->word == W_CHAR ? W_VARCHAR : type->word == W_INT ? W_BIGINT : type->word;
	m->rc = my_type_read(&as, COLLATION_UTF8MB4_BIN, slice_str(""), m->memory, &to, m->e);
	return m->rc ? t
		     : VALUE(m, t, "my_if_fits(%,%,'',1)", t,
			     stored_description(m, &(struct stored_column){.type = to}));
}
