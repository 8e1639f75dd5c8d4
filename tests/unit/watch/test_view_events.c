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
	model_kit_story(rig->m);
	const struct ui_options o = {.model = rig->m, .view = "events"};
	assert_int_equal(ui_new(&rig->ui, &o, &e), 0);
	screen_kit_open(40, 120, true, "dark");
	draw(rig);
	*state = rig;
	return 0;
}

static int end(void **state)
{
	struct rig *rig = *state;

	screen_kit_close();
	ui_free(rig->ui);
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

static bool shows(const struct rig *rig, const char *text)
{
	return strstr(rig->text, text) != NULL;
}

static void what_happened_is_one_time_line(void **state)
{
	struct rig *rig = *state;
	const char *down = strstr(rig->text, "○ down        n1 is down");
	const char *leads = strstr(rig->text, "★ leader      n2 took over from n1");
	const char *fault = strstr(rig->text, "✗ fault       n1 cut between n1 and n3");

	assert_non_null(down);
	assert_true(leads > down);
	assert_true(fault > leads);
	assert_true(shows(rig, "drover kill n1"));
}

static void events_are_filtered_by_kind_and_node(void **state)
{
	struct rig *rig = *state;

	press(rig, 'f');
	assert_true(shows(rig, "n2 took over from n1"));
	assert_false(shows(rig, "n1 is down"));
	ui_click(rig->ui, 1, 1); /* All */
	press(rig, 'n');
	assert_true(shows(rig, "only n1"));
	assert_true(shows(rig, "n1 is down"));
	assert_false(shows(rig, "n2 took over from n1"));
	press(rig, KEY_ESCAPE);
	assert_true(shows(rig, "n2 took over from n1"));
}

static void enter_shows_the_cluster_as_it_was_then(void **state)
{
	struct rig *rig = *state;

	press(rig, 'f');
	press(rig, 'f'); /* nodes: n1 goes and comes back */
	press(rig, KEY(KEY_HOME));
	press(rig, KEY_RETURN);
	assert_false(rig->ui->scrub.live);
	assert_int_equal(rig->ui->at_us, MODEL_KIT_BEGIN_US + 120000000u);
	/* What came later is still there to go to. */
	assert_true(shows(rig, "n1 is up"));
	press(rig, KEY(KEY_DOWN));
	press(rig, KEY_RETURN);
	assert_int_equal(rig->ui->at_us, MODEL_KIT_BEGIN_US + 180000000u);
	assert_int_equal(rig->ui->node, 0);
}

static void a_kind_that_never_was_has_an_empty_list(void **state)
{
	struct rig *rig = *state;

	for (int i = 0; i < 4; i++)
		press(rig, 'f');
	assert_true(shows(rig, "No events of this kind"));
	press(rig, KEY_RETURN);
	assert_true(rig->ui->scrub.live);
}

int main(void)
{
#define WITH_SCREEN(test) cmocka_unit_test_setup_teardown(test, begin, end)
	const struct CMUnitTest tests[] = {
		WITH_SCREEN(what_happened_is_one_time_line),
		WITH_SCREEN(events_are_filtered_by_kind_and_node),
		WITH_SCREEN(enter_shows_the_cluster_as_it_was_then),
		WITH_SCREEN(a_kind_that_never_was_has_an_empty_list),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
