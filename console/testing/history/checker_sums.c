/* Checks banks and counters: a read must return the initial amounts plus the changes that were done
 * (verdict.h). A counter is treated as a bank with one account, whose changes come from nowhere.
 *
 * Each read is explained twice: from the beginning, and from the result of the previous read. The
 * previous read is the last one to begin among those that were over when this one began. In both
 * cases a change
 *   - certainly counts if it was acknowledged before the read began, and requested after the base
 *     (the beginning, or the previous read) was over;
 *   - does not count if it was acknowledged before the base began (which includes it already), if
 *     it was requested after the read was over, or if it failed;
 *   - may count in all other cases: it was in progress during one of the two, or its outcome is
 *     unknown.
 * The question is then whether some of the changes that may count add up to the difference
 * (explain.h).
 *
 * Session and stale reads may miss changes. For a bank only their total is checked. For a counter,
 * the count must lie within the requested additions, and a session read must include those of its
 * own process.
 */
#include "console/testing/history/checker.h"
#include "console/testing/history/explain.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define CHANGES_SHOWN_MAX 20 /* maximum number of changes in an explanation */

struct sums {
	struct checker *c;
	uint32_t places;
	uint32_t *order; /* relevant operations, by key and then in order of time */
	uint32_t order_n;
	/* For the current key: */
	const uint32_t *at; /* its operations */
	uint32_t n;
	uint32_t *over; /* event by which all acknowledged changes up to this one were over */
	uint32_t *reads;
	uint32_t reads_n;
	uint32_t *unknown; /* changes of unknown outcome */
	uint32_t unknown_n;
	int64_t *settled; /* sums of the changes before `settled_n` */
	uint32_t settled_n;
	int64_t *difference;
	struct explain_change *changes;
	uint32_t *sources;  /* operation of each change, before equal ones are grouped */
	uint32_t undecided; /* number of undecided reads */
	const struct operation *undecided_read;
};

static const struct operation *op_at(const struct sums *s, uint32_t i)
{
	return &s->c->h->operations[s->at[i]];
}

static bool is_change(const struct operation *o)
{
	return o->op != HISTORY_READ;
}

static struct explain_change change_of(const struct sums *s, const struct operation *o)
{
	if (s->c->h->kind == HISTORY_COUNTER)
		return (struct explain_change){EXPLAIN_NOWHERE, 0, o->amount, 1};
	return (struct explain_change){o->from, o->to, o->amount, 1};
}

static void apply(const struct sums *s, const struct operation *o, int64_t sign, int64_t *sums)
{
	struct explain_change c = change_of(s, o);

	sums[c.to] += sign * c.amount;
	if (c.from != EXPLAIN_NOWHERE)
		sums[c.from] -= sign * c.amount;
}

static const int64_t *values_of(const struct sums *s, const struct operation *read)
{
	const struct history *h = s->c->h;

	if (!read)
		return h->kind == HISTORY_COUNTER ? &h->initial_count : h->opening;
	return h->kind == HISTORY_COUNTER ? &read->amount : h->balances + read->first;
}

/* --- collecting the operations --- */

static int gather(struct sums *s, struct err *e)
{
	const struct history *h = s->c->h;
	size_t n = (size_t)h->operations_n + 1;

	s->places = h->kind == HISTORY_COUNTER ? 1 : h->accounts_n;
	s->order = calloc(n, sizeof *s->order);
	s->over = calloc(n, sizeof *s->over);
	s->reads = calloc(n, sizeof *s->reads);
	s->unknown = calloc(n, sizeof *s->unknown);
	s->changes = calloc(n, sizeof *s->changes);
	s->sources = calloc(n, sizeof *s->sources);
	s->settled = calloc(s->places, sizeof *s->settled);
	s->difference = calloc(s->places, sizeof *s->difference);
	if (!s->order || !s->over || !s->reads || !s->unknown || !s->changes || !s->sources ||
	    !s->settled || !s->difference)
		return err_set(e, ERR_NOMEM, "no memory to judge a %s", history_kind_name(h->kind));
	for (uint32_t i = 0; i < h->operations_n; i++) {
		const struct operation *o = &h->operations[i];
		bool matters = is_change(o) ? o->outcome != HISTORY_FAIL && !o->not_done
					    : o->outcome == HISTORY_OK;
		if (matters)
			s->order[s->order_n++] = i;
	}
	checker_sort_by_key(h, s->order, s->order_n);
	return 0;
}

static void begin_key(struct sums *s, uint32_t from, uint32_t to)
{
	s->at = s->order + from;
	s->n = to - from;
	s->reads_n = s->unknown_n = s->settled_n = 0;
	memset(s->settled, 0, s->places * sizeof *s->settled);
	for (uint32_t i = 0; i < s->n; i++) {
		const struct operation *o = op_at(s, i);
		uint32_t end = i ? s->over[i - 1] : 0;
		if (!is_change(o))
			s->reads[s->reads_n++] = i;
		else if (o->outcome == HISTORY_UNKNOWN)
			s->unknown[s->unknown_n++] = i;
		else if (o->completed > end)
			end = o->completed;
		s->over[i] = end;
	}
}

/* Returns the position of the first acknowledged change that had not completed before this event,
 * or s->n if there is none. */
static uint32_t first_open(const struct sums *s, uint32_t event)
{
	uint32_t low = 0, high = s->n;

	while (low < high) {
		uint32_t middle = (low + high) / 2;
		if (s->over[middle] < event)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* --- one read --- */

/* Divides the changes since the base (NULL: the beginning). Those that certainly count are
 * subtracted from the difference; those that may count are collected. Returns the number of the
 * latter. */
static size_t weigh(struct sums *s, const struct operation *base, const struct operation *read)
{
	uint32_t since = base ? base->completed : 0, before = base ? base->invoked : 0;
	uint32_t from = first_open(s, base ? before : read->invoked);
	const int64_t *values = values_of(s, read), *begun = values_of(s, base);
	size_t n = 0;

	for (uint32_t i = 0; i < s->places; i++)
		s->difference[i] = values[i] - begun[i];
	if (!base) {
		/* Reads are processed in the order in which they began, so this value only
		 * grows. */
		for (; s->settled_n < from; s->settled_n++) {
			const struct operation *o = op_at(s, s->settled_n);
			if (is_change(o) && o->outcome == HISTORY_OK)
				apply(s, o, 1, s->settled);
		}
		for (uint32_t i = 0; i < s->places; i++)
			s->difference[i] -= s->settled[i];
	}
	for (uint32_t i = from; i < s->n && op_at(s, i)->invoked < read->completed; i++) {
		const struct operation *o = op_at(s, i);
		if (!is_change(o) || o->outcome != HISTORY_OK || o->completed < before)
			continue;
		if (o->invoked > since && o->completed < read->invoked) {
			apply(s, o, -1, s->difference);
		} else {
			s->sources[n] = s->at[i];
			s->changes[n++] = change_of(s, o);
		}
	}
	for (uint32_t i = 0; i < s->unknown_n; i++) {
		const struct operation *o = op_at(s, s->unknown[i]);
		if (o->invoked > read->completed)
			break;
		s->sources[n] = s->at[s->unknown[i]];
		s->changes[n++] = change_of(s, o);
	}
	return n;
}

static void tell_place(const struct sums *s, const struct operation *read, uint32_t place,
		       int64_t low, int64_t high)
{
	struct checker *c = s->c;
	const char *name = "the count";
	struct checker_name account;

	if (c->h->kind == HISTORY_BANK) {
		account = checker_name(c, c->h->accounts[place]);
		name = account.text;
	}
	checker_violated(c, c->h->kind == HISTORY_BANK ? "wrong balance" : "wrong count",
			 "the read in line %u has %s at %" PRId64
			 "; earlier and concurrent operations allow %" PRId64 " to %" PRId64,
			 line_of(read->completed), name, values_of(s, read)[place], low, high);
}

/* Reports a read that is impossible, with the changes that may have counted. */
static void contradicted(struct sums *s, const struct operation *base, const struct operation *read)
{
	struct checker *c = s->c;
	size_t n = weigh(s, base, read), shown = 0;
	bool single = false;
	uint32_t place = 0;

	for (; place < s->places && !single; place++) {
		int64_t low, high, left = s->difference[place], got = values_of(s, read)[place];
		explain_range(s->changes, n, place, &low, &high);
		single = left < low || left > high;
		if (single)
			tell_place(s, read, place, got - left + low, got - left + high);
	}
	place--;
	if (!single)
		checker_violated(
			c, "unexplained read",
			"no subset of the %zu possible changes explains the read in line %u", n,
			line_of(read->completed));
	if (base) {
		checker_say(c, "Compared with the previous read:\n");
		checker_tell(c, base);
	} else {
		checker_say(c, "Counted from the beginning, including all acknowledged changes.\n");
	}
	checker_say(c, "The read:\n");
	checker_tell(c, read);
	checker_say(c, "Changes that it may or may not include:%s\n", n ? "" : " nothing");
	for (size_t i = 0; i < n && shown < CHANGES_SHOWN_MAX; i++) {
		const struct operation *o = &c->h->operations[s->sources[i]];
		if (single && s->places > 1 && o->from != place && o->to != place)
			continue;
		checker_tell(c, o);
		shown++;
	}
	if (shown == CHANGES_SHOWN_MAX)
		checker_say(c, "  and more\n");
}

static int explain_read(struct sums *s, const struct operation *base, const struct operation *read,
			struct err *e)
{
	enum explained explained = EXPLAINED;
	size_t n = weigh(s, base, read);
	int rc = explain(s->changes, n, s->difference, s->places, &s->c->steps_left,
			 s->c->memory_bytes, &explained, e);

	if (rc)
		return rc;
	if (explained == EXPLAINED_NOT)
		contradicted(s, base, read);
	if (explained == EXPLAINED_BOUND) {
		s->undecided++;
		if (!s->undecided_read)
			s->undecided_read = read;
	}
	return 0;
}

static void check_bank(struct sums *s, const struct operation *read)
{
	struct checker *c = s->c;
	const int64_t *values = values_of(s, read);
	int64_t total = 0, expected = 0;

	for (uint32_t i = 0; i < s->places; i++) {
		total += values[i];
		expected += c->h->opening[i];
		if (values[i] < 0 && c->h->no_overdraft && c->judgement->verdict == VERDICT_HOLDS) {
			checker_violated(c, "negative balance",
					 "the read in line %u has %s at %" PRId64
					 ", and no account may be overdrawn",
					 line_of(read->completed),
					 checker_name(c, c->h->accounts[i]).text, values[i]);
			checker_tell(c, read);
		}
	}
	if (total == expected || c->judgement->verdict != VERDICT_HOLDS)
		return;
	checker_violated(c, "wrong total",
			 "the balances read in line %u add up to %" PRId64
			 "; the total must be %" PRId64,
			 line_of(read->completed), total, expected);
	checker_tell(c, read);
}

/* Checks a session or stale read of a counter. */
static void check_loose(struct sums *s, const struct operation *read)
{
	int64_t low = s->c->h->initial_count, high = low, got = read->amount;

	for (uint32_t i = 0; i < s->n && op_at(s, i)->invoked < read->completed; i++) {
		const struct operation *o = op_at(s, i);
		bool own = read->level == HISTORY_SESSION && o->process == read->process &&
			   operation_end(o) < read->invoked;
		if (!is_change(o))
			continue;
		if (own || o->amount < 0)
			low += o->amount;
		if (own || o->amount > 0)
			high += o->amount;
	}
	if (got >= low && got <= high)
		return;
	tell_place(s, read, 0, low, high);
	checker_tell(s->c, read);
}

/* Returns the last read to begin, of those that were over before this one. */
static const struct operation *read_before(const struct sums *s, uint32_t number)
{
	const struct operation *read = op_at(s, s->reads[number]);

	while (number-- > 0) {
		const struct operation *o = op_at(s, s->reads[number]);
		if (o->completed < read->invoked && o->level == HISTORY_LINEARIZABLE)
			return o;
	}
	return NULL;
}

static int check_key(struct sums *s, struct err *e)
{
	const enum verdict *verdict = &s->c->judgement->verdict;
	bool bank = s->c->h->kind == HISTORY_BANK;
	int rc = 0;

	for (uint32_t k = 0; k < s->reads_n && !rc && *verdict == VERDICT_HOLDS; k++) {
		const struct operation *read = op_at(s, s->reads[k]), *before;
		if (bank)
			check_bank(s, read);
		if (*verdict != VERDICT_HOLDS)
			break;
		if (read->level != HISTORY_LINEARIZABLE) {
			if (!bank)
				check_loose(s, read);
			continue;
		}
		before = read_before(s, k);
		if (before)
			rc = explain_read(s, before, read, e);
		if (!rc && *verdict == VERDICT_HOLDS)
			rc = explain_read(s, NULL, read, e);
	}
	return rc;
}

static void conclude(struct sums *s, uint32_t keys, uint32_t reads)
{
	struct checker *c = s->c;

	if (c->judgement->verdict != VERDICT_HOLDS)
		return;
	if (s->undecided) {
		checker_undecided(
			c,
			"%u of %u reads were undecided at the limit of steps (no other violations)",
			s->undecided, reads);
		checker_say(c, "The first of them:\n");
		checker_tell(c, s->undecided_read);
	} else if (c->h->kind == HISTORY_BANK) {
		checker_holds(
			c, "%u reads of %u accounts: the total is constant, each read is explained",
			reads, s->places);
	} else {
		checker_holds(c, "%u reads of %u counters: each is explained", reads, keys);
	}
}

int check_sums(struct checker *c, struct err *e)
{
	const struct history *h = c->h;
	struct sums s = {.c = c};
	uint32_t keys = 0, reads = 0;
	int rc = gather(&s, e);

	for (uint32_t from = 0, to; !rc && from < s.order_n; from = to) {
		uint32_t key = h->operations[s.order[from]].key;
		for (to = from; to < s.order_n && h->operations[s.order[to]].key == key;)
			to++;
		begin_key(&s, from, to);
		rc = check_key(&s, e);
		keys++;
		reads += s.reads_n;
		if (c->judgement->verdict != VERDICT_HOLDS)
			break;
	}
	if (!rc)
		conclude(&s, keys, reads);
	free(s.order);
	free(s.over);
	free(s.reads);
	free(s.unknown);
	free(s.changes);
	free(s.sources);
	free(s.settled);
	free(s.difference);
	return rc;
}
