#include "common/mysql/type.h"

#include <string.h>

/* For each base type: its name, and its default length (width, characters, bits or bytes). */
static const struct {
	const char *name;
	uint32_t length, unsigned_length;
	uint8_t scale;
} bases[] = {
	[MY_UNKNOWN] = {"varchar", 255, 255, 0},
	[MY_NULL] = {"null", 0, 0, 0},
	[MY_TINYINT] = {"tinyint", 4, 3, 0},
	[MY_SMALLINT] = {"smallint", 6, 5, 0},
	[MY_MEDIUMINT] = {"mediumint", 9, 8, 0},
	[MY_INT] = {"int", 11, 10, 0},
	[MY_BIGINT] = {"bigint", 20, 20, 0},
	[MY_BIT] = {"bit", 1, 1, 0},
	[MY_YEAR] = {"year", 4, 4, 0},
	[MY_DECIMAL] = {"decimal", 10, 10, 0},
	[MY_FLOAT] = {"float", 12, 12, MY_SCALE_NONE},
	[MY_DOUBLE] = {"double", 22, 22, MY_SCALE_NONE},
	[MY_DATE] = {"date", 10, 10, 0},
	[MY_TIME] = {"time", 10, 10, 0},
	[MY_DATETIME] = {"datetime", 19, 19, 0},
	[MY_TIMESTAMP] = {"timestamp", 19, 19, 0},
	[MY_CHAR] = {"char", 1, 1, 0},
	[MY_VARCHAR] = {"varchar", 255, 255, 0},
	[MY_TINYTEXT] = {"tinytext", 255, 255, 0},
	[MY_TEXT] = {"text", 65535, 65535, 0},
	[MY_MEDIUMTEXT] = {"mediumtext", 16777215, 16777215, 0},
	[MY_LONGTEXT] = {"longtext", UINT32_MAX, UINT32_MAX, 0},
	[MY_ENUM] = {"enum", 0, 0, 0},
	[MY_SET] = {"set", 0, 0, 0},
	[MY_JSON] = {"json", UINT32_MAX, UINT32_MAX, 0},
	[MY_BINARY] = {"binary", 1, 1, 0},
	[MY_VARBINARY] = {"varbinary", 255, 255, 0},
	[MY_TINYBLOB] = {"tinyblob", 255, 255, 0},
	[MY_BLOB] = {"blob", 65535, 65535, 0},
	[MY_MEDIUMBLOB] = {"mediumblob", 16777215, 16777215, 0},
	[MY_LONGBLOB] = {"longblob", UINT32_MAX, UINT32_MAX, 0},
	[MY_GEOMETRY] = {"geometry", 0, 0, 0},
};

static const char *const geometries[] = {
	"geometry",   "point",		 "linestring",	 "polygon",
	"multipoint", "multilinestring", "multipolygon", "geometrycollection"};

struct my_type my_type(enum my_base base)
{
	struct my_type t = {.base = base,
			    .scale = bases[base].scale,
			    .length = bases[base].length,
			    .collation = COLLATION_BINARY};

	if (my_type_text(t) || base == MY_UNKNOWN)
		t.collation = COLLATION_UTF8MB4_BIN;
	return t;
}

const char *my_type_name(struct my_type t)
{
	if (t.base == MY_GEOMETRY && t.length < sizeof geometries / sizeof geometries[0])
		return geometries[t.length];
	return bases[t.base].name;
}

void my_text_print(struct slice text, struct buf *b)
{
	buf_append(b, "'", 1);
	for (size_t i = 0; i < text.n; i++) {
		size_t from = i;
		while (i < text.n && !memchr("'\\\n\r", text.p[i], 5)) /* with the NUL */
			i++;
		buf_append(b, text.p + from, i - from);
		if (i == text.n)
			break;
		switch (text.p[i]) {
		case '\'':
			buf_append(b, "''", 2);
			break;
		case '\\':
			buf_append(b, "\\\\", 2);
			break;
		case '\n':
			buf_append(b, "\\n", 2);
			break;
		case '\r':
			buf_append(b, "\\r", 2);
			break;
		default:
			buf_append(b, "\\0", 2);
		}
	}
	buf_append(b, "'", 1);
}

void my_name_print(struct slice name, struct buf *b)
{
	buf_put_quoted(b, '`', name);
}

void my_type_print(struct my_type t, struct buf *b)
{
	buf_printf(b, "%s", my_type_name(t));
	switch (t.base) {
	case MY_FLOAT:
	case MY_DOUBLE:
		if (t.scale == MY_SCALE_NONE)
			break;
		[[fallthrough]];
	case MY_DECIMAL:
		buf_printf(b, "(%u,%u)", t.length, t.scale);
		break;
	case MY_TIME:
	case MY_DATETIME:
	case MY_TIMESTAMP:
		if (t.scale)
			buf_printf(b, "(%u)", t.scale);
		break;
	case MY_ENUM:
	case MY_SET:
		for (uint32_t i = 0; i < t.values_n; i++) {
			buf_append(b, i ? "," : "(", 1);
			my_text_print(t.values[i], b);
		}
		buf_append(b, ")", 1);
		break;
	default:
		if (my_type_whole(t) || t.base == MY_CHAR || t.base == MY_VARCHAR ||
		    t.base == MY_BINARY || t.base == MY_VARBINARY)
			buf_printf(b, "(%u)", t.length);
	}
	if (t.is_unsigned)
		buf_printf(b, " unsigned");
	if (t.zerofill)
		buf_printf(b, " zerofill");
}

static uint32_t most(uint32_t a, uint32_t b)
{
	return a > b ? a : b;
}

/* The length that a value of this type needs when it is converted to a string. */
static uint32_t width(struct my_type t)
{
	uint32_t longest = 0;

	if (t.base == MY_SET) {
		for (uint32_t i = 0; i < t.values_n; i++)
			longest += (uint32_t)t.values[i].n + 1;
		return longest;
	}
	for (uint32_t i = 0; i < t.values_n; i++)
		longest = most(longest, (uint32_t)t.values[i].n);
	if (t.values_n)
		return longest;
	if (my_type_moment(t) && t.scale)
		return t.length + t.scale + 1;
	return t.base == MY_DECIMAL ? t.length + 2 : t.length;
}

/* BIT and YEAR have no sign. */
static bool has_sign(struct my_type t)
{
	return !t.is_unsigned && t.base != MY_BIT && t.base != MY_YEAR;
}

/* Digits before the point. */
static uint32_t whole_digits(struct my_type t)
{
	if (t.base == MY_DECIMAL)
		return t.length - t.scale;
	return has_sign(t)	  ? bases[t.base].length - 1
	       : t.base == MY_BIT ? 20
				  : bases[t.base].unsigned_length;
}

static struct my_type common_number(struct my_type a, struct my_type b)
{
	struct my_type r;

	if (a.base == MY_DOUBLE || b.base == MY_DOUBLE || a.base == MY_FLOAT ||
	    b.base == MY_FLOAT) {
		bool small = a.base != MY_DOUBLE && b.base != MY_DOUBLE &&
			     (a.base == b.base || a.base < MY_INT || b.base < MY_INT);
		r = my_type(small ? MY_FLOAT : MY_DOUBLE);
		if (a.scale != MY_SCALE_NONE && b.scale != MY_SCALE_NONE && !a.open_scale &&
		    !b.open_scale) {
			r.scale = (uint8_t)most(a.scale, b.scale);
			r.length = most(a.length + r.scale - a.scale, b.length + r.scale - b.scale);
			r.length = r.length < 255 ? r.length : 255;
		}
		return r;
	}
	bool mixed = has_sign(a) != has_sign(b);
	if (a.base == MY_DECIMAL || b.base == MY_DECIMAL || mixed) {
		uint32_t whole = most(whole_digits(a), whole_digits(b));
		r = my_type(MY_DECIMAL);
		r.scale = (uint8_t)most(a.scale, b.scale);
		r.length = whole + r.scale > 65 ? 65 : whole + r.scale;
		r.is_unsigned = a.is_unsigned && b.is_unsigned;
		r.open_scale = a.open_scale || b.open_scale;
		return r;
	}
	if (a.base == b.base) {
		a.length = most(a.length, b.length);
		a.zerofill = a.zerofill && b.zerofill;
		return a;
	}
	/* BIT and YEAR become whole numbers of their size. */
	enum my_base x = a.base == MY_BIT ? MY_BIGINT : a.base == MY_YEAR ? MY_SMALLINT : a.base;
	enum my_base y = b.base == MY_BIT ? MY_BIGINT : b.base == MY_YEAR ? MY_SMALLINT : b.base;
	enum my_base wide = x > y ? x : y;
	r = my_type(wide);
	r.is_unsigned = !has_sign(a) && !has_sign(b);
	if (r.is_unsigned)
		r.length = bases[wide].unsigned_length;
	return r;
}

static struct my_type common_moment(struct my_type a, struct my_type b)
{
	struct my_type r = my_type(a.base == b.base ? a.base : MY_DATETIME);

	r.scale = (uint8_t)most(a.scale, b.scale);
	return r;
}

/* The common type of two strings, or of types that can only be combined as strings. */
static struct my_type common_text(struct my_type a, struct my_type b)
{
	static const uint8_t binary[] = {
		[MY_CHAR] = MY_BINARY,		 [MY_VARCHAR] = MY_VARBINARY,
		[MY_TINYTEXT] = MY_TINYBLOB,	 [MY_TEXT] = MY_BLOB,
		[MY_MEDIUMTEXT] = MY_MEDIUMBLOB, [MY_LONGTEXT] = MY_LONGBLOB};
	struct my_type both[2] = {a, b}, r;
	bool is_binary = my_type_binary(a) || my_type_binary(b);
	enum my_base base = MY_CHAR;

	for (unsigned i = 0; i < 2; i++) {
		enum my_base one = both[i].base;
		if (one >= MY_BINARY && one <= MY_LONGBLOB)
			one = MY_CHAR + (one - MY_BINARY);
		else if (one == MY_JSON || one == MY_GEOMETRY)
			one = MY_LONGTEXT;
		else if (one < MY_CHAR || one > MY_LONGTEXT)
			one = MY_VARCHAR;
		base = one > base ? one : base;
	}
	r = my_type(is_binary ? binary[base] : base);
	if (base <= MY_VARCHAR)
		r.length = most(width(a), width(b));
	if (is_binary)
		return r;
	if (!my_type_text(a) || !my_type_text(b))
		r.collation = my_type_text(a)	? a.collation
			      : my_type_text(b) ? b.collation
						: r.collation;
	else if (a.collation == b.collation)
		r.collation = a.collation;
	return r;
}

struct my_type my_type_common(struct my_type a, struct my_type b)
{
	if (a.base <= MY_NULL || b.base <= MY_NULL)
		return a.base <= MY_NULL ? b : a;
	if (my_type_number(a) && my_type_number(b))
		return common_number(a, b);
	if (my_type_moment(a) && my_type_moment(b))
		return common_moment(a, b);
	if (a.base == b.base && a.base == MY_GEOMETRY) {
		a.length = a.length == b.length ? a.length : 0;
		a.validated &= b.validated;
		a.has_srid = false;
	}
	if (a.base == b.base && (a.base == MY_JSON || a.base == MY_GEOMETRY))
		return a;
	return common_text(a, b);
}

enum weights my_type_weights(struct my_type t)
{
	return my_type_text(t) && !t.legacy ? collation_weights(t.collation) : WEIGHTS_NONE;
}
