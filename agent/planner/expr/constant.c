#include "agent/planner/expr/constant.h"

#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "common/mysql/moment.h"
#include "common/mysql/number.h"
#include "common/mysql/text.h"

#include <string.h>

#define EXACT_DIGITS 15 /* of a number that SQLite keeps */
#define LITERAL_DIGITS_MAX 81

bool constant_is_exact_for(const struct emit *m, struct my_type type)
{
	if (type.base == MY_DECIMAL && type.corrected)
		return !m->function_limit;
	return (type.base == MY_DOUBLE || my_type_spills(type)) && !type.legacy &&
	       !m->function_limit && emit_is_revised(m);
}

bool constant_is_exact_in_expression(const struct emit *m)
{
	return emit_is_corrected(m) && !m->inexact_decimals && !m->older;
}

bool constant_is_misread_default(const struct my_column *c)
{
	struct slice digits = c->value;

	while (digits.n && digits.p[digits.n - 1] == '0')
		digits.n--;
	return digits.n && !(c->flags & MY_DEFAULT_IS_SQL) && c->type.corrected &&
	       constant_may_be_misread(digits);
}

bool constant_is_misread_decimal(struct emit *m, struct typed t)
{
	if (!t.literal || t.type.base != MY_DECIMAL || t.digits || t.type.scale <= MY_EXACT_SCALE)
		return false;

	/* Conversions keep these properties, and a lifted literal has them too. */
	struct slice sql = term_print(m, t.term);
	return sql.n && number_length(sql) == sql.n;
}

bool constant_may_be_misread(struct slice digits)
{
	const uint8_t *point = memchr(digits.p, '.', digits.n);

	return digits.n > EXACT_DIGITS || slice_has(digits, "e") || slice_has(digits, "E") ||
	       (point && digits.p + digits.n - point > MY_EXACT_SCALE + 1);
}

static struct slice without_zeros(struct slice digits)
{
	while (digits.n > 1 && *digits.p == '0' && digits.p[1] >= '0' && digits.p[1] <= '9')
		digits = slice_from(digits, 1);
	return digits;
}

/* A number that MySQL's decimals cannot hold becomes the largest DECIMAL. */
static struct slice digits_of(struct emit *m, const struct ast *x)
{
	struct slice s = without_zeros(x->text);
	const uint8_t *point = memchr(s.p, '.', s.n);

	if (x->kind == AST_FLOAT || (point ? (size_t)(point - s.p) : s.n) <= LITERAL_DIGITS_MAX)
		return s;
	emit_warning(m, 1292, "Truncated incorrect DECIMAL value: '%.*s'", LITERAL_DIGITS_MAX,
		     (const char *)s.p);
	return slice_str("99999999999999999999999999999999999999999999999999999999999999999");
}

static bool beyond(struct slice digits, const char *most)
{
	size_t n = strlen(most);

	return digits.n > n || (digits.n == n && memcmp(digits.p, most, n) > 0);
}

static struct typed number(struct emit *m, const struct ast *x, struct slice s)
{
	const uint8_t *point = x->kind == AST_DECIMAL ? memchr(s.p, '.', s.n) : NULL;
	struct typed t = typed_constant(x->kind == AST_INTEGER	 ? MY_BIGINT
					: x->kind == AST_DECIMAL ? MY_DECIMAL
								 : MY_DOUBLE,
					s.n - (point != NULL));
	bool negative;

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
	t.type.is_unsigned = t.type.base == MY_BIGINT && beyond(s, "9223372036854775807");
	return typed_with(t, t.type.is_unsigned
				     ? term_unsigned(m, number_from_base(s, 10, &negative))
				     : term_sql(m, s));
}

struct typed constant_negative(struct emit *m, const struct ast *x)
{
	struct slice s = digits_of(m, x);
	struct typed t = number(m, x, s);

	if (t.type.is_unsigned) { /* of these, only 2^63 is still a BIGINT when negated */
		t.digits = beyond(s, "9223372036854775808");
		t.type.base = t.digits ? MY_DECIMAL : MY_BIGINT;
		t.type.is_unsigned = false;
	}
	t.type.length += my_type_whole(t.type);
	return VALUE(m, t, "-%", s);
}

static struct typed text(struct emit *m, const struct ast *x)
{
	struct typed t = typed_constant(MY_VARCHAR, (size_t)text_length(x->text, false));
	struct typed own = collate_literal(m, x);

	collate_copy(&t, own);
	t.coercion = own.coercion;
	return typed_with(t, term_text(m, x->text));
}

/* 0x41, x'41': an odd number of digits gets a leading zero. */
static struct typed hexadecimal(struct emit *m, const struct ast *x)
{
	struct typed t = typed_constant(MY_VARBINARY, (x->text.n + 1) / 2);

	t.has_hex = true;
	t.hex = !(x->flags & AST_F_QUOTED &&
		  m->older); /* SQLite's tables have blobs in any column */
	return VALUE(m, t, x->text.n % 2 ? "x'0%'" : "x'%'", x->text);
}

static struct typed bits(struct emit *m, const struct ast *x)
{
	size_t n = (x->text.n + 7) / 8;
	struct typed t = typed_constant(MY_VARBINARY, n);
	uint8_t *bytes = emit_memory(m, n);

	for (size_t i = 0; bytes && i < x->text.n; i++)
		bytes[n - 1 - i / 8] |= (uint8_t)((x->text.p[x->text.n - 1 - i] == '1') << i % 8);
	t.hex = t.has_hex = true;
	return typed_with(t, term_blob(m, slice_of(bytes, n)));
}

/* _latin1'text', _binary'bytes' */
static struct typed introduced(struct emit *m, const struct ast *x)
{
	const struct ast *value = x->first;
	bool binary = slice_eq(x->text, slice_str("binary"));

	if (binary && value->kind == AST_TEXT)
		return typed_with(typed_constant(MY_VARBINARY, value->text.n),
				  term_blob(m, value->text));

	struct typed t = constant_resolve(m, value);
	/* A stored definition is UTF-8, whatever its introducers say. */
	bool stored = m->function_limit || m->older || m->views || m->stored;
	if (value->kind == AST_TEXT && (stored || slice_is_ascii(value->text))) {
		const struct my_collation *c =
			stored ? NULL : variables_charset(m->c->session->variables, x->text);
		t.type.collation = c ? collate_id(m, c->id) : COLLATION_UTF8MB4_BIN;
	} else if (!binary) {
		if (value->kind == AST_TEXT)
			t = collate_convert(m, t, slice_str("binary"));
		t = collate_convert(m, t, x->text);
		t.coercion = 4;
		t.not_null = true;
	} else if (emit_may_correct(m)) {
		t.hex = t.has_hex = false; /* _binary x'41' is never a number */
	}
	return t;
}

static struct typed moment(struct emit *m, const struct ast *x)
{
	enum my_base base = x->word == W_DATE ? MY_DATE : x->word == W_TIME ? MY_TIME : MY_DATETIME;
	const uint8_t *point = memchr(x->text.p, '.', x->text.n);
	struct typed t = typed_constant(base, 0);
	struct typed string = typed_with(typed_of(MY_VARCHAR), term_text(m, x->text));
	struct moment read;
	unsigned rules = clock_rules(m) | (base == MY_TIME ? MOMENT_TIME : 0);
	bool good = moment_read_by(x->text, rules, &read) && read.time == (base != MY_DATE);

	if (!good)
		emit_fail(m, 1525, "HY000", "Incorrect %s value: '%.*s'",
			  base == MY_DATE   ? "DATE"
			  : base == MY_TIME ? "TIME"
					    : "DATETIME",
			  (int)(x->text.n < 64 ? x->text.n : 64), (const char *)x->text.p);
	t.type.scale =
		point ? (uint8_t)(x->text.p + moment_without_offset(x->text).n - point - 1) : 0;
	t.type.scale = t.type.scale < 6 ? t.type.scale : 6;
	if (good && emit_is_revised(m))
		t.type.scale = (uint8_t)read.digits;
	if (clock_moves(m, x) || moment_is_misread(x->text, rules))
		string = clock_read(m, string, base == MY_TIME);
	return typed_with(t, clock_as(m, string, t.type));
}

struct typed constant_resolve(struct emit *m, const struct ast *x)
{
	struct typed t;

	switch (x->kind) {
	case AST_TEXT:
		return text(m, x);
	case AST_HEX:
		return hexadecimal(m, x);
	case AST_BITS:
		return bits(m, x);
	case AST_INTRODUCED:
		return introduced(m, x);
	case AST_MOMENT:
		return moment(m, x);
	case AST_NULL:
	case AST_TRUE:
	case AST_FALSE:
		t = x->kind == AST_NULL ? typed_of(MY_NULL) : typed_truth(true);
		t.literal = t.bare = true;
		return typed_with(t, term_word(m, x->kind == AST_NULL	? "NULL"
						  : x->kind == AST_TRUE ? "1"
									: "0"));
	default:
		t = number(m, x, digits_of(m, x));
		t.type.is_unsigned |=
			x->flags & AST_F_UNSIGNED && m->c->session->variables->defaults.compat;
		return t;
	}
}
