#include "console/testing/load/result/stages.h"

#include "console/text/text.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RATE_MAX 1e9
#define GROWTH 1.25	/* of the rate, while none has failed */
#define FAR_BEHIND 0.75 /* share of its rate below which a stage is not repeated */
#define LOWEST 0.01	/* share of the highest throughput below which the search gives up */

/* --- the flags --- */

static bool read_rate(const char **p, double *ret_rate)
{
	const char *at = *p + strspn(*p, " ");
	size_t digits = strspn(at, "0123456789.");
	char *end;

	*ret_rate = strtod(at, &end);
	if (end != at + digits)
		return false;
	if (*end == 'k') {
		*ret_rate *= 1000;
		end++;
	}
	*p = end + strspn(end, " ");
	return *ret_rate > 0 && *ret_rate <= RATE_MAX;
}

/* RATE or FROM:TO:STEP */
static bool read_range(const char **p, double *ret_from, double *ret_to, double *ret_step)
{
	if (!read_rate(p, ret_from))
		return false;
	*ret_to = *ret_step = *ret_from;
	if (**p != ':')
		return true;
	++*p;
	if (!read_rate(p, ret_to) || **p != ':')
		return false;
	++*p;
	return read_rate(p, ret_step) && *ret_to >= *ret_from;
}

static int read_rates(struct stages_plan *plan, const char *text, struct err *e)
{
	for (const char *p = text;; p++) {
		double from, to, step;
		if (!read_range(&p, &from, &to, &step) || (*p && *p != ','))
			return err_set(e, ERR_INVALID,
				       "--stages takes operations per second above 0, such as "
				       "1000,2000,5000, or FROM:TO:STEP, such as 1000:5000:1000; "
				       "not '%.60s'",
				       text);
		for (int i = 0; from + i * step <= to * (1 + 1e-9); i++) {
			if (plan->rates_n == STAGES_RATES_MAX)
				return err_set(e, ERR_INVALID,
					       "--stages has more than %d rates; use larger steps",
					       STAGES_RATES_MAX);
			plan->rates[plan->rates_n++] = from + i * step;
		}
		if (!*p)
			return 0;
	}
}

static int read_bound(struct stages_plan *plan, const char *text, struct err *e)
{
	char parts[RESULT_BOUND_MAX], *rest = parts, *part;

	if (strlen(text) >= sizeof parts)
		return err_set(e, ERR_INVALID, "--find-limit has more than %zu characters",
			       sizeof parts - 1);
	snprintf(parts, sizeof parts, "%s", text);
	snprintf(plan->bound_text, sizeof plan->bound_text, "%s", text);
	while ((part = strsep(&rest, ","))) {
		if (limits_add(&plan->bound, part, e))
			return err_wrap(e, "--find-limit");
		const struct limit *l = &plan->bound.items[plan->bound.n - 1];
		if (!l->less || metric_table[l->metric].more_is_better ||
		    (l->phase != LIMIT_EVERY && l->phase != LIMIT_MIXED))
			return err_set(e, ERR_INVALID,
				       "--find-limit takes upper bounds for the latency or errors "
				       "of all operations, such as 'p99<20ms' or "
				       "'p99<20ms,errors<1%%'; not '%s'",
				       part);
		if (l->value == 0 && !l->or_equal)
			return err_set(e, ERR_INVALID,
				       "--find-limit: '%s' can never be kept; did you mean <=?",
				       part);
	}
	return 0;
}

int stages_plan_read(struct stages_plan *ret_plan, const char *rates, const char *bound,
		     struct err *e)
{
	struct stages_plan plan = {0};
	int rc = rates ? read_rates(&plan, rates, e) : 0;

	if (!rc && bound)
		rc = read_bound(&plan, bound, e);
	for (size_t i = 1; !rc && bound && i < plan.rates_n; i++) {
		if (plan.rates[i] <= plan.rates[i - 1])
			rc = err_set(e, ERR_INVALID,
				     "with --find-limit, the rates of --stages must increase");
	}
	if (!rc)
		*ret_plan = plan;
	return rc;
}

/* --- judging --- */

double stage_achieved(const struct result_stage *s)
{
	return s->duration_ms ? (double)s->counts.ops * 1000 / (double)s->duration_ms : 0;
}

static double measured(const struct result_stage *s, const struct limit *l)
{
	if (l->metric == METRIC_ERRORS)
		return limit_errors(l, &s->counts);
	return (double)s->latency_us[l->metric] / 1000;
}

static enum result_verdict judge(const struct stages_plan *p, const struct result_stage *s)
{
	double planned = s->rate * (double)s->duration_ms / 1000;

	if (s->rate == 0)
		return STAGE_UNJUDGED;
	if (s->counts.ops == 0 || (double)s->counts.ops + 1 < STAGES_ACHIEVED * planned)
		return STAGE_BEHIND;
	for (size_t i = 0; i < p->bound.n; i++) {
		if (!limit_is_true(&p->bound.items[i], measured(s, &p->bound.items[i])))
			return STAGE_EXCEEDED;
	}
	return p->bound.n ? STAGE_KEPT : STAGE_UNJUDGED;
}

struct votes {
	unsigned kept, failed;
};

static struct votes votes_for(const struct result_stages *s, double rate)
{
	struct votes v = {0};

	for (size_t i = 0; i < s->n; i++) {
		const struct result_stage *stage = &s->items[i];
		/* Compare with a tolerance, because JSON may have rounded the rates. */
		if (fabs(stage->rate - rate) > rate * 1e-9)
			continue;
		if (stage->verdict == STAGE_KEPT)
			v.kept++;
		else
			v.failed += stage_achieved(stage) < FAR_BEHIND * rate && !v.kept ? 2 : 1;
	}
	return v;
}

/* What is known of the limit. 0: no such rate. */
struct bracket {
	double high; /* the lowest rate that has failed */
	double low;  /* the highest rate below it that was kept more often than not */
	double open; /* a rate between them that must be repeated */
};

static struct bracket bracket_of(const struct result_stages *s)
{
	struct bracket b = {0};

	for (size_t i = 0; i < s->n; i++) {
		double rate = s->items[i].rate;
		if (rate > 0 && votes_for(s, rate).failed >= 2 && (!b.high || rate < b.high))
			b.high = rate;
	}
	for (size_t i = 0; i < s->n; i++) {
		double rate = s->items[i].rate;
		struct votes v = votes_for(s, rate);
		if (rate == 0 || (b.high && rate >= b.high))
			continue;
		if (v.kept > v.failed)
			b.low = fmax(b.low, rate);
		else
			b.open = rate;
	}
	return b;
}

/* --- the next rate; 0: none --- */

static double three_digits(double rate)
{
	double unit = pow(10, floor(log10(rate)) - 2);

	return round(rate / unit) * unit;
}

static double next_listed(const struct stages_plan *p, const struct bracket *b)
{
	for (size_t i = 0; i < p->rates_n && !b->high; i++) {
		if (p->rates[i] > b->low * (1 + 1e-9))
			return p->rates[i];
	}
	return 0;
}

static double next_searched(const struct result_stages *s, const struct bracket *b)
{
	double most = stage_achieved(&s->items[0]);

	if (most == 0)
		return 0;
	if (!b->high)
		return three_digits(b->low ? b->low * GROWTH : most);
	if (!b->low)
		return b->high / 2 < LOWEST * most ? 0 : three_digits(b->high / 2);
	return b->high - b->low > STAGES_PRECISION * b->high ? three_digits((b->low + b->high) / 2)
							     : 0;
}

bool stages_next(const struct stages_plan *p, struct result_stages *s, double *ret_rate)
{
	double rate;

	snprintf(s->bound, sizeof s->bound, "%s", p->bound_text);
	for (size_t i = 0; i < s->n; i++)
		s->items[i].verdict = judge(p, &s->items[i]);
	if (!p->bound.n) {
		rate = s->n < p->rates_n ? p->rates[s->n] : 0;
	} else if (!p->rates_n && s->n == 0) {
		*ret_rate = 0;
		return true;
	} else {
		struct bracket b = bracket_of(s);
		s->limit = b.low;
		rate = b.open ? b.open : p->rates_n ? next_listed(p, &b) : next_searched(s, &b);
		if (!rate && b.low && votes_for(s, b.low).kept < 2)
			rate = b.low;
	}
	s->finished = rate == 0;
	*ret_rate = rate;
	return rate > 0 && s->n < RESULT_STAGES_MAX;
}

/* --- texts --- */

static void put_rate(struct text *t, double rate)
{
	char text[METRIC_TEXT_MAX];

	metric_text(METRIC_OPS, rate, text);
	text_put(t, "%s", text);
}

void stages_describe_last(const struct result_stages *s, char *ret_text, size_t size)
{
	const struct result_stage *last = &s->items[s->n - 1];
	struct text t = text_in(ret_text, size);
	char p99[METRIC_TEXT_MAX];

	text_put(&t, "stage %zu: ", s->n);
	if (last->rate > 0)
		put_rate(&t, last->rate);
	text_put(&t, "%s", last->rate > 0 ? " planned, " : "as fast as possible, ");
	put_rate(&t, stage_achieved(last));
	metric_text(METRIC_P99, (double)last->latency_us[METRIC_P99] / 1000, p99);
	text_put(&t, " achieved, p99 %s", p99);
}

void stages_conclusion(const struct result_stages *s, char *ret_text, size_t size)
{
	struct text t = text_in(ret_text, size);
	struct bracket b = bracket_of(s);

	if (!s->bound[0])
		return;
	if (!s->finished)
		text_put(&t, "The search did not finish. ");
	if (s->limit == 0) {
		text_put(&t, "No rate kept %s", s->bound);
		if (b.high) {
			text_put(&t, ", down to ");
			put_rate(&t, b.high);
		}
		text_put(&t, ".");
		return;
	}
	text_put(&t, "%s: ", !s->finished ? "Best so far" : b.high ? "Limit" : "Highest stage");
	put_rate(&t, s->limit);
	text_put(&t, " keeps %s", s->bound);
	if (b.high) {
		text_put(&t, "; ");
		put_rate(&t, b.high);
		text_put(&t, " does not");
	}
	text_put(&t, ".");
	if (s->finished && !b.high)
		text_put(&t, " The limit may be higher.");
	else if (s->items[0].rate == 0 && s->limit >= 0.8 * stage_achieved(&s->items[0]))
		text_put(&t, " That is about all these connections can send, so a higher "
			     "--concurrency may find more.");
}
