#include "console/testing/history/lists.h"

#include "console/testing/history/isolation.h"

#include <stdlib.h>
#include <string.h>

static uint32_t slot_of(const struct lists *l, uint32_t key, uint32_t value)
{
	uint64_t h = ((uint64_t)key << 32 | value) * UINT64_C(0x9e3779b97f4a7c15);
	uint32_t at = (uint32_t)(h >> 32) & l->slots_mask;

	while (l->slots[at] && (l->appends[l->slots[at] - 1].key != key ||
				l->appends[l->slots[at] - 1].value != value))
		at = (at + 1) & l->slots_mask;
	return at;
}

struct list_append *lists_find(const struct lists *l, uint32_t key, uint32_t value)
{
	uint32_t slot = l->slots[slot_of(l, key, value)];

	return slot ? &l->appends[slot - 1] : NULL;
}

/* Marks the transaction's earlier appends to the key as not its last. */
static void not_last(struct lists *l, const struct list_append *a)
{
	for (uint32_t i = l->appends_n; i-- > 0 && l->appends[i].op == a->op;) {
		if (l->appends[i].key == a->key)
			l->appends[i].last = false;
	}
}

static int take_appends(struct lists *l, struct err *e)
{
	const struct history *h = l->c->h;

	for (uint32_t op = 0; op < h->operations_n; op++) {
		const struct operation *o = &h->operations[op];
		l->committed[op] = o->outcome == HISTORY_OK;
		for (uint32_t step = 0; step < o->count; step++) {
			const struct micro *m = &h->micros[o->first + step];
			if (!m->append)
				continue;
			struct list_append a = {.key = m->key,
						.value = m->value,
						.op = op,
						.step = step,
						.last = true};
			uint32_t at = slot_of(l, m->key, m->value);
			if (l->slots[at])
				return err_set(e, ERR_INVALID,
					       "line %u appends %s to %s again; each value may be "
					       "appended to a key only once, or its reads cannot "
					       "be checked",
					       line_of(o->invoked),
					       checker_name(l->c, m->value).text,
					       checker_name(l->c, m->key).text);
			not_last(l, &a);
			l->appends[l->appends_n] = a;
			l->slots[at] = ++l->appends_n;
		}
	}
	return 0;
}

int lists_init(struct lists *l, struct checker *c, struct err *e)
{
	const struct history *h = c->h;
	size_t slots_n = 64;

	*l = (struct lists){.c = c};
	while (slots_n < h->micros_n * 2)
		slots_n *= 2;
	l->slots_mask = (uint32_t)(slots_n - 1);
	l->slots = calloc(slots_n, sizeof *l->slots);
	l->appends = calloc(h->micros_n + 1, sizeof *l->appends);
	l->longest = calloc(h->symbols.n, sizeof *l->longest);
	l->longest_op = calloc(h->symbols.n, sizeof *l->longest_op);
	l->committed = calloc((size_t)h->operations_n + 1, sizeof *l->committed);
	if (!l->slots || !l->appends || !l->longest || !l->longest_op || !l->committed)
		return err_set(e, ERR_NOMEM, "no memory to judge lists");
	return take_appends(l, e);
}

void lists_done(struct lists *l)
{
	free(l->slots);
	free(l->appends);
	free((void *)l->longest);
	free(l->longest_op);
	free(l->committed);
}

/* --- one read --- */

static bool wrong(struct lists *l, const char *anomaly, uint32_t reader, const struct micro *m,
		  uint32_t value, const char *why, const struct list_append *a)
{
	struct checker *c = l->c;
	const struct operation *o = &c->h->operations[reader];

	checker_violated(c, anomaly, "the transaction in lines %u-%u reads %s in %s, %s",
			 line_of(o->invoked), line_of(o->completed), checker_name(c, value).text,
			 checker_name(c, m->key).text, why);
	if (a && a->op != reader)
		checker_tell(c, &c->h->operations[a->op]);
	checker_tell(c, o);
	return false;
}

static bool check_elements(struct lists *l, uint32_t reader, const struct micro *m)
{
	const struct history *h = l->c->h;
	const uint32_t *elements = lists_elements(l, m);

	for (uint32_t i = 0; i < m->count; i++) {
		struct list_append *a = lists_find(l, m->key, elements[i]);
		if (!a)
			return wrong(l, "invented", reader, m, elements[i],
				     "which was never appended", NULL);
		if (h->operations[a->op].outcome == HISTORY_FAIL)
			return wrong(l, "G1a", reader, m, elements[i],
				     "whose transaction failed (aborted read)", a);
		a->observed = l->any_observed = true;
		l->committed[a->op] = true;
		if (i + 1 == m->count && !a->last && a->op != reader)
			return wrong(l, "G1b", reader, m, elements[i],
				     "as the last one, but its transaction appended more "
				     "(intermediate read)",
				     a);
	}
	return true;
}

/* Checks that no value occurs twice in a read. Every read is checked, although one with a duplicate
 * would either share it with the longest read or not be a prefix of that. */
static bool check_duplicates(struct lists *l, uint32_t reader, const struct micro *m,
			     uint32_t *seen, uint32_t round)
{
	const uint32_t *elements = lists_elements(l, m);

	for (uint32_t i = 0; i < m->count; i++) {
		const struct list_append *a = lists_find(l, m->key, elements[i]);
		size_t number = (size_t)(a - l->appends);
		if (seen[number] == round)
			return wrong(l, "duplicate elements", reader, m, elements[i], "twice", a);
		seen[number] = round;
	}
	return true;
}

/* Whether the read ends with what its own transaction has appended to the key before, after what
 * the transaction had read there earlier. */
static bool check_own(struct lists *l, uint32_t reader, uint32_t step)
{
	const struct operation *o = &l->c->h->operations[reader];
	const struct micro *steps = l->c->h->micros + o->first, *m = &steps[step];
	const uint32_t *elements = lists_elements(l, m);
	uint32_t end = m->count;

	for (uint32_t i = step; i-- > 0;) {
		if (steps[i].key != m->key)
			continue;
		if (steps[i].append) {
			if (end == 0 || elements[end - 1] != steps[i].value)
				return wrong(l, "internal", reader, m, steps[i].value,
					     "which it appended itself, in the wrong position",
					     NULL);
			end--;
			continue;
		}
		/* At weaker levels, the search for cycles decides whether two reads may differ. */
		if (!isolation_is_serial(l->c->h))
			continue;
		if (end == steps[i].count &&
		    (end == 0 ||
		     memcmp(elements, lists_elements(l, &steps[i]), end * sizeof *elements) == 0))
			return true;
		checker_violated(
			l->c, "internal",
			"the transaction in lines %u-%u reads %s twice, with different results",
			line_of(o->invoked), line_of(o->completed),
			checker_name(l->c, m->key).text);
		checker_tell(l->c, o);
		return false;
	}
	return true;
}

/* --- all reads --- */

typedef bool read_check(struct lists *l, uint32_t reader, uint32_t step, void *ctx);

static bool each_read(struct lists *l, read_check *check, void *ctx)
{
	const struct history *h = l->c->h;

	for (uint32_t op = 0; op < h->operations_n; op++) {
		const struct operation *o = &h->operations[op];
		for (uint32_t step = 0; o->outcome == HISTORY_OK && step < o->count; step++) {
			if (!h->micros[o->first + step].append && !check(l, op, step, ctx))
				return false;
		}
	}
	return true;
}

struct sightings {
	uint32_t *seen; /* by append: the last read that contains it */
	uint32_t round;
};

static bool check_alone(struct lists *l, uint32_t reader, uint32_t step, void *ctx)
{
	struct sightings *sightings = ctx;
	const struct micro *m = &l->c->h->micros[l->c->h->operations[reader].first + step];

	if (!check_own(l, reader, step) || !check_elements(l, reader, m) ||
	    !check_duplicates(l, reader, m, sightings->seen, ++sightings->round))
		return false;
	if (!l->longest[m->key] || l->longest[m->key]->count < m->count) {
		l->longest[m->key] = m;
		l->longest_op[m->key] = reader;
	}
	return true;
}

static bool check_prefix(struct lists *l, uint32_t reader, uint32_t step, void *ctx)
{
	struct checker *c = l->c;
	const struct operation *o = &c->h->operations[reader], *other;
	const struct micro *m = &c->h->micros[o->first + step], *longest = l->longest[m->key];
	const uint32_t *elements = lists_elements(l, m), *order = lists_elements(l, longest);
	uint32_t i = 0;

	(void)ctx;
	while (i < m->count && elements[i] == order[i])
		i++;
	if (i == m->count)
		return true;
	other = &c->h->operations[l->longest_op[m->key]];
	checker_violated(
		c, "incompatible orders",
		"element %u of %s is %s for the transaction in lines %u-%u, and %s for the "
		"one in lines %u-%u",
		i + 1, checker_name(c, m->key).text, checker_name(c, elements[i]).text,
		line_of(o->invoked), line_of(o->completed), checker_name(c, order[i]).text,
		line_of(other->invoked), line_of(other->completed));
	checker_tell(c, o);
	checker_tell(c, other);
	return false;
}

bool lists_check(struct lists *l)
{
	struct sightings sightings = {
		.seen = calloc((size_t)l->appends_n + 1, sizeof *sightings.seen)};
	bool ok = false;

	if (!sightings.seen)
		checker_undecided(l->c, "no memory to look at the lists");
	else
		ok = each_read(l, check_alone, &sightings) && each_read(l, check_prefix, NULL);
	free(sightings.seen);
	return ok;
}
