#include "common/rpc/conn_state.h"

#include "common/clock.h"
#include "common/rpc_refusal.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BACKOFF_MIN_MS 20
#define BACKOFF_MAX_MS 1000
#define GOOD_LINK_US 1000000 /* after a link that lived this long, the back-off starts again */
#define WAITING_MAX 65536
#define WAITING_BYTES_MAX (64u << 20)
#define TIMEOUT_MS 10000
#define DEADLINE_STEP_US 4000 /* requests that are due within this time end together */

static void conn_unref(struct rpc_conn *c)
{
	if (atomic_fetch_sub_explicit(&c->refs, 1, memory_order_acq_rel) != 1)
		return;
	conn_free_feeds(c);
	pending_done(&c->table);
	pthread_cond_destroy(&c->changed);
	pthread_mutex_destroy(&c->lock);
	free(c);
}

/* Ends a list of requests that are no longer in the table. The lock must not be held. */
static void finish_all(struct rpc_conn *c, struct rpc_pending *list, int status, const char *text)
{
	while (list) {
		struct rpc_pending *p = list;
		list = p->next;
		p->done(p->ctx, status, slice_str(text));
		blob_unref(p->body);
		free(p);
	}
	(void)c;
}

/* The lock must be held in all functions from here until stated otherwise. */

static struct rpc_pending *take_waiting(struct rpc_conn *c, uint64_t now_us, uint64_t *ret_next_us)
{
	struct rpc_pending *due = NULL, **due_end = &due;
	uint64_t next_us = UINT64_MAX;

	for (struct rpc_pending **at = &c->waiting; *at;) {
		struct rpc_pending *p = *at;
		if (p->due_us > now_us) {
			next_us = p->due_us < next_us ? p->due_us : next_us;
			at = &p->next;
			continue;
		}
		*at = p->next;
		p->next = NULL;
		*due_end = p;
		due_end = &p->next;
		c->waiting_n--;
		c->waiting_bytes -= p->body->size_bytes;
	}
	c->waiting_end = &c->waiting;
	while (*c->waiting_end)
		c->waiting_end = &(*c->waiting_end)->next;
	*ret_next_us = next_us;
	return due;
}

void conn_due(struct rpc_conn *c, uint64_t due_us)
{
	if (due_us >= c->deadline_us)
		return;
	c->deadline_us = due_us;
	hub_timer_set(&c->hub->timers, &c->deadline, due_us);
}

static void rest(struct rpc_conn *c)
{
	uint64_t now_us = clock_mono_us();
	uint64_t pause_us = (uint64_t)c->backoff_ms * 1000;

	atomic_store(&c->state, CONN_RESTING);
	pause_us = pause_us / 2 + randombytes_uniform((uint32_t)pause_us);
	c->backoff_ms = c->backoff_ms * 2 < BACKOFF_MAX_MS ? c->backoff_ms * 2 : BACKOFF_MAX_MS;
	hub_timer_set(&c->hub->timers, &c->redial, now_us + pause_us);
}

static const struct link_events *conn_events(struct rpc_conn *c, struct link_events *ret_events);

static void dial(struct rpc_conn *c)
{
	struct link_events ev;

	atomic_store(&c->state, CONN_DIALING);
	c->dialed_us = clock_mono_us();
	c->linked = true;
	atomic_fetch_add(&c->refs, 1);
	/* The link's callbacks take the lock, so none of them runs before this is done. */
	if (link_dial(c->hub, c->address, LINK_RPC, c->expects ? &c->expect : NULL,
		      conn_events(c, &ev), &c->link, &c->why) != 0) {
		atomic_fetch_sub(&c->refs, 1);
		c->linked = false;
		rest(c);
	}
}

/* From here on functions take the lock themselves. */

static void redial(void *ctx)
{
	struct rpc_conn *c = ctx;

	pthread_mutex_lock(&c->lock);
	if (atomic_load(&c->state) == CONN_RESTING && !c->linked)
		dial(c);
	pthread_mutex_unlock(&c->lock);
}

static void deadline(void *ctx)
{
	struct rpc_conn *c = ctx;
	uint64_t next_us, next_waiting_us;

	pthread_mutex_lock(&c->lock);
	uint64_t now_us = clock_mono_us();
	struct rpc_pending *sent = pending_take_due(&c->table, now_us, &next_us);
	struct rpc_pending *unsent = take_waiting(c, now_us, &next_waiting_us);
	struct link *l = c->link ? link_ref(c->link) : NULL;
	sent = conn_ask(c, sent, now_us, &next_us);
	if (next_waiting_us < next_us)
		next_us = next_waiting_us;
	c->deadline_us = UINT64_MAX;
	if (next_us < now_us + DEADLINE_STEP_US)
		next_us = now_us + DEADLINE_STEP_US;
	conn_due(c, next_us);
	pthread_mutex_unlock(&c->lock);
	if (l) {
		link_kick(l);
		link_unref(l);
	}
	finish_all(c, sent, ERR_TIMEOUT, "no response in time");
	finish_all(c, unsent, ERR_UNREACHABLE, "no connection in time");
}

/* Sends the requests that waited for the connection; returns those for which there was no room. The
 * lock must be held. */
static struct rpc_pending *send_waiting(struct rpc_conn *c)
{
	struct rpc_pending *list = c->waiting, *refused = NULL;
	uint64_t now_us = clock_mono_us();

	c->waiting = NULL;
	c->waiting_end = &c->waiting;
	c->waiting_n = c->waiting_bytes = 0;
	while (list) {
		struct rpc_pending *p = list;
		list = p->next;
		uint64_t left_ms = p->due_us > now_us ? (p->due_us - now_us) / 1000 : 0;
		struct rpc_head head = rpc_request_head(p->id, p->method, (uint32_t)left_ms);
		struct slice part = blob_slice(p->body);
		const struct link_body body = {slice_of(head.data, head.n), &part, 1, p->body};
		if (pending_put(&c->table, p)) {
			if (link_enqueue(c->link, RPC_FRAME_REQUEST, &body,
					 c->link->queue_bytes_max) == 0) {
				blob_unref(p->body);
				p->body = NULL;
				continue;
			}
			pending_take(&c->table, p->id);
		}
		p->next = refused;
		refused = p;
	}
	return refused;
}

static void on_opened(void *ctx, struct link *l)
{
	struct rpc_conn *c = ctx;
	struct rpc_pending *refused = NULL;

	pthread_mutex_lock(&c->lock);
	bool go_on = atomic_load(&c->state) == CONN_DIALING;
	if (go_on) {
		atomic_store(&c->state, CONN_UP);
		c->opened_us = clock_mono_us();
		c->peer = *link_peer(l);
		c->known = true;
		c->said_down = false;
		conn_renew_feeds(c, l);
		refused = send_waiting(c);
	}
	pthread_mutex_unlock(&c->lock);
	if (!go_on)
		return;
	link_kick(l);
	finish_all(c, refused, ERR_BUSY, "the connection's queue is full");
	if (c->on_state)
		c->on_state(c->on_state_ctx, c, true, NULL);
}

static void on_reply(struct rpc_conn *c, struct slice frame)
{
	struct rpc_reply_frame f;

	if (!rpc_reply_decode(frame, &f)) {
		link_close(c->link);
		return;
	}
	if (f.id == RPC_PING) {
		conn_answer_ping(c);
		return;
	}
	pthread_mutex_lock(&c->lock);
	if (f.id & RPC_ASKS) {
		struct rpc_pending *late = conn_handle_ask_reply(c, &f);
		pthread_mutex_unlock(&c->lock);
		finish_all(c, late, ERR_TIMEOUT, "no response in time");
		return;
	}
	struct rpc_pending *p = pending_take(&c->table, f.id);
	rpc_done *done = p ? p->done : NULL;
	void *ctx = p ? p->ctx : NULL;
	if (p)
		pending_release(&c->table, p);
	pthread_mutex_unlock(&c->lock);
	/* Unknown id: the caller has already given up. */
	if (done)
		done(ctx, f.status, f.body);
}

static void on_frame(void *ctx, struct link *l, uint8_t type, struct slice body)
{
	if (type == RPC_FRAME_REPLY)
		on_reply(ctx, body);
	else if (type == RPC_FRAME_ITEM)
		conn_item(ctx, body);
	else
		link_close(l);
}

/* A ping may be stuck behind this frame. */
static void on_partial(void *ctx, struct link *l)
{
	struct rpc_conn *c = ctx;

	(void)l;
	if (clock_mono_ms() >= c->ping_answered_ms + RPC_PING_MS_MIN)
		conn_answer_ping(c);
}

static void on_closed(void *ctx, struct link *l, const struct err *why)
{
	struct rpc_conn *c = ctx;
	uint64_t never;

	pthread_mutex_lock(&c->lock);
	bool was_up = c->opened_us >= c->dialed_us && atomic_load(&c->state) != CONN_DIALING;
	struct rpc_pending *sent = pending_take_due(&c->table, UINT64_MAX, &never);
	struct rpc_pending *unsent = take_waiting(c, UINT64_MAX, &never);
	bool tell = was_up || !c->said_down;
	c->said_down = true;
	c->why = *why;
	c->link = NULL;
	if (was_up && clock_mono_us() - c->opened_us >= GOOD_LINK_US)
		c->backoff_ms = BACKOFF_MIN_MS;
	if (atomic_load(&c->state) != CONN_STOPPED)
		atomic_store(&c->state, CONN_RESTING);
	pthread_mutex_unlock(&c->lock);

	finish_all(c, sent, ERR_CLOSED, why->text);
	finish_all(c, unsent, ERR_UNREACHABLE, why->text);
	if (tell && c->on_state)
		c->on_state(c->on_state_ctx, c, false, why);

	pthread_mutex_lock(&c->lock);
	c->linked = false;
	if (atomic_load(&c->state) != CONN_STOPPED)
		rest(c);
	pthread_cond_broadcast(&c->changed);
	pthread_mutex_unlock(&c->lock);
	link_unref(l); /* the reference from link_dial */
	conn_unref(c);
}

static const struct link_events *conn_events(struct rpc_conn *c, struct link_events *ret_events)
{
	*ret_events = (struct link_events){on_opened, on_frame, NULL, on_closed, c, on_partial};
	return ret_events;
}

int rpc_conn_new(struct rpc_conn **ret_conn, struct hub *h, const char *address,
		 const struct link_identity *expect, rpc_conn_state *state, void *ctx,
		 struct err *e)
{
	char url[LINK_ADDRESS_MAX + 16];
	int rc = address_url(address, false, false, url, sizeof url, e);

	if (rc)
		return rc;
	struct rpc_conn *c = calloc(1, sizeof *c);
	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	c->hub = h;
	snprintf(c->address, sizeof c->address, "%s", address);
	if (expect) {
		c->expects = true;
		c->expect = *expect;
	}
	c->on_state = state;
	c->on_state_ctx = ctx;
	atomic_init(&c->refs, 1);
	pthread_mutex_init(&c->lock, NULL);
	pthread_cond_init(&c->changed, NULL);
	pending_init(&c->table);
	c->waiting_end = &c->waiting;
	c->next_id = RPC_ANSWERS_PINGS;
	c->deadline_us = UINT64_MAX;
	c->backoff_ms = BACKOFF_MIN_MS;
	rc = hub_timer_init(&h->timers, &c->deadline, deadline, c, e);
	if (!rc)
		rc = hub_timer_init(&h->timers, &c->redial, redial, c, e);
	if (rc) {
		hub_timer_done(&h->timers, &c->deadline);
		conn_unref(c);
		return rc;
	}
	*ret_conn = c;
	pthread_mutex_lock(&c->lock);
	dial(c);
	pthread_mutex_unlock(&c->lock);
	return 0;
}

void rpc_conn_stop(struct rpc_conn *c)
{
	struct link *l = NULL;
	uint64_t never;

	pthread_mutex_lock(&c->lock);
	atomic_store(&c->state, CONN_STOPPED);
	struct rpc_pending *unsent = take_waiting(c, UINT64_MAX, &never);
	if (c->link)
		l = link_ref(c->link);
	pthread_mutex_unlock(&c->lock);
	hub_timer_done(&c->hub->timers, &c->redial);
	hub_timer_done(&c->hub->timers, &c->deadline);
	if (l) {
		link_close(l);
		link_unref(l);
	}
	finish_all(c, unsent, ERR_UNREACHABLE, "the connection is being closed at this end");
	pthread_mutex_lock(&c->lock);
	while (c->linked)
		pthread_cond_wait(&c->changed, &c->lock);
	pthread_mutex_unlock(&c->lock);
}

void rpc_conn_expire(struct rpc_conn *c, rpc_done *done, const void *ctx, uint32_t left_ms)
{
	uint64_t due_us = clock_mono_us() + (uint64_t)left_ms * 1000;

	pthread_mutex_lock(&c->lock);
	struct rpc_pending *p = pending_find(&c->table, done, ctx);
	for (struct rpc_pending *at = c->waiting; at && !p; at = at->next)
		p = at->done == done && at->ctx == ctx ? at : NULL;
	if (p) {
		p->working_us = p->due_us = due_us < p->due_us ? due_us : p->due_us;
		conn_due(c, p->due_us);
	}
	pthread_mutex_unlock(&c->lock);
}

void rpc_conn_free(struct rpc_conn *c)
{
	if (!c)
		return;
	rpc_conn_stop(c);
	conn_unref(c);
}

bool rpc_conn_is_refused(struct rpc_conn *c)
{
	pthread_mutex_lock(&c->lock);
	bool refused = !rpc_conn_is_up(c) && c->why.detail.reason == REASON_UNTRUSTED;
	pthread_mutex_unlock(&c->lock);
	return refused;
}

bool rpc_conn_is_up(const struct rpc_conn *c)
{
	return atomic_load(&((struct rpc_conn *)(uintptr_t)c)->state) == CONN_UP;
}

const char *rpc_conn_address(const struct rpc_conn *c)
{
	return c->address;
}

bool rpc_conn_peer(const struct rpc_conn *c, struct link_identity *ret_peer)
{
	struct rpc_conn *w = (struct rpc_conn *)(uintptr_t)c;

	pthread_mutex_lock(&w->lock);
	bool known = w->known;
	if (known)
		*ret_peer = w->peer;
	pthread_mutex_unlock(&w->lock);
	return known;
}

void rpc_conn_nudge(struct rpc_conn *c)
{
	pthread_mutex_lock(&c->lock);
	if (atomic_load(&c->state) == CONN_RESTING && !c->linked) {
		/* Many callers may nudge at the same time, so the minimum pause is kept. */
		uint64_t earliest_us = c->dialed_us + BACKOFF_MIN_MS * 1000;
		if (clock_mono_us() < earliest_us)
			hub_timer_set(&c->hub->timers, &c->redial, earliest_us);
		else
			dial(c);
	}
	pthread_mutex_unlock(&c->lock);
}

/* Keeps a copy of the request until the link opens. The lock must be held. */
static int wait_for_link(struct rpc_conn *c, struct rpc_pending *p, const struct slice *parts,
			 size_t n, size_t size, struct err *e)
{
	if (c->waiting_n >= WAITING_MAX || c->waiting_bytes + size > WAITING_BYTES_MAX)
		return err_set(e, ERR_BUSY, "%s: the connection's queue is full", c->address);
	p->body = blob_new(NULL, (uint32_t)size);
	if (!p->body)
		return err_set(e, ERR_NOMEM, "no memory for a request");
	uint8_t *to = p->body->data;
	for (size_t i = 0; i < n; i++) {
		if (parts[i].n)
			memcpy(to, parts[i].p, parts[i].n);
		to += parts[i].n;
	}
	*c->waiting_end = p;
	c->waiting_end = &p->next;
	c->waiting_n++;
	c->waiting_bytes += size;
	return 0;
}

/* Puts the request into the link's queue. The lock must be held. */
static int send_now(struct rpc_conn *c, struct rpc_pending *p, const struct slice *parts, size_t n,
		    struct blob *memory, uint32_t timeout_ms, struct err *e)
{
	struct rpc_head head = rpc_request_head(p->id, p->method, timeout_ms);
	const struct link_body body = {
		.prefix = slice_of(head.data, head.n), .parts = parts, .n = n, .memory = memory};

	if (!pending_put(&c->table, p))
		return err_set(e, ERR_BUSY, "%s: too many requests are in progress", c->address);
	int rc = link_enqueue(c->link, RPC_FRAME_REQUEST, &body, c->link->queue_bytes_max);
	if (!rc)
		return 0;
	pending_take(&c->table, p->id);
	switch (rc) {
	case ERR_CLOSED:
		return err_set(e, ERR_UNREACHABLE, "%s: the connection was just lost", c->address);
	case ERR_LIMIT:
		return err_set(e, rc, "the request exceeds the frame size limit");
	default:
		return err_set(e, rc, "%s: too much is queued for the connection", c->address);
	}
}

static int start(struct rpc_conn *c, unsigned method, const struct slice *parts, size_t n,
		 struct blob *memory, uint32_t timeout_ms, uint32_t working_ms, rpc_done *done,
		 void *ctx, struct err *e)
{
	struct link *l = NULL;
	size_t size = 0;
	int rc;

	for (size_t i = 0; i < n; i++)
		size += parts[i].n;
	if (size > LINK_FRAME_BYTES_MAX - RPC_HEAD_BYTES_MAX)
		return err_set(e, ERR_LIMIT, "a request of %zu bytes exceeds the frame size limit",
			       size);
	if (timeout_ms == 0)
		timeout_ms = TIMEOUT_MS;
	pthread_mutex_lock(&c->lock);
	struct rpc_pending *p = pending_alloc(&c->table);
	if (!p) {
		pthread_mutex_unlock(&c->lock);
		return err_set(e, ERR_NOMEM, "no memory for a request");
	}
	uint64_t now_us = clock_mono_us();
	*p = (struct rpc_pending){.id = ++c->next_id,
				  .due_us = now_us + (uint64_t)timeout_ms * 1000,
				  .working_us = now_us + (uint64_t)working_ms * 1000,
				  .part_us = (uint64_t)timeout_ms * 1000,
				  .done = done,
				  .ctx = ctx,
				  .method = (uint16_t)method};
	uint64_t due_us = p->due_us;
	switch (atomic_load(&c->state)) {
	case CONN_UP:
		rc = send_now(c, p, parts, n, memory, timeout_ms, e);
		if (!rc)
			l = link_ref(c->link);
		break;
	case CONN_DIALING:
		rc = wait_for_link(c, p, parts, n, size, e);
		break;
	case CONN_RESTING:
		rc = err_set(e, ERR_UNREACHABLE, "%s", c->why.text);
		break;
	default:
		rc = err_set(e, ERR_UNREACHABLE, "%s: closed at this end", c->address);
	}
	if (rc)
		pending_release(&c->table, p);
	else
		conn_due(c, due_us);
	pthread_mutex_unlock(&c->lock);
	if (l) {
		link_kick(l);
		link_unref(l);
	}
	return rc;
}

int rpc_start(struct rpc_conn *c, unsigned method, const struct slice *parts, size_t n,
	      uint32_t timeout_ms, rpc_done *done, void *ctx, struct err *e)
{
	return start(c, method, parts, n, NULL, timeout_ms, 0, done, ctx, e);
}

int rpc_start_blob(struct rpc_conn *c, unsigned method, const struct slice *parts, size_t n,
		   struct blob *memory, uint32_t timeout_ms, rpc_done *done, void *ctx,
		   struct err *e)
{
	return start(c, method, parts, n, memory, timeout_ms, 0, done, ctx, e);
}

int rpc_start_long(struct rpc_conn *c, unsigned method, const struct slice *parts, size_t n,
		   uint32_t timeout_ms, uint32_t working_ms, rpc_done *done, void *ctx,
		   struct err *e)
{
	return start(c, method, parts, n, NULL, timeout_ms, working_ms, done, ctx, e);
}
