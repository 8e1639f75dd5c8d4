/* Reconciles the chunks on this node's disk with the file systems' metadata.
 *
 * tidy_volume goes through the disk: a chunk that no file needs any more is moved to the trash, and
 * one that the metadata do not list on this node is verified and reported. A chunk is removed only
 * if every namespace of its volume has returned FS_CHUNK_DEAD, each in one linearizable read. After
 * an error, or a short or unknown response, it is kept.
 *
 * tidy_owner goes through the metadata: a copy that is missing here is reported, so that it is made
 * again; a surplus copy is dropped after the others have been verified (decide.h). It is first
 * removed from the metadata, which fails if it is needed after all. So two nodes never drop copies
 * that rely on each other.
 *
 * A file or directory that cannot be read or removed does not stop the work on the others.
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_CHUNKS_TIDY_H
#define DROVER_AGENT_CHUNKS_TIDY_H

#include "agent/chunks/dir.h"
#include "agent/chunks/owners.h"

struct tidy {
	struct chunk_dir *directory;
	struct chunk_asker *asker;
	uint32_t node; /* this node's id */
	struct chunk_owners owners;
	/* What was done, for the log and the status. */
	uint64_t removed, absent, extra;
	uint64_t bad; /* copies of this node that the metadata call damaged */
};

int tidy_volume(struct tidy *t, uint64_t volume, struct err *e);
int tidy_owner(struct tidy *t, const struct chunk_owner *owner, struct err *e);
/* Moves all chunks of a volume to the trash: no namespace has it. */
int tidy_forgotten(struct tidy *t, uint64_t volume, struct err *e);

/* Reads and verifies a copy, and records its state in the metadata. */
int tidy_check(struct tidy *t, const struct chunk_id *id, uint32_t *ret_length, struct err *e);
/* Reads a part of all volumes, at most so many bytes a second, and calls found() for each copy
 * that failed its check. ERR_CORRUPT: all was read except unreadable directories. Any thread. */
int tidy_scrub(struct chunk_dir *f, unsigned part, uint64_t bytes_per_s,
	       void (*found)(void *ctx, const struct chunk_id *id), void *ctx, struct err *e);

/* Combines the fs_chunk_state that each of n namespaces has returned for a chunk: DEAD if all agree
 * on that, else STRAY if any says so, else KEEP. */
enum fs_chunk_state tidy_verdict(const uint8_t *answers, size_t n);

#endif
