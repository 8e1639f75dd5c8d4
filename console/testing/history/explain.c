#include "console/testing/history/explain.h"

#include "console/testing/history/seen.h"

#include <stdlib.h>
#include <string.h>

#include <xxhash.h>

struct range {
	int64_t low, high;
};

/* The search tries taking from `taken` (the current choice) to `most` changes of one group. */
struct search_frame {
	int64_t taken, most;
};

struct explain_search {
	struct explain_change *groups;
	size_t groups_n;
	uint32_t places;
	int64_t *left;	      /* the remaining difference of each place */
	struct range *ranges; /* [group][2]: what later groups can change at its places */
	struct search_frame *frames;
	struct seen failed; /* states (group, left) that are known to have no solution */
	uint64_t *steps_left;
};

static int compare(const void *a, const void *b)
{
	const struct explain_change *x = a, *y = b;
	uint32_t xl = x->from < x->to ? x->from : x->to, yl = y->from < y->to ? y->from : y->to;
	uint32_t xh = x->from < x->to ? x->to : x->from, yh = y->from < y->to ? y->to : y->from;

	if (xl != yl)
		return xl < yl ? -1 : 1;
	if (xh != yh)
		return xh < yh ? -1 : 1;
	if (x->from != y->from)
		return x->from < y->from ? -1 : 1;
	/* Large amounts come first, because the rest is then easier to match. */
	return (x->amount < y->amount) - (x->amount > y->amount);
}

static size_t group(struct explain_change *changes, size_t n)
{
	size_t groups = 0;

	qsort(changes, n, sizeof *changes, compare);
	for (size_t i = 0; i < n; i++) {
		if (changes[i].amount == 0 || changes[i].from == changes[i].to)
			continue;
		if (groups && compare(&changes[groups - 1], &changes[i]) == 0)
			changes[groups - 1].number += changes[i].number;
		else
			changes[groups++] = changes[i];
	}
	return groups;
}

static void widen(struct range *r, int64_t amount)
{
	if (amount < 0)
		r->low += amount;
	else
		r->high += amount;
}

void explain_range(const struct explain_change *changes, size_t n, uint32_t place, int64_t *ret_low,
		   int64_t *ret_high)
{
	struct range r = {0, 0};

	for (size_t i = 0; i < n; i++) {
		int64_t all = changes[i].amount * (int64_t)changes[i].number;
		if (changes[i].from == changes[i].to)
			continue;
		if (changes[i].to == place)
			widen(&r, all);
		if (changes[i].from == place)
			widen(&r, -all);
	}
	*ret_low = r.low;
	*ret_high = r.high;
}

/* Works from the last group to the first. Returns false if the difference of some place cannot be
 * reached at all. */
static bool set_ranges(struct explain_search *s, struct range *of_place)
{
	for (size_t g = s->groups_n; g-- > 0;) {
		const struct explain_change *c = &s->groups[g];
		int64_t all = c->amount * (int64_t)c->number;
		s->ranges[2 * g] = of_place[c->to];
		widen(&of_place[c->to], all);
		if (c->from == EXPLAIN_NOWHERE)
			continue;
		s->ranges[2 * g + 1] = of_place[c->from];
		widen(&of_place[c->from], -all);
	}
	for (uint32_t i = 0; i < s->places; i++) {
		if (s->left[i] < of_place[i].low || s->left[i] > of_place[i].high)
			return false;
	}
	return true;
}

static int64_t floor_div(int64_t a, int64_t b)
{
	return a / b - (a % b != 0 && (a < 0) != (b < 0));
}

/* Limits how many changes of the group can be chosen, so that the later groups can still make up
 * the remaining difference `left` of the place. */
static void narrow(int64_t left, struct range behind, int64_t amount, struct search_frame *f)
{
	/* left - k * amount must be within `behind`. */
	int64_t low = left - behind.high, high = left - behind.low;
	int64_t size = amount > 0 ? amount : -amount;

	/* A change by 0 can be chosen any number of times. */
	if (size == 0)
		return;
	int64_t least = amount > 0 ? -floor_div(-low, size) : -floor_div(high, size);
	int64_t most = amount > 0 ? floor_div(high, size) : floor_div(-low, size);

	if (least > f->taken)
		f->taken = least;
	if (most < f->most)
		f->most = most;
}

static struct seen_hash state_hash(const struct explain_search *s, size_t g)
{
	XXH128_hash_t hash = XXH3_128bits_withSeed(s->left, s->places * sizeof *s->left, g + 1);

	return (struct seen_hash){hash.low64, hash.high64};
}

static void take(struct explain_search *s, size_t g, int64_t number)
{
	const struct explain_change *c = &s->groups[g];

	s->left[c->to] -= number * c->amount;
	if (c->from != EXPLAIN_NOWHERE)
		s->left[c->from] += number * c->amount;
}

/* Sets up the choices for group g in the current state. Returns false if there are none. */
static bool enter(struct explain_search *s, size_t g)
{
	const struct explain_change *c = &s->groups[g];
	struct search_frame *f = &s->frames[g];

	*f = (struct search_frame){0, c->number};
	narrow(s->left[c->to], s->ranges[2 * g], c->amount, f);
	if (c->from != EXPLAIN_NOWHERE)
		narrow(s->left[c->from], s->ranges[2 * g + 1], -c->amount, f);
	return f->taken <= f->most && !seen_has(&s->failed, state_hash(s, g));
}

/* After the last group every difference is exactly 0, because no later group could change it. */
static enum explained search(struct explain_search *s)
{
	size_t g = 0;

	if (s->groups_n == 0)
		return EXPLAINED;
	if (!enter(s, 0))
		return EXPLAINED_NOT;
	take(s, 0, s->frames[0].taken);
	for (;;) {
		if (*s->steps_left == 0)
			return EXPLAINED_BOUND;
		--*s->steps_left;
		if (g + 1 == s->groups_n)
			return EXPLAINED;
		if (enter(s, g + 1)) {
			g++;
			take(s, g, s->frames[g].taken);
			continue;
		}
		while (s->frames[g].taken == s->frames[g].most) {
			take(s, g, -s->frames[g].taken);
			/* If there is no space for the state, it may be searched again. */
			seen_add(&s->failed, state_hash(s, g));
			if (g-- == 0)
				return EXPLAINED_NOT;
		}
		s->frames[g].taken++;
		take(s, g, 1);
	}
}

int explain(struct explain_change *changes, size_t n, const int64_t *difference, uint32_t places,
	    uint64_t *steps_left, uint64_t memory_bytes, enum explained *ret_explained,
	    struct err *e)
{
	struct explain_search s = {.groups = changes, .places = places, .steps_left = steps_left};
	struct range *of_place = calloc(places, sizeof *of_place);
	int rc = 0;

	s.groups_n = group(changes, n);
	s.left = calloc(places, sizeof *s.left);
	s.ranges = calloc(2 * s.groups_n + 1, sizeof *s.ranges);
	s.frames = calloc(s.groups_n + 1, sizeof *s.frames);
	if (!of_place || !s.left || !s.ranges || !s.frames || !seen_init(&s.failed, memory_bytes)) {
		rc = err_set(e, ERR_NOMEM, "no memory to explain a read");
	} else {
		memcpy(s.left, difference, places * sizeof *s.left);
		*ret_explained = set_ranges(&s, of_place) ? search(&s) : EXPLAINED_NOT;
	}
	free(of_place);
	free(s.left);
	free(s.ranges);
	free(s.frames);
	seen_done(&s.failed);
	return rc;
}
