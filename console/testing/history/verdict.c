#include "console/testing/history/verdict.h"

#include "console/testing/history/checker.h"

#include <stdlib.h>
#include <string.h>

#define EXPLANATION_MAX (256u << 10)

const char *verdict_name(enum verdict v)
{
	static const char *const names[] = {"holds", "violated", "undecided"};

	return (unsigned)v < 3 ? names[v] : "?";
}

static void count(const struct history *h, struct history_counts *ret_counts)
{
	*ret_counts = (struct history_counts){
		.events = h->events.n,
		.operations = h->operations_n,
		.ok = h->ok,
		.failed = h->failed,
		.unknown = h->operations_n - h->ok - h->failed,
	};
}

int history_judge(const struct history *h, const struct verdict_limits *limits,
		  struct judgement *ret_judgement, struct err *e)
{
	static int (*const checks[])(struct checker *, struct err *) = {
		[HISTORY_REGISTER] = check_register, [HISTORY_APPEND] = check_append,
		[HISTORY_BANK] = check_sums,	     [HISTORY_SET] = check_set,
		[HISTORY_COUNTER] = check_sums,
	};
	struct judgement judgement = {0};
	struct checker c = {.h = h, .judgement = &judgement};
	int rc;

	c.steps_left = limits && limits->steps ? limits->steps : VERDICT_STEPS;
	c.memory_bytes = limits && limits->memory_bytes ? limits->memory_bytes : VERDICT_MEMORY;
	buf_init(&c.text, EXPLANATION_MAX);
	count(h, &judgement.counts);
	rc = checks[h->kind](&c, e);
	if (!rc && judgement.verdict != VERDICT_HOLDS) {
		/* If the text is too long, its end is cut off. */
		c.text.failed = false;
		judgement.explanation = strdup(buf_str(&c.text));
		if (!judgement.explanation)
			rc = err_set(e, ERR_NOMEM, "no memory for an explanation");
	}
	buf_done(&c.text);
	if (!rc)
		*ret_judgement = judgement;
	return rc;
}

void judgement_done(struct judgement *j)
{
	free(j->explanation);
	j->explanation = NULL;
}
