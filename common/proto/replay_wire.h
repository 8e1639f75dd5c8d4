/* The messages between `drover` and the `droverd replay` that it starts, on a stream socket.
 *
 * A message is a u32 length, then that many bytes: its kind as a u8, and a body. The agent executes
 * requests in order. It responds only to OPEN, QUERY and BACKUP, so that changes stream without
 * round trips. At the first failure of any request it sends FAILED and exits.
 *
 *   OPEN     u8 REPLAY_WIRE_VERSION; u8 writable; the file's path, which is empty for BACKUP
 *   EXECUTE  SQL
 *   APPLY    byte string: a label for messages; a BATCH (record.h)
 *   QUERY    one SQL statement
 *   BACKUP   a request on a repository (agent/backup/repository/offline.h); its ROW is JSON
 *   ROW      the values of the first row of a QUERY (value.h); empty if there is none
 *   FAILED   svarint ERR_*; byte string: the label, if an APPLY failed; the message
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_REPLAY_WIRE_H
#define DROVER_COMMON_PROTO_REPLAY_WIRE_H

#include "common/proto/wire.h"

#define REPLAY_WIRE_VERSION 1
#define REPLAY_WIRE_BYTES_MAX (1u << 30)
#define REPLAY_WIRE_HEAD_BYTES 4

enum replay_kind {
	REPLAY_OPEN = 1,
	REPLAY_EXECUTE = 2,
	REPLAY_APPLY = 3,
	REPLAY_QUERY = 4,
	REPLAY_ROW = 5,
	REPLAY_FAILED = 6,
	REPLAY_BACKUP = 7,
};

/* Appends a message. Its body is `first` followed by `rest`. */
static inline void replay_wire_put(struct buf *b, enum replay_kind kind, struct slice first,
				   struct slice rest)
{
	wire_u32(b, (uint32_t)(1 + first.n + rest.n));
	wire_u8(b, (uint8_t)kind);
	buf_append(b, first.p, first.n);
	buf_append(b, rest.p, rest.n);
}

#endif
