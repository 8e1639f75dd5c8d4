/* The last steps of writing a file that must survive a power failure.
 *
 * A write usually only reaches the page cache, and a failing or full disk shows itself later: in
 * fflush, fsync or close. A new name is safe only after its directory was synced. These functions
 * check each of those steps. Files in the data directory use common/disk.h instead, which the
 * simulator replaces and which does not tolerate a file system that cannot sync.
 *
 * All return 0, or ERR_IO or ERR_DISK_FULL with the path in the text. Threads: any.
 */
#ifndef DROVER_COMMON_DURABLE_H
#define DROVER_COMMON_DURABLE_H

#include "common/buf.h"
#include "common/err.h"

#include <stdio.h>
#include <sys/types.h>

/* fsync, except that a pipe, a terminal or a file system that cannot sync is no error. Returns 0 or
 * an errno. */
int durable_sync(int fd);

/* Syncs the directory that contains `path`. */
int durable_name(const char *path, struct err *e);
int durable_rename(const char *from, const char *to, struct err *e);
/* Creates an empty file, if there is none. */
int durable_mark(const char *path, struct err *e);

/* Flushes, syncs and closes the file at `path`, and syncs its name. Fails also if an earlier write
 * to the stream has. `rc` is the result so far: if it is an error, the file is only closed, and
 * `rc` is returned. */
int durable_close(FILE *take_file, int rc, const char *path, struct err *e);
/* The same for a file at `temporary`, which then replaces `path`. After a failure `temporary` is
 * gone, and `path` is the complete old or new file. */
int durable_replace(FILE *take_file, int rc, const char *temporary, const char *path,
		    struct err *e);

/* Writes `bytes` to `path`.new, created with `mode` less the umask, and replaces `path` with it.
 * `as_dir`: the file gets its directory's owner (common/owner.h). */
int durable_save(const char *path, struct slice bytes, mode_t mode, bool as_dir, struct err *e);

/* For the end of a program: returns `code`, or 1 with a message if that is 0 and standard output
 * could not be written completely. */
int durable_exit_code(const char *program, int code);

#endif
