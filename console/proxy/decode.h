/* Finds packets and messages in what the proxy receives. It never looks into a statement or a row.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_PROXY_DECODE_H
#define DROVER_CONSOLE_PROXY_DECODE_H

#include "common/proto/relay.h"

#define DECODE_HEADER_BYTES 4
#define DECODE_NUMBER_AT 3 /* offset of the sequence number in a frame's header */

struct whole_packet {
	struct slice frames;  /* as received, with their headers */
	struct slice payload; /* of the first frame */
	uint8_t number;	      /* sequence number of the last frame seen */
};
/* 1: `in` begins with a whole packet; 0: not yet. ERR_LIMIT as soon as a header shows that its
 * payload is too large; `number` is set then too. */
int decode_packet(struct slice in, size_t payload_max, struct whole_packet *ret_packet);

struct greeting {
	uint8_t salt[PACKET_SALT_BYTES];
	size_t capabilities_at; /* offset in the payload of the lower 16 capability bits */
};
bool decode_greeting(struct slice payload, struct greeting *ret_greeting);
/* Clears the bits for TLS and compression in the two bytes at a greeting's capabilities_at. */
void decode_withhold_capabilities(uint8_t *capabilities);
/* The number of an error packet; 0: it is none. */
unsigned decode_error(struct slice payload, struct slice *ret_text);

/* Separates a node's messages from the packets for the client, which may have any size. */
struct splitter {
	uint8_t head[DECODE_HEADER_BYTES + RELAY_MARK_BYTES];
	uint8_t head_n;
	bool in_frame, in_message;
	bool continued; /* the packet has another frame */
	uint32_t left;	/* bytes left in the current frame */
	struct buf message;
};
void splitter_init(struct splitter *s);
void splitter_done(struct splitter *s);
/* Consumes *in up to the end of a message, and appends the packets before it to *packets. 1: there
 * is a message, valid until the next call; 0: *in is used up. ERR_PROTOCOL, ERR_NOMEM. */
int splitter_feed(struct splitter *s, struct slice *in, struct buf *packets,
		  struct relay_message *ret_message);

#endif
