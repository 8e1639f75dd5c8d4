#include "agent/planner/expr/parameter.h"

#include "agent/planner/context/param.h"
#include "agent/planner/expr/collate.h"
#include "common/mysql/decimal.h"

#include <string.h>

static bool is_returned(const struct emit *m)
{
	return m->d->kind == PLAN_READ && !m->plain && m->scope && m->scope->listing &&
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
	case TYPE_TINY:
	case TYPE_SHORT:
	case TYPE_LONG:
	case TYPE_LONGLONG:
		if (p->value.type == VALUE_NULL || p->long_data)
			return false;
		*ret = typed_of(MY_BIGINT);
		ret->type.is_unsigned = p->value.type == VALUE_BLOB; /* from 2^63 on */
		return true;
	case TYPE_VARCHAR:
	case TYPE_VAR_STRING:
	case TYPE_STRING:
		if (!is_text)
			return false;
		*ret = collate_text(m);
		ret->type.length = (uint32_t)p->value.s.n;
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
	const struct plan_session *s = m->c->session;
	struct typed t = typed_of(MY_UNKNOWN);
	size_t at = m->out->len;

	emit_printf(m, "?%u", (unsigned)x->number + 1);
	if (is_returned(m)) {
		m->d->fleeting = true;
		if (x->number < s->params_n && as_sent(m, at, &s->params[x->number], &t))
			return t;
	}
	t.param = t.plain = true;
	collate_copy(&t, collate_text(m));
	return t;
}

/* It is a number, or bytes. */
static struct typed beside_text(struct emit *m, size_t at, const struct param *p, struct typed t)
{
	unsigned type = p->type & 0xff;

	if (p->value.type == VALUE_INT || p->value.type == VALUE_REAL)
		return typed_of(p->value.type == VALUE_INT ? MY_BIGINT : MY_DOUBLE);
	if ((type != TYPE_LONGLONG && type != TYPE_NEWDECIMAL) || !as_sent(m, at, p, &t))
		emit_wrap(m, at, "CAST(", " AS TEXT)"); /* a text with a NUL comes as bytes */
	return t;
}

struct typed parameter_beside(struct emit *m, size_t at, const struct ast *x, struct typed t,
			      struct typed with)
{
	const struct plan_session *s = m->c->session;
	const struct param *p = x->number < s->params_n ? &s->params[x->number] : NULL;

	/* SQLite's tables hold values as they were sent. */
	if (!t.param || (with.column && with.column->flags & MY_FREE && !typed_is_number(with)))
		return t;
	if (typed_is_text(with)) {
		m->d->text_params |= plan_param_bit(x->number);
		if (!p || params_suits_text(p))
			return t;
		t = beside_text(m, at, p, t);
	} else if (typed_is_number(with)) {
		m->d->number_params |= plan_param_bit(x->number);
		/* A FLOAT(8,2) equals the decimal 19.99, but not that double. */
		bool fixed = with.type.base == MY_FLOAT && with.type.scale < MY_SCALE_NONE;
		m->d->fleeting |= fixed;
		if (!p || (params_suits_number(p) && !(fixed && p->type == TYPE_NEWDECIMAL)))
			return t;
		if (!as_sent(m, at, p, &t))
			t = p->value.type == VALUE_REAL ? typed_of(MY_DOUBLE) : collate_text(m);
		t.literal = typed_is_double(t);
	} else {
		return t;
	}
	m->d->fleeting = true;
	return t;
}
