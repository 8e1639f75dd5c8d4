/* Writes and reads the text that describes a column to SQL functions: stored.h. */
#include "common/mysql/geometry.h"
#include "common/mysql/stored.h"

#include <stdlib.h>

struct type_reader {
	const uint8_t *p, *end;
	uint8_t *room; /* for what is unquoted */
};

struct stored_type_name {
	const char *text;
	enum my_base base;
};

static const struct stored_type_name names[] = {
	{"int", MY_INT},
	{"bigint", MY_BIGINT},
	{"varchar", MY_VARCHAR},
	{"char", MY_CHAR},
	{"datetime", MY_DATETIME},
	{"text", MY_TEXT},
	{"tinyint", MY_TINYINT},
	{"decimal", MY_DECIMAL},
	{"double", MY_DOUBLE},
	{"float", MY_FLOAT},
	{"timestamp", MY_TIMESTAMP},
	{"date", MY_DATE},
	{"time", MY_TIME},
	{"year", MY_YEAR},
	{"enum", MY_ENUM},
	{"set", MY_SET},
	{"json", MY_JSON},
	{"smallint", MY_SMALLINT},
	{"mediumint", MY_MEDIUMINT},
	{"bit", MY_BIT},
	{"longtext", MY_LONGTEXT},
	{"mediumtext", MY_MEDIUMTEXT},
	{"tinytext", MY_TINYTEXT},
	{"binary", MY_BINARY},
	{"varbinary", MY_VARBINARY},
	{"blob", MY_BLOB},
	{"longblob", MY_LONGBLOB},
	{"mediumblob", MY_MEDIUMBLOB},
	{"tinyblob", MY_TINYBLOB},
	{"geometry", MY_GEOMETRY},
	{"point", MY_GEOMETRY},
	{"linestring", MY_GEOMETRY},
	{"polygon", MY_GEOMETRY},
	{"multipoint", MY_GEOMETRY},
	{"multilinestring", MY_GEOMETRY},
	{"multipolygon", MY_GEOMETRY},
	{"geometrycollection", MY_GEOMETRY},
};

static struct slice word(struct type_reader *r)
{
	while (r->p < r->end && *r->p == ' ')
		r->p++;
	const uint8_t *from = r->p;
	while (r->p < r->end && ((*r->p | 0x20) >= 'a' && (*r->p | 0x20) <= 'z'))
		r->p++;
	return slice_of(from, (size_t)(r->p - from));
}

static uint32_t number(struct type_reader *r)
{
	uint64_t v = 0;

	for (; r->p < r->end && *r->p >= '0' && *r->p <= '9'; r->p++)
		v = v < UINT32_MAX ? v * 10 + (*r->p - (uint64_t)'0') : v;
	return v < UINT32_MAX ? (uint32_t)v : UINT32_MAX;
}

static bool symbol(struct type_reader *r, char c)
{
	bool here = r->p < r->end && *r->p == c;

	r->p += here;
	return here;
}

/* 'it''s' */
static struct slice quoted(struct type_reader *r)
{
	uint8_t *from = r->room;

	while (r->p < r->end) {
		if (*r->p == '\'' && !(r->end - r->p > 1 && r->p[1] == '\''))
			break;
		r->p += *r->p == '\'';
		*r->room++ = *r->p++;
	}
	symbol(r, '\'');
	return slice_of(from, (size_t)(r->room - from));
}

/* (10,2) or ('a','b') */
static void lengths(struct type_reader *r, struct stored_column *c)
{
	struct my_type *t = &c->type;

	if (!symbol(r, '('))
		return;
	if (r->p < r->end && *r->p == '\'') {
		do {
			if (symbol(r, '\''))
				c->values[t->values_n++] = quoted(r);
		} while (symbol(r, ','));
	} else {
		uint32_t first = number(r), second = symbol(r, ',') ? number(r) : t->scale;
		if (my_type_moment(*t))
			t->scale = (uint8_t)first;
		else
			t->length = first;
		if (!my_type_moment(*t) && second <= MY_SCALE_NONE + 7)
			t->scale = (uint8_t)second;
	}
	symbol(r, ')');
}

static bool options(struct type_reader *r, struct stored_column *c)
{
	for (struct slice w = word(r); w.n > 0; w = word(r)) {
		if (slice_is(w, "unsigned"))
			c->type.is_unsigned = true;
		else if (slice_is(w, "ignore"))
			c->ignores = true;
		else if (slice_is(w, "alone"))
			c->alone = true;
		else if (slice_is(w, "required"))
			c->required = true;
		else if (slice_is(w, "nozero"))
			c->unwanted |= STORED_NO_ZERO_DATE;
		else if (slice_is(w, "nozeroin"))
			c->unwanted |= STORED_NO_ZERO_IN_DATE;
		else if (slice_is(w, "exact"))
			c->type.legacy = false;
		else if (slice_is(w, "revised"))
			c->type.revised = true;
		else if (slice_is(w, "corrected"))
			c->type.corrected = true;
		else if (slice_is(w, "even"))
			c->even = true;
		else if (slice_is(w, "again"))
			c->again = true;
		else if (slice_is(w, "ci"))
			c->type.collation = COLLATION_GENERAL_CI;
		else if (slice_is(w, "collate") && symbol(r, ' '))
			c->type.collation = (uint16_t)number(r);
		else if (slice_is(w, "validated"))
			c->type.validated = true;
		else if (slice_is(w, "srid") && (c->type.has_srid = symbol(r, ' ')))
			c->type.srid = number(r);
		else if (!slice_is(w, "zerofill"))
			return false;
	}
	return r->p == r->end;
}

struct stored_column *stored_column_new(struct slice text)
{
	size_t values_max = 1;

	for (size_t i = 0; i < text.n; i++)
		values_max += text.p[i] == ',';
	struct stored_column *c = calloc(1, sizeof *c + values_max * sizeof c->values[0] + text.n);
	if (!c)
		return NULL;
	struct type_reader r = {text.p, text.p + text.n, (uint8_t *)&c->values[values_max]};
	struct slice w = word(&r);
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		if (slice_is(w, names[i].text))
			c->type.base = (uint8_t)names[i].base;
	if (c->type.base == MY_GEOMETRY)
		c->type.length = geometry_named(w);
	c->type.legacy = true;
	c->type.values = c->values;
	c->type.collation = COLLATION_UTF8MB4_BIN;
	c->type.scale = c->type.base == MY_FLOAT || c->type.base == MY_DOUBLE ? MY_SCALE_NONE : 0;
	lengths(&r, c);
	c->sound = c->type.base != MY_UNKNOWN && options(&r, c);
	return c;
}

/* quoted() knows no escapes with a backslash, which my_type_print() would write. */
static void print_type(struct my_type t, struct buf *b)
{
	if (t.base != MY_ENUM && t.base != MY_SET) {
		my_type_print(t, b);
		return;
	}
	buf_put_text(b, my_type_name(t));
	for (uint32_t i = 0; i < t.values_n; i++) {
		buf_put_text(b, i ? "," : "(");
		buf_put_quoted(b, '\'', t.values[i]);
	}
	buf_put_text(b, ")");
}

void stored_column_print(const struct stored_column *c, struct buf *b)
{
	const struct my_collation *collation = collation_of(c->type.collation);
	bool chosen = c->type.base == MY_ENUM || c->type.base == MY_SET;
	const char *const words[] = {
		chosen && collation && collation->folds ? " ci" : "",
		c->required ? " required" : "",
		c->ignores ? " ignore" : "",
		c->alone ? " alone" : "",
		c->even ? " even" : "",
		c->again ? " again" : "",
		c->unwanted & STORED_NO_ZERO_DATE ? " nozero" : "",
		c->unwanted & STORED_NO_ZERO_IN_DATE ? " nozeroin" : "",
		c->type.legacy ? "" : " exact",
		c->type.revised ? " revised" : "",
		c->type.corrected ? " corrected" : "",
		c->type.validated ? " validated" : "",
	};

	print_type(c->type, b);
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		buf_put_text(b, words[i]);
	if (c->type.has_srid)
		buf_printf(b, " srid %u", c->type.srid);
	if (chosen || stored_letters_of(&c->type) != STORED_ALL)
		buf_printf(b, " collate %u", c->type.collation);
}
