/* The value of DEFAULT, in the form that the column would show. */
#include "common/mysql/decimal.h"
#include "common/mysql/moment.h"
#include "common/mysql/number.h"
#include "common/mysql/schema/draft.h"
#include "common/mysql/stored.h"
#include "common/mysql/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct plain {
	struct slice text;
	bool number; /* the literal is a number */
};

static struct slice bytes_of(struct table_draft *d, const struct ast *x)
{
	struct slice bytes = my_bytes_read(x, d->memory);

	if (!bytes.p)
		d->rc = err_set(d->e, ERR_NOMEM, "no memory for a table's definition");
	return bytes;
}

/* Reads the value of a literal. false: `x` is an expression instead. */
static bool plain_of(struct table_draft *d, const struct ast *x, struct plain *ret)
{
	const struct ast *first = x->first;

	switch (x->kind) {
	case AST_INTEGER:
	case AST_DECIMAL:
	case AST_FLOAT:
		*ret = (struct plain){x->text, true};
		return true;
	case AST_TRUE:
	case AST_FALSE:
		*ret = (struct plain){slice_str(x->kind == AST_TRUE ? "1" : "0"), true};
		return true;
	case AST_TEXT:
	case AST_MOMENT:
		*ret = (struct plain){x->text, false};
		return true;
	case AST_HEX:
	case AST_BITS:
		*ret = (struct plain){bytes_of(d, x),
				      x->kind == AST_BITS || !(x->flags & AST_F_QUOTED)};
		return true;
	case AST_INTRODUCED:
		return plain_of(d, first, ret);
	case AST_OP:
		if ((x->word != S_MINUS && x->word != S_PLUS) || first->next ||
		    (first->kind != AST_INTEGER && first->kind != AST_DECIMAL &&
		     first->kind != AST_FLOAT))
			return false;
		*ret = (struct plain){first->text, true};
		if (x->word == S_MINUS) {
			uint8_t *text = draft_memory(d, first->text.n + 1);
			if (!text)
				return true;
			text[0] = '-';
			memcpy(text + 1, first->text.p, first->text.n);
			ret->text = slice_of(text, first->text.n + 1);
		}
		return true;
	default:
		return false;
	}
}

static bool fits(struct my_type t, const struct decimal *v)
{
	static const uint8_t bits[] = {[MY_TINYINT] = 8,
				       [MY_SMALLINT] = 16,
				       [MY_MEDIUMINT] = 24,
				       [MY_INT] = 32,
				       [MY_BIGINT] = 64};
	bool cut;

	if (v->negative && (t.is_unsigned || t.base == MY_BIT))
		return false;
	if (t.base == MY_BIT || t.is_unsigned) {
		unsigned n = t.base == MY_BIT ? t.length : bits[t.base];
		uint64_t u = decimal_unsigned(v, &cut);
		return !cut && (n >= 64 || u >> n == 0);
	}
	int64_t i = decimal_int(v, &cut);
	int64_t most = (int64_t)(UINT64_MAX >> (65 - bits[t.base]));
	return !cut && i <= most && i >= -most - 1;
}

static bool as_year(const struct plain *p, struct decimal *v)
{
	bool cut;
	int64_t year = decimal_int(v, &cut);

	if (year < 0 || (year > 99 && year < 1901) || year > 2155)
		return false;
	if (year < 100 && (year > 0 || (!p->number && p->text.n < 4)))
		year += year < 70 ? 2000 : 1900;
	*v = decimal_of_int(year);
	return true;
}

static bool as_float(struct table_draft *d, struct slice text, struct my_type t, struct slice *ret)
{
	char room[DECIMAL_TEXT_MAX];
	struct decimal v;

	for (size_t i = 0; i < text.n; i++) {
		if (!strchr("0123456789+-.eE ", text.p[i]) || text.p[i] == 0)
			return false;
	}
	double f = number_of_text(text);
	if (text.n == 0 || (t.is_unsigned && f < 0))
		return false;
	struct stored_fault fault;
	struct slice digits = slice_of(
		room, number_text(stored_value(&t, value_real(f), true, NULL, &fault).r, room));
	if (t.scale != MY_SCALE_NONE) {
		if (!decimal_read(fault.number ? text : digits, &v) ||
		    !decimal_rescale(&v, t.scale, DECIMAL_ROUND, &v))
			return false;
		digits.n = decimal_text(&v, room);
	}
	*ret = draft_keep(d, digits);
	return true;
}

static bool as_number(struct table_draft *d, const struct ast *x, const struct plain *p,
		      struct my_type t, struct slice *ret)
{
	char text[DECIMAL_TEXT_MAX];
	struct decimal v = decimal_of_int(0);

	if (p->number && (x->kind == AST_HEX || x->kind == AST_BITS)) {
		uint64_t u = 0;
		if (p->text.n > 8)
			return false;
		for (size_t i = 0; i < p->text.n; i++)
			u = u << 8 | p->text.p[i];
		v = decimal_of_unsigned(u);
	} else if (t.base == MY_FLOAT || t.base == MY_DOUBLE) {
		return as_float(d, p->text, t, ret);
	} else {
		size_t n = decimal_read(p->text, &v);
		while (n && n < p->text.n && p->text.p[n] == ' ')
			n++;
		if (n == 0 || n < p->text.n)
			return false;
	}
	if (!decimal_rescale(&v, t.base == MY_DECIMAL ? t.scale : 0, DECIMAL_ROUND, &v))
		return false;
	if (t.base == MY_YEAR ? !as_year(p, &v) : t.base != MY_DECIMAL && !fits(t, &v))
		return false;
	size_t n = decimal_text(&v, text);
	if (t.base == MY_DECIMAL &&
	    ((t.is_unsigned && v.negative) ||
	     n - v.negative - (t.scale ? 1 : 0) > t.length + (t.length == t.scale)))
		return false;
	if (t.base == MY_YEAR && decimal_is_zero(&v))
		*ret = slice_str("0000");
	else
		*ret = draft_keep(d, slice_of(text, n));
	return true;
}

static bool as_moment(struct table_draft *d, const struct plain *p, struct my_type t,
		      struct slice *ret)
{
	char text[MOMENT_TEXT_MAX];
	struct moment m;
	bool ok;

	if (t.base == MY_TIME)
		ok = p->number ? moment_time_of_number(number_read_int(p->text), &m)
			       : moment_read_by(p->text, MOMENT_TIME | MOMENT_ROUNDS, &m);
	else
		ok = p->number ? moment_of_number(number_read_int(p->text), &m)
			       : moment_read_by(p->text, MOMENT_ROUNDS, &m);
	if (!ok)
		return false;
	if (t.base == MY_TIME)
		moment_drop_date(&m);
	moment_round(&m, t.scale);
	m.time = t.base != MY_DATE;

	*ret = draft_keep(d, slice_of(text, moment_text(&m, text)));
	return true;
}

static uint32_t listed(struct my_type t, struct slice text)
{
	const struct my_collation *c = collation_of(t.collation);

	while (text.n && text.p[text.n - 1] == ' ')
		text.n--;
	for (uint32_t i = 0; i < t.values_n; i++) {
		if (c && c->folds ? my_name_eq(t.values[i], text) : slice_eq(t.values[i], text))
			return i;
	}
	return UINT32_MAX;
}

static bool as_member(struct table_draft *d, struct slice text, struct my_type t, struct slice *ret)
{
	uint64_t members = 0;
	struct buf b;

	if (t.base == MY_ENUM) {
		uint32_t i = listed(t, text);
		if (i < t.values_n)
			*ret = t.values[i];
		return i < t.values_n;
	}
	while (text.n) {
		const uint8_t *comma = memchr(text.p, ',', text.n);
		size_t n = comma ? (size_t)(comma - text.p) : text.n;
		uint32_t i = listed(t, slice_of(text.p, n));
		if (i >= t.values_n)
			return false;
		members |= 1ull << i;
		n += comma != NULL;
		text = slice_from(text, n);
	}
	buf_init(&b, 1u << 20);
	for (uint32_t i = 0; i < t.values_n; i++) {
		if (!(members >> i & 1))
			continue;
		if (b.len)
			buf_append(&b, ",", 1);
		buf_append(&b, t.values[i].p, t.values[i].n);
	}
	*ret = draft_keep(d, buf_slice(&b));
	buf_done(&b);
	return true;
}

static bool as_text(struct table_draft *d, struct slice text, struct my_type t, struct slice *ret)
{
	bool limited = t.base == MY_CHAR || t.base == MY_VARCHAR || t.base == MY_BINARY ||
		       t.base == MY_VARBINARY;

	while (t.base == MY_CHAR && text.n && text.p[text.n - 1] == ' ')
		text.n--;
	*ret = text;
	if (t.base == MY_BINARY && text.n < t.length) {
		uint8_t *full = draft_memory(d, t.length);
		if (full && text.n)
			memcpy(full, text.p, text.n);
		*ret = slice_of(full, full ? t.length : 0);
	}
	return stored_takes(&t, text) &&
	       (!limited || text_length(text, my_type_binary(t)) <= t.length);
}

/* The literal as a string. A decimal number is normalized: 007 becomes "7". */
static struct slice shown(struct table_draft *d, const struct ast *x, const struct plain *p)
{
	char text[DECIMAL_TEXT_MAX];
	struct decimal v;

	if (!p->number || x->kind == AST_HEX || x->kind == AST_BITS || x->kind == AST_INTRODUCED ||
	    !decimal_read(p->text, &v))
		return p->text;
	return draft_keep(d, slice_of(text, decimal_text(&v, text)));
}

/* CURRENT_TIMESTAMP and its other names. */
static bool is_now(const struct ast *x)
{
	static const char *const names[] = {"CURRENT_TIMESTAMP", "NOW", "LOCALTIME",
					    "LOCALTIMESTAMP"};

	for (size_t i = 0; x->kind == AST_CALL && i < sizeof names / sizeof names[0]; i++) {
		if (my_name_eq(x->text, slice_str(names[i])))
			return true;
	}
	return false;
}

void draft_read_now(struct table_draft *d, const struct ast *x, struct my_column *c, bool on_update)
{
	bool moment = c->type.base == MY_DATETIME || c->type.base == MY_TIMESTAMP;
	char text[32];

	if (on_update && (!is_now(x) || !moment))
		draft_refuse(d, 1294, "HY000", "Invalid ON UPDATE clause for '%.*s' column",
			     SLICE(c->name));
	if (on_update) {
		c->flags |= MY_NOW_ON_UPDATE;
		return;
	}
	int n = snprintf(text, sizeof text,
			 c->type.scale && moment ? "current_timestamp(%u)" : "current_timestamp()",
			 c->type.scale);
	c->value = draft_keep(d, slice_of(text, (size_t)n));
	c->flags |= MY_DEFAULT_IS_SQL;
}

void draft_read_default(struct table_draft *d, const struct ast *x, struct my_column *c)
{
	struct my_type t = c->type;
	struct plain p = {0};
	bool ok;

	c->flags = (c->flags | MY_HAS_DEFAULT) & ~(unsigned)MY_DEFAULT_IS_SQL;
	c->value = c->enclosed = (struct slice){0};
	/* The value of a TIMESTAMP is converted to UTC later. */
	if (x->n && d->sql.p[x->at] == '(' &&
	    (x->kind == AST_NULL || is_now(x) || (t.base != MY_TIMESTAMP && plain_of(d, x, &p))))
		c->enclosed = draft_expression(d, x, "DEFAULT", c->name, true);
	if (x->kind == AST_NULL)
		return;
	if (is_now(x)) {
		draft_read_now(d, x, c, false);
		return;
	}
	if (!plain_of(d, x, &p)) {
		c->value = draft_expression(d, x, "DEFAULT", c->name, true);
		c->flags |= MY_DEFAULT_IS_SQL;
		return;
	}
	if (d->rc)
		return;
	if (my_type_number(t))
		ok = as_number(d, x, &p, t, &c->value);
	else if (my_type_moment(t))
		ok = as_moment(d, &p, t, &c->value);
	else if (t.base == MY_ENUM || t.base == MY_SET)
		ok = as_member(d, p.text, t, &c->value);
	else
		ok = as_text(d, shown(d, x, &p), t, &c->value);
	if (!ok)
		draft_refuse(d, 1067, "42000", "Invalid default value for '%.*s'", SLICE(c->name));
	else if (!c->value.p)
		c->value = slice_str("");
}
