/* Splits received data into frames (drover-formats(7), "Frames").
 *
 * A frame is u32 length, u8 type, body; the length counts type and body, so it is at least 1. No
 * I/O here: the owner asks where to put the next bytes (frame_in_room), reports how many were
 * received (frame_in_add) and takes out complete frames (frame_in_next) until there are none.
 *
 * The buffer starts small, doubles while reads fill it or a frame needs it, and shrinks again after
 * some small reads. A frame with a large body gets a blob of its own as soon as its head is there,
 * and the rest of it is received directly into that. The blob has the size that the frame claims,
 * but its memory is only touched where bytes have come.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_COMMON_LINK_FRAME_H
#define DROVER_COMMON_LINK_FRAME_H

#include "common/buf.h"
#include "common/err.h"

#define FRAME_HEAD_BYTES 5
#define FRAME_IN_START_BYTES (16u << 10)
#define FRAME_IN_BUSY_BYTES (256u << 10) /* doubling for throughput stops here */

#define FRAME_LARGE_BYTES                                                       \
	(128u << 10) /* bodies from here on get a blob, unless all came at once \
		      */

#define FRAME_TYPE_OWN 0xf0 /* types from here on are reserved for the link itself */
#define FRAME_HEARTBEAT 0xf0

/* to: FRAME_HEAD_BYTES */
void frame_head(uint8_t *to, uint8_t type, uint32_t body_bytes);

struct frame_in {
	uint8_t *data;
	size_t cap, start, end; /* received and not taken yet: data[start, end) */
	uint32_t body_bytes_max;
	unsigned small_reads; /* in a row */
	bool filled;	      /* the last read filled all the space */
	bool begins_large;    /* a large frame's head is at the start of the buffer */
	struct blob *large;   /* the body that is being received, or was taken last; or NULL */
	size_t large_n;	      /* bytes of `large` received so far */
	uint8_t large_type;
	bool large_taken;
};

void frame_in_init(struct frame_in *f, uint32_t body_bytes_max);
void frame_in_done(struct frame_in *f);

/* Where to put the next bytes; *ret_n > 0. Invalidates frame_in_next's slices. NULL: no memory. */
uint8_t *frame_in_room(struct frame_in *f, size_t *ret_n);
void frame_in_add(struct frame_in *f, size_t n); /* n bytes were written there */

/* The received data, and a way to take bytes from its start: the hello comes before any frame. */
struct slice frame_in_peek(const struct frame_in *f);
void frame_in_skip(struct frame_in *f, size_t n);

/* 1: a frame, whose body is valid until the next call; 0: none is complete; ERR_PROTOCOL:
 * a length of 0 or above the maximum. */
int frame_in_next(struct frame_in *f, uint8_t *ret_type, struct slice *ret_body, struct err *e);
/* After frame_in_next has returned 0: whether a part of the next frame has arrived. */
bool frame_in_is_partial(const struct frame_in *f);
/* The blob with the body that frame_in_next has just returned; NULL: it is in the buffer. */
struct blob *frame_in_blob(const struct frame_in *f);

#endif
