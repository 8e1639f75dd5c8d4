#include "agent/store/online/prepare.h"

#include "agent/store/namespace/state.h"
#include "agent/store/snapshot/snapshot.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/clock.h"

#include <unistd.h>

#define CATCH_UP_PAUSE_US 4000 /* short, since catching up must be quicker than the writer */
#define CHECK_DISK_MS 50

/* The percentages at which the phases end. */
enum { READ_PERCENT = 20, BUILT_PERCENT = 45, STORED_PERCENT = 95 };

struct building {
	struct worker *w;
	int64_t rows; /* an estimate */
};

static unsigned between(unsigned from, unsigned to, uint64_t done, uint64_t all)
{
	return done >= all ? to : from + (unsigned)((to - from) * done / all);
}

/* Gives up before the node would have to refuse writes. */
static int check_disk(struct worker *w, struct err *e)
{
	char dir[STORE_PATH_MAX];

	if (clock_mono_ms() < w->disk_checked_ms + CHECK_DISK_MS)
		return 0;
	w->disk_checked_ms = clock_mono_ms();
	if (store_dir(w->ns->store, dir, sizeof dir, e) ||
	    disk_space(w->ns->store->disk, dir) >= WORKER_SPARE_BYTES)
		return 0;
	return err_set(e, ERR_LIMIT,
		       "there is not enough disk space to change table %s; free about three times "
		       "its size, and try again",
		       w->change->script.table);
}

static int should_stop(void *worker)
{
	struct worker *w = worker;
	struct err e;

	if (check_disk(w, &e) == 0)
		return worker_is_over(w);
	change_fail(w->ns, w->change, ONLINE_FAILED, &e);
	return 1;
}

static int watch_build(void *building)
{
	struct building *b = building;

	worker_report(b->w, ONLINE_READING,
		      between(0, READ_PERCENT, b->w->change->draft.rows, (uint64_t)b->rows));
	return should_stop(b->w);
}

static void end_snapshot(void *building)
{
	struct worker *w = ((struct building *)building)->w;

	connection_exec(&w->file, "ROLLBACK", NULL);
	state_unpin(w->ns);
	worker_report(w, ONLINE_BUILDING, READ_PERCENT);
}

static int build(struct worker *w, struct err *e)
{
	struct building b = {.w = w};
	struct change *c = w->change;
	/* What the store executed before it began to note rows must be in the snapshot. */
	int code = worker_begin_turn(w, e);

	if (code)
		return code;
	worker_end_turn(w, 0);
	state_pin(w->ns);
	code = connection_exec(&w->file, "BEGIN", e);
	if (!code)
		code = draft_init(&c->draft, &c->script, &w->file, w->ns->store->vfs, e);
	if (code == ERR_SQL || code == ERR_UNSUPPORTED)
		change_fail(w->ns, c, ONLINE_UNFIT, e);
	if (!code)
		code = own_sql_int(&w->file, &b.rows, e, "SELECT drover_size(%Q, 0) ->> 0",
				   c->draft.source.name);
	if (!code)
		return draft_build(&c->draft, &(struct draft_watch){watch_build, end_snapshot, &b},
				   e);
	end_snapshot(&b);
	return code;
}

static int store(struct worker *w, void *draft, uint64_t until_us, struct err *e)
{
	struct draft *d = draft;
	uint64_t entries = d->rows * (d->trees.n - !d->script->copies);

	worker_report(w, ONLINE_STORING,
		      between(BUILT_PERCENT, STORED_PERCENT, d->stored, entries));
	return check_disk(w, e) ? e->code : draft_store(d, until_us, e);
}

static bool is_behind(struct worker *w)
{
	struct online *o = &w->ns->online;

	pthread_mutex_lock(&o->lock);
	bool behind = w->change->stale.n > 0;
	pthread_mutex_unlock(&o->lock);
	return behind;
}

/* Until the change has ended or failed. */
static void follow(struct worker *w)
{
	struct err e;
	int caught_up = 0;

	worker_report(w, ONLINE_CATCHING_UP, STORED_PERCENT);
	while (caught_up >= 0 && !worker_is_over(w)) {
		if (caught_up)
			usleep(WORKER_IDLE_US);
		if ((caught_up && !is_behind(w)) || worker_begin_turn(w, &e))
			continue;
		if (!worker_is_over(w))
			caught_up =
				change_catch_up(w->ns, w->change, clock_mono_us() + WORKER_TURN_US);
		if (caught_up == 1)
			worker_report(w, ONLINE_READY, STORED_PERCENT);
		worker_end_turn(w, CATCH_UP_PAUSE_US);
	}
}

int prepare_draft(struct worker *w, struct err *e)
{
	const struct draft_watch watch = {.stop = should_stop, .ctx = w};
	int code = build(w, e);

	if (!code) /* remove old hidden tables first, so that the draft reuses their pages */
		code = worker_collect(w, e);
	while (!code && (code = draft_next_tree(&w->change->draft, &watch, e)) == 1)
		code = worker_repeat(w, store, &w->change->draft, e);
	if (!code)
		follow(w);
	return code;
}
