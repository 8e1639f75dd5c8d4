/* Frees the disk space of large files that have no name any more, a little at a time.
 *
 * Closing such a file frees all its blocks at once. That takes long, and on a disk that is told of
 * them (mount option `discard`) it delays the log's syncs by as much.
 *
 * A large file gets a thread, which shortens it as soon as nobody else has it open. If that does
 * not happen within RELEASE_WAIT_MS, or anything fails, the file is simply closed.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_RELEASE_H
#define DROVER_AGENT_STORE_SQLITE_RELEASE_H

#define RELEASE_WAIT_MS 10000

/* The descriptor must be open for writing. */
void release_file(int take_fd);

/* For a file that may be deleted soon, and that SQLite has open: returns a descriptor whose closing
 * ends no lock, or -1. */
int release_hold(const char *path);
/* Calls release_file() if the file has been deleted since. */
void release_held(int take_fd);

#endif
