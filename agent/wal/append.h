/* Appends to a segment's file, past the system's cache where that is quicker.
 *
 * For a few hundred bytes, to change a page of the cache and to write it back at the next sync
 * takes half of the processor time of the whole. So a small append writes the pages that it touches
 * straight to the disk: the bytes before it in its first page again, as the system would, and zeros
 * behind it, which is what the segment has there. Large ones go through the cache, from which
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
	uint64_t known_end; /* `memory` has the bytes from this offset's page up to it */
	bool past;	    /* the file's writes go past the cache now */
	unsigned cached_n;  /* so many more appends go through the cache */
};

/* false: no memory. */
bool append_init(struct wal_appender *a, const struct disk *disk);
void append_done(struct wal_appender *a);

/* From now on to this file, newly opened, which nobody else writes to. Its size is a multiple of
 * DISK_PAST_CACHE_BYTES, and it has only zeros behind what will be appended. */
void append_to(struct wal_appender *a, struct disk_file *file);
/* Errors: those of the disk's pwritev and pread. */
int append_write(struct wal_appender *a, const struct iovec *iov, int iov_n, uint64_t offset,
		 struct err *e);

#endif
