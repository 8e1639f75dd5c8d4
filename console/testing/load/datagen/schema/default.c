/* Default generators, for columns for which the schema names none. */
#include "console/testing/load/datagen/schema_reading.h"

#include "console/testing/load/datagen/calendar.h"
#include "console/testing/load/datagen/number.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define FIRST_US (INT64_C(18262) * DAY_US)	  /* 2020-01-01 */
#define LAST_US (INT64_C(20454) * DAY_US - 1000)  /* the last millisecond of 2025 */
#define BIRTHS_FIRST_US (INT64_C(-7305) * DAY_US) /* 1950 */
#define BIRTHS_LAST_US (INT64_C(12783) * DAY_US)  /* 2004-12-31 */

static int set_pattern(const struct schema_reading *r, struct generator *g, const char *text)
{
	g->kind = GENERATOR_PATTERN;
	return pattern_parse(&g->pattern, r->pool, text, r->e);
}

static void set_range(struct generator *g, int64_t first, int64_t end, uint64_t step)
{
	g->kind = GENERATOR_RANGE;
	g->first = first;
	g->step = step;
	g->last = (uint64_t)(end - first) / step;
}

/* A column `name` is that of a person only in some tables. */
static const char *pattern_of_name(const struct data_table *t, const struct data_column *c)
{
	static const char *const people[] = {
		"user",	  "customer", "client",	 "people",  "person", "employee", "contact",
		"author", "member",   "patient", "student", "guest",  "passenger"};

	if (strcasecmp(c->name, "name") != 0) {
		const struct type_hint *hint = type_hint_of_name(c->name);
		return hint ? hint->pattern : NULL;
	}
	for (size_t i = 0; i < sizeof people / sizeof people[0]; i++) {
		if (strcasestr(t->name, people[i]))
			return "{first_name} {last_name}";
	}
	return strcasestr(t->name, "compan") ? "{last_name} {company_kind}"
					     : "{adjective} {product}";
}

static int set_text(const struct schema_reading *r, const struct data_table *t,
		    const struct data_column *c, const struct data_type *type,
		    const struct type_hint *hint, struct generator *g)
{
	const char *pattern = hint->pattern ? hint->pattern : pattern_of_name(t, c);
	bool is_short = type->kind != DATA_TEXT && type->length < 24;
	char own[160];

	if (!pattern && c->unique) {
		pattern = is_short ? "{index}" : "{word}-{index}";
	} else if (!pattern && type->kind == DATA_CHAR && type->length <= 40) {
		snprintf(own, sizeof own, "{letters:%u}", type->length);
		pattern = own;
	} else if (!pattern) {
		pattern = is_short || c->fixed	    ? "{word}"
			  : type->kind == DATA_TEXT ? "{text}"
						    : "{sentence}";
	}
	int rc = set_pattern(r, g, pattern);
	if (rc || !c->unique || pattern_tells_row(g->pattern))
		return rc;
	/* "Anna Keller 17", "Berlin17" */
	snprintf(own, sizeof own, "%.100s%s{index}", pattern, strchr(pattern, ' ') ? " " : "");
	return set_pattern(r, g, own);
}

/* The greatest number that is usual for a type, and the greatest that a unique column may need. */
static int64_t usual_most(const struct data_column *c, enum data_kind kind, int64_t most)
{
	if (c->unique)
		return kind == DATA_FLOAT ? 99999 : kind == DATA_DOUBLE ? 999999999999 : most;
	switch (kind) {
	case DATA_TINY_INT:
		return 100;
	case DATA_SMALL_INT:
		return 10000;
	case DATA_INT:
	case DATA_BIG_INT:
		return 1000000;
	default:
		return 1000;
	}
}

static int set_number(const struct data_column *c, const struct data_type *type,
		      const struct type_hint *hint, struct generator *g)
{
	const struct type_hint *named = hint->most ? hint : type_hint_of_name(c->name);
	uint32_t scale = type->kind == DATA_DECIMAL ? type->scale : 0;
	int64_t least, most, from = c->unique, to;

	if (cell_kind_of(type->kind) == CELL_REAL)
		scale = named && named->least < 0 ? 4 : 2; /* degrees have more digits */
	schema_bounds(type, &least, &most);
	int64_t one = (int64_t)number_powers[scale];
	to = usual_most(c, type->kind, most / one);
	if (named && named->most)
		from = named->least, to = named->most;
	from = from < 0 && type->is_unsigned ? 0 : from * one;
	to = to > most / one ? most : to * one;
	set_range(g, from < to ? from : 0, to, 1);
	g->scale = (int)scale;
	return 0;
}

static int set_time(const struct data_column *c, const struct data_type *type, struct generator *g)
{
	if (type->kind == DATA_TIME || type->kind == DATA_TIME_TZ)
		set_range(g, 0, DAY_US - SECOND_US, SECOND_US);
	else if (type->kind == DATA_DATE && strcasestr(c->name, "birth"))
		set_range(g, BIRTHS_FIRST_US, BIRTHS_LAST_US, DAY_US);
	else
		set_range(g, FIRST_US, LAST_US, type->kind == DATA_DATE ? DAY_US : 1000);
	return 0;
}

static int set_choice(const struct schema_reading *r, const struct data_type *type,
		      struct generator *g)
{
	g->kind = type->kind == DATA_SET ? GENERATOR_SAMPLE : GENERATOR_CHOICE;
	g->values = pool_take(r->pool, type->values_n * sizeof *g->values);
	if (!g->values)
		return schema_no_memory(r);
	for (uint32_t i = 0; i < type->values_n; i++)
		g->values[i] = (struct cell){.kind = CELL_TEXT, .s = slice_str(type->values[i])};
	g->values_n = type->values_n;
	g->most = type->values_n;
	return 0;
}

static int set_element(const struct schema_reading *r, const struct data_table *t,
		       const struct data_column *c, const struct data_type *type,
		       struct generator *g)
{
	static const struct type_hint none;

	g->kind = GENERATOR_REPEAT;
	g->most = 4;
	g->element = pool_take(r->pool, sizeof *g->element);
	if (!g->element)
		return schema_no_memory(r);
	return schema_default_generator(r, t, c, type->element, &none, g->element);
}

int schema_default_generator(const struct schema_reading *r, const struct data_table *t,
			     const struct data_column *c, const struct data_type *type,
			     const struct type_hint *hint, struct generator *g)
{
	switch (type->kind) {
	case DATA_BOOL:
		set_range(g, 0, 1, 1);
		return 0;
	case DATA_BLOB:
	case DATA_BYTES:
		g->kind = GENERATOR_BYTES;
		/* A BINARY(32) would pad shorter values. */
		g->least = type->length && type->length <= 255 ? type->length : 16;
		g->most = type->length && type->length <= 255 ? type->length : 64;
		return 0;
	case DATA_UUID:
		g->kind = GENERATOR_UUID;
		return 0;
	case DATA_ULID:
		g->kind = GENERATOR_ULID;
		return 0;
	case DATA_JSON:
	case DATA_JSONB:
	case DATA_OBJECT:
		return set_pattern(r, g,
				   "{\"name\":\"{first_name} {last_name}\",\"city\":\"{city}\","
				   "\"score\":{rand:2},\"tags\":[\"{word}\",\"{word}\"]}");
	case DATA_ENUM:
	case DATA_SET:
		return set_choice(r, type, g);
	case DATA_ARRAY:
		return set_element(r, t, c, type, g);
	case DATA_GEOMETRY:
		g->kind = GENERATOR_GEOMETRY;
		return 0;
	case DATA_DURATION:
		set_range(g, 1, 86400, 1);
		return 0;
	case DATA_THING: /* only as a list element; a column of this type is a reference */
		return set_pattern(r, g, "{word}:{rand:4}");
	case DATA_CHAR:
	case DATA_VAR_CHAR:
	case DATA_TEXT:
		return set_text(r, t, c, type, hint, g);
	default:
		return cell_kind_of(type->kind) == CELL_TIME ? set_time(c, type, g)
							     : set_number(c, type, hint, g);
	}
}
