#include "console/testing/history/register_search.h"

#include "console/testing/history/seen.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define NO_TIME UINT64_MAX
#define HEAD 0u
/* This number of examined entries counts as one step, which then takes about as long as any
 * other. */
#define ENTRIES_A_STEP 16
/* Longer chains of compare-and-sets with unknown outcomes are rare. */
#define BOUND_ROUNDS 16

/* Entry 2 * i + 1 of the list is the beginning of operation i, 2 * i + 2 its end, and 0 the
 * head. */
struct entry {
	uint32_t prev, next;
};

struct search_item {
	const struct register_op *op;
	uint64_t begins, ends;	  /* twice the event; plus or minus one for derived times */
	uint32_t value, expected; /* renumbered: 0 to values_n - 1 */
	bool optional;
	bool plain; /* see `plain` in struct register_search */
	bool idle;  /* a write that was done, but whose value no operation read or expected */
};

enum rank { RANK_URGENT, RANK_WANTED, RANK_OTHER, RANKS };

/* An operation that has been placed, and where to continue if that was wrong. */
struct taken {
	uint32_t item;
	uint32_t value; /* the register's value before it */
	uint8_t rank;
	bool forced;  /* there was no other choice */
	bool dropped; /* it was left out, not done */
};

struct register_search {
	struct search_item *items;
	uint32_t n;
	uint32_t must_left;
	struct entry *list;
	/* Writes of unknown outcome whose value no operation read or expected. Their only possible
	 * effect is to remove another value. They are interchangeable, so they are not in the list,
	 * but used in the order in which they began. */
	uint32_t *plain;
	uint32_t plain_n, plain_used;
	uint32_t *values; /* sorted, for renumbering */
	uint32_t values_n;
	uint32_t *needed;      /* by value: number of unplaced operations that must have read it */
	uint64_t *last_needed; /* by value: begin of the last of them, placed or not */
	uint32_t *way;	       /* by value: last round in which it could lead to a needed value */
	uint32_t round;
	uint32_t *seekers; /* by value: like `needed`, with those of unknown outcome */
	uint32_t *writers; /* by value: number of operations that can still write it */
	struct taken *stack;
	uint32_t stack_n;
	uint32_t value;
	struct seen_hash hash; /* of the placed operations */
	struct seen seen;
	bool full;
	uint64_t *steps_left;
	uint32_t entries; /* entries that were examined but not yet counted as a step */
};

/* --- setting up --- */

static bool writes(const struct search_item *i)
{
	return i->op->kind == REGISTER_WRITE || i->op->kind == REGISTER_CAS;
}

/* Whether the operation requires a certain value, and which. */
static bool wants(const struct search_item *i, uint32_t *ret_value)
{
	*ret_value = i->op->kind == REGISTER_READ ? i->value : i->expected;
	return i->op->kind == REGISTER_READ || i->op->kind == REGISTER_CAS;
}

static int compare_u32(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

static uint32_t renumber(const struct register_search *s, uint32_t value)
{
	const uint32_t *at = bsearch(&value, s->values, s->values_n, sizeof value, compare_u32);

	assert(at);
	return (uint32_t)(at - s->values);
}

static void renumber_all(struct register_search *s, const struct register_op *ops, uint32_t initial)
{
	uint32_t n = 0, kept = 0;

	s->values[n++] = initial;
	for (uint32_t i = 0; i < s->n; i++) {
		s->values[n++] = ops[i].value;
		s->values[n++] = ops[i].expected;
	}
	qsort(s->values, n, sizeof *s->values, compare_u32);
	for (uint32_t i = 0; i < n; i++) {
		if (kept == 0 || s->values[i] != s->values[kept - 1])
			s->values[kept++] = s->values[i];
	}
	s->values_n = kept;
	s->value = renumber(s, initial);
	for (uint32_t i = 0; i < s->n; i++) {
		s->items[i] = (struct search_item){
			.op = &ops[i],
			.begins = 2 * (uint64_t)ops[i].invoked,
			.ends = ops[i].optional ? NO_TIME : 2 * (uint64_t)ops[i].completed,
			.value = renumber(s, ops[i].value),
			.expected = renumber(s, ops[i].expected),
			.optional = ops[i].optional};
	}
}

/* What is known about a value from the operations that read it. */
struct sight {
	uint64_t first; /* end of the first one that is certain */
	uint64_t last;	/* end of the last one */
	uint32_t writers;
	bool looked_for; /* some operation expected it, but found another value */
};

/* Whether an operation of unknown outcome can never matter; it then ends before it begins. */
static bool is_left_out(const struct search_item *item)
{
	return item->optional && item->ends <= item->begins;
}

/* Returns the end of the last operation that found a value other than the expected one. */
static uint64_t look_around(const struct register_search *s, struct sight *sights)
{
	uint64_t last_other = 0;

	for (uint32_t v = 0; v < s->values_n; v++)
		sights[v] = (struct sight){.first = NO_TIME};
	for (uint32_t i = 0; i < s->n; i++) {
		const struct search_item *item = &s->items[i];
		uint32_t v;
		if (writes(item))
			sights[item->value].writers++;
		if (wants(item, &v) && !is_left_out(item)) {
			if (!item->optional && item->ends < sights[v].first)
				sights[v].first = item->ends;
			if (item->ends > sights[v].last)
				sights[v].last = item->ends;
		}
		if (item->op->kind == REGISTER_OTHER) {
			sights[item->expected].looked_for = true;
			last_other = item->ends > last_other ? item->ends : last_other;
		}
	}
	return last_other;
}

/* Sets the end of operations with unknown outcome to the first time at which they cannot matter any
 * more. An earlier end of one operation may allow an earlier end of those that need its value, so
 * this must be repeated. Returns whether to do so. */
static bool bound_optional(struct register_search *s, struct sight *sights)
{
	uint64_t last_other = look_around(s, sights);
	bool again = false;

	for (uint32_t i = 0; i < s->n; i++) {
		struct search_item *item = &s->items[i];
		const struct sight *sight = &sights[item->value];
		uint64_t last = sight->last > last_other ? sight->last : last_other,
			 ends = last == NO_TIME ? NO_TIME : last + 1;
		bool alone = sight->writers == 1 && item->value != s->value;
		bool unseen =
			item->op->kind == REGISTER_WRITE && sight->last == 0 && !sight->looked_for;
		item->idle = unseen && !item->optional;
		if (!item->optional)
			continue;
		item->plain = unseen && alone;
		if (alone && sight->first != NO_TIME && sight->first > item->begins + 1) {
			item->optional = false;
			ends = sight->first - 1;
		}
		again = again || ends != item->ends;
		item->ends = ends;
	}
	return again;
}

struct timed_entry {
	uint64_t time;
	uint32_t entry;
};

static int compare_moments(const void *a, const void *b)
{
	const struct timed_entry *x = a, *y = b;

	if (x->time != y->time)
		return x->time < y->time ? -1 : 1;
	return (x->entry > y->entry) - (x->entry < y->entry);
}

static void link_all(struct register_search *s, struct timed_entry *moments)
{
	uint32_t n = 0, last = HEAD;

	for (uint32_t i = 0; i < s->n; i++) {
		const struct search_item *item = &s->items[i];
		uint32_t v;
		if (is_left_out(item))
			continue;
		if (item->plain) {
			s->plain[s->plain_n++] = i;
			continue;
		}
		moments[n++] = (struct timed_entry){item->begins, 2 * i + 1};
		moments[n++] = (struct timed_entry){item->ends, 2 * i + 2};
		s->must_left += !item->optional;
		if (writes(item))
			s->writers[item->value]++;
		if (wants(item, &v)) {
			s->seekers[v]++;
			s->needed[v] += !item->optional;
			if (!item->optional && item->begins > s->last_needed[v])
				s->last_needed[v] = item->begins;
		}
	}
	qsort(moments, n, sizeof *moments, compare_moments);
	for (uint32_t i = 0; i < n; i++) {
		s->list[last].next = moments[i].entry;
		s->list[moments[i].entry].prev = last;
		last = moments[i].entry;
	}
	s->list[last].next = HEAD;
	s->list[HEAD].prev = last;
}

/* --- the list --- */

/* Returns the next entry. Every entry is counted, because a choice takes more work if many
 * operations are open. */
static uint32_t next_of(struct register_search *s, uint32_t entry)
{
	if (++s->entries == ENTRIES_A_STEP) {
		s->entries = 0;
		*s->steps_left -= *s->steps_left > 0;
	}
	return s->list[entry].next;
}

/* --- placing and removing operations --- */

static void unlink_entry(struct register_search *s, uint32_t entry)
{
	s->list[s->list[entry].prev].next = s->list[entry].next;
	s->list[s->list[entry].next].prev = s->list[entry].prev;
}

static void link_entry(struct register_search *s, uint32_t entry)
{
	s->list[s->list[entry].prev].next = entry;
	s->list[s->list[entry].next].prev = entry;
}

static void count(struct register_search *s, const struct search_item *item, uint32_t by)
{
	uint32_t v;

	if (writes(item))
		s->writers[item->value] += by;
	if (!item->optional)
		s->must_left += by;
	if (wants(item, &v)) {
		s->seekers[v] += by;
		if (!item->optional)
			s->needed[v] += by;
	}
}

static void take(struct register_search *s, struct taken t)
{
	const struct search_item *item = &s->items[t.item];

	t.value = s->value;
	if (item->plain) {
		s->plain_used++;
	} else {
		unlink_entry(s, 2 * t.item + 1);
		unlink_entry(s, 2 * t.item + 2);
		count(s, item, UINT32_MAX);
	}
	if (!t.dropped && writes(item))
		s->value = item->value;
	s->hash = seen_with(s->hash, t.item);
	s->stack[s->stack_n++] = t;
}

static struct taken give_back(struct register_search *s)
{
	struct taken t = s->stack[--s->stack_n];

	if (s->items[t.item].plain) {
		s->plain_used--;
	} else {
		link_entry(s, 2 * t.item + 2);
		link_entry(s, 2 * t.item + 1);
		count(s, &s->items[t.item], 1);
	}
	s->value = t.value;
	s->hash = seen_with(s->hash, t.item);
	return t;
}

/* --- the search --- */

/* Places the operations that need no choice. Stops at the first end of an operation that was not
 * placed, and returns its entry. */
static uint32_t take_forced(struct register_search *s)
{
	uint32_t entry = s->list[HEAD].next;

	while (s->must_left) {
		uint32_t i = (entry - 1) / 2;
		const struct search_item *item = &s->items[i];
		if (entry % 2 == 0) {
			if (!item->optional)
				return entry;
			/* No remaining operation could notice it. */
			take(s, (struct taken){.item = i, .forced = true, .dropped = true});
			entry = s->list[HEAD].next;
			continue;
		}
		bool fits = item->op->kind == REGISTER_READ ? item->value == s->value
							    : item->op->kind == REGISTER_OTHER &&
								      item->expected != s->value;
		entry = next_of(s, entry);
		if (fits) {
			/* Its own end may be the next entry. */
			take(s, (struct taken){.item = i, .forced = true});
			entry = s->list[HEAD].next;
		}
	}
	return HEAD;
}

/* The urgent operation is the one that ends next, at `until`. Marks the values from which
 * operations that have begun can lead to the value that it needs. Returns false if none of these
 * operations is possible now, so that the search must go back. */
static bool find_way(struct register_search *s, uint32_t until)
{
	uint32_t v;
	bool more = true, open = false;

	s->round++;
	if (!wants(&s->items[(until - 1) / 2], &v))
		return true;
	s->way[v] = s->round;
	if (v == s->value)
		return true;
	while (more) {
		more = false;
		for (uint32_t at = s->list[HEAD].next; at != until; at = next_of(s, at)) {
			const struct search_item *item = &s->items[(at - 1) / 2];
			if (!writes(item) || s->way[item->value] != s->round)
				continue;
			if (item->op->kind == REGISTER_WRITE || item->expected == s->value) {
				open = true;
			} else if (s->way[item->expected] != s->round) {
				s->way[item->expected] = s->round;
				more = true;
			}
		}
	}
	return open;
}

static enum rank rank_of(const struct register_search *s, uint32_t i, uint32_t urgent)
{
	if (i == urgent)
		return RANK_URGENT;
	return s->way[s->items[i].value] == s->round ? RANK_WANTED : RANK_OTHER;
}

/* Whether an open operation needs the current value to change. */
static bool is_in_the_way(struct register_search *s, uint32_t until)
{
	for (uint32_t entry = s->list[HEAD].next; entry != until; entry = next_of(s, entry)) {
		const struct search_item *item = &s->items[(entry - 1) / 2];
		if (item->op->kind == REGISTER_OTHER && item->expected == s->value)
			return true;
	}
	return false;
}

/* Whether it is too early to write the item's value. This is so if not all operations that need the
 * value have begun before the urgent operation ends, and that one needs or writes another value. */
static bool is_too_early(const struct register_search *s, const struct search_item *item,
			 uint32_t until)
{
	const struct search_item *urgent = &s->items[(until - 1) / 2];
	uint32_t v;

	if (s->needed[item->value] == 0 || s->writers[item->value] > 1 || item == urgent ||
	    urgent->op->kind == REGISTER_OTHER || (wants(urgent, &v) && v == item->value) ||
	    (writes(urgent) && urgent->value == item->value))
		return false;
	return s->last_needed[item->value] > urgent->ends;
}

static bool may_write(const struct register_search *s, const struct search_item *item)
{
	uint32_t v, needed = s->needed[s->value], writers = s->writers[s->value];

	if (item->op->kind == REGISTER_CAS && item->expected != s->value)
		return false;
	if (item->value == s->value)
		return true;
	if (!item->optional && wants(item, &v))
		needed--;
	return needed == 0 || writers > 0;
}

/* Places the operation if that leads to a new configuration, and returns whether it did. */
static bool try_one(struct register_search *s, struct taken t)
{
	/* Values get numbers above those of all operations, so that the two cannot be confused. */
	uint64_t value = (UINT64_C(1) << 32) + s->items[t.item].value;
	enum seen_found found;

	if (*s->steps_left == 0)
		return false;
	--*s->steps_left;
	found = seen_add(&s->seen, seen_with(seen_with(s->hash, t.item), value));
	s->full = s->full || found == SEEN_FULL;
	if (found == SEEN_NEW)
		take(s, t);
	return found == SEEN_NEW;
}

static bool take_plain(struct register_search *s, uint32_t until)
{
	uint32_t i = s->plain_used < s->plain_n ? s->plain[s->plain_used] : 0;

	if (s->plain_used == s->plain_n || s->items[i].begins > s->items[(until - 1) / 2].ends)
		return false;
	return may_write(s, &s->items[i]) && try_one(s, (struct taken){.item = i, .rank = RANKS});
}

/* Idle writes are interchangeable, so the one that ends first is placed first. */
static const struct search_item *first_idle(struct register_search *s, uint32_t until)
{
	const struct search_item *first = NULL;

	for (uint32_t at = s->list[HEAD].next; at != until; at = next_of(s, at)) {
		const struct search_item *item = &s->items[(at - 1) / 2];
		if (item->idle && (!first || item->ends < first->ends))
			first = item;
	}
	return first;
}

/* Places the next choice after (rank, entry) and before the end `until`. Returns false if there is
 * none. */
static bool take_choice(struct register_search *s, enum rank rank, uint32_t entry, uint32_t until)
{
	uint32_t urgent = (until - 1) / 2;
	/* A write that no operation reads is only useful to remove the current value, immediately
	 * before an operation that requires this. */
	bool in_the_way = is_in_the_way(s, until);
	const struct search_item *idle = first_idle(s, until);

	if (!find_way(s, until))
		return false;
	for (; rank < RANKS; rank++, entry = s->list[HEAD].next) {
		for (; entry != until; entry = next_of(s, entry)) {
			uint32_t i = (entry - 1) / 2;
			const struct search_item *item = &s->items[i];
			if (!writes(item) || rank_of(s, i, urgent) != rank || !may_write(s, item) ||
			    is_too_early(s, item, until) || (item->idle && item != idle))
				continue;
			if (item->optional && s->seekers[item->value] == 0 && !in_the_way)
				continue;
			struct taken t = {.item = i, .rank = (uint8_t)rank};
			if (try_one(s, t))
				return true;
		}
	}
	return in_the_way && take_plain(s, until);
}

/* Goes back to the last real choice and takes the next one there. */
static bool choose_again(struct register_search *s)
{
	while (s->stack_n && *s->steps_left && !s->full) {
		struct taken t = give_back(s);
		uint32_t until;
		if (t.forced || s->items[t.item].plain)
			continue;
		for (until = 2 * t.item + 1; until % 2;)
			until = next_of(s, until);
		if (take_choice(s, t.rank, s->list[2 * t.item + 1].next, until))
			return true;
	}
	return false;
}

static enum register_found search(struct register_search *s)
{
	for (;;) {
		uint32_t until = take_forced(s);
		if (s->must_left == 0)
			return REGISTER_LINEARIZABLE;
		bool on = take_choice(s, RANK_URGENT, s->list[HEAD].next, until) || choose_again(s);
		if (s->full)
			return REGISTER_MEMORY;
		if (*s->steps_left == 0)
			return REGISTER_STEPS;
		if (!on)
			return REGISTER_NOT;
	}
}

static int set_up(struct register_search *s, const struct register_op *ops, uint32_t initial,
		  const struct register_bounds *bounds, struct err *e)
{
	size_t n = s->n;
	struct timed_entry *moments = calloc(2 * n + 1, sizeof *moments);
	struct sight *sights = calloc(2 * n + 1, sizeof *sights);
	bool ok;

	s->items = calloc(n + 1, sizeof *s->items);
	s->list = calloc(2 * n + 3, sizeof *s->list);
	s->values = calloc(2 * n + 1, sizeof *s->values);
	s->plain = calloc(n + 1, sizeof *s->plain);
	s->last_needed = calloc(2 * n + 1, sizeof *s->last_needed);
	s->way = calloc(2 * n + 1, sizeof *s->way);
	s->needed = calloc(2 * n + 1, sizeof *s->needed);
	s->seekers = calloc(2 * n + 1, sizeof *s->seekers);
	s->writers = calloc(2 * n + 1, sizeof *s->writers);
	s->stack = calloc(n + 1, sizeof *s->stack);
	s->steps_left = bounds->steps_left;
	ok = seen_init(&s->seen, bounds->memory_bytes) && moments && sights && s->items &&
	     s->list && s->values && s->plain && s->last_needed && s->way && s->needed &&
	     s->seekers && s->writers && s->stack;
	if (ok) {
		renumber_all(s, ops, initial);
		for (unsigned i = 0; i < BOUND_ROUNDS && bound_optional(s, sights);)
			i++;
		link_all(s, moments);
	}
	free(moments);
	free(sights);
	return ok ? 0 : err_set(e, ERR_NOMEM, "no memory to judge a register of %zu operations", n);
}

int register_search(const struct register_op *ops, uint32_t n, uint32_t initial,
		    const struct register_bounds *bounds, enum register_found *ret_found,
		    uint32_t *ret_order, uint32_t *ret_order_n, struct err *e)
{
	struct register_search s = {.n = n};
	int rc = set_up(&s, ops, initial, bounds, e);

	if (!rc) {
		*ret_found = search(&s);
		if (ret_order && *ret_found == REGISTER_LINEARIZABLE) {
			*ret_order_n = 0;
			for (uint32_t i = 0; i < s.stack_n; i++) {
				if (!s.stack[i].dropped)
					ret_order[(*ret_order_n)++] = s.stack[i].item;
			}
		}
	}
	free(s.items);
	free(s.list);
	free(s.values);
	free(s.plain);
	free(s.last_needed);
	free(s.way);
	free(s.needed);
	free(s.seekers);
	free(s.writers);
	free(s.stack);
	seen_done(&s.seen);
	return rc;
}
