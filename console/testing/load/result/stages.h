/* Chooses the rates of a load test that runs in stages: those of --stages, or those of a search for
 * the highest rate that keeps the bound of --find-limit. Rates are those of all workers together.
 *
 * A stage keeps the bound if its metrics do and at least STAGES_ACHIEVED of its rate was achieved.
 * One stage can be lucky or unlucky, so a rate has failed only if it failed twice (or once, by
 * far), and the limit must have been kept twice. With both flags, the stages end at the first rate
 * that fails. Otherwise the search runs as fast as possible once, to learn where to look, and then
 * bisects until the limit is within STAGES_PRECISION of a rate that failed.
 *
 * All functions are pure: every worker has the same list of stages, and so comes to the same rate.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RESULT_STAGES_H
#define DROVER_CONSOLE_TESTING_LOAD_RESULT_STAGES_H

#include "console/testing/load/result/limits.h"

#define STAGES_ACHIEVED 0.95
#define STAGES_PRECISION 0.05
#define STAGES_RATES_MAX 50 /* leaves some of RESULT_STAGES_MAX for repetitions */

struct stages_plan {
	double rates[STAGES_RATES_MAX];
	size_t rates_n;
	char bound_text[RESULT_BOUND_MAX];
	struct limits bound; /* what must be true, unlike those of --fail-if */
};

/* `rates`: "1000,2000" or "1000:5000:1000". `bound`: "p99<20ms,errors<1%". Either may be NULL.
 * ERR_INVALID: the text names the flag and says what would be right. */
int stages_plan_read(struct stages_plan *ret_plan, const char *rates, const char *bound,
		     struct err *e);

static inline bool stages_planned(const struct stages_plan *p)
{
	return p->rates_n || p->bound.n;
}

/* Judges the stages so far, and sets all else in `s`. Returns false if there is no next stage. */
bool stages_next(const struct stages_plan *p, struct result_stages *s, double *ret_rate);

/* Operations that succeeded, per second. */
double stage_achieved(const struct result_stage *s);
/* "stage 3: 5,000/s planned, 4,998/s achieved, p99 1.20 ms" for the newest stage. */
void stages_describe_last(const struct result_stages *s, char *ret_text, size_t size);
/* What the search has found, as a sentence or two; "" without a bound. */
void stages_conclusion(const struct result_stages *s, char *ret_text, size_t size);

#endif
