#include "console/cluster/shell_many.h"

#include "console/text/output.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

/* One output stream of a command: stdout or stderr. */
struct stream {
	const struct conf_node *node;
	FILE *to;
	size_t n;
	char line[8192]; /* a longer line is split */
};

struct many {
	const struct cli *cli;
	uint32_t n;
	pid_t pids[CONF_NODES_MAX];
	struct stream streams[2 * CONF_NODES_MAX];
	struct pollfd polled[2 * CONF_NODES_MAX]; /* fd -1: the stream has ended */
};

static int spawn(char *const *argv, int out, int err, pid_t *ret_pid)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attr;
	sigset_t none, all;

	sigemptyset(&none);
	sigfillset(&all);
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_adddup2(&actions, out, STDOUT_FILENO);
	posix_spawn_file_actions_adddup2(&actions, err, STDERR_FILENO);
	posix_spawnattr_init(&attr);
	posix_spawnattr_setsigmask(&attr, &none);
	posix_spawnattr_setsigdefault(&attr, &all);
	/* Without a terminal ssh cannot ask for passwords, which would be confusing for several
	 * hosts at once. */
	posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK |
						POSIX_SPAWN_SETSIGDEF);
	int rc = posix_spawn(ret_pid, "/proc/self/exe", &actions, &attr, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	posix_spawnattr_destroy(&attr);
	return rc;
}

static int begin(struct many *m, const struct conf_node *node, char **argv)
{
	int ends[2][2] = {{-1, -1}, {-1, -1}};
	uint32_t i = m->n;

	int rc = pipe2(ends[0], O_CLOEXEC) || pipe2(ends[1], O_CLOEXEC) ? errno : 0;
	if (rc == 0)
		rc = spawn(argv, ends[0][1], ends[1][1], &m->pids[i]);
	for (uint32_t k = 0; k < 2; k++) {
		if (ends[k][1] >= 0)
			close(ends[k][1]);
		if (rc && ends[k][0] >= 0)
			close(ends[k][0]);
		m->streams[2 * i + k].node = node;
		m->streams[2 * i + k].to = k ? stderr : stdout;
		m->polled[2 * i + k] = (struct pollfd){.fd = ends[k][0], .events = POLLIN};
	}
	m->n += rc == 0;
	return rc;
}

static void show(const struct many *m, const struct stream *s, const char *text, size_t n)
{
	bool color = m->cli->color && s->to == stdout;
	enum tint tint = tint_of_node(s->node->id);

	fprintf(s->to, "%s%s%s: %.*s\n", tint_on(color, tint), s->node->name, tint_off(color, tint),
		(int)n, text);
}

/* Returns false at the end of the stream. */
static bool take(const struct many *m, struct stream *s, int fd)
{
	ssize_t got = read(fd, s->line + s->n, sizeof s->line - s->n);
	char *from = s->line, *end;

	if (got < 0 && errno == EINTR)
		return true;
	s->n += got > 0 ? (size_t)got : 0;
	while ((end = memchr(from, '\n', s->n))) {
		show(m, s, from, (size_t)(end - from));
		s->n -= (size_t)(end + 1 - from);
		from = end + 1;
	}
	if (s->n && (got <= 0 || s->n == sizeof s->line)) {
		show(m, s, from, s->n);
		s->n = 0;
	}
	memmove(s->line, from, s->n);
	fflush(s->to);
	return got > 0;
}

static void listen_to_all(struct many *m)
{
	uint32_t open = 2 * m->n;

	while (open && !cli_interrupted()) {
		if (poll(m->polled, 2 * m->n, 200) <= 0)
			continue;
		for (uint32_t i = 0; i < 2 * m->n; i++) {
			if (!m->polled[i].revents || take(m, &m->streams[i], m->polled[i].fd))
				continue;
			close(m->polled[i].fd);
			m->polled[i].fd = -1;
			open--;
		}
	}
}

static int end(struct many *m)
{
	int code = EXIT_DONE;

	for (uint32_t i = 0; i < m->n; i++) {
		int status = 0;
		/* The whole process group, because the command may have started others. */
		if (cli_interrupted())
			kill(-m->pids[i], SIGTERM);
		while (waitpid(m->pids[i], &status, 0) < 0 && errno == EINTR)
			;
		int its = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
		if (its && !cli_interrupted())
			fprintf(stderr, "%s: exit code %d\n", m->streams[2 * i].node->name, its);
		code = code ? code : its;
	}
	for (uint32_t i = 0; i < 2 * m->n; i++) {
		if (m->polled[i].fd >= 0)
			close(m->polled[i].fd);
	}
	return cli_interrupted() ? EXIT_INTERRUPTED : code;
}

int shell_many(const struct cli *cli, const struct node_set *set, char *const *argv)
{
	struct many *m = calloc(1, sizeof *m);
	size_t n = 0;
	int rc = 0;

	while (argv[n])
		n++;
	char **words = calloc(n + 7, sizeof *words);
	if (!m || !words) {
		free(m);
		free(words);
		return EXIT_FAILED;
	}
	m->cli = cli;
	char self[] = "drover", config[] = "-c", shell[] = "shell", dashes[] = "--";
	char *const front[] = {self, shell, config, cli->conf->path, NULL, dashes};
	memcpy(words, front, sizeof front);
	memcpy(words + 6, argv, n * sizeof *words);
	for (uint32_t i = 0; i < set->n && rc == 0; i++) {
		words[4] = (char *)(uintptr_t)set->nodes[i]->name;
		rc = begin(m, set->nodes[i], words);
	}
	if (rc)
		fprintf(stderr, "drover shell: cannot start a process for %s: %s\n",
			set->nodes[m->n]->name, strerror(rc));
	listen_to_all(m);
	int code = end(m);
	free(m);
	free(words);
	return rc ? EXIT_FAILED : code;
}
