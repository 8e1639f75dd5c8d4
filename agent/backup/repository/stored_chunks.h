/* File contents in a repository.
 *
 *   chunks/VOLUME/SESSION-NUMBER-SUM   a chunk's bytes, stored once for all epochs
 *   refs/EPOCH/RANDOM                  names of chunks that the epoch needs, each ended by a NUL
 *
 * References are stored before their chunks, so every chunk is eventually found by prune.h. A
 * restore does not read them.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_STORED_CHUNKS_H
#define DROVER_AGENT_BACKUP_REPOSITORY_STORED_CHUNKS_H

#include "agent/backup/repository/chunk_scan.h"
#include "agent/backup/repository/repository.h"

/* The name takes up to OBJECTS_NAME_MAX bytes. */
void stored_chunks_name(const struct chunk_ref *c, char *ret_name);
/* Reads and checks a chunk; errors as repository_get. */
int stored_chunks_get(struct repository *r, const struct chunk_ref *c, struct buf *data,
		      struct err *e);

int stored_chunks_put_refs(struct repository *r, uint64_t epoch, const struct chunk_ref *batch,
			   size_t n, struct err *e);
/* Calls found() with each name in an object of refs/. */
int stored_chunks_read_refs(struct repository *r, const char *name, objects_found *found, void *ctx,
			    struct err *e);

#endif
