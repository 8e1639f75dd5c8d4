/* Types for a result's columns by their declaration in SQLite and by their values. */
#include "agent/mysql/wire/rows.h"
#include "common/mysql/decimal.h"
#include "common/mysql/number.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* The types that a column's values turned out to have. */
struct seen_types {
	bool integer, real, text, blob, no_moment;
	int64_t least, most;
	uint8_t scale;		 /* the most digits after the point, of decimals and times */
	enum packet_type wanted; /* by the declaration */
};

struct declared {
	const char *begins; /* start of the type's name, case-insensitive */
	enum packet_type type;
	int64_t most; /* for integers */
};

static const struct declared declared_types[] = {
	{"TINYINT", TYPE_TINY, INT8_MAX},
	{"BOOL", TYPE_TINY, INT8_MAX},
	{"SMALLINT", TYPE_SHORT, INT16_MAX},
	{"MEDIUMINT", TYPE_INT24, (1 << 23) - 1},
	{"INTEGER", TYPE_LONGLONG, INT64_MAX},
	{"INT", TYPE_LONG, INT32_MAX},
	{"BIGINT", TYPE_LONGLONG, INT64_MAX},
	{"DATETIME", TYPE_DATETIME, 0},
	{"TIMESTAMP", TYPE_TIMESTAMP, 0},
	{"DATE", TYPE_DATE, 0},
	{"TIME", TYPE_TIME, 0},
	{"DEC", TYPE_NEWDECIMAL, 0},
	{"NUMERIC(", TYPE_NEWDECIMAL, 0},
	{"REAL", TYPE_DOUBLE, 0},
	{"DOUBLE", TYPE_DOUBLE, 0},
	{"FLOAT", TYPE_DOUBLE, 0},
	{"JSON", TYPE_JSON, 0},
	{"BLOB", TYPE_BLOB, 0},
};

static const struct declared *declared_of(struct slice type)
{
	for (size_t i = 0; i < sizeof declared_types / sizeof declared_types[0]; i++) {
		size_t n = strlen(declared_types[i].begins);
		if (type.n >= n &&
		    strncasecmp((const char *)type.p, declared_types[i].begins, n) == 0)
			return &declared_types[i];
	}
	return NULL;
}

static bool is_moment(enum packet_type type)
{
	return type == TYPE_DATE || type == TYPE_DATETIME || type == TYPE_TIMESTAMP ||
	       type == TYPE_TIME;
}

static uint8_t second_digits(struct slice moment)
{
	const uint8_t *point = moment.n ? memchr(moment.p, '.', moment.n) : NULL;
	size_t n = point ? (size_t)(moment.p + moment.n - point - 1) : 0;

	return (uint8_t)(n < 6 ? n : 6);
}

/* Would a client that takes the column for doubles round one of its integers? */
static bool exceeds_double(const struct seen_types *s)
{
	return s->integer && (s->most > 1ll << 53 || s->least < -(1ll << 53));
}

static void see(struct seen_types *s, const struct value *v)
{
	uint8_t scale = s->wanted == TYPE_NEWDECIMAL			? rows_scale_of(v)
			: is_moment(s->wanted) && v->type == VALUE_TEXT ? second_digits(v->s)
									: 0;

	s->scale = scale > s->scale ? scale : s->scale;
	switch (v->type) {
	case VALUE_NULL:
		return;
	case VALUE_INT:
		s->least = !s->integer || v->i < s->least ? v->i : s->least;
		s->most = !s->integer || v->i > s->most ? v->i : s->most;
		s->integer = true;
		return;
	case VALUE_REAL:
		s->real = true;
		return;
	case VALUE_TEXT:
		s->text = true;
		s->no_moment |= is_moment(s->wanted) && !s->no_moment &&
				!rows_put_moment(NULL, v->s, s->wanted);
		return;
	case VALUE_BLOB:
		s->blob = true;
		return;
	}
}

static enum packet_type inferred(const struct seen_types *s, const struct declared *d)
{
	if (s->blob)
		return TYPE_BLOB;
	if (s->text || (s->real && exceeds_double(s)))
		return TYPE_VAR_STRING;
	if (s->real)
		return TYPE_DOUBLE;
	if (s->integer)
		return TYPE_LONGLONG;
	return d ? d->type : TYPE_VAR_STRING;
}

static bool fits(const struct seen_types *s, const struct declared *d, bool is_unsigned)
{
	int64_t most = is_unsigned && d->most < INT64_MAX ? 2 * d->most + 1 : d->most;

	if (s->blob)
		return d->type == TYPE_BLOB;
	if (d->most)
		return !s->text && !s->real &&
		       (!s->integer ||
			(s->most <= most && s->least >= (is_unsigned ? 0 : -d->most - 1)));
	if (is_moment(d->type))
		return !s->integer && !s->real && !s->no_moment;
	if (d->type == TYPE_DOUBLE || d->type == TYPE_NEWDECIMAL)
		return !s->text && !(d->type == TYPE_DOUBLE && exceeds_double(s));
	return !s->integer && !s->real;
}

static void decide(struct rows_column *c, struct slice type, const struct seen_types *s)
{
	const struct declared *d = declared_of(type);
	const uint8_t *comma = type.n ? memchr(type.p, ',', type.n) : NULL;

	c->is_unsigned = type.n && (memmem(type.p, type.n, "UNSIGNED", 8) ||
				    memmem(type.p, type.n, "unsigned", 8));
	c->type = d && fits(s, d, c->is_unsigned) ? d->type : inferred(s, d);
	c->is_unsigned &= s->least >= 0;
	c->binary = c->type == TYPE_BLOB;
	c->form = c->type == TYPE_NEWDECIMAL ? ROWS_DECIMAL
		  : c->is_unsigned	     ? ROWS_UNSIGNED
					     : ROWS_VERBATIM;
	c->open_scale = c->type == TYPE_NEWDECIMAL;
	c->most_scale = c->open_scale || is_moment(c->type) ? s->scale : 0;
	if (c->open_scale && comma) {
		int64_t scale =
			number_read_int(slice_of(comma + 1, (size_t)(type.p + type.n - comma - 1)));
		c->scale = (uint8_t)(scale >= 0 && scale <= DECIMAL_SCALE_MAX ? scale : 0);
	}
}

/* A string column takes any value. In the text format, so does a date column, and an integer may be
 * of any size. */
bool rows_fits_guess(const struct wire_rows *r, uint32_t i, const struct value *v)
{
	const struct rows_column *c = &r->columns[i];
	const struct declared *d = declared_types;
	const struct declared *end = d + sizeof declared_types / sizeof declared_types[0];
	struct seen_types seen = {.wanted = c->type};

	while (d < end && d->type != c->type)
		d++;
	if (d == end || c->type == TYPE_JSON || c->type == TYPE_BLOB ||
	    (!r->binary && is_moment(c->type)))
		return true;
	if (!r->binary && (d->most || c->type == TYPE_DOUBLE) && v->type == VALUE_INT)
		return v->i >= 0 || !c->is_unsigned;
	see(&seen, v);
	return fits(&seen, d, c->is_unsigned);
}

/* Reads the columns' declared types in SQLite. They are ignored where the planner gave a type. */
static void read_declared(const struct wire_rows *rows, const struct sql_result *r,
			  struct slice *ret_declared, struct seen_types *seen)
{
	struct rd names = r->names;

	for (uint32_t i = 0; i < rows->columns_n; i++) {
		rd_bytes(&names);
		ret_declared[i] = rd_bytes(&names);
		if (rows->planned && rows->planned[i].type.base != MY_UNKNOWN)
			ret_declared[i] = slice_str("");
		const struct declared *type = declared_of(ret_declared[i]);
		seen[i].wanted = type ? type->type : TYPE_NULL;
	}
}

int rows_guess(struct wire_rows *rows, const struct sql_result *r, struct err *e)
{
	uint32_t n = rows->columns_n;
	struct rd values = r->values;
	struct seen_types *seen = calloc(n + 1, sizeof *seen);
	struct slice *declared = calloc(n + 1, sizeof *declared);

	if (!seen || !declared) {
		free(seen);
		free(declared);
		return err_set(e, ERR_NOMEM, "no memory for a result");
	}
	read_declared(rows, r, declared, seen);
	for (uint64_t row = 0; row < r->rows_n && rd_ok(&values); row++) {
		for (uint32_t i = 0; i < n; i++) {
			struct value v = value_get(&values);
			if (rows->columns[i].sure)
				continue;
			see(&seen[i], &v);
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		struct rows_column *c = &rows->columns[i];
		if (c->sure)
			continue;
		*c = (struct rows_column){.name = c->name,
					  .marks_reals = rows->planned && rows->planned[i].dumped};
		decide(c, declared[i], &seen[i]);
	}
	free(seen);
	free(declared);
	return rd_ok(&values) ? 0 : err_set(e, ERR_PROTOCOL, "malformed result");
}
