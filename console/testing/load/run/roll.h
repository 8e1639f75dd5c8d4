/* Who takes part in a load test, and how far each worker is: what the coordinator decides, without
 * its sockets and its clock.
 *
 * Threads: one at a time; the coordinator has a lock around it.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_ROLL_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_ROLL_H

#include "console/testing/load/run/coordinator.h"
#include "console/testing/load/run/join.h"

#define ROLL_PHASES 2

struct roll_worker {
	bool present; /* it has a connection */
	bool ready[ROLL_PHASES];
	uint64_t since_ms;		 /* when it came or went */
	uint32_t offset_ms[ROLL_PHASES]; /* how late it joined each phase */
	struct result *live;		 /* made of its reports, until it sends its result */
	bool between_stages;
	uint32_t measured_round; /* the last round whose measurements it has added to stage_sum */
};

struct roll {
	struct aggregate *aggregate; /* results and states; NULL results while under way */
	struct roll_worker *workers; /* [0] is worker-1 */
	uint32_t workers_n;
	uint32_t missing_after_ms;
	bool begun[ROLL_PHASES];
	uint64_t begun_ms[ROLL_PHASES];
	/* Each stage runs in a round; one that a worker did not complete is repeated in the next.
	 */
	uint32_t round; /* 0: none has begun */
	double stage_rate;
	struct result_phase stage_sum;
	uint32_t stage_workers; /* number of workers included in stage_sum */
	struct result_stages stages;
	char news[32][COORDINATOR_TEXT_MAX]; /* a ring */
	uint64_t news_reported, news_n;
};

int roll_init(struct roll *r, uint32_t workers_n, uint32_t missing_after_ms, uint64_t now_ms,
	      struct err *e);
void roll_done(struct roll *r);

/* A worker connects. ERR_REFUSED: it does not belong to this test. */
int roll_come(struct roll *r, const char *name, uint64_t now_ms, uint32_t *ret_worker,
	      struct err *e);
void roll_go(struct roll *r, uint32_t worker, uint64_t now_ms);
void roll_give_up(struct roll *r, uint32_t worker, const char *why);

/* true: this phase has begun already, so that the worker begins at once. */
bool roll_ready(struct roll *r, uint32_t worker, enum join_phase phase, uint64_t now_ms);
/* `report` is a result that holds only what happened since the one before. */
void roll_report(struct roll *r, uint32_t worker, const struct result *report);
int roll_result(struct roll *r, uint32_t worker, struct result *take_result, struct err *e);

/* Counts those as missing that are away for too long. true: a phase begins now. */
bool roll_look(struct roll *r, uint64_t now_ms, enum join_phase *ret_phase);
/* Notes that a worker waits for the next stage. `measured` is what it has measured in `round`, at
 * `rate`; NULL: it has not run a stage yet. */
void roll_stage(struct roll *r, uint32_t worker, uint32_t round, double rate,
		const struct result_phase *measured);
/* If all workers wait: adds their stage to r->stages, begins the next round, and returns how many
 * they are. Otherwise 0. */
uint32_t roll_next_stage(struct roll *r);
/* Every worker has ended or is missing. */
bool roll_ended(const struct roll *r);

void roll_tell(struct roll *r, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
bool roll_news(struct roll *r, char ret_text[COORDINATOR_TEXT_MAX]);
/* A copy of all results as they stand. NULL: no memory. */
struct aggregate *roll_copy(const struct roll *r);

extern const char *const join_phase_names[ROLL_PHASES]; /* "populate", "mixed" */

#endif
