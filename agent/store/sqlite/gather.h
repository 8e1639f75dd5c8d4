/* A VFS that combines SQLite's small writes to a WAL into a few large ones.
 *
 * SQLite writes each page of a commit with two calls, and these calls are most of the cost of a
 * small commit. This VFS collects them and writes them when the commit's last page arrives. SQLite
 * announces a commit to readers only after that, so they never miss data that is not in the file
 * yet. Any other operation on the file first writes the collected data. A failed write is reported
 * by a later call, at the latest by the one for the commit's last page.
 *
 * A write is filled with zeros to the end of its last block. Otherwise the kernel would first read
 * that block when a WAL is reused, and the commit would wait for the disk. Only appended frames are
 * collected, so nothing valid follows them.
 *
 * Files: https://www.sqlite.org/fileformat2.html#walformat
 *
 * Threads: any; a file belongs to its connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_GATHER_H
#define DROVER_AGENT_STORE_SQLITE_GATHER_H

/* Returns the name of a VFS that does this on top of the VFS `name` (NULL: the default). Returns
 * `name` itself if there is no such VFS, or if too many have been wrapped. */
const char *gather_vfs(const char *name);

#endif
