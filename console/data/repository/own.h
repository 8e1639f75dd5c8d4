/* Asks the running cluster for the repository of its continuous backup. Only admins may.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_REPOSITORY_OWN_H
#define DROVER_CONSOLE_DATA_REPOSITORY_OWN_H

#include "console/cli/command.h"

/* Returns the target (agent/backup/repository/repository.h) with its secrets; from agents of 0.3.0,
 * only its "url". `patient`: waits some seconds for a leader. ERR_REFUSED: no backup is enabled. */
int own_repository_target(struct cli *cli, bool patient, json_t **ret_target, struct err *e);
/* Waits until the repository covers a time; 0: the present. ERR_TIMEOUT: shipping fails, or takes
 * more than five minutes. */
int own_repository_ship(struct cli *cli, uint64_t time_us, struct err *e);

#endif
