/* Prints the steps of a run while they are done: number, name, result, time, and what was seen. For
 * `check` and `test`. On a terminal each step is a line; it begins before the step does. With -o
 * tsv a finished step is a line on stdout, with -o json they are collected; people then see the
 * same lines on stderr.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_STEP_LIST_H
#define DROVER_CONSOLE_TESTING_CHECK_STEP_LIST_H

#include "console/cli/command.h"

#define STEP_NAME_WIDTH 62 /* width of a step's name in the output; its result follows */
#define STEP_RESULT_COLUMN (STEP_NAME_WIDTH + 6)

struct step_list {
	struct cli *cli;
	FILE *progress; /* for people */
	bool narrow;	/* narrow terminal: results go below the names */
	uint32_t n;	/* steps begun */
	json_t *steps; /* the finished ones: [{"step":1,"name":"…","ok":true,"ms":1.5,"detail":"…"}]
			*/
	const char *name;
	uint64_t begun_us;
};

void step_list_init(struct step_list *l, struct cli *cli);
void step_list_done(struct step_list *l);

/* The name is borrowed until the step ends. */
void step_list_begin(struct step_list *l, const char *name);
void step_list_end(struct step_list *l, bool ok, const char *detail);

/* Prints why the run has ended early, and returns the exit code. ERR_CORRUPT is a violation that
 * the last step has found. */
int step_list_fail(const struct step_list *l, const struct err *e);

#endif
