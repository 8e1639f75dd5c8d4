/* Checks that sets lose nothing that was acknowledged and contain nothing that was not added
 * (verdict.h).
 *
 * A set only grows, and each value is added once. All operations therefore have a valid order
 * exactly if
 *   - each read contains only values whose addition was requested before the read was over and did
 *     not fail, and each value only once;
 *   - of any two reads of a set, one contains the other: the states of the set form a chain;
 *   - a read contains everything that was acknowledged before the request of any value in it; a
 *     linearizable read also contains everything that was acknowledged before it began;
 *   - a linearizable read contains everything that any earlier completed read has returned.
 * A session read contains what its own process has added or seen.
 */
#include "console/testing/history/checker.h"

#include <stdlib.h>
#include <string.h>

/* A value in a set. */
struct element {
	uint32_t key, value;
	uint32_t add;	/* operation */
	uint32_t acked; /* after this event reads must contain it; NEVER */
	uint32_t read;	/* the last read that contains it, + 1; for counting */
};

struct set_check {
	struct checker *c;
	struct element *elements;
	uint32_t elements_n;
	uint32_t *slots; /* element + 1, by hash of (key, value); 0: free */
	uint32_t slots_mask;
	uint32_t *by_key; /* elements, by key and then by `acked` */
	uint32_t *reads;  /* operations, by key and then by size */
	uint32_t reads_n;
};

static uint32_t slot_of(const struct set_check *s, uint32_t key, uint32_t value)
{
	uint64_t h = ((uint64_t)key << 32 | value) * UINT64_C(0x9e3779b97f4a7c15);
	uint32_t at = (uint32_t)(h >> 32) & s->slots_mask;

	while (s->slots[at] && (s->elements[s->slots[at] - 1].key != key ||
				s->elements[s->slots[at] - 1].value != value))
		at = (at + 1) & s->slots_mask;
	return at;
}

static struct element *find(const struct set_check *s, uint32_t key, uint32_t value)
{
	uint32_t slot = s->slots[slot_of(s, key, value)];

	return slot ? &s->elements[slot - 1] : NULL;
}

static int gather(struct set_check *s, struct err *e)
{
	const struct history *h = s->c->h;
	uint32_t slots_n = 64;

	while (slots_n < h->operations_n * 2)
		slots_n *= 2;
	s->slots_mask = slots_n - 1;
	s->slots = calloc(slots_n, sizeof *s->slots);
	s->elements = calloc(h->operations_n + 1, sizeof *s->elements);
	s->by_key = calloc(h->operations_n + 1, sizeof *s->by_key);
	s->reads = calloc(h->operations_n + 1, sizeof *s->reads);
	if (!s->slots || !s->elements || !s->by_key || !s->reads)
		return err_set(e, ERR_NOMEM, "no memory to judge a set");
	for (uint32_t i = 0; i < h->operations_n; i++) {
		const struct operation *o = &h->operations[i];
		if (o->op == HISTORY_READ && o->outcome == HISTORY_OK)
			s->reads[s->reads_n++] = i;
		if (o->op != HISTORY_ADD)
			continue;
		uint32_t at = slot_of(s, o->key, o->value);
		if (s->slots[at])
			return err_set(e, ERR_INVALID,
				       "line %u adds %s again; each value may be added to a set "
				       "only once, or its reads cannot be checked",
				       line_of(o->invoked), checker_name(s->c, o->value).text);
		s->elements[s->elements_n] = (struct element){
			.key = o->key, .value = o->value, .add = i, .acked = operation_end(o)};
		s->by_key[s->elements_n] = s->elements_n;
		s->slots[at] = ++s->elements_n;
	}
	return 0;
}

static int compare_elements(const void *a, const void *b, void *ctx)
{
	const struct set_check *s = ctx;
	const struct element *x = &s->elements[*(const uint32_t *)a],
			     *y = &s->elements[*(const uint32_t *)b];

	if (x->key != y->key)
		return x->key < y->key ? -1 : 1;
	if (x->acked != y->acked)
		return x->acked < y->acked ? -1 : 1;
	return (x->add > y->add) - (x->add < y->add);
}

static int compare_reads(const void *a, const void *b, void *ctx)
{
	const struct history *h = ctx;
	const struct operation *x = &h->operations[*(const uint32_t *)a],
			       *y = &h->operations[*(const uint32_t *)b];

	if (x->key != y->key)
		return x->key < y->key ? -1 : 1;
	if (x->count != y->count)
		return x->count < y->count ? -1 : 1;
	return (x->invoked > y->invoked) - (x->invoked < y->invoked);
}

static bool foreign(struct set_check *s, const struct operation *read, uint32_t value,
		    const struct element *found)
{
	struct checker *c = s->c;
	const char *anomaly = "invented", *why = "which was never added";

	if (found) {
		const struct operation *add = &c->h->operations[found->add];
		if (add->outcome == HISTORY_FAIL) {
			anomaly = "failed add present";
			why = "whose addition failed";
		} else {
			why = "whose addition began only later";
		}
	}
	checker_violated(c, anomaly, "the read in line %u has %s, %s", line_of(read->completed),
			 checker_name(c, value).text, why);
	if (found)
		checker_tell(c, &c->h->operations[found->add]);
	checker_tell(c, read);
	return false;
}

/* Checks the values in a read, and marks them as seen by it. *ret_since: when the last of them was
 * requested. */
static bool check_content(struct set_check *s, uint32_t number, uint32_t *ret_since)
{
	struct checker *c = s->c;
	const struct history *h = c->h;
	const struct operation *read = &h->operations[number];

	for (uint32_t i = 0; i < read->count; i++) {
		uint32_t value = h->listed.p[read->first + i];
		struct element *found = find(s, read->key, value);
		const struct operation *add = found ? &h->operations[found->add] : NULL;
		if (!found || add->outcome == HISTORY_FAIL || add->invoked > read->completed)
			return foreign(s, read, value, found);
		if (found->read == number + 1) {
			checker_violated(c, "duplicate", "the read in line %u has %s twice",
					 line_of(read->completed), checker_name(c, value).text);
			checker_tell(c, add);
			checker_tell(c, read);
			return false;
		}
		found->read = number + 1;
		if (add->invoked > *ret_since)
			*ret_since = add->invoked;
	}
	return true;
}

static bool lost(struct set_check *s, const struct operation *read, const struct element *missing,
		 const struct operation *witness)
{
	struct checker *c = s->c;
	const struct operation *add = &c->h->operations[missing->add];

	checker_violated(c, "lost", "the read in line %u lacks %s, which %s",
			 line_of(read->completed), checker_name(c, missing->value).text,
			 witness ? "precedes a value that it has, or was read earlier"
				 : "was acknowledged before it began");
	checker_tell(c, add);
	if (witness)
		checker_tell(c, witness);
	checker_tell(c, read);
	return false;
}

/* Checks that the read contains everything that it must. */
static bool check_missing(struct set_check *s, uint32_t number, uint32_t from, uint32_t to,
			  uint32_t since)
{
	const struct history *h = s->c->h;
	const struct operation *read = &h->operations[number], *witness = NULL;
	uint32_t until = read->level == HISTORY_LINEARIZABLE && read->invoked > since
				 ? read->invoked
				 : since;

	for (uint32_t k = from; k < to; k++) {
		const struct element *el = &s->elements[s->by_key[k]];
		const struct operation *add = &h->operations[el->add];
		bool own = read->level == HISTORY_SESSION && add->process == read->process &&
			   el->acked < read->invoked;
		if (el->read == number + 1 || (el->acked >= until && !own))
			continue;
		if (own || (read->level == HISTORY_LINEARIZABLE && el->acked < read->invoked))
			return lost(s, read, el, NULL);
		for (uint32_t i = 0; i < read->count && !witness; i++) {
			const struct element *had =
				find(s, read->key, h->listed.p[read->first + i]);
			if (h->operations[had->add].invoked == since)
				witness = &h->operations[had->add];
		}
		return lost(s, read, el, witness);
	}
	return true;
}

/* Whether the larger read contains everything in the smaller one. */
static bool check_chain(struct set_check *s, uint32_t smaller, uint32_t larger)
{
	struct checker *c = s->c;
	const struct history *h = c->h;
	const struct operation *a = &h->operations[smaller], *b = &h->operations[larger];

	for (uint32_t i = 0; i < a->count; i++) {
		struct element *el = find(s, a->key, h->listed.p[a->first + i]);
		if (el->read == larger + 1)
			continue;
		checker_violated(c, "incompatible reads",
				 "the reads in lines %u and %u each have a value that the other "
				 "lacks, e.g. %s",
				 line_of(a->completed), line_of(b->completed),
				 checker_name(c, el->value).text);
		checker_tell(c, &h->operations[el->add]);
		checker_tell(c, a);
		checker_tell(c, b);
		return false;
	}
	return true;
}

/* Returns the largest read that was over before `before`, of one process or of all. */
static const struct operation *largest_before(const struct set_check *s, uint32_t from, uint32_t to,
					      uint32_t before, const uint32_t *process)
{
	/* In descending order of size. */
	for (uint32_t k = to; k > from; k--) {
		const struct operation *o = &s->c->h->operations[s->reads[k - 1]];
		if (o->completed < before && (!process || o->process == *process))
			return o;
	}
	return NULL;
}

/* The reads of a key form a chain, so if an earlier read is larger, something was lost. */
static bool check_order(struct set_check *s, uint32_t from, uint32_t to, uint32_t number)
{
	struct checker *c = s->c;
	const struct operation *read = &c->h->operations[number], *before;

	if (read->level == HISTORY_STALE)
		return true;
	before = largest_before(s, from, to, read->invoked,
				read->level == HISTORY_SESSION ? &read->process : NULL);
	if (!before || before->count <= read->count)
		return true;
	for (uint32_t i = 0; i < read->count; i++)
		find(s, read->key, c->h->listed.p[read->first + i])->read = number + 1;
	for (uint32_t i = 0; i < before->count; i++) {
		const struct element *el = find(s, before->key, c->h->listed.p[before->first + i]);
		if (el->read != number + 1)
			return lost(s, read, el, before);
	}
	return true;
}

/* Checks the reads from .. to, which belong to one key. */
static bool check_key(struct set_check *s, uint32_t from, uint32_t to, uint32_t element_from,
		      uint32_t element_to)
{
	for (uint32_t k = from; k < to; k++) {
		uint32_t since = 0;
		if (!check_content(s, s->reads[k], &since))
			return false;
		if (!check_missing(s, s->reads[k], element_from, element_to, since))
			return false;
		if (k > from && !check_chain(s, s->reads[k - 1], s->reads[k]))
			return false;
	}
	for (uint32_t k = from; k < to; k++) {
		if (!check_order(s, from, to, s->reads[k]))
			return false;
	}
	return true;
}

static void check_all(struct set_check *s)
{
	const struct history *h = s->c->h;
	uint32_t element = 0, keys = 0;

	for (uint32_t from = 0, to; from < s->reads_n; from = to) {
		uint32_t key = h->operations[s->reads[from]].key, first;
		for (to = from; to < s->reads_n && h->operations[s->reads[to]].key == key;)
			to++;
		while (element < s->elements_n && s->elements[s->by_key[element]].key < key)
			element++;
		for (first = element;
		     element < s->elements_n && s->elements[s->by_key[element]].key == key;)
			element++;
		if (!check_key(s, from, to, first, element))
			return;
		keys++;
	}
	checker_holds(s->c, "%u values added, %u reads of %u sets: no lost or unexpected values",
		      s->elements_n, s->reads_n, keys);
}

int check_set(struct checker *c, struct err *e)
{
	struct set_check s = {.c = c};
	int rc = gather(&s, e);

	if (!rc) {
		qsort_r(s.by_key, s.elements_n, sizeof *s.by_key, compare_elements, &s);
		qsort_r(s.reads, s.reads_n, sizeof *s.reads, compare_reads,
			(void *)(uintptr_t)c->h);
		check_all(&s);
	}
	free(s.elements);
	free(s.slots);
	free(s.by_key);
	free(s.reads);
	return rc;
}
