/* The part of `drover member remove` that deals with files: moves the node's chunks to the other
 * members (console/fs/drain.h), shows the progress, and names the files that would be lost.
 *
 * Threads: one. */
#ifndef DROVER_CONSOLE_ADMIN_MEMBER_MEMBER_REMOVE_H
#define DROVER_CONSOLE_ADMIN_MEMBER_MEMBER_REMOVE_H

#include "console/cli/command.h"

/* Drains the member `m` of `list` (members_list) and has the cluster remove it; with --dry-run only
 * reports what that would do to files. Returns the exit code: EXIT_REFUSED if files or copies would
 * be lost and --force was not given. */
int member_remove(struct cli *cli, const json_t *list, const json_t *m);

#endif
