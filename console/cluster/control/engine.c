#include "console/cluster/control/engine.h"

#include "console/cluster/control/control.h"
#include "console/cluster/control/unnamed_file.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SAID_BYTES_MAX (1u << 20)
#define ARGS_MAX 96
#define REASON_MAX 330 /* leaves room in an error for what to do */
#define EXIT_NO_COMMAND 127

extern char **environ;

static struct {
	pthread_once_t once;
	const char *program; /* NULL: none works */
	bool is_podman;
	struct err why;
} chosen = {.once = PTHREAD_ONCE_INIT};

static bool docker_is_rootless, docker_takes_mac, may_use_cni;

/* A signal for the terminal's programs (^C) must not end a step half-way, so each command has its
 * own process group. */
int engine_spawn(const char *program, const char *const *args, int out, int err, pid_t *ret_pid)
{
	const char *argv[ARGS_MAX + 2] = {program};
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attr;
	sigset_t none;
	size_t n = 1;

	for (; args[n - 1] && n <= ARGS_MAX; n++)
		argv[n] = args[n - 1];
	sigemptyset(&none);
	posix_spawn_file_actions_init(&actions);
	posix_spawnattr_init(&attr);
	posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_adddup2(&actions, out, STDOUT_FILENO);
	posix_spawn_file_actions_adddup2(&actions, err, STDERR_FILENO);
	posix_spawnattr_setsigmask(&attr, &none);
	posix_spawnattr_setpgroup(&attr, 0);
	posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
	int rc = posix_spawnp(ret_pid, program, &actions, &attr, (char *const *)(uintptr_t)argv,
			      environ);
	posix_spawn_file_actions_destroy(&actions);
	posix_spawnattr_destroy(&attr);
	return rc;
}

int engine_wait(pid_t pid)
{
	int status = 0;

	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static void read_all(int fd, struct buf *b)
{
	char part[4096];
	ssize_t n;

	while ((n = read(fd, part, sizeof part)) > 0 || (n < 0 && errno == EINTR)) {
		if (n > 0 && b)
			buf_append(b, part, (size_t)n);
	}
}

/* Returns the exit code, or -1 if the program cannot be run. What it writes to stderr goes to a
 * file, so that one thread can read both. */
static int call(const char *program, const char *const *args, struct buf *out, struct buf *err)
{
	int ends[2], code = -1, errors = unnamed_file(NULL);
	pid_t pid;

	if (errors < 0 || pipe2(ends, O_CLOEXEC)) {
		if (errors >= 0)
			close(errors);
		return -1;
	}
	int rc = engine_spawn(program, args, ends[1], errors, &pid);
	close(ends[1]);
	if (rc == 0) {
		read_all(ends[0], out);
		code = engine_wait(pid);
		lseek(errors, 0, SEEK_SET);
		read_all(errors, err);
	}
	close(ends[0]);
	close(errors);
	errno = rc;
	return code;
}

/* Puts the engine's output on one line. No single line will do: podman prints warnings before the
 * reason, and docker a hint after it. If it is too long, the end is kept. */
static int explain(const char *program, int code, const char *text, struct err *e)
{
	char line[REASON_MAX + 1] = "";
	size_t all = strlen(text), n = 0;

	for (text += all > REASON_MAX ? all - REASON_MAX : 0; *text; text++) {
		if (*text != '\n')
			line[n++] = *text;
		else if (n > 0 && line[n - 1] != ' ')
			line[n++] = ' ';
	}
	n -= n > 0 && line[n - 1] == ' ';
	line[n] = 0;
	return err_set(e, code == EXIT_NO_COMMAND ? ERR_INVALID : ERR_IO, "%s: %s", program,
		       n ? line : "it failed with no output");
}

static bool works(const char *program, const char *const *args, struct err *e)
{
	struct buf wrong;

	buf_init(&wrong, SAID_BYTES_MAX);
	int code = call(program, args, NULL, &wrong);
	if (code < 0)
		err_set(e, ERR_NOT_FOUND, "%s is not installed", program);
	else if (code > 0)
		explain(program, code, buf_str(&wrong), e);
	buf_done(&wrong);
	return code == 0;
}

/* `docker version` also checks that the daemon responds. podman has no daemon to check. */
static void choose(void)
{
	static const char *const ask[] = {"version", "--format", "{{.Server.Version}}", NULL};
	static const char *const version[] = {"--version", NULL};
	const char *given = getenv("DROVER_ENGINE");
	struct err docker = {0}, podman = {0};

	if (given && given[0]) {
		if (works(given, version, &chosen.why))
			chosen.program = given;
	} else if (works("docker", ask, &docker)) {
		chosen.program = "docker";
	} else if (works("podman", version, &podman)) {
		chosen.program = "podman";
	} else if (docker.code == ERR_NOT_FOUND) {
		err_set(&chosen.why, ERR_NOT_FOUND,
			"containers need docker or podman, and neither is installed; try 'apt "
			"install podman'");
	} else {
		err_set(&chosen.why, ERR_UNREACHABLE,
			"%s; check that Docker is running and that you may use it (the group "
			"'docker'), or install podman",
			docker.text);
	}
	const char *name = chosen.program ? strrchr(chosen.program, '/') : NULL;
	name = name ? name + 1 : chosen.program;
	chosen.is_podman = name && strcmp(name, "podman") == 0;
}

int engine_choose(const char **ret_program, struct err *e)
{
	pthread_once(&chosen.once, choose);
	*ret_program = chosen.program;
	return chosen.program ? 0 : err_set(e, chosen.why.code, "%s", chosen.why.text);
}

bool engine_is_podman(void)
{
	pthread_once(&chosen.once, choose);
	return chosen.is_podman;
}

int engine_run(const char *const *args, struct buf *ret_said, struct err *e)
{
	const char *program;
	struct buf wrong;
	int rc = engine_choose(&program, e);

	if (rc)
		return rc;
	buf_init(&wrong, SAID_BYTES_MAX);
	int code = call(program, args, ret_said, &wrong);
	if (code < 0)
		rc = err_sys(e, ERR_IO, errno, "cannot run %s", program);
	else if (code > 0)
		rc = explain(program, code, buf_str(&wrong), e);
	buf_done(&wrong);
	return rc;
}

static int is_listed(const char *const *args, const char *name, bool *ret_listed, struct err *e)
{
	struct buf said;
	char line[256];

	snprintf(line, sizeof line, "\n%s\n", name);
	buf_init(&said, SAID_BYTES_MAX);
	buf_printf(&said, "\n");
	int rc = engine_run(args, &said, e);
	if (rc == 0 && !buf_ok(&said))
		rc = err_set(e, ERR_LIMIT, "the output of '%s %s' is too long", chosen.program,
			     args[0]);
	if (rc == 0)
		*ret_listed = strstr(buf_str(&said), line) != NULL;
	buf_done(&said);
	return rc;
}

int engine_has_container(const char *name, bool *ret_has, struct err *e)
{
	static const char *const args[] = {"ps", "--all", "--format", "{{.Names}}", NULL};

	return is_listed(args, name, ret_has, e);
}

int engine_has_network(const char *name, bool *ret_has, struct err *e)
{
	static const char *const args[] = {"network", "ls", "--format", "{{.Name}}", NULL};

	return is_listed(args, name, ret_has, e);
}

bool engine_lacks_local_image(const char *image)
{
	static const char *const list[] = {"images", "--quiet", NULL};
	const char *const inspect[] = {"image", "inspect", image, NULL};

	/* The listing shows that the engine itself works. */
	return strncmp(image, "localhost/", 10) == 0 && engine_run(inspect, NULL, NULL) != 0 &&
	       engine_run(list, NULL, NULL) == 0;
}

static void ask_docker_for_mode(void)
{
	static const char *const args[] = {"info", "--format",
					   "{{range .SecurityOptions}}{{println .}}{{end}}", NULL};

	is_listed(args, "name=rootless", &docker_is_rootless, NULL);
}

struct engine_user engine_user(uid_t uid, gid_t gid)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (engine_is_podman())
		return (struct engine_user){uid, gid, .keep_id = geteuid() != 0};
	pthread_once(&once, ask_docker_for_mode);
	if (docker_is_rootless)
		uid = gid = 0;
	return (struct engine_user){uid, gid, false};
}

static void ask_docker_for_api(void)
{
	static const char *const args[] = {"version", "--format", "{{.Server.APIVersion}}", NULL};
	struct buf said;

	buf_init(&said, SAID_BYTES_MAX);
	docker_takes_mac = engine_run(args, &said, NULL) || strverscmp(buf_str(&said), "1.44") >= 0;
	buf_done(&said);
}

bool engine_takes_mac(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (engine_is_podman())
		return true;
	pthread_once(&once, ask_docker_for_api);
	return docker_takes_mac;
}

static void ask_for_network_backend(void)
{
	static const char *const podman[] = {"info", "--format", "{{.Host.NetworkBackend}}", NULL};
	static const char *const docker[] = {"version", "--format",
					     "{{range .Server.Components}}{{println .Name}}{{end}}",
					     NULL};

	if (engine_is_podman())
		is_listed(podman, "cni", &may_use_cni, NULL);
	else
		is_listed(docker, "Podman Engine", &may_use_cni, NULL);
}

bool engine_takes_ip_range(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, ask_for_network_backend);
	return !may_use_cni;
}

static void *reap(void *ctx)
{
	engine_wait((pid_t)(intptr_t)ctx);
	return NULL;
}

int engine_begin(const char *const *args, struct err *e)
{
	const char *program;
	pid_t pid;
	int rc = engine_choose(&program, e), nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);

	if (rc == 0 && (rc = engine_spawn(program, args, nowhere, nowhere, &pid)))
		rc = err_sys(e, ERR_IO, rc, "cannot run %s", program);
	else if (rc == 0)
		control_thread(reap, (void *)(intptr_t)pid, NULL);
	if (nowhere >= 0)
		close(nowhere);
	return rc;
}

int engine_run_to(const char *const *args, int fd, struct err *e)
{
	const char *program;
	pid_t pid;
	int rc = engine_choose(&program, e);

	if (rc)
		return rc;
	int failed = engine_spawn(program, args, fd, fd, &pid);
	if (failed)
		return err_sys(e, ERR_IO, failed, "cannot run %s", program);
	return engine_wait(pid) == 0 ? 0 : err_set(e, ERR_IO, "%s %s failed", program, args[0]);
}
