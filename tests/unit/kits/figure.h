/* A result that `make bench` prints: the values of several runs, their median, and the goal. */
#ifndef DROVER_TESTS_UNIT_KITS_FIGURE_H
#define DROVER_TESTS_UNIT_KITS_FIGURE_H

#include <stdio.h>

#define FIGURE_RUNS_MAX 100

struct figure {
	const char *name; /* "random_writes" */
	const char *what; /* description for people */
	const char *unit;
	double goal;
	bool at_most;	       /* the goal is a maximum, not a minimum */
	bool no_goal;	       /* has no goal, but explains another result */
	double worst_at_most;  /* not 0: maximum for every single run */
	const char *reference; /* what others reach, or the reason for the goal */
	const char *method;
	unsigned n;
	double runs[FIGURE_RUNS_MAX];
};

/* Values beyond FIGURE_RUNS_MAX are dropped. */
void figure_add(struct figure *f, double value);
double figure_median(const struct figure *f); /* 0 without runs */
double figure_worst(const struct figure *f);
bool figure_met(const struct figure *f);

/* Prints a row of the table and one line of JSON. */
void figure_row(FILE *out, const struct figure *f);
void figure_json(FILE *out, const struct figure *f);

#endif
