/* How a tree is put into a file system. put.c walks the sources, put_entry.c makes what they
 * become, put_file.c reads files, put_content.c stores what is in them, put_links.c knows the files
 * with several names. Private to console/fs/fstree.
 *
 * What is made in a directory that this run has made itself gets its name at once, in the same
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

/* Where something is to be. */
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
	unsigned files;		 /* that wait for some of them */
	struct put_links *links;
	struct buf dirs; /* what they get at the end */
};

/* put_entry.c */
/* FS_MAKE for a source, without its place. */
struct fs_op put_make_op(const struct put *p, const struct stat *st, uint64_t ino);
/* ops[0] is such an FS_MAKE, or an FS_LINK, the others change what it makes: all that is done at
 * this place, or nothing. `ops` has room for 2 more. `bytes` are counted, and `path` is named if it
 * fails. */
void put_at(struct put *p, const struct put_place *at, struct fs_op *ops, unsigned n,
	    unsigned pieces, uint64_t bytes, const char *path);
/* The same for what was made before, under the name `temp`; NULL: ops[0] has its place. */
void put_made_at(struct put *p, const struct put_place *at, const char *temp, struct fs_op *ops,
		 unsigned n, unsigned pieces, uint64_t bytes, const char *path);
/* Times are 64 bits of nanoseconds. The first function clamps, the second reports that it would. */
int64_t put_mtime_ns(const struct stat *st);
void put_check_mtime(struct put *p, const struct stat *st);
/* The message for the errno of a failed change. */
const char *put_reason(int error);
/* Changes that count nothing. */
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
/* Appends those of an open file to *b; what is not taken is no problem. */
void put_attributes_read(const struct put *p, int fd, struct buf *b);
/* Their operations; returns how many, at most `max`. */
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
