/* A base copy in a repository: for each group, a snapshot (agent/store/snapshot/snapshot.h).
 *
 *   base/EPOCH-ID/GROUP-manifest
 *   base/EPOCH-ID/GROUP-NAMESPACE-PART    2 MiB of a database file
 *   base/EPOCH-ID/compared                {"voters":[name]}: those with equal digests; optional
 *
 * Memory does not depend on the size of the files. Threads: any.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_STORED_BASE_H
#define DROVER_AGENT_BACKUP_REPOSITORY_STORED_BASE_H

#include "agent/backup/repository/inventory.h"
#include "agent/backup/repository/repository.h"
#include "agent/store/snapshot/manifest.h"

struct stored_base {
	struct repository *repository;
	const struct inventory_base *base;
	const char *dir; /* of the local files */
	/* Uploads: called with the result of each attempt at a part. Returns 1 to repeat the
	 * attempt, else the result that counts. */
	int (*review)(void *ctx, int rc, struct err *e);
	void *ctx;
};

int stored_base_upload(const struct stored_base *s, const struct manifest *m, struct err *e);
int stored_base_put_voters(const struct stored_base *s, json_t *voters, struct err *e);
/* *ret_voters is an array, which is empty if the copy was not compared. */
int stored_base_voters(struct repository *r, const struct inventory_base *base, json_t **ret_voters,
		       struct err *e);
int stored_base_manifest(const struct stored_base *s, uint32_t group, struct manifest *ret_manifest,
			 struct err *e);
/* Reads only the manifests: enough to notice that a copy was deleted. */
int stored_base_probe(struct repository *r, const struct inventory *v,
		      const struct inventory_base *base, struct err *e);
/* Downloads the files that the manifest lists, and compares them with its digests. */
int stored_base_download(const struct stored_base *s, const struct manifest *m, struct err *e);

#endif
