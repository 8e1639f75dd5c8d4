#include "console/testing/load/deploy/compose_tool.h"

#include "common/clock.h"
#include "console/cluster/control/engine.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define ARGS_MAX 90
#define SOCKET_WAIT_MS 30000
#define IDLE_S "--time=60" /* podman's service exits when idle, in case we are killed */
#define STEP_US 200000

static bool works(const char *program, const char *first)
{
	const char *const args[] = {first ? first : "version", first ? "version" : NULL, NULL};
	int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
	pid_t pid;

	bool started = nowhere >= 0 && engine_spawn(program, args, nowhere, nowhere, &pid) == 0;
	if (nowhere >= 0)
		close(nowhere);
	return started && engine_wait(pid) == 0;
}

int compose_tool_find(struct compose_tool *t, const char *file, const char *project, struct err *e)
{
	memset(t, 0, sizeof *t);
	snprintf(t->file, sizeof t->file, "%s", file);
	snprintf(t->project, sizeof t->project, "%s", project);
	int rc = engine_choose(&t->engine, e);
	if (rc)
		return rc;
	const char *name = strrchr(t->engine, '/');
	t->podman = strcmp(name ? name + 1 : t->engine, "podman") == 0;
	if (works("docker", "compose")) {
		t->program = "docker";
		t->first = "compose";
	} else if (works("docker-compose", NULL)) {
		t->program = "docker-compose";
	} else {
		return err_set(
			e, ERR_NOT_FOUND,
			"%s is installed, but Compose is not; try 'apt install docker-compose'",
			t->engine);
	}
	return 0;
}

/* --- podman in docker's place --- */

static void end_service(struct compose_tool *t)
{
	if (!t->service)
		return;
	kill(t->service, SIGTERM);
	engine_wait(t->service);
	t->service = 0;
	unlink(t->socket);
	*strrchr(t->socket, '/') = 0;
	rmdir(t->socket);
	unsetenv("DOCKER_HOST");
}

static int begin_service(struct compose_tool *t, struct err *e)
{
	char address[sizeof t->socket + 8], dir[] = "/tmp/drover-load-XXXXXX";
	const char *const args[] = {"system", "service", IDLE_S, address, NULL};
	uint64_t end_ms = clock_mono_ms() + SOCKET_WAIT_MS;
	int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);

	if (nowhere < 0 || !mkdtemp(dir)) {
		int failed = errno;
		if (nowhere >= 0)
			close(nowhere);
		return err_sys(e, ERR_IO, failed, "cannot create a directory in /tmp");
	}
	snprintf(t->socket, sizeof t->socket, "%s/podman.sock", dir);
	snprintf(address, sizeof address, "unix://%s", t->socket);
	int failed = engine_spawn(t->engine, args, nowhere, nowhere, &t->service);
	close(nowhere);
	if (failed) {
		t->service = 0;
		rmdir(dir);
		return err_sys(e, ERR_IO, failed, "cannot run %s", t->engine);
	}
	setenv("DOCKER_HOST", address, 1);
	while (access(t->socket, F_OK) && clock_mono_ms() < end_ms)
		usleep(50000);
	return 0;
}

/* --- commands --- */

/* Waits for the end of a process, and does something meanwhile. */
static int attend(pid_t pid, void (*meanwhile)(void *ctx), void *ctx)
{
	siginfo_t ended = {0};

	while (meanwhile) {
		if (waitid(P_PID, (id_t)pid, &ended, WEXITED | WNOHANG | WNOWAIT) < 0 ||
		    ended.si_pid)
			break;
		meanwhile(ctx);
		usleep(STEP_US);
	}
	return engine_wait(pid);
}

int compose_tool_run(struct compose_tool *t, const char *const *args, void (*meanwhile)(void *ctx),
		     void *ctx, struct err *e)
{
	const char *all[ARGS_MAX + 1] = {0};
	size_t n = 0;
	pid_t pid;

	if (t->first)
		all[n++] = t->first;
	all[n++] = "--project-name";
	all[n++] = t->project;
	all[n++] = "--file";
	all[n++] = t->file;
	for (; *args && n < ARGS_MAX; args++)
		all[n++] = *args;
	int rc = t->podman ? begin_service(t, e) : 0;
	if (rc)
		return rc;
	int failed = engine_spawn(t->program, all, STDERR_FILENO, STDERR_FILENO, &pid);
	int code = failed ? -1 : attend(pid, meanwhile, ctx);
	end_service(t);
	if (failed)
		return err_sys(e, ERR_IO, failed, "cannot run %s", t->program);
	return code == 0
		       ? 0
		       : err_set(e, ERR_IO, "Compose failed; see its output above (exit %d)", code);
}

int compose_tool_container(const struct compose_tool *t, const char *service, char *ret_name,
			   size_t size, struct err *e)
{
	char project[128], name[160];
	const char *const args[] = {"ps",	"--all", "--quiet",    "--filter", project,
				    "--filter", name,	 "--no-trunc", NULL};
	struct buf said;

	snprintf(project, sizeof project, "label=com.docker.compose.project=%s", t->project);
	snprintf(name, sizeof name, "label=com.docker.compose.service%s%s", service ? "=" : "",
		 service ? service : "");
	buf_init(&said, 1u << 16);
	int rc = engine_run(args, &said, e);
	const char *id = buf_str(&said);
	size_t n = strcspn(id, "\n");
	if (rc == 0 && (n == 0 || n >= size))
		rc = err_set(e, ERR_NOT_FOUND, "there is no container for %s",
			     service ? service : t->project);
	if (rc == 0) {
		memcpy(ret_name, id, n);
		ret_name[n] = 0;
	}
	buf_done(&said);
	return rc;
}
