#include "agent/snapshot/source_state.h"

#include "common/clock.h"
#include "common/cond.h"
#include "common/log.h"
#include "common/mark.h"
#include "common/thread.h"
#include "common/thread_priority.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SWEEP_MS 1000

/* --- copies --- */

static struct snapshot_copy **copies_of(struct snapshot_source *s, uint32_t group)
{
	return s->groups[group].copies;
}

struct snapshot_copy *source_newest(struct snapshot_source *s, uint32_t group)
{
	struct snapshot_copy **c = copies_of(s, group);
	struct snapshot_copy *best = NULL;

	for (unsigned i = 0; i < SOURCE_COPIES_MAX; i++) {
		if (c[i] && (!best || c[i]->m.index > best->m.index))
			best = c[i];
	}
	return best;
}

static void copy_remove(struct snapshot_source *s, struct snapshot_copy *c)
{
	struct err e;

	if (disk_remove_dir(s->o.disk, c->dir, &e) < 0)
		log_warn("snapshot", "cannot remove a copy that is no longer needed: %s", e.text);
	manifest_done(&c->m);
	free(c);
}

/* Takes the copy off its list. The caller holds the lock. */
static struct snapshot_copy *take_copy(struct snapshot_source *s, uint32_t group, unsigned i)
{
	struct snapshot_copy *c = copies_of(s, group)[i];

	copies_of(s, group)[i] = NULL;
	return c;
}

void source_add(struct snapshot_source *s, uint32_t group, struct snapshot_copy *take_copy_)
{
	struct snapshot_copy *gone = NULL, **c = copies_of(s, group);
	unsigned at = 0;

	pthread_mutex_lock(&s->lock);
	for (unsigned i = 0; i < SOURCE_COPIES_MAX; i++) {
		if (!c[i]) {
			at = i;
			break;
		}
		if (c[at] && c[i]->read_ms < c[at]->read_ms)
			at = i;
	}
	gone = take_copy(s, group, at);
	c[at] = take_copy_;
	pthread_mutex_unlock(&s->lock);
	if (gone)
		copy_remove(s, gone);
}

void source_sweep(struct snapshot_source *s, uint64_t older_ms, uint64_t newest_ms)
{
	uint64_t now = clock_mono_ms();

	for (uint32_t g = 0; g < s->o.groups_n; g++) {
		for (unsigned i = 0; i < SOURCE_COPIES_MAX; i++) {
			pthread_mutex_lock(&s->lock);
			struct snapshot_copy *c = copies_of(s, g)[i];
			bool older = c && source_newest(s, g) != c;
			bool go = c && now >= c->read_ms + (older ? older_ms : newest_ms);
			if (go)
				take_copy(s, g, i);
			pthread_mutex_unlock(&s->lock);
			if (go)
				copy_remove(s, c);
		}
	}
}

void snapshot_source_discard(struct snapshot_source *s, uint32_t group)
{
	for (unsigned i = 0; i < SOURCE_COPIES_MAX; i++) {
		pthread_mutex_lock(&s->lock);
		struct snapshot_copy *c = take_copy(s, group, i);
		pthread_mutex_unlock(&s->lock);
		if (c)
			copy_remove(s, c);
	}
}

static void sweep(struct snapshot_source *s)
{
	uint64_t now = clock_mono_ms();

	if (now < s->sweep_ms + SWEEP_MS)
		return;
	s->sweep_ms = now;
	bool full = disk_space(s->o.disk, s->data) < SNAPSHOT_SPARE_BYTES;
	source_sweep(s, SNAPSHOT_LEFT_MS, full ? SNAPSHOT_LEFT_MS : SNAPSHOT_IDLE_MS);
}

uint64_t snapshot_source_pins(struct snapshot_source *s, uint32_t group)
{
	uint64_t now = clock_mono_ms(), least = UINT64_MAX;

	pthread_mutex_lock(&s->lock);
	struct snapshot_group *g = &s->groups[group];
	for (unsigned i = 0; i < SOURCE_COPIES_MAX; i++) {
		struct snapshot_copy *c = g->copies[i];
		if (c && c->asked && now < c->read_ms + SNAPSHOT_LEFT_MS && c->m.index < least)
			least = c->m.index;
	}
	if (g->making == MAKING_COPY && g->opened && g->copying_index < least)
		least = g->copying_index;
	pthread_mutex_unlock(&s->lock);
	return least;
}

uint64_t snapshot_source_newest(struct snapshot_source *s, uint32_t group)
{
	pthread_mutex_lock(&s->lock);
	struct snapshot_copy *c = source_newest(s, group);
	uint64_t index = c ? c->m.index : 0;
	pthread_mutex_unlock(&s->lock);
	return index;
}

/* --- answers --- */

/* Removes a damaged copy. Its receivers start again with the next one. */
static void drop_bad(struct snapshot_source *s, uint32_t group, const char *id, const char *why)
{
	struct snapshot_copy *bad = NULL;

	pthread_mutex_lock(&s->lock);
	for (unsigned i = 0; i < SOURCE_COPIES_MAX && !bad; i++) {
		struct snapshot_copy *c = copies_of(s, group)[i];
		if (c && strcmp(c->m.id, id) == 0)
			bad = take_copy(s, group, i);
	}
	pthread_mutex_unlock(&s->lock);
	if (!bad)
		return;
	MARK(snapshot_copy_found_bad);
	log_warn("snapshot", "discarding the damaged copy in %s: %s; check the disk", bad->dir,
		 why);
	copy_remove(s, bad);
}

static void open_or_make(struct snapshot_source *s, const struct snapshot_open *o, struct buf *b)
{
	struct snapshot_group *g = &s->groups[o->group];
	struct buf json;
	struct err e = {0};
	bool pin = false;
	int rc = 0;

	if (o->bad[0])
		drop_bad(s, o->group, o->bad, "it failed verification on the receiving node");
	buf_init(&json, MANIFEST_BYTES_MAX);
	pthread_mutex_lock(&s->lock);
	struct snapshot_copy *c = source_newest(s, o->group);
	bool found = c && c->m.index >= o->min_index;
	if (found) {
		c->read_ms = clock_mono_ms();
		c->asked = true;
		if (o->ns != 0 && !manifest_find(&c->m, o->ns))
			rc = err_set(&e, ERR_NOT_FOUND, "it contains no namespace %" PRIu64, o->ns);
		else
			rc = manifest_encode(&c->m, &json, &e);
	} else if (g->why.code != 0) {
		/* The failure is reported once; the next request has another copy made. */
		e = g->why;
		rc = e.code;
		g->why.code = 0;
	} else {
		pin = source_want(g);
		g->opened = true;
	}
	pthread_mutex_unlock(&s->lock);
	if (rc < 0)
		snapshot_failed_put(b, o->group, &e);
	else if (found)
		snapshot_manifest_put(b, o->group, buf_slice(&json));
	else
		snapshot_pending_put(b, o->group);
	buf_done(&json);
	if (pin)
		s->o.pin(s->o.ctx, o->group);
}

static int read_chunk(struct snapshot_source *s, const char *path, const struct snapshot_read *r,
		      uint64_t size, struct buf *b, struct err *e)
{
	struct snapshot_chunk chunk = {.group = r->group, .file = r->file, .offset = r->offset};
	uint64_t want = size > r->offset ? size - r->offset : 0;
	struct disk_file *f;
	size_t n = 0;

	memcpy(chunk.id, r->id, sizeof chunk.id);
	if (want > r->max_bytes)
		want = r->max_bytes;
	if (want > SNAPSHOT_CHUNK_BYTES_MAX)
		want = SNAPSHOT_CHUNK_BYTES_MAX;
	int rc = s->o.disk->open(s->o.disk->ctx, path, DISK_READ, &f, e);
	if (rc < 0)
		return rc;
	rc = s->o.disk->pread(f, s->chunk, (size_t)want, r->offset, &n, e);
	s->o.disk->close(f);
	if (rc == 0 && n < want)
		rc = err_set(e, ERR_CORRUPT, "%s ends before its %" PRIu64 " bytes", path, size);
	return rc < 0 ? rc : snapshot_chunk_put(b, &chunk, slice_of(s->chunk, n), e);
}

static void read_file(struct snapshot_source *s, const struct snapshot_read *r, struct buf *b)
{
	char path[SOURCE_PATH_MAX], name[MANIFEST_FILE_NAME_MAX];
	uint64_t size = 0;
	bool found = false;
	struct err e;

	pthread_mutex_lock(&s->lock);
	for (unsigned i = 0; i < SOURCE_COPIES_MAX && !found; i++) {
		struct snapshot_copy *c = copies_of(s, r->group)[i];
		if (!c || strcmp(c->m.id, r->id) != 0 || r->file >= c->m.files_n)
			continue;
		found = true;
		c->read_ms = clock_mono_ms();
		c->asked = true;
		size = c->m.files[r->file].bytes;
		manifest_file_name(c->m.files[r->file].ns, name);
		snprintf(path, sizeof path, "%.*s/%s", SOURCE_PATH_MAX - 64, c->dir, name);
	}
	pthread_mutex_unlock(&s->lock);
	if (!found)
		snapshot_gone_put(b, r->group, r->id);
	else if (read_chunk(s, path, r, size, b, &e) < 0) {
		buf_clear(b);
		if (e.code == ERR_NOMEM) {
			snapshot_failed_put(b, r->group, &e);
			return;
		}
		/* The copy may also have been replaced meanwhile. */
		drop_bad(s, r->group, r->id, e.text);
		snapshot_gone_put(b, r->group, r->id);
	}
}

static void answer(struct snapshot_source *s, struct source_request *q)
{
	struct snapshot_request r;
	struct err e = {0};
	struct buf b;

	buf_init(&b, SNAPSHOT_MANIFEST_BYTES_MAX + 4096);
	int rc = snapshot_request_get(&r, buf_slice(&q->body), &e);
	uint32_t group = rc == 0 && r.kind == SNAPSHOT_OPEN ? r.open.group : r.read.group;
	if (rc == 0 && group >= s->o.groups_n)
		rc = err_set(&e, ERR_NOT_FOUND, "there is no group %u", group);
	if (rc == 0 && source_stopping(s))
		rc = err_set(&e, ERR_CLOSED, "this node is stopping");
	if (rc < 0)
		snapshot_failed_put(&b, group, &e);
	else if (r.kind == SNAPSHOT_OPEN)
		open_or_make(s, &r.open, &b);
	else
		read_file(s, &r.read, &b);
	if (!buf_ok(&b)) {
		buf_clear(&b);
		err_set(&e, ERR_NOMEM, "no memory for the response");
		snapshot_failed_put(&b, group, &e);
	}
	q->reply(q->ctx, buf_slice(&b));
	buf_done(&b);
	buf_done(&q->body);
	free(q);
}

void snapshot_source_ask(struct snapshot_source *s, struct slice request,
			 void (*reply)(void *ctx, struct slice body), void *ctx)
{
	struct source_request *q = calloc(1, sizeof *q);

	/* Without memory, drop the request, but send an empty reply: the caller may be waiting. */
	if (!q) {
		reply(ctx, slice_of(NULL, 0));
		return;
	}
	q->reply = reply;
	q->ctx = ctx;
	buf_init(&q->body, 4096);
	buf_append(&q->body, request.p, request.n);
	pthread_mutex_lock(&s->lock);
	bool full = s->asks_n >= SNAPSHOT_QUEUE_MAX;
	if (!full) {
		*s->asks_last = q;
		s->asks_last = &q->next;
		s->asks_n++;
		pthread_cond_signal(&s->ask_there);
	}
	pthread_mutex_unlock(&s->lock);
	if (full) {
		buf_done(&q->body);
		free(q);
		reply(ctx, slice_of(NULL, 0));
	}
}

/* The caller holds the lock. */
static struct source_request *take_ask(struct snapshot_source *s)
{
	struct source_request *q = s->asks;

	if (q) {
		s->asks = q->next;
		s->asks_n--;
		if (!s->asks)
			s->asks_last = &s->asks;
	}
	return q;
}

bool snapshot_source_step(struct snapshot_source *s)
{
	sweep(s);
	pthread_mutex_lock(&s->lock);
	struct source_request *q = take_ask(s);
	pthread_mutex_unlock(&s->lock);
	if (q)
		answer(s, q);
	return q != NULL;
}

bool snapshot_source_waits(struct snapshot_source *s)
{
	pthread_mutex_lock(&s->lock);
	bool waits = s->asks != NULL;
	pthread_mutex_unlock(&s->lock);
	return waits;
}

static void *run_answers(void *arg)
{
	struct snapshot_source *s = arg;

	thread_priority_lower();
	while (!source_stopping(s)) {
		if (snapshot_source_step(s))
			continue;
		uint64_t until_us = clock_mono_us() + SWEEP_MS * 1000u;
		pthread_mutex_lock(&s->lock);
		if (!s->asks && !s->stop)
			cond_wait_until_us(&s->ask_there, &s->lock, until_us);
		pthread_mutex_unlock(&s->lock);
	}
	while (snapshot_source_step(s))
		;
	return NULL;
}

int snapshot_source_run(struct snapshot_source *s, struct err *e)
{
	int rc = thread_start(&s->answers, "snapshots", run_answers, s);

	if (rc == 0) {
		s->running = true;
		rc = thread_start(&s->copier, "copies", source_run_copies, s);
	}
	if (rc != 0)
		return err_sys(e, ERR_IO, rc, "cannot start the snapshot threads");
	s->copying = true;
	return 0;
}

void snapshot_source_stop(struct snapshot_source *s)
{
	struct err e;

	pthread_mutex_lock(&s->lock);
	s->stop = true;
	pthread_cond_signal(&s->ask_there);
	pthread_cond_signal(&s->work_there);
	pthread_mutex_unlock(&s->lock);
	if (s->running)
		pthread_join(s->answers, NULL);
	if (s->copying)
		pthread_join(s->copier, NULL);
	s->running = s->copying = false;
	while (snapshot_source_step(s))
		;
	for (struct source_work *w; (w = source_take_work(s)); free(w))
		store_snapshot_free(w->pinned);
	err_set(&e, ERR_CLOSED, "this node is stopping");
	for (uint32_t g = 0; g < s->o.groups_n; g++)
		source_answer_makes(s, g, UINT64_MAX, NULL, &e);
}
