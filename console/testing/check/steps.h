/* The steps of the correctness run, in three acts: with all nodes; with only a majority of them;
 * with random faults. Each act has its own cluster. A step either proves what its name says or ends
 * the run.
 *
 * Errors: ERR_CORRUPT: something acknowledged is missing or out of order; any other: the step could
 * not be carried out.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_STEPS_H
#define DROVER_CONSOLE_TESTING_CHECK_STEPS_H

#include "console/cluster/testbed.h"
#include "console/testing/check/feeder.h"
#include "console/testing/check/step_list.h"
#include "console/testing/history/history.h"

struct check {
	/* The user's options: */
	const struct command *command;
	uint32_t nodes;
	uint64_t entries;
	uint32_t clients;
	uint32_t batch;
	bool tls;
	uint32_t shards; /* this and the next five are for a fault run */
	uint64_t seed;
	uint32_t duration_ms;
	enum history_isolation isolation;
	bool proxy;		      /* implies an isolation level */
	const struct step_list *list; /* where the steps are printed */
	/* The current act: */
	struct testbed *testbed;
	struct client *client;
	struct feeder *feeder;
	struct fault_run *faults;
	uint32_t mask;	 /* the running nodes */
	uint32_t leader; /* id of the leader when it was last looked up */
	uint32_t emptied;
	uint64_t index; /* the last entry at the last time that all nodes agreed */
	/* Results of the steps: */
	char detail[300];
	double entries_per_s; /* writing speed in the first act */
};

struct step {
	const char *name;
	int (*run)(struct check *c, struct err *e);
};

struct act {
	const char *name;
	bool majority_only;	  /* start no more nodes than necessary */
	const struct step *steps; /* ends with name NULL */
	bool faults;		  /* the fault run (fault_run.h), which is not in `acts` */
};

extern const struct act acts[]; /* ends with name NULL */

/* Makes the act's cluster; check_end removes it. */
int check_begin(struct check *c, const struct act *act, struct err *e);
void check_end(struct check *c, bool keep);

/* Sets the detail text of the current step. */
void check_tell(struct check *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

#endif
