#include "agent/planner/expr/cast.h"

#include "agent/planner/expr/argument.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/times.h"
#include "common/mysql/number.h"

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

static struct typed moment(struct emit *m, size_t at, enum my_base base, uint32_t digits)
{
	struct typed t = typed_of(base);

	if (digits > 6)
		emit_fail(m, 1426, "42000",
			  "Too big precision %u specified for 'cast'. Maximum is 6", digits);
	emit_insert(m, at, base == MY_TIME ? "my_time(" : "my_datetime(");
	emit_put(m, ")");
	return times_round(m, at, t,
			   plan_has_mode(m->c->session->variables, "TIME_TRUNCATE_FRACTIONAL")
				   ? "truncate"
				   : "round",
			   digits);
}

static struct typed decimal(struct emit *m, size_t at, const struct ast *type)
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
	emit_insert(m, at, "my_as_decimal(");
	emit_printf(m, m->strict ? ",%u,%u,1)" : ",%u,%u)", digits, scale);
	return t;
}

/* `most`: how long the value may be. */
static struct typed characters(struct emit *m, size_t at, const struct ast *type, bool binary,
			       uint32_t most)
{
	struct typed t = binary ? typed_of(MY_VARBINARY) : collate_text(m);

	/* MySQL's is 2, which makes a comparison with a column of another collation an error. */
	if (!binary && t.type.collation)
		t.coercion = 3;
	emit_insert(m, at, binary ? "my_as_binary(" : "my_as_char(");
	t.type.length = width(type, 0, most);
	if (type->first && type->first->kind == AST_INTEGER)
		emit_printf(m, ",%u", t.type.length);
	emit_put(m, ")");
	return t;
}

/* CHAR CHARACTER SET latin1 */
static struct typed in_charset(struct emit *m, size_t at, const struct ast *type, struct typed t)
{
	const struct ast *set = ast_find(type, AST_OPTION);

	if (!set)
		return t;
	if (!my_name_eq(set->first->text, slice_str("binary")))
		return collate_convert(m, at, t, set->first->text);
	emit_wrap(m, at, "my_as_binary(", ")");
	return typed_of(MY_VARBINARY);
}

static struct typed simple(struct emit *m, size_t at, enum my_base base, const char *function)
{
	emit_wrap(m, at, function, ")");
	return typed_of(base);
}

/* SIGNED, UNSIGNED; `t` is what has been made of `given` so far. */
static struct typed whole(struct emit *m, size_t at, const struct ast *type, struct typed given,
			  struct typed t)
{
	bool is_unsigned = type->flags & AST_F_UNSIGNED;

	if ((t.type.base == MY_DECIMAL || typed_is_double(given)) && is_unsigned)
		emit_wrap(m, at, "my_greatest(0,", ")");
	if (t.type.base == MY_DECIMAL && !is_unsigned && typed_digits(t) > 18)
		emit_wrap(m, at, "my_least(9223372036854775807,", ")");
	if (m->strict)
		emit_put(m, ",1");
	t = simple(m, at, MY_BIGINT, is_unsigned ? "my_unsigned(" : "my_signed(");
	t.type.is_unsigned = is_unsigned;
	t.not_null = given.not_null;
	return t;
}

static bool is_number(unsigned word)
{
	return word == W_BIGINT || word == W_INT || word == W_DECIMAL || word == W_DOUBLE ||
	       word == W_FLOAT;
}

static uint32_t longest(struct typed t, bool in_bytes)
{
	uint64_t n = t.type.base == MY_UNKNOWN ? PLAN_LENGTH_MAX : typed_length(t);

	n *= in_bytes && typed_is_text(t) ? 4 : 1;
	return (uint32_t)(n < PLAN_LENGTH_MAX ? n : PLAN_LENGTH_MAX);
}

/* DOUBLE, DOUBLE(5, 2) */
static struct typed real(struct emit *m, size_t at, const struct ast *type)
{
	struct typed t = simple(m, at, MY_DOUBLE, "my_double(");
	uint32_t scale = width(type, 1, MY_SCALE_NONE);

	t.marked = true;
	if (scale >= MY_SCALE_NONE)
		return t;
	decimal(m, at, type);
	emit_wrap(m, at, "my_double(", ")");
	t.type.scale = (uint8_t)scale;
	return t;
}

/* UUID, INET4, INET6: texts in the one form that MariaDB shows them in, or NULL. */
static struct typed normal_text(struct emit *m, size_t at, unsigned word)
{
	emit_wrap(m, at,
		  word == W_UUID    ? "my_as_uuid("
		  : word == W_INET4 ? "my_as_inet4("
				    : "my_as_inet6(",
		  ")");
	struct typed t = typed_of(MY_CHAR);
	t.type.length = word == W_UUID ? 36 : word == W_INET4 ? 15 : 39;
	t.type.collation = COLLATION_GENERAL_CI;
	t.coercion = 3;
	return t;
}

static struct typed year(struct emit *m, size_t at, struct typed given, struct typed t)
{
	if (my_type_moment(given.type)) {
		clock_date(m, at, &t);
		return simple(m, at, MY_YEAR, "my_year(");
	}
	return simple(m, at, MY_YEAR, "my_as_year(");
}

struct typed cast_write(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;

	return cast_written(m, at, operand_write(m, x->first), x->first->next);
}

struct typed cast_written(struct emit *m, size_t at, struct typed given, const struct ast *type)
{
	struct typed t = given;
	bool bytes = type->word == W_BINARY || type->word == W_VARBINARY;
	uint32_t most = longest(t, bytes);

	if (type->word == W_JSON && (my_type_number(t.type) || my_type_moment(t.type))) {
		typed_as_json(m, at, &t);
		emit_wrap(m, at, "nullif(my_json_extract(my_json_array(", "),'$[0]'),'null')");
		return typed_of(MY_JSON);
	}
	if (type->word == W_BIGINT || type->word == W_INT)
		times_to_seconds(m, at, &t);
	if (bytes || type->word == W_CHAR || type->word == W_VARCHAR || type->word == W_JSON)
		typed_as_text(m, at, &t);
	else if (t.digits || t.hex || typed_is_double(t) ||
		 (is_number(type->word) &&
		  (t.type.base == MY_ENUM || t.type.base == MY_SET || my_type_moment(t.type))))
		typed_as_number(m, at, &t);
	else if (type->word == W_DECIMAL || type->word == W_DOUBLE || type->word == W_FLOAT)
		typed_unquote(m, at, t);
	else if (is_number(type->word) || type->word == W_YEAR)
		typed_unquote_whole(m, at, t);
	if (bytes)
		collate_bytes(m, at, &t);
	if (type->word == W_DATE || type->word == W_DATETIME || type->word == W_TIMESTAMP) {
		argument_year(m, at, &t);
		clock_date(m, at, &t);
		clock_sure(m, at, t, true);
	} else if (type->word == W_TIME) {
		clock_read(m, at, t);
	}
	m->warns |= typed_is_text(t) || (type->word == W_DECIMAL && !my_type_whole(t.type));
	switch (type->word) {
	case W_BIGINT:
	case W_INT:
		return whole(m, at, type, given, t);
	case W_DECIMAL:
		return decimal(m, at, type);
	case W_CHAR:
	case W_VARCHAR:
		return in_charset(m, at, type, characters(m, at, type, false, most));
	case W_BINARY:
	case W_VARBINARY:
		return characters(m, at, type, true, most);
	case W_DATE:
		return simple(m, at, MY_DATE, "my_date(");
	case W_TIME:
		return moment(m, at, MY_TIME, width(type, 0, 0));
	case W_DATETIME:
	case W_TIMESTAMP:
		return moment(m, at, MY_DATETIME, width(type, 0, 0));
	case W_YEAR:
		return year(m, at, given, t);
	case W_DOUBLE:
		return real(m, at, type);
	case W_UUID:
	case W_INET4:
	case W_INET6:
		return normal_text(m, at, type->word);
	case W_FLOAT:
		t = simple(m, at, MY_FLOAT, "my_single(");
		t.marked = true;
		return t;
	case W_JSON:
		return simple(m, at, MY_JSON, "my_json_loose(");
	default:
		emit_uncovered(m);
		return t;
	}
}
