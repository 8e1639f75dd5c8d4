#include "common/link/impl.h"

#include "common/clock.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

/* smaller blobs are copied, which is cheaper than using up iovs: 8 per write */
#define BLOB_COPY_BYTES (16u << 10)
#define HOLD_LINKS_MAX 16	    /* per thread; frames on further links are sent at once */
#define HOLD_BYTES_MAX (128u << 10) /* above this a write is started even so */
#define OUT_KEEP_BYTES (1u << 20)   /* memory kept in an out buffer between two writes */
/* After this many consecutive writes or bytes on a link's socket, a hub thread takes over. */
#define WRITES_MAX 16
#define WRITES_BYTES_MAX (256u << 10)
#define RUSH_WRITES 16 /* in quick succession */

/* Links with frames from this thread that are not written yet. */
static thread_local struct {
	unsigned depth, n;
	struct link *links[HOLD_LINKS_MAX];
} hold;

/* Starts a write and returns true if there is data and none is running. The lock must be held. */
static bool write_begins(struct link *l)
{
	int state = atomic_load(&l->state);

	if (l->writing || l->out[l->fill].size == 0 || state < LINK_HELLO || state > LINK_OPEN)
		return false;
	l->writing = true;
	l->fill ^= 1;
	return true;
}

/* n bytes have been written. true: the write goes on, with the rest or with what was queued
 * meanwhile. The lock must be held. */
static bool write_goes_on(struct link *l, size_t n)
{
	struct out *o = &l->out[l->fill ^ 1];

	out_advance(o, n);
	l->queued_bytes -= n;
	l->sent_bytes += n;
	atomic_fetch_add_explicit(&l->hub->sent_bytes, n, memory_order_relaxed);
	if (atomic_load(&l->state) >= LINK_CLOSING)
		return false;
	if (out_left(o) > 0)
		return true;
	out_clear(o);
	if (o->bytes.cap > OUT_KEEP_BYTES)
		out_shrink(o, OUT_KEEP_BYTES);
	l->writing = false;
	return write_begins(l);
}

/* Writes to the link's own socket until nothing is queued, the socket's buffer is full, or
 * WRITES_MAX or WRITES_BYTES_MAX is reached; a reader thread then continues when the socket is
 * writable. The lock must be held, and is released meanwhile. */
static void write_direct(struct link *l)
{
	struct iovec iov[OUT_IOV_MAX];
	size_t bytes = 0;
	bool more = true;

	for (unsigned writes = 1; more && !l->stuck; writes++) {
		struct msghdr m = {.msg_iov = iov,
				   .msg_iovlen = out_iov(&l->out[l->fill ^ 1], iov)};
		l->has_room = false;
		pthread_mutex_unlock(&l->lock);
		ssize_t n = sendmsg(l->fd, &m, MSG_NOSIGNAL | MSG_DONTWAIT);
		bool full = n < 0 && errno == EAGAIN;
		/* The caller may hold locks, so the link is not closed here. After shutdown(), the
		 * reading thread still gets the peer's last data, and then end of file. */
		if (n < 0 && !full)
			shutdown(l->fd, SHUT_RDWR);
		pthread_mutex_lock(&l->lock);
		if (n >= 0) {
			l->writes++;
			bytes += (size_t)n;
			more = write_goes_on(l, (size_t)n);
			if (more && (writes >= WRITES_MAX || bytes >= WRITES_BYTES_MAX)) {
				l->stuck = true;
				readers_pass_on(&l->hub->readers, l);
			}
		} else if (full) {
			/* Retry if EPOLLOUT came during sendmsg(): it may not be reported again. */
			l->stuck = !l->has_room;
		} else {
			more = false; /* and `writing` stays set */
		}
	}
	l->wrote_us = clock_mono_us();
}

/* Detects a burst of writes. Each frame would cost a system call, since every write is over before
 * the next frame comes. So in a burst a hub thread does the writing, and the frames that are queued
 * until it wakes up share one write. */
static bool is_rush(struct link *l)
{
	l->rush = clock_mono_us() - l->wrote_us < l->hub->rush_pause_us ? l->rush + 1 : 0;
	return l->rush >= RUSH_WRITES;
}

/* Writes the rest of the buffer that is being written. The lock must be held, and is released. */
static void write_submit(struct link *l)
{
	struct iovec iov[OUT_IOV_MAX];
	nng_iov nng[OUT_IOV_MAX];

	l->submitting++;
	if (l->fd >= 0) {
		write_direct(l);
		link_submit_end_locked(l);
		pthread_mutex_unlock(&l->lock);
		return;
	}
	unsigned n = out_iov(&l->out[l->fill ^ 1], iov);
	for (unsigned i = 0; i < n; i++)
		nng[i] = (nng_iov){iov[i].iov_base, iov[i].iov_len};
	int rv = nng_aio_set_iov(l->send_aio, n, nng);
	assert(rv == 0); /* link_new has allocated the memory */
	l->writes++;
	pthread_mutex_unlock(&l->lock);
	nng_stream_send(l->stream, l->send_aio);
	link_submit_end(l);
}

/* Starts a write if there is data and none is running. Frames that were held back have been
 * combined already, so this thread writes them itself even in a burst. The lock must be held, and
 * is released. */
static void write_start(struct link *l, bool were_held)
{
	if (!write_begins(l)) {
		pthread_mutex_unlock(&l->lock);
	} else if (l->fd >= 0 && !were_held && is_rush(l)) {
		l->stuck = true;
		readers_pass_on(&l->hub->readers, l);
		pthread_mutex_unlock(&l->lock);
	} else {
		write_submit(l);
	}
}

void link_write_on(struct link *l)
{
	pthread_mutex_lock(&l->lock);
	if (atomic_load(&l->state) < LINK_CLOSING)
		write_submit(l);
	else
		pthread_mutex_unlock(&l->lock);
}

void link_send_done(void *arg)
{
	struct link *l = arg;
	int rv = nng_aio_result(l->send_aio);

	if (rv) {
		link_fail(l, ERR_CLOSED, "cannot send: %s", nng_strerror(rv));
		return;
	}
	pthread_mutex_lock(&l->lock);
	if (write_goes_on(l, nng_aio_count(l->send_aio)))
		write_submit(l);
	else
		pthread_mutex_unlock(&l->lock);
}

void link_send_raw(struct link *l, const void *p, size_t n, enum link_state state)
{
	pthread_mutex_lock(&l->lock);
	if (atomic_load(&l->state) >= LINK_OPEN) {
		pthread_mutex_unlock(&l->lock);
		return;
	}
	atomic_store(&l->state, (int)state);
	if (!out_append(&l->out[l->fill], p, n)) {
		pthread_mutex_unlock(&l->lock);
		link_fail(l, ERR_NOMEM, "no memory for the handshake");
		return;
	}
	l->queued_bytes += n;
	write_start(l, false);
}

/* Checks whether the queue has room for a body of that size. The lock must be held. */
static int admit(struct link *l, uint8_t type, size_t body, uint64_t queue_max)
{
	assert(type < FRAME_TYPE_OWN);
	if (atomic_load(&l->state) != LINK_OPEN)
		return ERR_CLOSED;
	if (body > l->in.body_bytes_max)
		return ERR_LIMIT;
	if (l->queued_bytes > 0 && l->queued_bytes + body + FRAME_HEAD_BYTES > queue_max) {
		l->dropped++;
		return ERR_BUSY;
	}
	return 0;
}

static void count_frame(struct link *l, size_t body)
{
	l->queued_bytes += body + FRAME_HEAD_BYTES;
	l->sent_frames++;
	l->unsent_ticks = 0;
}

/* Whether a part is sent directly from the blob instead of being copied. */
static bool is_kept(const struct blob *memory, struct slice part)
{
	/* One unsigned comparison checks both bounds of the blob. */
	return memory && part.n >= BLOB_COPY_BYTES &&
	       (uintptr_t)part.p - (uintptr_t)memory->data < memory->size_bytes;
}

/* Appends `part`. The caller has reserved the space. */
static void copy(struct out *o, struct slice part)
{
	if (part.n)
		memcpy(o->bytes.data + o->bytes.len, part.p, part.n);
	o->bytes.len += part.n;
	o->size += part.n;
}

static bool append_body(struct out *o, const struct link_body *b)
{
	copy(o, b->prefix);
	for (size_t i = 0; i < b->n; i++) {
		if (!is_kept(b->memory, b->parts[i]))
			copy(o, b->parts[i]);
		else if (!out_append_blob(o, b->memory, b->parts[i]))
			return false;
	}
	return true;
}

/* The lock must be held. */
static int delay_frame(struct link *l, const uint8_t *head, const struct link_body *b,
		       uint64_t due_ms)
{
	struct buf bytes;

	buf_init(&bytes, FRAME_HEAD_BYTES + (size_t)l->in.body_bytes_max);
	buf_append(&bytes, head, FRAME_HEAD_BYTES);
	buf_append(&bytes, b->prefix.p, b->prefix.n);
	for (size_t i = 0; i < b->n; i++)
		buf_append(&bytes, b->parts[i].p, b->parts[i].n);
	struct delayed_frame *f = buf_ok(&bytes) ? malloc(sizeof *f) : NULL;
	if (!f) {
		buf_done(&bytes);
		return ERR_BUSY;
	}
	*f = (struct delayed_frame){.due_ms = due_ms, .bytes = bytes};
	*(l->delayed ? &l->delayed_last->next : &l->delayed) = f;
	l->delayed_last = f;
	hub_timer_set(&l->hub->timers, &l->delay, l->delayed->due_ms * 1000);
	count_frame(l, bytes.len - FRAME_HEAD_BYTES);
	return 0;
}

void link_free_delayed(struct link *l)
{
	struct delayed_frame *f = l->delayed;

	l->delayed = f->next;
	buf_done(&f->bytes);
	free(f);
}

void link_send_delayed(void *link)
{
	struct link *l = link;
	bool ok = true;

	pthread_mutex_lock(&l->lock);
	while (ok && l->delayed && l->delayed->due_ms <= clock_mono_ms()) {
		ok = out_append(&l->out[l->fill], l->delayed->bytes.data, l->delayed->bytes.len);
		link_free_delayed(l);
	}
	if (l->delayed)
		hub_timer_set(&l->hub->timers, &l->delay, l->delayed->due_ms * 1000);
	write_start(l, true);
	if (!ok)
		link_fail(l, ERR_NOMEM, "no memory for a delayed frame");
}

/* The lock must be held. */
static int append_frame(struct link *l, uint8_t type, const struct link_body *b, uint64_t queue_max)
{
	struct out *o = &l->out[l->fill];
	struct out_mark mark = out_mark(o);
	size_t copied = b->prefix.n, kept = 0;
	uint64_t due_ms = 0;
	uint8_t head[FRAME_HEAD_BYTES];

	for (size_t i = 0; i < b->n; i++)
		*(is_kept(b->memory, b->parts[i]) ? &kept : &copied) += b->parts[i].n;
	int rc = admit(l, type, copied + kept, queue_max);
	if (rc || link_loses(l, true, &due_ms))
		return rc;
	frame_head(head, type, (uint32_t)(copied + kept));
	if (due_ms || l->delayed)
		return delay_frame(l, head, b, due_ms);
	if (!buf_reserve(&o->bytes, sizeof head + copied) || !out_append(o, head, sizeof head) ||
	    !append_body(o, b)) {
		out_cancel(o, mark);
		l->dropped++;
		return ERR_BUSY;
	}
	count_frame(l, copied + kept);
	return 0;
}

/* true: this thread is delaying its writes, and link_release will start this one. */
static bool held_back(struct link *l)
{
	if (hold.depth == 0)
		return false;
	for (unsigned i = 0; i < hold.n; i++) {
		if (hold.links[i] == l)
			return true;
	}
	if (hold.n == HOLD_LINKS_MAX)
		return false;
	hold.links[hold.n++] = link_ref(l);
	return true;
}

/* Call after an append. The lock must be held, and is released. */
static void write_soon(struct link *l)
{
	if (!l->writing && (l->out[l->fill].size >= HOLD_BYTES_MAX || !held_back(l)))
		write_start(l, false);
	else
		pthread_mutex_unlock(&l->lock);
}

void link_hold(void)
{
	hold.depth++;
}

void link_release(void)
{
	assert(hold.depth > 0);
	if (--hold.depth > 0)
		return;
	while (hold.n > 0) {
		struct link *l = hold.links[--hold.n];
		pthread_mutex_lock(&l->lock);
		write_start(l, true);
		link_unref(l);
	}
}

int link_send(struct link *l, uint8_t type, const struct slice *parts, size_t n)
{
	const struct link_body b = {.parts = parts, .n = n};

	pthread_mutex_lock(&l->lock);
	int rc = append_frame(l, type, &b, l->queue_bytes_max);
	if (rc)
		pthread_mutex_unlock(&l->lock);
	else
		write_soon(l);
	return rc;
}

int link_enqueue(struct link *l, uint8_t type, const struct link_body *b, uint64_t queue_max)
{
	pthread_mutex_lock(&l->lock);
	int rc = append_frame(l, type, b, queue_max);
	pthread_mutex_unlock(&l->lock);
	return rc;
}

void link_kick(struct link *l)
{
	pthread_mutex_lock(&l->lock);
	write_soon(l);
}

void link_heartbeat(struct link *l)
{
	uint8_t head[FRAME_HEAD_BYTES];

	frame_head(head, FRAME_HEARTBEAT, 0);
	/* If there is no memory, this heartbeat is skipped. */
	if (out_append(&l->out[l->fill], head, sizeof head))
		count_frame(l, 0);
	else
		l->out[l->fill].bytes.failed = false;
}

static bool append_blobs(struct out *o, const uint8_t *frame, struct slice head,
			 struct blob *const *blobs, size_t n)
{
	bool ok = out_append(o, frame, FRAME_HEAD_BYTES) && out_append(o, head.p, head.n);

	for (size_t i = 0; i < n && ok; i++) {
		if (blobs[i]->size_bytes < BLOB_COPY_BYTES)
			ok = out_append(o, blobs[i]->data, blobs[i]->size_bytes);
		else
			ok = out_append_blob(o, blobs[i], blob_slice(blobs[i]));
	}
	return ok;
}

int link_send_blobs(struct link *l, uint8_t type, struct slice head, struct blob *const *blobs,
		    size_t n)
{
	uint8_t frame[FRAME_HEAD_BYTES];
	size_t body = head.n;

	for (size_t i = 0; i < n; i++)
		body += blobs[i]->size_bytes;
	pthread_mutex_lock(&l->lock);
	int rc = admit(l, type, body, l->queue_bytes_max);
	if (!rc) {
		struct out *o = &l->out[l->fill];
		struct out_mark mark = out_mark(o);
		frame_head(frame, type, (uint32_t)body);
		if (append_blobs(o, frame, head, blobs, n)) {
			count_frame(l, body);
		} else {
			out_cancel(o, mark);
			l->dropped++;
			rc = ERR_BUSY;
		}
	}
	if (rc)
		pthread_mutex_unlock(&l->lock);
	else
		write_soon(l);
	return rc;
}
