/* What the parts of `drover fs` share while they run: the file system that a path names, requests
 * to it, and messages as those of cp and rm: "drover fs rm: cannot remove 'docs:/a': Directory not
 * empty".
 *
 * A command that takes several files goes on after one that fails, and ends with 1. It ends at once
 * if the cluster does not answer.
 *
 * Threads: one. */
#ifndef DROVER_CONSOLE_FS_COMMANDS_FS_RUN_H
#define DROVER_CONSOLE_FS_COMMANDS_FS_RUN_H

#include "console/cli/command.h"
#include "console/fs/commands/fs_place.h"
#include "console/fs/commands/fs_rows.h"
#include "console/fs/content.h"

struct fs_run {
	struct cli *cli;
	struct volume *volume; /* the file system in use; NULL: none yet */
	struct fs_content *content;
	struct buf body; /* of the last answer */
	int code;	 /* the command's exit code so far */
	bool over;	 /* after a fatal error: skip the remaining arguments */
};

void fs_run_init(struct fs_run *r, struct cli *cli);
/* Learns which nodes the cluster has now; cluster.ini may be older. Before fs_run_use. */
void fs_run_learn_nodes(struct fs_run *r);
/* NULL: it is no member. */
const struct conf_node *fs_run_node(const struct fs_run *r, uint32_t id);
/* Leaves the file system; returns the exit code. */
int fs_run_done(struct fs_run *r);

/* Makes this file system the one that requests go to. ERR_NOT_FOUND: there is none of that name. */
int fs_run_use(struct fs_run *r, const char *volume, struct err *e);

/* Uses one file system after the other: those that the command's arguments name, or all that there
 * are. */
int fs_run_each(struct fs_run *r, int (*each)(void *ctx, const char *name, struct err *e),
		void *ctx, struct err *e);

/* What `each` gets from fs_run_list. */
struct fs_listing {
	struct fs_run run;
	struct fs_rows rows;
};

/* Whole commands, which return the exit code. The first prints the rows that `each` adds for the
 * file systems of fs_run_each; the second is for the one that the first argument names. */
int fs_run_list(struct cli *cli, const struct column *columns, size_t columns_n,
		int (*each)(void *listing, const char *name, struct err *e));
int fs_run_one(struct cli *cli, int (*run)(struct fs_run *r, const char *name, struct err *e));

/* Leaves the file system that is in use. */
void fs_run_leave(struct fs_run *r);

/* Sends one operation, whose reply is valid until the next one. An errno in the reply is returned
 * as an error, with sys_errno set; *ret_reply is filled then too. Reads see the newest state. */
int fs_run_ask(struct fs_run *r, const struct fs_op *op, struct fs_reply *ret_reply, struct err *e);

/* The same for FS_INFO. */
int fs_run_info(struct fs_run *r, uint32_t flags, struct fs_info *ret_info, struct err *e);

/* Fills *e with an errno, and what there is to say about it. */
int fs_run_errno(struct err *e, int number, const char *hint);

/* Looks up the path. A symbolic link in its last component is followed if `follow` is set or the
 * path ends with a slash. */
int fs_run_find(struct fs_run *r, const struct fs_place *p, bool follow, struct fs_reply *ret_reply,
		struct err *e);
/* Looks up the path's parent directory; the path itself need not exist. ENOTDIR. */
int fs_run_above(struct fs_run *r, const struct fs_place *p, uint64_t *ret_ino, struct err *e);

/* Prints "cannot WHAT 'p' to 'to'" and the error; `what` is a verb such as "remove", and `to` may
 * be NULL. Returns false if the command must end. */
bool fs_run_failed(struct fs_run *r, const struct err *e, const char *what,
		   const struct fs_place *p, const struct fs_place *to);
/* Parses an argument and selects its file system. On failure, prints the error and returns false.
 * With `directory`, a file system's name alone is accepted and means its root. */
bool fs_run_place(struct fs_run *r, const char *text, bool directory, struct fs_place *ret_place);

/* "drwxr-xr-x" */
void fs_mode_text(uint32_t mode, char ret_text[11]);
/* "file", "directory", "link", "fifo", "socket", "device" */
const char *fs_type_name(uint32_t mode);

#endif
