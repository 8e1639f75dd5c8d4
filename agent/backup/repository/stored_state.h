/* The inventory in a repository. Storing it commits the objects that were written before.
 *
 * Its name is state/GENERATION-TERM-NUMBER: the writer's incarnation and its term as leader of
 * group 0, and a counter. The highest name counts, so a late write of a deposed leader has no
 * effect, and no conditional write or lock is needed. Older states are deleted, so that the loss of
 * the newest is an error and not a silent step back in time.
 *
 * `state-copy` is a slightly older inventory, which keeps that loss from being fatal.
 *
 * Threads: one for each inventory.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_STORED_STATE_H
#define DROVER_AGENT_BACKUP_REPOSITORY_STORED_STATE_H

#include "agent/backup/repository/inventory.h"
#include "agent/backup/repository/repository.h"

struct state_version {
	uint64_t generation, term, number;
};

/* Gives a repository its first state, unless it has a state or other data. */
int stored_state_create(struct repository *r, struct err *e);
/* ERR_NOT_FOUND, ERR_CORRUPT: the state is missing or damaged. */
int stored_state_load(struct repository *r, struct inventory *v, struct state_version *ret_version,
		      struct err *e);
/* Stores the successor of *last, the state that the writer has last loaded or stored. Advances
 * own->number, and after a success *last. ERR_CONFLICT: somebody else has stored a state since, or
 * has put an older copy of the repository back.
 *
 * Delete markers slow a listing down. With `quick`, a versioned bucket is therefore listed only if
 * *last is gone, which misses another writer that has not deleted it. */
int stored_state_save(struct repository *r, struct inventory *v, struct state_version *last,
		      struct state_version *own, bool quick, struct err *e);
/* Returns 0 if that state exists. */
int stored_state_probe(struct repository *r, const struct state_version *version, struct err *e);

int stored_state_load_copy(struct repository *r, struct inventory *v, struct err *e);
int stored_state_save_copy(struct repository *r, struct inventory *v, struct err *e);

#endif
