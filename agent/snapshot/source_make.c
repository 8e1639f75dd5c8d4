#include "agent/snapshot/source_state.h"

#include "common/clock.h"
#include "common/log.h"
#include "common/mark.h"
#include "common/thread_priority.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define SAY_AGAIN_MS 60000

bool source_want(struct snapshot_group *g)
{
	if (g->making != MAKING_NOT)
		return false;
	g->making = MAKING_PIN;
	return true;
}

void snapshot_source_make(struct snapshot_source *s, uint32_t group,
			  void (*made)(void *ctx, const struct snapshot_made *m,
				       const struct err *e),
			  void *ctx)
{
	struct make *k = calloc(1, sizeof *k);
	struct snapshot_group *g = &s->groups[group];
	struct err e;

	pthread_mutex_lock(&s->lock);
	bool stop = s->stop;
	bool pin = k && !stop && source_want(g);
	if (k && !stop) {
		*k = (struct make){.made = made,
				   .ctx = ctx,
				   .since_ms = clock_mono_ms(),
				   .need = g->pinned_n + 1,
				   .next = g->makes};
		g->makes = k;
	}
	pthread_mutex_unlock(&s->lock);
	if (stop || !k) {
		free(k);
		err_set(&e, stop ? ERR_CLOSED : ERR_NOMEM, "%s",
			stop ? "this node is stopping" : "no memory to copy a group");
		made(ctx, NULL, &e);
	}
	if (pin)
		s->o.pin(s->o.ctx, group);
}

static void copy_dir(const struct snapshot_source *s, uint32_t group, uint64_t index, char *ret_dir,
		     size_t size)
{
	snprintf(ret_dir, size, "%s/snapshots/out-%u@%" PRIu64, s->data, group, index);
}

void source_answer_makes(struct snapshot_source *s, uint32_t group, uint64_t pin,
			 const struct manifest *m, const struct err *why)
{
	struct snapshot_group *g = &s->groups[group];
	struct make *done = NULL;
	char dir[sizeof g->copies[0]->dir];

	pthread_mutex_lock(&s->lock);
	for (struct make **at = &g->makes; *at;) {
		struct make *k = *at;
		if (k->need > pin) {
			at = &k->next;
			continue;
		}
		*at = k->next;
		k->next = done;
		done = k;
	}
	pthread_mutex_unlock(&s->lock);
	while (done) {
		struct make *k = done;
		done = k->next;
		struct snapshot_made made = {.group = group};
		if (m) {
			copy_dir(s, group, m->index, dir, sizeof dir);
			made.dir = dir;
			made.index = m->index;
			made.bytes = manifest_bytes(m);
			made.files = m->files_n;
			made.ms = clock_mono_ms() - k->since_ms;
		}
		k->made(k->ctx, m ? &made : NULL, why);
		free(k);
	}
}

/* Ends the making of a copy that is finished or has failed. */
static void making_done(struct snapshot_source *s, uint32_t group, uint64_t pin,
			const struct manifest *m, const struct err *why)
{
	struct snapshot_group *g = &s->groups[group];

	pthread_mutex_lock(&s->lock);
	g->making = MAKING_NOT;
	g->opened = false;
	if (why)
		g->why = *why;
	else
		g->why.code = 0;
	pthread_mutex_unlock(&s->lock);
	source_answer_makes(s, group, pin, m, why);
	pthread_mutex_lock(&s->lock);
	bool again = g->makes && !s->stop && source_want(g);
	pthread_mutex_unlock(&s->lock);
	if (again)
		s->o.pin(s->o.ctx, group);
}

void snapshot_source_pinned(struct snapshot_source *s, uint32_t group,
			    struct store_snapshot *take_pinned, uint64_t term,
			    const struct raft_config *config, const struct err *why)
{
	struct snapshot_group *g = &s->groups[group];
	struct source_work *w = take_pinned ? calloc(1, sizeof *w) : NULL;
	struct err e;

	pthread_mutex_lock(&s->lock);
	uint64_t pin = ++g->pinned_n;
	bool stop = s->stop;
	if (w && !stop) {
		*w = (struct source_work){.group = group,
					  .pin = pin,
					  .pinned = take_pinned,
					  .term = term,
					  .config = *config};
		g->making = MAKING_COPY;
		g->copying_index = store_snapshot_index(take_pinned);
		*s->work_last = w;
		s->work_last = &w->next;
		pthread_cond_signal(&s->work_there);
	}
	pthread_mutex_unlock(&s->lock);
	if (w && !stop)
		return;
	free(w);
	store_snapshot_free(take_pinned);
	if (!why) {
		err_set(&e, stop ? ERR_CLOSED : ERR_NOMEM, "%s",
			stop ? "this node is stopping" : "no memory to copy a group");
		why = &e;
	}
	making_done(s, group, pin, NULL, why);
}

bool source_stopping(void *ctx)
{
	struct snapshot_source *s = ctx;

	pthread_mutex_lock(&s->lock);
	bool stop = s->stop;
	pthread_mutex_unlock(&s->lock);
	return stop;
}

/* Removes unread copies first; refuses a copy for which the log and the data need the space. */
static int make_room(struct snapshot_source *s, struct source_work *w, struct err *e)
{
	struct store_snapshot_progress p;

	store_snapshot_progress(w->pinned, &p);
	uint64_t need = p.total_bytes + SNAPSHOT_SPARE_BYTES;
	uint64_t free_bytes = disk_space(s->o.disk, s->data);
	if (free_bytes < need) {
		MARK(snapshot_copies_go_for_another);
		source_sweep(s, SNAPSHOT_LEFT_MS, SNAPSHOT_LEFT_MS);
		free_bytes = disk_space(s->o.disk, s->data);
	}
	if (free_bytes >= need)
		return 0;
	return err_set(e, ERR_DISK_FULL,
		       "a copy of group %u needs %" PRIu64 " MiB, the disk of %s has %" PRIu64
		       " MiB left, and %u MiB are reserved; free some space",
		       w->group, (p.total_bytes >> 20) + 1, s->data, free_bytes >> 20,
		       SNAPSHOT_SPARE_BYTES >> 20);
}

static int write_copy(struct snapshot_source *s, struct source_work *w, struct snapshot_copy *c,
		      struct err *e)
{
	int rc = disk_remove_dir(s->o.disk, c->dir, e);

	if (rc == 0)
		rc = make_room(s, w, e);
	if (rc == 0)
		rc = store_snapshot_write(w->pinned, c->dir, &c->m, source_stopping, s, e);
	if (rc < 0)
		return rc;
	c->m.term = w->term;
	c->m.origin = s->o.origin ? s->o.origin(s->o.ctx) : 0;
	c->m.config_index = w->config.index;
	c->m.members_n = w->config.n;
	for (unsigned i = 0; i < w->config.n; i++)
		c->m.members[i] = (struct manifest_member){
			.id = w->config.members[i].id, .role = (uint8_t)w->config.members[i].role};
	snprintf(c->m.id, sizeof c->m.id, "%016" PRIx64, s->o.random(s->o.random_ctx));
	rc = manifest_save(&c->m, s->o.disk, c->dir, e);
	if (rc < 0) {
		manifest_done(&c->m);
		disk_remove_dir(s->o.disk, c->dir, NULL);
	}
	return rc;
}

/* If nothing has changed since the last copy, uses that one. */
static bool reuse(struct snapshot_source *s, struct source_work *w)
{
	struct manifest m = {0};
	struct err e;
	bool same = false;

	pthread_mutex_lock(&s->lock);
	struct snapshot_copy *c = source_newest(s, w->group);
	if (c && c->m.index == store_snapshot_index(w->pinned)) {
		same = manifest_copy(&m, &c->m, &e) == 0;
		c->read_ms = clock_mono_ms();
	}
	pthread_mutex_unlock(&s->lock);
	if (!same)
		return false;
	store_snapshot_free(w->pinned);
	making_done(s, w->group, w->pin, &m, NULL);
	manifest_done(&m);
	return true;
}

static void make_copy(struct snapshot_source *s, struct source_work *w)
{
	uint64_t began_ms = clock_mono_ms();
	struct manifest m = {0};
	struct err e = {0};

	if (reuse(s, w))
		return;
	struct snapshot_copy *c = calloc(1, sizeof *c);
	int rc = c ? 0 : err_set(&e, ERR_NOMEM, "no memory to copy a group");
	if (c)
		copy_dir(s, w->group, store_snapshot_index(w->pinned), c->dir, sizeof c->dir);
	if (rc == 0)
		rc = write_copy(s, w, c, &e);
	store_snapshot_free(w->pinned);
	if (rc == 0)
		rc = manifest_copy(&m, &c->m, &e);
	if (rc < 0) {
		/* Log it only now and then, since the request is repeated every few seconds. */
		struct snapshot_group *g = &s->groups[w->group];
		bool again = rc == g->said_code && began_ms < g->said_ms + SAY_AGAIN_MS;
		if (rc != ERR_CLOSED && !again) {
			log_warn("snapshot", "group %u cannot be copied: %s", w->group, e.text);
			g->said_code = rc;
			g->said_ms = began_ms;
		}
		free(c);
		making_done(s, w->group, w->pin, NULL, &e);
		return;
	}
	MARK(snapshot_copied);
	log_info("snapshot",
		 "copied group %u at %" PRIu64 ": %zu files, %" PRIu64 " bytes, %" PRIu64 " ms",
		 w->group, m.index, m.files_n, manifest_bytes(&m), clock_mono_ms() - began_ms);
	pthread_mutex_lock(&s->lock);
	c->asked = s->groups[w->group].opened;
	pthread_mutex_unlock(&s->lock);
	c->read_ms = clock_mono_ms();
	source_add(s, w->group, c);
	making_done(s, w->group, w->pin, &m, NULL);
	manifest_done(&m);
}

struct source_work *source_take_work(struct snapshot_source *s)
{
	struct source_work *w = s->work;

	if (w) {
		s->work = w->next;
		if (!s->work)
			s->work_last = &s->work;
	}
	return w;
}

bool snapshot_source_copy_step(struct snapshot_source *s)
{
	pthread_mutex_lock(&s->lock);
	struct source_work *w = source_take_work(s);
	pthread_mutex_unlock(&s->lock);
	if (w)
		make_copy(s, w);
	free(w);
	return w != NULL;
}

bool snapshot_source_copy_waits(struct snapshot_source *s)
{
	pthread_mutex_lock(&s->lock);
	bool waits = s->work != NULL;
	pthread_mutex_unlock(&s->lock);
	return waits;
}

void *source_run_copies(void *arg)
{
	struct snapshot_source *s = arg;

	thread_priority_lower();
	pthread_mutex_lock(&s->lock);
	while (!s->stop) {
		struct source_work *w = source_take_work(s);
		if (!w) {
			pthread_cond_wait(&s->work_there, &s->lock);
			continue;
		}
		pthread_mutex_unlock(&s->lock);
		make_copy(s, w);
		free(w);
		pthread_mutex_lock(&s->lock);
	}
	pthread_mutex_unlock(&s->lock);
	return NULL;
}
