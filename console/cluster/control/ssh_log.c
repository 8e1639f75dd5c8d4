#include "console/cluster/control/ssh_log.h"

#include "common/clock.h"
#include "console/cli/cli.h"
#include "console/cluster/control/ssh.h"
#include "console/cluster/control/ssh_host.h"
#include "console/cluster/control/unnamed_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define LOG_MS 600000
#define SEND_MS 20000
#define AGAIN_MS 1000
#define UNREAD_BYTES_MAX (64 << 20)

/* Prints droverd.log from the node's directory, and the older parts that logrotate has renamed
 * there. An agent that runs as drover's systemd unit has no log file, so the journal is used. If
 * the log is shorter than the part that was read, it was truncated meanwhile. */
static const char log_script[] =
	"unit=droverd@${PWD##*/}\n"
	"older() {\n"
	"	ls -tr 2>/dev/null | grep -x 'droverd\\.log[.-][0-9]*' |\n"
	"		while IFS= read -r part; do cat \"$part\"; done\n"
	"}\n"
	"if [ -e droverd.log ] || ! journalctl -q -n 1 -o cat -u \"$unit\" 2>/dev/null | grep -q "
	".; "
	"then\n"
	"	size() { [ ! -r droverd.log ] || wc -c <droverd.log; }\n"
	"	newest() { cat droverd.log 2>/dev/null; }\n"
	"	follow() {\n"
	"		[ \"$1\" -le $(($(size) + 1)) ] || set -- 1\n"
	"		exec tail -c \"+$1\" -F droverd.log 2>/dev/null\n"
	"	}\n"
	"else\n"
	"	newest() { journalctl -q -o cat -u \"$unit\" 2>/dev/null; }\n"
	"	size() { newest | wc -c; }\n"
	"	follow() { journalctl -q -o cat -u \"$unit\" --no-tail -f | tail -c \"+$1\"; }\n"
	"fi\n";

/* A unit can fail before the agent opens droverd.log. Then only the journal has the reason, among
 * the agent's own lines and systemd's reports of each attempt. */
static const char failure_script[] =
	"unit=$(cat droverd.unit 2>/dev/null)\n"
	"case $unit in droverd@*.service) [ -e droverd.log ] ;; *) false ;; esac &&\n"
	"case $(systemctl show -p Result --value \"$unit\" 2>/dev/null) in\n"
	"exit-code | resources | start-limit-hit)\n"
	"	echo \"the unit failed; see 'journalctl -u $unit' on its host\"\n"
	"	journalctl -q -n 20 -o cat -u \"$unit\" 2>/dev/null |\n"
	"		grep -Ev '^([0-9]{4}-|Start|Stop|Failed to start)' |\n"
	"		grep -Ev ': (Scheduled|Start|Failed with|Main|Consumed|Deactivated)' |\n"
	"		tail -n 3 | uniq ;;\n"
	"esac\n";

/* A local copy of a log, which grows with the original. */
struct log_follower {
	struct ssh_place place;
	char name[LINK_NAME_MAX];
	struct buf script; /* script to run before tail */
	off_t from;	   /* offset in the original up to which it has been copied */
	int fd;		   /* shares its position with the reader's descriptor */
	off_t end;	   /* size of the copy */
};

/* Releases the disk space of data that the reader has read. Waits for a reader that is far
 * behind. */
static void make_room(struct log_follower *f)
{
	const struct timespec moment = {0, 100000000};
	off_t read_to = lseek(f->fd, 0, SEEK_CUR);

	if (read_to > 1 << 20)
		fallocate(f->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, read_to);
	while (f->end - lseek(f->fd, 0, SEEK_CUR) > UNREAD_BYTES_MAX)
		nanosleep(&moment, NULL);
}

static int copy_tail(struct log_follower *f, struct ssh_link *link, struct err *e)
{
	char part[16384], command[80];
	size_t n;

	snprintf(command, sizeof command, "follow %" PRId64 "\n", (int64_t)f->from + 1);
	uint64_t deadline_ms = clock_mono_ms() + SEND_MS;
	int rc = link->ops->write(link, f->script.data, f->script.len, deadline_ms, e);
	if (rc == 0)
		rc = link->ops->write(link, command, strlen(command), deadline_ms, e);
	while (rc == 0) {
		/* No timeout, because a log may be silent for days. A dead connection ends by
		 * itself. */
		rc = link->ops->read(link, part, sizeof part, UINT64_MAX, &n, e);
		if (rc == 0 && n == 0)
			rc = err_set(e, ERR_CLOSED, "tail exited");
		if (rc == 0 && pwrite(f->fd, part, n, f->end) != (ssize_t)n)
			rc = err_sys(e, ERR_IO, errno, "cannot use a temporary file");
		if (rc)
			break;
		f->from += (off_t)n;
		f->end += (off_t)n;
		make_room(f);
	}
	return rc;
}

static void follower_free(struct log_follower *f)
{
	close(f->fd);
	buf_done(&f->script);
	free(f);
}

/* Runs until the program ends. */
static void *follow(void *ctx)
{
	const struct timespec again = {AGAIN_MS / 1000, 0};
	struct log_follower *f = ctx;
	bool printed = false;

	for (;;) {
		struct ssh_link *link;
		struct err e = {0};
		off_t before = f->from;
		int rc = ssh_link_open(&link, &f->place, &e);
		if (rc == 0) {
			rc = copy_tail(f, link, &e);
			link->ops->free(link);
		}
		if (rc && cli_interrupted())
			break;
		printed &= f->from == before;
		if (!printed)
			fprintf(stderr, "drover: the log of %s: %s; trying again\n", f->name,
				e.text);
		printed = true;
		nanosleep(&again, NULL);
	}
	follower_free(f);
	return NULL;
}

static int begin_following(const struct conf_node *node, off_t from, int fd, struct err *e)
{
	struct log_follower *f = calloc(1, sizeof *f);

	if (!f)
		return err_set(e, ERR_NOMEM, "no memory to follow a log");
	ssh_place_of(node, &f->place);
	memcpy(f->name, node->name, sizeof f->name);
	ssh_script_begin(&f->script, node);
	buf_printf(&f->script, "%s", log_script);
	f->from = from;
	f->fd = fcntl(fd, F_DUPFD_CLOEXEC, 3);
	f->end = lseek(fd, 0, SEEK_CUR);
	lseek(fd, 0, SEEK_SET);
	if (control_thread(follow, f, NULL) == 0)
		return 0;
	follower_free(f);
	return err_set(e, ERR_NOMEM, "cannot start a thread to follow a log");
}

/* Copies the wanted part to a local file. First finds out where the log ends, so that a follower
 * can continue at exactly that byte. */
int ssh_open_log(const struct conf_node *node, const struct control_log *wanted, int *ret_fd,
		 struct err *e)
{
	struct buf ask, script, said;
	int code = 0, fd = unnamed_file(e);

	if (fd < 0)
		return fd;
	buf_init(&said, 64);
	buf_init(&ask, sizeof log_script + 16);
	buf_printf(&ask, "%ssize\n", log_script);
	int rc = ssh_run_as_login(node, buf_str(&ask), &said, e);
	long long size = rc ? 0 : strtoll(buf_str(&said), NULL, 10);
	if (rc == 0 && size == 0 && !wanted->follow)
		rc = err_set(e, ERR_NOT_FOUND, "%s has no log yet", node->name);
	ssh_script_begin(&script, node);
	buf_printf(&script, "%s{ %s newest | head -c %lld; }", log_script,
		   wanted->from ? "" : "older;", size);
	if (wanted->from)
		buf_printf(&script, " | tail -c +%lld", (long long)wanted->from + 1);
	else if (wanted->lines != UINT64_MAX)
		buf_printf(&script, " | tail -n %" PRIu64, wanted->lines);
	if (!wanted->follow && wanted->lines)
		buf_printf(&script, "\n%s", failure_script);
	if (rc == 0 && size)
		rc = ssh_host_run(node, buf_slice(&script), LOG_MS, NULL, fd, &code, e);
	if (rc == 0 && wanted->follow)
		rc = begin_following(node, (off_t)size, fd, e);
	buf_done(&ask);
	buf_done(&script);
	buf_done(&said);
	if (rc) {
		close(fd);
		return rc;
	}
	lseek(fd, 0, SEEK_SET);
	*ret_fd = fd;
	return 0;
}
