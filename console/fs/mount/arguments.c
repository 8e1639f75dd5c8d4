#include "console/fs/mount/arguments.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>

static bool is_one_of(const char *word, const char *const *words)
{
	for (; *words; words++)
		if (strcmp(word, *words) == 0)
			return true;
	return false;
}

/* For a remount, mount(8) repeats the options that the kernel lists for the mount. */
static bool is_fixed(const char *option)
{
	return strncmp(option, "user_id=", 8) == 0 || strncmp(option, "group_id=", 9) == 0 ||
	       strncmp(option, "max_read=", 9) == 0 || strcmp(option, "default_permissions") == 0;
}

static int take_option(struct mount_arguments *a, const char *option, bool lenient, struct err *e)
{
	static const char *const kernel[] = {"ro",	   "nosuid",  "suid", "nodev",	 "dev",
					     "noexec",	   "exec",    "sync", "noatime", "async",
					     "nodiratime", "dirsync", "rw",   NULL};
	static const char *const others[] = {"defaults", "auto",    "noauto",	"user",
					     "nouser",	 "users",   "nofail",	"_netdev",
					     "owner",	 "group",   "relatime", "norelatime",
					     "atime",	 "remount", NULL};
	size_t used = strlen(a->flags);

	if (strcmp(option, "allow_suid") == 0 || strcmp(option, "allow_dev") == 0)
		option += strlen("allow_");
	if (strncmp(option, "config=", 7) == 0) {
		if (strlen(option + 7) >= sizeof a->config)
			return err_set(e, ERR_INVALID, "the path in -o config= is too long");
		strcpy(a->config, option + 7);
	} else if (strcmp(option, "allow_other") == 0) {
		a->all_users = true;
	} else if (strcmp(option, "own_user") == 0) {
		a->own_user_only = true;
	} else if (is_one_of(option, kernel)) {
		if (used + strlen(option) + 2 > sizeof a->flags)
			return err_set(e, ERR_INVALID, "-o has too many options");
		snprintf(a->flags + used, sizeof a->flags - used, "%s%s", used ? "," : "", option);
	} else if (!option[0] || is_one_of(option, others) || strncmp(option, "x-", 2) == 0 ||
		   strncmp(option, "comment=", 8) == 0 || (a->remount && is_fixed(option)) ||
		   lenient) {
		return 0;
	} else {
		return err_set(e, ERR_INVALID, "unknown option -o %s; see man drover-mount",
			       option);
	}
	return 0;
}

static int take_options(struct mount_arguments *a, const char *list, bool lenient, struct err *e)
{
	char copy[CONF_PATH_MAX + 512], *rest = copy, *option;
	int rc = 0;

	if (strlen(list) >= sizeof copy)
		return err_set(e, ERR_INVALID, "-o is too long");
	strcpy(copy, list);
	while (rc == 0 && (option = strsep(&rest, ",")))
		rc = take_option(a, option, lenient, e);
	return rc;
}

static bool has_option(const char *list, const char *option)
{
	size_t n = strlen(option);

	for (const char *at = list; (at = strstr(at, option)); at++) {
		if ((at == list || at[-1] == ',') && (at[n] == ',' || at[n] == 0))
			return true;
	}
	return false;
}

/* mount.fuse runs exactly "PROGRAM NAME DIR -o LIST", and ends LIST with "dev" unless it has
 * "nodev", then with "suid" unless it has "nosuid". Cuts these off. Nothing tells such a call from
 * the same words typed by hand, except that mount(8) always passes "rw" or "ro". */
static void drop_helper_defaults(int argc, char **argv)
{
	if (argc != 5 || strcmp(argv[3], "-o") != 0 || argv[1][0] == '-')
		return;
	char *list = argv[4];
	bool dev = !has_option(list, "nodev"), suid = !has_option(list, "nosuid");
	const char *added = dev && suid ? "dev,suid" : dev ? "dev" : suid ? "suid" : "";
	size_t n = strlen(list), added_n = strlen(added);

	if (added_n == 0 || n < added_n || strcmp(list + n - added_n, added) != 0 ||
	    (n > added_n && list[n - added_n - 1] != ','))
		return;
	list[n - added_n] = 0;
	if (!has_option(list, "rw") && !has_option(list, "ro"))
		fprintf(stderr,
			"drover-mount: ignoring the final \"%s\", which mount.fuse adds by itself; "
			"use -o allow_dev or allow_suid\n",
			added);
}

int arguments_parse(int argc, char **argv, struct mount_arguments *ret_arguments, struct err *e)
{
	static const struct option longs[] = {{"config", required_argument, NULL, 'c'},
					      {"foreground", no_argument, NULL, 'F'},
					      {"help", no_argument, NULL, 'h'},
					      {"version", no_argument, NULL, 'V'},
					      {0}};
	struct mount_arguments a = {0};
	const char *lists[8];
	size_t lists_n = 0;
	bool lenient = false, read_only = false;
	int rc = 0, c;

	drop_helper_defaults(argc, argv);
	opterr = 0;
	while ((c = getopt_long(argc, argv, "c:o:t:N:sfnvrwhV", longs, NULL)) != -1) {
		if (c == '?')
			return err_set(
				e, ERR_INVALID,
				"%s is an unknown flag or lacks its value; see drover-mount --help",
				argv[optind - 1]);
		if (c == 'o' && lists_n == sizeof lists / sizeof *lists)
			return err_set(e, ERR_INVALID,
				       "too many -o flags; separate options with commas");
		if (c == 'o')
			lists[lists_n++] = optarg;
		if (c == 'c')
			snprintf(a.config, sizeof a.config, "%s", optarg);
		read_only |= c == 'r';
		lenient |= c == 's';
		a.pretend |= c == 'f';
		a.foreground |= c == 'F';
		a.help |= c == 'h';
		a.version |= c == 'V';
	}
	for (size_t n = 0; n < lists_n; n++)
		a.remount |= has_option(lists[n], "remount");
	for (size_t n = 0; n < lists_n && rc == 0; n++)
		rc = take_options(&a, lists[n], lenient, e);
	if (rc == 0 && read_only)
		rc = take_option(&a, "ro", false, e);
	if (rc == 0 && !a.help && !a.version && argc - optind != 2)
		return err_set(
			e, ERR_INVALID,
			"expected a file system name and a directory: drover-mount NAME DIR");
	if (rc)
		return rc;
	a.name = argv[optind];
	a.directory = a.name ? argv[optind + 1] : NULL;
	*ret_arguments = a;
	return 0;
}
