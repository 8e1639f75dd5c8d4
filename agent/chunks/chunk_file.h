/* One chunk as a file: a head of CHUNK_HEAD_BYTES, then the bytes (dir.h).
 *
 * The head, little-endian: "DROVCHK1", u64 volume, session, number, u32 length, one u32 CRC32C for
 * each block, and a u32 CRC32C of all that. The rest of its bytes is 0.
 *
 * A file that cannot be opened or read is damaged (ERR_CORRUPT, with the errno), unless the cause
 * is a passing shortage in this process or machine, which says nothing about the file.
 *
 * Threads: no state.
 */
#ifndef DROVER_AGENT_CHUNKS_CHUNK_FILE_H
#define DROVER_AGENT_CHUNKS_CHUNK_FILE_H

#include "common/proto/chunk.h"
#include "common/disk.h"

#define CHUNK_HEAD_BYTES 4096u

struct chunk_head {
	struct chunk_id id;
	uint32_t length;
	uint32_t sums[CHUNK_BLOCKS_MAX];
};

/* The chunk's sum, as the metadata have it. */
uint32_t chunk_head_sum(const struct chunk_head *head);

/* Copies the error of a failed open, read or listing to *e and returns its code, which becomes
 * ERR_CORRUPT if the error means damage. */
int chunk_read_failed(const struct err *why, struct err *e);

/* Creates the file and syncs it. After a failure it may exist. */
int chunk_file_write(const struct disk *disk, const char *path, const struct chunk_head *head,
		     const void *bytes, struct err *e);

/* ERR_NOT_FOUND; ERR_CORRUPT: the head is damaged or unreadable, or the file has another size. */
int chunk_file_open(const struct disk *disk, const char *path, struct disk_file **ret_file,
		    struct chunk_head *ret_head, struct err *e);
/* The file's size; 0: there is none. */
uint64_t chunk_file_bytes(const struct disk *disk, const char *path);
/* Reads n bytes of the chunk from `offset` on. */
int chunk_file_read(const struct disk *disk, struct disk_file *file, uint32_t offset, uint32_t n,
		    void *to, struct err *e);
/* Reads all bytes and compares them with the head. */
int chunk_file_check(const struct disk *disk, struct disk_file *file, const struct chunk_head *head,
		     struct err *e);

#endif
