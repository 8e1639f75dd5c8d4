/* What other commands need from those that control the continuous backup. Threads: the command's.
 */
#ifndef DROVER_CONSOLE_DATA_REPOSITORY_CONTROL_COMMAND_H
#define DROVER_CONSOLE_DATA_REPOSITORY_CONTROL_COMMAND_H

#include "console/cli/command.h"

/* After a whole repository was restored: if the cluster has no backup, has it report that from now
 * on, and says so on stderr. */
void backup_control_restored(struct cli *cli);

#endif
