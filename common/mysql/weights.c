#include "common/mysql/weights.h"

#include "common/mysql/weights_prefix.h"
#include "common/utf8.h"

#include <string.h>
#include <strings.h>

#define DIRECT 256 /* so many code points have a range each */
#define CODE_POINTS 0x110000u
#define LEVELS_MAX 3
#define PREFIX_BYTES_MAX 64 /* more would hardly narrow a search */
#define JOINED_MAX 4	    /* characters that count as one */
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

/* Characters with other weights than the ranges give. The longest match counts. */
struct exception {
	uint32_t characters[JOINED_MAX]; /* unused ones are 0 */
	uint16_t n, expansion, last;	 /* as in a range, but of `more_expansions` */
};

struct weight_level {
	const struct range *ranges; /* NULL: the weight is the code point */
	size_t n;
	const uint16_t *expansions;
	const struct exception *exceptions; /* sorted */
	size_t exceptions_n;
	uint64_t excepted[2]; /* a bit for each character of ASCII with which one begins */
};

struct rule {
	const char *clauses[2];
	unsigned levels_n;
	struct weight_level levels[LEVELS_MAX];
	bool splits_case;
};

#define COUNT(table) (sizeof table / sizeof table[0])
#define BASE(table) .ranges = table, COUNT(table), expansions
#define OWN(table) .ranges = table, COUNT(table), more_expansions
#define EXCEPT(table, low, high)           \
	.exceptions = table, COUNT(table), \
	{                                  \
		low, high                  \
	}
#define NAMES(name)                                           \
	{                                                     \
		CLAUSE "my2_" name, CLAUSE "my2_" name "_pad" \
	}

#include "common/mysql/weights_tailored.inc"

static const struct rule rules[WEIGHTS_PAD] = {
	[WEIGHTS_CODE_POINTS] = {NAMES("bin"), 1, .levels = {{0}}},
	[WEIGHTS_GENERAL] = {NAMES("general"), 1, .levels = {{BASE(general)}}},
	[WEIGHTS_SWEDISH] = {NAMES("swedish"), 1, .levels = {{BASE(swedish)}}},
	[WEIGHTS_400] = {NAMES("400"), 1, .levels = {{BASE(uca400)}}},
	[WEIGHTS_520] = {NAMES("520"), 1, .levels = {{BASE(uca520)}}},
	[WEIGHTS_900] = {NAMES("900"), 1, .levels = {{BASE(uca900)}}},
	[WEIGHTS_900_AS_CI] = {NAMES("900_as_ci"), 2,
			       .levels = {{BASE(uca900)}, {BASE(uca900_accents)}}},
	[WEIGHTS_900_AS_CS] = {NAMES("900_as_cs"), 3,
			       .levels = {{BASE(uca900)},
					  {BASE(uca900_accents)},
					  {BASE(uca900_case)}}},
};

static const struct rule *rule_of(enum weights w)
{
	if (w < WEIGHTS_TAILORED)
		return &rules[w % WEIGHTS_PAD];
	size_t i = (size_t)(w / WEIGHTS_TAILORED - 1) * WEIGHTS_PAD + w % WEIGHTS_PAD;
	return i < COUNT(tailored) ? &tailored[i] : &rules[WEIGHTS_NONE];
}

enum weights weights_tailored(const char *name)
{
	for (unsigned i = 0; i < COUNT(tailored); i++)
		if (strcmp(tailored[i].clauses[0] + strlen(CLAUSE "my2_"), name) == 0)
			return (i / WEIGHTS_PAD + 1) * WEIGHTS_TAILORED + i % WEIGHTS_PAD;
	return WEIGHTS_NONE;
}

bool weights_splits_case(enum weights w)
{
	return rule_of(w)->splits_case;
}

const char *weights_clause(enum weights w)
{
	return rule_of(w)->clauses[(w & WEIGHTS_PAD) != 0];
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
	const struct weight_level *level;
	struct slice text;
	const uint16_t *expansion;
	uint32_t last;
	unsigned left; /* weights of the current character */
};

static bool may_be_excepted(const struct weight_level *l, uint32_t c)
{
	return l->exceptions && (c >= 0x80 || l->excepted[c / 64] >> c % 64 & 1);
}

/* Takes the exception's remaining characters from the text. false: the text does not match. */
static bool take_rest(const struct exception *x, struct slice *text)
{
	for (unsigned i = 1; i < JOINED_MAX && x->characters[i]; i++) {
		uint32_t c = 0;
		size_t n = text->n ? utf8_next(*text, &c) : 0;
		if (!n || c != x->characters[i])
			return false;
		*text = slice_from(*text, n);
	}
	return true;
}

static bool load_exception(struct scanner *s, uint32_t c)
{
	const struct exception *all = s->level->exceptions;
	size_t last = 0;

	for (size_t n = s->level->exceptions_n; n > 1; n -= n / 2)
		if (all[last + n / 2].characters[0] <= c)
			last += n / 2;
	for (size_t i = last + 1; i-- > 0 && all[i].characters[0] == c;) {
		struct slice rest = s->text;
		if (!take_rest(&all[i], &rest))
			continue;
		*s = (struct scanner){s->level, rest, more_expansions + all[i].expansion,
				      FIRST + (uint32_t)all[i].last, all[i].n};
		return true;
	}
	return false;
}

/* `s->text` is what follows the character. */
static void load(struct scanner *s, uint32_t c)
{
	const struct range *r = s->level->ranges;

	if (may_be_excepted(s->level, c) && load_exception(s, c))
		return;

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
	s->expansion = s->level->expansions + r->expansion;
	s->last = FIRST + r->last + r->step * (c - r->first);
}

static uint32_t next(struct scanner *s)
{
	while (!s->left) {
		if (!s->text.n)
			return END;
		uint32_t c = *s->text.p;
		size_t n = c < 0x80 ? 1 : utf8_next(s->text, &c);
		c = n ? c : CODE_POINTS + *s->text.p;
		s->text = slice_from(s->text, n + !n);
		load(s, c);
	}

	return --s->left ? FIRST + (uint32_t)*s->expansion++ : s->last;
}

/* What follows the end of a string. */
static uint32_t padding(enum weights w, const struct weight_level *level)
{
	struct scanner space = {.level = level, .last = END};

	if (w & WEIGHTS_PAD)
		load(&space, ' ');
	return space.last;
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

/* Compares two ASCII characters by their single first-level weights. 0: this does not decide. */
static int compare_ascii(const struct rule *rule, uint32_t a, uint32_t b)
{
	const struct range *r = rule->levels[0].ranges;

	if ((a | b) >= 0x80 || !r || r[a].n != 1 || r[b].n != 1 ||
	    may_be_excepted(rule->levels, a) || may_be_excepted(rule->levels, b))
		return 0;
	return (r[a].last > r[b].last) - (r[a].last < r[b].last);
}

int weights_compare(enum weights w, struct slice a, struct slice b)
{
	const struct rule *rule = rule_of(w);
	int order = 0;

	for (; a.n && b.n && *a.p == *b.p && *a.p < 0x80 && !may_be_excepted(rule->levels, *a.p);
	     a.n--, b.n--) {
		a.p++;
		b.p++;
	}
	if (a.n && b.n)
		order = compare_ascii(rule, *a.p, *b.p);
	if (!order && slice_eq(a, b))
		return 0;
	for (const struct weight_level *l = rule->levels;
	     !order && l < rule->levels + rule->levels_n; l++)
		order = compare((struct scanner){.level = l, .text = a},
				(struct scanner){.level = l, .text = b}, padding(w, l));
	return order;
}

bool weights_match(enum weights w, uint32_t a, uint32_t b)
{
	const struct rule *rule = rule_of(w);

	if (compare_ascii(rule, a, b))
		return false;
	if (rule->levels[0].ranges == uca400 && (a > 0xffff || b > 0xffff))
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

struct slice weights_stable_prefix(enum weights w, struct slice prefix)
{
	const struct weight_level *l = rule_of(w)->levels;
	uint32_t c, after;
	size_t at = 0;

	for (size_t n;
	     at < prefix.n && at < PREFIX_BYTES_MAX && (n = utf8_next(slice_from(prefix, at), &c));
	     at += n) {
		bool ends = at + n == prefix.n || !utf8_next(slice_from(prefix, at + n), &after);
		bool begins = false;
		uint32_t tested = 0;
		for (size_t i = 0; i < l->exceptions_n; i++) {
			const uint32_t *joined = l->exceptions[i].characters;
			if (joined[1] && joined[0] != tested)
				begins = weights_match(w, c, tested = joined[0]);
			if (joined[1] && begins && (ends || weights_match(w, after, joined[1])))
				return slice_of(prefix.p, at);
		}
	}
	return slice_of(prefix.p, at);
}

/* `side` orders a space by what follows it: 0 something lower, 1 the end, 2 something higher. */
static void put_weight(struct buf *key, uint32_t weight, uint32_t side)
{
	uint32_t v = weight << 2 | side;

	buf_append(key, (uint8_t[]){(uint8_t)(v >> 16), (uint8_t)(v >> 8), (uint8_t)v}, 3);
}

void weights_key(enum weights w, struct slice text, struct buf *key)
{
	const struct rule *rule = rule_of(w);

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
	struct scanner s = {.level = rule_of(w)->levels, .text = text};
	uint64_t prefix = 0;

	for (int shift = 48; shift >= 0; shift -= 16) {
		uint64_t weight = next(&s);
		/* Clamped weights compare as equal, so later weights must not affect the order. */
		if (weight >= UINT16_MAX)
			return prefix | (uint64_t)UINT16_MAX << shift;
		prefix |= (weight == END ? padding(w, s.level) : weight) << shift;
	}
	return prefix;
}

bool weights_begin_with(enum weights w, struct slice text, struct slice prefix)
{
	const struct rule *rule = rule_of(w);

	for (const struct weight_level *l = rule->levels; l < rule->levels + rule->levels_n; l++) {
		struct scanner a = {.level = l, .text = text}, b = {.level = l, .text = prefix};
		for (uint32_t weight; (weight = next(&b)) != END;)
			if (next(&a) != weight)
				return false;
	}
	return true;
}

struct weights_digest weights_digest(enum weights w, struct slice text)
{
	const struct rule *rule = rule_of(w);
	struct weights_digest d = {.complete = true};

	for (unsigned i = 0; i < rule->levels_n; i++) {
		struct scanner s = {.level = &rule->levels[i], .text = text};
		for (uint32_t weight; (weight = next(&s)) != END;) {
			bool fits = i == 0 && d.n < WEIGHTS_DIGEST_START;
			if (fits)
				d.start[d.n++] =
					weight < UINT16_MAX ? (uint16_t)weight : UINT16_MAX;
			d.complete &= fits && weight < UINT16_MAX;
			d.hash = (d.hash ^ d.hash >> 32 ^ weight) * 0x9e3779b97f4a7c15u;
		}
	}
	return d;
}
