/* Links that read their socket on the hub's own threads (readers.h); send.c writes to it.
 *
 * One thread reads a link at a time. For an event that comes meanwhile, it reads once more. Since
 * the socket is watched edge-triggered, a read that left room in the buffer was the last one, until
 * the next event; only the end of the stream, which may lie behind the data, needs another read.
 */
#include "common/link/impl.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <string.h>
#include <unistd.h>

/* After this many consecutive reads or bytes, the link is requeued so that others get a turn. */
#define READS_MAX 8
#define READS_BYTES_MAX (256u << 10)
#define ENDS (EPOLLRDHUP | EPOLLHUP | EPOLLERR)

void direct_prepare(struct link *l)
{
	struct hub *h = l->hub;

	if (h->tls)
		return;
	l->fd = socket_of(l->stream);
	/* Nobody reads before direct_start. */
	l->reading = true;
	if (l->fd >= 0 && !readers_add(&h->readers, l)) {
		close(l->fd);
		l->fd = -1;
	}
}

void direct_start(struct link *l)
{
	pthread_mutex_lock(&l->lock);
	l->reading = false;
	pthread_mutex_unlock(&l->lock);
	readers_pass_on(&l->hub->readers, l);
}

void direct_end(struct link *l)
{
	if (l->fd < 0)
		return;
	readers_remove(&l->hub->readers, l);
	close(l->fd);
	l->fd = -1;
}

/* After a read: whether this thread must read again. If not, `reading` has been cleared. */
static bool has_more(struct link *l, bool filled, bool nothing, bool enough)
{
	pthread_mutex_lock(&l->lock);
	if (nothing && !l->again)
		l->ending = false; /* the event was older than the last read */
	bool more = filled || l->again || l->ending;
	l->again = false;
	if (!more || enough)
		l->reading = false;
	pthread_mutex_unlock(&l->lock);
	if (more && enough)
		readers_pass_on(&l->hub->readers, l);
	return more && !enough;
}

/* Reads and handles the available data, then clears `reading`, unless the link has failed. Returns
 * whether input_begins was called. */
static bool read_link(struct hub *h, struct link *l)
{
	bool begun = false;
	size_t room, bytes = 0;

	for (unsigned reads = 1;; reads++) {
		uint8_t *to = frame_in_room(&l->in, &room);
		if (!to) {
			link_fail(l, ERR_NOMEM, "no memory to receive");
			return begun;
		}
		room = room < READS_BYTES_MAX - bytes ? room : READS_BYTES_MAX - bytes;
		ssize_t n = recv(l->fd, to, room, MSG_DONTWAIT);
		bool nothing = n < 0 && errno == EAGAIN;
		if (n <= 0 && !nothing) {
			bool gone = n == 0 || errno == ECONNRESET || errno == EPIPE;
			link_lost(l, gone ? NULL : strerror(errno));
			return begun;
		}
		if (n > 0 && !begun && h->input_begins) {
			h->input_begins();
			begun = true;
		}
		if (n > 0 && !link_take(l, (size_t)n))
			return begun;
		bytes += n > 0 ? (size_t)n : 0;
		bool enough = reads >= READS_MAX || bytes >= READS_BYTES_MAX;
		if (!has_more(l, n == (ssize_t)room, nothing, enough))
			return begun;
	}
}

void link_ready(struct hub *h, struct link *l, uint32_t events)
{
	bool reads = false, writes = false, begun = false;

	pthread_mutex_lock(&l->lock);
	if (atomic_load(&l->state) < LINK_CLOSING) {
		l->ending |= (events & ENDS) != 0;
		reads = !l->reading && (events & (EPOLLIN | ENDS));
		l->again |= l->reading && (events & (EPOLLIN | ENDS));
		l->reading |= reads;
		writes = l->stuck && (events & EPOLLOUT);
		l->stuck &= !writes;
		l->has_room |= (events & EPOLLOUT) != 0;
		l->submitting += reads || writes;
	}
	pthread_mutex_unlock(&l->lock);
	if (writes)
		link_write_on(l);
	if (reads)
		begun = read_link(h, l);
	if (reads || writes)
		link_submit_end(l);
	link_unref(l);
	if (begun)
		h->input_ended(readers_can_spare(&h->readers));
}
