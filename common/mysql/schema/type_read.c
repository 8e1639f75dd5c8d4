#include "common/mysql/schema/type_read.h"

#include "common/mysql/number.h"

#include <string.h>

#define NAME(s) (int)((s).n > 192 ? 192 : (s).n), (const char *)(s).p

struct type_parser {
	const struct ast *type;
	struct slice name;
	struct my_type t;
	uint64_t length, decimals;
	bool has_length, has_decimals;
	struct err *e;
};

struct slice my_bytes_read(const struct ast *x, struct ast_memory *memory)
{
	unsigned bits = x->kind == AST_HEX ? 4 : 1;
	size_t n = (x->text.n * bits + 7) / 8;
	uint8_t *bytes = ast_allocate(memory, n + 1);

	if (!bytes)
		return (struct slice){0};
	memset(bytes, 0, n + 1);
	for (size_t i = 0; i < x->text.n; i++) {
		size_t bit = (x->text.n - 1 - i) * bits;
		uint8_t c = x->text.p[i];
		unsigned digit = c <= '9' ? c - '0' : (c | 0x20) - 'a' + 10;
		bytes[n - 1 - bit / 8] |= (uint8_t)(digit << bit % 8);
	}
	return slice_of(bytes, n);
}

enum my_base my_type_base(enum word word)
{
	static const struct {
		uint16_t word;
		uint8_t base;
	} bases[] = {{W_INT, MY_INT},
		     {W_VARCHAR, MY_VARCHAR},
		     {W_BIGINT, MY_BIGINT},
		     {W_TEXT, MY_TEXT},
		     {W_DATETIME, MY_DATETIME},
		     {W_TINYINT, MY_TINYINT},
		     {W_BOOL, MY_TINYINT},
		     {W_DECIMAL, MY_DECIMAL},
		     {W_TIMESTAMP, MY_TIMESTAMP},
		     {W_CHAR, MY_CHAR},
		     {W_DATE, MY_DATE},
		     {W_TIME, MY_TIME},
		     {W_YEAR, MY_YEAR},
		     {W_SMALLINT, MY_SMALLINT},
		     {W_MEDIUMINT, MY_MEDIUMINT},
		     {W_DOUBLE, MY_DOUBLE},
		     {W_FLOAT, MY_FLOAT},
		     {W_BIT, MY_BIT},
		     {W_ENUM, MY_ENUM},
		     {W_SET, MY_SET},
		     {W_JSON, MY_JSON},
		     {W_TINYTEXT, MY_TINYTEXT},
		     {W_MEDIUMTEXT, MY_MEDIUMTEXT},
		     {W_LONGTEXT, MY_LONGTEXT},
		     {W_BINARY, MY_BINARY},
		     {W_VARBINARY, MY_VARBINARY},
		     {W_TINYBLOB, MY_TINYBLOB},
		     {W_BLOB, MY_BLOB},
		     {W_MEDIUMBLOB, MY_MEDIUMBLOB},
		     {W_LONGBLOB, MY_LONGBLOB},
		     {W_SERIAL, MY_BIGINT},
		     /* MariaDB's own, which MySQL does not have: as their text. */
		     {W_UUID, MY_CHAR},
		     {W_INET4, MY_VARCHAR},
		     {W_INET6, MY_VARCHAR}};

	for (size_t i = 0; i < sizeof bases / sizeof bases[0]; i++) {
		if (bases[i].word == word)
			return bases[i].base;
	}
	return MY_GEOMETRY;
}

static void read_lengths(struct type_parser *r)
{
	const struct ast *n = r->type->first;
	bool negative;

	if (n && n->kind == AST_INTEGER) {
		r->length = number_from_base(n->text, 10, &negative);
		r->has_length = true;
		n = n->next;
	}
	if (n && n->kind == AST_INTEGER) {
		r->decimals = number_from_base(n->text, 10, &negative);
		r->has_decimals = true;
	}
}

/* The digits of FLOAT, DOUBLE and DECIMAL. */
static int read_digits(struct type_parser *r)
{
	bool decimal = r->t.base == MY_DECIMAL;
	unsigned digits = decimal ? 65 : 255, scale = decimal ? 38 : 30;

	if (r->t.base == MY_FLOAT && r->has_length && !r->has_decimals) {
		/* FLOAT(n): n bits that are exact */
		if (r->length > 53)
			return my_refuse(r->e, 1063, "42000",
					 "Incorrect column specifier for column '%.*s'",
					 NAME(r->name));
		r->t = my_type(r->length > 24 ? MY_DOUBLE : MY_FLOAT);
		return 0;
	}
	if (!r->has_length)
		return 0;
	if (r->decimals > scale)
		return my_refuse(r->e, 1425, "42000",
				 "Too big scale specified for '%.*s'. Maximum is %u", NAME(r->name),
				 scale);
	if (r->length > digits)
		return my_refuse(r->e, 1426, "42000",
				 "Too big precision specified for '%.*s'. Maximum is %u",
				 NAME(r->name), digits);
	if (r->length < r->decimals)
		return my_refuse(
			r->e, 1427, "42000",
			"For float(M,D), double(M,D) or decimal(M,D), M must be >= D (column "
			"'%.*s')",
			NAME(r->name));
	if (r->length || !decimal)
		r->t.length = (uint32_t)r->length;
	if (decimal || r->has_decimals)
		r->t.scale = (uint8_t)r->decimals;
	return 0;
}

static int read_number(struct type_parser *r)
{
	unsigned widest = r->t.base == MY_BIT ? 64 : 255;

	r->t.is_unsigned = r->type->flags & AST_F_UNSIGNED || r->type->word == W_SERIAL;
	r->t.zerofill = r->type->flags & AST_F_ZEROFILL;
	if (r->t.base >= MY_DECIMAL) {
		bool is_unsigned = r->t.is_unsigned, zerofill = r->t.zerofill;
		int rc = read_digits(r);
		r->t.is_unsigned = is_unsigned;
		r->t.zerofill = zerofill;
		return rc;
	}
	if (r->length > widest)
		return my_refuse(r->e, 1439, "42000",
				 "Display width out of range for '%.*s' (max = %u)", NAME(r->name),
				 widest);
	if (r->t.base == MY_YEAR) {
		r->t.is_unsigned = r->t.zerofill = false;
		r->t.length = r->length == 2 ? 2 : 4;
	} else if (r->length) {
		r->t.length = (uint32_t)r->length;
	} else if (r->type->word == W_BOOL) {
		r->t.length = 1;
	} else if (r->t.is_unsigned && r->t.base < MY_BIGINT) {
		r->t.length--;
	}
	return 0;
}

static int read_second(struct type_parser *r)
{
	if (r->length > 6)
		return my_refuse(r->e, 1426, "42000",
				 "Too big precision specified for '%.*s'. Maximum is 6",
				 NAME(r->name));
	r->t.scale = (uint8_t)r->length;
	return 0;
}

static int read_collation(struct type_parser *r, uint16_t collation)
{
	const struct my_collation *c = collation_of(collation);
	const struct ast *set = ast_find(r->type, AST_OPTION), *own = set;

	while (own && own->word != W_COLLATE)
		own = own->next;
	set = set == own ? NULL : set;
	bool binary = r->type->flags & AST_F_BINARY;
	struct slice name = set ? set->first->text : slice_str("utf8");

	if (set && my_name_eq(name, slice_str("default")))
		set = NULL;
	if (set || r->type->flags & AST_F_NATIONAL) {
		c = collation_of_charset(name, binary);
		if (!c)
			return my_refuse(r->e, 1115, "42000", "Unknown character set: '%.*s'",
					 NAME(name));
	} else if (binary && c) {
		c = collation_of_charset(slice_str(c->charset), true);
	}
	if (own && !(c = collation_named(own->first->text)))
		return my_refuse(r->e, 1273, "HY000", "Unknown collation: '%.*s'",
				 NAME(own->first->text));
	r->t.collation = c ? c->id : COLLATION_UTF8MB4_BIN;
	if (r->t.collation == COLLATION_BINARY && r->t.base <= MY_LONGTEXT)
		r->t.base = (uint8_t)(MY_BINARY + (r->t.base - MY_CHAR));
	return 0;
}

/* TEXT(n) and BLOB(n) choose their size by n. */
static void choose_size(struct type_parser *r, unsigned bytes_max)
{
	uint64_t bytes = r->length > UINT32_MAX ? UINT32_MAX : r->length * bytes_max;
	unsigned size = bytes < 1u << 8 ? 0 : bytes < 1u << 16 ? 1 : bytes < 1u << 24 ? 2 : 3;
	struct my_type t = my_type((r->t.base == MY_TEXT ? MY_TINYTEXT : MY_TINYBLOB) + size);

	t.collation = r->t.collation;
	r->t = t;
}

static int read_characters(struct type_parser *r)
{
	const struct my_collation *c = collation_of(r->t.collation);
	bool fixed = r->t.base == MY_CHAR || r->t.base == MY_BINARY;
	unsigned bytes_max = c ? c->bytes_max : 4, most = fixed ? 255 : 65535 / bytes_max;

	if (r->t.base == MY_TEXT || r->t.base == MY_BLOB) {
		if (r->length)
			choose_size(r, bytes_max);
		return 0;
	}
	if (!fixed && r->t.base != MY_VARCHAR && r->t.base != MY_VARBINARY)
		return 0;
	if (r->length > most && !fixed &&
	    r->type->flags & AST_F_LOCAL) { /* of a routine's variable */
		r->t.base = r->t.base == MY_VARCHAR ? MY_TEXT : MY_BLOB;
		choose_size(r, bytes_max);
		return 0;
	}
	if (r->length > most)
		return my_refuse(
			r->e, 1074, "42000",
			"Column length too big for column '%.*s' (max = %u); use BLOB or TEXT "
			"instead",
			NAME(r->name), most);
	if (r->has_length)
		r->t.length = (uint32_t)r->length;
	return 0;
}

static struct slice without_blanks(struct slice s)
{
	while (s.n && s.p[s.n - 1] == ' ')
		s.n--;
	return s;
}

static int read_values(struct type_parser *r, struct ast_memory *memory)
{
	bool set = r->t.base == MY_SET;
	uint32_t n = 0;

	for (const struct ast *v = r->type->first; v; v = v->next)
		n += v->kind != AST_OPTION;
	if (n > (set ? 64 : 65535))
		return my_refuse(r->e, 1097, "HY000", "Too many strings for column %.*s and %s",
				 NAME(r->name), set ? "SET" : "ENUM");
	struct slice *values = ast_allocate(memory, n * sizeof *values);
	if (!values)
		return err_set(r->e, ERR_NOMEM, "no memory for a column's values");
	n = 0;
	for (const struct ast *v = r->type->first; v; v = v->next) {
		if (v->kind == AST_OPTION)
			continue;
		values[n] = v->kind == AST_HEX || v->kind == AST_BITS ? my_bytes_read(v, memory)
								      : v->text;
		if (!values[n].p)
			return err_set(r->e, ERR_NOMEM, "no memory for a column's values");
		values[n] = without_blanks(values[n]);
		if (set && memchr(values[n].p, ',', values[n].n))
			return my_refuse(r->e, 1367, "22007",
					 "Illegal set '%.*s' value found during parsing",
					 NAME(values[n]));
		n++;
	}
	r->t.values = values;
	r->t.values_n = n;
	return 0;
}

static void read_geometry(struct type_parser *r)
{
	static const uint16_t kinds[] = {
		W_GEOMETRY,   W_POINT,		 W_LINESTRING,	 W_POLYGON,
		W_MULTIPOINT, W_MULTILINESTRING, W_MULTIPOLYGON, W_GEOMETRYCOLLECTION};

	for (uint32_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		if (kinds[i] == r->type->word)
			r->t.length = i;
	}
}

int my_type_read(const struct ast *type, uint16_t collation, struct slice name,
		 struct ast_memory *memory, struct my_type *ret_type, struct err *e)
{
	struct type_parser r = {
		.type = type, .name = name, .t = my_type(my_type_base(type->word)), .e = e};
	int rc = 0;

	if (r.t.base == MY_ENUM || r.t.base == MY_SET) {
		rc = read_collation(&r, collation);
		rc = rc ? rc : read_values(&r, memory);
	} else if (r.t.base == MY_GEOMETRY) {
		read_geometry(&r);
	} else {
		read_lengths(&r);
		if (my_type_number(r.t))
			rc = read_number(&r);
		else if (my_type_moment(r.t))
			rc = r.t.base == MY_DATE ? 0 : read_second(&r);
		else if (my_type_text(r.t) && r.t.base != MY_JSON)
			rc = read_collation(&r, collation);
		if (!rc && r.t.base >= MY_CHAR)
			rc = read_characters(&r);
		if (type->word == W_UUID)
			r.t.length = 36;
		else if (type->word == W_INET4 || type->word == W_INET6)
			r.t.length = type->word == W_INET4 ? 15 : 39;
	}
	if (!rc)
		*ret_type = r.t;
	return rc;
}
