#include "common/link/impl.h"

#include "common/clock.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define EXTENDED_HELLO 5 /* times the usual limit */
#define REFUSED_LINGER_US 1000000
#define FRAMES_BETWEEN_RELEASES 64 /* replies are flushed after this many incoming frames */

/* The blob with the frame that this thread is calling `frame` for. */
static thread_local struct blob *frame_blob;

struct blob *link_keep(struct slice *part)
{
	struct blob *b = frame_blob;

	/* One unsigned comparison checks both bounds of the blob. */
	if (b && (uintptr_t)part->p - (uintptr_t)b->data < b->size_bytes)
		return blob_ref(b);
	b = blob_new(part->p, (uint32_t)part->n);
	if (b)
		part->p = b->data;
	return b;
}

static void receive_next(struct link *l)
{
	nng_iov iov;
	size_t n;

	iov.iov_buf = frame_in_room(&l->in, &n);
	if (!iov.iov_buf) {
		link_fail(l, ERR_NOMEM, "no memory to receive");
		return;
	}
	iov.iov_len = n;
	nng_aio_set_iov(l->recv_aio, 1, &iov);
	if (!link_submit_begin(l))
		return;
	nng_stream_recv(l->stream, l->recv_aio);
	bool lost = l->hub->tls && !link_is_connected(l);
	link_submit_end(l);
	if (lost)
		link_fail(l, ERR_CLOSED, "the connection was lost");
}

void link_start_hello(struct link *l)
{
	struct hub *h = l->hub;

	hub_timer_set(&h->timers, &l->deadline, clock_mono_us() + (uint64_t)h->hello_ms * 1000);
	pthread_mutex_lock(&h->lock);
	hello_init(l->hello, &h->self, h->secret, h->cluster_id, !l->accepted, l->purpose);
	pthread_mutex_unlock(&h->lock);
	direct_prepare(l);
	l->greets_late = h->tls && l->accepted && tls_uses_former(l->stream, NULL);
	if (!l->greets_late)
		link_send_raw(l, l->hello->mine, HELLO_GREETING_BYTES, LINK_HELLO);
	if (l->fd >= 0)
		direct_start(l);
	else
		receive_next(l);
}

static void greet_late(struct link *l)
{
	struct hub *h = l->hub;
	uint8_t secret[LINK_SECRET_BYTES];

	l->greets_late = false;
	if (tls_uses_former(l->stream, secret)) {
		pthread_mutex_lock(&h->lock);
		struct link_identity self = h->self;
		pthread_mutex_unlock(&h->lock);
		crypto_sign_ed25519_sk_to_pk(self.key, secret);
		hello_init(l->hello, &self, secret, h->cluster_id, false, l->purpose);
		sodium_memzero(secret, sizeof secret);
	}
	link_send_raw(l, l->hello->mine, HELLO_GREETING_BYTES, LINK_HELLO);
}

/* At most an eighth of the links may be unauthenticated with an extended hello deadline. */
static bool reserve_extension(struct hub *h, uint64_t now_us, uint64_t until_us)
{
	for (uint32_t i = 0; i < HUB_EXTENSIONS_MAX && i < h->links_max / 8; i++) {
		if (h->extensions_us[i] <= now_us) {
			h->extensions_us[i] = until_us;
			return true;
		}
	}
	return false;
}

/* A TLS handshake needs processor time at both ends. If a busy machine abandoned it, the next one
 * would be just as slow, and nodes would never connect. An RPC client can try another node. */
static bool extend_hello(struct link *l)
{
	struct hub *h = l->hub;
	uint64_t now_us = clock_mono_us();
	uint64_t until_us = now_us + (uint64_t)h->hello_ms * (EXTENDED_HELLO - 1) * 1000;

	if (!h->tls || l->extended)
		return false;
	l->extended = l->accepted ? reserve_extension(h, now_us, until_us) : l->purpose != LINK_RPC;
	if (l->extended)
		hub_timer_set(&h->timers, &l->deadline, until_us);
	return l->extended;
}

void link_late(void *arg)
{
	struct link *l = arg;

	int state = atomic_load(&l->state);

	if (state == LINK_DIALING) {
		link_fail(l, ERR_TIMEOUT, "no connection within %u ms", l->hub->dial_ms);
	} else if (state < LINK_OPEN && !(state == LINK_HELLO && extend_hello(l))) {
		if (state == LINK_HELLO)
			atomic_fetch_add(&l->hub->refused_hello, 1);
		link_fail(l, ERR_TIMEOUT, "the handshake did not finish within %u ms",
			  l->hub->hello_ms * (l->extended ? EXTENDED_HELLO : 1));
	}
}

static bool is_expected(const struct link *l)
{
	const struct link_identity *want = &l->expect, *is = &l->hello->peer;

	if (!l->expects)
		return true;
	if (want->kind != is->kind ||
	    (want->role != 0 && memcmp(want->key, is->key, LINK_KEY_BYTES) != 0))
		return false;
	if (want->kind == LINK_NODE && want->node_id != 0)
		return want->node_id == is->node_id;
	return strncmp(want->name, is->name, LINK_NAME_MAX) == 0;
}

/* Whether the hello's key is the one that the certificate names. If not, somebody is relaying
 * another identity's hello. */
static bool is_first_hand(const struct link *l)
{
	struct cert_info shown;

	return !l->hub->tls || (tls_peer(l->stream, &shown) && shown.kind == l->hello->peer.kind &&
				memcmp(shown.key, l->hello->peer.key, LINK_KEY_BYTES) == 0);
}

static enum hello_verdict judge(struct link *l)
{
	struct hub *h = l->hub;
	struct hello *hello = l->hello;
	unsigned purposes = 0;

	if (l->accepted) {
		/* Only this thread clears `from`, and the listener lives longer than that. */
		pthread_mutex_lock(&h->lock);
		purposes = l->from ? l->from->purposes : 0;
		pthread_mutex_unlock(&h->lock);
		if (!(purposes & 1u << hello->purpose))
			return HELLO_NO_PURPOSE;
	}
	if (!is_first_hand(l))
		return HELLO_NOT_YOURS;
	if (!is_expected(l))
		return HELLO_NOT_YOU;
	hello->peer.role = l->expects ? l->expect.role : 0;
	if (hello->peer.role != 0)
		return HELLO_WELCOME;
	return h->trust(h->trust_ctx, &hello->peer, hello->purpose) ? HELLO_WELCOME
								    : HELLO_UNTRUSTED;
}

static const char *verdict_text(enum hello_verdict v)
{
	switch (v) {
	case HELLO_UNTRUSTED:
		return "its key is not authorized";
	case HELLO_NO_PURPOSE:
		return "this kind of link is not served here";
	case HELLO_NOT_YOURS:
		return "its certificate does not match its handshake key: the connection may be "
		       "intercepted, or it has a new key and an old certificate (drover cert "
		       "issue)";
	default:
		return "it is not the expected peer";
	}
}

/* Sends a refused peer the reason and lets it close the link. Closing with unread data from it
 * would reset the connection, and the reason could be lost. */
static void give_verdict(struct link *l)
{
	struct hub *h = l->hub;
	struct link_identity *peer = &l->hello->peer;
	enum hello_verdict v = judge(l);
	uint8_t byte = (uint8_t)v;

	if (v == HELLO_WELCOME) {
		l->peer = *peer;
		/* A dialed link has its purpose already, and its timer may be reading the field. */
		if (l->accepted)
			l->purpose = l->hello->purpose;
		link_send_raw(l, &byte, 1, LINK_HELLO);
		return;
	}
	atomic_fetch_add(&h->refused_trust, 1);
	pthread_mutex_lock(&l->lock);
	if (atomic_load(&l->state) < LINK_CLOSING)
		err_set(&l->why, ERR_AUTH, "%s: %s claims to be %s: %s", l->address,
			peer->kind == LINK_NODE ? "a node" : "a user", peer->name, verdict_text(v));
	pthread_mutex_unlock(&l->lock);
	link_send_raw(l, &byte, 1, LINK_REFUSING);
	hub_timer_set(&h->timers, &l->deadline, clock_mono_us() + REFUSED_LINGER_US);
}

static void open_link(struct link *l)
{
	struct hub *h = l->hub;

	hub_timer_clear(&h->timers, &l->deadline);
	hello_done(l->hello);
	free(l->hello);
	l->hello = NULL;
	pthread_mutex_lock(&l->lock);
	bool ok = atomic_load(&l->state) == LINK_HELLO;
	if (ok)
		atomic_store(&l->state, LINK_OPEN);
	pthread_mutex_unlock(&l->lock);
	if (!ok)
		return;
	l->opened = true;
	if (l->ev.opened)
		l->ev.opened(l->ev.ctx, l);
	if (l->accepted)
		hub_settle(h, l);
}

/* Whether the data begin like a TLS record: handshake or alert, and the version's first byte. */
static bool is_tls(struct slice in)
{
	return in.n >= 2 && (in.p[0] == 0x16 || in.p[0] == 0x15) && in.p[1] == 3;
}

/* false: stop reading from this link. */
static bool take_hello(struct link *l)
{
	struct hello *h = l->hello;
	struct err e = {0};
	int rc = 0;

	if (l->greets_late)
		greet_late(l);
	while (h->step != HELLO_OVER) {
		struct slice in = frame_in_peek(&l->in);
		size_t needs = hello_needs(h);
		if (h->step == HELLO_GREETING && !hello_plausible(in)) {
			rc = err_set(&e, ERR_PROTOCOL, "%s",
				     is_tls(in) ? "it uses TLS, but this end does not ([tls] in "
						  "the ini files)"
						: "it did not send a drover handshake");
			break;
		}
		if (in.n < needs)
			return true;
		if (h->step == HELLO_GREETING) {
			uint8_t proof[HELLO_PROOF_BYTES];
			rc = hello_take_greeting(h, in.p, proof, &e);
			if (!rc)
				link_send_raw(l, proof, sizeof proof, LINK_HELLO);
		} else if (h->step == HELLO_PROOF) {
			rc = hello_take_proof(h, in.p, &e);
			if (!rc)
				give_verdict(l);
			if (atomic_load(&l->state) == LINK_REFUSING)
				return true;
		} else {
			rc = hello_take_verdict(h, in.p, &e);
		}
		if (rc)
			break;
		frame_in_skip(&l->in, needs);
	}
	if (rc) {
		atomic_fetch_add(&l->hub->refused_hello, 1);
		err_wrap(&e, "%s", l->address);
		link_close_why(l, &e);
		return false;
	}
	open_link(l);
	return true;
}

static bool is_open(struct link *l)
{
	return atomic_load_explicit(&l->state, memory_order_relaxed) == LINK_OPEN;
}

/* false: stop reading from this link. */
static bool take_frames(struct link *l)
{
	struct slice body;
	struct err e = {0};
	uint64_t frames = 0, delivered = 0;
	uint8_t type;
	int rc = 0;

	while (is_open(l) && (rc = frame_in_next(&l->in, &type, &body, &e)) > 0) {
		frames++;
		if (type < FRAME_TYPE_OWN && link_loses(l, false, NULL))
			continue;
		if (type < FRAME_TYPE_OWN) {
			frame_blob = frame_in_blob(&l->in);
			l->ev.frame(l->ev.ctx, l, type, body);
			frame_blob = NULL;
			if (++delivered % FRAMES_BETWEEN_RELEASES == 0) {
				link_release();
				link_hold();
			}
		} else if (type != FRAME_HEARTBEAT) {
			rc = err_set(&e, ERR_PROTOCOL, "a frame of unknown type %u", type);
			break;
		}
	}
	atomic_fetch_add_explicit(&l->received_frames, frames, memory_order_relaxed);
	if (delivered > 0 && l->ev.batch_end)
		l->ev.batch_end(l->ev.ctx, l);
	if (rc == 0 && is_open(l) && l->ev.partial && frame_in_is_partial(&l->in))
		l->ev.partial(l->ev.ctx, l);
	if (rc < 0) {
		atomic_fetch_add(&l->hub->bad_frames, 1);
		link_fail(l, rc, "it sent %s", e.text);
	}
	return rc >= 0 && is_open(l);
}

void link_lost(struct link *l, const char *why)
{
	link_fail(l, ERR_CLOSED, "%s%s", why ? why : "the other end closed the link",
		  l->opened		       ? ""
		  : l->accepted || l->hub->tls ? " during the handshake"
					       : " during the handshake; a forwarded port leads "
						 "nowhere, or only that end uses TLS ([tls])");
}

bool link_take(struct link *l, size_t n)
{
	bool go_on = true;

	frame_in_add(&l->in, n);
	atomic_store_explicit(&l->quiet_ticks, 0, memory_order_relaxed);
	atomic_fetch_add_explicit(&l->received_bytes, n, memory_order_relaxed);
	atomic_fetch_add_explicit(&l->hub->received_bytes, n, memory_order_relaxed);
	atomic_store_explicit(&l->last_heard_ms, clock_mono_ms(), memory_order_relaxed);

	link_hold();
	if (atomic_load(&l->state) == LINK_REFUSING)
		frame_in_skip(&l->in, frame_in_peek(&l->in).n);
	else if (!l->opened)
		go_on = take_hello(l);
	if (go_on && l->opened)
		go_on = take_frames(l);
	link_release();
	return go_on;
}

void link_recv_done(void *arg)
{
	struct link *l = arg;
	struct hub *h = l->hub;
	int rv = nng_aio_result(l->recv_aio);

	if (rv) {
		bool gone = rv == NNG_ECLOSED || rv == NNG_ECONNSHUT || rv == NNG_ECONNRESET;
		link_lost(l, gone ? NULL : nng_strerror(rv));
		return;
	}
	if (h->input_begins)
		h->input_begins();
	if (link_take(l, nng_aio_count(l->recv_aio)))
		receive_next(l);
	/* The hub is still there: the reaper waits for the end of this callback. */
	if (h->input_ended)
		h->input_ended(false);
}
