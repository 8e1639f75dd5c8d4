/* The console's SQL prompt, with a program in place of `drover sql` that writes down what it is
 * sent and answers what the test has laid there. */
#include "console/cluster/control/cleanup.h"
#include "console/watch/ui/job.h"
#include "console/watch/ui/ui.h"
#include "tests/unit/kits/model_kit.h"
#include "tests/unit/kits/screen_kit.h"

#include <curses.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

static char directory[64];
static struct ui *ui;
static char *screen;

static void write_file(const char *name, const char *text)
{
	char path[128];
	FILE *f;

	snprintf(path, sizeof path, "%s/%s", directory, name);
	f = fopen(path, "w");
	assert_non_null(f);
	fputs(text, f);
	assert_int_equal(fclose(f), 0);
	chmod(path, 0700);
}

static const char *sent(const char *name)
{
	static char text[4096];
	char path[128];

	snprintf(path, sizeof path, "%s/%s", directory, name);
	FILE *f = fopen(path, "r");
	size_t n = f ? fread(text, 1, sizeof text - 1, f) : 0;
	text[n] = 0;
	if (f)
		fclose(f);
	return text;
}

static int open_view(bool read_only, bool replay)
{
	struct ui_options o = {
		.model = model_new(), .view = "sql", .read_only = read_only, .replay = replay};
	struct model_kit kit = {0};
	struct err e = {0};
	char program[128];

	snprintf(directory, sizeof directory, "/tmp/drover-view-XXXXXX");
	assert_non_null(mkdtemp(directory));
	setenv("XDG_STATE_HOME", directory, 1);
	write_file("drover", "#!/bin/sh\n"
			     "cd \"${0%/*}\"\n"
			     "echo \"$@\" >arguments\n"
			     "cat >input\n"
			     "cat errors >&2\n"
			     "cat rows\n"
			     "test ! -s errors\n");
	write_file("rows", "");
	write_file("errors", "");
	snprintf(program, sizeof program, "%s/drover", directory);
	o.jobs = jobs_new(program, "");
	assert_non_null(o.jobs);
	model_kit_begin(&kit, o.model, 3, 1);
	screen_kit_open(24, 80, true, "mono");
	assert_int_equal(ui_new(&ui, &o, &e), 0);
	return 0;
}

static int open_live(void **state)
{
	(void)state;
	return open_view(false, false);
}

static int open_read_only(void **state)
{
	(void)state;
	return open_view(true, false);
}

static int open_replay(void **state)
{
	(void)state;
	return open_view(false, true);
}

static int close_view(void **state)
{
	struct model *m = ui->model;
	struct jobs *jobs = ui->jobs;

	(void)state;
	ui_free(ui);
	jobs_free(jobs);
	model_free(m);
	screen_kit_close();
	free(screen);
	screen = NULL;
	cleanup_remove(directory);
	return 0;
}

static bool shows(const char *text)
{
	free(screen);
	screen = screen_kit_draw(ui);
	return strstr(screen, text) != NULL;
}

static void type(const char *keys)
{
	for (; *keys; keys++)
		ui_press(ui, *keys == '\n' ? KEY_RETURN : (unsigned)*keys);
}

/* Until what was started has ended. */
static void wait_for_answer(void)
{
	struct pollfd fds[2 * JOBS_MAX];

	while (jobs_at(ui->jobs, 0)) {
		poll(fds, jobs_poll(ui->jobs, fds, 2 * JOBS_MAX), 10);
		jobs_step(ui->jobs);
	}
}

static void run(const char *keys)
{
	type(keys);
	wait_for_answer();
}

static void a_thousand_rows_scroll_both_ways(void **state)
{
	char *rows = NULL;
	size_t size;
	FILE *f = open_memstream(&rows, &size);

	(void)state;
	assert_non_null(f);
	for (int i = 1; i <= 1000; i++)
		fprintf(f, "%s{\"id\":%d,\"name\":\"row %d\",\"note\":null}", i > 1 ? "," : "[", i,
			i);
	fputs("]\n", f);
	fclose(f);
	write_file("rows", rows);
	free(rows);
	run("SELECT * FROM t;\n");
	assert_string_equal(sent("input"), "SELECT * FROM t;\n");
	assert_true(shows("1000 rows"));
	assert_true(shows("row 1 "));
	ui_press(ui, KEY(KEY_NPAGE));
	assert_false(shows("row 1 "));
	ui_press(ui, KEY_ESCAPE);
	ui_press(ui, KEY(KEY_END));
	assert_true(shows("row 1000"));
	ui_press(ui, KEY(KEY_RIGHT));
	assert_false(shows(" id "));
	ui_press(ui, KEY_RETURN);
	assert_true(shows("id    1000"));
}

static void a_statement_may_take_several_lines(void **state)
{
	(void)state;
	type("SELECT 1,\n");
	assert_true(shows("   ->"));
	assert_string_equal(sent("input"), "");
	run("2;\n");
	assert_string_equal(sent("input"), "SELECT 1,\n2;\n");
}

static void an_interrupt_forgets_what_is_typed(void **state)
{
	(void)state;
	type("SELECT 1,\nSELECT");
	ui_press(ui, CTRL('c'));
	assert_false(shows("SELECT"));
	run("SELECT 2;\n");
	assert_string_equal(sent("input"), "SELECT 2;\n");
}

static void digits_are_text_once_a_statement_has_begun(void **state)
{
	(void)state;
	type("SELECT 1");
	assert_true(shows("main> SELECT 1"));
	ui_press(ui, CTRL('u'));
	type("1");
	assert_int_equal(ui->view, 0);
}

static void a_transaction_is_collected_and_sent_at_commit(void **state)
{
	(void)state;
	type("BEGIN;\nINSERT INTO t VALUES (1);\nDELETE FROM u;\n");
	assert_true(shows("main*>"));
	assert_true(shows("2 collected until COMMIT"));
	assert_string_equal(sent("input"), "");
	run("COMMIT;\n");
	assert_string_equal(sent("input"),
			    "BEGIN;\nINSERT INTO t VALUES (1);\nDELETE FROM u;\nCOMMIT;\n");
}

static void bad_sql_shows_what_sqlite_says(void **state)
{
	(void)state;
	write_file("errors", "drover sql: near \"SELEC\": syntax error\n"
			     "  at standard input:1:1\n    SELEC 1;\n    ^\n");
	run("SELEC 1;\n");
	assert_true(shows("\n near \"SELEC\": syntax error\n     SELEC 1;\n     ^\n"));
	assert_false(shows("standard input"));
}

static void node_namespace_and_level_are_chosen(void **state)
{
	(void)state;
	type("\\use shop\n");
	ui_press(ui, CTRL('n'));
	ui_press(ui, CTRL('n'));
	ui_press(ui, CTRL('r'));
	assert_true(shows("reads: stale, node: n2"));
	run("\\d o'x\n");
	assert_non_null(strstr(sent("arguments"), "-d shop --read stale n2"));
	assert_non_null(strstr(sent("input"), "tbl_name = 'o''x'"));
}

static void an_interrupt_ends_the_wait(void **state)
{
	(void)state;
	write_file("drover", "#!/bin/sh\nexec tail -f /dev/null\n");
	type("SELECT 1;\n");
	assert_true(shows("Esc interrupts it"));
	type("SELECT 2;\n");
	assert_true(shows("is still running"));
	ui_press(ui, KEY_ESCAPE);
	wait_for_answer();
	assert_false(shows("running for"));
	assert_true(shows("main> SELECT 2;"));
}

static void with_read_only_the_command_is_told_so(void **state)
{
	(void)state;
	run("DELETE FROM t;\n");
	assert_non_null(strstr(sent("arguments"), "--read-only"));
}

static void a_recording_cannot_be_asked(void **state)
{
	(void)state;
	assert_true(shows("no cluster to query"));
	type("SELECT 1;\n");
	assert_null(jobs_at(ui->jobs, 0));
}

static void lines_come_back_from_the_history(void **state)
{
	(void)state;
	run("SELECT 'first';\n");
	run("SELECT 'second';\n");
	ui_press(ui, KEY(KEY_UP));
	ui_press(ui, KEY(KEY_UP));
	assert_true(shows("main> SELECT 'first';"));
}

#define TEST(test, open) cmocka_unit_test_setup_teardown(test, open, close_view)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_thousand_rows_scroll_both_ways, open_live),
		TEST(a_statement_may_take_several_lines, open_live),
		TEST(an_interrupt_forgets_what_is_typed, open_live),
		TEST(digits_are_text_once_a_statement_has_begun, open_live),
		TEST(a_transaction_is_collected_and_sent_at_commit, open_live),
		TEST(bad_sql_shows_what_sqlite_says, open_live),
		TEST(node_namespace_and_level_are_chosen, open_live),
		TEST(an_interrupt_ends_the_wait, open_live),
		TEST(lines_come_back_from_the_history, open_live),
		TEST(with_read_only_the_command_is_told_so, open_read_only),
		TEST(a_recording_cannot_be_asked, open_replay),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
