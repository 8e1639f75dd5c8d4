#include "agent/store/online/change.h"

#include "common/clock.h"

#include <stdlib.h>

#define ROWS_MIN 8
#define ROWS_MAX 96
#define STEP_US 10000 /* a step takes fewer rows while they have to be read from the disk */

void change_free(struct change *c)
{
	draft_done(&c->draft);
	rowids_done(&c->stale);
	rowids_done(&c->missing);
	blob_unref(c->encoded);
	free(c);
}

void change_fail(struct namespace *ns, struct change *c, enum online_state state,
		 const struct err *e)
{
	pthread_mutex_lock(&ns->online.lock);
	if (c->progress.state < ONLINE_FAILED) {
		c->progress.state = state;
		c->progress.err = *e;
	}
	pthread_mutex_unlock(&ns->online.lock);
}

/* Returns 1 if there was nothing to do. */
static int catch_up_some(struct namespace *ns, struct change *c, struct err *e)
{
	int64_t rowids[ROWS_MAX];
	size_t most = ROWS_MIN + c->more_rows;

	pthread_mutex_lock(&ns->online.lock);
	bool usable = c->progress.state < ONLINE_FAILED;
	size_t n = rowids_take(&c->stale, rowids, most);
	pthread_mutex_unlock(&ns->online.lock);
	if (!usable)
		return err_set(e, ERR_CLOSED, "the schema change has failed");
	for (size_t i = 0; i < n; i++)
		if (!rowids_add(&c->missing, rowids[i]))
			return err_set(e, ERR_NOMEM, "no memory for the rows that have changed");
	if (n > 0)
		return draft_remove(&c->draft, rowids, n, e);
	n = rowids_take(&c->missing, rowids, most);
	return n > 0 ? draft_add(&c->draft, rowids, n, e) : 1;
}

int change_catch_up(struct namespace *ns, struct change *c, uint64_t until_us)
{
	struct connection *file = c->draft.file;
	struct err e;
	int code = connection_exec(file, "BEGIN IMMEDIATE", &e);

	for (uint64_t began_us; code == 0 && (began_us = clock_mono_us()) < until_us;) {
		code = catch_up_some(ns, c, &e);
		if (clock_mono_us() > began_us + STEP_US)
			c->more_rows /= 2;
		else if (c->more_rows + 2 * ROWS_MIN <= ROWS_MAX)
			c->more_rows += ROWS_MIN;
	}
	code = namespace_end_beside(ns, file, code, &e);
	if (code < 0)
		change_fail(ns, c, ONLINE_FAILED, &e);
	return code;
}
