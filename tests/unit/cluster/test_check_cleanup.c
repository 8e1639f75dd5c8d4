/* The cleanup puts away what a killed program leaves, and nothing else. */
#include "console/cluster/control/cleanup.h"

#include <setjmp.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <cmocka.h>

extern char **environ;

/* A directory like a cluster's, with a process that looks like its agent. */
struct site {
	char directory[64];
	pid_t pid;
};

static pid_t spawn_named(const char *name)
{
	char shell[] = "sh", flag[] = "-c", loop[] = "while :; do sleep 1; done", copy[200];
	char *argv[] = {shell, flag, loop, copy, NULL};
	pid_t pid;

	snprintf(copy, sizeof copy, "%s", name);
	assert_int_equal(posix_spawnp(&pid, "sh", NULL, NULL, argv, environ), 0);
	return pid;
}

static void put_file(const char *directory, const char *name, long number)
{
	char path[200];

	snprintf(path, sizeof path, "%s/%s", directory, name);
	FILE *f = fopen(path, "w");
	assert_non_null(f);
	fprintf(f, "%ld\n", number);
	fclose(f);
}

static void make_site(struct site *s, pid_t other)
{
	char path[200];

	strcpy(s->directory, "/tmp/test_cleanup.XXXXXX");
	assert_non_null(mkdtemp(s->directory));
	snprintf(path, sizeof path, "%s/node1", s->directory);
	mkdir(path, 0700);
	snprintf(path, sizeof path, "%s/node2", s->directory);
	mkdir(path, 0700);
	s->pid = spawn_named(s->directory);
	put_file(s->directory, "node1/droverd.pid", s->pid);
	/* A pid file that names somebody else's process by now. */
	put_file(s->directory, "node2/droverd.pid", other);
	put_file(s->directory, "node2/data", 1);
}

static void nap(void)
{
	nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
}

static bool exists(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0;
}

static bool ended(pid_t pid)
{
	int status;

	return waitpid(pid, &status, WNOHANG) == pid && WIFSIGNALED(status);
}

/* A child that starts a cleanup, gives it `watch`, takes `forget` back, and dies hard. */
static void die_with(const char *watch, const char *forget)
{
	pid_t child = fork();
	int status;

	assert_true(child >= 0);
	if (child == 0) {
		if (cleanup_start(NULL))
			_exit(1);
		cleanup_watch(watch);
		cleanup_watch(forget);
		cleanup_forget(forget);
		raise(SIGKILL);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFSIGNALED(status));
}

static void a_killed_programs_agents_and_files_go(void **state)
{
	struct site left, kept;
	pid_t stranger = spawn_named("stranger");

	(void)state;
	make_site(&left, stranger);
	make_site(&kept, stranger);
	die_with(left.directory, kept.directory);
	while (exists(left.directory))
		nap();
	while (!ended(left.pid))
		nap();
	assert_true(exists(kept.directory));
	assert_int_equal(kill(kept.pid, 0), 0);
	assert_false(ended(kept.pid));
	assert_false(ended(stranger));

	cleanup_kill_agents(kept.directory);
	while (!ended(kept.pid))
		nap();
	assert_true(exists(kept.directory));
	assert_false(ended(stranger));
	cleanup_clean(kept.directory);
	assert_false(exists(kept.directory));
	kill(stranger, SIGKILL);
	waitpid(stranger, NULL, 0);
}

static void removing_does_not_follow_links(void **state)
{
	char directory[] = "/tmp/test_cleanup.XXXXXX", other[] = "/tmp/test_janitor.XXXXXX",
	     link[64];

	(void)state;
	assert_non_null(mkdtemp(directory));
	assert_non_null(mkdtemp(other));
	put_file(other, "precious", 1);
	snprintf(link, sizeof link, "%s/link", directory);
	assert_int_equal(symlink(other, link), 0);
	cleanup_remove(directory);
	assert_false(exists(directory));
	snprintf(link, sizeof link, "%s/precious", other);
	assert_true(exists(link));
	cleanup_remove(other);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_killed_programs_agents_and_files_go),
		cmocka_unit_test(removing_does_not_follow_links),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
