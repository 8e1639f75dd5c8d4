/* The views over time, on small and large screens: what must be readable is there. */
#include "console/watch/ui/views/log_progress.h"
#include "tests/unit/kits/model_kit.h"
#include "tests/unit/kits/screen_kit.h"

#include <curses.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

static struct model *story;

static int tell_story(void **state)
{
	(void)state;
	story = model_new();
	assert_non_null(story);
	model_kit_story(story);
	return 0;
}

static int end_story(void **state)
{
	(void)state;
	model_free(story);
	return 0;
}

static struct ui *open_at(struct model *m, const char *view, int h, int w, double at_s)
{
	struct ui_options o = {.model = m, .view = view};
	struct ui *ui;

	assert_int_equal(ui_new(&ui, &o, NULL), 0);
	screen_kit_open(h, w, true, "dark");
	free(screen_kit_draw(ui));
	if (at_s > 0)
		scrub_go(&ui->scrub, MODEL_KIT_BEGIN_US + (uint64_t)(at_s * 1e6));
	return ui;
}

static void close_it(struct ui *ui)
{
	ui_free(ui);
	screen_kit_close();
}

static void assert_shows(struct ui *ui, const char *const *texts)
{
	char *screen = screen_kit_draw(ui);

	for (; *texts; texts++) {
		if (!strstr(screen, *texts))
			fail_msg("'%s' is not on the screen:\n%s", *texts, screen);
	}
	free(screen);
}

static void assert_hides(struct ui *ui, const char *text)
{
	char *screen = screen_kit_draw(ui);

	if (strstr(screen, text))
		fail_msg("'%s' is on the screen:\n%s", text, screen);
	free(screen);
}

#define SHOWS(ui, ...) assert_shows(ui, (const char *const[]){__VA_ARGS__, NULL})

static void the_dashboard_shows_four_graphs_on_a_small_screen(void **state)
{
	struct ui *ui = open_at(story, "dashboard", 24, 80, 60);

	(void)state;
	SHOWS(ui, "Throughput", "writes", "/s", "Commits", "p50", "p99", " ms", "Replication lag",
	      "Log sync", "n1", "n3", "-1m", "10:01:00", "1-4 of 6");
	assert_hides(ui, "Memory");
	/* The arrows bring the others. */
	ui_press(ui, KEY(KEY_DOWN));
	ui_press(ui, KEY(KEY_DOWN));
	SHOWS(ui, "Network", "Memory", "MB");
	close_it(ui);
}

static void the_dashboard_shows_all_graphs_where_they_fit(void **state)
{
	struct ui *ui = open_at(story, "dashboard", 40, 120, 60);

	(void)state;
	SHOWS(ui, "Throughput", "Commits", "Replication lag", "Log sync", "Network", "Memory");
	assert_hides(ui, "of 6");
	close_it(ui);
}

static void one_graph_is_enlarged_and_small_again(void **state)
{
	struct ui *ui = open_at(story, "dashboard", 24, 80, 60);

	(void)state;
	ui_press(ui, KEY(KEY_RIGHT));
	ui_press(ui, KEY_RETURN);
	SHOWS(ui, "Commits p50", "Commits p99");
	assert_hides(ui, "Throughput");
	ui_press(ui, KEY_ESCAPE);
	SHOWS(ui, "Throughput");
	close_it(ui);
}

static void faults_and_new_leaders_are_marked(void **state)
{
	struct ui *ui = open_at(story, "dashboard", 24, 80, 310);

	(void)state;
	ui->span_us = 300000000;
	/* Behind the legend's own. */
	char *screen = screen_kit_draw(ui), *behind = strstr(screen, "Throughput");
	assert_non_null(behind);
	assert_non_null(strstr(behind, "✗"));
	assert_non_null(strstr(behind, "★"));
	free(screen);
	close_it(ui);
}

static void raft_shows_logs_terms_and_links_on_a_small_screen(void **state)
{
	struct ui *ui = open_at(story, "raft", 24, 80, 60);

	(void)state;
	SHOWS(ui, "Log", "applied", "commit", "synced", "append", "★ n1", "n1 term", "Links", "● ",
	      " ms");
	close_it(ui);
}

static void raft_shows_who_led_before_and_who_does_now(void **state)
{
	struct ui *ui = open_at(story, "raft", 24, 80, 150);

	(void)state;
	SHOWS(ui, "n1 term", "▲", "★ n2", "n2 term", "✗✗✗", "not connected");
	close_it(ui);
}

static void a_cut_link_tells_how_long_it_stays_cut(void **state)
{
	struct ui *ui = open_at(story, "raft", 24, 80, 320);

	(void)state;
	SHOWS(ui, "✗ cut, 40 s left");
	close_it(ui);
}

static void a_bad_line_tells_what_is_wrong_with_it(void **state)
{
	struct model *m = model_new();
	struct model_kit k = {0};

	(void)state;
	model_kit_begin(&k, m, 3, 1);
	model_kit_run(&k, 2000);
	json_t *status = model_kit_status(&k, 1);
	json_object_set_new(status, "faults",
			    json_pack("[{s:s,s:s,s:i,s:i},{s:s,s:s,s:i}]", "kind", "delay", "text",
				      "delay 100ms", "peer_id", 2, "left_ms", 9000, "kind",
				      "fsync-stall", "text", "fsync-stall 300ms", "left_ms", 4000));
	model_kit_put(&k, NEWS_STATUS, 1, status);
	struct ui *ui = open_at(m, "raft", 30, 120, 0);
	SHOWS(ui, " ms delay 100ms");
	ui_press(ui, '1');
	SHOWS(ui, "✗ fsync-stall 300ms, 4 s left", "delay 100ms, 9 s left",
	      "2 faults are injected: see");
	close_it(ui);
	model_free(m);
}

/* One tells of itself 50 ms after the other, while 2000 entries a second are written. */
static void logs_are_compared_at_the_same_moment(void **state)
{
	struct model *m = model_new();
	struct model_kit k = {0};

	(void)state;
	model_kit_begin(&k, m, 2, 1);
	uint64_t begin_us = k.at_us;
	for (unsigned ms = 0; ms <= 400; ms += 50) {
		k.at_us = begin_us + ms * 1000;
		k.groups[1].last = 5000 + 2 * ms;
		k.all[1].applied[1] = k.all[2].applied[1] = 5000 + 2 * ms;
		uint32_t id = 1 + ms / 50 % 2;
		model_kit_put(&k, NEWS_STATUS, id, model_kit_status(&k, id));
	}
	for (unsigned ms = 250; ms <= 400; ms += 10) {
		struct log_progress_row a = log_progress_row_of(m, 0, 1, begin_us + ms * 1000);
		struct log_progress_row b = log_progress_row_of(m, 1, 1, begin_us + ms * 1000);
		for (int stage = 0; stage < LOG_PROGRESS_STAGES; stage++) {
			assert_in_range(a.reached[stage], 5000 + 2 * (ms - 150) - 1,
					5000 + 2 * (ms - 150));
			assert_in_range(b.reached[stage], 5000 + 2 * (ms - 150) - 1,
					5000 + 2 * (ms - 150));
		}
	}
	model_free(m);
}

static void peers_with_nothing_to_say_are_not_silent(void **state)
{
	struct model *m = model_new();
	struct model_kit k = {0};

	(void)state;
	model_kit_begin(&k, m, 3, 1);
	model_kit_run(&k, 2000);
	json_t *status = model_kit_status(&k, 2);
	json_object_set_new(json_array_get(json_object_get(status, "peers"), 1), "heard_ms",
			    json_integer(1100));
	model_kit_put(&k, NEWS_STATUS, 2, status);
	struct ui *ui = open_at(m, "raft", 30, 120, 0);
	assert_hides(ui, "silent");
	close_it(ui);
	model_free(m);
}

static void raft_scrolls_where_not_all_nodes_fit(void **state)
{
	struct model *m = model_new();
	struct model_kit k = {0};

	(void)state;
	model_kit_begin(&k, m, 9, 1);
	model_kit_run(&k, 5000);
	struct ui *ui = open_at(m, "raft", 16, 60, 0);
	assert_hides(ui, "Links");
	ui_press(ui, KEY(KEY_DOWN));
	SHOWS(ui, "Terms", "Links");
	ui_press(ui, KEY(KEY_UP));
	SHOWS(ui, "Log");
	close_it(ui);
	model_free(m);
}

static void latency_tells_the_numbers_at_its_cursor(void **state)
{
	struct ui *ui = open_at(story, "latency", 24, 80, 0);

	(void)state;
	ui->span_us = 600000000;
	SHOWS(ui, "Write latency", "p50", "p99", "0.1 ms", "events", "10:10:00");
	for (int i = 0; i < 14; i++) {
		free(screen_kit_draw(ui));
		ui_press(ui, KEY(KEY_LEFT));
	}
	char *screen = screen_kit_draw(ui);
	assert_non_null(strstr(screen, "\nat 10:0"));
	free(screen);
	/* The cluster as it was then. */
	ui_press(ui, KEY_RETURN);
	SHOWS(ui, "ago");
	close_it(ui);
}

static void a_dead_cluster_and_an_unknown_one_are_drawn(void **state)
{
	static const char *const views[] = {"dashboard", "raft", "latency"};
	struct model *dead = model_new(), *unknown = model_new();
	struct model_kit k = {0};

	(void)state;
	model_kit_begin(&k, dead, 3, 1);
	model_kit_run(&k, 2000);
	for (uint32_t id = 1; id <= 3; id++)
		model_kit_kill(&k, id);
	model_kit_run(&k, 5000);
	for (size_t i = 0; i < 3; i++) {
		struct ui *ui = open_at(dead, views[i], 24, 80, 0);
		SHOWS(ui, "n1", "n2", "n3", "-");
		close_it(ui);
		ui = open_at(unknown, views[i], 16, 60, 0);
		free(screen_kit_draw(ui));
		close_it(ui);
	}
	model_free(dead);
	model_free(unknown);
}

/* Scrolling on in small steps keeps what is known; it must be what the model would say anew. */
static void graphs_that_moved_on_are_those_drawn_anew(void **state)
{
	static const char *const views[] = {"dashboard", "raft", "latency"};

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		struct ui *ui = open_at(story, views[i], 40, 120, 100);
		for (int step = 0; step < 300; step++) {
			free(screen_kit_draw(ui));
			scrub_move(&ui->scrub, 0.1, false);
		}
		char *moved = screen_kit_draw(ui);
		uint64_t at_us = ui->at_us;
		close_it(ui);
		ui = open_at(story, views[i], 40, 120, (double)(at_us - MODEL_KIT_BEGIN_US) / 1e6);
		scrub_go(&ui->scrub, at_us);
		char *anew = screen_kit_draw(ui);
		assert_string_equal(moved, anew);
		free(moved);
		free(anew);
		close_it(ui);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_dashboard_shows_four_graphs_on_a_small_screen),
		cmocka_unit_test(the_dashboard_shows_all_graphs_where_they_fit),
		cmocka_unit_test(one_graph_is_enlarged_and_small_again),
		cmocka_unit_test(faults_and_new_leaders_are_marked),
		cmocka_unit_test(raft_shows_logs_terms_and_links_on_a_small_screen),
		cmocka_unit_test(raft_shows_who_led_before_and_who_does_now),
		cmocka_unit_test(a_cut_link_tells_how_long_it_stays_cut),
		cmocka_unit_test(a_bad_line_tells_what_is_wrong_with_it),
		cmocka_unit_test(logs_are_compared_at_the_same_moment),
		cmocka_unit_test(peers_with_nothing_to_say_are_not_silent),
		cmocka_unit_test(raft_scrolls_where_not_all_nodes_fit),
		cmocka_unit_test(latency_tells_the_numbers_at_its_cursor),
		cmocka_unit_test(a_dead_cluster_and_an_unknown_one_are_drawn),
		cmocka_unit_test(graphs_that_moved_on_are_those_drawn_anew),
	};
	return cmocka_run_group_tests(tests, tell_story, end_story);
}
