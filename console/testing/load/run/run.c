#include "console/testing/load/run/run.h"

#include "common/clock.h"
#include "console/cli/running_load.h"
#include "console/cluster/control/child.h"
#include "console/cluster/control/ports.h"
#include "console/testing/load/result/results_dir.h"
#include "console/testing/load/run/watch.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define MISSING_AFTER_MS 60000
#define USUAL_PORT 9090	      /* of the coordinator */
#define PAUSE_MS 1000	      /* before a worker is started again */
#define END_PATIENCE_MS 30000 /* for requests under way, after ^C */

struct process {
	pid_t pid; /* 0: it does not run */
	unsigned restarts;
	uint64_t again_ms; /* when to start it again; 0: not */
};

struct test_run {
	const struct run_options *o;
	struct coordinator *coordinator;
	struct process *processes;
	bool ending;
};

static void worker_path(const struct test_run *r, uint32_t worker, const char *extension,
			char *ret_path, size_t size)
{
	snprintf(ret_path, size, "%s/worker-%u.%s", r->o->results_dir, worker, extension);
}

/* --- processes --- */

static int start_process(struct test_run *r, uint32_t worker, struct err *e)
{
	char name[32], json_path[4200], log_path[4200], workers[16];
	const char *own[] = {"drover",
			     "load",
			     "worker",
			     "--worker-id",
			     name,
			     "--workers",
			     workers,
			     "--metrics-output",
			     json_path,
			     "--coordinator",
			     coordinator_address(r->coordinator)};
	const char *arguments[RUN_ARGUMENTS_MAX + 12];
	size_t n = sizeof own / sizeof own[0];

	snprintf(name, sizeof name, "worker-%u", worker);
	snprintf(workers, sizeof workers, "%u", r->o->workers_n);
	worker_path(r, worker, "json", json_path, sizeof json_path);
	worker_path(r, worker, "log", log_path, sizeof log_path);
	memcpy(arguments, own, sizeof own);
	for (size_t i = 0; r->o->arguments[i]; i++) {
		if (i == RUN_ARGUMENTS_MAX)
			return err_set(e, ERR_LIMIT, "too many arguments for a worker");
		arguments[n++] = r->o->arguments[i];
	}
	arguments[n] = NULL;
	pid_t pid = child_start(arguments, log_path);
	if (pid < 0)
		return err_sys(e, ERR_IO, errno, "cannot start %s", name);
	r->processes[worker - 1].pid = pid;
	return 0;
}

/* The last line that it has written, which says why it ended. */
static void last_words(const struct test_run *r, uint32_t worker, char *ret_text, size_t size)
{
	char path[4200], tail[2048];
	size_t n = 0;

	worker_path(r, worker, "log", path, sizeof path);
	FILE *f = fopen(path, "re");
	if (f) {
		if (fseek(f, -(long)(sizeof tail - 1), SEEK_END))
			rewind(f);
		n = fread(tail, 1, sizeof tail - 1, f);
		fclose(f);
	}
	while (n > 0 && tail[n - 1] == '\n')
		n--;
	tail[n] = 0;
	const char *line = strrchr(tail, '\n');
	line = line ? line + 1 : tail;
	if (strncmp(line, "drover load worker: ", 20) == 0)
		line += 20;
	snprintf(ret_text, size, "%.*s", (int)size - 1, line);
}

/* A worker's file counts, also if the coordinator did not hear of it. */
static bool take_result(struct test_run *r, uint32_t worker)
{
	char path[4200];
	struct result *result;

	worker_path(r, worker, "json", path, sizeof path);
	return result_read(&result, path, NULL) == 0 &&
	       coordinator_take(r->coordinator, worker, result) == 0;
}

static void give_up(struct test_run *r, uint32_t worker, const char *how)
{
	char words[300], why[ERR_TEXT_MAX];

	last_words(r, worker, words, sizeof words);
	snprintf(why, sizeof why, "%s%s%s (%s/worker-%u.log)", how, words[0] ? ": " : "", words,
		 r->o->results_dir, worker);
	coordinator_give_up(r->coordinator, worker, why);
}

static void process_ended(struct test_run *r, uint32_t worker, int status)
{
	struct process *p = &r->processes[worker - 1];
	char how[100];

	p->pid = 0;
	if (WIFEXITED(status)) {
		if (take_result(r, worker))
			return;
		snprintf(how, sizeof how, "it exited with code %d", WEXITSTATUS(status));
		give_up(r, worker, how);
		return;
	}
	snprintf(how, sizeof how, "it was killed by signal %d (%s)", WTERMSIG(status),
		 strsignal(WTERMSIG(status)));
	if (r->ending || p->restarts == RUN_RESTARTS_MAX) {
		give_up(r, worker, how);
		return;
	}
	p->restarts++;
	p->again_ms = clock_mono_ms() + PAUSE_MS;
	coordinator_tell(r->coordinator, "worker-%u: %s; restarting it (%u of %d)", worker, how,
			 p->restarts, RUN_RESTARTS_MAX);
}

/* Reaps ended workers and restarts those that are due. Returns how many run or await a restart. */
static uint32_t look_after(struct test_run *r)
{
	uint32_t n = 0;
	struct err e = {0};
	int status;

	for (uint32_t i = 1; i <= r->o->workers_n; i++) {
		struct process *p = &r->processes[i - 1];
		if (p->pid && waitpid(p->pid, &status, WNOHANG) == p->pid)
			process_ended(r, i, status);
		if (p->again_ms && clock_mono_ms() >= p->again_ms) {
			p->again_ms = 0;
			if (start_process(r, i, &e))
				coordinator_give_up(r->coordinator, i, e.text);
		}
		n += p->pid || p->again_ms;
	}
	return n;
}

static bool goes_on(void *ctx)
{
	struct test_run *r = ctx;

	return look_after(r) > 0 && !r->o->stopped();
}

static void signal_all(const struct test_run *r, int signal)
{
	for (uint32_t i = 0; i < r->o->workers_n; i++) {
		if (r->processes[i].pid)
			kill(r->processes[i].pid, signal);
	}
}

/* Lets all workers end in order: requests under way are finished, and results written. */
static void end_all(struct test_run *r)
{
	uint64_t until_ms = clock_mono_ms() + END_PATIENCE_MS;

	r->ending = true;
	for (uint32_t i = 0; i < r->o->workers_n; i++) {
		if (r->processes[i].again_ms)
			coordinator_give_up(r->coordinator, i + 1, "it was not restarted");
		r->processes[i].again_ms = 0;
	}
	signal_all(r, SIGINT);
	while (look_after(r) > 0 && clock_mono_ms() < until_ms)
		usleep(20000);
	signal_all(r, SIGKILL);
	while (look_after(r) > 0)
		usleep(20000);
}

/* --- all of it --- */

static int start_all(struct test_run *r, struct err *e)
{
	int rc = 0;

	for (uint32_t i = 1; i <= r->o->workers_n && !rc; i++)
		rc = start_process(r, i, e);
	return rc;
}

/* Another program may take a free port first: then the next one is tried. */
static int listen_nearby(struct test_run *r, struct coordinator_options *c, struct err *e)
{
	char address[32];
	int rc;

	c->listen = address;
	for (uint16_t port = USUAL_PORT;; port++) {
		port = port_free_from(port);
		snprintf(address, sizeof address, "127.0.0.1:%u", port);
		rc = coordinator_new(&r->coordinator, c, e);
		if (rc == 0 || port == 0 || port > USUAL_PORT + 1000)
			break;
	}
	c->listen = NULL;
	return rc;
}

int run_local(const struct run_options *o, struct aggregate **ret_aggregate, bool *ret_stopped,
	      struct err *e)
{
	struct test_run r = {.o = o};
	struct coordinator_options c = {
		.listen = o->listen,
		.workers_n = o->workers_n,
		.missing_after_ms = MISSING_AFTER_MS,
		.limits = o->limits,
		.all_or_none = true,
	};
	char older[64] = "";
	int lock = -1, announcement = -1;
	int rc = o->listen ? coordinator_new(&r.coordinator, &c, e) : listen_nearby(&r, &c, e);

	if (!rc)
		rc = results_dir_open(o->results_dir, o->workers_n, o->source, o->appends, &lock,
				      older, e);
	if (!rc && !(r.processes = calloc(o->workers_n, sizeof *r.processes)))
		rc = err_set(e, ERR_NOMEM, "no memory for %u workers", o->workers_n);
	if (!rc && older[0])
		fprintf(stderr, "Moved earlier results to %s/%s\n", o->results_dir, older);
	if (!rc) {
		fprintf(stderr, "%u workers; the report is at http://%s/\n", o->workers_n,
			coordinator_address(r.coordinator));
		announcement = running_load_begin(coordinator_address(r.coordinator));
		rc = start_all(&r, e);
		if (!rc)
			watch(&(struct watch_options){.coordinator = r.coordinator,
						      .interval_ms = o->interval_ms,
						      .rows = o->rows,
						      .goes_on = goes_on,
						      .ctx = &r});
		*ret_stopped = o->stopped();
		if (*ret_stopped) {
			fprintf(stderr,
				"Stopping the workers; press ^C again to exit without waiting\n");
			o->go_on();
		}
		end_all(&r);
		*ret_aggregate = rc ? NULL : coordinator_look(r.coordinator);
		if (!rc && !*ret_aggregate)
			rc = err_set(e, ERR_NOMEM, "no memory for the results");
	}
	running_load_end(announcement);
	coordinator_free(r.coordinator);
	free(r.processes);
	if (lock >= 0)
		close(lock);
	return rc;
}
