/* Copies whole trees of files into and out of a file system, removes them and measures them, for
 * `drover fs put`, `get`, `rm` and `du`.
 *
 * Paths in the file system begin at its root, with or without a slash. Names may contain any bytes
 * but a slash and a NUL.
 *
 * The destination follows cp's rules: if `to` is an existing directory, the sources are copied into
 * it under their base names; otherwise `to` is the only source's new name. A file replaces a file,
 * a directory is merged into a directory, and neither replaces the other. A source that ends with
 * "/." stands for what is in the directory. So repeating a call gives the same tree.
 *
 * A file appears under its name only when it is complete: until then readers find the old one. An
 * interrupted copy leaves no incomplete file on either side. Modes, times, symbolic and hard links,
 * holes and extended attributes are kept; owners, special files and attributes other than user.* if
 * this process is root. fstree_get never writes through a symbolic link below `to`.
 *
 * One bad file does not end the work: `problem` gets its path and a sentence, and the count says
 * how many there were. An error is returned only if nothing more can be done: no quorum, no space,
 * a wrong destination.
 *
 * Memory: some 64 MiB of contents on their way, and the names of one directory for each level.
 *
 * Threads: one call at a time for a struct fstree; its functions are called by the thread that
 * called.
 */
#ifndef DROVER_CONSOLE_FS_FSTREE_H
#define DROVER_CONSOLE_FS_FSTREE_H

#include "console/fs/content.h"

#define FSTREE_PROGRESS_MS 100

enum fstree_flag {
	FSTREE_RECURSIVE = 1, /* otherwise a directory is a problem */
	FSTREE_FORCE = 2,     /* fstree_remove: what does not exist is no problem */
	FSTREE_COUNT = 4,     /* fstree_put, fstree_get: count everything first, for `all_files` */
};

struct fstree_count {
	uint64_t files, bytes; /* done; every kind of entry but directories is a file */
	uint64_t dirs;	       /* done */
	uint64_t moved_bytes;  /* copied as chunks, those of unfinished files too: shows progress */
	uint64_t all_files, all_bytes; /* to do and done; 0: not known */
	uint64_t problems;
};

struct fstree {
	struct volume *volume;
	struct fs_content
		*content; /* the same volume's; fstree_remove and fstree_usage need none */
	unsigned flags;
	/* About every FSTREE_PROGRESS_MS. false: stop, with ERR_CLOSED. May be NULL. */
	bool (*progress)(void *ctx, const struct fstree_count *count);
	/* Gets the path of the source, which is local for fstree_put. May be NULL. */
	void (*problem)(void *ctx, const char *path, const char *what);
	void *ctx;
};

/* ret_count is set on failure too. */
int fstree_put(const struct fstree *t, const char *const *from, size_t n, const char *to,
	       struct fstree_count *ret_count, struct err *e);
int fstree_get(const struct fstree *t, const char *const *from, size_t n, const char *to,
	       struct fstree_count *ret_count, struct err *e);
int fstree_remove(const struct fstree *t, const char *const *paths, size_t n,
		  struct fstree_count *ret_count, struct err *e);

struct fstree_usage {
	uint64_t files, dirs;
	uint64_t bytes;	 /* sum of the sizes */
	uint64_t stored; /* without holes, one copy */
	/* All copies of the chunks that the files use, each whole and counted once. */
	uint64_t chunk_bytes;
	uint64_t inline_bytes; /* of `stored`: in the metadata, and so on every node */
};
/* Called for each directory after those in it, with the sum of all below; depth 0: the path that
 * was asked for. A file with several names counts once. */
typedef void fstree_dir(void *ctx, const char *path, unsigned depth,
			const struct fstree_usage *sum);
int fstree_measure(const struct fstree *t, const char *path, fstree_dir *directory,
		   struct fstree_usage *ret_usage, struct err *e);

#endif
