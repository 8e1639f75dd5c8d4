/* The internals of links that the files of common/link share with each other and with RPC.
 *
 * NNG dials, accepts and closes all connections. Over TLS it also reads and writes. Without TLS a
 * link does that itself, with a descriptor of its own for the stream's socket (socket.h): the hub's
 * threads read (readers.h, direct.c), and whoever sends writes (send.c). If there is no such
 * descriptor, `fd` is -1 and NNG reads and writes here too.
 *
 * Rules for the use of NNG (each follows from a failure of NNG 1.5.2):
 *   - Nothing is submitted to a stream that is being closed: `submitting` counts the threads inside
 *     nng_stream_send, nng_stream_recv and the dial. Closing starts only after `state` is set and
 *     the count has fallen to 0.
 *   - close, stop and free are called only on the hub's reaper thread, never in an aio's own
 *     callback.
 *   - Every dial has a fresh dialer and a timeout, both NNG's and our own.
 *   - One write and one read are pending at a time, because NNG may complete either with only a
 *     part of the data.
 *   - Over TLS, an error that occurs while no read and no write is queued is not reported, and
 *     operations submitted afterwards never complete. So after each submitted read, and at each
 *     tick, link_is_connected checks whether the socket is still connected.
 *   - Users' callbacks are called from the read's callback or, when that has been stopped for good,
 *     from the reaper, so only one runs at a time.
 *
 * Rules for a link's own descriptor:
 *   - `submitting` also counts the threads that read or write it. So when the reaper has waited for
 *     them, nobody uses it any more, and the reaper stops watching it, closes it, and then closes
 *     the stream as always.
 *   - Only the thread that has set `reading` reads and calls users' callbacks.
 *   - Only the thread that has set `writing` writes. If the socket's buffer is full, the write is
 *     `stuck` until a thread of the hub is told that there is room, and takes it over.
 *   - A failed write does not close the link, because the sender may hold locks, even hub.lock. It
 *     shuts the socket down, and the reading thread closes the link when it finds the end.
 *
 * Lock order, outer first: a user's own (RPC's connection) > link.lock; hub.lock > link.lock;
 * timers.lock and readers.lock last. No user callback is called with any of them held.
 */
#ifndef DROVER_COMMON_LINK_IMPL_H
#define DROVER_COMMON_LINK_IMPL_H

#include "common/link.h"
#include "common/link/frame.h"
#include "common/link/hello.h"
#include "common/link/out.h"
#include "common/link/readers.h"
#include "common/link/socket.h"
#include "common/link/timer.h"
#include "common/link/tls.h"

#include <nng/nng.h>
#include <nng/supplemental/util/platform.h>
#include <pthread.h>
#include <stdatomic.h>

#define LINK_ADDRESS_MAX 272
#define LINK_URL_MAX (LINK_ADDRESS_MAX + 16)
#define LINK_WAYS_MAX 8 /* addresses of a host that are tried */

enum link_state {
	LINK_DIALING,
	LINK_HELLO,
	LINK_REFUSING, /* our refusal is being sent; waiting for the other end to close */
	LINK_OPEN,
	LINK_CLOSING, /* the reaper is closing it, or is about to */
	LINK_CLOSED,
};

/* One address to dial. */
struct link_way {
	char url[LINK_URL_MAX];
	nng_stream_dialer *dialer; /* NULL: not tried */
	nng_aio *aio;
};

/* A frame, with its head, that an injected fault delays. It counts in queued_bytes. */
struct delayed_frame {
	struct delayed_frame *next;
	uint64_t due_ms;
	struct buf bytes;
};

struct link {
	struct hub *hub;       /* must not be used once CLOSED */
	struct listener *from; /* its listener, until `opened` returns; guarded by hub.lock */
	bool accepted;
	atomic_bool opened; /* `opened` was or is being called; `peer` is set */
	atomic_uint refs;
	atomic_int state; /* written under lock */
	enum link_purpose purpose;
	bool expects;
	struct link_identity expect;
	struct link_identity peer;
	struct link_events ev;
	void *_Atomic user;
	char address[LINK_ADDRESS_MAX];

	/* dial.c; used by the submitting thread (link_submit_begin), then by the reaper. */
	struct link_way *ways; /* LINK_WAYS_MAX; NULL: accepted */
	uint32_t ways_n, way;
	uint64_t dial_until_ms;
	nng_stream *stream;
	nng_aio *recv_aio, *send_aio;
	int fd;		/* direct.c: the link's own, for the stream's socket; -1: NNG's aios */
	uint64_t place; /* its slot in the readers' table, with the generation (readers.c) */
	struct hub_timer deadline; /* for the dial, then for the hello */
	bool extended;		   /* the hello's deadline was extended; timer thread only */
	bool greets_late;	   /* the greeting waits for TLS to choose our identity */
	struct hello *hello;	   /* NULL when complete */
	struct frame_in in;

	pthread_mutex_t lock;	/* guards the following */
	pthread_cond_t settled; /* `submitting` fell to 0 */
	unsigned submitting;
	bool writing;
	/* Only with `fd`: */
	bool reading;  /* a thread is reading; also set before direct_start */
	bool again;    /* more input was reported while that thread was reading */
	bool ending;   /* the stream's end or an error was reported, and has not been read yet */
	bool stuck;    /* the write waits for room in the socket's buffer */
	bool has_room; /* room was reported since the last write began */
	uint64_t wrote_us; /* when the last write ended */
	unsigned rush;	   /* writes in quick succession */
	struct out out[2];
	unsigned fill; /* out[fill] takes new frames, the other one is being written */
	uint64_t queued_bytes, queue_bytes_max;
	struct delayed_frame *delayed, *delayed_last;
	struct hub_timer delay; /* for the first of them */
	unsigned unsent_ticks;
	struct err why;
	uint64_t sent_frames, sent_bytes, writes, dropped;

	atomic_uint quiet_ticks;
	uint64_t _Atomic received_frames, received_bytes, last_heard_ms;

	struct link *prev, *next; /* the hub's list: hub.lock */
	struct link *reap_next;
};

struct listener {
	struct hub *hub;
	char address[LINK_ADDRESS_MAX];
	unsigned purposes;
	struct link_events ev;
	nng_stream_listener *nng;
	nng_aio *aio;
	struct hub_timer again; /* retries after a failed accept */
	/* guarded by hub.lock from here on: */
	bool closing;
	unsigned submitting;
	unsigned unopened; /* accepted links whose `opened` has not returned yet */
	struct listener *prev, *next;
};

#define HUB_EXTENSIONS_MAX 128

struct hub {
	char cluster_id[HELLO_CLUSTER_MAX];
	struct link_identity self; /* `lock` guards its key and `secret` */
	uint8_t secret[LINK_SECRET_BYTES];
	struct tls *tls; /* NULL: links are not encrypted */
	bool (*trust)(void *ctx, struct link_identity *claimed, enum link_purpose purpose);
	void *trust_ctx;
	uint32_t hello_ms, dial_ms, silence_ms, frame_bytes_max, links_max;
	atomic_uint rush_pause_us; /* a shorter gap between writes counts as a burst (send.c) */
	uint64_t queue_bytes_max;
	void (*input_begins)(void);
	void (*input_ended)(bool may_stay);

	struct readers readers; /* not with TLS */
	struct hub_timers timers;
	struct hub_timer tick;
	uint64_t tick_us;
	/* When the extended hello deadlines expire. Used by in.c, on the timer thread. */
	uint64_t extensions_us[HUB_EXTENSIONS_MAX];
	pthread_t reaper;
	bool reaping;

	hub_loses *_Atomic loses; /* between.c */
	void *loses_ctx;

	pthread_mutex_t lock;
	pthread_cond_t reap_wake; /* there is work for the reaper */
	pthread_cond_t changed;	  /* a link was removed, or a listener's count fell */
	bool stopping;
	struct link *links;
	uint64_t links_n, accepted_n;
	struct link *reap_first, *reap_last;
	struct listener *listeners;

	uint64_t _Atomic accepted, refused_hello, refused_trust, bad_frames, silent;
	uint64_t _Atomic sent_bytes, received_bytes;
};

/* hub.c */
int hub_add(struct hub *h, struct link *l, struct err *e); /* ERR_CLOSED: the hub is ending */
void hub_remove(struct hub *h, struct link *l);		   /* also from its listener's count */
void hub_reap(struct hub *h, struct link *l);
/* Call when `opened` of an accepted link has returned, or will never be called. */
void hub_settle(struct hub *h, struct link *l);
/* Closes the links that are not yet in the state `until`; if `from` is set, only those that it
 * accepted. hub.lock must be held, and is released temporarily. */
void hub_close_links(struct hub *h, const struct listener *from, int until);

/* between.c: whether to drop a frame of this link now. */
bool link_loses(const struct link *l, bool out, uint64_t *ret_due_ms);

/* address.c */
int address_url(const char *address, bool listening, bool tls, char *ret_url, size_t size,
		struct err *e);
void address_of(const nng_sockaddr *sa, char *ret_text, size_t size);
bool address_is_name(const char *address); /* not a numeric address */

/* dial.c */
void link_begin_dial(struct link *l);
void link_stop_ways(struct link *l); /* on the reaper */
void link_free_ways(struct link *l);

/* link.c */
int link_new(struct hub *h, bool accepted, struct link **ret_link, struct err *e);
void link_discard(struct link *l); /* a link that was never passed to hub_add */
/* Closes the link; the first of several reasons is kept. */
void link_close_why(struct link *l, const struct err *why);
void link_fail(struct link *l, int code, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
void link_teardown(struct link *l); /* on the reaper */
bool link_submit_begin(struct link *l);
void link_submit_end(struct link *l);
void link_submit_end_locked(struct link *l); /* link.lock is held */
/* TLS only; the stream must not be closing. */
bool link_is_connected(const struct link *l);
/* true: the link was silent for too long, or lost without an error. It is now CLOSING and must be
 * passed to the reaper. hub.lock must be held. */
bool link_tick(struct link *l);

/* in.c */
void link_start_hello(struct link *l); /* the stream is connected */
void link_recv_done(void *arg);	       /* the read's callback */
void link_late(void *arg);	       /* the deadline's timer */
/* Handles n bytes that were read into frame_in_room's place: calls the callbacks, and writes what
 * they have sent. false: stop reading from this link. */
bool link_take(struct link *l, size_t n);
void link_lost(struct link *l, const char *why); /* reading failed; NULL: the other end closed */

/* direct.c */
/* Finds the socket of a link that has just been connected. If there is none to be had, or with TLS,
 * fd stays -1, and NNG reads and writes. */
void direct_prepare(struct link *l);
void direct_start(struct link *l); /* reading begins */
void direct_end(struct link *l);   /* on the reaper, when no thread is inside */
/* A reader thread has got an event. Takes over a reference to the link. */
void link_ready(struct hub *h, struct link *l, uint32_t events);

/* send.c */
void link_send_delayed(void *link);	/* the callback of the timer `delay` */
void link_free_delayed(struct link *l); /* removes the first delayed frame */
void link_send_done(void *arg);		/* the write's callback */
void link_write_on(struct link *l);	/* there is room again for a write that was stuck */
/* Sends bytes of the hello without a frame, and changes to `state` in the same step. */
void link_send_raw(struct link *l, const void *p, size_t n, enum link_state state);
/* What a frame's body is made of: the prefix, then the parts. */
struct link_body {
	struct slice prefix;
	const struct slice *parts;
	size_t n;
	struct blob *memory; /* large parts that lie in it are sent from there; may be NULL */
};
/* Like link_send, but with its own limit for the queue. Nothing is written before link_kick, which
 * must follow after the caller has released its locks. */
int link_enqueue(struct link *l, uint8_t type, const struct link_body *b, uint64_t queue_max);
void link_kick(struct link *l);
void link_heartbeat(struct link *l); /* link.lock must be held; call link_kick afterwards */

#endif
