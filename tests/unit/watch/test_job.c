/* Commands as processes: what they get, what they say, how they end. */
#include "tests/unit/kits/fake_drover.h"

#include <setjmp.h>
#include <spawn.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include <cmocka.h>

static struct jobs *jobs;
static struct {
	unsigned n;
	int code;
	char *out, *errors;
	bool running;
} ended;

static char *text_of(const struct buf *b)
{
	return strndup(b->len ? (const char *)b->data : "", b->len);
}

static void take_end(void *ctx, const struct ui_job *job)
{
	(void)ctx;
	free(ended.out);
	free(ended.errors);
	ended.n++;
	ended.code = job->code;
	ended.running = job->running;
	ended.out = text_of(&job->out);
	ended.errors = text_of(&job->errors);
}

static uint32_t start(const char *name, const char *argument, const char *input)
{
	const char *argv[] = {name, argument, NULL};
	struct err e = {0};
	uint32_t id;

	assert_int_equal(
		jobs_start(jobs, argument ? 2 : 1, argv, name, input, take_end, NULL, &id, &e), 0);
	return id;
}

static void await_ends(unsigned n)
{
	while (ended.n < n)
		fake_drover_await(jobs);
}

static void a_command_is_told_its_cluster_and_its_output_is_kept(void **state)
{
	(void)state;
	uint32_t id = start("status", "--json", NULL);
	assert_string_equal(jobs_find(jobs, id)->text, "status");
	assert_true(jobs_at(jobs, 0)->running);
	await_ends(1);
	assert_string_equal(ended.out, "one\ntwo\nthree\n");
	assert_string_equal(ended.errors, "");
	assert_int_equal(ended.code, 0);
	assert_false(ended.running);
	assert_string_equal(fake_drover_calls(), "status -c x.ini --json\n");
	assert_null(jobs_at(jobs, 0));
	assert_null(jobs_find(jobs, id));
}

static void errors_and_exit_codes_are_told_apart_from_output(void **state)
{
	(void)state;
	start("verify", NULL, NULL);
	await_ends(1);
	assert_int_equal(ended.code, 1);
	assert_string_equal(ended.out, "");
	assert_string_equal(ended.errors, "drover verify: they differ\n");
}

static void a_command_has_neither_terminal_nor_colours(void **state)
{
	(void)state;
	start("help", NULL, NULL);
	await_ends(1);
	assert_string_equal(ended.out, "no terminal, 1\n");
}

static void input_of_any_length_reaches_the_command(void **state)
{
	size_t n = 300000;
	char *text = malloc(n + 1);

	(void)state;
	memset(text, 'x', n);
	text[n] = 0;
	start("wal", NULL, text);
	await_ends(1);
	assert_string_equal(ended.out, text);
	free(text);
	start("wal", NULL, NULL);
	await_ends(2);
	assert_string_equal(ended.out, "");
}

static void of_endless_output_whole_lines_at_the_end_are_kept(void **state)
{
	(void)state;
	start("logs", NULL, NULL);
	await_ends(1);
	size_t n = strlen(ended.out);
	assert_in_range(n, JOB_BYTES_MAX / 4, JOB_BYTES_MAX);
	assert_memory_equal(ended.out, "a line of a log\n", 16);
	assert_string_equal(ended.out + n - 9, "the last\n");
}

static void an_interrupt_reaches_the_command_it_is_for(void **state)
{
	(void)state;
	uint32_t first = start("stress", NULL, NULL), second = start("stress", NULL, NULL);
	while (jobs_find(jobs, first)->out.len == 0 || jobs_find(jobs, second)->out.len == 0)
		fake_drover_await(jobs);
	assert_ptr_equal(jobs_at(jobs, 1), jobs_find(jobs, second));
	jobs_interrupt(jobs, first);
	await_ends(1);
	assert_int_equal(ended.code, 130);
	assert_string_equal(ended.out, "begun\ninterrupted\n");
	assert_null(jobs_find(jobs, first));
	assert_non_null(jobs_find(jobs, second));
}

static void only_so_many_run_at_once(void **state)
{
	const char *argv[] = {"stress"};
	struct err e = {0};

	(void)state;
	for (int i = 0; i < JOBS_MAX; i++)
		start("stress", NULL, NULL);
	assert_int_equal(jobs_start(jobs, 1, argv, "stress", NULL, take_end, NULL, NULL, &e),
			 ERR_BUSY);
}

/* POSIX also allows a missing program to be reported only by exit code 127, as under qemu-user. */
static bool spawning_reports_missing_programs(void)
{
	char path[] = "/nowhere/drover", *argv[] = {path, NULL}, *none[] = {NULL};
	pid_t pid;

	if (posix_spawn(&pid, path, NULL, NULL, argv, none) != 0)
		return true;
	waitpid(pid, NULL, 0);
	return false;
}

static void a_program_that_is_not_there_is_an_error(void **state)
{
	const char *argv[] = {"status"};
	struct err e = {0};

	(void)state;
	if (!spawning_reports_missing_programs())
		skip();
	struct jobs *none = jobs_new("/nowhere/drover", "");
	assert_int_equal(jobs_start(none, 1, argv, "status", NULL, take_end, NULL, NULL, &e),
			 ERR_IO);
	assert_non_null(strstr(e.text, "cannot start /nowhere/drover"));
	assert_null(jobs_at(none, 0));
	jobs_free(none);
}

static int set_up(void **state)
{
	(void)state;
	memset(&ended, 0, sizeof ended);
	jobs = jobs_new(fake_drover_begin(), "x.ini");
	return jobs ? 0 : -1;
}

static int tear_down(void **state)
{
	(void)state;
	jobs_free(jobs);
	fake_drover_end();
	free(ended.out);
	free(ended.errors);
	return 0;
}

#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_command_is_told_its_cluster_and_its_output_is_kept),
		T(errors_and_exit_codes_are_told_apart_from_output),
		T(a_command_has_neither_terminal_nor_colours),
		T(input_of_any_length_reaches_the_command),
		T(of_endless_output_whole_lines_at_the_end_are_kept),
		T(an_interrupt_reaches_the_command_it_is_for),
		T(only_so_many_run_at_once),
		T(a_program_that_is_not_there_is_an_error),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
