/* The state that all operations on trees share: pending requests, errors and progress.
 *
 * Network callbacks only post events. The calling thread handles them in fstree_receive, which also
 * reports progress, so nothing else here needs locks. A run that ends early does not wait for
 * pending events: they are freed when they arrive.
 */
#ifndef DROVER_CONSOLE_FS_FSTREE_RUN_H
#define DROVER_CONSOLE_FS_FSTREE_RUN_H

#include "console/fs/fstree.h"

struct fstree_inbox;
struct fstree_run;

struct fstree_event {
	struct fstree_event *next;
	struct fstree_inbox *inbox;
	/* The handler, which must free or keep the event. `run` is NULL if the run has ended. It
	 * may record results and start requests, but must not wait or call fstree_receive. */
	void (*arrived)(struct fstree_event *event, struct fstree_run *run);
};

struct fstree_run {
	const struct fstree *t;
	struct fstree_count count;
	struct fstree_inbox *inbox;
	uint64_t progress_ms;
	struct err failed; /* code not 0: nothing more can be done */
	uint64_t session;
	uint64_t mark;	/* random, for temporary names */
	unsigned temps; /* number of temporary names generated */
};

int fstree_begin(struct fstree_run *r, const struct fstree *t, struct err *e);
/* Returns why the work has failed, or 0. */
int fstree_end(struct fstree_run *r, struct fstree_count *ret_count, struct err *e);

static inline bool fstree_ok(const struct fstree_run *r)
{
	return r->failed.code == 0;
}
void fstree_fail(struct fstree_run *r, const struct err *why); /* the first one counts */
void fstree_no_memory(struct fstree_run *r, const char *text); /* fails with ERR_NOMEM */
void fstree_problem(struct fstree_run *r, const char *path, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* Before something is started that will post the event. */
void fstree_expect(struct fstree_run *r, struct fstree_event *event,
		   void (*arrived)(struct fstree_event *event, struct fstree_run *run));
void fstree_post(struct fstree_event *event); /* any thread */
/* Handles the events that are there; `wait`: at least one. */
void fstree_receive(struct fstree_run *r, bool wait);
/* After the run was stopped: handles events for a moment longer, while *waits is true. Requests
 * that were already sent mostly succeed, and should be counted. */
void fstree_linger(struct fstree_run *r, const bool *waits);

#define FSTREE_TEMP_MAX 64
/* A name for what is not complete: hidden, and used by nobody else. */
void fstree_temp_name(struct fstree_run *r, char ret_name[FSTREE_TEMP_MAX]);

#endif
