#include "console/watch/model/mailbox.h"

#include "common/clock.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct model_mailbox {
	int fd;
	pthread_mutex_t lock;
	struct letter *first, **end;
	size_t n, bytes;
	bool rung;
};

int mailbox_new(struct model_mailbox **ret_mailbox, struct err *e)
{
	struct model_mailbox *m = calloc(1, sizeof *m);

	if (!m)
		return err_set(e, ERR_NOMEM, "no memory to watch the cluster");
	m->fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (m->fd < 0) {
		free(m);
		return err_sys(e, ERR_IO, errno,
			       "cannot create an event descriptor to watch the cluster");
	}
	pthread_mutex_init(&m->lock, NULL);
	m->end = &m->first;
	*ret_mailbox = m;
	return 0;
}

void mailbox_free(struct model_mailbox *m)
{
	if (!m)
		return;
	while (m->first) {
		struct letter *l = m->first;
		m->first = l->next;
		free(l);
	}
	close(m->fd);
	pthread_mutex_destroy(&m->lock);
	free(m);
}

/* The following three functions must be called with the lock held. */

static void ring(struct model_mailbox *m)
{
	uint64_t one = 1;

	/* The write can only fail if the counter is full, and then the descriptor is readable
	 * anyway. */
	if (!m->rung)
		m->rung = write(m->fd, &one, sizeof one) == (ssize_t)sizeof one;
}

static struct letter *unlink_at(struct model_mailbox *m, struct letter **at)
{
	struct letter *l = *at;

	*at = l->next;
	if (!l->next)
		m->end = at;
	m->n--;
	m->bytes -= l->size_bytes;
	return l;
}

static void make_room(struct model_mailbox *m, const struct letter *newer)
{
	while (m->first &&
	       (m->n >= MAILBOX_LETTERS_MAX || m->bytes + newer->size_bytes > MAILBOX_BYTES_MAX)) {
		struct letter **at = &m->first;
		while (*at && ((*at)->node != newer->node || (*at)->label != newer->label))
			at = &(*at)->next;
		free(unlink_at(m, *at ? at : &m->first));
	}
}

void mailbox_put(struct model_mailbox *m, uint32_t node, int label, struct slice text)
{
	struct letter *l = text.n < MAILBOX_BYTES_MAX ? malloc(sizeof *l + text.n + 1) : NULL;

	if (!l)
		return;
	*l = (struct letter){
		.at_us = clock_steady_us(), .node = node, .label = label, .size_bytes = text.n};
	if (text.n)
		memcpy(l->text, text.p, text.n);
	l->text[text.n] = 0;
	pthread_mutex_lock(&m->lock);
	make_room(m, l);
	*m->end = l;
	m->end = &l->next;
	m->n++;
	m->bytes += l->size_bytes;
	ring(m);
	pthread_mutex_unlock(&m->lock);
}

struct letter *mailbox_take(struct model_mailbox *m)
{
	pthread_mutex_lock(&m->lock);
	struct letter *l = m->first ? unlink_at(m, &m->first) : NULL;
	pthread_mutex_unlock(&m->lock);
	return l;
}

int mailbox_fd(const struct model_mailbox *m)
{
	return m->fd;
}

void mailbox_ring(struct model_mailbox *m)
{
	pthread_mutex_lock(&m->lock);
	ring(m);
	pthread_mutex_unlock(&m->lock);
}

bool mailbox_rest(struct model_mailbox *m)
{
	uint64_t count;

	pthread_mutex_lock(&m->lock);
	bool empty = !m->first;
	if (empty && m->rung)
		m->rung = read(m->fd, &count, sizeof count) != (ssize_t)sizeof count;
	pthread_mutex_unlock(&m->lock);
	return empty;
}
