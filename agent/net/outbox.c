#include "agent/net/outbox.h"

#include "common/clock.h"
#include "common/cond.h"
#include "common/thread.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

/* How often the thread checks whether the faults have ended. */
#define LOOK_MS 100

struct outbox_frame {
	struct outbox_frame *next;
	struct link *link; /* a reference */
	uint64_t at_ms;
	size_t size_bytes;
	uint8_t frame;
	size_t head_n, blobs_n;
	struct blob **blobs; /* references; sent after the head */
	uint8_t head[];
};

struct outbox {
	struct faults *faults;
	pthread_mutex_t lock; /* guards all below */
	pthread_cond_t wake;
	pthread_t thread;
	bool runs, stop;
	struct outbox_frame *first; /* ordered by time, then by arrival */
	uint32_t n;
	size_t size_bytes;
};

int outbox_new(struct outbox **ret_outbox, struct faults *faults, struct err *e)
{
	struct outbox *o = calloc(1, sizeof *o);

	if (!o)
		return err_set(e, ERR_NOMEM, "no memory for the peer send queue");
	o->faults = faults;
	pthread_mutex_init(&o->lock, NULL);
	cond_init_monotonic(&o->wake);
	*ret_outbox = o;
	return 0;
}

static void held_free(struct outbox_frame *h)
{
	for (size_t i = 0; i < h->blobs_n; i++)
		blob_unref(h->blobs[i]);
	free(h->blobs);
	link_unref(h->link);
	free(h);
}

void outbox_free(struct outbox *o)
{
	if (!o)
		return;
	pthread_mutex_lock(&o->lock);
	o->stop = true;
	pthread_cond_signal(&o->wake);
	pthread_mutex_unlock(&o->lock);
	if (o->runs)
		pthread_join(o->thread, NULL);
	while (o->first) {
		struct outbox_frame *h = o->first;
		o->first = h->next;
		held_free(h);
	}
	pthread_cond_destroy(&o->wake);
	pthread_mutex_destroy(&o->lock);
	free(o);
}

static int send_now(struct link *l, uint8_t frame, struct slice head, struct blob *const *blobs,
		    size_t blobs_n)
{
	return blobs_n > 0 ? link_send_blobs(l, frame, head, blobs, blobs_n)
			   : link_send(l, frame, &head, 1);
}

/* Lock held: removes the messages that are due, in order; all if there are no faults any more. */
static struct outbox_frame *take_due(struct outbox *o, uint64_t now_ms)
{
	bool all = !faults_any(o->faults);
	struct outbox_frame *due = o->first, **end = &o->first;

	while (*end && (all || (*end)->at_ms <= now_ms)) {
		o->n--;
		o->size_bytes -= (*end)->size_bytes;
		end = &(*end)->next;
	}
	struct outbox_frame *rest = *end;
	*end = NULL;
	due = end == &o->first ? NULL : due;
	o->first = rest;
	return due;
}

static void send_due(struct outbox_frame *due)
{
	link_hold();
	while (due) {
		struct outbox_frame *h = due;
		due = h->next;
		/* If the link is full or has ended, the message is lost, as on a network. */
		(void)send_now(h->link, h->frame, slice_of(h->head, h->head_n), h->blobs,
			       h->blobs_n);
		held_free(h);
	}
	link_release();
}

static void *run(void *arg)
{
	struct outbox *o = arg;

	pthread_mutex_lock(&o->lock);
	while (!o->stop) {
		uint64_t now_ms = clock_mono_ms(), until_ms = now_ms + LOOK_MS;
		struct outbox_frame *due = take_due(o, now_ms);
		if (due) {
			pthread_mutex_unlock(&o->lock);
			send_due(due);
			pthread_mutex_lock(&o->lock);
			continue;
		}
		if (!o->first) {
			pthread_cond_wait(&o->wake, &o->lock);
			continue;
		}
		if (o->first->at_ms < until_ms)
			until_ms = o->first->at_ms;
		cond_wait_until_ms(&o->wake, &o->lock, until_ms);
	}
	pthread_mutex_unlock(&o->lock);
	return NULL;
}

static struct outbox_frame *held_new(struct link *l, uint8_t frame, struct slice head,
				     struct blob *const *blobs, size_t blobs_n, uint64_t at_ms)
{
	struct outbox_frame *h = malloc(sizeof *h + head.n);

	if (!h)
		return NULL;
	*h = (struct outbox_frame){.at_ms = at_ms,
				   .size_bytes = sizeof *h + head.n,
				   .frame = frame,
				   .head_n = head.n,
				   .blobs = blobs_n ? calloc(blobs_n, sizeof *h->blobs) : NULL};
	if (blobs_n && !h->blobs) {
		free(h);
		return NULL;
	}
	if (head.n)
		memcpy(h->head, head.p, head.n);
	for (size_t i = 0; i < blobs_n; i++) {
		h->blobs[h->blobs_n++] = blob_ref(blobs[i]);
		h->size_bytes += blobs[i]->size_bytes;
	}
	h->link = link_ref(l);
	return h;
}

/* False: the queue is full. */
static bool hold(struct outbox *o, struct outbox_frame *h)
{
	pthread_mutex_lock(&o->lock);
	struct outbox_frame **at = &o->first;
	if (!o->runs)
		o->runs = !o->stop && thread_start(&o->thread, "outbox", run, o) == 0;
	bool fits = o->runs && o->n < OUTBOX_MESSAGES_MAX &&
		    o->size_bytes + h->size_bytes <= OUTBOX_BYTES_MAX;
	if (fits) {
		while (*at && (*at)->at_ms <= h->at_ms)
			at = &(*at)->next;
		h->next = *at;
		*at = h;
		o->n++;
		o->size_bytes += h->size_bytes;
		if (o->first == h)
			pthread_cond_signal(&o->wake);
	}
	pthread_mutex_unlock(&o->lock);
	return fits;
}

int outbox_send(struct outbox *o, struct link *l, enum fault_type type, uint8_t frame,
		struct slice head, struct blob *const *blobs, size_t blobs_n)
{
	if (!faults_any(o->faults))
		return send_now(l, frame, head, blobs, blobs_n);

	uint32_t peer = link_peer(l)->node_id;
	uint64_t now_ms = clock_mono_ms();
	size_t size_bytes = head.n;
	struct passage p;
	int rc = 0;

	for (size_t i = 0; i < blobs_n; i++)
		size_bytes += blobs[i]->size_bytes;
	faults_send(o->faults, peer, type, size_bytes, now_ms, &p);
	for (unsigned i = 0; i < p.n; i++) {
		if (p.at_ms[i] <= now_ms) {
			rc = send_now(l, frame, head, blobs, blobs_n);
			continue;
		}
		/* The clock has whole milliseconds only, so add one to make sure that the delay is
		 * not too short. */
		struct outbox_frame *h = held_new(l, frame, head, blobs, blobs_n, p.at_ms[i] + 1);
		if (!h || !hold(o, h)) {
			if (h)
				held_free(h);
			faults_overflowed(o->faults, peer);
		}
	}
	return rc;
}
