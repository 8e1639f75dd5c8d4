/* Which batches of a worker's rows are written: a file that survives the worker.
 *
 * A batch is noted as begun before it is sent, and as done when the source has it. A worker that
 * was killed goes on with what is not done; what was begun may be there already and is written with
 * source_batch.again, which skips existing rows, so that no row is there twice and none is missing.
 *
 * File: a line with its version and the state of the run ('+' unfinished, '*' unfinished
 * and appending to rows that were there before, '=' finished), a line
 * that says what is being written, and one character for each batch: '.' to do, '-' begun, '#'
 * done. It survives the process, not the failure of the machine.
 *
 * Threads: any may take batches, wait for them and note them as done; all else from one.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_PROGRESS_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_PROGRESS_H

#include "common/err.h"
#include "console/testing/load/run/deal.h"

#define PROGRESS_BATCHES_MAX (UINT64_C(1) << 32)

struct progress_plan {
	const char *path;
	const char *title; /* one line; a file with another one is of another test */
	const struct deal_range *ranges;
	size_t ranges_n;
	uint32_t batch;
};

enum progress_state {
	PROGRESS_NEW,	     /* there was no file, or one of another test */
	PROGRESS_UNFINISHED, /* the worker ended before its work did */
	PROGRESS_FINISHED,
};

struct run_progress;

/* Opens the file, if it is of the same test. It is made by progress_begin. ERR_REFUSED: another
 * process uses it. */
int progress_open(struct run_progress **ret_progress, const struct progress_plan *p, struct err *e);
void progress_free(struct run_progress *p);
enum progress_state progress_state(const struct run_progress *p);

/* Begins anew: nothing is written yet. */
int progress_begin(struct run_progress *p, struct err *e);
/* Notes that the tables may hold rows that this run has not written. Call after progress_begin. */
int progress_note_appending(struct run_progress *p, struct err *e);
/* Whether the unfinished run has noted that. */
bool progress_is_appending(const struct run_progress *p);
/* One range begins anew. `again`: some of its rows may be there. */
int progress_reset(struct run_progress *p, size_t range, bool again, struct err *e);
/* Everything is done. */
int progress_finish(struct run_progress *p, struct err *e);

struct progress_batch {
	uint64_t id;
	size_t range;
	uint64_t first; /* row of the table */
	uint32_t n;
	bool again;
};
/* Before the first batch is taken: the order of the ranges, as their indices. By default it is that
 * of the plan. */
void progress_order(struct run_progress *p, const size_t *ranges);
/* Whether the ranges before that of a batch are done; with `own_range`, also the batches before it
 * in its own. */
bool progress_is_due(struct run_progress *p, const struct progress_batch *b, bool own_range);
/* Takes the next batch that is not done and notes it as begun. Returns 1, 0: none is left, ERR_IO.
 */
int progress_take(struct run_progress *p, struct progress_batch *ret_batch, struct err *e);
/* Returns 1 if all batches of the range are done now: call source_kind.finish then. */
int progress_done(struct run_progress *p, const struct progress_batch *b, struct err *e);

/* Number of rows of a range that are written. */
uint64_t progress_rows(const struct run_progress *p, size_t range);

#endif
