/* Appends to a segment's file, with direct I/O (past the page cache) where that is faster.
 *
 * For an append of a few hundred bytes, changing a cached page and writing it back at the next sync
 * takes half of the total CPU time. So a small append writes the pages that it touches directly: it
 * rewrites the earlier bytes of its first page, as the kernel would, and pads its last page with
 * zeros, which the segment has there anyway. Large appends go through the cache, from which
 * replicas and a restart read them soon.
 *
 * Either way the bytes are durable only after the file's next sync.
 *
 * Threads: one at a time. Others may read the file meanwhile.
 */
#ifndef DROVER_AGENT_WAL_APPEND_H
#define DROVER_AGENT_WAL_APPEND_H

#include "common/disk.h"

#define APPEND_SMALL_BYTES (60u << 10)

struct wal_appender {
	const struct disk *disk;
	struct disk_file *file;
	uint8_t *memory;    /* NULL: all goes through the cache */
	uint64_t known_end; /* `memory` holds the partial page that ends at this file offset */
	bool past;	    /* the file's writes go past the cache now */
	unsigned cached_n;  /* number of further appends that go through the cache */
};

/* false: no memory. */
bool append_init(struct wal_appender *a, const struct disk *disk);
void append_done(struct wal_appender *a);

/* Directs further appends to this newly opened file, which nobody else writes to. Its size is a
 * multiple of DISK_PAST_CACHE_BYTES, and it has only zeros after what will be appended. */
void append_to(struct wal_appender *a, struct disk_file *file);
/* Errors: those of the disk's pwritev and pread. */
int append_write(struct wal_appender *a, const struct iovec *iov, int iov_n, uint64_t offset,
		 struct err *e);

#endif
