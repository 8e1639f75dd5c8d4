/* drover fs mount, umount: start the programs that do it. */
#include "console/cli/cli.h"

#include "console/fs/commands/fs_place.h"

#include <errno.h>
#include <limits.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Finds the executable `name`, such as drover-mount, in this program's directory. */
static bool beside(const char *name, char *ret_path, size_t size)
{
	char self[PATH_MAX];
	ssize_t n = readlink("/proc/self/exe", self, sizeof self - 1);

	self[n > 0 ? n : 0] = 0;
	char *slash = strrchr(self, '/');
	if (!slash)
		return false;
	*slash = 0;
	return snprintf(ret_path, size, "%s/%s", self, name) < (int)size &&
	       access(ret_path, X_OK) == 0;
}

/* Becomes the program. Returns only if that failed. */
static int become(struct cli *cli, char **argv, const char *package)
{
	char path[PATH_MAX];

	if (beside(argv[0], path, sizeof path))
		execv(path, argv);
	execvp(argv[0], argv);
	if (errno == ENOENT)
		fprintf(stderr, "drover %s: program %s not found; install the package %s\n",
			cli->command->name, argv[0], package);
	else
		fprintf(stderr, "drover %s: %s: %s\n", cli->command->name, argv[0],
			strerror(errno));
	return EXIT_FAILED;
}

static int run_mount(struct cli *cli)
{
	const char *dir = cli->argv[1];
	char name[SQL_NAMESPACE_MAX], program[] = "drover-mount", config[] = "-c", options[] = "-o",
				      foreground[] = "--foreground";
	struct stat st;
	struct err e = {0};

	if (place_volume(cli->argv[0], name, &e))
		return cli_fail(cli, &e);
	if (stat(dir, &st) && errno == ENOTCONN)
		return fprintf(stderr,
			       "drover fs mount: %s has a stale mount; 'drover fs umount %s' "
			       "clears it\n",
			       dir, dir),
		       EXIT_FAILED;
	if (stat(dir, &st) || !S_ISDIR(st.st_mode))
		return fprintf(stderr, "drover fs mount: %s: %s\n", dir,
			       strerror(errno == ENOENT ? ENOENT : ENOTDIR)),
		       EXIT_FAILED;
	char *argv[9] = {program, config, cli->conf->path}, **to = argv + 3;
	if (cli_flag(cli, "foreground"))
		*to++ = foreground;
	if (cli_text(cli, "options")) {
		*to++ = options;
		*to++ = (char *)(uintptr_t)cli_text(cli, "options");
	}
	*to++ = name;
	*to++ = cli->argv[1];
	return become(cli, argv, "drover-mount");
}

static const struct flag mount_flags[] = {
	{"options", 'o', FLAG_TEXT, "OPTION,...", NULL,
	 "options of drover-mount(8): ro, allow_other"},
	{"foreground", 0, FLAG_BOOL, NULL, NULL, "stay in the foreground until ^C"},
	{0},
};

const struct command command_fs_mount = {
	.name = "fs mount",
	.arguments = "NAME DIR",
	.arguments_min = 2,
	.arguments_max = 2,
	.traits = COMMAND_NEEDS_CLUSTER,
	.help = "mount a file system on a local directory",
	.details = "Runs drover-mount(8). Unmount with 'drover fs umount DIR'.",
	.flags = mount_flags,
	.run = run_mount,
};

/* A failed stat() counts as a mount: one whose process has died can still be unmounted. */
static bool is_mount(const char *dir)
{
	char above[PATH_MAX];
	struct stat st, its;

	snprintf(above, sizeof above, "%s/..", dir);
	return stat(dir, &st) || stat(above, &its) || st.st_dev != its.st_dev;
}

static int run_umount(struct cli *cli)
{
	char program[] = "fusermount3", unmount[] = "-u", lazy[] = "-z", end[] = "--";
	char *now[] = {program, unmount, end, cli->argv[0], NULL};
	char *later[] = {program, unmount, lazy, end, cli->argv[0], NULL};

	if (!is_mount(cli->argv[0])) {
		fprintf(stderr, "drover fs umount: nothing is mounted on %s\n", cli->argv[0]);
		return EXIT_FAILED;
	}
	return become(cli, cli_flag(cli, "lazy") ? later : now, "fuse3");
}

static const struct flag umount_flags[] = {
	{"lazy", 'l', FLAG_BOOL, NULL, NULL, "detach now and unmount when no longer in use"},
	{0},
};

const struct command command_fs_umount = {
	.name = "fs umount",
	.arguments = "DIR",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_READS,
	.help = "unmount a file system",
	.details = "Pending writes are stored first. Fails while the mount is in use; 'fuser -vm "
		   "DIR' lists the processes.",
	.flags = umount_flags,
	.run = run_umount,
};
