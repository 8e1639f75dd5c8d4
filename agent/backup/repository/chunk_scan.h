/* Finds the chunks that a file system's metadata name (agent/store/fs/fsdb.h), in a database file
 * or in log entries, and passes them on in batches.
 *
 * Threads: one for each scan.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_CHUNK_SCAN_H
#define DROVER_AGENT_BACKUP_REPOSITORY_CHUNK_SCAN_H

#include "agent/backup/repository/inventory.h"
#include "common/proto/chunk.h"

#define CHUNK_SCAN_BATCH 512
#define CHUNK_SCAN_NODES 4

struct chunk_ref {
	struct chunk_id id;
	uint32_t length, sum;
	uint32_t nodes[CHUNK_SCAN_NODES]; /* that had a good copy at the time; 0: no more */
	bool unused; /* no file has it, but its session may still put it into one */
};

struct chunk_scan {
	/* Receives the volumes that the scan finds. May be NULL when only files are scanned. */
	struct inventory_volumes *volumes;
	int (*take)(void *ctx, const struct chunk_ref *batch, size_t n, struct err *e);
	void *ctx;
	size_t n;
	struct chunk_ref batch[CHUNK_SCAN_BATCH];
};

/* Scans a namespace's file, which must be complete without a WAL and is not changed. Without
 * take(), it only finds the volume. */
int chunk_scan_file(struct chunk_scan *s, const char *dir, uint64_t ns, struct err *e);
int chunk_scan_entry(struct chunk_scan *s, struct slice payload, struct err *e);
/* Passes on the last batch. */
int chunk_scan_flush(struct chunk_scan *s, struct err *e);

/* Whether the entry only records that a file system's sessions are still alive. */
bool chunk_scan_is_heartbeat(const struct inventory_volumes *volumes, struct slice payload);

#endif
