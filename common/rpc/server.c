#include "common/rpc.h"

#include "common/clock.h"
#include "common/link/impl.h"
#include "common/rpc/frames.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define CALLS_MAX 16384			/* open at once on one link */
#define CALLS_BYTES_MAX (256u << 20)	/* of their bodies */
#define REPLY_RESERVE_BYTES (1u << 20)	/* above the queue's limit, for short answers */
#define FEED_QUEUE_BYTES_MAX (4u << 20) /* links with more queued data get no items */
#define TOPICS_MAX 8			/* per link */
#define PUBLISH_AT_ONCE 32
#define PINGS_PER_SILENCE 20
#define PINGS_UNANSWERED_MAX 8

/* A link to a caller. The link and each open call hold a reference. */
struct rpc_session {
	struct rpc_server *server; /* only while the link is open */
	struct link *link;
	struct presence *presence;
	atomic_bool answers_pings;
	atomic_uint pings; /* since the last sign of life */
	atomic_uint refs;
	atomic_uint calls;
	uint64_t _Atomic calls_bytes;
	pthread_mutex_t open_lock; /* guards the open calls' list */
	struct rpc_call *open;
	bool requests;			 /* the current read contained requests */
	struct rpc_session *prev, *next; /* guarded by server.lock, like the topics */
	unsigned topics_n;
	struct {
		char name[RPC_TOPIC_MAX];
		uint64_t number;
	} topics[TOPICS_MAX];
};

struct rpc_server {
	struct hub *hub;
	struct listener *listener;
	rpc_handler *handler;
	rpc_batch_end *batch_end;
	void *ctx;
	pthread_mutex_t lock;
	rpc_guard *guard;
	pthread_cond_t changed;
	struct rpc_session *sessions;
	atomic_uint subscriptions;
	struct hub_timer ping;
};

struct rpc_call {
	struct rpc_session *session;
	struct rpc_call *prev, *next; /* of the session's open ones */
	atomic_bool ended;	      /* the answer is no longer needed */
	atomic_bool works;	      /* the call is being executed */
	uint64_t id;
	uint64_t arrived_ms, due_ms;
	uint16_t method;
	struct slice body;
	struct blob *memory; /* that holds the body; NULL: `small` does */
	uint8_t small[];
};

static void session_unref(struct rpc_session *s)
{
	if (atomic_fetch_sub_explicit(&s->refs, 1, memory_order_acq_rel) != 1)
		return;
	link_unref(s->link);
	presence_hold(&s->presence, NULL);
	pthread_mutex_destroy(&s->open_lock);
	free(s);
}

static void add_open(struct rpc_session *s, struct rpc_call *c)
{
	pthread_mutex_lock(&s->open_lock);
	c->prev = NULL;
	c->next = s->open;
	if (c->next)
		c->next->prev = c;
	s->open = c;
	pthread_mutex_unlock(&s->open_lock);
}

static void remove_open(struct rpc_session *s, struct rpc_call *c)
{
	pthread_mutex_lock(&s->open_lock);
	if (c->prev)
		c->prev->next = c->next;
	else
		s->open = c->next;
	if (c->next)
		c->next->prev = c->prev;
	pthread_mutex_unlock(&s->open_lock);
}

/* The caller has disconnected: marks its open calls as ended. */
static void end_open(struct rpc_session *s)
{
	pthread_mutex_lock(&s->open_lock);
	for (struct rpc_call *c = s->open; c; c = c->next)
		atomic_store(&c->ended, true);
	pthread_mutex_unlock(&s->open_lock);
}

static void on_opened(void *ctx, struct link *l)
{
	struct rpc_server *sv = ctx;
	struct rpc_session *s = calloc(1, sizeof *s);

	if (!s || !(s->presence = presence_new())) {
		free(s);
		link_close(l);
		return;
	}
	s->server = sv;
	s->link = link_ref(l);
	atomic_init(&s->refs, 1);
	pthread_mutex_init(&s->open_lock, NULL);
	link_set_user(l, s);
	pthread_mutex_lock(&sv->lock);
	s->next = sv->sessions;
	if (s->next)
		s->next->prev = s;
	sv->sessions = s;
	pthread_mutex_unlock(&sv->lock);
}

static void on_closed(void *ctx, struct link *l, const struct err *why)
{
	struct rpc_server *sv = ctx;
	struct rpc_session *s = link_user(l);

	(void)why;
	if (!s)
		return;
	pthread_mutex_lock(&sv->lock);
	if (s->prev)
		s->prev->next = s->next;
	else
		sv->sessions = s->next;
	if (s->next)
		s->next->prev = s->prev;
	atomic_fetch_sub(&sv->subscriptions, s->topics_n);
	pthread_cond_broadcast(&sv->changed);
	pthread_mutex_unlock(&sv->lock);
	end_open(s);
	presence_end(s->presence);
	session_unref(s);
}

/* The answer does not fit into the queue or a frame: says so. The request was executed, so the
 * caller must not be told that it was not. */
static int answer_why_not(struct link *l, uint64_t id, int status, int why)
{
	struct slice text =
		slice_str(why == ERR_LIMIT ? "the response exceeds the frame size limit"
					   : "the link was too slow to accept the response");
	int code = status ? status : why == ERR_LIMIT ? ERR_LIMIT : ERR_UNKNOWN_OUTCOME;
	struct rpc_head head = rpc_reply_head(id, code);

	return link_enqueue(l, RPC_FRAME_REPLY,
			    &(struct link_body){slice_of(head.data, head.n), &text, 1, NULL},
			    l->queue_bytes_max + REPLY_RESERVE_BYTES);
}

static void answer_with(struct link *l, uint64_t id, int status, const struct slice *parts,
			size_t n, struct blob *memory)
{
	struct rpc_head head = rpc_reply_head(id, status);
	const struct link_body body = {slice_of(head.data, head.n), parts, n, memory};
	int rc = link_enqueue(l, RPC_FRAME_REPLY, &body, l->queue_bytes_max);

	if (rc == ERR_BUSY || rc == ERR_LIMIT)
		rc = answer_why_not(l, id, status, rc);
	if (rc == 0)
		link_kick(l);
	else
		link_close(l);
}

static void answer(struct link *l, uint64_t id, int status, struct slice text)
{
	answer_with(l, id, status, &text, 1, NULL);
}

static void ping(struct rpc_session *s)
{
	if (!atomic_load(&s->answers_pings) || !presence_has_other_holders(s->presence)) {
		atomic_store(&s->pings, 0);
	} else if (atomic_fetch_add(&s->pings, 1) + 1 >= PINGS_UNANSWERED_MAX) {
		link_fail(s->link, ERR_TIMEOUT, "it does not answer pings");
	} else {
		struct rpc_head head = rpc_reply_head(RPC_PING, 0);
		/* If the queue is full, the ping is dropped: the client treats a partly received
		 * frame as a ping too. */
		link_send(s->link, RPC_FRAME_REPLY, &(struct slice){head.data, head.n}, 1);
	}
}

static void ping_later(struct rpc_server *sv)
{
	uint64_t ms = sv->hub->silence_ms / PINGS_PER_SILENCE;

	hub_timer_set(&sv->hub->timers, &sv->ping,
		      clock_mono_us() + 1000 * (ms < RPC_PING_MS_MIN ? RPC_PING_MS_MIN : ms));
}

static void ping_all(void *ctx)
{
	struct rpc_server *sv = ctx;

	link_hold();
	pthread_mutex_lock(&sv->lock);
	for (struct rpc_session *s = sv->sessions; s; s = s->next)
		ping(s);
	pthread_mutex_unlock(&sv->lock);
	link_release();
	ping_later(sv);
}

static void on_partial(void *ctx, struct link *l)
{
	struct rpc_session *s = link_user(l);

	(void)ctx;
	if (s)
		atomic_store(&s->pings, 0);
}

/* Answers a question about another call on the same link. */
static void on_ask(struct rpc_session *s, const struct rpc_request_frame *f)
{
	enum rpc_call_wish wish;
	uint8_t state = RPC_CALL_UNKNOWN;
	uint64_t id;

	if (!rpc_ask_decode(f->body, &id, &wish)) {
		answer(s->link, f->id, ERR_INVALID, slice_str("the request is malformed"));
		return;
	}
	if (id == RPC_PING) {
		atomic_store(&s->pings, 0);
		return;
	}
	pthread_mutex_lock(&s->open_lock);
	struct rpc_call *c = s->open;
	while (c && c->id != id)
		c = c->next;
	if (c)
		state = atomic_load(&c->works) ? RPC_CALL_WORKS : RPC_CALL_WAITS;
	if (c && wish == RPC_CALL_END)
		atomic_store(&c->ended, true);
	pthread_mutex_unlock(&s->open_lock);
	answer(s->link, f->id, 0, slice_of(&state, 1));
}

static void on_request(struct rpc_server *sv, struct rpc_session *s, struct slice frame)
{
	struct rpc_request_frame f;

	if (!rpc_request_decode(frame, &f)) {
		link_close(s->link);
		return;
	}
	if (f.method == RPC_CALL) {
		on_ask(s, &f);
		return;
	}
	if (atomic_load(&s->calls) >= CALLS_MAX ||
	    atomic_load(&s->calls_bytes) + f.body.n > CALLS_BYTES_MAX) {
		answer(s->link, f.id, ERR_BUSY, slice_str("too many requests on one link"));
		return;
	}
	bool large = f.body.n >= FRAME_LARGE_BYTES;
	struct rpc_call *c = malloc(sizeof *c + (large ? 0 : f.body.n));
	if (c) {
		c->body = f.body;
		c->memory = large ? link_keep(&c->body) : NULL;
	}
	if (!c || (large && !c->memory)) {
		free(c);
		answer(s->link, f.id, ERR_BUSY, slice_str("no memory for the request"));
		return;
	}
	c->session = s;
	c->id = f.id;
	c->arrived_ms = clock_mono_ms();
	c->due_ms = c->arrived_ms + f.timeout_ms;
	c->method = f.method;
	if (!large) {
		c->body.p = c->small;
		memcpy(c->small, f.body.p, f.body.n);
	}
	atomic_init(&c->ended, false);
	atomic_init(&c->works, false);
	add_open(s, c);
	atomic_fetch_add_explicit(&s->refs, 1, memory_order_relaxed);
	atomic_fetch_add(&s->calls, 1);
	atomic_fetch_add(&s->calls_bytes, c->body.n);
	atomic_store_explicit(&s->answers_pings, f.id & RPC_ANSWERS_PINGS, memory_order_relaxed);
	s->requests = true;
	sv->handler(sv->ctx, c);
}

static void on_subscribe(struct rpc_server *sv, struct rpc_session *s, struct slice frame)
{
	char topic[RPC_TOPIC_MAX];

	if (link_peer(s->link)->role == LINK_ROLE_JOIN ||
	    link_peer(s->link)->role == LINK_ROLE_PROXY || !rpc_subscribe_decode(frame, topic)) {
		link_close(s->link);
		return;
	}
	pthread_mutex_lock(&sv->lock);
	if (sv->guard && !sv->guard(link_peer(s->link), topic)) {
		pthread_mutex_unlock(&sv->lock);
		return;
	}
	unsigned i = 0;
	while (i < s->topics_n && strcmp(s->topics[i].name, topic) != 0)
		i++;
	bool ok = i < TOPICS_MAX;
	if (ok && i == s->topics_n) {
		s->topics_n++;
		atomic_fetch_add(&sv->subscriptions, 1);
	}
	if (ok) {
		memcpy(s->topics[i].name, topic, sizeof topic);
		s->topics[i].number = 0;
	}
	pthread_mutex_unlock(&sv->lock);
	if (!ok)
		link_close(s->link);
}

static void on_frame(void *ctx, struct link *l, uint8_t type, struct slice body)
{
	struct rpc_server *sv = ctx;
	struct rpc_session *s = link_user(l);

	if (!s)
		return;
	if (type == RPC_FRAME_REQUEST)
		on_request(sv, s, body);
	else if (type == RPC_FRAME_SUBSCRIBE)
		on_subscribe(sv, s, body);
	else
		link_close(l);
}

static void on_batch_end(void *ctx, struct link *l)
{
	struct rpc_server *sv = ctx;
	struct rpc_session *s = link_user(l);

	if (s && s->requests) {
		s->requests = false;
		if (sv->batch_end)
			sv->batch_end(sv->ctx);
	}
}

int rpc_server_new(struct rpc_server **ret_server, struct hub *h, const char *address,
		   rpc_handler *handler, rpc_batch_end *batch_end, void *ctx, struct err *e)
{
	struct rpc_server *sv = calloc(1, sizeof *sv);
	struct link_events ev = {on_opened, on_frame, on_batch_end, on_closed, sv, on_partial};

	if (!sv)
		return err_set(e, ERR_NOMEM, "no memory for an RPC server");
	sv->hub = h;
	sv->handler = handler;
	sv->batch_end = batch_end;
	sv->ctx = ctx;
	pthread_mutex_init(&sv->lock, NULL);
	pthread_cond_init(&sv->changed, NULL);
	int rc = hub_timer_init(&h->timers, &sv->ping, ping_all, sv, e);
	if (!rc)
		rc = link_listen(h, address, 1u << LINK_RPC, &ev, &sv->listener, e);
	if (rc) {
		hub_timer_done(&h->timers, &sv->ping);
		pthread_cond_destroy(&sv->changed);
		pthread_mutex_destroy(&sv->lock);
		free(sv);
		return rc;
	}
	ping_later(sv);
	*ret_server = sv;
	return 0;
}

void rpc_server_guard(struct rpc_server *sv, rpc_guard *guard)
{
	pthread_mutex_lock(&sv->lock);
	sv->guard = guard;
	for (struct rpc_session *s = sv->sessions; s; s = s->next) {
		for (unsigned i = 0; i < s->topics_n; i++) {
			if (!guard(link_peer(s->link), s->topics[i].name))
				link_close(s->link);
		}
	}
	pthread_mutex_unlock(&sv->lock);
}

void rpc_server_abandon(struct rpc_server *sv, unsigned method, uint32_t age_ms)
{
	uint64_t now_ms = clock_mono_ms();

	pthread_mutex_lock(&sv->lock);
	for (struct rpc_session *s = sv->sessions; s; s = s->next) {
		bool waits = false;
		pthread_mutex_lock(&s->open_lock);
		for (const struct rpc_call *c = s->open; c && !waits; c = c->next)
			waits = c->method == method && c->arrived_ms + age_ms <= now_ms;
		pthread_mutex_unlock(&s->open_lock);
		if (waits)
			link_close(s->link);
	}
	pthread_mutex_unlock(&sv->lock);
}

uint16_t rpc_server_port(const struct rpc_server *sv)
{
	return listener_port(sv->listener);
}

void rpc_server_free(struct rpc_server *sv)
{
	if (!sv)
		return;
	hub_timer_done(&sv->hub->timers, &sv->ping);
	/* After this on_opened is not called any more. */
	listener_free(sv->listener);
	pthread_mutex_lock(&sv->lock);
	for (struct rpc_session *s = sv->sessions; s; s = s->next)
		link_close(s->link);
	while (sv->sessions)
		pthread_cond_wait(&sv->changed, &sv->lock);
	pthread_mutex_unlock(&sv->lock);
	pthread_cond_destroy(&sv->changed);
	pthread_mutex_destroy(&sv->lock);
	free(sv);
}

unsigned rpc_call_method(const struct rpc_call *c)
{
	return c->method;
}

struct slice rpc_call_body(const struct rpc_call *c)
{
	return c->body;
}

const struct link_identity *rpc_call_peer(const struct rpc_call *c)
{
	return link_peer(c->session->link);
}

int64_t rpc_call_left_ms(const struct rpc_call *c)
{
	return (int64_t)(c->due_ms - clock_mono_ms());
}

const atomic_bool *rpc_call_ended(const struct rpc_call *c)
{
	return &c->ended;
}

struct presence *rpc_call_presence(const struct rpc_call *c)
{
	return c->session->presence;
}

void rpc_call_works(struct rpc_call *c, bool works)
{
	atomic_store_explicit(&c->works, works, memory_order_relaxed);
}

/* Frees a call that has been answered. */
static void end_call(struct rpc_call *c)
{
	struct rpc_session *s = c->session;

	atomic_fetch_sub(&s->calls, 1);
	atomic_fetch_sub(&s->calls_bytes, c->body.n);
	blob_unref(c->memory);
	free(c);
	session_unref(s);
}

void rpc_reply(struct rpc_call *c, int status, struct slice body)
{
	/* Free the call only after replying, since `body` may point into the request. */
	remove_open(c->session, c);
	answer_with(c->session->link, c->id, status, &body, 1, c->memory);
	end_call(c);
}

void rpc_reply_and_keep(struct rpc_call *c, struct slice body)
{
	answer(c->session->link, c->id, 0, body);
}

void rpc_call_free(struct rpc_call *c)
{
	remove_open(c->session, c);
	end_call(c);
}

void rpc_reply_blob(struct rpc_call *c, const struct slice *parts, size_t n, struct blob *memory)
{
	remove_open(c->session, c);
	answer_with(c->session->link, c->id, 0, parts, n, memory);
	end_call(c);
}

bool rpc_has_subscribers(struct rpc_server *sv, const char *topic)
{
	bool found = false;

	if (atomic_load_explicit(&sv->subscriptions, memory_order_relaxed) == 0)
		return false;
	pthread_mutex_lock(&sv->lock);
	for (struct rpc_session *s = sv->sessions; s && !found; s = s->next) {
		for (unsigned i = 0; i < s->topics_n && !found; i++)
			found = strcmp(s->topics[i].name, topic) == 0;
	}
	pthread_mutex_unlock(&sv->lock);
	return found;
}

/* Queues the item for one subscriber; true: its link needs link_kick. server.lock must be held, so
 * that items are sent in the order of their numbers. */
static bool publish_to(struct rpc_session *s, const char *topic, struct slice item)
{
	uint64_t limit = FEED_QUEUE_BYTES_MAX;

	for (unsigned i = 0; i < s->topics_n; i++) {
		if (strcmp(s->topics[i].name, topic) != 0)
			continue;
		struct rpc_head head = rpc_item_head(topic, ++s->topics[i].number);
		if (limit > s->link->queue_bytes_max / 2)
			limit = s->link->queue_bytes_max / 2;
		return link_enqueue(
			       s->link, RPC_FRAME_ITEM,
			       &(struct link_body){slice_of(head.data, head.n), &item, 1, NULL},
			       limit) == 0;
	}
	return false;
}

void rpc_publish(struct rpc_server *sv, const char *topic, struct slice item)
{
	struct link *kick[PUBLISH_AT_ONCE];
	unsigned n = 0;

	if (atomic_load_explicit(&sv->subscriptions, memory_order_relaxed) == 0)
		return;
	pthread_mutex_lock(&sv->lock);
	for (struct rpc_session *s = sv->sessions; s; s = s->next) {
		if (!publish_to(s, topic, item))
			continue;
		if (n < PUBLISH_AT_ONCE)
			kick[n++] = link_ref(s->link);
		else
			link_kick(s->link);
	}
	pthread_mutex_unlock(&sv->lock);
	for (unsigned i = 0; i < n; i++) {
		link_kick(kick[i]);
		link_unref(kick[i]);
	}
}
