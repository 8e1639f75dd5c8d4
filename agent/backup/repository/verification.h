/* Proves that a repository can be restored, without a cluster.
 *
 * For each base copy, one group at a time: downloads the files and checks their digests and their
 * structure, applies the log up to the next base copy, and reads every chunk that either names. At
 * the last barrier on the way, the restored data must have the digests that the shipping node
 * computed from its own.
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_VERIFICATION_H
#define DROVER_AGENT_BACKUP_REPOSITORY_VERIFICATION_H

#include "agent/backup/repository/inventory.h"
#include "agent/backup/repository/repository.h"

/* `dir` is an empty scratch directory. `latest`: only the newest base copy and its log. The result
 * is {"from_us", "until_us", "bases", "bytes", "entries", "chunks", "digests", "base_copies":
 * [{"time", "time_us", "compared_with"}]}. ERR_NOT_FOUND and ERR_CORRUPT mean that the repository
 * is at fault. */
int verification_run(struct repository *r, const struct inventory *v, const char *dir, bool latest,
		     json_t **ret_result, struct err *e);

#endif
