/* Has a local droverd read a backup repository (agent/backup/repository/offline.h).
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_REPOSITORY_REQUEST_H
#define DROVER_CONSOLE_DATA_REPOSITORY_REQUEST_H

#include "console/cli/command.h"

/* Adds the target (access.h) to the request, and waits for the result. url NULL: the cluster's own.
 */
int repository_request(struct cli *cli, const char *url, json_t *take_request, json_t **ret_result,
		       struct err *e);

#endif
