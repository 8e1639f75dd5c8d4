/* Chunks: the contents of files, as immutable pieces of up to 4 MiB on the agents' disks.
 *
 * A chunk's id is (volume, session, number). The volume is a file system's random number, so that
 * ids stay unique when its namespace is restored under another name. The session
 * (common/proto/fs.h) counts its chunks itself, so an id needs no request, and is never used for
 * other bytes. A copy is therefore right or damaged, never old.
 *
 * Each block of CHUNK_BLOCK_BYTES has a CRC32C, kept beside the bytes and sent with them, so that
 * whoever receives a part of a chunk can check it. The checksum of these checksums, chunk_sum(), is
 * in the metadata: it shows whether a whole copy is the one that was meant.
 *
 * RPC_CHUNK's body is a chunk_request, its data at the end. A node answers CHUNK_PUT after the
 * bytes and the file's name are on its disk. Errors: ERR_NOT_FOUND, ERR_CORRUPT (this copy is
 * damaged or unreadable, or what was sent is damaged), ERR_DISK_FULL (only the reserve is left;
 * another node may have room), ERR_AUTH.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_CHUNK_H
#define DROVER_COMMON_PROTO_CHUNK_H

#include "common/proto/wire.h"

#define CHUNK_BYTES_MAX (4u << 20)
#define CHUNK_BLOCK_BYTES 65536u
#define CHUNK_BLOCKS_MAX (CHUNK_BYTES_MAX / CHUNK_BLOCK_BYTES)

struct chunk_id {
	uint64_t volume, session, number;
};

static inline uint32_t chunk_blocks(uint32_t length_bytes)
{
	return (length_bytes + CHUNK_BLOCK_BYTES - 1) / CHUNK_BLOCK_BYTES;
}

/* What a copy takes on disk: whole pages, and one for the file's header. */
#define CHUNK_PAGE_BYTES 4096u
static inline uint64_t chunk_disk_bytes(uint64_t length_bytes)
{
	return ((length_bytes + CHUNK_PAGE_BYTES - 1) / CHUNK_PAGE_BYTES + 1) * CHUNK_PAGE_BYTES;
}

/* Checksums of `n` bytes that begin at a block. ret_sums has room for chunk_blocks(n). */
void chunk_sums(const void *p, uint32_t n, uint32_t *ret_sums);
/* The checksum of a whole chunk, from those of its blocks. */
uint32_t chunk_sum(const uint32_t *sums, uint32_t blocks);
/* Are these the bytes of a whole chunk with this length and checksum? */
bool chunk_matches(struct slice data, uint32_t length, uint32_t sum);

enum chunk_verb {
	CHUNK_PUT = 1,	  /* length, sum, sums, data -> "": keeps a copy */
	CHUNK_GET = 2,	  /* offset, length -> chunk_part: the blocks that touch these bytes */
	CHUNK_SPACE = 3,  /* -> chunk_space */
	CHUNK_FETCH = 4,  /* length, sum, node -> "": gets a copy from that node and keeps it */
	CHUNK_VERIFY = 5, /* length, sum -> "": reads the copy and checks it; ERR_CORRUPT */
	/* node, length -> "": for `length` ms that node is about to be removed (0: no longer). It
	 * then reports no free space and refuses chunks with ERR_DISK_FULL, and the receiver
	 * rejects an FS_WRITE of a new chunk that no other node has. Agents of 0.2.0 answer
	 * ERR_PROTOCOL. */
	CHUNK_DRAIN = 6,
	/* -> "": metadata were restored, so the node soon compares them with its copies. Agents of
	 * 0.2.0 answer ERR_PROTOCOL. */
	CHUNK_COMPARE = 7,
	/* offset -> "": moves the volume's unneeded chunks to the node's trash now; all of them, if
	 * no namespace has it. With CHUNK_RECLAIM_DELETE they are deleted. The id's session
	 * identifies the request: repeat it while the result is ERR_BUSY. Agents of 0.2.0 answer
	 * ERR_PROTOCOL. */
	CHUNK_RECLAIM = 8,
};
#define CHUNK_RECLAIM_DELETE 1

struct chunk_request {
	enum chunk_verb verb;
	struct chunk_id id;
	uint32_t offset, length;
	uint32_t sum;
	uint32_t node;
	uint32_t blocks;
	uint32_t sums[CHUNK_BLOCKS_MAX]; /* PUT */
	struct slice data;		 /* PUT */
};
/* Everything but the data, which follows: send both as parts of one body. */
void chunk_request_put(struct buf *b, const struct chunk_request *r);
bool chunk_request_decode(struct slice in, struct chunk_request *ret_request);

/* The answer to GET: whole blocks, from `offset` on (a multiple of CHUNK_BLOCK_BYTES). */
struct chunk_part {
	uint32_t chunk_length, offset;
	uint32_t blocks;
	uint32_t sums[CHUNK_BLOCKS_MAX];
	struct slice data;
};
void chunk_part_put(struct buf *b, const struct chunk_part *p); /* without the data */
bool chunk_part_decode(struct slice in, struct chunk_part *ret_part);

struct chunk_space {
	uint64_t disk_bytes, free_bytes; /* free: without the reserve, which is never used */
	uint64_t chunks, chunk_bytes;
	uint64_t trash_bytes; /* of removed chunks, which become free */
	bool has_volume;      /* false for agents of 0.2.0, which send nothing of what follows */
	uint64_t volume_bytes, volume_trash_bytes; /* the files of the request's volume */
	bool over_quota; /* the node accepts no more chunks of that volume */
	bool critical;	 /* too little of the reserve is left for the metadata to grow */
	bool leaving;	 /* the node is being removed; false before 0.4.0 */
};
void chunk_space_put(struct buf *b, const struct chunk_space *s);
bool chunk_space_decode(struct slice in, struct chunk_space *ret_space);

#endif
