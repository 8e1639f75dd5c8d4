/* How a tree is put into a file system. put.c walks the sources, put_entry.c creates the
 * destination's entries, put_file.c reads files, put_content.c stores their contents, and
 * put_links.c tracks hard links. Private to console/fs/fstree.
 *
 * In a directory that this run has created, an entry gets its final name at once, in the same
 * request as its contents. Elsewhere it is made under a temporary name and renamed, so that it
 * replaces what was there. Files are read in the order of their directories and finished in any
 * order. Last come the hard links, and then the directories' own attributes, since their times
 * change with each entry.
 *
 * Files of up to PUT_SMALL_BYTES share chunks, so that thousands of them are a few large writes.
 */
#ifndef DROVER_CONSOLE_FS_FSTREE_PUT_STATE_H
#define DROVER_CONSOLE_FS_FSTREE_PUT_STATE_H

#include "console/fs/fstree/batch.h"

#include <sys/stat.h>
#include <sys/types.h>

#define PUT_SMALL_BYTES (512u << 10)
#define PUT_BYTES_MAX (48u << 20) /* contents that were read and are not stored yet */
#define PUT_FILES_MAX 1024	  /* files of which some contents are not stored yet */
#define PUT_OPS_MAX 256		  /* for one file: extended attributes mostly */
#define PUT_DIRECTORIES_BYTES_MAX (512u << 20)

/* The destination of an entry in the file system. */
struct put_place {
	uint64_t directory;
	const char *name;
	bool fresh;	 /* this run has made the directory, so nothing is there */
	uint32_t exists; /* the type of what is there; 0: nothing */
	uint64_t ino;	 /* its number */
};

struct put_parcel;
struct put_links;

struct put {
	struct fstree_run run; /* first, so that callbacks find the rest */
	struct fstree_batch batch;
	bool root;
	struct buf path; /* of what is being read, for messages */
	struct put_upload *uploads, *ready;
	struct put_parcel *open; /* is being filled with small files */
	uint8_t *open_bytes;	 /* CHUNK_BYTES_MAX */
	unsigned parcels;	 /* on their way */
	size_t bytes;		 /* in them */
	unsigned files;		 /* the length of `uploads` */
	struct put_links *links;
	struct buf dirs; /* attributes to set on the directories at the end */
};

/* put_entry.c */
/* Builds the FS_MAKE for a source file; the caller adds the directory and the name. */
struct fs_op put_make_op(const struct put *p, const struct stat *st, uint64_t ino);
/* Creates an entry at `at`, all or nothing. ops[0] is from put_make_op(), or an FS_LINK; the others
 * modify the new file. `ops` needs space for 2 more. On success `bytes` is added to the count; on
 * failure `path` is reported. */
void put_at(struct put *p, const struct put_place *at, struct fs_op *ops, unsigned n,
	    unsigned pieces, uint64_t bytes, const char *path);
/* The same for a file that has the temporary name `temp`, and is renamed to `at`. `temp` NULL:
 * ops[0] creates it under its final name. */
void put_made_at(struct put *p, const struct put_place *at, const char *temp, struct fs_op *ops,
		 unsigned n, unsigned pieces, uint64_t bytes, const char *path);
/* Times are 64 bits of nanoseconds. The first function clamps, the second reports that it would. */
int64_t put_mtime_ns(const struct stat *st);
void put_check_mtime(struct put *p, const struct stat *st);
/* The message for the errno of a failed change. */
const char *put_reason(int error);
/* Sends further operations, which are not counted as a file or a directory. */
void put_more(struct put *p, struct fs_op *ops, unsigned n, unsigned pieces, const char *path);
/* Everything but directories and regular files. */
void put_other(struct put *p, int dir, const char *name, const struct stat *st,
	       const struct put_place *at);
/* Returns the directory's number, or 0 after a problem. */
uint64_t put_directory(struct put *p, const struct stat *st, const struct put_place *at);
void put_directory_end(struct put *p, int fd, const struct stat *st, uint64_t ino);
void put_directories_finish(struct put *p);

/* put_links.c */
/* true: it is another name of a file that was put before; it is linked at the end. */
bool put_link_known(struct put *p, const struct stat *st, const struct put_place *at);
void put_link_add(struct put *p, const struct stat *st, uint64_t ino);
void put_links_finish(struct put *p);
void put_links_free(struct put *p);

/* put_attributes.c: extended ones */
/* Appends an open file's extended attributes to *b; skips unwanted and unreadable ones. */
void put_attributes_read(const struct put *p, int fd, struct buf *b);
/* Turns these attributes into FS_XATTR_SET operations; returns how many, at most `max`. */
unsigned put_attributes_ops(struct slice attributes, uint64_t ino, struct fs_op *ops, unsigned max);

/* put_file.c */
void put_file(struct put *p, int dir, const char *name, const struct stat *st,
	      const struct put_place *at);

/* put_content.c: files whose contents are on their way */
struct put_upload;
struct put_upload *put_upload_new(struct put *p, const struct stat *st, uint64_t ino,
				  const struct put_place *at); /* NULL: the work has failed */
struct buf *put_upload_attributes(struct put_upload *u);
/* Reads n bytes at `offset`, at most CHUNK_BYTES_MAX, and sends them on their way. Returns how many
 * there were, or -errno. */
ssize_t put_upload_part(struct put_upload *u, int fd, uint64_t offset, size_t n);
/* Everything was read, and the file has this size. `broken`: it is not to be made. */
void put_upload_end(struct put_upload *u, uint64_t size, bool broken);
/* Makes the files whose contents have been stored. */
void put_content_settle(struct put *p);
/* Until all are made, or the work has failed. */
void put_content_flush(struct put *p);
void put_content_free(struct put *p);

#endif
