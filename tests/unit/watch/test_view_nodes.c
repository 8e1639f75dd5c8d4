#include "console/watch/ui/job.h"
#include "tests/unit/kits/model_kit.h"
#include "tests/unit/kits/screen_kit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <curses.h>
#include <stdlib.h>
#include <string.h>

struct rig {
	struct model *m;
	struct model_kit k;
	struct jobs *jobs; /* commands do nothing here */
	struct ui *ui;
	char *text; /* as drawn last */
};

static void draw(struct rig *rig)
{
	free(rig->text);
	rig->text = screen_kit_draw(rig->ui);
}

static int begin(void **state)
{
	struct rig *rig = calloc(1, sizeof *rig);
	struct err e;

	rig->m = model_new();
	rig->k.writes_per_s = 400;
	model_kit_begin(&rig->k, rig->m, 3, 1);
	model_kit_run(&rig->k, 2000);
	rig->jobs = jobs_new("/bin/true", "");
	const struct ui_options o = {.model = rig->m, .jobs = rig->jobs};
	assert_int_equal(ui_new(&rig->ui, &o, &e), 0);
	screen_kit_open(24, 80, true, "dark");
	draw(rig);
	*state = rig;
	return 0;
}

static int end(void **state)
{
	struct rig *rig = *state;

	screen_kit_close();
	ui_free(rig->ui);
	jobs_free(rig->jobs);
	model_free(rig->m);
	free(rig->text);
	free(rig);
	return 0;
}

static void press(struct rig *rig, unsigned key)
{
	ui_press(rig->ui, key);
	draw(rig);
}

static void click(struct rig *rig, int y, int x)
{
	ui_click(rig->ui, y, x);
	draw(rig);
}

/* Line y of the screen, cut off behind what is wanted. */
static void line_is(const struct rig *rig, int y, const char *wanted)
{
	const char *line = rig->text;
	char got[400];

	while (y-- > 0)
		line = strchr(line, '\n') + 1;
	snprintf(got, sizeof got, "%.*s", (int)strlen(wanted), line);
	assert_string_equal(got, wanted);
}

/* The newest command that was begun; "": none. */
static void begun(const struct rig *rig, const char *wanted)
{
	const struct ui_job *job, *newest = NULL;

	for (size_t i = 0; (job = jobs_at(rig->jobs, i)); i++)
		newest = job;
	assert_string_equal(newest ? newest->text : "", wanted);
}

static bool shows(const struct rig *rig, const char *text)
{
	return strstr(rig->text, text) != NULL;
}

static void eighty_columns_have_the_essentials(void **state)
{
	struct rig *rig = *state;

	line_is(rig, 1,
		"    NODE▲ ROLE         TERM COMMITTED    LAG  LAG MS WRITES/S            UPTIME");
	line_is(rig, 2, "  ● n1    leader ");
	assert_false(shows(rig, "READS/S"));
	screen_kit_resize(24, 200);
	draw(rig);
	assert_true(shows(rig, "READS/S"));
	assert_true(shows(rig, "127.0.0.1:7001"));
	screen_kit_resize(16, 60);
	draw(rig);
	assert_true(shows(rig, "WRITES/S"));
	assert_false(shows(rig, "UPTIME"));
}

static void a_click_on_a_head_sorts_and_unknown_values_come_last(void **state)
{
	struct rig *rig = *state;

	model_kit_lead(&rig->k, 3);
	model_kit_run(&rig->k, 2000);
	model_kit_kill(&rig->k, 1);
	draw(rig);
	click(rig, 1, 70); /* WRITES/S */
	assert_string_equal(rig->ui->sort, "writes, falling");
	line_is(rig, 2, "  ● n3    leader");
	line_is(rig, 3, "  ● n2    follower");
	line_is(rig, 4, "  ○ n1    down ");
	click(rig, 1, 70);
	line_is(rig, 2, "  ● n2 ");
	line_is(rig, 3, "  ● n3 ");
	line_is(rig, 4, "  ○ n1 ");
	press(rig, ',');
	assert_true(shows(rig, "sorted by LAG,"));
	press(rig, 'O');
	assert_true(shows(rig, "LAG▲"));
}

static void the_cursor_stays_with_its_node(void **state)
{
	struct rig *rig = *state;

	press(rig, KEY(KEY_DOWN));
	press(rig, KEY(KEY_DOWN));
	assert_int_equal(rig->ui->node, 2);
	assert_true(shows(rig, "── n3 voter, up"));
	press(rig, 'O');
	line_is(rig, 2, "  ● n3 ");
	assert_int_equal(rig->ui->node, 2);
	press(rig, KEY(KEY_DOWN));
	assert_int_equal(rig->ui->node, 1);
}

static void selected_nodes_are_acted_on_together(void **state)
{
	struct rig *rig = *state;

	press(rig, 'k');
	begun(rig, "kill n1");
	press(rig, ' ');
	line_is(rig, 2, "✓ ● n1 ");
	click(rig, 4, 0);
	press(rig, 'x');
	begun(rig, "stop n1 n3");
	press(rig, 'r');
	begun(rig, "restart --rolling n1 n3");
	press(rig, 'D');
	begun(rig, "restart --rolling n1 n3");
	assert_true(shows(rig, "'member remove' takes one node"));
	press(rig, 'a');
	press(rig, 'S');
	begun(rig, "snapshot n1 n2 n3");
	press(rig, KEY_ESCAPE);
	press(rig, 't');
	begun(rig, "transfer n3");
}

static void keys_do_what_the_nodes_are_ready_for(void **state)
{
	struct rig *rig = *state;

	press(rig, 's');
	press(rig, 'h');
	begun(rig, "");
	press(rig, 'p');
	begun(rig, "pause n1");
	model_kit_pause(&rig->k, 1);
	press(rig, 'p');
	begun(rig, "resume n1");
	model_kit_kill(&rig->k, 1);
	press(rig, 's');
	begun(rig, "start n1");
	model_kit_cut(&rig->k, 2, 3, 30000);
	model_kit_run(&rig->k, 200);
	press(rig, 'h');
	begun(rig, "heal");
}

static void nothing_is_done_to_a_recording(void **state)
{
	struct rig *rig = *state;

	rig->ui->read_only = rig->ui->replay = true;
	press(rig, 'k');
	press(rig, 'P');
	begun(rig, "");
	assert_true(shows(rig, "this is a recording"));
}

static void the_end_of_a_recording_is_followed_while_it_loads(void **state)
{
	struct rig *rig = *state;
	struct scrub_bar *s = &rig->ui->scrub;
	const uint64_t second_us = 1000000;

	rig->ui->replay = true;
	scrub_init(s, true);
	scrub_tick(s, 1, second_us, 10 * second_us);
	ui_press(rig->ui, '=');
	assert_int_equal(scrub_tick(s, 1, second_us, 60 * second_us), 60 * second_us);
	ui_press(rig->ui, '[');
	assert_int_equal(scrub_tick(s, 1, second_us, 90 * second_us), 59 * second_us);
}

static void a_double_click_opens_a_node_and_escape_closes_it(void **state)
{
	struct rig *rig = *state;

	click(rig, 3, 10);
	assert_true(shows(rig, "ROLE         TERM"));
	click(rig, 3, 10);
	line_is(rig, 1, "── n2 voter, up for");
	assert_true(shows(rig, "Enter table"));
	press(rig, KEY(KEY_RIGHT));
	line_is(rig, 1, "── n3 ");
	press(rig, KEY_ESCAPE);
	line_is(rig, 1, "    NODE");
}

static void a_replica_tells_whom_it_follows(void **state)
{
	struct rig *rig = *state;
	json_t *nodes = json_pack("[{s:i,s:s,s:s,s:s,s:s},{s:i,s:s,s:s,s:s,s:s}]", "id", 1, "name",
				  "n1", "role", "voter", "peer", "a:1", "rpc", "a:2", "id", 9,
				  "name", "far", "role", "replica", "peer", "b:1", "rpc", "b:2");

	model_kit_put(&rig->k, NEWS_CLUSTER, 0,
		      json_pack("{s:s,s:i,s:o}", "id", "demo", "shards", 1, "nodes", nodes));
	model_kit_put(&rig->k, NEWS_STATUS, 9,
		      json_pack("{s:i,s:f,s:s,s:{s:i,s:i},s:[{s:i,s:s,s:i,s:i}]}", "pid", 5,
				"uptime_s", 3.0, "sync_state", "catching-up", "replication",
				"source_id", 1, "retries", 2, "groups", "group", 1, "role",
				"replica", "term", 1, "committed", 70));
	draw(rig);
	press(rig, KEY(KEY_END));

	assert_true(shows(rig, "FOLLOWS"));
	assert_true(shows(rig, "far   replica     n1 catching-up"));
	assert_true(shows(rig, "follows n1  catching-up  retried 2 times"));
}

static void add_node(struct rig *rig, int id, const char *name)
{
	model_kit_put(
		&rig->k, NEWS_CLUSTER, 0,
		json_pack("{s:[{s:i,s:s,s:s}]}", "nodes", "id", id, "name", name, "role", "voter"));
}

static void what_is_chosen_stays_chosen_when_nodes_come(void **state)
{
	struct rig *rig = *state;
	char names[64];

	add_node(rig, 9, "old");
	draw(rig);
	press(rig, KEY(KEY_END));
	press(rig, ' ');
	add_node(rig, 5, "new");
	ui_press(rig->ui, KEY(KEY_F0));
	assert_true(ui_chosen(rig->ui, names, sizeof names));
	assert_string_equal(names, "old");
	draw(rig);
	press(rig, ' ');
	assert_true(ui_chosen(rig->ui, names, sizeof names));
	assert_string_equal(names, "old");
}

static void without_a_node_the_table_says_so(void **state)
{
	struct rig *rig = *state;
	struct model *nothing = model_new();

	rig->ui->model = nothing;
	press(rig, 'k');
	press(rig, KEY_RETURN);
	press(rig, KEY(KEY_DOWN));
	press(rig, '.');
	assert_true(shows(rig, "No node has responded yet."));
	begun(rig, "");
	rig->ui->model = rig->m;
	model_free(nothing);
}

/* --- the partition editor --- */

static void a_partition_is_put_together_and_run(void **state)
{
	struct rig *rig = *state;

	press(rig, 'P');
	assert_true(shows(rig, "drover partition 1/2,3 --for 30s"));
	press(rig, KEY(KEY_RIGHT));
	assert_true(shows(rig, "nothing is cut yet"));
	press(rig, KEY_RETURN);
	begun(rig, "");
	press(rig, KEY(KEY_DOWN));
	press(rig, 'C');
	press(rig, '+');
	assert_true(shows(rig, "drover partition 1,3/2 --for 60s"));
	press(rig, KEY_RETURN);
	begun(rig, "partition 1,3/2 --for 60s");
	assert_int_equal(rig->ui->over_n, 0);
}

static void a_click_puts_a_node_on_a_side(void **state)
{
	struct rig *rig = *state;

	press(rig, 'P');
	struct pane box = rig->ui->over[0].pane;
	click(rig, box.y + 3, box.x + 2 + 22); /* n2, A */
	assert_true(shows(rig, "drover partition 1,2/3 --for 30s"));
	assert_true(shows(rig, "A: 2 of 3 voters, keeps the quorum"));
	press(rig, 'r');
	assert_true(shows(rig, "drover partition ring --for 30s"));
	press(rig, KEY_ESCAPE);
	assert_int_equal(rig->ui->over_n, 0);
	begun(rig, "");
}

int main(void)
{
#define WITH_SCREEN(test) cmocka_unit_test_setup_teardown(test, begin, end)
	const struct CMUnitTest tests[] = {
		WITH_SCREEN(eighty_columns_have_the_essentials),
		WITH_SCREEN(a_click_on_a_head_sorts_and_unknown_values_come_last),
		WITH_SCREEN(the_cursor_stays_with_its_node),
		WITH_SCREEN(selected_nodes_are_acted_on_together),
		WITH_SCREEN(keys_do_what_the_nodes_are_ready_for),
		WITH_SCREEN(nothing_is_done_to_a_recording),
		WITH_SCREEN(the_end_of_a_recording_is_followed_while_it_loads),
		WITH_SCREEN(a_double_click_opens_a_node_and_escape_closes_it),
		WITH_SCREEN(a_replica_tells_whom_it_follows),
		WITH_SCREEN(what_is_chosen_stays_chosen_when_nodes_come),
		WITH_SCREEN(without_a_node_the_table_says_so),
		WITH_SCREEN(a_partition_is_put_together_and_run),
		WITH_SCREEN(a_click_puts_a_node_on_a_side),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
