#include "tests/unit/online_rig.h"

#include "agent/store/namespace/state.h"
#include "agent/store/online/online.h"
#include "agent/store/online/script.h"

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

static void ignore(void *ctx)
{
	(void)ctx;
}

static void tune(struct store_options *o)
{
	o->node =
		(struct store_node){.flush = want_flush, .read_log = read_log, .replaced = ignore};
	o->online_rows = ONLINE_RIG_ROWS;
}

void online_rig_open(struct rig *g)
{
	entries_n = 0;
	rig_open(g, tune);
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
	assert_int_equal(g->request.change, CHANGE_TO_PREPARE);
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
	if (script_is_vacuum(slice_str(text))) {
		ask(g, s, ONLINE_CANCEL);
	} else {
		g->request.change = s == g->leader ? CHANGE_PREPARED : CHANGE_ON_WRITER;
		online_rig_must(g, text);
	}
	g->request.change = CHANGE_UNDECIDED;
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
