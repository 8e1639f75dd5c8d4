#include "console/data/backup/local_agent.h"

#include "common/proto/replay_wire.h"
#include "common/version.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define SEND_BYTES 65536 /* requests are collected up to this size */
#define POLL_MS 100	 /* between two checks for an interruption */

struct local_agent {
	int fd;
	pid_t pid; /* 0: not a child process */
	bool (*interrupted)(void);
	struct buf out, in, head;
};

static int wait_for(struct local_agent *a, short events, struct err *e)
{
	struct pollfd p = {.fd = a->fd, .events = events};

	for (;;) {
		int n = poll(&p, 1, POLL_MS);
		if (n < 0 && errno != EINTR)
			return err_sys(e, ERR_IO, errno, "cannot wait for droverd replay");
		if (a->interrupted && a->interrupted())
			return err_set(e, ERR_CLOSED, "interrupted");
		if (n > 0)
			return 0;
	}
}

/* Replaces a->in with the next n bytes. */
static int read_bytes(struct local_agent *a, size_t n, struct err *e)
{
	buf_clear(&a->in);
	if (!buf_reserve(&a->in, n + 1))
		return err_set(e, ERR_NOMEM, "no memory for the response of droverd replay");
	while (a->in.len < n) {
		int rc = wait_for(a, POLLIN, e);
		if (rc)
			return rc;
		ssize_t got = recv(a->fd, a->in.data + a->in.len, n - a->in.len, MSG_DONTWAIT);
		if (got > 0)
			a->in.len += (size_t)got;
		else if (got == 0 || (errno != EAGAIN && errno != EINTR))
			return err_set(e, ERR_PROTOCOL,
				       "droverd replay exited unexpectedly; check whether it was "
				       "killed for lack of memory, and try again");
	}
	return 0;
}

static int decode_failure(struct rd *rd, struct err *e)
{
	int code = (int)rd_svarint(rd);
	struct slice label = rd_bytes(rd), text = rd_take(rd, rd_left(rd));

	if (!rd_ok(rd) || code >= 0)
		return err_set(e, ERR_PROTOCOL, "the response of droverd replay is malformed");
	if (code != ERR_CORRUPT || label.n == 0)
		return err_set(e, code, "%.*s", (int)text.n, (const char *)text.p);
	return err_set(e, code,
		       "%.*s does not apply to the backup (%.*s): they do not belong together, or "
		       "one of them was changed",
		       (int)label.n, (const char *)label.p, text.n < 200 ? (int)text.n : 200,
		       (const char *)text.p);
}

static int receive(struct local_agent *a, struct rd *ret_row, struct err *e)
{
	int rc = read_bytes(a, REPLAY_WIRE_HEAD_BYTES, e);
	struct rd rd = rd_of(buf_slice(&a->in));

	if (!rc)
		rc = read_bytes(a, rd_u32(&rd), e);
	if (rc)
		return rc;
	rd = rd_of(buf_slice(&a->in));
	if (rd_u8(&rd) != REPLAY_ROW)
		return decode_failure(&rd, e);
	if (ret_row)
		*ret_row = rd;
	return 0;
}

static int flush(struct local_agent *a, struct err *e)
{
	if (!buf_ok(&a->out))
		return err_set(e, ERR_NOMEM, "no memory to apply changes");
	for (size_t at = 0; at < a->out.len;) {
		int rc = wait_for(a, POLLOUT, e);
		if (rc)
			return rc;
		ssize_t n =
			send(a->fd, a->out.data + at, a->out.len - at, MSG_NOSIGNAL | MSG_DONTWAIT);
		if (n >= 0)
			at += (size_t)n;
		else if (errno == EPIPE || errno == ECONNRESET)
			return receive(a, NULL, e); /* why the agent exited */
		else if (errno != EAGAIN && errno != EINTR)
			return err_sys(e, ERR_IO, errno, "cannot write to droverd replay");
	}
	buf_clear(&a->out);
	return 0;
}

/* The body of the request is a->head followed by `rest`. */
static int request(struct local_agent *a, enum replay_kind kind, struct slice rest, struct err *e)
{
	bool waits = kind == REPLAY_OPEN || kind == REPLAY_QUERY || kind == REPLAY_BACKUP;

	replay_wire_put(&a->out, kind, buf_slice(&a->head), rest);
	a->out.failed |= !buf_ok(&a->head);
	buf_clear(&a->head);
	return waits || a->out.len >= SEND_BYTES || !buf_ok(&a->out) ? flush(a, e) : 0;
}

int local_agent_execute(struct local_agent *a, const char *sql, struct err *e)
{
	return request(a, REPLAY_EXECUTE, slice_str(sql), e);
}

int local_agent_apply(struct local_agent *a, const char *label, struct slice payload, struct err *e)
{
	wire_str(&a->head, label);
	return request(a, REPLAY_APPLY, payload, e);
}

int local_agent_query(struct local_agent *a, const char *sql, struct rd *ret_row, struct err *e)
{
	int rc = request(a, REPLAY_QUERY, slice_str(sql), e);

	return rc ? rc : receive(a, ret_row, e);
}

int local_agent_backup(struct local_agent *a, struct slice json, struct rd *ret_json, struct err *e)
{
	int rc = request(a, REPLAY_BACKUP, json, e);

	return rc ? rc : receive(a, ret_json, e);
}

static void end_process(pid_t pid)
{
	kill(pid, SIGKILL);
	while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
		;
}

void local_agent_free(struct local_agent *a)
{
	if (!a)
		return;
	close(a->fd);
	if (a->pid)
		end_process(a->pid);
	buf_done(&a->out);
	buf_done(&a->in);
	buf_done(&a->head);
	free(a);
}

int local_agent_attach(struct local_agent **ret_agent, int take_fd,
		       const struct local_agent_options *o, struct err *e)
{
	struct local_agent *a = calloc(1, sizeof *a);

	if (!a) {
		close(take_fd);
		return err_set(e, ERR_NOMEM, "no memory to start droverd replay");
	}
	a->fd = take_fd;
	a->interrupted = o->interrupted;
	buf_init(&a->out, REPLAY_WIRE_BYTES_MAX);
	buf_init(&a->in, REPLAY_WIRE_BYTES_MAX);
	buf_init(&a->head, 4096);
	wire_u8(&a->head, REPLAY_WIRE_VERSION);
	wire_u8(&a->head, o->writable);
	int rc = request(a, REPLAY_OPEN, slice_str(o->path), e);
	if (!rc)
		rc = receive(a, NULL, e);
	if (rc)
		local_agent_free(a);
	else
		*ret_agent = a;
	return rc;
}

/* Runs the program with the socket as its standard input. Its output is discarded, because an older
 * droverd prints a usage message. */
static int spawn(char *program, int fd, pid_t *ret_pid)
{
	char verb[] = "replay";
	char *const argv[] = {program, verb, NULL};
	posix_spawn_file_actions_t actions;

	posix_spawn_file_actions_init(&actions);
	int rc = posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO);
	for (int to = STDOUT_FILENO; to <= STDERR_FILENO && !rc; to++)
		rc = posix_spawn_file_actions_addopen(&actions, to, "/dev/null", O_WRONLY, 0);
	if (!rc)
		rc = posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
	if (!rc)
		rc = posix_spawnp(ret_pid, program, &actions, NULL, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	return rc;
}

/* ERR_PROTOCOL: the program cannot be run, or does not speak this protocol. */
static int try_program(struct local_agent **ret_agent, char *program,
		       const struct local_agent_options *o, struct err *e)
{
	int fds[2];
	pid_t pid = 0;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
		return err_sys(e, ERR_IO, errno, "cannot start droverd replay");
	int failure = spawn(program, fds[1], &pid);
	close(fds[1]);
	if (failure) {
		close(fds[0]);
		return err_sys(e, ERR_PROTOCOL, failure, "cannot run %s", program);
	}
	int rc = local_agent_attach(ret_agent, fds[0], o, e);
	if (rc)
		end_process(pid);
	else
		(*ret_agent)->pid = pid;
	return rc;
}

int local_agent_start(struct local_agent **ret_agent, const struct local_agent_options *o,
		      struct err *e)
{
	const char *given = getenv("DROVER_AGENT");
	char dir[PATH_MAX], program[2 * PATH_MAX];
	ssize_t n = readlink("/proc/self/exe", dir, sizeof dir - 1);
	struct err why = {0};

	dir[n > 0 ? n : 0] = 0;
	char *slash = strrchr(dir, '/');
	if (slash)
		*slash = 0;
	const char *const places[][2] = {{dir, "/droverd"},
					 {dir, "/../libexec/drover/droverd"},
					 {dir, "/../sbin/droverd"},
					 {"", given ? given : ""},
					 {"", "droverd"}};
	for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
		snprintf(program, sizeof program, "%s%s", places[i][0], places[i][1]);
		int rc = try_program(ret_agent, program, o, &why);
		if (rc == ERR_PROTOCOL)
			continue;
		if (rc && e)
			*e = why;
		return rc;
	}
	return err_set(e, ERR_NOT_FOUND,
		       "this needs droverd " DROVER_VERSION
		       " on this machine, but it is not in %.200s, ../libexec/drover, ../sbin or "
		       "PATH; copy it there, or set DROVER_AGENT to its path",
		       dir);
}
