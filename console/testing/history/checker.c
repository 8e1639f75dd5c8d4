#include "console/testing/history/checker.h"

#include <inttypes.h>
#include <stdlib.h>

#define LIST_SHOWN_MAX 40 /* maximum number of list elements shown, the last ones */

void checker_holds(struct checker *c, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(c->judgement->summary, sizeof c->judgement->summary, fmt, ap);
	va_end(ap);
	c->judgement->verdict = VERDICT_HOLDS;
}

void checker_undecided(struct checker *c, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(c->judgement->summary, sizeof c->judgement->summary, fmt, ap);
	va_end(ap);
	c->judgement->verdict = VERDICT_UNDECIDED;
}

void checker_violated(struct checker *c, const char *anomaly, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(c->judgement->summary, sizeof c->judgement->summary, fmt, ap);
	va_end(ap);
	snprintf(c->judgement->anomaly, sizeof c->judgement->anomaly, "%s", anomaly);
	c->judgement->verdict = VERDICT_VIOLATED;
}

void checker_say(struct checker *c, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&c->text, fmt, ap);
	va_end(ap);
}

struct checker_name checker_name(const struct checker *c, uint32_t symbol)
{
	struct checker_name name;
	struct buf b;

	buf_init(&b, 8u * HISTORY_TEXT_MAX);
	symbols_print(&b, &c->h->symbols, symbol);
	snprintf(name.text, sizeof name.text, "%s", buf_str(&b));
	buf_done(&b);
	return name;
}

/* --- describing an operation --- */

static void put(struct checker *c, uint32_t symbol)
{
	symbols_print(&c->text, &c->h->symbols, symbol);
}

static void put_elements(struct checker *c, size_t first, uint32_t count)
{
	uint32_t from = count > LIST_SHOWN_MAX ? count - LIST_SHOWN_MAX : 0;

	checker_say(c, from ? "[%u more, " : "[", from);
	for (uint32_t i = from; i < count; i++) {
		if (i > from)
			checker_say(c, " ");
		put(c, c->h->listed.p[first + i]);
	}
	checker_say(c, "]");
}

static void put_steps(struct checker *c, const struct operation *o)
{
	static const char *const reads[] = {"reads ", "", "locks "};

	for (uint32_t i = 0; i < o->count; i++) {
		const struct micro *m = &c->h->micros[o->first + i];
		checker_say(c, "%s%s", i ? ", " : "", m->append ? "appends " : reads[m->mode]);
		if (m->append) {
			put(c, m->value);
			checker_say(c, " to ");
		}
		put(c, m->key);
		if (!m->append && o->outcome == HISTORY_OK) {
			checker_say(c, " = ");
			put_elements(c, m->first, m->count);
		}
	}
}

static void put_read(struct checker *c, const struct operation *o)
{
	static const char *const levels[] = {"", " (session)", " (stale)"};

	checker_say(c, "reads");
	if (o->key != SYMBOL_NULL) {
		checker_say(c, " ");
		put(c, o->key);
	}
	checker_say(c, "%s", levels[o->level]);
	if (o->outcome != HISTORY_OK)
		return;
	checker_say(c, ": ");
	if (c->h->kind == HISTORY_REGISTER) {
		put(c, o->got);
	} else if (c->h->kind == HISTORY_COUNTER) {
		checker_say(c, "%" PRId64, o->amount);
	} else if (c->h->kind == HISTORY_SET) {
		put_elements(c, o->first, o->count);
	} else {
		for (uint32_t i = 0; i < o->count; i++) {
			checker_say(c, "%s", i ? ", " : "");
			put(c, c->h->accounts[i]);
			checker_say(c, " %" PRId64, c->h->balances[o->first + i]);
		}
	}
}

static void put_call(struct checker *c, const struct operation *o)
{
	switch (o->op) {
	case HISTORY_READ:
		put_read(c, o);
		return;
	case HISTORY_TXN:
		put_steps(c, o);
		return;
	case HISTORY_TRANSFER:
		checker_say(c, "transfers %" PRId64 " from ", o->amount);
		put(c, c->h->accounts[o->from]);
		checker_say(c, " to ");
		put(c, c->h->accounts[o->to]);
		return;
	case HISTORY_WRITE:
		checker_say(c, "writes ");
		put(c, o->value);
		break;
	case HISTORY_CAS:
		checker_say(c, "sets, if it is ");
		put(c, o->expected);
		checker_say(c, ", ");
		put(c, o->value);
		break;
	default:
		checker_say(c, "adds ");
		if (c->h->kind == HISTORY_SET)
			put(c, o->value);
		else
			checker_say(c, "%" PRId64, o->amount);
		break;
	}
	if (o->key != SYMBOL_NULL) {
		checker_say(c, " to ");
		put(c, o->key);
	}
}

void checker_tell(struct checker *c, const struct operation *o)
{
	char lines[32];

	if (o->completed)
		snprintf(lines, sizeof lines, "%u-%u", line_of(o->invoked), line_of(o->completed));
	else
		snprintf(lines, sizeof lines, "%u-", line_of(o->invoked));
	checker_say(c, "  lines %-13s process %-3u ", lines, o->process);
	put_call(c, o);
	if (o->outcome == HISTORY_FAIL)
		checker_say(c, " (failed)");
	else if (o->outcome == HISTORY_UNKNOWN)
		checker_say(c, " (outcome unknown)");
	else if (o->not_done)
		checker_say(c, " (refused: condition not met)");
	else if (o->op != HISTORY_READ)
		checker_say(c, " (ok)");
	checker_say(c, "\n");
}

static int by_key(const void *a, const void *b, void *ctx)
{
	const struct history *h = ctx;
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	if (h->operations[x].key != h->operations[y].key)
		return h->operations[x].key < h->operations[y].key ? -1 : 1;
	return (x > y) - (x < y);
}

void checker_sort_by_key(const struct history *h, uint32_t *order, size_t n)
{
	qsort_r(order, n, sizeof *order, by_key, (void *)(uintptr_t)h);
}
