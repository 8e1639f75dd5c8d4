/* The implementation with the system's program ssh: see ssh_link.h. */
#include "common/clock.h"
#include "console/cluster/control/quote.h"
#include "console/cluster/control/ssh_link.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define PART_BYTES (256 * 1024)

struct ssh_program {
	struct ssh_link link;
	pid_t pid;
	int fd;	     /* a socket for its stdin and stdout */
	int said_fd; /* a file in memory for its stderr */
};

/* Runs /bin/sh on the host, with these quoted arguments; NULL: none. */
static int begin(struct ssh_program *p, const char *arguments, struct err *e)
{
	const char *argv[SSH_WORDS_MAX + 16];
	size_t n = ssh_words(&p->link.place, argv);
	posix_spawn_file_actions_t actions;
	int ends[2];

	const char *const rest[] = {"-T",
				    "-oBatchMode=yes",
				    "-oStrictHostKeyChecking=yes",
				    "-oConnectTimeout=10",
				    "-oServerAliveInterval=10",
				    "-oClearAllForwardings=yes",
				    "--",
				    p->link.place.host,
				    p->link.place.sudo ? SSH_SUDO_SHELL : SSH_SHELL,
				    arguments,
				    NULL};
	memcpy(argv + n, rest, sizeof rest);
	p->said_fd = memfd_create("ssh", MFD_CLOEXEC);
	if (p->said_fd < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends))
		return err_sys(e, ERR_IO, errno, "cannot create a socket for ssh");
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, ends[1], STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
	posix_spawn_file_actions_adddup2(&actions, p->said_fd, STDERR_FILENO);
	int rc = ssh_spawn(argv, &actions, &p->pid);
	posix_spawn_file_actions_destroy(&actions);
	close(ends[1]);
	p->fd = ends[0];
	return rc ? err_sys(e, ERR_IO, rc, "cannot start the ssh program") : 0;
}

/* Returns ssh's error output in one line. The last lines are the important ones. */
static int complain(const struct ssh_program *p, struct err *e)
{
	char text[400];
	off_t end = lseek(p->said_fd, 0, SEEK_END), from = end > 399 ? end - 399 : 0;
	ssize_t n = pread(p->said_fd, text, sizeof text - 1, from);

	while (n > 0 && strchr("\r\n ", text[n - 1]))
		n--;
	text[n > 0 ? n : 0] = 0;
	for (char *c = text; *c; c++) {
		if ((unsigned char)*c < 0x20)
			*c = ' ';
	}
	const char *hint = "";
	if (strstr(text, "verification failed"))
		hint = "; connect once with 'ssh HOST' and verify the host key";
	else if (strstr(text, "Permission denied"))
		hint = " If the key has a passphrase, add it to an ssh agent: ssh-add";
	else if (strstr(text, "sudo: "))
		hint = "; with sudo = yes in cluster.ini, the login needs sudo without a password";
	return err_set(e, hint[0] ? ERR_AUTH : ERR_UNREACHABLE, "%s%s",
		       text[0] ? text : "connection lost", hint);
}

static int program_read(struct ssh_link *l, void *to, size_t room, uint64_t deadline_ms,
			size_t *ret_n, struct err *e)
{
	struct ssh_program *p = (struct ssh_program *)l;

	for (;;) {
		ssize_t n = recv(p->fd, to, room, MSG_DONTWAIT);
		if (n > 0) {
			*ret_n = (size_t)n;
			return 0;
		}
		if (n == 0 || (errno != EAGAIN && errno != EINTR))
			return complain(p, e);
		int rc = ssh_link_wait(p->fd, POLLIN, deadline_ms, e);
		if (rc)
			return rc;
	}
}

static int program_write(struct ssh_link *l, const void *from, size_t size, uint64_t deadline_ms,
			 struct err *e)
{
	struct ssh_program *p = (struct ssh_program *)l;

	for (size_t at = 0; at < size;) {
		ssize_t n = send(p->fd, (const char *)from + at, size - at,
				 MSG_DONTWAIT | MSG_NOSIGNAL);
		if (n >= 0) {
			at += (size_t)n;
			continue;
		}
		if (errno != EAGAIN && errno != EINTR)
			return complain(p, e);
		int rc = ssh_link_wait(p->fd, POLLOUT, deadline_ms, e);
		if (rc)
			return rc;
	}
	return 0;
}

static void end(struct ssh_program *p)
{
	if (p->fd >= 0)
		close(p->fd);
	if (p->pid > 0) {
		kill(p->pid, SIGTERM);
		while (waitpid(p->pid, NULL, 0) < 0 && errno == EINTR)
			;
	}
	if (p->said_fd >= 0)
		close(p->said_fd);
}

static int send_file(struct ssh_program *p, int fd, struct err *e)
{
	char *part = malloc(PART_BYTES), answer[8];
	off_t from = 0;
	ssize_t size;
	size_t n = 0;
	int rc = part ? 0 : err_set(e, ERR_NOMEM, "no memory for an upload");

	while (rc == 0 && (size = pread(fd, part, PART_BYTES, from)) != 0) {
		if (size < 0)
			rc = err_sys(e, ERR_IO, errno, "cannot read the file");
		else
			rc = program_write(&p->link, part, (size_t)size,
					   clock_mono_ms() + SSH_SILENCE_MS, e);
		from += size;
	}
	free(part);
	if (rc == 0) {
		shutdown(p->fd, SHUT_WR);
		rc = program_read(&p->link, answer, sizeof answer, clock_mono_ms() + SSH_SILENCE_MS,
				  &n, e);
	}
	return rc;
}

int ssh_link_pipe(const struct ssh_place *place, const char *script, int fd, struct err *e)
{
	struct ssh_program p = {.link.place = *place, .fd = -1, .said_fd = -1};
	struct buf arguments;

	buf_init(&arguments, 65536);
	buf_printf(&arguments, "-c ");
	quote_word(&arguments, script);
	int rc = buf_ok(&arguments) ? begin(&p, buf_str(&arguments), e)
				    : err_set(e, ERR_LIMIT, "the path of the upload is too long");
	if (rc == 0)
		rc = send_file(&p, fd, e);
	end(&p);
	buf_done(&arguments);
	return rc;
}

/* Uses its own connection, because the shell's input is only for commands. */
static int program_put(struct ssh_link *l, int fd, const char *path, struct err *e)
{
	struct buf script;

	buf_init(&script, 16384);
	buf_printf(&script, "umask 077; f=");
	quote_word(&script, path);
	buf_printf(&script, "; cat >\"$f\" && sync \"$f\" && echo ok");
	int rc = ssh_link_pipe(&l->place, buf_str(&script), fd, e);
	buf_done(&script);
	return rc;
}

static void program_free(struct ssh_link *l)
{
	end((struct ssh_program *)l);
	free(l);
}

static const struct ssh_link_ops program_ops = {program_read, program_write, program_put,
						program_free};

int ssh_program_open(struct ssh_link **ret_link, const struct ssh_place *place,
		     uint64_t deadline_ms, struct err *e)
{
	struct ssh_program *p = calloc(1, sizeof *p);
	char answer[8];
	size_t n;

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	*p = (struct ssh_program){.link = {&program_ops, *place}, .fd = -1, .said_fd = -1};
	int rc = begin(p, NULL, e);
	/* The first output of the shell shows that the connection works. */
	if (rc == 0)
		rc = program_write(&p->link, "echo\n", 5, deadline_ms, e);
	if (rc == 0)
		rc = program_read(&p->link, answer, 1, deadline_ms, &n, e);
	if (rc)
		program_free(&p->link);
	else
		*ret_link = &p->link;
	return rc;
}
