/* Reads a schedule of faults from a file, in the format of drover-fault-injection(7), "SCHEDULES":
 *
 *   [chaos]
 *   title = The leader is alone
 *
 *   [0s]
 *   do = partition isolate leader
 *   expect = another-leader within 10s
 *
 * It is read with inih, and a line holds at most CONF_LINE_MAX bytes. Pure, except for reading the
 * file.
 */
#ifndef DROVER_CONSOLE_TESTING_FAULTS_SCHEDULE_H
#define DROVER_CONSOLE_TESTING_FAULTS_SCHEDULE_H

#include "common/config/conf.h"

#define SCHEDULE_STEPS_MAX 512
#define SCHEDULE_WORDS_MAX 40 /* of a command */
#define SCHEDULE_WITHIN_MS 10000u

enum schedule_verb {
	SCHEDULE_DO,	 /* a command that must succeed */
	SCHEDULE_FAILS,	 /* a command that must fail */
	SCHEDULE_EXPECT, /* a state that the cluster must reach */
};

enum schedule_state {
	EXPECT_LEADER,	       /* every group has a leader that a majority knows */
	EXPECT_ANOTHER_LEADER, /* and group 1 has another since the last command began */
	EXPECT_QUORUM,
	EXPECT_NO_QUORUM,
	EXPECT_HEALTHY,
	EXPECT_VERIFY, /* all nodes hold the same data */
	EXPECT_STATES
};

struct schedule_step {
	uint64_t at_ms; /* not before this time */
	int line;
	enum schedule_verb verb;
	char text[CONF_LINE_MAX + 2]; /* as written */
	enum schedule_state state;    /* EXPECT */
	uint64_t within_ms;	      /* EXPECT */
};

struct schedule {
	char title[CONF_LINE_MAX + 2];
	uint32_t n;
	struct schedule_step steps[SCHEDULE_STEPS_MAX];
};

/* ERR_CONFIG: "NAME:LINE: what is wrong, and what is allowed". */
int schedule_parse(struct schedule **ret_schedule, FILE *f, const char *name, struct err *e);
/* The same from a path; also ERR_NOT_FOUND. */
int schedule_load(struct schedule **ret_schedule, const char *path, struct err *e);
void schedule_free(struct schedule *s);

const char *schedule_verb_name(enum schedule_verb verb); /* "do" */

#endif
