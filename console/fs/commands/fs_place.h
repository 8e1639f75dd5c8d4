/* Names files as people do on the command line: "docs:/directory/file" is in the file system docs.
 *
 * The first slash may be missing, and "docs:" is the root. Double slashes and "." mean nothing;
 * ".." goes up in the text, as `cd ..` does, whatever links there are. Pure. */
#ifndef DROVER_CONSOLE_FS_COMMANDS_FS_PLACE_H
#define DROVER_CONSOLE_FS_COMMANDS_FS_PLACE_H

#include "common/err.h"
#include "common/proto/fs.h"
#include "common/proto/sql.h"

struct fs_place {
	char volume[SQL_NAMESPACE_MAX]; /* the file system's name */
	char path[FS_PATH_MAX];		/* "directory/file"; "": the root */
	bool directory;			/* it ended with a slash: only a directory can be meant */
	bool dots;			/* it ended with "." or ".." */
};

/* Whether the text begins with a name and a colon. Local files may be called so too. */
bool place_is_one(const char *text);
/* ERR_INVALID: it is no such name; the text says what is right. */
int place_parse(const char *text, struct fs_place *ret_place, struct err *e);

/* Takes the name of a whole file system: "docs", "docs:" or "docs:/". */
int place_volume(const char *text, char ret_name[SQL_NAMESPACE_MAX], struct err *e);

/* Return the path's last component ("" for the root), and the path of its parent. */
const char *place_name(const struct fs_place *p);
struct slice place_above(const struct fs_place *p);
/* Goes down to an entry of the directory. ERR_INVALID: the path becomes too long. */
int place_enter(struct fs_place *p, struct slice name, struct err *e);

/* Appends "docs:/directory/file", quoted for a message if `quoted`. */
void place_put(struct buf *b, const struct fs_place *p, bool quoted);

/* The target of a symbolic link that lies at `link` and leads to `to`, in the same file system:
 * "../a/b". Appended to b. */
void place_relative(struct buf *b, const struct fs_place *link, const struct fs_place *to);

#endif
