/* Workers as processes. This program is its own worker: run_local starts it again as "load worker",
 * and --as says what this worker does. */
#include "console/testing/load/run/run.h"

#include "common/clock.h"
#include "console/testing/load/run/join.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

static char dir[] = "/tmp/drover-run.XXXXXX";
static volatile sig_atomic_t interrupted;

/* --- the worker --- */

static void on_signal(int signal)
{
	(void)signal;
	interrupted = 1;
}

static bool worker_stopped(void)
{
	return interrupted != 0;
}

/* "--name=value" or "--name" "value"; "" if it is not there. */
static const char *given(int argc, char **argv, const char *name)
{
	size_t n = strlen(name);

	for (int i = 1; i < argc; i++) {
		if (strncmp(argv[i], name, n) == 0 && argv[i][n] == '=')
			return argv[i] + n + 1;
		if (strcmp(argv[i], name) == 0 && i + 1 < argc)
			return argv[i + 1];
	}
	return "";
}

/* The file that an endless worker makes when it has begun. */
static void begun_path(const char *worker, char *ret_path, size_t size)
{
	snprintf(ret_path, size, "%s/begun-%s", getenv("XDG_STATE_HOME"), worker);
}

static int be_worker(int argc, char **argv)
{
	const char *as = given(argc, argv, "--as"),
		   *metrics_path = given(argc, argv, "--metrics-output");
	struct worker_join_options o = {given(argc, argv, "--coordinator"),
					given(argc, argv, "--worker-id"), worker_stopped};
	struct result *r = calloc(1, sizeof *r);
	char mark[4200];
	struct join *j = NULL;
	struct err e = {0};

	signal(SIGINT, on_signal);
	if (strcmp(as, "refuse") == 0 && strcmp(o.worker, "worker-2") == 0) {
		fprintf(stderr, "line before\ndrover load worker: no such database\n");
		free(r);
		return 2;
	}
	if (join_new(&j, &o, &e) || join_begin(j, JOIN_POPULATE, 20000, &e)) {
		fprintf(stderr, "%s\n", e.text);
		join_free(j);
		free(r);
		return 1;
	}
	snprintf(mark, sizeof mark, "%s.mark", metrics_path);
	if (strcmp(as, "killed") == 0 && access(mark, F_OK) != 0) {
		fclose(fopen(mark, "w"));
		raise(SIGKILL);
	}
	if (strcmp(as, "killed-always") == 0)
		raise(SIGKILL);
	if (strcmp(as, "endless") == 0) {
		begun_path(o.worker, mark, sizeof mark);
		fclose(fopen(mark, "w"));
	}
	while (strcmp(as, "endless") == 0 && !interrupted)
		usleep(1000);
	snprintf(r->worker, sizeof r->worker, "%s", o.worker);
	r->success = !interrupted;
	r->started_ms = r->completed_ms = clock_wall_us() / 1000;
	r->populate.present = true;
	r->populate.duration_ms = 1000;
	r->populate.counts.rows = (uint64_t)atoi(given(argc, argv, "--row-count"));
	int rc = result_write(r, metrics_path, &e);
	/* One that loses the coordinator at the end has its file. */
	if (strcmp(as, "silent") != 0)
		join_finish(j, r, 20000, &e);
	join_free(j);
	result_free(r);
	return rc || interrupted ? 1 : 0;
}

/* --- tests --- */

static bool stops; /* as soon as two endless workers have begun */

static bool stopped(void)
{
	char first[300], second[300];

	begun_path("worker-1", first, sizeof first);
	begun_path("worker-2", second, sizeof second);
	return stops && access(first, F_OK) == 0 && access(second, F_OK) == 0;
}

static void go_on(void)
{
	stops = false;
}

static struct aggregate *run(const char *as, uint32_t workers_n, bool *ret_stopped)
{
	char flag[64];
	const char *arguments[] = {flag, "--row-count=50", NULL};
	struct limits l = {0};
	struct run_options o = {
		.arguments = arguments,
		.workers_n = workers_n,
		.source = "test",
		.results_dir = dir,
		.listen = "127.0.0.1:0",
		.interval_ms = 1000,
		.limits = &l,
		.stopped = stopped,
		.go_on = go_on,
	};
	struct aggregate *a = NULL;
	struct err e = {0};

	snprintf(flag, sizeof flag, "--as=%s", as);
	if (run_local(&o, &a, ret_stopped, &e))
		fail_msg("%s", e.text);
	return a;
}

static void workers_run_to_their_end(void **state)
{
	bool early = true;
	struct aggregate *a = run("well", 3, &early), *read;

	(void)state;
	assert_false(early);
	assert_true(aggregate_succeeded(a));
	assert_int_equal(a->populate.counts.rows, 150);
	aggregate_free(a);
	assert_int_equal(aggregate_read(&read, dir, 0, NULL), 0);
	assert_int_equal(read->workers_n, 3);
	aggregate_free(read);
	/* The next test is smaller, and nothing of this one is in it. */
	aggregate_free(run("silent", 1, &early));
	assert_int_equal(aggregate_read(&read, dir, 0, NULL), 0);
	assert_int_equal(read->workers_n, 1);
	assert_true(aggregate_succeeded(read));
	aggregate_free(read);
}

static void one_that_is_killed_is_started_again(void **state)
{
	bool early;
	struct aggregate *a = run("killed", 2, &early);

	(void)state;
	assert_true(aggregate_succeeded(a));
	assert_int_equal(a->populate.counts.rows, 100);
	aggregate_free(a);
}

static void but_not_for_ever(void **state)
{
	bool early;
	struct aggregate *a = run("killed-always", 1, &early);

	(void)state;
	assert_int_equal(a->workers[0].state, WORKER_FAILED);
	assert_non_null(strstr(a->workers[0].why, "signal 9"));
	aggregate_free(a);
}

static void one_that_refuses_is_named_with_its_reason(void **state)
{
	bool early;
	struct aggregate *a = run("refuse", 2, &early);

	(void)state;
	assert_int_equal(a->workers[0].state, WORKER_FAILED);
	assert_non_null(strstr(a->workers[0].why, "another worker failed before the start"));
	assert_int_equal(a->workers[1].state, WORKER_FAILED);
	assert_non_null(strstr(a->workers[1].why, "exited with code 2: no such database"));
	aggregate_free(a);
}

static void an_interrupt_ends_all_and_keeps_the_results(void **state)
{
	bool early = false;

	(void)state;
	stops = true;
	struct aggregate *a = run("endless", 2, &early);
	assert_true(early);
	assert_int_equal(a->populate.counts.rows, 100);
	assert_int_equal(a->workers[1].state, WORKER_FAILED);
	aggregate_free(a);
}

static int make_dir(void **state)
{
	(void)state;
	/* Nothing of whoever runs the tests is touched. */
	return mkdtemp(dir) && setenv("XDG_STATE_HOME", dir, 1) == 0 ? 0 : -1;
}

static int remove_dir(void **state)
{
	char command[100];

	(void)state;
	snprintf(command, sizeof command, "rm -rf '%s'", dir);
	return system(command);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(workers_run_to_their_end),
		cmocka_unit_test(one_that_is_killed_is_started_again),
		cmocka_unit_test(but_not_for_ever),
		cmocka_unit_test(one_that_refuses_is_named_with_its_reason),
		cmocka_unit_test(an_interrupt_ends_all_and_keeps_the_results),
	};

	if (argc > 2 && strcmp(argv[1], "load") == 0 && strcmp(argv[2], "worker") == 0)
		return be_worker(argc, argv);
	return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
