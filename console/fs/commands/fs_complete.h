/* Completes names of file systems and paths in them, for the shell. Threads: one. */
#ifndef DROVER_CONSOLE_FS_COMMANDS_FS_COMPLETE_H
#define DROVER_CONSOLE_FS_COMMANDS_FS_COMPLETE_H

#include "console/cli/command.h"

/* Prints what can stand in place of the last word, one a line, quoted for a shell. `words` are
 * those after "drover", as a shell splits them: perhaps "docs", ":", "/a". Prints nothing if the
 * cluster does not answer at once. */
void fs_complete(struct cli *cli, int n, char **words);

#endif
