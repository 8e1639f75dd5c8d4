/* drover fs mkdir, mv, ln */
#include "console/fs/commands/fs_run.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* --- mkdir --- */

static uint32_t without_mask(uint32_t mode)
{
	mode_t mask = umask(022);

	umask(mask);
	return mode & ~(uint32_t)mask;
}

static int make_one(struct fs_run *r, uint64_t in, const char *name, uint64_t *ret_ino,
		    struct err *e)
{
	const struct fs_op op = {
		.verb = FS_MAKE,
		.ino = in,
		.name = slice_str(name),
		.mode = S_IFDIR | without_mask(0777),
		.uid = getuid(),
		.gid = getgid(),
		.flags = FS_EXCLUSIVE,
	};
	struct fs_reply reply;
	int rc = fs_run_ask(r, &op, &reply, e);

	if (!rc)
		*ret_ino = reply.attr.ino;
	return rc;
}

/* Creates the directory and its missing parents. Other clients may create them at the same time. */
static int make_all(struct fs_run *r, const struct fs_place *p, struct err *e)
{
	struct fs_reply found;
	int rc = fs_run_find(r, p, true, &found, e);
	uint64_t above, made;

	if (!rc)
		return S_ISDIR(found.attr.mode) ? 0 : fs_run_errno(e, EEXIST, "");
	if (rc != ERR_NOT_FOUND)
		return rc;
	struct fs_place directory = *p;
	directory.path[place_above(p).n] = 0;
	directory.directory = true;
	rc = make_all(r, &directory, e);
	if (!rc)
		rc = fs_run_above(r, p, &above, e);
	if (!rc)
		rc = make_one(r, above, place_name(p), &made, e);
	return rc && e->sys_errno == EEXIST ? fs_run_find(r, p, true, &found, e) : rc;
}

static int run_mkdir(struct cli *cli)
{
	bool parents = cli_flag(cli, "parents");
	uint64_t above, made;
	struct err e = {0};
	struct fs_run r;
	struct fs_place p;

	fs_run_init(&r, cli);
	for (int i = 0; i < cli->argc && !r.over; i++) {
		int rc;
		if (!fs_run_place(&r, cli->argv[i], false, &p))
			continue;
		if (parents)
			rc = make_all(&r, &p, &e);
		else if (!p.path[0])
			rc = fs_run_errno(&e, EEXIST, "");
		else
			rc = fs_run_above(&r, &p, &above, &e);
		if (!rc && !parents)
			rc = make_one(&r, above, place_name(&p), &made, &e);
		if (rc && e.sys_errno == ENOENT && !parents)
			fs_run_errno(&e, ENOENT, "; use -p to create parent directories");
		if (rc)
			fs_run_failed(&r, &e, "create directory", &p, NULL);
	}
	return fs_run_done(&r);
}

static const struct flag mkdir_flags[] = {
	{"parents", 'p', FLAG_BOOL, NULL, NULL, "create parents too; accept existing directories"},
	{0},
};

const struct command command_fs_mkdir = {
	.name = "fs mkdir",
	.arguments = "NAME:/DIR...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER,
	.help = "create directories",
	.flags = mkdir_flags,
	.run = run_mkdir,
};

/* --- mv --- */

/* Where something gets its new name: `to` itself, or `name` in it if it is a directory. */
static int choose_name(struct fs_run *r, struct fs_place *to, const char *name, bool must_be_dir,
		       struct err *e)
{
	struct fs_reply found;
	int rc = fs_run_find(r, to, true, &found, e);

	if (rc == ERR_NOT_FOUND && !must_be_dir)
		return 0;
	if (rc)
		return rc;
	if (S_ISDIR(found.attr.mode))
		return place_enter(to, slice_str(name), e);
	return must_be_dir ? fs_run_errno(e, ENOTDIR, "") : 0;
}

static int move(struct fs_run *r, const struct fs_place *from, const struct fs_place *to,
		bool must_be_dir, struct err *e)
{
	struct fs_place at = *to;
	struct fs_reply reply;
	struct fs_op op = {.verb = FS_RENAME};

	if (!from->path[0] || from->dots)
		return fs_run_errno(e, EBUSY, "");
	if (strcasecmp(from->volume, to->volume) != 0)
		return fs_run_errno(e, EXDEV,
				    ": use 'drover fs get' and 'put' to copy between file systems");
	int rc = choose_name(r, &at, place_name(from), must_be_dir, e);
	if (!rc)
		rc = fs_run_above(r, from, &op.ino, e);
	if (!rc)
		rc = fs_run_above(r, &at, &op.to, e);
	op.name = slice_str(place_name(from));
	op.to_name = slice_str(place_name(&at));
	if (!rc)
		rc = fs_run_ask(r, &op, &reply, e);
	if (rc && e->sys_errno == EINVAL)
		fs_run_errno(e, EINVAL, ": cannot move a directory into itself");
	return rc;
}

static int run_mv(struct cli *cli)
{
	struct fs_place from, to;
	struct err e = {0};
	struct fs_run r;
	int last = cli->argc - 1;

	fs_run_init(&r, cli);
	if (!fs_run_place(&r, cli->argv[last], false, &to))
		return fs_run_done(&r);
	for (int i = 0; i < last && !r.over; i++) {
		if (!fs_run_place(&r, cli->argv[i], false, &from))
			continue;
		if (move(&r, &from, &to, last > 1 || to.directory, &e))
			fs_run_failed(&r, &e, "move", &from, &to);
	}
	return fs_run_done(&r);
}

const struct command command_fs_mv = {
	.name = "fs mv",
	.arguments = "NAME:/FROM... NAME:/TO",
	.arguments_min = 2,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER,
	.help = "rename files and directories, or move them into a directory",
	.details = "An existing file with the new name is replaced.",
	.run = run_mv,
};

/* --- ln --- */

/* What a new symbolic link contains. "docs:/a" becomes relative, so that it is right wherever the
 * file system is mounted. */
static int link_text(const char *text, const struct fs_place *link, struct buf *b, struct err *e)
{
	struct fs_place to;

	if (!place_is_one(text)) {
		buf_printf(b, "%s", text);
		return 0;
	}
	int rc = place_parse(text, &to, e);
	if (!rc && strcasecmp(to.volume, link->volume) != 0)
		rc = fs_run_errno(e, EXDEV, "");
	if (!rc)
		place_relative(b, link, &to);
	return rc;
}

static int link_symbolic(struct fs_run *r, const char *text, const struct fs_place *link,
			 struct err *e)
{
	struct fs_op op = {.verb = FS_MAKE,
			   .name = slice_str(place_name(link)),
			   .mode = S_IFLNK | 0777,
			   .uid = getuid(),
			   .gid = getgid(),
			   .flags = FS_EXCLUSIVE};
	struct fs_reply reply;
	struct buf target;

	buf_init(&target, 4 * FS_PATH_MAX);
	int rc = link_text(text, link, &target, e);
	if (!rc)
		rc = fs_run_above(r, link, &op.ino, e);
	op.data = buf_slice(&target);
	if (!rc)
		rc = fs_run_ask(r, &op, &reply, e);
	buf_done(&target);
	return rc;
}

static int link_hard(struct fs_run *r, const char *text, const struct fs_place *link, struct err *e)
{
	struct fs_op op = {.verb = FS_LINK, .to_name = slice_str(place_name(link))};
	struct fs_reply reply;
	struct fs_place to;
	int rc = place_parse(text, &to, e);

	if (!rc && strcasecmp(to.volume, link->volume) != 0)
		return fs_run_errno(e, EXDEV,
				    "; a symbolic link (-s) can point to its mount point");
	if (!rc)
		rc = fs_run_find(r, &to, false, &reply, e);
	op.ino = reply.attr.ino;
	if (!rc && S_ISDIR(reply.attr.mode))
		return fs_run_errno(e, EPERM,
				    ": only a symbolic link (-s) can point to a directory");
	if (!rc)
		rc = fs_run_above(r, link, &op.to, e);
	return rc ? rc : fs_run_ask(r, &op, &reply, e);
}

static int run_ln(struct cli *cli)
{
	const char *text = cli->argv[0];
	const char *slash = strrchr(text, '/'), *last = slash ? slash + 1 : text;
	struct err e = {0};
	struct fs_run r;
	struct fs_place link;
	int rc;

	fs_run_init(&r, cli);
	if (!fs_run_place(&r, cli->argv[1], false, &link))
		return fs_run_done(&r);
	if (place_is_one(text) && !slash)
		last = strchr(text, ':') + 1;
	rc = choose_name(&r, &link, last, link.directory, &e);
	if (!rc && cli_flag(cli, "symbolic"))
		rc = link_symbolic(&r, text, &link, &e);
	else if (!rc)
		rc = link_hard(&r, text, &link, &e);
	if (rc)
		fs_run_failed(&r, &e, "create link", &link, NULL);
	return fs_run_done(&r);
}

static const struct flag ln_flags[] = {
	{"symbolic", 's', FLAG_BOOL, NULL, NULL,
	 "create a symbolic link; the target need not exist"},
	{0},
};

const struct command command_fs_ln = {
	.name = "fs ln",
	.arguments = "TARGET NAME:/LINK",
	.arguments_min = 2,
	.arguments_max = 2,
	.traits = COMMAND_NEEDS_CLUSTER,
	.help = "create a hard or symbolic link",
	.details = "TARGET is a path such as NAME:/file. With -s it may also be text such as "
		   "../file, which is stored unchanged.",
	.flags = ln_flags,
	.run = run_ln,
};
