/* The protocol between `drover proxy` and a node's MySQL port.
 *
 * It adds messages to the MySQL protocol, so that the proxy need not understand statements or
 * results. The node marks the end of each response, and with it reports how the session's state has
 * changed. The state is a set of items, each sealed by the node. The proxy only stores them, and
 * hands them to the next node.
 *
 *   proxy                            node
 *                                <-  greeting; TLS may follow
 *   hello                        ->
 *                                <-  READY, or an error
 *   OPEN or RESUME               ->
 *                                <-  after OPEN the client's greeting; DONE
 *   PACKET, the client's packet  ->
 *                                <-  NOTICE         (optional, any number of times)
 *   ACKNOWLEDGE                  ->
 *                                <-  the response; DONE
 *   RELEASE                      ->
 *                                <-  READY, for another session
 *
 * If the DONE after RESUME says that the transaction is lost, the proxy may replay it:
 *
 *   REWIND                       ->
 *                                <-  DONE
 *   VALUES, a command's packets  ->                 (for each command)
 *                                <-  the response; DONE
 *   REPLAYED                     ->
 *                                <-  DONE
 *
 * A client cannot forge a message, since the node takes exactly one packet after each PACKET as the
 * client's. A result cannot either: the node's messages are error packets with a number that no
 * error has, and no row begins like an error. They do not count in the numbering of packets.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_RELAY_H
#define DROVER_COMMON_PROTO_RELAY_H

#include "common/link.h"
#include "common/mysql/packet.h"

#define RELAY_BYTES_MAX (64u << 20) /* of a message, and so of a session's state */
#define RELAY_GROUPS_MAX 33
#define RELAY_ID_FIRST (1u << 30) /* proxies choose connection ids from here to twice this */
#define RELAY_HOST_MAX 48
#define RELAY_SPARE_MS 60000 /* a node keeps a connection without a session for so long */
#define RELAY_MARK "\xff\x00\x00"
#define RELAY_MARK_BYTES 3

enum relay_kind {
	/* From the proxy. */
	RELAY_OPEN = 1,
	RELAY_RESUME,
	RELAY_PACKET,
	RELAY_ACKNOWLEDGE,
	RELAY_RELEASE, /* only without RELAY_PINNED and RELAY_IN_TRANSACTION */
	/* From the node. */
	RELAY_READY,
	RELAY_DONE,   /* the items now reflect all of the client's packets */
	RELAY_MORE,   /* a login goes on with the client's next packet */
	RELAY_FILE,   /* the client sends a file: packets up to an empty one */
	RELAY_NOTICE, /* the node goes on only when the proxy has these items */
	/* For an idle session: a new ticket, the item that lets it resume without a password
	 * (agent/mysql/wire/ticket.h), or a change of `replay`. */
	RELAY_RENEWAL,
	RELAY_CLOSED,	   /* the session has ended, and must not be resumed */
	RELAY_UNAVAILABLE, /* the session must go on with another connection */
	/* From the proxy, only to a node that has reported RELAY_REPLAY_LOST. */
	RELAY_REWIND,	/* restore these items: the whole state at an earlier DONE */
	RELAY_VALUES,	/* the `values` that a node reported for the next command */
	RELAY_REPLAYED, /* every response was the same */
};

/* What a node says of the session's transaction, if the proxy has set RELAY_REPLAYS. */
enum relay_replay {
	RELAY_REPLAY_NONE, /* there is none, or it has nothing to lose yet */
	RELAY_REPLAY_KEEP, /* a replay needs this command and its values */
	/* It cannot be replayed. */
	RELAY_REPLAY_UNREPEATABLE,
	RELAY_REPLAY_TURNED_OFF,
	RELAY_REPLAY_TOO_LARGE,
	RELAY_REPLAY_EXPIRED,
	RELAY_REPLAY_DIVERGED,
	/* A failure has ended it. The proxy may discard this message and the response, and resume
	 * the session as if it had lost the node. */
	RELAY_REPLAY_LOST,
};

enum relay_flag {
	/* These three are sent with DONE; RELAY_PINNED also with FILE. */
	RELAY_LOGGED_IN = 1,
	RELAY_IN_TRANSACTION = 2,
	RELAY_PINNED = 4, /* it has something that no item describes, and cannot be resumed */
	/* With RESUME: a node may have received a command after the last DONE. */
	RELAY_REPEATS = 8,    /* it is sent again next */
	RELAY_ABANDONED = 16, /* its client is told that the outcome is unknown */

	/* With the DONE of a greeting: some account's clients send their password only over TLS. */
	RELAY_OFFER_TLS = 32,
	/* With PACKET: the client uses TLS. `connection` is IANA's number of the cipher, and in a
	 * login `text` is the SHA-256 of the proxy's certificate. */
	RELAY_ENCRYPTED = 32,
	/* With RESUME: the client has got a step of a login from another node. */
	RELAY_IN_LOGIN = 64,
	/* With OPEN and RESUME: the proxy can replay. In other messages it encodes `replay`. */
	RELAY_REPLAYS = 128,
};

/* After RELAY_MARK: u8 kind, u8 flags, u8 group, varint connection, byte strings text and
 * positions, perhaps u8 replay and the byte string values, and then the items. */
struct relay_message {
	enum relay_kind kind;
	uint8_t flags;
	uint8_t group;		/* DONE: of the session's database; 0: none */
	uint32_t connection;	/* OPEN, RESUME: the client's connection id */
	struct slice text;	/* OPEN, RESUME: the client's address; else a reason for the log */
	struct slice positions; /* relay_position entries that the receiver may lack */
	enum relay_replay replay; /* DONE, RENEWAL; VALUES: RELAY_REPLAY_KEEP */
	struct slice values;	  /* with RELAY_REPLAY_KEEP: sealed by the node */
	struct slice items;	  /* RESUME: all, by rising key; else those that have changed */
};
/* Appends the message as a packet. */
void relay_put(struct buf *b, const struct relay_message *m);
bool relay_decode(struct slice payload, struct relay_message *ret_message);

/* A log entry that some client has seen, and that every later read must see. A node has sealed it,
 * so that a proxy cannot make nodes wait for entries that do not exist. */
struct relay_position {
	uint8_t group;
	uint64_t incarnation, index, seal;
};
void relay_position_put(struct buf *b, const struct relay_position *p);
/* false: there is no other, or it is malformed. */
bool relay_position_next(struct rd *r, struct relay_position *ret_position);

/* An item is a varint key and a byte string. An empty one removes the key. */
bool relay_item_next(struct rd *r, uint64_t *ret_key, struct slice *ret_value);

/* Does the node send no DONE for this command? `flags` are those of the last DONE. The client
 * expects no response to either command, but closing a statement may unpin its session. */
static inline bool relay_is_unanswered(uint8_t command, uint8_t flags)
{
	return command == COM_STMT_SEND_LONG_DATA ||
	       (command == COM_STMT_CLOSE && !(flags & RELAY_PINNED));
}

/* The hello takes the place of a login packet. It proves a user's key by signing the node's id and
 * the salt of its greeting. */
struct relay_hello {
	char user[LINK_NAME_MAX];
	uint8_t signature[64];
};
void relay_hello_put(struct packet_out *o, const char *user, const uint8_t *secret, uint32_t node,
		     const uint8_t *salt);
bool relay_hello_decode(struct slice payload, struct relay_hello *ret_hello);
bool relay_hello_verify(const struct relay_hello *h, const uint8_t *key, uint32_t node,
			const uint8_t *salt);

#endif
