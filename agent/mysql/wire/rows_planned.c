/* A result's columns as the planner types them, and as MariaDB 10.11 or MySQL 8.4 reports them. */
#include "agent/mysql/wire/rows.h"
#include "common/mysql/decimal.h"
#include "common/mysql/schema/table.h"
#include "common/mysql/number.h"

#define NAME_BYTES_MAX 255 /* of a column; clients have room for no more */

/* What the values of a type are in SQLite. */
enum holds { ANYTHING, WHOLE, NUMBER, DECIMAL, MOMENT, TEXT };

struct planned_type {
	enum packet_type type;
	enum holds holds;
	uint32_t length; /* where the type has none of its own */
	uint8_t bits;	 /* of whole numbers */
};

static const struct planned_type types[] = {
	[MY_UNKNOWN] = {TYPE_NULL, ANYTHING, 0, 0},
	[MY_NULL] = {TYPE_NULL, ANYTHING, 0, 0},
	[MY_TINYINT] = {TYPE_TINY, WHOLE, 4, 8},
	[MY_SMALLINT] = {TYPE_SHORT, WHOLE, 6, 16},
	[MY_MEDIUMINT] = {TYPE_INT24, WHOLE, 9, 24},
	[MY_INT] = {TYPE_LONG, WHOLE, 11, 32},
	[MY_BIGINT] = {TYPE_LONGLONG, WHOLE, 20, 64},
	[MY_BIT] = {TYPE_BIT, WHOLE, 1, 64},
	[MY_YEAR] = {TYPE_YEAR, WHOLE, 4, 16},
	[MY_DECIMAL] = {TYPE_NEWDECIMAL, DECIMAL, 10, 0},
	[MY_FLOAT] = {TYPE_FLOAT, NUMBER, 12, 0},
	[MY_DOUBLE] = {TYPE_DOUBLE, NUMBER, 22, 0},
	[MY_DATE] = {TYPE_DATE, MOMENT, 10, 0},
	[MY_TIME] = {TYPE_TIME, MOMENT, 10, 0},
	[MY_DATETIME] = {TYPE_DATETIME, MOMENT, 19, 0},
	[MY_TIMESTAMP] = {TYPE_TIMESTAMP, MOMENT, 19, 0},
	[MY_CHAR] = {TYPE_STRING, TEXT, 1, 0},
	[MY_VARCHAR] = {TYPE_VAR_STRING, TEXT, 255, 0},
	[MY_TINYTEXT] = {TYPE_BLOB, TEXT, UINT8_MAX, 0},
	[MY_TEXT] = {TYPE_BLOB, TEXT, UINT16_MAX, 0},
	[MY_MEDIUMTEXT] = {TYPE_BLOB, TEXT, (1u << 24) - 1, 0},
	[MY_LONGTEXT] = {TYPE_BLOB, TEXT, UINT32_MAX, 0},
	[MY_ENUM] = {TYPE_STRING, TEXT, 1, 0},
	[MY_SET] = {TYPE_STRING, TEXT, 1, 0},
	[MY_JSON] = {TYPE_JSON, TEXT, UINT32_MAX, 0},
	[MY_BINARY] = {TYPE_STRING, ANYTHING, 1, 0},
	[MY_VARBINARY] = {TYPE_VAR_STRING, ANYTHING, 255, 0},
	[MY_TINYBLOB] = {TYPE_BLOB, ANYTHING, UINT8_MAX, 0},
	[MY_BLOB] = {TYPE_BLOB, ANYTHING, UINT16_MAX, 0},
	[MY_MEDIUMBLOB] = {TYPE_BLOB, ANYTHING, (1u << 24) - 1, 0},
	[MY_LONGBLOB] = {TYPE_BLOB, ANYTHING, UINT32_MAX, 0},
	[MY_GEOMETRY] = {TYPE_GEOMETRY, ANYTHING, UINT32_MAX, 0},
};

static enum rows_form form_of(struct my_type t)
{
	switch (t.base) {
	case MY_BIT:
		return ROWS_BITS;
	case MY_DECIMAL:
		return ROWS_DECIMAL;
	case MY_YEAR:
		return ROWS_ZEROS;
	case MY_FLOAT:
	case MY_DOUBLE:
		return t.scale < MY_SCALE_NONE ? ROWS_DECIMAL
		       : t.base == MY_FLOAT    ? ROWS_FLOAT
					       : ROWS_VERBATIM;
	default:
		return t.zerofill ? ROWS_ZEROS : t.is_unsigned ? ROWS_UNSIGNED : ROWS_VERBATIM;
	}
}

static bool fits(const struct planned_type *t, const struct rows_column *c, int64_t v)
{
	if (t->bits == 64)
		return true;
	if (c->is_unsigned)
		return v >= 0 && v < 1ll << t->bits;
	return v >= -(1ll << (t->bits - 1)) && v < 1ll << (t->bits - 1);
}

static bool holds(const struct planned_type *t, const struct rows_column *c, const struct value *v)
{
	uint64_t large;

	if (v->type == VALUE_NULL)
		return true;
	switch (t->holds) {
	case WHOLE:
		if (v->type == VALUE_BLOB)
			return t->bits == 64 && number_read_large(v->s, &large);
		/* Older tables keep what is beyond SQLite's integers as reals. */
		if (v->type == VALUE_REAL)
			return t->bits == 64 && c->is_unsigned && v->r >= 0x1p63;
		return v->type == VALUE_INT && fits(t, c, v->i);
	case NUMBER:
		return v->type == VALUE_INT || v->type == VALUE_REAL;
	case DECIMAL:
		return v->type == VALUE_TEXT   ? decimal_read(v->s, &(struct decimal){0}) == v->s.n
		       : v->type == VALUE_BLOB ? number_read_large(v->s, &large)
					       : true;
	case MOMENT:
		return v->type == VALUE_TEXT && rows_put_moment(NULL, v->s, c->type);
	case TEXT:
		return v->type != VALUE_BLOB;
	default:
		return t->type != TYPE_NULL;
	}
}

/* A SQLite table's DECIMAL column may also hold strings, which only look like a long decimal. */
static bool is_stray(const struct plan_column *planned, const struct value *v)
{
	return planned->type.base == MY_DECIMAL && planned->flags & MY_FREE &&
	       (v->type == VALUE_TEXT || v->type == VALUE_BLOB);
}

static enum my_base sent_base(const struct plan_column *c)
{
	return c->sent && c->type.base >= MY_TINYINT && c->type.base <= MY_BIGINT ? c->sent
										  : c->type.base;
}

void rows_take_planned(struct wire_rows *rows)
{
	struct rd values = rows->values;

	for (uint32_t i = 0; i < rows->columns_n; i++) {
		struct rows_column *c = &rows->columns[i];
		struct my_type t = rows->planned[i].type;
		c->name = rows->planned[i].name;
		c->type = types[sent_base(&rows->planned[i])].type;
		c->form = form_of(t);
		c->scale = t.scale;
		c->width = t.length ? t.length : types[t.base].length;
		c->is_unsigned = t.is_unsigned || t.base == MY_BIT || t.base == MY_YEAR;
		c->zeros = t.zerofill && t.base >= MY_DECIMAL;
		c->binary = my_type_binary(t);
		c->sure = t.base != MY_UNKNOWN;
		c->open_scale = t.open_scale && t.base == MY_DECIMAL;
	}
	for (uint64_t row = 0; row < rows->left && rd_ok(&values); row++) {
		for (uint32_t i = 0; i < rows->columns_n; i++) {
			struct value v = value_get(&values);
			struct rows_column *c = &rows->columns[i];
			c->sure = c->sure && holds(&types[sent_base(&rows->planned[i])], c, &v) &&
				  !is_stray(&rows->planned[i], &v);
			uint8_t scale = c->open_scale ? rows_scale_of(&v) : 0;
			c->most_scale = scale > c->most_scale ? scale : c->most_scale;
			/* A blob is an integer from 2^63 on. For a sum with a parameter, the
			 * planner cannot know that the result is unsigned. */
			c->is_unsigned |= v.type == VALUE_BLOB && c->type == TYPE_LONGLONG;
		}
	}
}

bool rows_fits_planned(const struct wire_rows *r, uint32_t i, const struct value *v)
{
	const struct planned_type *t = &types[sent_base(&r->planned[i])];
	const struct rows_column *c = &r->columns[i];

	if (r->binary && v->type == VALUE_BLOB && c->type == TYPE_LONGLONG && !c->is_unsigned)
		return false;
	if (is_stray(&r->planned[i], v))
		return false;
	/* As text, a date is sent as it is, so that it need not be parsed. */
	return t->holds == TEXT || (t->holds == MOMENT && !r->binary && v->type == VALUE_TEXT) ||
	       holds(t, c, v);
}

/* Bytes, of which a character has up to four. */
static uint32_t length_of(struct my_type t)
{
	uint32_t length = t.length ? t.length : types[t.base].length;
	bool fraction = t.scale > 0 && t.scale < MY_SCALE_NONE;

	if (t.base == MY_GEOMETRY)
		return types[t.base].length;
	if (!t.length && (t.base == MY_VARCHAR || t.base == MY_VARBINARY))
		return 0;
	if (t.base == MY_DECIMAL)
		return length + fraction + !t.is_unsigned;
	if (my_type_moment(t))
		return types[t.base].length + (fraction ? t.scale + 1u : 0);
	if (!my_type_text(t))
		return length;
	return length > UINT32_MAX / 4 ? UINT32_MAX : length * 4;
}

static uint16_t key_flags(uint32_t flags)
{
	return (uint16_t)((flags & MY_IN_PRIMARY ? COLUMN_PRIMARY_KEY : 0) |
			  (flags & MY_ALONE_UNIQUE ? COLUMN_UNIQUE_KEY : 0) |
			  (flags & MY_FIRST_IN_KEY && !(flags & (MY_IN_PRIMARY | MY_ALONE_UNIQUE))
				   ? COLUMN_MULTIPLE_KEY
				   : 0) |
			  (flags & (MY_IN_PRIMARY | MY_ALONE_UNIQUE | MY_FIRST_IN_KEY)
				   ? COLUMN_PART_OF_KEY
				   : 0));
}

static uint16_t column_flags(const struct plan_column *c)
{
	struct my_type t = c->type;
	uint32_t f = c->flags;
	bool is_text = my_type_text(t),
	     bytes = is_text ? t.collation == COLLATION_UTF8MB4_BIN : !my_type_number(t);
	uint16_t flags = f & MY_NOT_NULL ? COLUMN_NOT_NULL : 0;

	if (!c->original.n)
		return (uint16_t)(flags | (t.is_unsigned ? COLUMN_UNSIGNED : 0) |
				  (bytes || !is_text ? COLUMN_BINARY : 0));
	flags |= key_flags(f);
	if (f & MY_AUTO_INCREMENT)
		flags |= COLUMN_AUTO_INCREMENT;
	else if (f & MY_NOT_NULL && !(f & MY_HAS_DEFAULT))
		flags |= COLUMN_NO_DEFAULT;
	if (t.is_unsigned || t.base == MY_BIT || t.base == MY_YEAR || t.base == MY_TIMESTAMP)
		flags |= COLUMN_UNSIGNED;
	if (t.zerofill || t.base == MY_YEAR)
		flags |= COLUMN_ZEROFILL;
	if (types[t.base].type == TYPE_BLOB || t.base == MY_GEOMETRY)
		flags |= COLUMN_BLOB;
	if (bytes)
		flags |= COLUMN_BINARY;
	if (f & MY_NOW_ON_UPDATE)
		flags |= COLUMN_NOW_ON_UPDATE;
	return (uint16_t)(flags | (t.base == MY_ENUM	    ? COLUMN_ENUM
				   : t.base == MY_SET	    ? COLUMN_SET
				   : t.base == MY_TIMESTAMP ? COLUMN_TIMESTAMP
							    : 0));
}

/* A computed string gets the smallest column type that would hold it. If its length is unknown, as
 * for a parameter, the type stays, since such values are mostly short. */
static enum packet_type type_by_length(const struct plan_column *c, enum packet_type type)
{
	uint32_t bytes = length_of(c->type);

	if (c->original.n || type != TYPE_VAR_STRING || bytes <= UINT16_MAX ||
	    c->type.length == PLAN_LENGTH_MAX)
		return type;
	return bytes < 1u << 24 ? TYPE_MEDIUM_BLOB : TYPE_LONG_BLOB;
}

/* Where MySQL's description differs from MariaDB's. */
static void describe_as_mysql(const struct wire_rows *r, const struct plan_column *c,
			      struct packet_column *p)
{
	const struct my_collation *collation = collation_of(c->type.collation);

	if (my_type_text(c->type) && !c->original.n)
		p->decimals = MY_SCALE_NONE;
	if (my_type_text(c->type) && collation && collation->strength == STRENGTH_BIN)
		p->flags |= COLUMN_BINARY;
	if (c->type.base == MY_JSON && c->original.n && !r->charsets.results) {
		p->flags |= COLUMN_BLOB;
		p->charset = CHARSET_BINARY;
	}
	p->flags &= ~(c->type.base == MY_TIMESTAMP ? COLUMN_UNSIGNED : COLUMN_NOW_ON_UPDATE);
	if (!(c->flags & (MY_DEFAULT_IS_SQL | MY_NOW_ON_UPDATE)))
		p->flags &= ~COLUMN_TIMESTAMP;
}

/* A column of which nothing is known but its values. */
static void describe_guessed(const struct rows_column *c, struct packet_column *p)
{
	bool number = c->type <= TYPE_DOUBLE || c->type == TYPE_LONGLONG || c->type == TYPE_INT24 ||
		      c->type == TYPE_NEWDECIMAL,
	     moment = c->type == TYPE_TIMESTAMP ||
		      (c->type >= TYPE_DATE && c->type <= TYPE_DATETIME);

	p->length = c->type == TYPE_BLOB || c->type == TYPE_VAR_STRING ? 1u << 24 : 255;
	p->flags = (uint16_t)((c->binary ? COLUMN_BLOB | COLUMN_BINARY : 0) |
			      (number ? COLUMN_NUMERIC | COLUMN_BINARY : 0) |
			      (c->is_unsigned ? COLUMN_UNSIGNED : 0));
	p->decimals = c->type == TYPE_DOUBLE ? MY_SCALE_NONE : c->scale;
	p->charset = c->binary || number || moment ? CHARSET_BINARY : CHARSET_UTF8MB4;
}

/* An expression's name is its text. */
static struct slice shorten(struct slice name)
{
	size_t n = name.n < NAME_BYTES_MAX ? name.n : NAME_BYTES_MAX;

	while (n < name.n && n > 0 && (name.p[n] & 0xc0) == 0x80)
		n--;
	return slice_of(name.p, n);
}

void rows_describe(const struct wire_rows *r, uint32_t i, struct packet_column *ret_column)
{
	const struct rows_column *c = &r->columns[i];
	const struct plan_column *planned = r->planned ? &r->planned[i] : NULL;
	struct packet_column p = {.name = shorten(c->name), .type = c->type};

	if (planned) {
		p.database = planned->database;
		p.table = planned->table;
		p.original_table = planned->original_table;
		p.original = planned->original;
	}
	if (planned && c->sure) {
		p.length = length_of(planned->type);
		p.type = type_by_length(planned, c->type);
		p.flags = column_flags(planned);
		if (c->is_unsigned && c->type == TYPE_LONGLONG)
			p.flags |= COLUMN_UNSIGNED;
		p.decimals = my_type_text(planned->type) && !planned->original.n
				     ? 39
				     : planned->type.scale;
		p.charset = my_type_text(planned->type) ? CHARSET_UTF8MB4 : CHARSET_BINARY;
		if (r->compat)
			describe_as_mysql(r, planned, &p);
	} else {
		describe_guessed(c, &p);
	}
	if (c->most_scale > p.decimals) {
		p.length += c->most_scale - p.decimals + 1u;
		p.decimals = c->most_scale;
	}
	*ret_column = p;
}
