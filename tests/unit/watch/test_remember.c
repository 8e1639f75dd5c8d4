/* What the console keeps between sessions, in files that people write in too. */
#include "console/cli/home.h"
#include "common/config/ini_edit.h"
#include "console/watch/ui/remember.h"
#include "console/watch/ui/ui.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char home[32];

static void put_settings(const char *text)
{
	char path[256];

	assert_true(home_settings(path, sizeof path));
	assert_true(home_make_dir(path));
	FILE *f = fopen(path, "we");
	assert_non_null(f);
	fputs(text, f);
	fclose(f);
}

static const char *settings(void)
{
	static char text[4096];
	char path[256];

	assert_true(home_settings(path, sizeof path));
	FILE *f = fopen(path, "re");
	text[0] = 0;
	if (f) {
		text[fread(text, 1, sizeof text - 1, f)] = 0;
		fclose(f);
	}
	return text;
}

static const struct remember as_opened = {"dark", "nodes", "id"};

static void what_stands_in_the_file_stays(void **state)
{
	const struct remember now = {"light", "raft", "lag, falling"};
	struct console_conf conf;
	char path[256];

	(void)state;
	put_settings("# mine\n[console]\noutput = tsv\n  theme=dark ; at night\n\n# the end");
	assert_int_equal(remember_settings(&as_opened, &now, NULL), 0);
	assert_string_equal(settings(),
			    "# mine\n[console]\noutput = tsv\ntheme = light ; at night\n"
			    "view = raft\nsort = lag, falling\n\n# the end");
	assert_true(home_settings(path, sizeof path));
	assert_int_equal(console_conf_load(path, &conf, NULL), 0);
	assert_int_equal(conf.output, CONF_OUTPUT_TSV);
	assert_int_equal(conf.view, 2);
	assert_string_equal(conf.sort, "lag, falling");
}

static void a_file_is_made_only_when_something_has_changed(void **state)
{
	const struct remember now = {"dark", "logs", "id"};

	(void)state;
	assert_int_equal(remember_settings(&as_opened, &as_opened, NULL), 0);
	assert_string_equal(settings(), "");
	assert_int_equal(remember_settings(&as_opened, &now, NULL), 0);
	assert_string_equal(settings(), "[console]\nview = logs\n");
}

static void a_file_that_cannot_be_understood_is_left_alone(void **state)
{
	const struct remember now = {"dark", "logs", "id"};
	struct err e = {0};

	(void)state;
	put_settings("[console]\ncolour = red\n");
	assert_int_equal(remember_settings(&as_opened, &now, &e), ERR_CONFIG);
	assert_string_equal(settings(), "[console]\ncolour = red\n");
}

static void settings_go_into_their_own_section(void **state)
{
	const struct ini_setting set[] = {{"b", "2"}, {"c", "3"}};
	struct buf b;

	(void)state;
	buf_init(&b, 4096);
	ini_edit_set(&b, slice_str("[one]\nb = 0\n[two]\na = 1\nb: 1\n\n[three]\nc = 0"), "two",
		     set, 2);
	assert_string_equal(buf_str(&b),
			    "[one]\nb = 0\n[two]\na = 1\nb = 2\nc = 3\n\n[three]\nc = 0\n");
	buf_done(&b);
}

static void the_prompts_lines_are_kept_for_their_owner_alone(void **state)
{
	struct edit_history h = {0}, again = {0};
	char path[256];
	struct stat st;

	(void)state;
	remember_load_commands(&h);
	assert_int_equal(h.n, 0);
	edit_history_add(&h, "kill n1");
	edit_history_add(&h, "start all");
	remember_save_commands(&h);
	assert_true(home_state("console_history", path, sizeof path));
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0600);
	remember_load_commands(&again);
	assert_int_equal(again.n, 2);
	assert_string_equal(again.lines[1], "start all");
	edit_history_done(&h);
	edit_history_done(&again);
}

/* drover.ini keeps them as words, of which the parser gives the number. */
static void every_view_and_theme_can_be_remembered(void **state)
{
	char words[256] = "";
	size_t keys_n;
	const struct conf_key *keys = conf_keys(&keys_n);

	(void)state;
	for (size_t i = 0; i < UI_VIEWS; i++) {
		strcat(words, i ? "|" : "");
		strcat(words, ui_views[i]->name);
	}
	for (size_t i = 0; i < keys_n; i++) {
		if (strcmp(keys[i].key, "view") == 0)
			assert_string_equal(keys[i].allowed, words);
		if (strcmp(keys[i].key, "theme") == 0)
			assert_string_equal(keys[i].allowed, style_themes);
	}
}

static int set_up(void **state)
{
	(void)state;
	strcpy(home, "/tmp/test_remember.XXXXXX");
	if (!mkdtemp(home))
		return -1;
	unsetenv("XDG_CONFIG_HOME");
	unsetenv("XDG_STATE_HOME");
	return setenv("HOME", home, 1);
}

static int tear_down(void **state)
{
	char line[64];

	(void)state;
	snprintf(line, sizeof line, "rm -r %s", home);
	return system(line);
}

#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(what_stands_in_the_file_stays),
		T(a_file_is_made_only_when_something_has_changed),
		T(a_file_that_cannot_be_understood_is_left_alone),
		T(settings_go_into_their_own_section),
		T(the_prompts_lines_are_kept_for_their_owner_alone),
		T(every_view_and_theme_can_be_remembered),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
