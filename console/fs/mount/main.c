/* drover-mount: makes a file system of a drover cluster a directory of this machine
 * (drover-mount(8)).
 *
 * The first process waits until the mount works, or until it is known why it does not, and then
 * ends with 0, or with 32 as mount(8) wants it. The network's threads must not live through a
 * fork, so it forks before there are any. */
#include "common/durable.h"
#include "common/version.h"
#include "console/cli/cli.h"
#include "console/cluster/members.h"
#include "console/cluster/reach.h"
#include "console/fs/mount/arguments.h"
#include "console/fs/mount/mounted.h"
#include "console/fs/mount/session.h"

#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

enum { EXIT_MOUNT_USAGE = 1, EXIT_MOUNT_FAILED = 32 };

/* The command-line library requires this table (console/cli/command.h); here it is empty. */
const struct command *const commands[] = {NULL};
const struct cli_ports cli_ports = {.complete_members = members_complete, .explain = reach_explain};

static const struct command itself = {.name = "mount"};
static bool foreground;

void mount_tell(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (foreground) {
		fprintf(stderr, "drover-mount: ");
		vfprintf(stderr, fmt, ap);
		fputc('\n', stderr);
	} else {
		vsyslog(LOG_WARNING, fmt, ap);
	}
	va_end(ap);
}

static void print_help(void)
{
	puts("drover-mount NAME DIR [-c FILE] [-o OPTION,...] [--foreground]\n"
	     "\n"
	     "Mounts the drover file system NAME on DIR. Unmount it with 'umount DIR'.\n"
	     "\n"
	     "  -c, --config FILE   the cluster's cluster.ini; also -o config=FILE\n"
	     "  -o OPTION,...       ro, noexec, allow_dev, allow_suid, allow_other, own_user, ...\n"
	     "  -o remount,...      change the options of the existing mount\n"
	     "      --foreground    stay in the foreground and log to stderr\n"
	     "  -h, --help          show this help\n"
	     "      --version       show the version\n"
	     "\n"
	     "See drover-mount(8) for details and for /etc/fstab.");
}

/* Forks; only the child returns. The parent waits for its error message, or for an empty line. */
static int leave_parent(void)
{
	int ends[2];
	char why[ERR_TEXT_MAX + 1];

	if (pipe2(ends, O_CLOEXEC))
		return -1;
	pid_t child = fork();
	if (child < 0)
		return -1;
	if (child == 0) {
		close(ends[0]);
		setsid();
		return ends[1];
	}
	close(ends[1]);
	size_t n = 0;
	for (ssize_t got; n < sizeof why && (got = read(ends[0], why + n, sizeof why - n)) != 0;)
		if (got > 0)
			n += (size_t)got;
		else if (errno != EINTR)
			break;
	if (n == 1 && why[0] == '\n')
		_exit(0);
	fprintf(stderr, "drover-mount: %.*s\n", n ? (int)n : 32,
		n ? why : "the mount process exited without a message");
	_exit(EXIT_MOUNT_FAILED);
}

/* The mount works: the parent ends, and nothing here refers to a terminal or a directory any more.
 */
static void detach(int parent)
{
	int null = open("/dev/null", O_RDWR);

	if (null >= 0) {
		dup2(null, 0);
		dup2(null, 1);
		dup2(null, 2);
		if (null > 2)
			close(null);
	}
	if (write(parent, "\n", 1) != 1)
		syslog(LOG_WARNING, "the parent process is gone");
	close(parent);
}

static int open_volume(struct cli *cli, const char *name, const char *directory, struct mount *m,
		       struct err *e)
{
	int rc = cli_load(cli, e);

	if (rc)
		return rc;
	if (cli_connect(cli)) {
		*e = cli->err;
		return e->code;
	}
	struct volume_options o = {.client = cli->client,
				   .name = name,
				   .mount_point = directory,
				   .timeout_ms = MOUNT_TIMEOUT_MS};
	rc = volume_open(&m->volume, &o, e);
	/* So that others see the mount from its beginning. */
	uint64_t session;
	if (!rc)
		volume_lock_session(m->volume, &session, NULL);
	return rc ? rc : content_new(&m->content, m->volume, e);
}

static int begin(struct mount *m, struct cli *cli, const struct mount_arguments *a, struct err *e)
{
	char directory[CONF_PATH_MAX];
	char *full = realpath(a->directory, NULL);
	struct session_options o = {.name = a->name,
				    .directory = directory,
				    .flags = a->flags,
				    .all_users =
					    a->all_users || (geteuid() == 0 && !a->own_user_only)};

	if (!full)
		return err_sys(e, ERR_NOT_FOUND, errno, "%s", a->directory);
	snprintf(directory, sizeof directory, "%s", full);
	free(full);
	int rc = open_volume(cli, a->name, directory, m, e);
	return rc ? rc : session_begin(m, &o, e);
}

int main(int argc, char **argv)
{
	static struct mount m;
	struct mount_arguments a;
	struct err e = {0};
	struct cli cli = {.command = &itself};
	sigset_t all;
	int parent = -1;

	if (arguments_parse(argc, argv, &a, &e)) {
		fprintf(stderr, "drover-mount: %s\n", e.text);
		return EXIT_MOUNT_USAGE;
	}
	if (a.help || a.version) {
		if (a.help)
			print_help();
		else
			puts("drover-mount " DROVER_VERSION);
		return durable_exit_code("drover-mount", 0);
	}
	if (a.pretend)
		return 0;
	if (a.remount ? mounted_change(&a, &e) : mounted_refuse(&a, &e)) {
		fprintf(stderr, "drover-mount: %s\n", e.text);
		return EXIT_MOUNT_FAILED;
	}
	if (a.remount)
		return 0;
	cli.config = a.config[0] ? a.config : NULL;
	foreground = a.foreground;
	/* Limit malloc's arenas, and mmap large blocks so that freeing returns them to the
	 * system. */
	mallopt(M_ARENA_MAX, 2);
	mallopt(M_MMAP_THRESHOLD, 256 << 10);
	if (!foreground) {
		parent = leave_parent();
		if (parent < 0) {
			perror("drover-mount: cannot fork");
			return EXIT_MOUNT_FAILED;
		}
		openlog("drover-mount", LOG_PID, LOG_DAEMON);
	}
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, NULL);
	if (begin(&m, &cli, &a, &e)) {
		cli_ports.explain(&cli, &e);
		if (foreground)
			fprintf(stderr, "drover-mount: %s\n", e.text);
		else if (write(parent, e.text, strlen(e.text)) < 0)
			perror("drover-mount");
		link_exit(EXIT_MOUNT_FAILED);
	}
	if (!foreground)
		detach(parent);
	if (chdir("/"))
		mount_tell("cannot change to directory /: %s", strerror(errno));
	session_serve(&m);
	volume_close(m.volume, 1000);
	link_exit(0);
}
