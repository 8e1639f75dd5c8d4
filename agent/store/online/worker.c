#include "agent/store/online/worker.h"

#include "agent/store/namespace/state.h"
#include "agent/store/online/convert.h"
#include "agent/store/online/prepare.h"
#include "agent/store/online/space.h"
#include "common/clock.h"
#include "common/log.h"

#include <unistd.h>

#define PAUSE_US 20000 /* how long an active writer is left alone after a turn */
#define CACHE_KIB (16u << 10)

bool worker_is_over(const struct worker *w)
{
	const struct online *o = &w->ns->online;

	if (atomic_load(&o->closing))
		return true;
	return w->change ? clock_mono_ms() >= atomic_load(&w->change->lease_ms) : o->change != NULL;
}

int worker_stopped(struct err *e)
{
	return err_set(e, ERR_CLOSED, "the schema change was cancelled");
}

void worker_report(struct worker *w, enum online_state state, unsigned percent)
{
	struct online *o = &w->ns->online;
	struct change *c = w->change;

	if (!c)
		return;
	pthread_mutex_lock(&o->lock);
	if (state == ONLINE_READY && !c->ready_ms)
		c->ready_ms = clock_mono_ms();
	if (c->progress.state <= state) {
		c->progress.state = state;
		c->progress.percent = percent;
	}
	pthread_mutex_unlock(&o->lock);
}

int worker_begin_turn(struct worker *w, struct err *e)
{
	const struct store_node *node = &w->ns->store->node;

	namespace_pass_gate(w->ns);
	return turn_begin(&w->ns->online.turn, node->flush, node->ctx, &w->ns->online.closing)
		       ? 0
		       : worker_stopped(e);
}

void worker_end_turn(struct worker *w, unsigned pause_us)
{
	if (turn_end(&w->ns->online.turn))
		usleep(pause_us);
}

int worker_repeat(struct worker *w, worker_step *step, void *ctx, struct err *e)
{
	int code = 0;

	while (code == 0) {
		code = worker_is_over(w) ? worker_stopped(e) : worker_begin_turn(w, e);
		if (code)
			break;
		code = connection_exec(&w->file, "BEGIN IMMEDIATE", e);
		if (!code)
			code = step(w, ctx, clock_mono_us() + WORKER_TURN_US, e);
		code = namespace_end_beside(w->ns, &w->file, code, e);
		worker_end_turn(w, PAUSE_US);
	}
	return code < 0 ? code : 0;
}

static int list_garbage(struct worker *w, void *trees, uint64_t until_us, struct err *e)
{
	(void)until_us;
	return trees_hidden(&w->file, trees, e) ? e->code : 1;
}

static int shrink(struct worker *w, void *tree, uint64_t until_us, struct err *e)
{
	return tree_shrink(&w->file, tree, until_us, e);
}

int worker_collect(struct worker *w, struct err *e)
{
	struct trees garbage = {0};
	int code = worker_repeat(w, list_garbage, &garbage, e);

	for (size_t i = 0; i < garbage.n && !code; i++)
		code = worker_repeat(w, shrink, &garbage.of[i], e);
	trees_done(&garbage);
	return code;
}

int worker_open_file(struct worker *w, struct err *e)
{
	struct store *s = w->ns->store;
	char dir[STORE_PATH_MAX], path[STORE_PATH_MAX];
	int code = store_dir(s, dir, sizeof dir, e);

	if (code || (w->file.db && !connection_is_replaced(&w->file)))
		return code;
	connection_close(&w->file);
	namespace_path(dir, w->ns->id, path, sizeof path);
	struct connection_options o = {.path = path,
				       .vfs = s->vfs,
				       .existing = true,
				       .attached_max = 1, /* for VACUUM */
				       .cache_kib = CACHE_KIB,
				       .statements_max = 8};
	code = connection_open(&w->file, &o, e);
	if (code)
		return code;
	connection_keep_wal(&w->file);
	namespace_watch_wal(w->ns, &w->file);
	return connection_exec(
		&w->file,
		"PRAGMA synchronous=NORMAL; PRAGMA secure_delete=OFF; PRAGMA foreign_keys=OFF", e);
}

static void run_change(struct worker *w, struct change *c)
{
	struct online *o = &w->ns->online;
	struct err e;
	int code = worker_open_file(w, &e);

	w->change = c;
	if (!code)
		code = c->script.vacuums ? space_reclaim(w, true, &e) : prepare_draft(w, &e);
	if (code && !worker_is_over(w))
		change_fail(w->ns, c, ONLINE_FAILED, &e);
	if (!code && c->script.vacuums)
		worker_report(w, ONLINE_READY, 100);
	while (!worker_is_over(w)) /* until the result has been fetched */
		usleep(WORKER_IDLE_US);

	pthread_mutex_lock(&o->lock);
	if (o->change == c)
		o->change = NULL;
	o->is_untidy = true;
	pthread_mutex_unlock(&o->lock);
	/* The writer may be using the draft until its transaction ends. */
	if (worker_begin_turn(w, &e) == 0)
		worker_end_turn(w, 0);
	change_free(c);
	w->change = NULL;
}

static void warn(const struct worker *w, const char *what, const struct err *e)
{
	if (!worker_is_over(w))
		log_warn("store", "namespace %llu: cannot %s: %s", (unsigned long long)w->ns->id,
			 what, e->text);
}

/* Compaction comes first: it leaves out the contents of hidden tables, which is quicker than
 * emptying them. */
static void tidy(struct worker *w)
{
	struct err e;

	convert_if_wanted(w);
	if (worker_open_file(w, &e) || space_reclaim(w, false, &e))
		warn(w, "return its unused disk space", &e);
	if (worker_open_file(w, &e) || worker_collect(w, &e))
		warn(w, "free the pages of a dropped table or index", &e);
	if (worker_open_file(w, &e) || space_shorten_wal(w, &e))
		warn(w, "shorten its WAL", &e);
}

void *worker_thread(void *namespace)
{
	struct worker w = {.ns = namespace};
	struct online *o = &w.ns->online;

	pthread_mutex_lock(&o->lock);
	while (!atomic_load(&o->closing) && (o->change || o->is_untidy)) {
		struct change *c = o->change;
		if (c)
			c->taken = true;
		o->is_untidy = false;
		pthread_mutex_unlock(&o->lock);
		if (c)
			run_change(&w, c);
		else
			tidy(&w);
		connection_close(&w.file);
		pthread_mutex_lock(&o->lock);
	}
	o->works = false;
	pthread_mutex_unlock(&o->lock);
	return NULL;
}
