#include "tests/unit/kits/online_rig.h"

#include "agent/store/online/candidate.h"
#include "agent/store/namespace/state.h"
#include "agent/store/online/convert.h"
#include "agent/store/online/online.h"
#include "agent/store/online/script.h"
#include "agent/store/repair/page_view.h"
#include "agent/store/repair/replacement.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <unistd.h>

#define ENTRIES_MAX 1000
#define POLL_US 200
#define POLLS_MAX 1000000

/* The rig's own list moves when it grows, while a worker may be reading. */
static struct slice entries[ENTRIES_MAX];
static size_t entries_n;
static atomic_bool flush_is_wanted;
void (*online_rig_on_replaced)(void);

static void want_flush(void *ctx)
{
	(void)ctx;
	atomic_store(&flush_is_wanted, true);
}

static int read_log(void *ctx, uint64_t from, uint64_t to, store_take_entry *take, void *take_ctx,
		    struct err *e)
{
	int code = 0;

	(void)ctx;
	for (uint64_t index = from; index <= to && !code; index++)
		code = take(take_ctx, index, 1, entries[index - 1], e);
	return code;
}

static void replaced(void *ctx)
{
	(void)ctx;
	if (online_rig_on_replaced)
		online_rig_on_replaced();
}

static void tune(struct store_options *o)
{
	o->node = (struct store_node){
		.flush = want_flush, .read_log = read_log, .replaced = replaced};
	o->online_rows = ONLINE_RIG_ROWS;
}

void online_rig_open(struct rig *g)
{
	entries_n = 0;
	rig_open(g, tune);
}

static void tune_old(struct store_options *o)
{
	tune(o);
	o->checksums = false;
}

void online_rig_open_old(struct rig *g)
{
	entries_n = 0;
	rig_open(g, tune_old);
	online_rig_must(g, "PRAGMA user_version = 1");
	g->o.checksums = true;
	store_set_limits(g->leader, &g->o);
	store_set_limits(g->follower, &g->o);
}

void online_rig_must(struct rig *g, const char *text)
{
	rig_must(g, text);
	assert_true(g->log_n <= ENTRIES_MAX);
	for (; entries_n < g->log_n; entries_n++)
		entries[entries_n] = buf_slice(&g->log[entries_n].payload);
}

static void flush(struct store *s)
{
	struct err e;

	if (store_flush(s, 0, &e))
		fail_msg("flush: %s", e.text);
}

static enum online_state ask(struct rig *g, struct store *s, enum online_verb verb)
{
	struct online_progress progress;

	store_online_ask(s, RIG_NS, buf_slice(&g->request.script), verb, 0, &progress);
	if (progress.state == ONLINE_FAILED)
		fail_msg("preparing: %s", progress.err.text);
	return progress.state;
}

void online_rig_prepare(struct rig *g, struct store *s, const char *text,
			void (*between)(struct rig *g))
{
	assert_int_equal(rig_run(g, text), ERR_BUSY);
	assert_int_equal(g->request.awaits, AWAITS_PREPARATION);
	/* The writes in between use the same request. */
	g->request.change = CHANGE_ON_WRITER;
	for (unsigned polls = 0; ask(g, s, polls ? ONLINE_CONTINUE : ONLINE_START) != ONLINE_READY;
	     polls++) {
		assert_true(polls < POLLS_MAX);
		usleep(POLL_US);
		if (!atomic_exchange(&flush_is_wanted, false))
			continue;
		if (between)
			between(g);
		flush(s);
	}
}

void online_rig_finish(struct rig *g, struct store *s, const char *text)
{
	if (candidate_is_vacuum(slice_str(text))) {
		ask(g, s, ONLINE_CANCEL);
	} else {
		g->request.change = s == g->leader ? CHANGE_PREPARED : CHANGE_ON_WRITER;
		online_rig_must(g, text);
	}
	g->request.change = CHANGE_UNDECIDED;
}

int online_rig_convert(struct rig *g, struct store *s, void (*between)(struct rig *g),
		       struct err *e)
{
	int code;

	flush(s);
	store_convert_begin(s, RIG_NS);
	for (unsigned polls = 0; (code = store_convert_outcome(s, RIG_NS, e)) == 1; polls++) {
		assert_true(polls < POLLS_MAX);
		usleep(POLL_US);
		if (!atomic_exchange(&flush_is_wanted, false))
			continue;
		if (between)
			between(g);
		flush(s);
	}
	return code;
}

static void fetch(struct store *donor, struct replacement *r)
{
	const struct disk *d = disk_real();
	struct disk_file *f = NULL;
	struct page_view v;
	uint8_t page[4096];
	struct err e;

	flush(donor);
	if (page_view_open(&v, donor, RIG_NS, &e) || page_view_fix(&v, &e) ||
	    d->open(d->ctx, r->path, DISK_CREATE, &f, &e))
		fail_msg("%s", e.text);
	assert_int_equal(v.frames.page_bytes, sizeof page);
	assert_true(v.index >= r->min_index);
	for (uint32_t i = 0; i < v.frames.pages; i++)
		if (frames_read(&v.frames, i + 1, page, &e) ||
		    disk_pwrite(d, f, page, sizeof page, i * sizeof page, &e))
			fail_msg("%s", e.text);
	assert_int_equal(d->sync(f, &e), 0);
	d->close(f);
	r->index = v.index;
	page_view_close(&v);
}

void online_rig_replace(struct rig *g, struct store *s, struct store *donor, const char *keep_dir,
			void (*between)(struct rig *g))
{
	struct replacement r;
	struct err e;

	assert_int_equal(store_repair_begin(s, RIG_NS, &r, &e), 0);
	r.keep_dir = keep_dir;
	if (between)
		between(g);
	fetch(donor, &r);
	if (between)
		between(g);
	if (store_repair_finish(s, &r, &e))
		fail_msg("replacing: %s", e.text);
	store_repair_end(s, &r);
	rig_replay(g, s, store_applied(s) + 1, g->log_n);
}

static bool works(struct online *o)
{
	pthread_mutex_lock(&o->lock);
	bool is = o->works;
	pthread_mutex_unlock(&o->lock);
	return is;
}

void online_rig_settle(struct store *s)
{
	struct online *o = &state_find(s, RIG_NS)->online;

	flush(s);
	for (unsigned polls = 0; works(o); polls++) {
		assert_true(polls < POLLS_MAX);
		usleep(POLL_US);
		flush(s);
	}
}
