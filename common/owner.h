/* Files that root writes into somebody else's directory, such as a new key into that of a node
 * whose agent runs as another user, belong to whom the directory belongs.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_OWNER_H
#define DROVER_COMMON_OWNER_H

/* fd: the file, which was just made at `path` or beside it. Does nothing unless root calls. A
 * failure is left to whoever cannot read the file then. */
void owner_as_dir(int fd, const char *path);

#endif
