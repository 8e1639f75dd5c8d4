#include "agent/planner/expr/alike.h"

#include "agent/planner/expr/clock.h"

struct alike_part {
	struct alike_part *next;
	size_t at, end;
	struct typed type;
};

void alike_add(struct emit *m, struct alike *a, size_t at, struct typed t)
{
	struct alike_part *p = emit_memory(m, sizeof *p);

	a->all = typed_common(a->first ? a->all : typed_of(MY_NULL), t);
	a->has_value |= t.not_null;
	if (!p)
		return;
	*p = (struct alike_part){.at = at, .end = m->out->len, .type = t};
	*(a->last ? &a->last->next : &a->first) = p;
	a->last = p;
}

/* Written around a value, it becomes one of the type that all have together; NULL: it is one. */
static const char *conversion(struct typed t, struct typed all)
{
	if (typed_is_single(t) && all.type.base == MY_DOUBLE)
		return "my_single(";
	if ((t.type.base == all.type.base &&
	     (!my_type_moment(t.type) || t.type.scale == all.type.scale)) ||
	    typed_is_null(t) || t.type.base == MY_UNKNOWN)
		return NULL;
	if (typed_is_double(all) && !typed_is_double(t))
		return "my_double(";
	if (!my_type_moment(all.type))
		return NULL;
	return all.type.base == MY_DATE	  ? "my_date("
	       : all.type.base == MY_TIME ? "my_time("
					  : "my_datetime(";
}

static bool shows(struct typed t, struct typed all)
{
	return my_type_number(t.type) && (typed_is_text(all) || my_type_binary(all.type));
}

static void convert(struct emit *m, size_t at, struct typed t, struct typed all)
{
	const char *function = conversion(t, all);

	if (typed_is_double(all) && (t.hex || t.type.base == MY_ENUM || t.type.base == MY_SET))
		typed_as_number(m, at, &t);
	if (shows(t, all)) {
		typed_as_text(m, at, &t);
		if (!my_type_binary(t.type))
			emit_wrap(m, at, my_type_binary(all.type) ? "my_as_binary(" : "my_as_char(",
				  ")");
	} else if (function) {
		if (my_type_moment(all.type) && all.type.base != MY_TIME) {
			clock_date(m, at, &t);
			if (!my_type_moment(t.type))
				emit_wrap(m, at, "my_dated(", ")");
		}
		emit_insert(m, at, function);
		if (my_type_moment(all.type) && all.type.base != MY_DATE)
			emit_printf(m, ",%u", all.type.scale);
		emit_put(m, ")");
	}
}

/* One date or time makes all of them such, and one number the texts numbers. */
static struct typed compared(const struct alike *a)
{
	struct typed moment = typed_of(MY_NULL);
	bool number = false;

	for (const struct alike_part *p = a->first; p; p = p->next) {
		struct typed t = p->type;
		number |= my_type_number(t.type);
		if (my_type_moment(t.type))
			moment = typed_common(moment, t);
	}
	if (!typed_is_null(moment))
		return typed_result(moment);
	if (!number || (!typed_is_text(a->all) && !my_type_binary(a->all.type)))
		return a->all;
	struct typed t = typed_of(MY_DOUBLE);
	t.type.scale = MY_SCALE_NONE;
	return t;
}

static bool differs(struct typed t, struct typed all)
{
	return shows(t, all) || conversion(t, all);
}

/* Writes all from this value on again. */
static void convert_from(struct emit *m, const struct alike_part *p, struct typed all)
{
	size_t from = p->at, done = 0;
	struct slice was = emit_keep(m, slice_of(m->out->data + from, m->out->len - from));

	buf_cut(m->out, from);
	for (; p && emit_ok(m); p = p->next) {
		emit_slice(m, slice_of(was.p + done, p->end - from - done));
		done = p->end - from;
		if (differs(p->type, all) && emit_ok(m))
			convert(m, m->out->len - (p->end - p->at), p->type, all);
	}
	if (emit_ok(m))
		emit_slice(m, slice_of(was.p + done, was.n - done));
}

struct typed alike_end(struct emit *m, struct alike *a)
{
	struct typed all = a->compares ? compared(a) : a->all;
	const struct alike_part *other = NULL;
	uint32_t length = 0;

	for (const struct alike_part *p = a->first; p; p = p->next) {
		uint32_t n = typed_length(p->type);
		length = n > length ? n : length;
		if (!other && differs(p->type, all))
			other = p;
	}
	if (other && emit_ok(m))
		convert_from(m, other, all);
	if (typed_is_text(all) && all.type.base == MY_VARCHAR)
		all.type.length = length;
	all.mixed = false;
	return all;
}
