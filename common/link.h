/* Links: authenticated, framed, bidirectional messages over NNG's byte streams.
 *
 * All communication between agents, console and replicas uses links. A link is one connection. It
 * starts with a signed hello: both ends send a fixed-size greeting with a fresh nonce, their
 * claimed identity and public key, then a signature (Ed25519, libsodium) over both greetings and
 * the cluster id. Nothing else is decoded before the signature is verified and the hub's `trust`
 * callback has accepted the key for that identity. From then on all frames on the link come from
 * that identity.
 *
 * With certificates, all links of a hub are encrypted by mutual TLS, and the peer's certificate
 * must name the key that its hello proves. So a man in the middle with a certificate of his own
 * cannot relay somebody else's hello.
 *
 * Frames (drover-formats(7), "Frames"): u32 length (of type and body), u8 type, body. link_send,
 * from any thread, starts the write itself if none is running; frames that are sent during a write
 * are combined into the next one. If there is nothing else to send, heartbeat frames are sent in
 * both directions every silence_ms / 4. A link that receives nothing for silence_ms on the
 * monotonic clock is closed (at most an eighth later; time in which this process was stopped does
 * not count).
 *
 * The out queue is limited in bytes (queue_bytes_max). Above that link_send returns ERR_BUSY and
 * does not send the message; a frame that is larger than the limit is accepted only if the queue is
 * empty. The caller decides what to do: Raft drops the message, RPC returns an error or waits,
 * feeds count a gap.
 *
 * The use of NNG's streams and their teardown follow from tests of NNG 1.5.2; the rules are at the
 * top of link/impl.h. In short: nothing is sent after close, teardown happens on the hub's own
 * thread, every dial has a timeout and a fresh dialer, and timers are our own and monotonic.
 *
 * Lifetime: a link is reference counted. The link returned by link_dial or passed to a listener's
 * `opened` lives at least until its `closed` callback has returned; to keep the pointer longer, use
 * link_ref. link_send on a link that is closed or not yet open returns ERR_CLOSED. link_close is
 * asynchronous and drops what is still queued. `closed` is the last callback. It is called exactly
 * once for every link for which `opened` was called or link_dial returned 0 (after a failed dial
 * without `opened`), when the file descriptor is closed. Its reason is ERR_UNREACHABLE (dial),
 * ERR_TIMEOUT (dial, hello, silence), ERR_AUTH (one end refused the other's identity), ERR_PROTOCOL
 * or ERR_CLOSED. The text names the peer and its address.
 *
 * Threads: callbacks run on the hub's threads, over TLS on NNG's, at most one at a time for a link.
 * They must not block, only enqueue and return: as many blocked callbacks as the hub has readers
 * stop the input of all its links (over TLS four stop all input and output of the process). Work
 * that takes longer can follow in `input_ended` of hub_options. Frames that a callback sends are
 * combined and written when it returns. All functions may be called from any thread, and from
 * callbacks, except hub_free and listener_free, which wait for callbacks to end. Without TLS,
 * link_send usually writes to the socket before it returns; it never waits for room there.
 *
 * The process: hub_new must be its first use of NNG. NNG's threads and the hub's are then started
 * with all signals blocked, so that signals reach only the program's own threads. No fork() without
 * exec afterwards: use posix_spawn. NNG may hang when main returns: end the process with link_exit,
 * with or without hub_free before.
 */
#ifndef DROVER_COMMON_LINK_H
#define DROVER_COMMON_LINK_H

#include "common/buf.h"
#include "common/err.h"

#define LINK_NAME_MAX 64
#define LINK_KEY_BYTES 32    /* Ed25519 public key */
#define LINK_SECRET_BYTES 64 /* Ed25519 secret key, libsodium's form */
#define LINK_FRAME_BYTES_MAX (80u << 20)

enum link_purpose {
	LINK_FAST = 1, /* peer: votes, heartbeats, acknowledgements */
	LINK_BULK = 2, /* peer: entries, snapshots */
	LINK_RPC = 3,
	LINK_STREAM = 4, /* WAL streaming to replicas */
};

enum link_kind { LINK_NODE = 1, LINK_USER = 2 };
enum link_role {
	LINK_ROLE_NODE = 1,
	LINK_ROLE_ADMIN,
	LINK_ROLE_WRITER,
	LINK_ROLE_READER,
	LINK_ROLE_JOIN,	 /* the holder of a join token: may only ask to become a member */
	LINK_ROLE_PROXY, /* a user with a key: may only read members and health */
};

struct link_identity {
	enum link_kind kind;
	uint32_t node_id;	  /* NODE; else 0 */
	char name[LINK_NAME_MAX]; /* "n2", or a user's name */
	uint8_t key[LINK_KEY_BYTES];
	enum link_role role; /* as set by the hub's trust callback, not as claimed */
};

struct hub; /* a process's end of all its links: identity, limits and threads */
struct link;
struct listener;

struct hub_options {
	const char *cluster_id;
	struct link_identity self; /* role is ignored */
	uint8_t secret[LINK_SECRET_BYTES];
	/* PEM (cert.h): the authority, and this identity's certificate. NULL: no TLS. */
	const char *authority, *certificate;
	/* Whether this proven identity may use this purpose. Sets claimed->role. Any thread. */
	bool (*trust)(void *ctx, struct link_identity *claimed, enum link_purpose purpose);
	void *trust_ctx;
	uint32_t hello_ms;	  /* time limit for the hello; 0: 3000 */
	uint32_t dial_ms;	  /* 0: 2000 */
	uint32_t silence_ms;	  /* 0: 10000 */
	uint64_t queue_bytes_max; /* a link's out queue; 0: 64 MiB */
	uint32_t frame_bytes_max; /* for incoming ones; 0: LINK_FRAME_BYTES_MAX */
	uint32_t links_max;	  /* maximum number of accepted links; more are refused; 0: 1024 */
	uint32_t readers;	  /* the hub's own threads that wait for input; 0: 2; at most 64 */
	/* A thread that has read from a link calls input_begins before the callbacks for the
	 * frames. It calls input_ended after them, once what they sent has been written or another
	 * thread is writing it. By then another thread may be reading the same link, and even
	 * `closed` may have been called. `may_stay`: other threads are waiting for input, so this
	 * one may do other work, even disk I/O; never set over TLS. hub_free waits for input_ended
	 * to return. Set both or neither. */
	void (*input_begins)(void);
	void (*input_ended)(bool may_stay);
};

int hub_new(struct hub **ret_hub, const struct hub_options *o, struct err *e);
/* Closes all listeners and links and waits for their last callbacks. Free the hub's RPC servers,
 * connections and clients first. */
void hub_free(struct hub *h);
/* For an orderly shutdown: waits until no open link has queued data. false: timeout. */
bool hub_flush(struct hub *h, uint32_t timeout_ms);
/* For new connections: replaces the identity's secret key (it may be the same) and its certificate.
 * Without TLS, authority and certificate are NULL; a hub keeps the mode with which it was created.
 * On failure nothing has changed. */
int hub_renew(struct hub *h, const uint8_t *secret, const char *authority, const char *certificate,
	      struct err *e);
/* Calls `trust` again for every open link that was accepted, and closes those that are no longer
 * trusted or whose role has changed. */
void hub_judge_again(struct hub *h);
/* Whether to drop a frame to or from this node. If it sets *ret_due_ms (monotonic), an outgoing
 * frame is delayed until then. Any thread; must not block. */
typedef bool hub_loses(void *ctx, uint32_t node_id, bool out, uint64_t *ret_due_ms);
/* For injected faults: `loses` is called once for each RPC frame between two nodes. Set it
 * before the first link. A dropped frame counts as sent, and the link stays up. */
void hub_lose(struct hub *h, hub_loses *loses, void *ctx);
/* Closes the links that were dialed to this node for RPC, so that pending requests fail with
 * ERR_CLOSED now instead of a timeout later. */
void hub_hang_up(struct hub *h, uint32_t node_id);
/* Flushes stdio and ends the process with _exit. */
[[noreturn]] void link_exit(int status);

struct link_events {
	void (*opened)(void *ctx, struct link *l);
	/* body is valid during the call only; link_keep keeps it. */
	void (*frame)(void *ctx, struct link *l, uint8_t type, struct slice body);
	/* Called after the last complete frame of one read, so that a consumer can be woken once
	 * for many frames. May be NULL. */
	void (*batch_end)(void *ctx, struct link *l);
	void (*closed)(void *ctx, struct link *l, const struct err *why);
	void *ctx;
	/* Called after a read that has ended inside a frame. May be NULL. */
	void (*partial)(void *ctx, struct link *l);
};

/* Address: "host:port" (IPv6 in brackets; "*:port" for all interfaces; port 0 for a free one).
 * `purposes` is a bit set of 1 << link_purpose; links of other purposes are refused. ev is copied.
 * ERR_IO with the address in the text if it is in use. */
int link_listen(struct hub *h, const char *address, unsigned purposes, const struct link_events *ev,
		struct listener **ret_listener, struct err *e);
/* Also refuses connections whose hello is not finished; open links stay. */
void listener_free(struct listener *ln);
uint16_t listener_port(const struct listener *ln);

/* Starts dialing and returns at once. `expect`, if not NULL, names the identity that must answer
 * (kind and node_id, or name); any other closes the link. If it has a role, the peer's key must be
 * exactly expect's; `trust` is then not asked, and the peer gets that role. The caller gets a
 * reference; *ret_link is set before the first callback. */
int link_dial(struct hub *h, const char *address, enum link_purpose purpose,
	      const struct link_identity *expect, const struct link_events *ev,
	      struct link **ret_link, struct err *e);

/* Queues one frame made of parts (copied). type < 0xf0. ERR_BUSY, ERR_CLOSED, ERR_LIMIT. */
int link_send(struct link *l, uint8_t type, const struct slice *parts, size_t n);
/* The same, but keeps references to the blobs instead of copying them, for large payloads. The
 * frame's body is head followed by the blobs' bytes. */
int link_send_blobs(struct link *l, uint8_t type, struct slice head, struct blob *const *blobs,
		    size_t n);

/* Within `frame`, and RPC's handler and `done`: keeps a part of the body. The part stays valid
 * until blob_unref of the blob that is returned. If the frame is large, that is the memory which it
 * was received in, and nothing is copied; if not, *part becomes a copy. NULL: no memory. */
struct blob *link_keep(struct slice *part);

/* Between link_hold and link_release, frames sent by this thread are queued; the last release sends
 * them. The pairs may be nested. Use them for a loop of many sends, but not while waiting.
 * Callbacks do this anyway. */
void link_hold(void);
void link_release(void);

void link_close(struct link *l);
struct link *link_ref(struct link *l);
void link_unref(struct link *l); /* NULL is fine */

const struct link_identity *link_peer(const struct link *l); /* after opened */
enum link_purpose link_purpose_of(const struct link *l);
const char *link_address(const struct link *l); /* of the peer, for logs */
void *link_user(const struct link *l);		/* a pointer for the owner's use */
void link_set_user(struct link *l, void *user);

struct link_stats {
	uint64_t sent_frames, sent_bytes, received_frames, received_bytes, writes, dropped;
	uint64_t queued_bytes;
	uint64_t last_heard_ms; /* monotonic */
};
void link_stats(const struct link *l, struct link_stats *ret_stats);

/* Totals over a hub's life, for metrics and the log. */
struct hub_stats {
	uint64_t accepted, refused_hello, refused_trust, bad_frames, silent, links;
	uint64_t sent_bytes, received_bytes; /* on all links, including closed ones */
};
void hub_stats(const struct hub *h, struct hub_stats *ret_stats);

/* Keys: a secret key file has the Ed25519 seed in hex and mode 0600, or 0440 if it is root's and
 * the caller is not root; a public key is 64 hex digits. */
int key_generate(uint8_t *ret_secret, uint8_t *ret_public, struct err *e);
int key_save(const char *path, const uint8_t *secret,
	     struct err *e); /* ERR_EXISTS: it never overwrites */
int key_load(const char *path, uint8_t *ret_secret, uint8_t *ret_public, struct err *e);
/* As key_load, from the file's contents. `name` stands for the file in the message. */
int key_parse(struct slice text, const char *name, uint8_t *ret_secret, uint8_t *ret_public,
	      struct err *e);
void key_to_hex(const uint8_t *public_key, char *ret_hex); /* 65 bytes */
int key_from_hex(const char *hex, uint8_t *ret_public, struct err *e);

#endif
