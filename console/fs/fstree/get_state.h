/* How a tree is got out of a file system. get.c walks it, get_request.c asks for what is in files,
 * get_file.c writes them, get_end.c does what comes last: hard links and directories' attributes.
 * Private to console/fs/fstree.
 *
 * Every file is written under a temporary name in its directory and then renamed. Below the
 * destination no symbolic link is followed: directories are opened one by one, and names are used
 * within them.
 */
#ifndef DROVER_CONSOLE_FS_FSTREE_GET_STATE_H
#define DROVER_CONSOLE_FS_FSTREE_GET_STATE_H

#include "console/fs/fstree/run.h"

#include <sys/stat.h>
#include <sys/types.h>

#define GET_BYTES_MAX (48u << 20) /* contents that were asked for and are not written yet */
#define GET_PARTS_MAX 512
#define GET_FILES_MAX 256	/* that are open for writing */
#define GET_DIRECTORIES_MAX 256 /* that are open, besides those that are being listed */
#define GET_ENDS_BYTES_MAX (512u << 20)

/* A local directory. It stays open while files are to be written to it. */
struct get_directory {
	struct get *get;
	unsigned refs;
	int fd;
	char *path; /* relative to the destination; "": the destination itself */
};

struct get_request;
struct get_file;
struct get_links;

struct get {
	struct fstree_run run; /* first, so that callbacks find the rest */
	bool root;
	int base;			  /* the destination's directory */
	struct buf path;		  /* the current source path in the file system */
	unsigned depth, dirs_n;		  /* directories being listed; open ones */
	struct get_request *open, *ready; /* to be sent; answered */
	unsigned requests;		  /* under way */
	struct get_file *files;
	unsigned files_n;
	unsigned parts; /* parts of files that are being downloaded */
	size_t bytes;	/* the total size of these parts */
	struct get_links *links;
	struct buf dirs; /* attributes to set on the directories at the end */
};

static inline struct timespec get_time(int64_t ns)
{
	int64_t s = ns / 1000000000, rest = ns % 1000000000;

	return (struct timespec){s - (rest < 0), rest < 0 ? rest + 1000000000 : rest};
}

/* NULL: the work has failed. */
struct get_directory *get_directory_new(struct get *g, int take_fd, const char *above,
					const char *name);
struct get_directory *get_directory_ref(struct get_directory *directory);
void get_directory_unref(struct get_directory *directory);

/* get_request.c */
/* Gets a file, link or special file, which will be `name` in the directory. */
void get_entry(struct get *g, struct get_directory *directory, const char *name,
	       const struct fs_attr *attr);
/* Sends the open request if possible, waits for an event, and writes the answered files. */
void get_requests_wait(struct get *g);
void get_requests_flush(struct get *g);
void get_requests_free(struct get *g);

/* get_attributes.c */
/* Copies extended attributes to an open file; `names`: FS_XATTR_LIST's data. */
void get_attributes(struct get *g, int fd, uint64_t ino, struct slice names, const char *path);
/* Like get_attributes(), for a directory; it requests the attribute names itself. */
void get_directory_attributes(struct get *g, int fd, uint64_t ino);

/* get_file.c */
/* Writes what was asked for: `map` is the reply to FS_MAP, or to FS_STAT if it is no file. */
void get_write(struct get *g, struct get_directory *directory, const char *name, const char *path,
	       const struct fs_reply *map, struct slice attributes);
void get_files_flush(struct get *g);
void get_files_free(struct get *g);

/* get_end.c */
/* true: this is a hard link to a file that was seen before; the link is made at the end. */
bool get_link_known(struct get *g, const struct get_directory *directory, const char *name,
		    const struct fs_attr *attr);
void get_links_finish(struct get *g);
void get_links_free(struct get *g);
void get_directory_end(struct get *g, const struct get_directory *directory,
		       const struct fs_attr *attr);
void get_directories_finish(struct get *g);

#endif
