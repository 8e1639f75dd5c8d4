#include "common/link/readers.h"

#include "common/link/impl.h"
#include "common/thread.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define END UINT64_MAX /* the event's data of `end` */
#define PLACES_LEAST 64

/* The link with a reference, or NULL if it is no longer watched. */
static struct link *find(struct readers *r, uint64_t place)
{
	struct link *l = NULL;

	pthread_mutex_lock(&r->lock);
	const struct reader_place *p = &r->places[(uint32_t)place];
	if (p->link && p->generation == place >> 32)
		l = link_ref(p->link);
	pthread_mutex_unlock(&r->lock);
	return l;
}

static void *reader_thread(void *arg)
{
	struct readers *r = arg;

	for (;;) {
		struct epoll_event ev;
		atomic_fetch_add(&r->waiting, 1);
		int n = epoll_wait(r->epoll, &ev, 1, -1);
		atomic_fetch_sub(&r->waiting, 1);
		if (n != 1)
			continue; /* the process was stopped for a while */
		if (ev.data.u64 == END)
			return NULL;
		struct link *l = find(r, ev.data.u64);
		if (l)
			link_ready(r->hub, l, ev.events);
	}
}

int readers_start(struct readers *r, struct hub *h, unsigned n, struct err *e)
{
	struct epoll_event ev = {.events = EPOLLIN, .data.u64 = END};

	r->hub = h;
	pthread_mutex_init(&r->lock, NULL);
	r->epoll = epoll_create1(EPOLL_CLOEXEC);
	r->end = eventfd(0, EFD_CLOEXEC);
	if (r->epoll < 0 || r->end < 0 || epoll_ctl(r->epoll, EPOLL_CTL_ADD, r->end, &ev) != 0)
		return err_sys(e, ERR_IO, errno, "cannot poll the links' sockets");
	while (r->n < n && r->n < READERS_MAX) {
		int sys = thread_start(&r->threads[r->n], "link-reader", reader_thread, r);
		if (sys)
			return err_sys(e, ERR_NOMEM, sys, "cannot start a thread for the links");
		r->n++;
	}
	return 0;
}

void readers_stop(struct readers *r)
{
	if (!r->hub)
		return;
	/* The eventfd is never read, so it stays readable and wakes all threads. */
	if (r->n > 0)
		eventfd_write(r->end, 1);
	while (r->n > 0)
		pthread_join(r->threads[--r->n], NULL);
	if (r->epoll >= 0)
		close(r->epoll);
	if (r->end >= 0)
		close(r->end);
	pthread_mutex_destroy(&r->lock);
	free(r->places);
}

static bool grow(struct readers *r, size_t n)
{
	size_t cap = r->places_n ? r->places_n : PLACES_LEAST;

	while (cap < n)
		cap *= 2;
	if (cap == r->places_n)
		return true;
	struct reader_place *places = realloc(r->places, cap * sizeof *places);
	if (!places)
		return false;
	memset(places + r->places_n, 0, (cap - r->places_n) * sizeof *places);
	r->places = places;
	r->places_n = cap;
	return true;
}

static int watch(struct readers *r, struct link *l, int op)
{
	struct epoll_event ev = {.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET,
				 .data.u64 = l->place};

	return epoll_ctl(r->epoll, op, l->fd, &ev);
}

bool readers_add(struct readers *r, struct link *l)
{
	pthread_mutex_lock(&r->lock);
	bool ok = grow(r, (size_t)l->fd + 1);
	if (ok) {
		struct reader_place *p = &r->places[l->fd];
		p->link = l;
		l->place = (uint64_t)++p->generation << 32 | (uint32_t)l->fd;
	}
	pthread_mutex_unlock(&r->lock);
	if (ok && watch(r, l, EPOLL_CTL_ADD) != 0) {
		readers_remove(r, l);
		ok = false;
	}
	return ok;
}

void readers_pass_on(struct readers *r, struct link *l)
{
	watch(r, l, EPOLL_CTL_MOD);
}

void readers_remove(struct readers *r, struct link *l)
{
	pthread_mutex_lock(&r->lock);
	r->places[l->fd].link = NULL;
	pthread_mutex_unlock(&r->lock);
	/* close() would not remove it from the epoll set, because NNG has the same socket open. */
	watch(r, l, EPOLL_CTL_DEL);
}

bool readers_can_spare(struct readers *r)
{
	return atomic_load(&r->waiting) > 0;
}
