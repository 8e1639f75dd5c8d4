#include "agent/backup/verifier.h"

#include "common/disk.h"
#include "common/file.h"
#include "common/proto/replay_wire.h"
#include "common/thread_priority.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define SCRATCH "%s/verify"
#define POLL_MS 50
#define MESSAGE_BYTES_MAX (2u << 20) /* a target may have a bundle of certificates */

void verifier_clean(const char *dir)
{
	char path[PATH_MAX];

	snprintf(path, sizeof path, SCRATCH, dir);
	file_remove_tree(path);
}

static int check_space(const struct verifier *v, uint64_t bytes, struct err *e)
{
	uint64_t free_bytes = disk_space(disk_real(), v->dir);

	if (free_bytes >= bytes)
		return 0;
	return err_set(e, ERR_DISK_FULL,
		       "it needs %" PRIu64 " MiB of free space in %s, which has %" PRIu64 " MiB",
		       bytes >> 20, v->dir, free_bytes >> 20);
}

/* Returns 0 or an errno. /proc/self/exe is this version, even if the file has been replaced. */
static int spawn(int fd, pid_t *ret_pid)
{
	char name[] = "droverd", verb[] = "replay";
	char *const argv[] = {name, verb, NULL};
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t none;

	sigemptyset(&none);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigmask(&attributes, &none);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
	posix_spawn_file_actions_init(&actions);
	int sys = posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO);
	if (!sys)
		sys = posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
	if (!sys)
		sys = posix_spawn(ret_pid, "/proc/self/exe", &actions, &attributes, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	posix_spawnattr_destroy(&attributes);
	return sys;
}

/* Without this, a kernel that is out of memory would kill the larger process: the agent. */
static void prefer_as_victim(pid_t pid)
{
	char path[64];

	snprintf(path, sizeof path, "/proc/%d/oom_score_adj", (int)pid);
	FILE *f = fopen(path, "we");
	if (f) {
		fputs("1000", f);
		fclose(f);
	}
}

static int send_request(const struct verifier *v, const char *scratch, int fd, struct err *e)
{
	json_t *request = json_pack("{s:s,s:s,s:b,s:o}", "op", "verify", "dir", scratch, "latest",
				    true, "target", json_deep_copy(v->target));
	struct buf text, message;
	int rc = 0;

	buf_init(&text, MESSAGE_BYTES_MAX);
	buf_init(&message, MESSAGE_BYTES_MAX);
	json_put(&text, request);
	replay_wire_put(&message, REPLAY_BACKUP, buf_slice(&text), slice_str(""));
	if (!buf_ok(&text) || !buf_ok(&message))
		rc = err_set(e, ERR_NOMEM, "no memory for the request");
	else if (send(fd, message.data, message.len, MSG_NOSIGNAL) != (ssize_t)message.len ||
		 shutdown(fd, SHUT_WR) < 0)
		rc = err_sys(e, ERR_IO, errno, "cannot write to droverd replay");
	buf_done(&message);
	buf_done(&text);
	json_decref(request);
	return rc;
}

static int decode_response(struct slice response, struct err *e)
{
	struct rd rd = rd_of(response);
	uint32_t length = rd_u32(&rd);

	if (!length || length != rd_left(&rd))
		return err_set(e, ERR_IO,
			       "droverd replay exited unexpectedly; check whether it was killed "
			       "for lack of memory");
	if (rd_u8(&rd) == REPLAY_FAILED) {
		int code = (int)rd_svarint(&rd);
		rd_bytes(&rd);
		return err_quote(e, code < 0 ? code : ERR_PROTOCOL, rd_take(&rd, rd_left(&rd)));
	}
	json_t *result = json_loadb((const char *)rd.p, rd_left(&rd), 0, NULL);
	const char *why = json_field_text(result, "not_recorded");
	int rc = why[0] ? err_set(e, ERR_IO, "%s", why) : 0;
	json_decref(result);
	return rc;
}

/* The response fits into the socket's buffer, so it is read when the child has closed its end. */
static int await_response(const struct verifier *v, int fd, struct err *e)
{
	struct pollfd p = {.fd = fd, .events = POLLRDHUP};
	uint8_t response[8 * ERR_TEXT_MAX];

	while (poll(&p, 1, POLL_MS) <= 0) {
		int rc = v->stop ? err_set(e, ERR_CLOSED, "interrupted")
				 : check_space(v, v->spare_bytes, e);
		if (rc)
			return rc;
	}
	ssize_t n = recv(fd, response, sizeof response, MSG_WAITALL);
	return decode_response(slice_of(response, n > 0 ? (size_t)n : 0), e);
}

static int run_child(const struct verifier *v, const char *scratch, struct err *e)
{
	int fds[2];
	pid_t pid = 0;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) < 0)
		return err_sys(e, ERR_IO, errno, "cannot start droverd replay");
	int sys = spawn(fds[1], &pid);
	close(fds[1]);
	if (sys) {
		close(fds[0]);
		return err_sys(e, ERR_IO, sys, "cannot start droverd replay");
	}
	prefer_as_victim(pid);
	int rc = send_request(v, scratch, fds[0], e);
	if (!rc)
		rc = await_response(v, fds[0], e);
	close(fds[0]);
	if (waitpid(pid, NULL, WNOHANG) == 0) {
		kill(pid, SIGKILL);
		waitpid(pid, NULL, 0);
	}
	return rc;
}

int verifier_run(const struct verifier *v, struct err *e)
{
	char scratch[PATH_MAX];

	/* The child inherits both. */
	thread_priority_lower();
	thread_priority_lower_io();
	snprintf(scratch, sizeof scratch, SCRATCH, v->dir);
	int sys = file_make_directory(scratch, 0700);
	int rc = sys ? err_sys(e, ERR_IO, sys, "cannot create %s", scratch)
		     : check_space(v, v->needed_bytes + v->spare_bytes, e);
	if (!rc)
		rc = run_child(v, scratch, e);
	verifier_clean(v->dir);
	return rc;
}
