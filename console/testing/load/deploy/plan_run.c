#include "console/testing/load/deploy/plan_run.h"

#include "common/clock.h"
#include "common/crc32c.h"
#include "common/listen.h"
#include "console/cli/running_load.h"
#include "console/cluster/control/engine.h"
#include "console/cluster/control/ports.h"
#include "console/testing/load/deploy/compose_tool.h"
#include "console/testing/load/deploy/plan_files.h"

#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define STEP_US 200000
#define CHECK_EVERY_MS 1000
#define STOPPED_AT_ONCE 64
#define ADDRESS_MAX 64

struct plan_run {
	const struct plan_run_options *o;
	struct deploy_plan *plan;
	struct compose_tool tool;
	char database[80]; /* its container; "": not known yet */
	uint64_t next_check_ms;
	bool stopped;
};

/* Engines publish ports only at numeric addresses, and report a port in use after the database has
 * started. Listening for a moment checks the address, resolves its name and replaces port 0. */
static int choose_address(const char *listen, char ret_address[ADDRESS_MAX], struct err *e)
{
	char host[INET6_ADDRSTRLEN], port[8];
	struct sockaddr_storage at = {0};
	socklen_t size = sizeof at;
	int fd;

	if (!listen) {
		snprintf(ret_address, ADDRESS_MAX, "127.0.0.1:%u",
			 port_free_from(PLAN_AGGREGATOR_PORT));
		return 0;
	}
	int rc = listen_tcp("--listen", listen, &fd, NULL);
	if (rc == ERR_CONFIG)
		return err_set(e, ERR_INVALID,
			       "--listen must look like 127.0.0.1:9090, not '%.80s'", listen);
	if (rc)
		return err_set(e, rc,
			       "cannot listen on %s: the port is in use, or the address is not "
			       "local; choose another with --listen",
			       listen);
	if (getsockname(fd, (struct sockaddr *)&at, &size) ||
	    getnameinfo((struct sockaddr *)&at, size, host, sizeof host, port, sizeof port,
			NI_NUMERICHOST | NI_NUMERICSERV))
		rc = err_set(e, ERR_IO, "--listen %s cannot be published; use an IP address",
			     listen);
	else if (listen[0] == '*')
		snprintf(ret_address, ADDRESS_MAX, "0.0.0.0:%s", port);
	else
		snprintf(ret_address, ADDRESS_MAX, at.ss_family == AF_INET6 ? "[%s]:%s" : "%s:%s",
			 host, port);
	close(fd);
	return rc;
}

int plan_run_check(const struct plan_options *o, struct err *e)
{
	struct compose_tool t;
	struct err why = {0};
	char address[ADDRESS_MAX];
	struct deploy_plan *p;
	int rc = choose_address(o->listen, address, e);

	if (rc == 0)
		rc = plan_make(&p, o, e);
	if (rc)
		return rc;
	plan_free(p);
	rc = compose_tool_find(&t, "", "", &why);
	/* Compose would try to pull a missing localhost/ image from a nonexistent registry. */
	if (rc == 0 && engine_lacks_local_image(o->image))
		rc = err_set(
			&why, ERR_NOT_FOUND,
			"image %s not found; build it from the sources with 'make image-load', or "
			"choose another with --image",
			o->image);
	if (rc)
		err_set(e, rc,
			"%s. To run without containers, give an existing database, or a directory "
			"for files, with --connection-string",
			why.text);
	return rc;
}

/* Finds the database's container. Returns false while it has none, or if the test has none. */
static bool find_database(struct plan_run *r)
{
	const struct plan_service *first = &r->plan->services[0];

	return r->database[0] || (first->life == PLAN_LASTING &&
				  compose_tool_container(&r->tool, first->name, r->database,
							 sizeof r->database, NULL) == 0);
}

/* Podman relies on systemd to run health checks. Without systemd they are run from here, or Compose
 * would wait for ever. */
static void check_health(void *ctx)
{
	struct plan_run *r = ctx;
	const char *const args[] = {"healthcheck", "run", r->database, NULL};

	if (!r->tool.podman || access("/run/systemd/system", F_OK) == 0 ||
	    clock_mono_ms() < r->next_check_ms)
		return;
	if (find_database(r))
		engine_run(args, NULL, NULL);
	r->next_check_ms = clock_mono_ms() + CHECK_EVERY_MS;
}

/* Workers would wait for minutes for a database that did not start, or was ended for its memory. */
static int check_database(struct plan_run *r, struct err *e)
{
	const char *const inspect[] = {"inspect", "--format", "{{.State.Running}}", r->database,
				       NULL};
	const char *const logs[] = {"logs", "--tail", "10", r->database, NULL};
	struct buf said;

	if (clock_mono_ms() < r->next_check_ms || !find_database(r))
		return 0;
	r->next_check_ms = clock_mono_ms() + 2 * CHECK_EVERY_MS;
	buf_init(&said, 1u << 16);
	bool ended =
		engine_run(inspect, &said, NULL) == 0 && strncmp(buf_str(&said), "false", 5) == 0;
	buf_done(&said);
	if (!ended)
		return 0;
	engine_run_to(logs, STDERR_FILENO, NULL);
	return err_set(e, ERR_IO, "%s exited before its workers; its last output is above",
		       r->plan->services[0].name);
}

static int down(struct plan_run *r, struct err *e)
{
	static const char *const args[] = {"down",	"--volumes", "--remove-orphans",
					   "--timeout", "10",	     NULL};

	return compose_tool_run(&r->tool, args, NULL, NULL, e);
}

/* Workers end in order and report what they have; the database stays until then. */
static void stop_workers(struct plan_run *r)
{
	const struct deploy_plan *p = r->plan;
	const char *args[STOPPED_AT_ONCE + 4] = {"stop", "--timeout", "30"};

	for (size_t i = 0, n = 3; i < p->services_n; i++) {
		if (p->services[i].retries)
			args[n++] = p->services[i].name;
		if (n > 3 && (n == STOPPED_AT_ONCE + 3 || i + 1 == p->services_n)) {
			args[n] = NULL;
			compose_tool_run(&r->tool, args, NULL, NULL, NULL);
			n = 3;
		}
	}
}

/* Shows what the aggregator tells, until it ends, which it does after the last worker. */
static int follow(struct plan_run *r, struct err *e)
{
	char id[80];
	const char *const args[] = {"logs", "--follow", id, NULL};
	int rc = compose_tool_container(&r->tool, "aggregator", id, sizeof id, e);
	int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
	siginfo_t ended = {0};
	pid_t pid = 0;

	/* Discard the aggregator's stdout: its result is rebuilt here from the workers' files. */
	if (rc == 0 && engine_spawn(r->tool.engine, args, nowhere, STDERR_FILENO, &pid))
		rc = err_set(e, ERR_IO, "cannot run %s logs", r->tool.engine);
	if (nowhere >= 0)
		close(nowhere);
	if (rc)
		return rc;
	while (waitid(P_PID, (id_t)pid, &ended, WEXITED | WNOHANG | WNOWAIT) == 0 &&
	       !ended.si_pid) {
		if (rc == 0 && !r->stopped && (rc = check_database(r, e)))
			kill(pid, SIGTERM);
		if (!r->stopped && r->o->stopped()) {
			r->stopped = true;
			r->o->go_on();
			fprintf(stderr, "Stopping the workers\n");
			stop_workers(r);
		} else if (r->stopped && r->o->stopped()) {
			kill(pid, SIGTERM);
		}
		usleep(STEP_US);
	}
	engine_wait(pid);
	return rc;
}

static int begin(struct plan_run *r, const char *dir, const char *project, struct err *e)
{
	static const char *const up[] = {"up", "--detach", NULL};
	char file[PATH_MAX + 64], id[80];
	struct buf names;

	snprintf(file, sizeof file, "%s/" PLAN_COMPOSE_FILE, dir);
	int rc = compose_tool_find(&r->tool, file, project, e);
	buf_init(&names, 1u << 20);
	if (rc == 0)
		rc = plan_files_write(r->plan, dir, PLAN_COMPOSE, false, &names, e);
	buf_done(&names);
	/* Remove the containers of an interrupted run, whose data would be taken for this run's. */
	if (rc == 0 && compose_tool_container(&r->tool, NULL, id, sizeof id, NULL) == 0)
		rc = down(r, e);
	if (rc)
		return rc;
	for (size_t i = 0; i < r->plan->notes_n; i++)
		fprintf(stderr, "%s\n", r->plan->notes[i]);
	rc = compose_tool_run(&r->tool, up, check_health, r, e);
	if (rc && !r->o->keep)
		down(r, NULL);
	return rc;
}

static void tell_how_to_remove(const struct plan_run *r)
{
	const struct compose_tool *t = &r->tool;

	fprintf(stderr, "The containers still exist. To remove them:\n  ");
	if (t->podman)
		fprintf(stderr,
			"podman rm --force --volumes $(podman ps --all --quiet --filter "
			"label=com.docker.compose.project=%s)\n",
			t->project);
	else
		fprintf(stderr, "%s%s --project-name %s --file '%s' down --volumes\n", t->program,
			t->first ? " compose" : "", t->project, t->file);
}

int plan_run(const struct plan_run_options *o, bool *ret_stopped, struct err *e)
{
	struct plan_options options = *o->plan;
	struct plan_run r = {.o = o};
	char results[PATH_MAX], own_dir[PATH_MAX + 16], project[64], address[ADDRESS_MAX];
	const char *dir = o->output_dir ? o->output_dir : own_dir;

	if (!realpath(o->results_dir, results))
		return err_set(e, ERR_IO, "%s cannot be used as the results directory",
			       o->results_dir);
	snprintf(own_dir, sizeof own_dir, "%s/containers", results);
	/* The project's name comes from the results directory, which no running test shares. */
	snprintf(project, sizeof project, PLAN_NAME "-%08x", crc32c(0, own_dir, strlen(own_dir)));
	options.results = results;
	options.listen = address;
	int rc = choose_address(o->plan->listen, address, e);
	if (rc == 0)
		rc = plan_make(&r.plan, &options, e);
	if (rc == 0)
		rc = begin(&r, dir, project, e);
	if (rc == 0) {
		fprintf(stderr, "The report is at http://%s/\n", address);
		int announcement = running_load_begin(address);
		rc = follow(&r, e);
		running_load_end(announcement);
		if (o->keep)
			tell_how_to_remove(&r);
		else if (down(&r, rc ? NULL : e) && rc == 0)
			rc = ERR_IO;
	}
	for (size_t i = 0; rc == 0 && i < r.plan->volumes_n; i++) {
		if (r.plan->volumes[i].directory && r.plan->volumes[i].shared)
			fprintf(stderr, "The files are in %s/%s\n", dir, r.plan->volumes[i].name);
	}
	*ret_stopped = r.stopped;
	plan_free(r.plan);
	return rc;
}
