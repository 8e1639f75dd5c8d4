/* The wire format of messages between peers (drover-formats(7), "Peers").
 *
 * A frame has one Raft message of one group. An append's entries follow its head: first kind and
 * size of each, then all payloads one after another, so that sending needs no copy of them. Fields
 * that a kind does not use are not sent.
 */
#ifndef DROVER_AGENT_NET_MESSAGE_H
#define DROVER_AGENT_NET_MESSAGE_H

#include "agent/raft/raft.h"
#include "agent/wal/wal.h"
#include "common/proto/fault.h"

enum peer_frame {
	PEER_RAFT = 1,
	/* Empty: asks for the peer's terms. With a body of PEER_PING_BYTES it is a ping. Agents
	 * that are older than pings treat that as the question for terms, whose answer does no
	 * harm; a frame of an unknown type would make them close the link. With a longer body it is
	 * the dialer's announcement (peers.h), which older agents also treat as the question. */
	PEER_TERMS_ASK = 2,
	PEER_TERMS_TELL = 3, /* varint count, then the current term of each group from 0; count 0:
				the node is asking itself, because it has lost its data as well;
				then the voters that it knows of (rejoin.h) */
	/* Snapshots (agent/snapshot/snapshots.h). OFFER and DONE: varint group, varint term of the
	 * leader that offers, varint index: in OFFER the lowest useful index; in DONE that of the
	 * complete snapshot, or 0 if the transfer failed. ASK and TELL: a body of
	 * common/proto/snapshot_wire.h. */
	PEER_SNAPSHOT_OFFER = 4,
	PEER_SNAPSHOT_ASK = 5,
	PEER_SNAPSHOT_TELL = 6,
	PEER_SNAPSHOT_DONE = 7,
	PEER_PONG = 8, /* a ping's body, returned */
};
#define TERMS_BYTES_MAX (64u << 10)
#define PEER_PING_BYTES 8

#define MESSAGE_ENTRIES_MAX 4096

/* Appends everything except the payloads. */
void message_put(struct buf *b, uint32_t group, const struct raft_message *m,
		 const struct wal_entry *entries, size_t n);

/* The type by which fault rules select messages. */
enum fault_type message_type(enum raft_message_kind kind, size_t entries_n);

struct message {
	uint32_t group;
	struct raft_message raft;
	struct wal_entry *entries; /* raft.count of them; NULL when none */
};

/* Decodes a frame's body; copies payloads into blobs. ERR_PROTOCOL, ERR_NOMEM. After success the
 * caller must call message_done. */
int message_get(struct message *ret_message, struct slice body, struct err *e);
void message_done(struct message *m);

#endif
