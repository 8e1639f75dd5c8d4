#include "console/fs/fstree/run.h"

#include "common/clock.h"
#include "common/cond.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define LINGER_MS 1000

/* References: the work's, and one for each event under way. */
struct fstree_inbox {
	atomic_uint refs;
	pthread_mutex_t lock;
	pthread_cond_t came;
	struct fstree_event *first, **end;
	bool closed;
};

static void inbox_unref(struct fstree_inbox *in)
{
	if (atomic_fetch_sub_explicit(&in->refs, 1, memory_order_acq_rel) != 1)
		return;
	pthread_cond_destroy(&in->came);
	pthread_mutex_destroy(&in->lock);
	free(in);
}

int fstree_begin(struct fstree_run *r, const struct fstree *t, struct err *e)
{
	struct fstree_inbox *in = calloc(1, sizeof *in);

	*r = (struct fstree_run){.t = t, .inbox = in};
	if (!in)
		return err_set(e, ERR_NOMEM, "no memory to work on files");
	randombytes_buf(&r->mark, sizeof r->mark);
	atomic_init(&in->refs, 1);
	pthread_mutex_init(&in->lock, NULL);
	cond_init_monotonic(&in->came);
	in->end = &in->first;
	return 0;
}

static struct fstree_event *take_all(struct fstree_inbox *in)
{
	struct fstree_event *list = in->first;

	in->first = NULL;
	in->end = &in->first;
	return list;
}

static void hand_over(struct fstree_event *list, struct fstree_run *r)
{
	while (list) {
		struct fstree_event *event = list;
		struct fstree_inbox *in = event->inbox;
		list = list->next;
		event->arrived(event, r);
		inbox_unref(in);
	}
}

int fstree_end(struct fstree_run *r, struct fstree_count *ret_count, struct err *e)
{
	struct fstree_inbox *in = r->inbox;

	if (in) {
		pthread_mutex_lock(&in->lock);
		in->closed = true;
		struct fstree_event *list = take_all(in);
		pthread_mutex_unlock(&in->lock);
		hand_over(list, NULL);
		inbox_unref(in);
	}
	if (r->t->progress && fstree_ok(r))
		r->t->progress(r->t->ctx, &r->count);
	*ret_count = r->count;
	if (r->failed.code && e)
		*e = r->failed;
	return r->failed.code;
}

void fstree_fail(struct fstree_run *r, const struct err *why)
{
	if (fstree_ok(r))
		r->failed = *why;
}

void fstree_no_memory(struct fstree_run *r, const char *text)
{
	if (fstree_ok(r))
		err_set(&r->failed, ERR_NOMEM, "%s", text);
}

void fstree_problem(struct fstree_run *r, const char *path, const char *fmt, ...)
{
	char text[ERR_TEXT_MAX];
	va_list ap;

	r->count.problems++;
	if (!r->t->problem)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	r->t->problem(r->t->ctx, path, text);
}

void fstree_expect(struct fstree_run *r, struct fstree_event *event,
		   void (*arrived)(struct fstree_event *event, struct fstree_run *run))
{
	event->next = NULL;
	event->inbox = r->inbox;
	event->arrived = arrived;
	atomic_fetch_add(&r->inbox->refs, 1);
}

void fstree_post(struct fstree_event *event)
{
	struct fstree_inbox *in = event->inbox;

	pthread_mutex_lock(&in->lock);
	bool closed = in->closed;
	if (!closed) {
		*in->end = event;
		in->end = &event->next;
		pthread_cond_signal(&in->came);
	}
	pthread_mutex_unlock(&in->lock);
	if (closed)
		hand_over(event, NULL);
}

static void tell_progress(struct fstree_run *r)
{
	uint64_t now_ms = clock_mono_ms();
	struct err stopped;

	if (!r->t->progress || now_ms < r->progress_ms + FSTREE_PROGRESS_MS)
		return;
	r->progress_ms = now_ms;
	if (r->t->progress(r->t->ctx, &r->count))
		return;
	err_set(&stopped, ERR_CLOSED, "stopped");
	fstree_fail(r, &stopped);
}

void fstree_receive(struct fstree_run *r, bool wait)
{
	struct fstree_inbox *in = r->inbox;
	struct fstree_event *list;

	tell_progress(r);
	pthread_mutex_lock(&in->lock);
	while (!(list = take_all(in)) && wait && fstree_ok(r)) {
		cond_wait_us(&in->came, &in->lock, FSTREE_PROGRESS_MS * 1000);
		pthread_mutex_unlock(&in->lock);
		tell_progress(r);
		pthread_mutex_lock(&in->lock);
	}
	pthread_mutex_unlock(&in->lock);
	hand_over(list, r);
}

void fstree_linger(struct fstree_run *r, const bool *waits)
{
	struct fstree_inbox *in = r->inbox;

	for (uint64_t end_ms = clock_mono_ms() + LINGER_MS; *waits && clock_mono_ms() < end_ms;) {
		pthread_mutex_lock(&in->lock);
		struct fstree_event *list = take_all(in);
		if (!list)
			cond_wait_us(&in->came, &in->lock, FSTREE_PROGRESS_MS * 1000);
		pthread_mutex_unlock(&in->lock);
		hand_over(list, r);
	}
}

void fstree_temp_name(struct fstree_run *r, char ret_name[FSTREE_TEMP_MAX])
{
	snprintf(ret_name, FSTREE_TEMP_MAX, ".drover-%llx-%x.part", (unsigned long long)r->mark,
		 ++r->temps);
}
