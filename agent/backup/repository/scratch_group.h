/* One group's store in a scratch directory: a base copy, to which entries are applied exactly as a
 * follower applies them.
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_SCRATCH_GROUP_H
#define DROVER_AGENT_BACKUP_REPOSITORY_SCRATCH_GROUP_H

#include "agent/backup/repository/stored_base.h"
#include "agent/backup/repository/stored_log.h"
#include "agent/store/store.h"

#include <limits.h>

struct scratch_group {
	/* Set by the caller, with the rest zero. */
	struct repository *repository;
	const struct inventory_base *base;
	uint32_t group;
	bool (*wanted)(void *ctx, uint64_t ns); /* NULL: all namespaces */
	void *ctx;

	char dir[PATH_MAX];
	struct manifest manifest; /* of the wanted files */
	uint64_t index, term;	  /* of the last entry applied */
	struct store *store;
	uint64_t unsaved_bytes;
};

/* Downloads the base copy into a new directory in `parent`. */
int scratch_group_open(struct scratch_group *g, const char *parent, struct err *e);
/* The entries that follow the base copy in its range. */
struct log_span scratch_group_span(const struct scratch_group *g, const struct inventory_range *r);
int scratch_group_apply(struct scratch_group *g, const struct log_entry *entry, struct err *e);
/* Moves all applied changes into the database files, except a request whose last part is missing.
 */
int scratch_group_save(struct scratch_group *g, struct err *e);
/* Also after a failure. The files stay. */
void scratch_group_close(struct scratch_group *g);

#endif
