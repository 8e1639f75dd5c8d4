#include "tests/unit/kits/stream_ear.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void ear_opened(void *ctx, struct link *l)
{
	struct ear *ear = ctx;

	pthread_mutex_lock(&ear->lock);
	link_unref(ear->link);
	ear->link = link_ref(l);
	ear->opened++;
	pthread_cond_broadcast(&ear->heard);
	pthread_mutex_unlock(&ear->lock);
}

static void ear_frame(void *ctx, struct link *l, uint8_t type, struct slice body)
{
	struct ear *ear = ctx;

	(void)l;
	pthread_mutex_lock(&ear->lock);
	if (ear->n < EAR_FRAMES_MAX) {
		ear->frames[ear->n].type = type;
		ear->frames[ear->n++].body = blob_new(body.p, (uint32_t)body.n);
	}
	pthread_cond_broadcast(&ear->heard);
	pthread_mutex_unlock(&ear->lock);
}

static void ear_closed(void *ctx, struct link *l, const struct err *why)
{
	struct ear *ear = ctx;

	(void)l;
	(void)why;
	pthread_mutex_lock(&ear->lock);
	ear->closed++;
	pthread_cond_broadcast(&ear->heard);
	pthread_mutex_unlock(&ear->lock);
}

struct link_events ear_events(struct ear *ear)
{
	memset(ear, 0, sizeof *ear);
	pthread_mutex_init(&ear->lock, NULL);
	pthread_cond_init(&ear->heard, NULL);
	return (struct link_events){
		.opened = ear_opened, .frame = ear_frame, .closed = ear_closed, .ctx = ear};
}

void ear_done(struct ear *ear)
{
	for (unsigned i = 0; i < ear->n; i++)
		blob_unref(ear->frames[i].body);
	link_unref(ear->link);
}

static void ear_wait(struct ear *ear)
{
	struct timespec until;

	clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += FIXTURE_WAIT_MS / 1000;
	if (pthread_cond_timedwait(&ear->heard, &ear->lock, &until) != 0)
		fail_msg("nothing was heard for too long");
}

void ear_wait_for(struct ear *ear, const unsigned *what, unsigned n)
{
	pthread_mutex_lock(&ear->lock);
	while (*what < n)
		ear_wait(ear);
	pthread_mutex_unlock(&ear->lock);
}

struct slice ear_next(struct ear *ear, uint8_t *ret_type)
{
	pthread_mutex_lock(&ear->lock);
	while (ear->taken == ear->n)
		ear_wait(ear);
	*ret_type = ear->frames[ear->taken].type;
	struct slice body = blob_slice(ear->frames[ear->taken++].body);
	pthread_mutex_unlock(&ear->lock);
	return body;
}

void ear_say(struct ear *ear, uint8_t type, struct buf *b)
{
	assert_true(buf_ok(b));
	assert_int_equal(link_send(ear->link, type, &(struct slice){b->data, b->len}, 1), 0);
	buf_clear(b);
}

static uint64_t draw(void *ctx)
{
	(void)ctx;
	return (uint64_t)rand() << 32 | (uint64_t)rand();
}

struct wal *ear_open_log(struct faulty *d)
{
	struct wal_options o = {.dir = "/log",
				.disk = faulty_disk(d),
				.random = draw,
				.segment_bytes = 4 << 20,
				.tail_bytes = 1 << 20};
	struct wal *w = NULL;
	struct err e;

	if (wal_open(&w, &o, &e))
		fail_msg("%s", e.text);
	return w;
}

void ear_sync_log(struct wal *w, struct wal_synced *rows, size_t *n)
{
	struct err e;

	if (wal_sync(w, rows, n, &e))
		fail_msg("%s", e.text);
}
