/* From keys to commands: the prompt, questions, refusals, pages. */
#include "console/watch/ui/action.h"
#include "console/watch/ui/drawing/wrap.h"
#include "console/watch/ui/typed.h"
#include "tests/unit/kits/fake_drover.h"
#include "tests/unit/kits/model_kit.h"
#include "tests/unit/kits/screen_kit.h"

#include <curses.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct ui *ui;
static struct model *model;
static struct jobs *jobs;
static struct model_kit kit;
static int lent;

static void lend(bool on)
{
	lent += on ? 1 : -1;
	assert_in_range(lent, 0, 1);
}

static void open_ui(bool read_only, bool replay)
{
	const struct ui_options o = {
		.model = model,
		.jobs = jobs,
		.read_only = read_only,
		.replay = replay,
		.lend = lend,
	};
	struct err e = {0};

	ui_free(ui);
	assert_int_equal(ui_new(&ui, &o, &e), 0);
	ui_tick(ui, kit.at_us);
}

static void type(const char *text)
{
	for (; *text; text++)
		ui_press(ui, (unsigned char)*text);
}

static void type_line(const char *line)
{
	ui_press(ui, ':');
	type(line);
	ui_press(ui, KEY_RETURN);
}

/* Until nothing runs. */
static void await_commands(void)
{
	struct pollfd fds[2 * JOBS_MAX];

	while (jobs_at(jobs, 0)) {
		size_t n = jobs_poll(jobs, fds, 2 * JOBS_MAX);
		poll(fds, n, n ? 1000 : 1);
		action_step(ui);
	}
}

/* Says what there is instead when it should be there and is not. */
static bool look_for(const char *text, bool wanted)
{
	char *screen = screen_kit_draw(ui);
	bool found = strstr(screen, text) != NULL;

	if (!found && wanted)
		print_message("# no '%s' in:\n%s\n", text, screen);
	free(screen);
	return found;
}

static bool shows(const char *text)
{
	return look_for(text, true);
}

static const char *open_view(void)
{
	return ui_views[ui->view]->name;
}

static void a_line_is_cut_into_words_as_a_shell_does(void **state)
{
	struct typed_line t;

	(void)state;
	assert_true(typed_split(" drover sql  -e 'SELECT 1; --' \"a \\\"b\\\"\" c\\ d ", &t));
	assert_int_equal(t.n, 5);
	assert_string_equal(t.words[0], "sql");
	assert_string_equal(t.words[2], "SELECT 1; --");
	assert_string_equal(t.words[3], "a \"b\"");
	assert_string_equal(t.words[4], "c d");
	assert_null(t.words[5]);
	assert_true(typed_split("kill n1", &t));
	assert_int_equal(t.last, 5);
	assert_true(typed_split("  ", &t));
	assert_int_equal(t.n, 0);
	assert_false(typed_split("sql -e 'SELECT", &t));
}

static void long_lines_are_broken_at_spaces(void **state)
{
	const char *text = "one two three\n\nabcdefghijkl m\n";
	static const char *const lines[] = {"one two", "three", "", "abcdefgh", "ijkl m"};
	struct slice line;
	int widest;

	(void)state;
	assert_int_equal(wrap_lines(text, 8, &widest), 5);
	assert_int_equal(widest, 8);
	for (size_t i = 0; i < 5; i++) {
		assert_true(wrap_next(&text, 8, &line));
		assert_true(slice_eq(line, slice_str(lines[i])));
	}
	assert_false(wrap_next(&text, 8, &line));
	assert_true(slice_eq(wrap_skip(slice_str("äöü"), 2), slice_str("ü")));
}

static void tab_completes_commands_flags_and_nodes(void **state)
{
	(void)state;
	ui_press(ui, ':');
	type("par\t");
	assert_true(shows(":partition"));
	assert_true(shows("isolate"));
	type("iso\tn");
	assert_true(shows("n1  n2  n3"));
	/* Nothing more in common: one after the other. */
	type("\t");
	assert_true(shows(":partition isolate n1"));
	type("\t");
	assert_true(shows(":partition isolate n2"));
	type(" --fo\t");
	assert_true(shows(":partition isolate n2 --for"));
	ui_press(ui, KEY_ESCAPE);
	assert_int_equal(ui->over_n, 0);
	type(":view ra\t");
	assert_true(shows(":view raft"));
	ui_press(ui, KEY_RETURN);
	assert_string_equal(open_view(), "raft");
}

static void earlier_lines_come_back(void **state)
{
	(void)state;
	type_line("view raft");
	type_line("view wal");
	ui_press(ui, ':');
	ui_press(ui, KEY(KEY_UP));
	ui_press(ui, KEY(KEY_UP));
	assert_true(shows(":view raft"));
}

static void what_takes_away_says_what_it_would_do_and_asks(void **state)
{
	(void)state;
	type_line("kill n1");
	await_commands();
	assert_true(shows("would kill -c x.ini --dry-run n1"));
	ui_press(ui, 'n');
	assert_true(shows("nothing was done"));
	assert_string_equal(fake_drover_calls(), "kill -c x.ini --dry-run n1\n");
	type_line("kill n1");
	await_commands();
	ui_press(ui, 'y');
	await_commands();
	assert_true(shows("n1: killed"));
	assert_non_null(strstr(fake_drover_calls(), "\nkill -c x.ini --yes n1\n"));
}

static void a_letter_typed_elsewhere_is_no_yes(void **state)
{
	(void)state;
	type_line("kill n1");
	ui_press(ui, ':');
	await_commands();
	type("y");
	assert_true(shows(":y"));
	assert_string_equal(fake_drover_calls(), "kill -c x.ini --dry-run n1\n");
	ui_press(ui, KEY_ESCAPE);
	assert_true(shows("kill n1 was cancelled"));
}

static void losing_the_quorum_takes_a_word(void **state)
{
	(void)state;
	type_line("kill n1 n2");
	await_commands();
	assert_true(shows("and with it the quorum"));
	assert_true(shows("Type 'kill' to confirm"));
	type("y");
	ui_press(ui, KEY_RETURN);
	assert_null(jobs_at(jobs, 0));
	assert_true(shows("nothing was done: 'y' is not 'kill'"));
	type_line("kill n1 n2");
	await_commands();
	type("kill");
	ui_press(ui, KEY_RETURN);
	await_commands();
	assert_non_null(strstr(fake_drover_calls(), "kill -c x.ini --yes n1 n2\n"));
}

static void whom_leader_means_is_settled_before_the_question(void **state)
{
	(void)state;
	type_line("kill leader");
	await_commands();
	model_kit_kill(&kit, 1);
	model_kit_lead(&kit, 3);
	model_kit_run(&kit, 1000);
	ui_press(ui, 'y');
	await_commands();
	assert_string_equal(fake_drover_calls(),
			    "kill -c x.ini --dry-run n1\nkill -c x.ini --yes n1\n");
}

static void yes_on_the_line_needs_no_question(void **state)
{
	(void)state;
	type_line("kill --yes n1");
	await_commands();
	assert_string_equal(fake_drover_calls(), "kill -c x.ini --yes n1\n");
}

static void chosen_nodes_are_those_selected_or_at_the_cursor(void **state)
{
	(void)state;
	ui->node = 2;
	action_on_chosen(ui, "start");
	await_commands();
	ui->selected = 3;
	action_on_chosen(ui, "start");
	await_commands();
	assert_string_equal(fake_drover_calls(), "start -c x.ini n3\nstart -c x.ini n1 n2\n");
}

static void a_slip_is_told_and_nothing_runs(void **state)
{
	static const struct {
		const char *line, *says;
	} slips[] = {
		{"kil n1", "unknown command 'kil'; did you mean 'kill'?"},
		{"kill", "kill: NODE... is missing"},
		{"kill --hard n1", "unknown flag --hard"},
		{"view nothing", "unknown view 'nothing'"},
		{"theme pink", "unknown theme 'pink'"},
		{"sql -e 'SELECT", "unterminated quote"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof slips / sizeof slips[0]; i++) {
		type_line(slips[i].line);
		assert_true(shows(slips[i].says));
	}
	assert_string_equal(fake_drover_calls(), "");
}

static void read_only_refuses_what_changes_the_cluster(void **state)
{
	static const char *const refused[] = {"kill n1",	  "start n1", "transfer n2",
					      "member remove n3", "stress",   "heal",
					      "shell n1",	  "clean"};
	static const char *const allowed[] = {"status", "member list", "kill -n n1", "sql -e x"};

	(void)state;
	open_ui(true, false);
	for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
		type_line(refused[i]);
		assert_true(shows("changes the cluster, and the console was opened with"));
	}
	assert_string_equal(fake_drover_calls(), "");
	for (size_t i = 0; i < sizeof allowed / sizeof allowed[0]; i++) {
		type_line(allowed[i]);
		await_commands();
		if (ui->over_n > 0)
			ui_press(ui, KEY_ESCAPE);
	}
	assert_string_equal(fake_drover_calls(),
			    "status -c x.ini\nmember -c x.ini list\n"
			    "kill -c x.ini -n n1\nsql -c x.ini --read-only -e x\n");
}

static void in_a_replay_no_cluster_can_be_reached(void **state)
{
	(void)state;
	open_ui(true, true);
	type_line("kill n1");
	assert_true(shows("this is a recording"));
	type_line("status");
	assert_true(shows("this is a recording"));
	type_line("help kill");
	await_commands();
	assert_string_equal(fake_drover_calls(), "help -c x.ini kill\n");
}

static void long_answers_get_a_page_and_errors_are_told(void **state)
{
	(void)state;
	type_line("status");
	await_commands();
	assert_true(shows("two"));
	assert_int_equal(ui->over_n, 1);
	ui_press(ui, KEY_ESCAPE);
	type_line("verify");
	await_commands();
	assert_true(shows(" they differ"));
	assert_int_equal(ui->over_n, 0);
}

/* What was done shows in the views: a page over them would take the next keys. */
static void what_went_well_needs_no_page(void **state)
{
	(void)state;
	type_line("snapshot 3");
	await_commands();
	assert_int_equal(ui->over_n, 0);
	assert_true(shows("n1: copied with a rather long line"));
	type_line("snapshot 30");
	await_commands();
	assert_int_equal(ui->over_n, 0);
	assert_true(shows("snapshot 30: done; J shows its 30 lines"));
	ui_press(ui, 'J');
	assert_true(shows("snapshot 3"));
	ui_press(ui, KEY_RETURN);
	assert_true(shows("n7: copied"));
}

static void no_page_opens_for_who_has_gone_on(void **state)
{
	(void)state;
	type_line("status");
	ui_press(ui, '3');
	await_commands();
	assert_int_equal(ui->over_n, 0);
	assert_string_equal(open_view(), "raft");
	assert_true(shows("status: done; J shows its 3 lines"));
}

static void a_page_gives_way_to_keys_of_all_views(void **state)
{
	(void)state;
	type_line("status");
	await_commands();
	assert_int_equal(ui->over_n, 1);
	/* This one is of the nodes' view alone. */
	ui_press(ui, 'k');
	assert_int_equal(ui->over_n, 1);
	ui_press(ui, '3');
	assert_int_equal(ui->over_n, 0);
	assert_string_equal(open_view(), "raft");
	assert_string_equal(fake_drover_calls(), "status -c x.ini\n");
}

static void the_last_commands_can_be_looked_at(void **state)
{
	char line[32];

	(void)state;
	for (int i = 0; i < JOBS_KEPT_MAX + 2; i++) {
		snprintf(line, sizeof line, "snapshot %d", 100 + i);
		type_line(line);
		await_commands();
	}
	assert_string_equal(jobs_kept_at(jobs, 0)->text, "snapshot 121");
	assert_string_equal(jobs_kept_at(jobs, JOBS_KEPT_MAX - 1)->text, "snapshot 102");
	assert_null(jobs_kept_at(jobs, JOBS_KEPT_MAX));
	ui_press(ui, 'J');
	assert_true(shows("done  snapshot 121"));
}

static void what_goes_on_gets_a_page_that_can_be_left(void **state)
{
	(void)state;
	type_line("stress");
	while (ui->over_n == 0) {
		fake_drover_await(jobs);
		/* As if it had run for long. */
		ui_tick(ui, jobs_at(jobs, 0)->begun_us + 1000000);
		action_step(ui);
	}
	assert_true(shows("begun"));
	ui_press(ui, KEY_ESCAPE);
	action_step(ui);
	assert_int_equal(ui->over_n, 0);
	ui_press(ui, 'q');
	assert_true(shows("is still running and would be interrupted"));
	ui_press(ui, 'n');
	assert_false(ui->quit);
	ui_press(ui, 'J');
	assert_true(shows("stress"));
	ui_press(ui, KEY_RETURN);
	assert_true(shows("begun"));
	ui_press(ui, 'x');
	await_commands();
	assert_true(shows("interrupted"));
	assert_true(shows("exited with 130"));
	ui_press(ui, 'q');
	ui_press(ui, 'q');
	assert_true(ui->quit);
}

static void what_came_of_it_is_told_not_what_was_waited_for(void **state)
{
	(void)state;
	type_line("resume n1");
	await_commands();
	assert_true(shows("n1: resumed"));
	assert_false(look_for("waiting for", false));
}

static void what_was_done_is_told_as_news(void **state)
{
	struct news r;

	(void)state;
	type_line("start n1");
	assert_true(ui_next_news(ui, &r));
	assert_int_equal(r.kind, NEWS_COMMAND);
	assert_string_equal(json_string_value(json_object_get(r.of, "text")), "start n1");
	int64_t id = json_integer_value(json_object_get(r.of, "id"));
	news_done(&r);
	await_commands();
	assert_true(ui_next_news(ui, &r));
	assert_int_equal(json_integer_value(json_object_get(r.of, "id")), id);
	assert_int_equal(json_integer_value(json_object_get(r.of, "code")), 0);
	news_done(&r);
	assert_false(ui_next_news(ui, &r));
}

static void a_shell_gets_the_terminal(void **state)
{
	(void)state;
	type_line("shell n1");
	assert_int_equal(lent, 0);
	assert_string_equal(fake_drover_calls(), "shell -c x.ini n1\n");
	assert_true(shows("back in the console"));
	type_line("sql");
	assert_string_equal(open_view(), "sql");
}

static int set_up(void **state)
{
	(void)state;
	unsetenv("DROVER_SEED");
	screen_kit_open(24, 100, true, "dark");
	model = model_new();
	model_kit_begin(&kit, model, 3, 1);
	model_kit_run(&kit, 2000);
	jobs = jobs_new(fake_drover_begin(), "x.ini");
	open_ui(false, false);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	ui_free(ui);
	ui = NULL;
	jobs_free(jobs);
	model_free(model);
	fake_drover_end();
	screen_kit_close();
	return 0;
}

#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_line_is_cut_into_words_as_a_shell_does),
		T(long_lines_are_broken_at_spaces),
		T(tab_completes_commands_flags_and_nodes),
		T(earlier_lines_come_back),
		T(what_takes_away_says_what_it_would_do_and_asks),
		T(a_letter_typed_elsewhere_is_no_yes),
		T(losing_the_quorum_takes_a_word),
		T(whom_leader_means_is_settled_before_the_question),
		T(yes_on_the_line_needs_no_question),
		T(chosen_nodes_are_those_selected_or_at_the_cursor),
		T(a_slip_is_told_and_nothing_runs),
		T(read_only_refuses_what_changes_the_cluster),
		T(in_a_replay_no_cluster_can_be_reached),
		T(long_answers_get_a_page_and_errors_are_told),
		T(what_went_well_needs_no_page),
		T(no_page_opens_for_who_has_gone_on),
		T(a_page_gives_way_to_keys_of_all_views),
		T(the_last_commands_can_be_looked_at),
		T(what_goes_on_gets_a_page_that_can_be_left),
		T(what_came_of_it_is_told_not_what_was_waited_for),
		T(what_was_done_is_told_as_news),
		T(a_shell_gets_the_terminal),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
