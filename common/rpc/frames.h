/* RPC's frames (drover-formats(7), "Requests and responses", "Feeds"), encoded and decoded.
 *
 *   request    u64 id, u16 method, u32 timeout_ms, body to the end
 *   reply      u64 id, svarint status, body or text to the end
 *   subscribe  string topic
 *   item       string topic, varint number, item to the end
 *
 * Pure; nothing is allocated; decoded slices point into the frame. */
#ifndef DROVER_COMMON_RPC_FRAMES_H
#define DROVER_COMMON_RPC_FRAMES_H

#include "common/proto/wire.h"

#define RPC_FRAME_REQUEST 0x10
#define RPC_FRAME_REPLY 0x11
#define RPC_FRAME_SUBSCRIBE 0x12
#define RPC_FRAME_ITEM 0x13

#define RPC_TOPIC_MAX 16 /* bytes, NUL included */

/* The fixed parts before a body, written to a small array of the caller's. */
#define RPC_HEAD_BYTES_MAX 48
struct rpc_head {
	uint8_t data[RPC_HEAD_BYTES_MAX];
	size_t n;
};

struct rpc_request_frame {
	uint64_t id;
	uint16_t method;
	uint32_t timeout_ms;
	struct slice body;
};
struct rpc_head rpc_request_head(uint64_t id, unsigned method, uint32_t timeout_ms);
bool rpc_request_decode(struct slice in, struct rpc_request_frame *ret);

/* RPC_CALL, about another request on the same link: u64 its id, u8 the operation. Answered with a
 * u8, rpc_call_state. Its own id is the other request's id with this bit set. */
#define RPC_ASKS (UINT64_C(1) << 63)
enum rpc_call_wish {
	RPC_CALL_HOW, /* ask whether it is being executed */
	RPC_CALL_END, /* cancel it */
};
enum rpc_call_state {
	RPC_CALL_UNKNOWN, /* it was already answered, or never arrived */
	RPC_CALL_WAITS,
	RPC_CALL_WORKS,
};
struct rpc_head rpc_ask_body(uint64_t id, enum rpc_call_wish wish);
bool rpc_ask_decode(struct slice in, uint64_t *ret_id, enum rpc_call_wish *ret_wish);

/* A client that answers pings sets this bit in the ids of its requests. A ping is an empty reply
 * with the id RPC_PING. Its answer is RPC_CALL_HOW about that id, and gets no reply. */
#define RPC_ANSWERS_PINGS (UINT64_C(1) << 62)
#define RPC_PING 0
#define RPC_PING_MS_MIN 500

struct rpc_reply_frame {
	uint64_t id;
	int status;
	struct slice body;
};
struct rpc_head rpc_reply_head(uint64_t id, int status);
bool rpc_reply_decode(struct slice in, struct rpc_reply_frame *ret);

struct rpc_item_frame {
	char topic[RPC_TOPIC_MAX];
	uint64_t number;
	struct slice item;
};
struct rpc_head rpc_item_head(const char *topic, uint64_t number);
bool rpc_item_decode(struct slice in, struct rpc_item_frame *ret);

struct rpc_head rpc_subscribe_head(const char *topic);
bool rpc_subscribe_decode(struct slice in, char *ret_topic); /* RPC_TOPIC_MAX bytes */

#endif
