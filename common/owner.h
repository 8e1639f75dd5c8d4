/* Gives a file that root creates in another user's directory to that directory's owner, such as a
 * new key for a node whose agent runs as another user.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_OWNER_H
#define DROVER_COMMON_OWNER_H

/* fd: the file, which was just created at `path` or beside it. Does nothing unless the process runs
 * as root. Errors are ignored: they show when the directory's owner cannot read the file. */
void owner_as_dir(int fd, const char *path);

#endif
