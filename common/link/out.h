/* A link's output buffer. Small frames are copied into one run of bytes; large payloads are kept by
 * reference and written at their position in it.
 *
 * A link has two: one is filled while the other is written. Appending never moves an `out` that is
 * being written. The memory is kept for the next round; out_shrink releases the excess after a
 * burst.
 *
 * Threads: the owner's lock.
 */
#ifndef DROVER_COMMON_LINK_OUT_H
#define DROVER_COMMON_LINK_OUT_H

#include "common/buf.h"

#include <sys/uio.h>

#define OUT_IOV_MAX 8 /* the maximum for one write in NNG 1.5.2 */

struct out_piece {
	size_t at; /* it is written before this byte of `bytes` */
	struct blob *blob;
	size_t from, n; /* the range of the blob to write */
};

struct out {
	struct buf bytes;
	struct out_piece *pieces;
	size_t pieces_n, pieces_cap;
	size_t size;		  /* bytes and pieces together */
	size_t sent;		  /* of size */
	size_t bytes_at;	  /* the next of bytes to write */
	size_t piece_i, piece_at; /* the next piece to write, and the position in it */
};

void out_init(struct out *o, size_t bytes_max);
void out_done(struct out *o);

/* A frame is appended in parts. If one of them fails (false: no memory), out_cancel removes
 * everything after the mark. */
struct out_mark {
	size_t bytes, pieces, size;
};
struct out_mark out_mark(const struct out *o);
bool out_append(struct out *o, const void *p, size_t n);
/* Bytes that lie in the blob; takes its own reference to it. */
bool out_append_blob(struct out *o, struct blob *b, struct slice bytes);
void out_cancel(struct out *o, struct out_mark mark);

static inline size_t out_left(const struct out *o)
{
	return o->size - o->sent;
}

/* Fills in the next write; returns the number of iovs, 0 if everything is sent. */
unsigned out_iov(const struct out *o, struct iovec *ret_iov);
void out_advance(struct out *o, size_t n);
void out_clear(struct out *o); /* clears everything, keeps the memory */
void out_shrink(struct out *o, size_t keep_bytes);

#endif
