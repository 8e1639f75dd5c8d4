/* Checks registers for linearizability, key by key (verdict.h). register_search.h does the search.
 *
 * To explain a violation, the key's history is cut where it stops being linearizable, so that the
 * operation that ends there is the one that cannot be placed. Everything that is not needed to show
 * this is then removed from the earlier history, as long as there is still no order: reads are left
 * out, and writes are changed to an unknown outcome, so that they may take effect at any time after
 * they began. Both changes only make an order more likely, so the remaining operations show the
 * violation by themselves. If the limits are too low for this, the explanation is longer than
 * necessary.
 *
 * Reads of level session or stale are not part of that order. They must return a value that was
 * there or may have been there. In addition, a session read must not return a value that was
 * overwritten before something that its own process has written or read.
 */
#include "console/testing/history/checker.h"
#include "console/testing/history/register_search.h"

#include <stdlib.h>
#include <string.h>

/* An explanation may take some seconds, but not minutes. A single attempt has its own limit, so
 * that one without a result cannot use up all the time. */
#define REDUCE_STEPS 10000000u
#define TRY_STEPS 400000u
#define LOOKED_AT_A_STEP 16 /* operations examined in one step, for a session or stale read */
#define SET_UP_STEPS 8	    /* for each operation of a search */
#define CHUNK_OF_ALL 16	    /* smallest chunk while all kinds are weakened together */
#define DROP_ROUNDS 64
#define REDUCE_MEMORY (64u << 20)
#define ORDER_SHOWN_MAX 8 /* number of operations shown from the end of the earlier order */

struct register_check {
	struct checker *c;
	uint32_t *order; /* operations by key, and then in order of time */
	uint32_t order_n;
	/* For the current key: */
	const uint32_t *at;
	uint32_t n;
	struct register_op *ops, *fewer;
	uint32_t *linear;
	/* For all keys: */
	uint64_t loose_left; /* steps for session and stale reads: as many as for everything else */
	uint32_t keys, undecided;
	enum register_found bound;
	uint32_t undecided_key;
};

/* --- collecting the operations --- */

static int gather(struct register_check *r, struct err *e)
{
	const struct history *h = r->c->h;
	size_t n = (size_t)h->operations_n + 1;

	r->order = calloc(n, sizeof *r->order);
	r->ops = calloc(n, sizeof *r->ops);
	r->fewer = calloc(n, sizeof *r->fewer);
	r->linear = calloc(n, sizeof *r->linear);
	if (!r->order || !r->ops || !r->fewer || !r->linear)
		return err_set(e, ERR_NOMEM, "no memory to judge registers");
	for (uint32_t i = 0; i < h->operations_n; i++) {
		const struct operation *o = &h->operations[i];
		if (o->outcome == HISTORY_OK ||
		    (o->outcome == HISTORY_UNKNOWN && o->op != HISTORY_READ))
			r->order[r->order_n++] = i;
	}
	checker_sort_by_key(h, r->order, r->order_n);
	return 0;
}

static const struct operation *op_at(const struct register_check *r, uint32_t i)
{
	return &r->c->h->operations[r->at[i]];
}

/* Returns the key's operations as they were known immediately after an event. */
static uint32_t build(const struct register_check *r, uint32_t until, struct register_op *ops)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < r->n && op_at(r, i)->invoked <= until; i++) {
		const struct operation *o = op_at(r, i);
		bool open = operation_end(o) > until;
		struct register_op *op = &ops[n];
		if (o->op == HISTORY_READ && (open || o->level != HISTORY_LINEARIZABLE))
			continue;
		*op = (struct register_op){.optional = open,
					   .invoked = o->invoked,
					   .completed = o->completed,
					   .value = o->value,
					   .expected = o->expected,
					   .source = r->at[i]};
		if (o->op == HISTORY_READ) {
			op->kind = REGISTER_READ;
			op->value = op->expected = o->got;
		} else if (o->op == HISTORY_WRITE) {
			op->kind = REGISTER_WRITE;
			op->expected = o->value;
		} else {
			op->kind = o->not_done && !open ? REGISTER_OTHER : REGISTER_CAS;
		}
		n++;
	}
	return n;
}

static int search(const struct register_check *r, const struct register_op *ops, uint32_t n,
		  uint64_t *steps_left, enum register_found *ret_found, uint32_t *ret_linear_n,
		  struct err *e)
{
	struct register_bounds bounds = {steps_left, r->c->memory_bytes};
	uint64_t set_up = SET_UP_STEPS * (uint64_t)n;

	/* Setting up a search counts as work too. */
	*steps_left -= *steps_left < set_up ? *steps_left : set_up;
	return register_search(ops, n, r->c->h->initial, &bounds, ret_found,
			       ret_linear_n ? r->linear : NULL, ret_linear_n, e);
}

/* --- explaining a violation --- */

static int compare_u32(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

/* Finds the first completion after which there is no order. */
static int find_end(const struct register_check *r, uint32_t *ret_until, struct err *e)
{
	uint32_t low = 0, high = r->n, end = NEVER;
	uint64_t steps_left = REDUCE_STEPS;
	uint32_t *ends = r->linear;

	/* Bisect the sorted completions. Operations that complete after the cut count as open. */
	for (uint32_t i = 0; i < r->n; i++)
		ends[i] = operation_end(op_at(r, i));
	qsort(ends, r->n, sizeof *ends, compare_u32);
	while (high > 0 && ends[high - 1] == NEVER)
		high--;
	while (low < high) {
		uint32_t middle = low + (high - low) / 2;
		enum register_found found;
		uint32_t n = build(r, ends[middle], r->fewer);
		int rc = search(r, r->fewer, n, &steps_left, &found, NULL, e);
		if (rc)
			return rc;
		/* If a search reaches its limit, an order is assumed. The end found is then only
		 * later than necessary. */
		if (found == REGISTER_NOT) {
			high = middle;
			end = ends[middle];
		} else {
			low = middle + 1;
		}
	}
	*ret_until = end == NEVER ? ends[low - 1] : end;
	return 0;
}

static bool is_read(const struct register_op *op)
{
	return op->kind == REGISTER_READ || op->kind == REGISTER_OTHER;
}

enum weaken { WEAKEN_OTHERS = 1, WEAKEN_READS = 2, WEAKEN_WRITES = 4 };

static bool is_to_weaken(const struct register_op *op, unsigned what)
{
	if (op->kind == REGISTER_OTHER)
		return what & WEAKEN_OTHERS;
	return what & (op->kind == REGISTER_READ ? WEAKEN_READS : WEAKEN_WRITES);
}

/* Copies ops with the operations from .. to weakened: reads are removed, or writes get an unknown
 * outcome, or both. */
static uint32_t weaken(const struct register_op *ops, uint32_t n, uint32_t from, uint32_t to,
		       unsigned what, struct register_op *ret_ops)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < n; i++) {
		bool chosen = i >= from && i < to && is_to_weaken(&ops[i], what);
		if (chosen && is_read(&ops[i]))
			continue;
		ret_ops[kept] = ops[i];
		if (chosen)
			ret_ops[kept].optional = true;
		kept++;
	}
	return kept;
}

static bool any_to_weaken(const struct register_op *ops, uint32_t from, uint32_t to, unsigned what)
{
	for (uint32_t i = from; i < to; i++) {
		if (!ops[i].optional && is_to_weaken(&ops[i], what))
			return true;
	}
	return false;
}

/* Weakens as many of the n operations as possible, while there is still no order. Tries chunks of
 * them, which get smaller down to `least` (1 or more). Within one size it begins with the oldest,
 * because they matter least. */
static int reduce(struct register_check *r, uint32_t *n, unsigned what, uint32_t least,
		  struct err *e)
{
	uint64_t steps_left = REDUCE_STEPS;

	for (uint32_t chunk = *n; chunk >= least && steps_left > 0; chunk /= 2) {
		for (uint32_t from = 0; from < *n && steps_left > 0;) {
			uint32_t to = from + chunk < *n ? from + chunk : *n, fewer;
			uint64_t a_try = TRY_STEPS + SET_UP_STEPS * (uint64_t)*n;
			enum register_found found = REGISTER_STEPS;
			a_try = steps_left < a_try ? steps_left : a_try;
			steps_left -= a_try;
			if (any_to_weaken(r->ops, from, to, what)) {
				fewer = weaken(r->ops, *n, from, to, what, r->fewer);
				int rc = search(r, r->fewer, fewer, &a_try, &found, NULL, e);
				if (rc)
					return rc;
			}
			steps_left += a_try;
			if (found == REGISTER_NOT) {
				memcpy(r->ops, r->fewer, fewer * sizeof *r->ops);
				/* The following operations have moved to the place of the removed
				 * ones. */
				to -= *n - fewer;
				*n = fewer;
			}
			from = to;
		}
	}
	return 0;
}

/* Removes writes of unknown outcome whose value no remaining operation has read, because nobody can
 * notice them. */
static void drop_unnoticed(const struct register_check *r, uint32_t *n)
{
	uint32_t *got = r->linear;

	for (unsigned round = 0; round < DROP_ROUNDS; round++) {
		uint32_t got_n = 0, kept = 0;
		for (uint32_t i = 0; i < *n; i++) {
			if (r->ops[i].kind == REGISTER_OTHER)
				return;
			if (r->ops[i].kind != REGISTER_WRITE)
				got[got_n++] = r->ops[i].expected;
		}
		qsort(got, got_n, sizeof *got, compare_u32);
		for (uint32_t i = 0; i < *n; i++) {
			const struct register_op *op = &r->ops[i];
			if (!op->optional ||
			    bsearch(&op->value, got, got_n, sizeof *got, compare_u32))
				r->ops[kept++] = *op;
		}
		if (kept == *n)
			return;
		*n = kept;
	}
}

static void tell_reduced(const struct register_check *r, uint32_t n)
{
	struct checker *c = r->c;

	checker_say(c, "These operations have no sequential order in which each takes effect\n"
		       "between its two lines:\n");
	for (uint32_t i = 0; i < n; i++) {
		const struct register_op *op = &r->ops[i];
		const struct operation *o = &c->h->operations[op->source];
		checker_tell(c, o);
		if (op->optional && o->outcome == HISTORY_OK)
			checker_say(c, "%23s(even if it took effect later, or never)\n", "");
	}
}

/* Shows a possible order of the operations that were over before the one that cannot be placed. */
static int tell_before(struct register_check *r, uint32_t until, struct err *e)
{
	struct checker *c = r->c;
	uint64_t steps_left = REDUCE_STEPS;
	enum register_found found;
	uint32_t n = build(r, until - 1, r->fewer), linear_n = 0;
	uint32_t value = c->h->initial;
	int rc = search(r, r->fewer, n, &steps_left, &found, &linear_n, e);

	if (rc || found != REGISTER_LINEARIZABLE)
		return rc;
	checker_say(c,
		    "Everything before line %u is linearizable, for example in an order that ends "
		    "with\n",
		    line_of(until));
	for (uint32_t i = 0; i < linear_n; i++) {
		const struct register_op *op = &r->fewer[r->linear[i]];
		if (op->kind == REGISTER_WRITE || op->kind == REGISTER_CAS)
			value = op->value;
		if (i + ORDER_SHOWN_MAX >= linear_n)
			checker_tell(c, &c->h->operations[op->source]);
	}
	checker_say(c, "and leaves %s.\n", checker_name(c, value).text);
	return 0;
}

static int violated(struct register_check *r, struct err *e)
{
	struct checker *c = r->c;
	uint32_t until = 0, n;
	int rc;

	if (c->memory_bytes > REDUCE_MEMORY)
		c->memory_bytes = REDUCE_MEMORY;
	rc = find_end(r, &until, e);

	if (rc)
		return rc;
	const struct operation *culprit = &c->h->operations[c->h->events.p[until - 1] / 2];
	checker_violated(c, "not linearizable",
			 "key %s is linearizable up to line %u, not with line %u: the operation of "
			 "process %u that began in line %u cannot be placed",
			 checker_name(c, op_at(r, 0)->key).text, line_of(until) - 1, line_of(until),
			 culprit->process, line_of(culprit->invoked));
	checker_say(c, "The operation that cannot be placed:\n");
	checker_tell(c, culprit);
	n = build(r, until, r->ops);
	/* Any earlier unknown write may be the reason for a failed compare-and-set, so each search
	 * takes long while there are some. Therefore this first weakens all kinds at once, to get
	 * close to the error, and then one kind after the other, down to the minimum. */
	rc = reduce(r, &n, WEAKEN_OTHERS, n, e);
	if (!rc)
		rc = reduce(r, &n, WEAKEN_OTHERS | WEAKEN_READS | WEAKEN_WRITES, CHUNK_OF_ALL, e);
	drop_unnoticed(r, &n);
	if (!rc)
		rc = reduce(r, &n, WEAKEN_OTHERS | WEAKEN_READS, 1, e);
	if (!rc)
		rc = reduce(r, &n, WEAKEN_WRITES, 1, e);
	if (rc)
		return rc;
	drop_unnoticed(r, &n);
	tell_reduced(r, n);
	return tell_before(r, until, e);
}

/* --- session and stale reads --- */

/* Whether a value had certainly been overwritten when an operation began. */
static bool was_gone(const struct register_check *r, uint32_t value, uint32_t began)
{
	if (value == r->c->h->initial && began == 0)
		return false;
	for (uint32_t i = 0; i < r->n; i++) {
		const struct operation *o = op_at(r, i);
		if (o->op != HISTORY_READ && !o->not_done && o->value == value &&
		    operation_end(o) > began)
			return false;
	}
	return true;
}

/* Returns the only operation that wrote a value; NULL if there are several or none. */
static const struct operation *writer_of(const struct register_check *r, uint32_t value)
{
	const struct operation *writer = NULL;

	for (uint32_t i = 0; i < r->n; i++) {
		const struct operation *o = op_at(r, i);
		if (o->op == HISTORY_READ || o->not_done || o->value != value)
			continue;
		if (writer)
			return NULL;
		writer = o;
	}
	return writer;
}

/* Returns the last write that the process knew before its read (operation `number` of the key): its
 * own, or one whose value it has read. */
static const struct operation *known_before(const struct register_check *r, uint32_t number)
{
	const struct operation *read = op_at(r, number);

	while (number-- > 0) {
		const struct operation *o = op_at(r, number), *writer = NULL;
		if (o->process != read->process || operation_end(o) > read->invoked || o->not_done)
			continue;
		writer = o->op == HISTORY_READ ? writer_of(r, o->got) : o;
		if (writer)
			return writer;
	}
	return NULL;
}

static void check_loose(struct register_check *r, uint32_t number)
{
	struct checker *c = r->c;
	const struct operation *read = op_at(r, number);
	bool there = read->got == c->h->initial;
	const struct operation *known;

	for (uint32_t i = 0; i < r->n && !there; i++) {
		const struct operation *o = op_at(r, i);
		there = o->op != HISTORY_READ && !o->not_done && o->value == read->got &&
			o->invoked < read->completed;
	}
	if (!there) {
		checker_violated(c, "invented",
				 "the read in line %u returned %s, which had not been written",
				 line_of(read->completed), checker_name(c, read->got).text);
		checker_tell(c, read);
		return;
	}
	known = read->level == HISTORY_SESSION ? known_before(r, number) : NULL;
	if (!known || known->value == read->got || !was_gone(r, read->got, known->invoked))
		return;
	checker_violated(c, "session",
			 "the session read in line %u returned %s, which is older than what its "
			 "process had already written or read",
			 line_of(read->completed), checker_name(c, read->got).text);
	checker_tell(c, known);
	checker_tell(c, read);
}

/* Compares each such read with all operations of the key. Returns false if the limit of steps is
 * reached. */
static bool check_all_loose(struct register_check *r)
{
	uint64_t steps = r->n / LOOKED_AT_A_STEP + 1;

	for (uint32_t i = 0; i < r->n && r->c->judgement->verdict == VERDICT_HOLDS; i++) {
		const struct operation *o = op_at(r, i);
		if (o->op != HISTORY_READ || o->level == HISTORY_LINEARIZABLE)
			continue;
		if (r->loose_left < steps)
			return false;
		r->loose_left -= steps;
		check_loose(r, i);
	}
	return true;
}

/* --- all keys --- */

static int check_key(struct register_check *r, struct err *e)
{
	struct checker *c = r->c;
	enum register_found found;
	uint32_t n = build(r, NEVER - 1, r->ops);
	int rc = search(r, r->ops, n, &c->steps_left, &found, NULL, e);

	if (rc)
		return rc;
	if (found == REGISTER_NOT)
		return violated(r, e);
	if (!check_all_loose(r) && found == REGISTER_LINEARIZABLE)
		found = REGISTER_STEPS;
	if (found != REGISTER_LINEARIZABLE && r->undecided++ == 0) {
		r->bound = found;
		r->undecided_key = op_at(r, 0)->key;
	}
	return 0;
}

static void conclude(struct register_check *r)
{
	struct checker *c = r->c;

	if (c->judgement->verdict != VERDICT_HOLDS)
		return;
	if (!r->undecided) {
		checker_holds(c, "%u operations on %u keys: linearizable", r->order_n, r->keys);
		return;
	}
	checker_undecided(
		c,
		"%u of %u keys were undecided at the limit of %s, first %s (no other violations)",
		r->undecided, r->keys, r->bound == REGISTER_MEMORY ? "memory" : "steps",
		checker_name(c, r->undecided_key).text);
}

int check_register(struct checker *c, struct err *e)
{
	const struct history *h = c->h;
	struct register_check r = {.c = c, .loose_left = c->steps_left};
	int rc = gather(&r, e);

	for (uint32_t from = 0, to; !rc && from < r.order_n; from = to) {
		uint32_t key = h->operations[r.order[from]].key;
		for (to = from; to < r.order_n && h->operations[r.order[to]].key == key;)
			to++;
		r.at = r.order + from;
		r.n = to - from;
		r.keys++;
		rc = check_key(&r, e);
		if (c->judgement->verdict != VERDICT_HOLDS)
			break;
	}
	if (!rc)
		conclude(&r);
	free(r.order);
	free(r.ops);
	free(r.fewer);
	free(r.linear);
	return rc;
}
