/* Checks that this node can write to the repository. Any voter may become the one that ships, so a
 * new or replaced host without access must show before it is elected.
 *
 * Threads: access_check_step on one. It starts "backup-check", which may block on the target.
 */
#ifndef DROVER_AGENT_BACKUP_ACCESS_CHECK_H
#define DROVER_AGENT_BACKUP_ACCESS_CHECK_H

#include "agent/backup/shipper.h"

/* All zero at first. It must exist until the process ends. */
struct access_check {
	atomic_bool running; /* the rest belongs to the thread meanwhile */
	struct service *service;
	json_t *target;
	uint64_t due_ms, write_due_ms;
	struct err error;
};

/* Uses every permission that shipping needs. */
int access_check_probe(struct service *svc, struct repository *r, struct err *e);
/* Call it regularly; it never blocks. Checks a new target at once, then reads every ten minutes
 * and writes every hour. Keeps this node's problem up to date. NULL: nothing is to be checked now.
 */
void access_check_step(struct access_check *c, struct service *svc, const json_t *target);

#endif
