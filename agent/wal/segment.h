/* The format of a segment file: its header page and frames, and how they are written.
 *
 * segment.c begins with the format and the proof that recovery is correct. This module knows
 * nothing of groups or threads; the caller owns all memory.
 */
#ifndef DROVER_AGENT_WAL_SEGMENT_H
#define DROVER_AGENT_WAL_SEGMENT_H

#include <stddef.h>
#include <stdint.h>

#include "agent/wal/append.h"
#include "common/buf.h"
#include "common/err.h"

#define SEGMENT_HEADER_BYTES 4096u
#define SEGMENT_ID_BYTES 16u
#define SEGMENT_BYTES_MIN (64u << 10)
#define SEGMENT_BYTES_MAX (1024u << 20)

#define FRAME_HEADER_BYTES 40u
#define FRAME_ALIGN 8u
#define FRAME_STATE_BYTES 28u /* of a STATE's payload, before the meta record */

struct segment_header {
	uint64_t sequence;
	uint64_t bytes; /* the file's size */
	uint8_t id[SEGMENT_ID_BYTES];
	/* The end of the previous segment: its id, the offset after its seal and the seal's
	 * checksum; zeros in segment 1. */
	uint8_t prev_id[SEGMENT_ID_BYTES];
	uint32_t prev_end;
	uint32_t prev_crc;
	uint32_t synced; /* all data below this offset was synced before the file got its name */
};

enum frame_kind {
	FRAME_ENTRY = 1, /* index, term, entry_kind; payload: the entry */
	FRAME_HARD,	 /* term; index: the vote */
	FRAME_TRUNCATE,	 /* entries with index >= this are void */
	FRAME_COMPACT,	 /* entries up to index, whose term is term, are no longer needed */
	FRAME_META,	 /* payload: the group's meta record */
	FRAME_STATE,	 /* index: the group's last; payload: struct frame_state */
	FRAME_SEAL,	 /* the last frame: the log continues in the next segment */
	FRAME_SYNCED,	 /* carries only `synced` */
	FRAME_KINDS
};

struct wal_frame {
	uint8_t kind; /* enum frame_kind */
	uint8_t entry_kind;
	uint32_t length; /* of the payload */
	uint32_t prev;	 /* checksum of the previous frame, or of the header page */
	uint32_t synced; /* all data below this offset was synced when the frame was written */
	uint32_t group;
	uint64_t index;
	uint64_t term;
	uint32_t crc; /* set by encode and decode */
};

/* A group's state at the beginning of a segment, so that older segments can be deleted. */
struct frame_state {
	uint64_t term; /* hard state */
	uint32_t vote;
	uint64_t compact_index;
	uint64_t compact_term;
	struct slice meta; /* p NULL: none */
};

/* Size of a frame with such a payload, including padding. */
static inline uint32_t frame_bytes(uint32_t length)
{
	return FRAME_HEADER_BYTES + ((length + FRAME_ALIGN - 1) & ~(FRAME_ALIGN - 1));
}

/* page: SEGMENT_HEADER_BYTES. Returns the page's checksum, which starts the chain of frames. */
uint32_t segment_header_encode(const struct segment_header *h, uint8_t *page);
/* ERR_CORRUPT says what is wrong; ERR_UNSUPPORTED: the file has another version. */
int segment_header_decode(const uint8_t *page, struct segment_header *ret_header, uint32_t *ret_crc,
			  struct err *e);

/* A number that ties frames to their segment. */
uint32_t segment_seed(const uint8_t id[SEGMENT_ID_BYTES]);

/* Writes the header of a frame at `offset` of a segment with `seed`. `rest` is its payload in
 * `payload_n` pieces, without padding. Sets f->crc and f->length. */
void frame_encode(struct wal_frame *f, uint32_t seed, uint32_t offset, const struct slice *payload,
		  int payload_n, uint8_t header[FRAME_HEADER_BYTES]);

/* Decodes a frame's header. Returns false if it cannot be a frame at that offset with `room` bytes
 * left; the payload then need not be read. Does not verify the checksum. */
bool frame_decode(const uint8_t header[FRAME_HEADER_BYTES], uint32_t offset, uint64_t room,
		  struct wal_frame *ret_frame);

/* The 16-bit check of a frame's header, which works without the payload. */
bool frame_check(const uint8_t header[FRAME_HEADER_BYTES], uint32_t seed, uint32_t offset);

/* Computes the checksum in two steps: starts with the header; crc32c() adds payload and padding. */
uint32_t frame_crc_begin(const uint8_t header[FRAME_HEADER_BYTES], uint32_t seed, uint32_t offset);

/* Whether nothing was written here yet: no frame header is all zeros. */
bool frame_is_zero(const uint8_t header[FRAME_HEADER_BYTES]);

void frame_state_encode(const struct frame_state *s, uint8_t to[FRAME_STATE_BYTES]);
/* False if the payload is invalid. The meta slice points into it. */
bool frame_state_decode(struct slice payload, struct frame_state *ret_state);

/* Writes frames in batches. Small payloads are copied; large ones are written from their place in
 * memory, so they must stay valid until the flush. */
struct segment_out {
	struct wal_appender file; /* the caller calls append_init and append_done */
	uint32_t seed;
	uint32_t chain;	 /* checksum of the last frame put */
	uint32_t synced; /* written into each frame */
	uint32_t offset; /* of the next frame */
	uint64_t written_bytes;

	uint8_t *buf;	/* the caller's */
	size_t buf_cap; /* at least SEGMENT_OUT_BYTES_MIN */
	size_t buf_n;
	struct iovec iov[DISK_IOV_MAX];
	int iov_n;
	uint32_t flushed; /* file offset of the data in iov */
};

#define SEGMENT_OUT_BYTES_MIN (64u << 10)
#define SEGMENT_COPY_MAX (32u << 10) /* payloads up to this are copied */

/* Continues after `offset`, with the last frame's checksum. There must be no unflushed frames. */
void segment_out_at(struct segment_out *o, struct disk_file *file, uint32_t seed, uint32_t offset,
		    uint32_t chain, uint32_t synced);

/* Adds raw bytes (the header page) at the offset; they must stay valid until the flush. */
int segment_put_raw(struct segment_out *o, const uint8_t *p, uint32_t n, struct err *e);
/* Sets f->prev, synced, crc, length. The caller ensures that the frame fits into the segment. */
int segment_put(struct segment_out *o, struct wal_frame *f, const struct slice *payload,
		int payload_n, struct err *e);
int segment_flush(struct segment_out *o, struct err *e);

#endif
