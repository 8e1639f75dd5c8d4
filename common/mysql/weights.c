#include "common/mysql/weights.h"

#include "common/mysql/weights_prefix.h"
#include "common/utf8.h"

#include <string.h>
#include <strings.h>

#define DIRECT 256 /* so many code points have a range each */
#define CODE_POINTS 0x110000u
#define LEVELS_MAX 3
#define CLAUSE " COLLATE "

/* What next() returns, in order. A character's weight is added to FIRST. */
enum { END, LOWEST, FIRST };

/* The code points up to the next range. Each has n weights: n - 1 of `expansions`, then `last`,
 * which grows by `step` from one to the next. */
struct range {
	uint32_t first : 24, step : 1, n : 7;
	uint16_t expansion, last;
};

#include "common/mysql/weights_table.inc"

struct level {
	const struct range *ranges; /* NULL: the weight is the code point */
	size_t n;
};

#define LEVEL(table)                                  \
	{                                             \
		table, sizeof table / sizeof table[0] \
	}
#define NAMES(name)                                           \
	{                                                     \
		CLAUSE "my2_" name, CLAUSE "my2_" name "_pad" \
	}

static const struct rule {
	const char *clauses[2];
	unsigned levels_n;
	struct level levels[LEVELS_MAX];
} rules[WEIGHTS_PAD] = {
	[WEIGHTS_CODE_POINTS] = {NAMES("bin"), 1, {{0}}},
	[WEIGHTS_GENERAL] = {NAMES("general"), 1, {LEVEL(general)}},
	[WEIGHTS_SWEDISH] = {NAMES("swedish"), 1, {LEVEL(swedish)}},
	[WEIGHTS_400] = {NAMES("400"), 1, {LEVEL(uca400)}},
	[WEIGHTS_520] = {NAMES("520"), 1, {LEVEL(uca520)}},
	[WEIGHTS_900] = {NAMES("900"), 1, {LEVEL(uca900)}},
	[WEIGHTS_900_AS_CI] = {NAMES("900_as_ci"), 2, {LEVEL(uca900), LEVEL(uca900_accents)}},
	[WEIGHTS_900_AS_CS] = {NAMES("900_as_cs"),
			       3,
			       {LEVEL(uca900), LEVEL(uca900_accents), LEVEL(uca900_case)}},
};

const char *weights_clause(enum weights w)
{
	return rules[w % WEIGHTS_PAD].clauses[w / WEIGHTS_PAD];
}

const char *weights_name(unsigned weights)
{
	const char *clause = weights < WEIGHTS_END ? weights_clause(weights) : NULL;

	return clause ? clause + strlen(CLAUSE) : NULL;
}

enum weights weights_named(const char *name)
{
	for (unsigned w = 0; w < WEIGHTS_END; w++)
		if (weights_name(w) && strcasecmp(weights_name(w), name) == 0)
			return w;
	return WEIGHTS_NONE;
}

/* Yields the weights of a string at one level. */
struct scanner {
	const struct level *level;
	struct slice text;
	const uint16_t *expansion;
	uint32_t last;
	unsigned left; /* weights of the current character */
};

static void load(struct scanner *s, uint32_t c)
{
	const struct range *r = s->level->ranges;

	if (!r || c >= CODE_POINTS) {
		s->left = 1;
		s->last = c == CODE_POINTS + 0xfe ? LOWEST : FIRST + c;
		return;
	}

	if (c < DIRECT)
		r += c;
	for (size_t n = c < DIRECT ? 1 : s->level->n; n > 1; n -= n / 2)
		if (r[n / 2].first <= c)
			r += n / 2;
	s->left = r->n;
	s->expansion = expansions + r->expansion;
	s->last = FIRST + r->last + r->step * (c - r->first);
}

static uint32_t next(struct scanner *s)
{
	while (!s->left) {
		if (!s->text.n)
			return END;
		uint32_t c = *s->text.p;
		size_t n = c < 0x80 ? 1 : utf8_next(s->text, &c);
		load(s, n ? c : CODE_POINTS + *s->text.p);
		n += !n;
		s->text = slice_from(s->text, n);
	}

	return --s->left ? FIRST + (uint32_t)*s->expansion++ : s->last;
}

/* What follows the end of a string. */
static uint32_t padding(enum weights w, const struct level *level)
{
	return w & WEIGHTS_PAD ? FIRST + (level->ranges ? level->ranges[' '].last : (uint32_t)' ')
			       : END;
}

static int compare(struct scanner a, struct scanner b, uint32_t pad)
{
	for (;;) {
		uint32_t x = next(&a), y = next(&b);
		if (x == END && y == END)
			return 0;
		x = x == END ? pad : x;
		y = y == END ? pad : y;
		if (x != y)
			return x < y ? -1 : 1;
	}
}

/* Do two characters of ASCII have one weight each at the first level, and different ones? */
static int compare_ascii(const struct rule *rule, uint32_t a, uint32_t b)
{
	const struct range *r = rule->levels[0].ranges;

	if ((a | b) >= 0x80 || !r || r[a].n != 1 || r[b].n != 1)
		return 0;
	return (r[a].last > r[b].last) - (r[a].last < r[b].last);
}

int weights_compare(enum weights w, struct slice a, struct slice b)
{
	const struct rule *rule = &rules[w % WEIGHTS_PAD];
	int order = 0;

	for (; a.n && b.n && *a.p == *b.p && *a.p < 0x80; a.n--, b.n--) {
		a.p++;
		b.p++;
	}
	if (a.n && b.n)
		order = compare_ascii(rule, *a.p, *b.p);
	if (!a.n && !b.n)
		return 0;
	for (const struct level *l = rule->levels; !order && l < rule->levels + rule->levels_n; l++)
		order = compare((struct scanner){.level = l, .text = a},
				(struct scanner){.level = l, .text = b}, padding(w, l));
	return order;
}

bool weights_match(enum weights w, uint32_t a, uint32_t b)
{
	const struct rule *rule = &rules[w % WEIGHTS_PAD];

	if (compare_ascii(rule, a, b))
		return false;
	if (w % WEIGHTS_PAD == WEIGHTS_400 && (a > 0xffff || b > 0xffff))
		return a == b; /* although they sort as equal */
	for (unsigned i = 0; a != b && i < rule->levels_n; i++) {
		struct scanner x = {.level = &rule->levels[i]}, y = x;
		load(&x, a);
		load(&y, b);
		if (compare(x, y, END))
			return false;
	}

	return true;
}

/* `side` orders a space by what follows it: 0 something lower, 1 the end, 2 something higher. */
static void put_weight(struct buf *key, uint32_t weight, uint32_t side)
{
	uint32_t v = weight << 2 | side;

	buf_append(key, (uint8_t[]){(uint8_t)(v >> 16), (uint8_t)(v >> 8), (uint8_t)v}, 3);
}

void weights_key(enum weights w, struct slice text, struct buf *key)
{
	const struct rule *rule = &rules[w % WEIGHTS_PAD];

	for (unsigned i = 0; i < rule->levels_n; i++) {
		struct scanner s = {.level = &rule->levels[i], .text = text};
		uint32_t pad = padding(w, s.level), weight;
		for (size_t spaces = 0; (weight = next(&s)) != END;) {
			if (weight == pad) {
				spaces++;
				continue;
			}
			for (; spaces; spaces--)
				put_weight(key, pad, weight < pad ? 0 : 2);
			put_weight(key, weight, 0);
		}

		put_weight(key, pad, 1);
	}
}

uint64_t weights_prefix(enum weights w, struct slice text)
{
	struct scanner s = {.level = rules[w % WEIGHTS_PAD].levels, .text = text};
	uint64_t prefix = 0;

	for (int shift = 48; shift >= 0; shift -= 16) {
		uint64_t weight = next(&s);
		/* Large weights look alike here, so the ones after them must not decide. */
		if (weight >= UINT16_MAX)
			return prefix | (uint64_t)UINT16_MAX << shift;
		prefix |= (weight == END ? padding(w, s.level) : weight) << shift;
	}
	return prefix;
}
