/* Values of which an expression is one: IF(x, a, b), COALESCE(a, b), CASE: operand.h. */
#include "agent/mysql/plan/operand.h"

#include <string.h>

void alike_add(struct alike *a, size_t at, size_t end, struct typed t)
{
	a->all = a->n ? typed_common(a->all, t) : typed_common(typed_of(MY_NULL), t);
	a->has_value |= t.not_null;
	if (a->n < ALIKE_MAX) {
		a->parts[a->n].at = at;
		a->parts[a->n].end = end;
		a->parts[a->n].type = t;
	}
	a->n++;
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

	for (unsigned i = 0; i < a->n && i < ALIKE_MAX; i++) {
		struct typed t = a->parts[i].type;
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

struct typed alike_end(struct emit *m, struct alike *a)
{
	struct typed all = a->compares ? compared(a) : a->all;
	uint32_t length = 0;

	if (a->n > ALIKE_MAX)
		return all;
	/* From the last one on, so that the places before stay where they are. */
	for (unsigned i = a->n; i > 0 && emit_ok(m); i--) {
		struct alike_part *p = &a->parts[i - 1];
		uint32_t n = typed_length(p->type);
		length = n > length ? n : length;
		if (!shows(p->type, all) && !conversion(p->type, all))
			continue;
		struct slice behind =
			emit_keep(m, slice_of(m->out->data + p->end, m->out->len - p->end));
		buf_cut(m->out, p->end);
		convert(m, p->at, p->type, all);
		emit_slice(m, behind);
	}
	if (typed_is_text(all) && all.type.base == MY_VARCHAR)
		all.type.length = length;
	all.mixed = false;
	return all;
}
