/* Reconstructs a cluster's data as of one time, from a repository into a local directory.
 *
 * Each group's log is applied up to its first transaction with a later timestamp. The exception is
 * a transaction whose timestamp is clearly later than the time at which it was shipped: its
 * leader's clock ran ahead, and it counts as made at that shipping time.
 *
 * After a failure the directory is incomplete, and the caller removes it. Threads: one.
 */
#ifndef DROVER_AGENT_REPOSITORY_EXTRACT_H
#define DROVER_AGENT_REPOSITORY_EXTRACT_H

#include "agent/repository/inventory.h"
#include "agent/repository/repository.h"

struct extract_options {
	const char *dir;    /* exists and is empty */
	uint64_t until_us;  /* 0: everything */
	const char *only;   /* one namespace; NULL: all */
	bool allow_missing; /* leaves out missing and damaged chunks */
};

/* Chunks are written to chunks/ under their names in the repository. The result names the rest:
 *
 *   {"cluster_id", "incarnation", "time_us", "doubtful": transactions with a wrong timestamp,
 *    "meta": path, "namespaces": [{"name", "id", "group", "seq", "term", "path"}]}
 *
 * A namespace that was never written has no file at its path. */
int extract_run(struct repository *r, const struct inventory *v, const struct extract_options *o,
		json_t **ret_result, struct err *e);

#endif
