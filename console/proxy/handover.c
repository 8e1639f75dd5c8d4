#include "console/proxy/handover.h"

#include "common/clock.h"
#include "common/file.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define PROCESS_NAME "drover-proxy"
#define REPORT_VARIABLE LISTENERS_PREFIX "REPORT"
#define ARGUMENTS_BYTES_MAX 65536
#define REQUEST_MS (HANDOVER_MS + 5000)

struct handover_result {
	int32_t pid;
	union {
		char text[ERR_TEXT_MAX];
		uint8_t takes_connections;
	};
};

static int report_fd = -1;

/* Errors are ignored: if the receiver has gone, nobody needs the result. */
static void send_result(int fd, struct successor s, const char *text)
{
	struct handover_result r = {.pid = s.pid};

	if (s.pid)
		r.takes_connections = s.takes_connections;
	else
		memcpy(r.text, text, strnlen(text, sizeof r.text - 1));
	send(fd, &r, sizeof r, MSG_NOSIGNAL | MSG_DONTWAIT);
}

static bool is_readable(int fd, uint64_t until_ms)
{
	uint64_t now_ms = clock_mono_ms();

	return now_ms < until_ms &&
	       poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, (int)(until_ms - now_ms)) > 0;
}

static int receive_result(int fd, struct successor *ret_successor, struct err *e)
{
	struct handover_result r = {0};

	if (!is_readable(fd, clock_mono_ms() + HANDOVER_MS))
		return err_set(e, ERR_TIMEOUT, "the new process was not ready within %d s",
			       HANDOVER_MS / 1000);
	if (recv(fd, &r, sizeof r - 1, 0) <= 0)
		return err_set(e, ERR_IO,
			       "the new process exited before it was ready; see the proxy's log");
	if (r.pid <= 0)
		return err_quote(e, ERR_IO, slice_str(r.text));
	*ret_successor = (struct successor){r.pid, r.takes_connections == 1};
	return 0;
}

/* --- the successor --- */

bool handover_init(void)
{
	const char *value = getenv(REPORT_VARIABLE);

	prctl(PR_SET_NAME, PROCESS_NAME);
	report_fd = value ? (int)strtol(value, NULL, 10) : -1;
	return report_fd >= 0;
}

void handover_report(const struct proxy_transfer *t, const struct err *failure)
{
	send_result(report_fd, (struct successor){failure ? 0 : getpid(), t->inherited},
		    failure ? failure->text : "");
	close(report_fd);
	report_fd = -1;
}

/* --- the predecessor --- */

struct launch {
	const char *program;
	const struct proxy_transfer *transfer;
	struct buf arguments;
	const char **argv, **envp;
	char report[64];
};

static int prepare(struct launch *c, const struct listeners *l, int fd, struct err *e)
{
	size_t n = 0;

	if (access(c->program, X_OK))
		return err_sys(e, ERR_IO, errno, "cannot run %s", c->program);
	if (file_read("/proc/self/cmdline", &c->arguments) || !buf_ok(&c->arguments))
		return err_set(e, ERR_IO, "cannot read /proc/self/cmdline");
	while (environ[n])
		n++;
	c->envp = calloc(n + LISTENERS_N + 3, sizeof *c->envp);
	c->argv = calloc(c->arguments.len + 1, sizeof *c->argv);
	if (!c->envp || !c->argv)
		return err_set(e, ERR_NOMEM, "no memory to start a process");
	const char *words = buf_str(&c->arguments);
	for (size_t at = 0, i = 0; at < c->arguments.len; at += strlen(words + at) + 1)
		c->argv[i++] = words + at;
	for (n = 0; n < LISTENERS_N; n++)
		c->envp[n] = l->variables[n];
	snprintf(c->report, sizeof c->report, REPORT_VARIABLE "=%d", fd);
	c->envp[n++] = c->report;
	c->envp[n++] = c->transfer->variable;
	for (char **at = environ; *at; at++) {
		if (strncmp(*at, LISTENERS_PREFIX, strlen(LISTENERS_PREFIX)) != 0)
			c->envp[n++] = *at;
	}
	return 0;
}

/* The new process first sends its id, so that it can be killed if its program hangs. */
static int spawn(const struct launch *c, const struct listeners *l, int fd, struct err *e)
{
	pid_t child = fork();

	if (child < 0)
		return err_sys(e, ERR_IO, errno, "cannot start a process");
	if (child > 0) {
		waitpid(child, NULL, 0);
		return 0;
	}
	if (fork() != 0)
		_exit(0);
	send_result(fd, (struct successor){.pid = getpid()}, "");
	fcntl(fd, F_SETFD, 0);
	fcntl(c->transfer->receive_fd, F_SETFD, 0);
	fcntl(c->transfer->send_fd, F_SETFD, 0);
	fcntl(c->transfer->positions.fd, F_SETFD, 0);
	for (int i = 0; i < LISTENERS_N; i++) {
		if (l->fds[i] >= 0)
			fcntl(l->fds[i], F_SETFD, 0);
	}
	execve(c->program, (char *const *)(uintptr_t)c->argv, (char *const *)(uintptr_t)c->envp);
	send_result(fd, (struct successor){0},
		    "the new program cannot be executed on this machine");
	_exit(127);
}

int handover_start(const struct listeners *l, const struct proxy_transfer *t,
		   struct successor *ret_successor, struct err *e)
{
	/* Unlike /proc/self/exe, this path follows a symbolic link that was changed since. */
	struct launch c = {.program = (const char *)getauxval(AT_EXECFN), .transfer = t};
	struct successor started = {0};
	int pair[2];

	if (getpid() == 1)
		return err_set(e, ERR_REFUSED,
			       "its container would end with it; replace the container instead");
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
		return err_sys(e, ERR_IO, errno, "cannot start a process");
	buf_init(&c.arguments, ARGUMENTS_BYTES_MAX);
	int rc = prepare(&c, l, pair[1], e);
	if (rc == 0)
		rc = spawn(&c, l, pair[1], e);
	close(pair[1]);
	if (rc == 0)
		rc = receive_result(pair[0], &started, e);
	if (rc == 0)
		rc = receive_result(pair[0], ret_successor, e);
	if (rc == ERR_TIMEOUT && started.pid)
		kill(started.pid, SIGKILL);
	close(pair[0]);
	buf_done(&c.arguments);
	free(c.argv);
	free(c.envp);
	return rc;
}

/* --- the sender of the signal --- */

static int sender_socket(pid_t sender, struct sockaddr_un *ret_address)
{
	*ret_address = (struct sockaddr_un){.sun_family = AF_UNIX};
	snprintf(ret_address->sun_path + 1, sizeof ret_address->sun_path - 1,
		 PROCESS_NAME "-reload-%d", (int)sender);
	return socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

void handover_respond(pid_t sender, pid_t successor, const struct err *failure)
{
	struct sockaddr_un a;
	int fd = sender_socket(sender, &a);

	if (fd < 0)
		return;
	if (connect(fd, (struct sockaddr *)&a, sizeof a) == 0)
		send_result(fd, (struct successor){.pid = successor},
			    successor ? "" : failure->text);
	close(fd);
}

/* Any process can connect to an abstract socket. */
static int await_response(int listener, pid_t proxy, pid_t *ret_successor, struct err *e)
{
	for (uint64_t until_ms = clock_mono_ms() + REQUEST_MS; is_readable(listener, until_ms);) {
		struct ucred peer = {0};
		struct successor s = {.pid = *ret_successor};
		int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
		if (fd < 0)
			break;
		getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer});
		int rc = peer.pid == proxy ? receive_result(fd, &s, e) : 0;
		close(fd);
		*ret_successor = s.pid;
		if (peer.pid == proxy)
			return rc;
	}
	return err_set(e, ERR_TIMEOUT,
		       "process %d has not responded; its log shows whether it was replaced",
		       (int)proxy);
}

int handover_request(pid_t proxy, pid_t *ret_successor, struct err *e)
{
	char path[32], name[32];
	struct sockaddr_un a;
	int rc;

	snprintf(path, sizeof path, "/proc/%d/comm", (int)proxy);
	file_read_text(path, name, sizeof name);
	if (strcmp(name, PROCESS_NAME "\n") != 0)
		return err_set(e, ERR_NOT_FOUND,
			       "process %d is not a proxy; 'pgrep -x " PROCESS_NAME "' lists them",
			       (int)proxy);
	int fd = sender_socket(getpid(), &a);
	if (fd < 0 || bind(fd, (struct sockaddr *)&a, sizeof a) || listen(fd, 8) ||
	    kill(proxy, HANDOVER_SIGNAL))
		rc = err_sys(e, ERR_IO, errno, "cannot signal process %d", (int)proxy);
	else
		rc = await_response(fd, proxy, ret_successor, e);
	if (fd >= 0)
		close(fd);
	return rc;
}
