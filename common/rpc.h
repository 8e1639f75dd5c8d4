/* Requests and answers over links, matched by id; many can be pending at once.
 *
 * Server: the handler is called for each request on a hub or NNG thread. It only enqueues the
 * request, and some thread answers later with rpc_reply. A request whose deadline has passed before
 * a worker gets to it need not be executed: see rpc_call_left_ms. If the link has closed, the reply
 * is dropped.
 *
 * Client: rpc_conn keeps one connection to one address and dials again with back-off after it was
 * lost. Requests that were sent then fail with ERR_CLOSED (the outcome is unknown to the caller),
 * those that could not be sent with ERR_UNREACHABLE (certainly not done). rpc_start is
 * asynchronous; requests started together are sent in one write.
 *
 * Pings: while a link's presence is held (presence.h), the server pings the client every twentieth
 * of silence_ms, but at most twice a second, and closes the link after eight pings without a sign
 * of life: 4 s by default. Unlike heartbeats, that notices a cut in either direction. The client's
 * link thread answers, however busy its other threads are. A ping or its answer may be stuck behind
 * large frames, so a partly received frame counts as either. Time in which the server's process was
 * stopped does not count. Clients before 0.4.0 are not pinged, and only silence_ms applies.
 *
 * Feeds: a server publishes items to topics and pushes them to subscribed clients. Items are
 * numbered per subscription, so that a gap shows what was dropped because the client's link was
 * slow.
 *
 * Frames: RPC_REQUEST {u64 id, u16 method, u32 timeout_ms, body}, RPC_REPLY {u64 id, svarint
 * status, body or text}, FEED_SUBSCRIBE, FEED_ITEM.
 */
#ifndef DROVER_COMMON_RPC_H
#define DROVER_COMMON_RPC_H

#include "common/link.h"
#include "common/presence.h"

#include <stdatomic.h>

/* The methods of an agent. Bodies: drover-formats(7). "JSON" answers are UTF-8 JSON text. */
enum rpc_method {
	RPC_SQL = 1,	    /* sql_request -> sql_answer (status travels inside the answer) */
	RPC_STATUS = 2,	    /* -> JSON, one element of `drover status -o json`'s nodes */
	RPC_WAL = 3,	    /* varint group, from, n, max bytes, wait_ms -> entries of the log */
	RPC_BARRIER = 4,    /* varint group -> varint index: a MARK entry, committed */
	RPC_DIGEST = 5,	    /* varint group, index, wait_ms -> JSON {"namespaces":{"main":"hex"}} */
	RPC_TRANSFER = 6,   /* varint group, target (0: any) */
	RPC_STOP = 7,	    /* orderly shutdown, like SIGTERM */
	RPC_NAMESPACES = 8, /* -> JSON [{"id":1,"name":"main","group":1}] */
	RPC_GROUPS = 9,	 /* -> JSON [{"group":0,"name":"meta","leader_id":1,"leader_rpc":"…"}] */
	RPC_FAULT = 10,	 /* fault_request (fault.h) -> JSON, `faults` of RPC_STATUS */
	RPC_MEMBER = 11, /* member_request (member.h) -> JSON */
	RPC_JOIN = 12,	 /* member_request, by the holder of a join token -> JSON */
	/* Takes a snapshot of every group now, and cuts the logs as far as the settings allow: ->
	 * JSON [{"group":1,"index":7,"bytes":8192,"files":1,"ms":3}] */
	RPC_SNAPSHOT = 13,
	/* snapshot_wire.h: an OPEN or READ body -> an answer's body. For admins and nodes. */
	RPC_SNAPSHOT_OPEN = 14,
	RPC_SNAPSHOT_READ = 15,
	RPC_CERT = 16,	   /* cert_ask (member.h) -> a certificate, PEM */
	RPC_CERT_SET = 17, /* PEM: replaces the agent's own certificate */
	RPC_CALL = 18,	   /* about another request of the same link: rpc/frames.h */
	RPC_CHUNK = 19,	   /* chunk_request (chunk.h) -> as its verb says */
	RPC_CONFIG = 20,   /* JSON -> JSON: cluster-wide settings */
	RPC_BACKUP = 21,   /* JSON -> JSON: continuous backup (agent/backup/backup.h) */
	RPC_EVENT = 22,	   /* text: an administrative event (agent/request/base/events.h) */
	RPC_ACTIVITY = 23, /* varint transaction to end, u8 statements too -> JSON
			      (agent/request/admin/activity.h) */
	RPC_OBSERVE = 24,  /* JSON -> JSON: history, searches (agent/request/report/observe.h) */
	RPC_FETCH = 25,	   /* u64 sql_stream.id, u8 cancel -> the next sql_answer */
	RPC_PREPARE = 26,  /* a schema change: agent/request/admin/change.h */
	RPC_HEALTH = 27,   /* common/proto/health.h */
	RPC_LOGIN = 28,	   /* a namespace -> JSON: agent/request/admin/key_logins.h */
	RPC_OFFLINE = 29,  /* JSON: agent/request/offline/queue_calls.h */
	RPC_ALERTS = 30,   /* JSON -> JSON: agent/alerts/alerts.h */
	RPC_REPAIR = 31,   /* common/proto/repair.h */
};

struct rpc_server;
struct rpc_call; /* one request being served */

typedef void rpc_handler(void *ctx, struct rpc_call *call);
/* Called after the last request of one read; may be NULL. */
typedef void rpc_batch_end(void *ctx);

/* Whether this identity may receive a feed's items. */
typedef bool rpc_guard(const struct link_identity *who, const char *topic);

int rpc_server_new(struct rpc_server **ret_server, struct hub *h, const char *address,
		   rpc_handler *handler, rpc_batch_end *batch_end, void *ctx, struct err *e);
/* Unanswered calls may still be replied to later; the replies are dropped. Waits for callbacks, so
 * it must not be called from one. */
void rpc_server_free(struct rpc_server *s);
/* Sets the guard. Links that have subscribed before and are not allowed to are closed. Without a
 * guard everybody may subscribe except the holder of a join token. */
void rpc_server_guard(struct rpc_server *s, rpc_guard *guard);
/* Closes the links on which a call of this method has been open for age_ms or longer. */
void rpc_server_abandon(struct rpc_server *s, unsigned method, uint32_t age_ms);
uint16_t rpc_server_port(const struct rpc_server *s);

unsigned rpc_call_method(const struct rpc_call *c);
/* Valid until rpc_reply. A large body stays in its receive buffer and is not copied. */
struct slice rpc_call_body(const struct rpc_call *c);
const struct link_identity *rpc_call_peer(const struct rpc_call *c);
int64_t rpc_call_left_ms(const struct rpc_call *c); /* <= 0: the deadline has passed */
/* Becomes true when the requester has disconnected or cancelled. Valid until rpc_reply. */
const atomic_bool *rpc_call_ended(const struct rpc_call *c);
/* Tracks whether the requester is still connected (presence.h). The result is valid until
 * rpc_reply, or longer if the caller keeps it with presence_hold. */
struct presence *rpc_call_presence(const struct rpc_call *c);
/* Reports whether the request is being executed or waits for something. While it is, the requester
 * need not try another node. */
void rpc_call_works(struct rpc_call *c, bool works);
/* Answers and frees the call. status 0 with a body, or ERR_* with a text as body. Any thread; a
 * thread with many answers sends them between link_hold and link_release. If the answer does not
 * fit into the queue of a slow link, ERR_UNKNOWN_OUTCOME is sent instead; if it exceeds the frame
 * limit, ERR_LIMIT. */
void rpc_reply(struct rpc_call *c, int status, struct slice body);
/* The same with status 0, but the call stays valid, with its body and rpc_call_ended, until
 * rpc_call_free. */
void rpc_reply_and_keep(struct rpc_call *c, struct slice body);
void rpc_call_free(struct rpc_call *c);
/* As rpc_reply for large data, with status 0: parts that lie in `memory` are not copied but sent
 * from there, and it is referenced for as long as that takes. */
void rpc_reply_blob(struct rpc_call *c, const struct slice *parts, size_t n, struct blob *memory);

/* Topics: "stats", "pulse", "events", "log". Any thread; never blocks; cheap without
 * subscribers. */
void rpc_publish(struct rpc_server *s, const char *topic, struct slice item);
bool rpc_has_subscribers(struct rpc_server *s, const char *topic);

struct rpc_conn;

/* Reports a connection's state, for status displays; may be NULL. Called on hub threads, once for
 * each change, and once if the first dial fails. */
typedef void rpc_conn_state(void *ctx, struct rpc_conn *c, bool up, const struct err *why);

int rpc_conn_new(struct rpc_conn **ret_conn, struct hub *h, const char *address,
		 const struct link_identity *expect, rpc_conn_state *state, void *ctx,
		 struct err *e);
void rpc_conn_free(
	struct rpc_conn *c); /* fails pending requests with ERR_CLOSED and waits for callbacks */
bool rpc_conn_is_up(const struct rpc_conn *c);
const char *rpc_conn_address(const struct rpc_conn *c);
/* The peer's identity, as its hello has proven; false if no link was ever open. */
bool rpc_conn_peer(const struct rpc_conn *c, struct link_identity *ret_peer);
/* Dials now instead of at the end of the back-off (20 ms, doubled to 1 s, with jitter), so that the
 * next request waits for that dial. If the last one is less than 20 ms old, it dials only then. */
void rpc_conn_nudge(struct rpc_conn *c);

/* status 0: body is the answer (valid during the call; link_keep keeps it). Otherwise an ERR_* and
 * body is its text. ERR_UNREACHABLE, ERR_BUSY: certainly not sent. ERR_CLOSED, ERR_TIMEOUT: perhaps
 * executed. Called exactly once for each rpc_start that returned 0, on a hub or NNG thread; may
 * start further requests. */
typedef void rpc_done(void *ctx, int status, struct slice body);
/* While the connection is being established, a request waits for it, within its timeout. If the
 * dial fails, the request fails at once with ERR_UNREACHABLE, and so do later ones until the next
 * dial. timeout_ms 0: 10 s. Requests started in a callback are sent together when it returns. */
int rpc_start(struct rpc_conn *c, unsigned method, const struct slice *parts, size_t n,
	      uint32_t timeout_ms, rpc_done *done, void *ctx, struct err *e);

/* The same for large data: parts that lie in `memory` are not copied but sent from there, and it is
 * referenced for as long as that takes. */
int rpc_start_blob(struct rpc_conn *c, unsigned method, const struct slice *parts, size_t n,
		   struct blob *memory, uint32_t timeout_ms, rpc_done *done, void *ctx,
		   struct err *e);
/* The same for a request that may take long: while the other end works on it, its timeout is
 * restarted, up to working_ms from now. */
int rpc_start_long(struct rpc_conn *c, unsigned method, const struct slice *parts, size_t n,
		   uint32_t timeout_ms, uint32_t working_ms, rpc_done *done, void *ctx,
		   struct err *e);
/* Cancels the request that was started with these arguments, because nobody needs its answer. The
 * other end stops it and answers, and `done` is called with that answer. false: no such request is
 * pending here. */
bool rpc_give_up(struct rpc_conn *c, rpc_done *done, const void *ctx);

/* The blocking form. Appends to *ret_body. Must not be called from callbacks. */
int rpc_wait(struct rpc_conn *c, unsigned method, struct slice body, uint32_t timeout_ms,
	     struct buf *ret_body, struct err *e);

/* `number` counts this subscription's items from 1, including dropped ones. Subscriptions are
 * renewed after a reconnection, and numbers then restart. One per topic and connection. */
typedef void rpc_feed_item(void *ctx, const char *topic, uint64_t number, struct slice item);
int rpc_subscribe(struct rpc_conn *c, const char *topic, rpc_feed_item *item, void *ctx,
		  struct err *e);

#endif
