/* Types of columns, in all the ways that a schema may write them. */
#include "console/testing/load/datagen/schema_reading.h"

#include "console/testing/load/datagen/number.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define ARRAY_DEPTH_MAX 4
#define LENGTH_MAX 65535
#define PRECISION_MAX 65

const char *const schema_type_parameters[] = {"length", "width",	"precision",	 "scale",
					      "values", "element_type", "geometry_type", NULL};

/* The YAML nodes of a type's parameters; NULL: not given. In the order of
 * schema_type_parameters. */
struct parameters {
	const struct data_tree *length, *width, *precision, *scale, *values, *element, *geometry;
};

static bool takes(enum data_kind kind, size_t parameter)
{
	switch (parameter) {
	case 0:
		return kind == DATA_CHAR || kind == DATA_VAR_CHAR || kind == DATA_BYTES;
	case 1:
		return kind == DATA_TINY_INT;
	case 2:
	case 3:
		return kind == DATA_DECIMAL;
	case 4:
		return kind == DATA_ENUM || kind == DATA_SET;
	case 5:
		return kind == DATA_ARRAY;
	default:
		return kind == DATA_GEOMETRY;
	}
}

static int refuse_word(const struct schema_reading *r, const struct data_tree *at, const char *word)
{
	const char *near = type_word_nearest(word);

	return schema_refuse(r, at, "unknown type '%.40s'%s%s", word,
			     near ? "; perhaps "
				  : "; use one such as int, decimal, text, name, email, date, "
				    "timestamp, uuid, json or {enum: [a, b]}",
			     near ? near : "");
}

/* The part of "varchar(100)" or "decimal(10, 2)" in parentheses. */
static int read_parentheses(const struct schema_reading *r, const struct data_tree *at,
			    const char *inside, struct data_type *t)
{
	unsigned a, b = 0;
	char end = 0;
	int n = sscanf(inside, "(%9u ,%9u %c", &a, &b, &end);

	if (n < 3) {
		b = 0;
		n = sscanf(inside, "(%9u %c", &a, &end) == 2 ? 1 : 0;
	}
	if (n == 0 || end != ')' || inside[strlen(inside) - 1] != ')')
		return schema_refuse(r, at, "'%.40s' should be like varchar(100) or decimal(10,2)",
				     at->text);
	if (takes(t->kind, 0) && n == 1)
		t->length = a;
	else if (t->kind == DATA_DECIMAL)
		t->precision = a, t->scale = b;
	else if (t->kind != DATA_TINY_INT && t->kind != DATA_INT && t->kind != DATA_BIG_INT &&
		 t->kind != DATA_SMALL_INT && cell_kind_of(t->kind) != CELL_TIME)
		return schema_refuse(r, at, "%s takes no number in parentheses",
				     data_kind_name(t->kind));
	return 0;
}

static int read_values(const struct schema_reading *r, const struct data_tree *list,
		       struct data_type *t)
{
	if (list->kind != TREE_LIST || list->n == 0)
		return schema_refuse(r, list, "%s needs a list of values: [a, b]",
				     data_kind_name(t->kind));
	if (list->n > GENERATOR_LENGTH_MAX)
		return schema_refuse(r, list, "%s has more than %d values", data_kind_name(t->kind),
				     GENERATOR_LENGTH_MAX);
	t->values = pool_take(r->pool, list->n * sizeof *t->values);
	if (!t->values)
		return schema_no_memory(r);
	for (uint32_t i = 0; i < list->n; i++) {
		const char *value;
		int rc = schema_text(r, list->items[i], "each value", &value);
		if (rc)
			return rc;
		if (t->kind == DATA_SET && (strchr(value, ',') || !*value))
			return schema_refuse(r, list->items[i],
					     "a set value cannot be empty or contain a comma");
		for (uint32_t k = 0; k < i; k++) {
			if (strcmp(t->values[k], value) == 0)
				return schema_refuse(r, list->items[i], "'%.40s' appears twice",
						     value);
		}
		t->values[i] = (char *)(uintptr_t)value;
	}
	t->values_n = list->n;
	return 0;
}

static int read_geometry(const struct schema_reading *r, const struct data_tree *word,
			 struct data_type *t)
{
	static const char *const names[] = {"point",
					    "line_string",
					    "polygon",
					    "multi_point",
					    "multi_line_string",
					    "multi_polygon",
					    "geometry_collection",
					    NULL};
	const char *text;
	int rc = schema_text(r, word, "the type of a geometry", &text);

	for (int i = 0; names[i] && !rc; i++) {
		if (strcasecmp(names[i], text) == 0) {
			t->geometry = (enum data_geometry)i;
			return 0;
		}
	}
	if (rc)
		return rc;
	const char *near = tree_nearest(text, names);
	return schema_refuse(r, word, "unknown geometry '%.40s'; %s%s", text,
			     near ? "perhaps "
				  : "use point, line_string, polygon, their multi_ forms, or "
				    "geometry_collection",
			     near ? near : "");
}

static int read_numbers(const struct schema_reading *r, const struct parameters *p,
			struct data_type *t)
{
	uint64_t length = t->length, precision = t->precision, scale = t->scale;
	int rc = 0;

	if (p->length)
		rc = schema_count(r, p->length, "the length", 1, LENGTH_MAX, &length);
	if (p->width && !rc)
		rc = schema_count(r, p->width, "the width", 1, 255, &length);
	if (p->precision && !rc)
		rc = schema_count(r, p->precision, "the precision", 1, PRECISION_MAX, &precision);
	if (p->scale && !rc)
		rc = schema_count(r, p->scale, "the scale", 0, NUMBER_SCALE_MAX, &scale);
	t->length = (uint32_t)length;
	t->precision = (uint32_t)precision;
	t->scale = (uint32_t)scale;
	return rc;
}

/* Fills in what the file leaves out, and refuses what no database has. */
static int complete(const struct schema_reading *r, const struct data_tree *at, struct data_type *t)
{
	if (t->kind == DATA_VAR_CHAR && t->length == 0)
		t->length = 255;
	if ((t->kind == DATA_TINY_INT || t->kind == DATA_CHAR) && t->length == 0)
		t->length = 1;
	if (t->kind == DATA_DECIMAL && t->precision == 0) {
		t->precision = 10;
		t->scale = t->scale ? t->scale : 2;
	}
	if (takes(t->kind, 0) && t->length > LENGTH_MAX)
		return schema_refuse(r, at, "%s holds at most %d characters; use text",
				     data_kind_name(t->kind), LENGTH_MAX);
	if (t->kind == DATA_DECIMAL && t->precision > PRECISION_MAX)
		return schema_refuse(r, at, "a decimal is limited to %d digits", PRECISION_MAX);
	if (t->kind == DATA_DECIMAL && t->scale > NUMBER_SCALE_MAX)
		return schema_refuse(r, at, "a decimal is limited to %d digits after the point",
				     NUMBER_SCALE_MAX);
	if (t->kind == DATA_DECIMAL && t->scale > t->precision)
		return schema_refuse(r, at,
				     "the scale, %u, is greater than the precision, %u, which "
				     "counts all digits",
				     t->scale, t->precision);
	if ((t->kind == DATA_ENUM || t->kind == DATA_SET) && t->values_n == 0)
		return schema_refuse(r, at, "%s needs its values: {type: %s, values: [a, b]}",
				     data_kind_name(t->kind), data_kind_name(t->kind));
	if (t->kind == DATA_ARRAY && !t->element)
		return schema_refuse(r, at,
				     "an array needs the type of its elements: {type: array, "
				     "element_type: int}");
	return 0;
}

static int read_parameters(const struct schema_reading *r, const struct parameters *p,
			   unsigned depth, struct data_type *t)
{
	const struct data_tree *all[] = {p->length, p->width,	p->precision, p->scale,
					 p->values, p->element, p->geometry};
	struct type_hint hint;
	int rc;

	for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
		if (all[i] && !takes(t->kind, i))
			return schema_refuse(r, all[i], "%s takes no '%s'", data_kind_name(t->kind),
					     schema_type_parameters[i]);
	}
	rc = read_numbers(r, p, t);
	if (!rc && p->values)
		rc = read_values(r, p->values, t);
	if (!rc && p->geometry)
		rc = read_geometry(r, p->geometry, t);
	if (rc || !p->element)
		return rc;
	if (depth == ARRAY_DEPTH_MAX)
		return schema_refuse(r, p->element, "arrays are nested deeper than %d levels",
				     ARRAY_DEPTH_MAX);
	t->element = pool_take(r->pool, sizeof *t->element);
	if (!t->element)
		return schema_no_memory(r);
	return schema_read_type(r, p->element, NULL, depth + 1, t->element, &hint);
}

static void find_parameters(const struct data_tree *map, struct parameters *p)
{
	const struct data_tree **all[] = {&p->length, &p->width,   &p->precision, &p->scale,
					  &p->values, &p->element, &p->geometry};

	for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
		const struct data_tree *found = tree_get(map, schema_type_parameters[i]);
		if (found)
			*all[i] = found;
	}
}

/* {enum: [a, b]}, {varchar: 100}, {decimal: [10, 2]}, {array: int} */
static void read_short_map(const struct data_tree *value, enum data_kind kind, struct parameters *p)
{
	switch (kind) {
	case DATA_ENUM:
	case DATA_SET:
		p->values = value;
		break;
	case DATA_ARRAY:
		p->element = value;
		break;
	case DATA_GEOMETRY:
		p->geometry = value;
		break;
	case DATA_DECIMAL:
		p->precision = value->kind == TREE_LIST && value->n ? value->items[0] : value;
		p->scale = value->kind == TREE_LIST && value->n == 2 ? value->items[1] : NULL;
		break;
	default:
		p->length = value;
	}
}

int schema_read_type(const struct schema_reading *r, const struct data_tree *t,
		     const struct data_tree *beside, unsigned depth, struct data_type *ret_type,
		     struct type_hint *ret_hint)
{
	static const char *const known[] = {"type",	    "length",	     "width",
					    "precision",    "scale",	     "values",
					    "element_type", "geometry_type", NULL};
	const struct data_tree *named = t;
	const struct type_word *w;
	struct parameters p = {0};
	const char *word;
	int rc;

	find_parameters(beside, &p);
	if (t->kind == TREE_MAP && !tree_get(t, "type") && t->n == 1) {
		named = t->keys[0];
	} else if (t->kind == TREE_MAP) {
		rc = schema_check_keys(r, t, known, "a type");
		if (rc)
			return rc;
		named = tree_get(t, "type");
		if (!named)
			return schema_refuse(r, t, "a type needs a name: {type: int}");
		find_parameters(t, &p);
	}
	rc = schema_text(r, named, "a type", &word);
	if (rc)
		return rc;
	size_t n = strcspn(word, "(");
	while (n && word[n - 1] == ' ')
		n--;
	w = type_word_find(word, n);
	if (!w)
		return refuse_word(r, named, word);
	struct data_type type = {
		.kind = w->kind, .length = w->length, .precision = w->precision, .scale = w->scale};
	if (word[n])
		rc = read_parentheses(r, named, strchr(word, '('), &type);
	if (t->kind == TREE_MAP && named == t->keys[0])
		read_short_map(t->items[0], w->kind, &p);
	if (!rc)
		rc = read_parameters(r, &p, depth, &type);
	if (!rc)
		rc = complete(r, named, &type);
	if (rc)
		return rc;
	*ret_type = type;
	*ret_hint = w->hint;
	return 0;
}
