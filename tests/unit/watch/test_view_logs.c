/* The view of all logs and the one of the logs' entries, drawn without a terminal. */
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
#include <unistd.h>
#include <cmocka.h>

static struct model_kit kit;
static struct ui *ui;
static char *screen;

static int open_view(const char *name)
{
	struct ui_options o = {.model = model_new(), .view = name};
	struct err e = {0};

	kit = (struct model_kit){0};
	model_kit_begin(&kit, o.model, 3, 1);
	screen_kit_open(24, 100, true, "mono");
	assert_int_equal(ui_new(&ui, &o, &e), 0);
	return 0;
}

static int open_logs(void **state)
{
	(void)state;
	return open_view("logs");
}

static int open_wal(void **state)
{
	(void)state;
	return open_view("wal");
}

static int close_view(void **state)
{
	struct model *m = ui->model;

	(void)state;
	ui_free(ui);
	model_free(m);
	screen_kit_close();
	free(screen);
	screen = NULL;
	return 0;
}

static const char *drawn(void)
{
	free(screen);
	screen = screen_kit_draw(ui);
	return screen;
}

static void press(const char *keys)
{
	drawn();
	for (; *keys; keys++)
		ui_press(ui, *keys == '\n' ? KEY_RETURN : (unsigned)*keys);
}

static bool shows(const char *text)
{
	return strstr(drawn(), text) != NULL;
}

/* Line i is "step i", told by the nodes in turn; every tenth is a warning. */
static void tell(unsigned from, unsigned until)
{
	char text[64];

	for (unsigned i = from; i < until; i++) {
		snprintf(text, sizeof text, "%s  raft  step %u.", i % 10 == 0 ? "warn" : "info", i);
		if (i % 100 == 0)
			model_kit_run(&kit, 100);
		model_kit_log(&kit, 1 + i % 3, text);
	}
}

static void logs_follow_what_comes_until_scrolled_up(void **state)
{
	(void)state;
	tell(1, 100);
	assert_true(shows("step 99."));
	tell(100, 110);
	assert_true(shows("step 109."));
	ui_press(ui, KEY(KEY_UP));
	tell(110, 200);
	assert_true(shows("step 109."));
	assert_false(shows("step 199."));
	ui_press(ui, KEY(KEY_END));
	assert_true(shows("step 199."));
	tell(200, 201);
	assert_true(shows("step 200."));
}

static void a_filter_keeps_the_lines_with_all_words(void **state)
{
	(void)state;
	tell(1, 300);
	press("/WARN\n");
	assert_true(shows("line 29 of 29"));
	press("/ 120.\n");
	assert_true(shows("line 1 of 1"));
	assert_true(shows("step 120."));
	ui_press(ui, KEY_ESCAPE);
	assert_true(shows("line 299 of 299"));
}

static void typed_text_is_no_key(void **state)
{
	(void)state;
	tell(1, 10);
	press("/1q");
	assert_true(shows("filter: 1q"));
	assert_true(shows("Esc shows all"));
	assert_false(ui->quit);
	ui_press(ui, KEY_ESCAPE);
	assert_false(shows("filter: "));
	press("1");
	assert_int_equal(ui->view, 0);
}

static void vi_keys_move_and_displace_kill(void **state)
{
	(void)state;
	ui->vi_keys = true;
	tell(1, 100);
	press("gjjk");
	assert_true(shows("line 2 of 99"));
	press("LL/jk");
	assert_true(shows("warn and worse"));
	assert_true(shows("filter: jk"));
	model_kit_run(&kit, 100);
	press("\n1");
	press("jjk");
	assert_int_equal(ui->node, 1);
	assert_true(shows("K kill"));
	assert_string_equal(ui->said, "");
	press("K");
	assert_true(shows("no command can be run"));
}

static void logs_are_filtered_by_level_and_node(void **state)
{
	(void)state;
	tell(1, 100);
	press("ll");
	assert_true(shows("step 90."));
	assert_false(shows("step 91."));
	assert_true(shows("line 9 of 9"));
	press("lls");
	/* n1 has told every third line. */
	assert_true(shows(" n1, all levels"));
	assert_true(shows("line 33 of 33"));
	ui->selected = 6;
	press("sss");
	assert_true(shows(" all nodes"));
	press("s");
	assert_true(shows(" n2 n3,"));
	assert_true(shows("line 66 of 66"));
}

static void the_oldest_lines_go_and_the_cursor_stays_at_its_own(void **state)
{
	(void)state;
	tell(0, MODEL_LINES_MAX);
	drawn();
	for (int i = 0; i < 9999; i++)
		ui_press(ui, KEY(KEY_UP));
	assert_true(shows("line 40001 of 50000"));
	tell(MODEL_LINES_MAX, MODEL_LINES_MAX + 1000);
	assert_true(shows("line 39001 of 50000"));
	assert_true(shows("step 40000."));
}

static void an_earlier_moment_shows_the_lines_of_then(void **state)
{
	(void)state;
	tell(1, 50);
	uint64_t then_us = kit.at_us;
	model_kit_run(&kit, 5000);
	tell(50, 100);
	drawn();
	scrub_go(&ui->scrub, then_us);
	assert_true(shows("line 49 of 49"));
}

static void a_line_is_shown_in_full_with_what_happened_around_it(void **state)
{
	(void)state;
	tell(1, 100);
	press("/step 50.\n");
	press("\n");
	assert_true(shows("Context from all nodes"));
	assert_true(shows("step 49."));
	assert_true(shows("step 51."));
}

static void lines_are_saved_but_nothing_is_written_over(void **state)
{
	char path[] = "/tmp/drover-logs-XXXXXX", keys[80], line[200];

	(void)state;
	close(mkstemp(path));
	tell(1, 100);
	snprintf(keys, sizeof keys, "llw%c%s\n", CTRL('u'), path);
	press(keys);
	assert_true(shows("choose another name"));
	unlink(path);
	press(keys + 2);
	assert_true(shows("saved 9 rows to"));
	FILE *f = fopen(path, "r");
	assert_non_null(f);
	assert_non_null(fgets(line, sizeof line, f));
	assert_non_null(strstr(line, "level"));
	assert_non_null(fgets(line, sizeof line, f));
	assert_non_null(strstr(line, "step 10."));
	fclose(f);
	unlink(path);
}

static void write_entries(int from, int until)
{
	for (int i = from; i < until; i++) {
		kit.groups[1].last++;
		model_kit_entry(&kit, 1, i, "Ann");
	}
}

static void entries_follow_and_are_filtered(void **state)
{
	(void)state;
	write_entries(0, 100);
	assert_true(shows("main.orders"));
	assert_true(shows("id=99"));
	press("/main.ord insert\n");
	assert_true(shows("id=99"));
	press("/ delete");
	assert_true(shows("no matching recent changes"));
	ui_press(ui, KEY_ESCAPE);
	assert_true(shows("id=99"));
}

static void an_entry_is_shown_in_full(void **state)
{
	(void)state;
	model_kit_entry(&kit, 1, 7, "Ann");
	press("\n");
	assert_true(shows("\"customer\": \"Ann\""));
}

static void whole_rows_are_shown_before_and_after(void **state)
{
	(void)state;
	model_kit_put(&kit, NEWS_ENTRY, 0,
		      json_pack("{s:i,s:i,s:s,s:s,s:b,s:{s:i},s:{s:i}}", "seq", 9, "group", 1,
				"table", "t", "op", "update", "whole", 1, "before", "a", 1, "after",
				"a", 2));
	assert_true(shows("before (a=1) after (a=2)"));
}

static void the_cursor_stays_at_its_entry_while_the_oldest_go(void **state)
{
	(void)state;
	write_entries(0, MODEL_ENTRIES_MAX);
	drawn();
	ui_press(ui, KEY(KEY_UP));
	write_entries(MODEL_ENTRIES_MAX, MODEL_ENTRIES_MAX + 100);
	press("\n");
	assert_true(shows("\"id\": 4998"));
}

#define LOGS(test) cmocka_unit_test_setup_teardown(test, open_logs, close_view)
#define WAL(test) cmocka_unit_test_setup_teardown(test, open_wal, close_view)

int main(void)
{
	const struct CMUnitTest tests[] = {
		LOGS(logs_follow_what_comes_until_scrolled_up),
		LOGS(a_filter_keeps_the_lines_with_all_words),
		LOGS(typed_text_is_no_key),
		LOGS(vi_keys_move_and_displace_kill),
		LOGS(logs_are_filtered_by_level_and_node),
		LOGS(the_oldest_lines_go_and_the_cursor_stays_at_its_own),
		LOGS(an_earlier_moment_shows_the_lines_of_then),
		LOGS(a_line_is_shown_in_full_with_what_happened_around_it),
		LOGS(lines_are_saved_but_nothing_is_written_over),
		WAL(entries_follow_and_are_filtered),
		WAL(an_entry_is_shown_in_full),
		WAL(whole_rows_are_shown_before_and_after),
		WAL(the_cursor_stays_at_its_entry_while_the_oldest_go),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
