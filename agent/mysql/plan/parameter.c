/* The parameters of a prepared statement as values: operand.h.
 *
 * A plan mostly serves values of any type. In what a query returns, the type that the client has
 * sent decides about the result's: ? / ? of doubles has all its digits, and bytes stay bytes. Such
 * a query is planned for each execution, and so is one that compares a text with a parameter that
 * is none. */
#include "agent/mysql/params.h"
#include "agent/mysql/plan/operand.h"
#include "common/mysql/decimal.h"

#include <string.h>

static bool is_returned(const struct emit *m)
{
	return m->d->kind == DIALECT_READ && !m->plain && m->scope && m->scope->listing &&
	       m->select == m->statement;
}

static struct typed moment(enum my_base base, struct slice text)
{
	struct typed t = typed_of(base);

	t.type.scale = memchr(text.p, '.', text.n) ? 6 : 0;
	return t;
}

/* Converts what was written from `at` on. false: its value tells its type well enough. */
static bool as_sent(struct emit *m, size_t at, const struct param *p, struct typed *ret)
{
	bool is_text = p->value.type == VALUE_TEXT && !p->long_data;
	struct decimal d;

	switch (p->type & 0xff) {
	case TYPE_LONGLONG:
		/* From 2^63 on it is eight bytes. */
		if (p->value.type != VALUE_BLOB || p->long_data)
			return false;
		*ret = typed_of(MY_BIGINT);
		ret->type.is_unsigned = true;
		return true;
	case TYPE_DOUBLE:
		emit_wrap(m, at, "CAST(", " AS REAL)");
		*ret = typed_of(MY_DOUBLE);
		return true;
	case TYPE_TINY_BLOB:
	case TYPE_BLOB:
	case TYPE_MEDIUM_BLOB:
	case TYPE_LONG_BLOB:
		emit_wrap(m, at, "CAST(", " AS BLOB)");
		*ret = typed_of(MY_LONGBLOB);
		return true;
	case TYPE_NEWDECIMAL:
		if (!is_text || !p->value.s.n || decimal_read(p->value.s, &d) != p->value.s.n)
			return false;
		emit_wrap(m, at, "my_exact(", ")");
		*ret = typed_of(MY_DECIMAL);
		ret->type.scale = (uint8_t)d.scale;
		return true;
	case TYPE_DATE:
	case TYPE_TIME:
	case TYPE_DATETIME:
	case TYPE_TIMESTAMP:
		if (is_text)
			*ret = moment((p->type & 0xff) == TYPE_DATE   ? MY_DATE
				      : (p->type & 0xff) == TYPE_TIME ? MY_TIME
								      : MY_DATETIME,
				      p->value.s);
		return is_text;
	default:
		return false;
	}
}

struct typed parameter_write(struct emit *m, const struct ast *x)
{
	const struct dialect_context *s = m->c->session;
	struct typed t = typed_of(MY_UNKNOWN);
	size_t at = m->out->len;

	emit_printf(m, "?%u", (unsigned)x->number + 1);
	if (is_returned(m)) {
		m->d->fleeting = true;
		if (x->number < s->params_n && as_sent(m, at, &s->params[x->number], &t))
			return t;
	}
	t.param = t.plain = true;
	t.type.collation = collate_text(m).type.collation;
	return t;
}

struct typed parameter_beside(struct emit *m, size_t at, const struct ast *x, struct typed t,
			      struct typed with)
{
	const struct dialect_context *s = m->c->session;

	/* SQLite's tables hold values as they were sent. */
	if (!typed_is_text(with) || (with.column && with.column->flags & MY_FREE))
		return t;
	m->d->text_params |= dialect_param_bit(x->number);
	if (x->number >= s->params_n || params_is_text(&s->params[x->number]))
		return t;
	const struct param *p = &s->params[x->number];
	m->d->fleeting = true;
	if (p->value.type != VALUE_BLOB)
		return typed_of(p->value.type == VALUE_INT ? MY_BIGINT : MY_DOUBLE);
	if ((p->type & 0xff) == TYPE_LONGLONG && as_sent(m, at, p, &t))
		return t;
	emit_wrap(m, at, "CAST(", " AS TEXT)"); /* it has a NUL */
	return t;
}
