/* Copies chunks from the nodes into a repository, unless they are there already.
 *
 * A chunk that no node can deliver is counted as missing, and does not hold up the rest of the
 * backup. While a member is unreachable, that happens only after half a minute of errors.
 *
 * Threads: one for each struct.
 */
#ifndef DROVER_AGENT_BACKUP_CHUNK_UPLOAD_H
#define DROVER_AGENT_BACKUP_CHUNK_UPLOAD_H

#include "agent/backup/groups.h"
#include "agent/backup/repository/chunk_scan.h"
#include "agent/backup/repository/name_set.h"
#include "agent/backup/repository/prune.h"

struct chunk_upload {
	struct service *service;
	struct chunk_cluster *cluster;
	struct repository *repository;
	uint64_t epoch;
	struct prune *prune;	  /* the pruning that runs concurrently, or NULL */
	struct name_set *listed;  /* the stored chunks; NULL: each is looked up */
	bool rereads;		  /* verify stored chunks, and replace damaged ones */
	uint64_t chunks, missing; /* added up over the batches that succeeded */
	/* First and last time of the current wait for an unreachable member. */
	uint64_t first_wait_ms, last_wait_ms;
};

/* A take() for chunk_scan.h. After an error, pass the same chunks again. */
int chunk_upload_batch(void *contents, const struct chunk_ref *batch, size_t n, struct err *e);

#endif
