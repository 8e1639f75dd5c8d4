/* Runs `drover backup verify --latest` on a node, in a child process (`droverd replay`), so that
 * neither damaged data nor a lack of memory can crash the agent. The child has low priority, ends
 * with the agent, and records its outcome in the repository (agent/backup/repository/offline.h).
 *
 * Threads: verifier_run on one of its own, whose priority it lowers.
 */
#ifndef DROVER_AGENT_BACKUP_VERIFIER_H
#define DROVER_AGENT_BACKUP_VERIFIER_H

#include "common/err.h"
#include "common/json.h"

struct verifier {
	const json_t *target;
	const char *dir;       /* the scratch directory is made in it */
	uint64_t needed_bytes; /* an estimate for the scratch files */
	uint64_t spare_bytes;  /* must stay free on that disk */
	atomic_bool stop;
};

/* Returns 0 if the backup is intact and that was recorded. ERR_DISK_FULL: space is short, before or
 * during the run. ERR_CLOSED: it was stopped. */
int verifier_run(const struct verifier *v, struct err *e);
/* Removes the scratch directory, also that of an earlier process. */
void verifier_clean(const char *dir);

#endif
