/* `drover check --history FILE`: judges a recorded history from any source
 * (console/testing/history). */
#ifndef DROVER_CONSOLE_TESTING_CHECK_JUDGE_HISTORY_H
#define DROVER_CONSOLE_TESTING_CHECK_JUDGE_HISTORY_H

#include "console/cli/command.h"

/* Reads, judges and prints. "-": stdin. Returns the exit code: 0 it is consistent, 7 violated, 1 a
 * limit prevented a verdict or the file could not be read, 2 it is not a history. */
int judge_history(struct cli *cli, const char *path);

#endif
