/* Ships to one target during one term as leader of group 0.
 *
 * It keeps nothing on the node: it continues from the repository's inventory. A round, twice in
 * each max_lag_ms and whenever the log piles up, does this:
 *
 *   1. notes the time, and has every group's commit index confirmed; then does both again;
 *   2. stores the entries up to the second indexes, each after the chunks that it names;
 *   3. stores the inventory, which makes the first time restorable.
 *
 * The groups are confirmed one after another, so the first set of indexes may include a write but
 * miss an earlier write in another group. The second set includes all such earlier writes
 * (agent/backup/repository/extract.h).
 *
 * If only the time has changed, step 3 merely checks that the stored inventory is still there. The
 * lag then counts from this round, while the restorable time stays. It is stored all the same every
 * ten minutes, on request and after a failure, which also shows that the target is writable.
 *
 * A failed round is repeated from where it stopped. If the next entry is in no member's log, the
 * range ends, and a base copy begins a new one. Base copies and pruning run beside the rounds, one
 * at a time. A range opens only when all groups are copied, so the log must hold what is written
 * meanwhile (agent/node/compact.h).
 *
 * Threads: "backup-ship" does the rounds and owns the inventory; "backup-base" copies or prunes;
 * "backup-verify" waits for a verification. All have low priority, and may block on the target for
 * any time.
 */
#ifndef DROVER_AGENT_BACKUP_SHIPPER_H
#define DROVER_AGENT_BACKUP_SHIPPER_H

#include "agent/backup/groups.h"
#include "agent/backup/report.h"
#include "agent/backup/repository/repository.h"

/* What a node's successive shippers share with the rest of the backup. */
struct shipping {
	struct service *service;
	struct chunk_cluster *cluster;
	char dir[CONF_PATH_MAX + 16]; /* for scratch files */
	struct backup_report report;
	/* Requests of `drover backup now`, as wall clock times. */
	atomic_uint_fast64_t round_wanted_us, base_wanted_us;
	atomic_bool copies; /* a base copy is being made */
};

struct shipper;

int shipper_start(struct shipper **ret_shipper, struct shipping *shared, const json_t *target,
		  uint64_t term, struct err *e);
/* Asks it to end, without waiting. Returns true once it has ended, and then frees it. */
bool shipper_stop(struct shipper *s);

/* Opens a repository as this cluster's. */
int shipper_open_repository(struct repository **ret_repository, struct service *svc,
			    struct repository_options o, struct err *e);
/* The verify_every_ms with which the repository was last written. */
int shipper_read_schedule(struct repository *r, uint64_t *ret_every_ms, struct err *e);

#endif
