/* One quantity that is measured on several sides in the same runs. The first side is this drover.
 *
 * Its figures are NAME, the first side's value divided by the second's, which has the goal;
 * NAME_to_SIDE, the same for further sides; and NAME_SIDE, each side's own value. */
#ifndef DROVER_TESTS_BENCH_COMPARISON_H
#define DROVER_TESTS_BENCH_COMPARISON_H

#include "tests/bench/bench.h"

#define SIDES_MAX 3

struct side {
	const char *name, *title; /* in figure names; for people */
};

struct comparison {
	const char *name, *what, *unit, *method;
	double goal, own_goal; /* of the ratio; of the first side's value. 0: none */
	bool at_most;
	const struct side *sides[SIDES_MAX]; /* unused ones are NULL */
	struct figure values[SIDES_MAX];
};

/* The side whose turn it is. Each run begins with another side. */
static inline unsigned comparison_turn(unsigned run, unsigned turn, unsigned sides_n)
{
	return (run + turn) % sides_n;
}

static inline void comparison_add(struct comparison *c, unsigned i, const struct side *side,
				  double value)
{
	c->sides[i] = side;
	figure_add(&c->values[i], value);
}

static inline void comparison_print_ratio(const struct comparison *c, unsigned i)
{
	char name[96], what[160];
	struct figure f = {.name = i == 1 ? c->name : name,
			   .what = what,
			   .unit = "times",
			   .goal = i == 1 ? c->goal : 0,
			   .no_goal = i > 1 || c->goal == 0,
			   .at_most = c->at_most,
			   .method = c->method};

	snprintf(name, sizeof name, "%s_to_%s", c->name, c->sides[i]->name);
	snprintf(what, sizeof what, "%s, against %s", i == 1 ? c->what : "  the same",
		 c->sides[i]->title);
	for (unsigned run = 0; run < c->values[i].n; run++)
		figure_add(&f, c->values[0].runs[run] / c->values[i].runs[run]);
	bench_tell(&f);
}

static inline void comparison_print_side(const struct comparison *c, unsigned i, bool has_goal)
{
	char name[96], what[64];
	struct figure f = c->values[i];

	snprintf(name, sizeof name, "%s_%s", c->name, c->sides[i]->name);
	snprintf(what, sizeof what, "  %s", c->sides[i]->title);
	f.name = name;
	f.what = what;
	f.unit = c->unit;
	f.goal = has_goal ? c->own_goal : 0;
	f.no_goal = !has_goal;
	f.at_most = c->at_most;
	f.method = "the same runs";
	bench_tell(&f);
}

static inline void comparison_print(const struct comparison *c)
{
	for (unsigned i = 1; i < SIDES_MAX && c->sides[i]; i++)
		comparison_print_ratio(c, i);
	for (unsigned i = 0; i < SIDES_MAX && c->sides[i]; i++)
		comparison_print_side(c, i, i == 0 && c->own_goal > 0);
}

#endif
