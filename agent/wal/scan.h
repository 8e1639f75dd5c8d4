/* Reads a segment's frames from its file, to recover or verify it. It uses one buffer again and
 * again, so memory use does not depend on the log's size. */
#ifndef DROVER_AGENT_WAL_SCAN_H
#define DROVER_AGENT_WAL_SCAN_H

#include "agent/wal/segment.h"

#define SCAN_BUFFER_BYTES_MIN (128u << 10) /* larger than any frame except entries */

struct segment_scan {
	const struct disk *disk;
	struct disk_file *file;
	uint64_t bytes; /* of the segment */
	uint32_t seed;
	uint32_t offset; /* of the next frame */
	uint32_t chain;	 /* checksum of the last one */
	uint32_t synced; /* the `synced` field of the last one (or of the header) */

	uint8_t *buf;	/* the caller's */
	size_t buf_cap; /* at least SCAN_BUFFER_BYTES_MIN */
	uint64_t buf_at;
	size_t buf_n;
	/* If the file is read past the cache: the caller's aligned memory, of buf_cap bytes and two
	 * pages. Otherwise NULL. */
	uint8_t *aligned;
	uint64_t read_bytes;
};

enum scan_result {
	SCAN_FRAME,
	SCAN_ZERO, /* a zero header: nothing was written here, unless there is data after it */
	SCAN_BAD,  /* an invalid frame */
};

/* Starts after the header page, whose checksum is `crc`. */
void scan_begin(struct segment_scan *s, const struct disk *disk, struct disk_file *file,
		const struct segment_header *h, uint32_t crc);

/* As the disk's pread, for at most buf_cap bytes. */
int scan_read(struct segment_scan *s, uint8_t *to, size_t n, uint64_t offset, size_t *ret_n,
	      struct err *e);

/* Reads the frame at s->offset, and advances only if it returns SCAN_FRAME. *ret_payload is valid
 * until the next call, and empty (p NULL) for an entry. ERR_IO. */
int scan_next(struct segment_scan *s, struct wal_frame *ret_frame, struct slice *ret_payload,
	      enum scan_result *ret_result, struct err *e);

/* What follows the last valid frame. */
struct scan_tail {
	uint64_t dirty_end; /* end of the last non-zero byte; s->offset if all are zero */
	uint32_t proof;	    /* offset of a valid frame which says that the data here was once
			       synced; 0: none */
	uint32_t proof_synced;
};
int scan_tail(struct segment_scan *s, struct scan_tail *ret_tail, struct err *e);

#endif
