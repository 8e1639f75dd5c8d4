#include "agent/store/online/change.h"

#include "common/clock.h"

#include <stdlib.h>

#define ROWS_AT_ONCE 96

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
	int64_t rowids[ROWS_AT_ONCE];

	pthread_mutex_lock(&ns->online.lock);
	bool usable = c->progress.state < ONLINE_FAILED;
	size_t n = rowids_take(&c->stale, rowids, ROWS_AT_ONCE);
	pthread_mutex_unlock(&ns->online.lock);
	if (!usable)
		return err_set(e, ERR_CLOSED, "the schema change has failed");
	for (size_t i = 0; i < n; i++)
		if (!rowids_add(&c->missing, rowids[i]))
			return err_set(e, ERR_NOMEM, "no memory for the rows that have changed");
	if (n > 0)
		return draft_remove(&c->draft, rowids, n, e);
	n = rowids_take(&c->missing, rowids, ROWS_AT_ONCE);
	return n > 0 ? draft_add(&c->draft, rowids, n, e) : 1;
}

int change_catch_up(struct namespace *ns, struct change *c, uint64_t until_us)
{
	struct connection *file = c->draft.file;
	struct err e;
	int code = connection_exec(file, "BEGIN IMMEDIATE", &e);

	while (code == 0 && clock_mono_us() < until_us)
		code = catch_up_some(ns, c, &e);
	code = namespace_end_beside(ns, file, code, &e);
	if (code < 0)
		change_fail(ns, c, ONLINE_FAILED, &e);
	return code;
}
