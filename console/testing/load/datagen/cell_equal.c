#include "console/testing/load/datagen/cell.h"

#include <jansson.h>
#include <math.h>
#include <string.h>

/* MySQL shows six digits of a FLOAT. */
static bool near(double a, double b, double share)
{
	if (a == b || (isnan(a) && isnan(b)))
		return true;
	return fabs(a - b) <= share * fmax(fabs(a), fabs(b));
}

static bool same_json(const json_t *a, const json_t *b)
{
	const char *key;
	json_t *item;

	if (json_is_integer(a) && json_is_integer(b))
		return json_integer_value(a) == json_integer_value(b);
	if (json_is_number(a) && json_is_number(b))
		return near(json_number_value(a), json_number_value(b), 1e-12);
	if (json_typeof(a) != json_typeof(b))
		return false;
	if (json_is_array(a)) {
		if (json_array_size(a) != json_array_size(b))
			return false;
		for (size_t i = 0; i < json_array_size(a); i++) {
			if (!same_json(json_array_get(a, i), json_array_get(b, i)))
				return false;
		}
		return true;
	}
	if (!json_is_object(a))
		return json_equal(a, b);
	if (json_object_size(a) != json_object_size(b))
		return false;
	json_object_foreach((json_t *)(uintptr_t)a, key, item)
	{
		const json_t *other = json_object_get(b, key);
		if (!other || !same_json(item, other))
			return false;
	}
	return true;
}

static bool same_json_text(struct slice a, struct slice b)
{
	size_t flags = JSON_DECODE_ANY | JSON_ALLOW_NUL;

	if (slice_eq(a, b))
		return true;
	json_t *x = json_loadb((const char *)a.p, a.n, flags, NULL);
	json_t *y = json_loadb((const char *)b.p, b.n, flags, NULL);
	bool same = x && y && same_json(x, y);
	json_decref(x);
	json_decref(y);
	return same;
}

static struct slice without_spaces(struct slice s)
{
	while (s.n && s.p[s.n - 1] == ' ')
		s.n--;
	return s;
}

static size_t find(const struct cell *list, struct slice value)
{
	size_t i = 0;

	while (i < list->list.n && !slice_eq(list->list.p[i].s, value))
		i++;
	return i;
}

/* Databases keep the values of a set in their own order, and each once. */
static bool same_set(const struct cell *a, const struct cell *b)
{
	for (size_t i = 0; i < a->list.n; i++) {
		if (find(b, a->list.p[i].s) == b->list.n)
			return false;
	}
	for (size_t i = 0; i < b->list.n; i++) {
		if (find(a, b->list.p[i].s) == a->list.n)
			return false;
	}
	return true;
}

static bool same_list(const struct data_type *type, const struct cell *a, const struct cell *b)
{
	if (type->kind == DATA_SET)
		return same_set(a, b);
	if (a->list.n != b->list.n)
		return false;
	for (size_t i = 0; i < a->list.n; i++) {
		if (!cell_equal(type->element, &a->list.p[i], &b->list.p[i]))
			return false;
	}
	return true;
}

bool cell_equal(const struct data_type *type, const struct cell *a, const struct cell *b)
{
	if (a->kind != b->kind)
		return false;
	switch (a->kind) {
	case CELL_NULL:
		return true;
	case CELL_REAL:
		return near(a->r, b->r, type->kind == DATA_FLOAT ? 1e-5 : 1e-12);
	case CELL_TEXT:
		if (type->kind == DATA_CHAR)
			return slice_eq(without_spaces(a->s), without_spaces(b->s));
		return slice_eq(a->s, b->s);
	case CELL_UUID:
	case CELL_BYTES:
		return slice_eq(a->s, b->s);
	case CELL_JSON:
		return same_json_text(a->s, b->s);
	case CELL_LIST:
		return same_list(type, a, b);
	default:
		return a->i == b->i;
	}
}
