/* What other commands need from those that control the continuous backup. Threads: the command's.
 */
#ifndef DROVER_CONSOLE_DATA_REPOSITORY_CONTROL_COMMAND_H
#define DROVER_CONSOLE_DATA_REPOSITORY_CONTROL_COMMAND_H

#include "console/cli/command.h"

/* Call it after restoring a whole repository. If continuous backup is not enabled, this says so on
 * stderr, and makes the cluster report it from now on. */
void backup_control_restored(struct cli *cli);

#endif
