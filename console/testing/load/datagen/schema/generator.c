/* Generators as a schema names them, checked against the type of their column. */
#include "console/testing/load/datagen/schema_reading.h"

#include "console/testing/load/datagen/calendar.h"
#include "console/testing/load/datagen/mix.h"
#include "console/testing/load/datagen/number.h"

#include <stdio.h>
#include <string.h>

#define STEPS_WANTED 999999 /* that a range of reals should have at least */

/* A generator while it is read. */
struct making {
	const struct schema_reading *r;
	const struct data_column *column;
	const struct data_tree *node;
	const char *word;
	struct generator *g;
};

#define BIT(kind) (UINT32_C(1) << DATA_##kind)
#define WHOLE (BIT(TINY_INT) | BIT(SMALL_INT) | BIT(INT) | BIT(BIG_INT))
#define BROKEN (BIT(FLOAT) | BIT(DOUBLE) | BIT(DECIMAL))
#define TEXTS (BIT(TEXT) | BIT(CHAR) | BIT(VAR_CHAR) | BIT(ENUM) | BIT(THING))
#define TIMES                                                                               \
	(BIT(DATE) | BIT(TIME) | BIT(DATE_TIME) | BIT(DATE_TIME_NANO) | BIT(TIMESTAMP_TZ) | \
	 BIT(TIME_TZ))
#define ALL UINT32_MAX

static int missing(const struct making *m, const char *key)
{
	return schema_refuse(m->r, m->node, "%s needs '%s'", m->word, key);
}

/* Reads `key` as a multiple of 10^-scale. *ret_cut as number_read has it. */
static int number_of(const struct making *m, const char *key, uint32_t scale, int64_t *ret_number,
		     int *ret_cut)
{
	const struct data_tree *t = tree_get(m->node, key);

	if (!t)
		return missing(m, key);
	if (t->kind != TREE_TEXT || !number_read(slice_str(t->text), scale, ret_number, ret_cut))
		return schema_refuse(m->r, t, "'%s' must be a number of at most 18 digits", key);
	return 0;
}

static int set_range(const struct making *m, int64_t first, int64_t end, uint64_t step)
{
	if (first > end)
		return schema_refuse(m->r, m->node, "%s is empty: its start is after its end",
				     m->word);
	m->g->kind = GENERATOR_RANGE;
	m->g->first = first;
	m->g->step = step;
	m->g->last = ((uint64_t)end - (uint64_t)first) / step;
	return 0;
}

static int check_bounds(const struct making *m, int64_t first, int64_t end)
{
	const struct data_type *type = &m->column->type;
	int64_t least, most;

	schema_bounds(type, &least, &most);
	if (first >= least && end <= most)
		return 0;
	if (type->kind == DATA_DECIMAL)
		return schema_refuse(
			m->r, m->node,
			"%s exceeds the range of decimal(%u,%u): %u digits before the point",
			m->word, type->precision, type->scale, type->precision - type->scale);
	return schema_refuse(m->r, m->node, "%s exceeds the range of %s: %lld to %lld", m->word,
			     data_kind_name(type->kind), (long long)least, (long long)most);
}

static int read_int_range(const struct making *m)
{
	const struct data_type *type = &m->column->type;
	uint32_t scale = type->kind == DATA_DECIMAL ? type->scale : 0;
	int64_t first, end;
	int cut_first = 0, cut_end = 0;
	int rc = number_of(m, "min", 0, &first, &cut_first);

	if (!rc)
		rc = number_of(m, "max", 0, &end, &cut_end);
	if (!rc && (cut_first || cut_end))
		return schema_refuse(m->r, m->node, "int_range takes integers%s",
				     BROKEN >> type->kind & 1 ? "; use float_range" : "");
	if (!rc && scale)
		rc = number_of(m, "min", scale, &first, NULL);
	if (!rc && scale)
		rc = number_of(m, "max", scale, &end, NULL);
	if (!rc)
		rc = check_bounds(m, first, end);
	return rc ? rc : set_range(m, first, end, number_powers[scale]);
}

/* Reads `min` and `max` as multiples of 10^-scale, rounding both towards the inside of the
 * range. */
static int read_ends(const struct making *m, uint32_t scale, int64_t *ret_first, int64_t *ret_end)
{
	int cut;
	int rc = number_of(m, "min", scale, ret_first, &cut);

	if (rc)
		return rc;
	*ret_first += cut > 0;
	rc = number_of(m, "max", scale, ret_end, &cut);
	*ret_end -= !rc && cut < 0;
	return rc;
}

static bool fits_digits(int64_t first, int64_t end, int64_t limit)
{
	return first > -limit && first < limit && end > -limit && end < limit;
}

/* Reals get the fewest decimal places that still give the range many values, so that every database
 * returns them unchanged. */
static int read_real_range(const struct making *m)
{
	const struct data_type *type = &m->column->type;
	int64_t first, end, limit = type->kind == DATA_FLOAT ? 100000 : 100000000000000;
	uint32_t scale = 0;
	int rc;

	if (type->kind == DATA_DECIMAL) {
		rc = read_ends(m, type->scale, &first, &end);
		if (!rc)
			rc = check_bounds(m, first, end);
		return rc ? rc : set_range(m, first, end, 1);
	}
	rc = read_ends(m, 0, &first, &end);
	while (!rc && scale < NUMBER_SCALE_MAX && fits_digits(first, end, limit) &&
	       (end < first || (uint64_t)end - (uint64_t)first < STEPS_WANTED))
		rc = read_ends(m, ++scale, &first, &end);
	m->g->scale = (int)scale;
	return rc ? rc : set_range(m, first, end, 1);
}

static int read_sequential(const struct making *m)
{
	int64_t start = 0;
	int cut = 0;
	int rc = tree_get(m->node, "start") ? number_of(m, "start", 0, &start, &cut) : 0;

	if (!rc && cut)
		return schema_refuse(m->r, m->node, "'start' must be an integer");
	if (!rc)
		rc = check_bounds(m, start, start);
	m->g->kind = GENERATOR_SEQUENCE;
	m->g->first = start;
	m->g->step = 1;
	return rc;
}

/* Checks that a pattern produces only values of the enum. A sample suffices: a pattern with many
 * possible results soon produces one that is not in the enum. */
static int check_enum(const struct making *m, const struct pattern *p)
{
	enum { TRIED = 1000 };
	const struct data_type *type = &m->column->type;
	char *text = pool_take(m->r->pool, pattern_most(p, UINT64_MAX) + PATTERN_SLACK);

	if (!text)
		return schema_no_memory(m->r);
	for (uint64_t i = 0; i < TRIED; i++) {
		struct pattern_draw d = {i, i, i * MIX_STEP, i * MIX_STEP};
		*pattern_put(p, text, &d) = 0;
		uint32_t k = 0;
		while (k < type->values_n && strcmp(type->values[k], text) != 0)
			k++;
		if (k == type->values_n)
			return schema_refuse(m->r, m->node,
					     "the pattern produces '%.40s', which is not in the "
					     "enum; use one_of, or no generator",
					     text);
	}
	return 0;
}

static int read_pattern(const struct making *m)
{
	const struct data_tree *t = tree_get(m->node, "pattern");
	const char *text;
	struct err e = {0};

	if (!t)
		return missing(m, "pattern");
	int rc = schema_text(m->r, t, "a pattern", &text);
	if (rc)
		return rc;
	m->g->kind = GENERATOR_PATTERN;
	rc = pattern_parse(&m->g->pattern, m->r->pool, text, &e);
	if (rc)
		return rc == ERR_NOMEM ? schema_no_memory(m->r)
				       : schema_refuse(m->r, t, "%s", e.text);
	return m->column->type.kind == DATA_ENUM ? check_enum(m, m->g->pattern) : 0;
}

static int time_of(const struct making *m, const char *key, bool *ret_of_day, int64_t *ret_us)
{
	enum data_kind kind = m->column->type.kind;
	const struct data_tree *t = tree_get(m->node, key);

	if (!t)
		return missing(m, key);
	*ret_of_day = false;
	if (t->kind == TREE_TEXT && calendar_read(slice_str(t->text), ret_us))
		return 0;
	*ret_of_day = true;
	if (t->kind == TREE_TEXT && (kind == DATA_TIME || kind == DATA_TIME_TZ) &&
	    calendar_read_time(slice_str(t->text), ret_us))
		return 0;
	return schema_refuse(m->r, t, "'%s' must be like 2024-01-31 or 2024-01-31T10:00:00Z", key);
}

static int read_time_range(const struct making *m)
{
	enum data_kind kind = m->column->type.kind;
	bool of_day, end_of_day;
	int64_t start, end;
	int rc = time_of(m, "start", &of_day, &start);

	if (!rc)
		rc = time_of(m, "end", &end_of_day, &end);
	if (!rc && of_day != end_of_day)
		return schema_refuse(m->r, m->node, "'start' and 'end' must have the same format");
	if (rc)
		return rc;
	if (kind == DATA_DATE) {
		start -= (start % DAY_US + DAY_US) % DAY_US;
		return set_range(m, start, end, DAY_US);
	}
	if (start <= end && !of_day && (kind == DATA_TIME || kind == DATA_TIME_TZ)) {
		/* For a TIME column, only the time of day of `start` and `end` counts. */
		bool whole = end - start >= DAY_US;
		start = (start % DAY_US + DAY_US) % DAY_US;
		end = (end % DAY_US + DAY_US) % DAY_US;
		if (whole || end < start)
			start = 0, end = DAY_US - 1;
	}
	/* MongoDB keeps milliseconds. */
	return set_range(m, start, end, end - start < 1000 ? 1 : 1000);
}

static int read_clock(const struct making *m)
{
	m->g->kind = GENERATOR_CLOCK;
	return 0;
}

static int read_uuid(const struct making *m)
{
	m->g->kind = GENERATOR_UUID;
	return 0;
}

static int read_null(const struct making *m)
{
	if (!m->column->nullable)
		return schema_refuse(m->r, m->node, "the column is not nullable");
	m->g->kind = GENERATOR_NULL;
	return 0;
}

static int read_chance(const struct making *m)
{
	const struct data_tree *t = tree_get(m->node, "true_weight");
	double weight;

	if (!t)
		return missing(m, "true_weight");
	int rc = schema_real(m->r, t, "'true_weight'", 1, &weight);
	m->g->kind = GENERATOR_CHANCE;
	m->g->share = rc ? 0 : (uint64_t)(weight * 0x1p53);
	return rc;
}

static int read_list(const struct making *m, const char *key, const struct data_type *type)
{
	const struct data_tree *t = tree_get(m->node, key);

	if (!t)
		return missing(m, key);
	if (t->kind != TREE_LIST || t->n == 0)
		return schema_refuse(m->r, t, "'%s' must be a list of values: [a, b]", key);
	if (t->n > GENERATOR_LENGTH_MAX)
		return schema_refuse(m->r, t, "'%s' has more than %d values", key,
				     GENERATOR_LENGTH_MAX);
	m->g->values = pool_take(m->r->pool, t->n * sizeof *m->g->values);
	if (!m->g->values)
		return schema_no_memory(m->r);
	for (uint32_t i = 0; i < t->n; i++) {
		int rc = schema_read_value(m->r, t->items[i], type, m->column->nullable,
					   &m->g->values[i]);
		if (rc)
			return rc;
	}
	m->g->values_n = t->n;
	return 0;
}

static int read_one_of(const struct making *m)
{
	m->g->kind = GENERATOR_CHOICE;
	return read_list(m, "values", &m->column->type);
}

static int read_static(const struct making *m)
{
	const struct data_tree *t = tree_get(m->node, "value");

	if (!t)
		return missing(m, "value");
	m->g->kind = GENERATOR_CHOICE;
	m->g->values_n = 1;
	m->g->values = pool_take(m->r->pool, sizeof *m->g->values);
	if (!m->g->values)
		return schema_no_memory(m->r);
	return schema_read_value(m->r, t, &m->column->type, m->column->nullable, m->g->values);
}

static int read_sample(const struct making *m)
{
	const struct data_type *type = &m->column->type;
	struct data_type member = {
		.kind = DATA_ENUM, .values = type->values, .values_n = type->values_n};
	const struct data_tree *min = tree_get(m->node, "min_length");
	const struct data_tree *max = tree_get(m->node, "max_length");
	uint64_t least = 0, most = 0;
	int rc = read_list(m, "pool", type->kind == DATA_SET ? &member : type->element);

	if (!rc && !max)
		rc = missing(m, "max_length");
	if (!rc)
		rc = schema_count(m->r, max, "'max_length'", 0,
				  type->kind == DATA_SET ? m->g->values_n : GENERATOR_LENGTH_MAX,
				  &most);
	if (!rc && min)
		rc = schema_count(m->r, min, "'min_length'", 0, most, &least);
	m->g->kind = GENERATOR_SAMPLE;
	m->g->least = (uint32_t)least;
	m->g->most = (uint32_t)most;
	return rc;
}

static int read_duration(const struct making *m)
{
	int64_t least, most;
	int cut_least = 0, cut_most = 0;
	int rc = number_of(m, "min_secs", 0, &least, &cut_least);

	if (!rc)
		rc = number_of(m, "max_secs", 0, &most, &cut_most);
	if (!rc && (cut_least || cut_most || least < 0))
		return schema_refuse(m->r, m->node,
				     "a duration must be a non-negative whole number of seconds");
	return rc ? rc : set_range(m, least, most, 1);
}

static const struct {
	const char *word;
	uint32_t fits; /* bits by data_kind */
	const char *const keys[6];
	int (*read)(const struct making *m);
} words[] = {
	{"uuid_v4", BIT(UUID), {"type"}, read_uuid},
	{"sequential", WHOLE, {"type", "start"}, read_sequential},
	{"int_range", WHOLE | BROKEN, {"type", "min", "max", "skew"}, read_int_range},
	{"float_range", BROKEN, {"type", "min", "max", "skew"}, read_real_range},
	{"decimal_range", BROKEN, {"type", "min", "max", "skew"}, read_real_range},
	{"pattern", TEXTS, {"type", "pattern"}, read_pattern},
	{"timestamp_range", TIMES, {"type", "start", "end", "skew"}, read_time_range},
	{"timestamp_now", TIMES, {"type"}, read_clock},
	{"weighted_bool", BIT(BOOL), {"type", "true_weight"}, read_chance},
	{"one_of", ALL, {"type", "values", "skew"}, read_one_of},
	{"sample_array",
	 BIT(ARRAY) | BIT(SET),
	 {"type", "pool", "min_length", "max_length"},
	 read_sample},
	{"static", ALL, {"type", "value"}, read_static},
	{"duration_range", BIT(DURATION), {"type", "min_secs", "max_secs"}, read_duration},
	{"null", ALL, {"type"}, read_null},
};
#define WORDS_N (sizeof words / sizeof words[0])

static int refuse_word(const struct schema_reading *r, const struct data_tree *at, const char *word)
{
	const char *names[WORDS_N + 1];
	size_t i;

	for (i = 0; i < WORDS_N; i++)
		names[i] = words[i].word;
	names[i] = NULL;
	const char *near = tree_nearest(word, names);
	if (type_word_find(word, strlen(word)))
		return schema_refuse(r, at,
				     "'%s' is a type, not a generator; use it as the column's type "
				     "and omit the generator",
				     word);
	return schema_refuse(r, at,
			     near ? "unknown generator '%.40s'; perhaps %s"
				  : "unknown generator '%.40s'; use one such as int_range, one_of "
				    "or pattern, or omit it",
			     word, near);
}

/* Rejects a generator that does not fit the column's type, and lists those that do. */
static int refuse_type(const struct making *m)
{
	enum data_kind kind = m->column->type.kind;
	char fitting[200] = "";
	size_t n = 0;

	for (size_t i = 0; i < WORDS_N; i++) {
		if (words[i].fits != ALL && words[i].fits >> kind & 1)
			n += (size_t)snprintf(fitting + n, sizeof fitting - n, "%s, ",
					      words[i].word);
	}
	return schema_refuse(m->r, m->node,
			     "%s cannot produce %s, the type of '%s'; use %sone_of or static, or "
			     "omit the generator",
			     m->word, data_kind_name(kind), m->column->name, fitting);
}

int schema_read_named_generator(const struct schema_reading *r, const struct data_column *c,
				const struct data_tree *t, struct generator *g)
{
	struct making m = {r, c, t, NULL, g};
	const struct data_tree *word = t->kind == TREE_MAP ? tree_get(t, "type") : t;
	size_t i = 0;
	int rc;

	if (!word)
		return schema_refuse(r, t, "a generator needs a name: {type: uuid_v4}");
	/* An unquoted null is accepted here, as a generator's name. */
	if (word->kind != TREE_TEXT || !*word->text)
		return schema_refuse(r, word, "the type of a generator must be a word");
	m.word = word->text;
	while (i < WORDS_N && strcmp(words[i].word, m.word) != 0)
		i++;
	if (i == WORDS_N)
		return refuse_word(r, word, m.word);
	if (t->kind == TREE_MAP) {
		rc = schema_check_keys(r, t, words[i].keys, m.word);
		if (rc)
			return rc;
	}
	if (!(words[i].fits >> c->type.kind & 1))
		return refuse_type(&m);
	return words[i].read(&m);
}
