/* Deletes the objects that a stored inventory no longer needs: expired epochs, abandoned base
 * copies, and chunks to which only expired epochs refer.
 *
 * It deletes nothing for being unknown, so a deposed leader cannot harm what its successor has
 * written. No chunk is deleted unless the references of all retained epochs could be read. It may
 * be interrupted at any point, and the next run does the rest.
 *
 * Threads: prune_run on one, prune_keep on any.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_PRUNE_H
#define DROVER_AGENT_BACKUP_REPOSITORY_PRUNE_H

#include "agent/backup/repository/inventory.h"
#include "agent/backup/repository/repository.h"

struct prune;

/* Copies what it needs of the inventory. No base copy may be in progress. `dir` is for a scratch
 * file. */
int prune_new(struct prune **ret_prune, struct repository *r, const struct inventory *v,
	      const char *dir, struct err *e);
void prune_free(struct prune *p);

/* ERR_CLOSED: *stop became true. */
int prune_run(struct prune *p, const atomic_bool *stop, struct err *e);
/* Protects a chunk that has got a new reference since prune_new. Check afterwards that it exists.
 */
int prune_keep(struct prune *p, const char *name, struct err *e);

#endif
