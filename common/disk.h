/* The log's I/O interface: all file I/O of the log goes through a `struct disk`.
 *
 * disk_real() is the operating system. Tests and simulators use disks of their own that are full,
 * slow or failing, tear writes, or lose synced data. The interface has only what the log needs, and
 * guarantees exactly this:
 *
 *   - Data written by pwritev is returned by every later pread, and is durable once a later `sync`
 *     of the same file has returned 0. Until then a power failure may undo any part of it.
 *   - sync covers a file's bytes and its size, not its name. After open with DISK_CREATE, rename,
 *     unlink, make_dir and remove_dir, the change is durable after sync_dir of the directory that
 *     contains the name (of both directories, for a rename between two).
 *   - After an error from pwritev, truncate or sync it is unknown which bytes are written. The call
 *     must not be retried on the same file: the system may have dropped the data and report success
 *     the next time.
 *
 * All functions return 0 or ERR_* with errno in *e and the path in the text: ERR_NOT_FOUND and
 * ERR_EXISTS for a name, ERR_DISK_FULL for no space (or a file size limit), ERR_NOMEM, else ERR_IO.
 * Outputs are untouched on failure. Interrupted and short system calls are continued internally.
 *
 * Threads: any, also for one file at once.
 */
#ifndef DROVER_COMMON_DISK_H
#define DROVER_COMMON_DISK_H

#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "common/buf.h"
#include "common/err.h"

#define DISK_IOV_MAX 64
#define DISK_PAST_CACHE_BYTES 4096u

enum disk_mode {
	DISK_READ,   /* exists, only read */
	DISK_WRITE,  /* exists, read and written */
	DISK_CREATE, /* must not exist; read and written */
};

/* An open file; each disk defines its own struct. */
struct disk_file;

struct disk {
	void *ctx;

	int (*open)(void *ctx, const char *path, enum disk_mode mode, struct disk_file **ret_file,
		    struct err *e);
	void (*close)(struct disk_file *f); /* NULL is fine */

	/* Reads up to n bytes; *ret_n < n only where the file ends. */
	int (*pread)(struct disk_file *f, void *to, size_t n, uint64_t offset, size_t *ret_n,
		     struct err *e);
	/* Writes all iov_n <= DISK_IOV_MAX pieces, one after the other, or fails. */
	int (*pwritev)(struct disk_file *f, const struct iovec *iov, int iov_n, uint64_t offset,
		       struct err *e);
	/* Whether writes go past the system's cache from now on: for large files, since that takes
	 * a fraction of the processor time, and leaves the cache to others. Their memory, lengths
	 * and offsets must then be multiples of DISK_PAST_CACHE_BYTES. false: they do not. NULL:
	 * never. */
	bool (*past_cache)(struct disk_file *f, bool past);
	int (*sync)(struct disk_file *f, struct err *e);
	int (*size)(struct disk_file *f, uint64_t *ret_bytes, struct err *e);
	int (*truncate)(struct disk_file *f, uint64_t bytes, struct err *e);
	/* A hint that n bytes from offset on will soon be read in order. */
	void (*will_read)(struct disk_file *f, uint64_t offset, uint64_t n);
	/* Starts writing n bytes from offset on to the disk and waits until this has begun, so that
	 * unwritten data does not pile up and delay another thread's sync. Guarantees nothing.
	 * If the write fails, every later sync of the file fails. */
	void (*write_out)(struct disk_file *f, uint64_t offset, uint64_t n);

	int (*sync_dir)(void *ctx, const char *dir, struct err *e);
	/* Also for directories with their content; ERR_EXISTS if `to` is a directory that is not
	 * empty. */
	int (*rename)(void *ctx, const char *from, const char *to, struct err *e);
	int (*unlink)(void *ctx, const char *path, struct err *e);
	/* Calls found() for each name in the directory except "." and "..", in any order. found()
	 * must not change the directory. If it does not return 0, the listing ends with that value.
	 */
	int (*list)(void *ctx, const char *dir,
		    int (*found)(void *found_ctx, const char *name, struct err *e), void *found_ctx,
		    struct err *e);
	/* ERR_EXISTS: a file or directory has this name. ERR_NOT_FOUND: its parent does not exist.
	 */
	int (*make_dir)(void *ctx, const char *dir, struct err *e);
	/* ERR_EXISTS: the directory is not empty. */
	int (*remove_dir)(void *ctx, const char *dir, struct err *e);
	/* Free space for files below the directory. May be NULL if the disk cannot tell. */
	int (*space)(void *ctx, const char *dir, uint64_t *ret_bytes, struct err *e);
};

const struct disk *disk_real(void);

/* Removes a directory with the files in it; a directory inside is an error. Does nothing if it does
 * not exist. The parent is not synced. */
int disk_remove_dir(const struct disk *d, const char *dir, struct err *e);

/* UINT64_MAX if the disk cannot tell. */
uint64_t disk_space(const struct disk *d, const char *dir);

/* Writes one piece instead of several. */
int disk_pwrite(const struct disk *d, struct disk_file *f, const void *p, size_t n, uint64_t offset,
		struct err *e);

/* Makes the content of an existing file durable. */
int disk_sync_file(const struct disk *d, const char *path, struct err *e);

/* Replaces the file `name` in `dir` atomically, by way of `name` + `suffix`. With `durable` a power
 * failure leaves the complete old or new file; without it, possibly an unreadable one. */
int disk_replace(const struct disk *d, const char *dir, const char *name, const char *suffix,
		 struct slice bytes, bool durable, struct err *e);

#endif
