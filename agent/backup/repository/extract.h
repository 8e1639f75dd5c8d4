/* Reconstructs a cluster's data as of one time, from a repository into a local directory.
 *
 * Each group's log is applied up to its first transaction with a later timestamp. Timestamps never
 * go back, so they stay wrong for long after a clock that ran ahead is corrected. A transaction is
 * therefore also included if it was shipped by that time and its timestamp is clearly later.
 *
 * The latest time is the range's cut_us, so that all groups end at one time. The confirmed entries
 * are then included whatever their timestamps.
 *
 * A position refers to the log of the wanted namespaces, which must all be in one group. Group 0 is
 * restored to the time of that position.
 *
 * If a group's base copy is damaged, an earlier one of the range is used, with a longer log.
 *
 * After a failure the directory is incomplete, and the caller removes it. Threads: one.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_EXTRACT_H
#define DROVER_AGENT_BACKUP_REPOSITORY_EXTRACT_H

#include "agent/backup/repository/inventory.h"
#include "agent/backup/repository/repository.h"
#include "common/proto/tx_position.h"

struct extract_options {
	const char *dir;    /* exists and is empty */
	uint64_t until_us;  /* 0: everything */
	bool by_timestamp;  /* trusts every timestamp */
	const char *only;   /* one namespace; NULL: all */
	bool allow_missing; /* leaves out missing and damaged chunks */

	struct tx_position position; /* instead of until_us; seq 0: none */
	bool before;	       /* stop before the position, or before the timestamp until_us + 1 */
	uint64_t incarnation;  /* of the position; 0: the latest */
	uint64_t namespace_id; /* not 0: `only` has this id and still exists; no user shards */
};

/* Chunks are written to chunks/ under their names in the repository. The result names the rest:
 *
 *   {"cluster_id", "incarnation", "time_us", "doubtful": whether a clock was wrong,
 *    "damage": why an earlier base copy was used, or "",
 *    "losses": common/proto/loss.h, for the transactions exactly at `position` or `until_us`,
 *    "meta": path, "namespaces": [{"name", "id", "group", "seq", "term", "path"}]}
 *
 * A namespace that was never written has no file at its path. */
int extract_run(struct repository *r, const struct inventory *v, const struct extract_options *o,
		json_t **ret_result, struct err *e);

#endif
