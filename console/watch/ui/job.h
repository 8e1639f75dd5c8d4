/* Runs commands for the console. Each is a separate `drover` process, so the console can do
 * everything that the shell can, and no command blocks the screen.
 *
 * Up to JOB_BYTES_MAX of each output stream are kept; older output is dropped. A command has no
 * terminal and asks no questions; the console has asked them before. After their end, the newest
 * JOBS_KEPT_MAX jobs for which jobs_keep was called can still be viewed.
 *
 * Threads: one. No function here waits, except jobs_free.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_JOB_H
#define DROVER_CONSOLE_WATCH_UI_JOB_H

#include "common/buf.h"
#include "common/err.h"

#include <poll.h>

#define JOBS_MAX 16		 /* running at the same time */
#define JOB_BYTES_MAX (4u << 20) /* of output */
#define JOBS_KEPT_MAX 20
#define JOB_KEPT_BYTES_MAX (256u << 10) /* output kept for a job that has ended */

struct ui_job;
/* Called from jobs_step when the job has ended. The job is freed when this returns, unless
 * jobs_keep was called. May start other jobs. */
typedef void job_done(void *ctx, const struct ui_job *job);

struct ui_job {
	uint32_t id;	  /* from 1 */
	const char *text; /* as typed: "kill n2" */
	bool running;
	bool hidden; /* the console's own work, not the operator's */
	int code;    /* exit code when it has ended; 128 + signal if it was killed */
	uint64_t begun_us, ended_us;
	struct buf out, errors;
	job_done *done; /* called at its end */
	void *ctx;
};

struct jobs;
/* program: path of drover; config: its cluster.ini. Both are copied. */
struct jobs *jobs_new(const char *program, const char *config);
/* Interrupts the running jobs, waits briefly, and kills the rest. */
void jobs_free(struct jobs *j);

/* argv: the command's name and its arguments. input: for stdin; NULL: none. ERR_BUSY: JOBS_MAX jobs
 * are running. */
int jobs_start(struct jobs *j, int argc, const char *const *argv, const char *text,
	       const char *input, job_done *done, void *ctx, uint32_t *ret_id, struct err *e);
/* The same for a job that jobs_at leaves out, and that is killed when the console ends. argv ends
 * with NULL. */
int jobs_start_hidden(struct jobs *j, const char *const *argv, job_done *done, void *ctx,
		      uint32_t *ret_id, struct err *e);
/* Kills a job, if it still runs; its job_done is not called. */
void jobs_cancel(struct jobs *j, uint32_t id);
/* Removes the first bytes of a running job's output. */
void jobs_consume(struct jobs *j, uint32_t id, size_t bytes);
/* Whether a job has closed its output and is about to end, which poll does not report. */
bool jobs_ending(const struct jobs *j);
/* Runs a command, such as a shell, on the terminal and waits for its end. The terminal must have
 * been lent (screen.h). ret_code is as in struct ui_job. */
int jobs_run_here(const struct jobs *j, int argc, const char *const *argv, int *ret_code,
		  struct err *e);
/* Has the effect of ^C. */
void jobs_interrupt(struct jobs *j, uint32_t id);
/* Returns the i-th running job in order of id, or NULL. */
const struct ui_job *jobs_at(const struct jobs *j, size_t i);
/* Call it from job_done: the job is not freed when that returns. */
void jobs_keep(struct jobs *j, const struct ui_job *job);
/* Returns the i-th kept job, the newest first, or NULL. */
const struct ui_job *jobs_kept_at(const struct jobs *j, size_t i);
const struct ui_job *jobs_find(const struct jobs *j, uint32_t id);

/* Fills in the descriptors to poll, two for each job, and returns their number. */
size_t jobs_poll(const struct jobs *j, struct pollfd *ret_fds, size_t max);
/* Reads new output and detects jobs that have ended. Returns true if something has changed. */
bool jobs_step(struct jobs *j);

#endif
