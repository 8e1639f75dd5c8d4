/* What the console looks like: every screen is compared, cell by cell and style by style, with the
 * one that was agreed on, in tests/screens. `make screens` draws them anew; `git diff` is the
 * review. */
#include "common/buf.h"
#include "console/watch/ui/job.h"
#include "console/watch/ui/question.h"
#include "tests/unit/kits/model_kit.h"
#include "tests/unit/kits/screen_kit.h"

#include <curses.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define DIRECTORY "tests/screens"

static struct model *story, *election, *dead, *empty, *loaded, *filed;
static struct jobs *jobs; /* commands do nothing here */

static struct model *tell_dead(void)
{
	struct model *m = model_new();
	struct model_kit k = {.writes_per_s = 400};

	model_kit_begin(&k, m, 3, 1);
	model_kit_run(&k, 20000);
	for (uint32_t id = 1; id <= 3; id++)
		model_kit_kill(&k, id);
	model_kit_run(&k, 5000);
	return m;
}

/* Five nodes under load; the leader is killed, n4 is elected, and n2 cannot keep up. */
static struct model *tell_election(void)
{
	struct model *m = model_new();
	struct model_kit k = {.writes_per_s = 900};

	model_kit_begin(&k, m, 5, 1);
	model_kit_run(&k, 5200);
	model_kit_kill(&k, 1);
	model_kit_run(&k, 300);
	model_kit_stand(&k, 4);
	model_kit_run(&k, 700);
	model_kit_lead(&k, 4);
	model_kit_run(&k, 2600);
	k.all[2].behind = true;
	model_kit_run(&k, 800);
	return m;
}

/* Four workers fill tables for 40 seconds and then read and update; one is done, one has failed. */
static struct model *tell_load(void)
{
	struct model *m = model_new();
	struct model_kit k = {.writes_per_s = 900};

	model_kit_begin(&k, m, 3, 1);
	for (int s = 0; s < 60; s++) {
		json_t *workers = json_array();
		for (int i = 1; i <= 4; i++) {
			bool ended = i > 2 && s >= 50;
			char name[32];
			snprintf(name, sizeof name, "worker-%d", i);
			json_t *w = json_pack("{ss ss sI sI}", "name", name, "state",
					      !ended   ? "running"
					      : i == 3 ? "done"
						       : "failed",
					      "rows", (json_int_t)(s < 40 ? s : 40) * 4000 * i,
					      "errors", (json_int_t)(i == 4 ? s / 5 : 0));
			if (!ended) {
				json_object_set_new(
					w, "per_s",
					json_real((s < 40 ? 4000 : 900) * i + s * 37 % 500));
				json_object_set_new(w, "p50_ms", json_real(1.2 + s % 3 * 0.1));
				json_object_set_new(w, "p99_ms",
						    json_real(s == 30 ? 85 : 8 + s % 5));
			}
			json_array_append_new(workers, w);
		}
		model_kit_run(&k, 1000);
		model_kit_put(&k, NEWS_LOAD, 0,
			      json_pack("{ss so}", "phase", s < 40 ? "populate" : "mixed",
					"workers", workers));
	}
	return m;
}

static json_t *files_of(int free_gb, int missing, int healing)
{
	return json_pack(
		"{sI sI sI sI sI sI sI s[{ss sI sI sI sI}, {ss sI sI sI sI}]}", "disk_bytes",
		(json_int_t)480000000000, "free_bytes", (json_int_t)free_gb * 1000000000,
		"reserve_bytes", (json_int_t)24000000000, "chunks", (json_int_t)41230,
		"chunk_bytes", (json_int_t)163000000000, "bad", (json_int_t)(missing ? 1 : 0),
		"trash_bytes", (json_int_t)7100000000, "volumes", "name", "docs", "chunks",
		(json_int_t)58210, "missing", (json_int_t)missing, "lost", (json_int_t)0, "healing",
		(json_int_t)healing, "name", "photos", "chunks", (json_int_t)3120, "missing",
		(json_int_t)0, "lost", (json_int_t)0, "healing", (json_int_t)0);
}

/* Two file systems; n3 is down, and its copies are made anew. */
static struct model *tell_files(void)
{
	struct model *m = model_new();
	struct model_kit k = {.writes_per_s = 100};

	model_kit_begin(&k, m, 3, 1);
	model_kit_run(&k, 5000);
	model_kit_kill(&k, 3);
	for (uint32_t id = 1; id <= 2; id++) {
		json_t *status = model_kit_status(&k, id);
		json_object_set_new(status, "files",
				    files_of(id == 1 ? 280 : 31, id == 1 ? 1840 : 0, 16));
		model_kit_put(&k, NEWS_STATUS, id, status);
	}
	model_kit_run(&k, 1000);
	return m;
}

static int tell(void **state)
{
	(void)state;
	/* No history of commands and no settings of whoever runs the tests. */
	setenv("XDG_STATE_HOME", "/nonexistent", 1);
	setenv("XDG_CONFIG_HOME", "/nonexistent", 1);
	story = model_new();
	model_kit_story(story);
	election = tell_election();
	dead = tell_dead();
	loaded = tell_load();
	filed = tell_files();
	empty = model_new();
	jobs = jobs_new("/bin/true", "");
	return 0;
}

static int forget(void **state)
{
	(void)state;
	model_free(story);
	model_free(election);
	model_free(dead);
	model_free(loaded);
	model_free(filed);
	model_free(empty);
	jobs_free(jobs);
	return 0;
}

enum sizes { SMALL, README, ALL_SIZES };

struct scene {
	const char *name;
	struct model **model;
	const char *view;
	const char *keys; /* pressed before it is drawn */
	double at_s;	  /* into the story; 0: its end */
	enum sizes sizes;
	void (*open)(struct ui *ui);
};

static void ask(struct ui *ui)
{
	static const struct question question = {
		.title = "kill n3",
		.text = "would kill n3\nn3 leads: writes wait until n1 or n2 has been elected",
	};

	ui_open(ui, &view_question, &question);
}

static void ask_for_word(struct ui *ui)
{
	static const struct question question = {
		.title = "kill n1 n2",
		.text = "would kill n1\nwould kill n2\n"
			"Then there is no quorum: nothing can be written.",
		.word = "kill",
	};

	ui_open(ui, &view_question, &question);
}

static void go_to_last(struct ui *ui)
{
	ui_press(ui, KEY(KEY_END));
}

static const struct scene scenes[] = {
	{"nodes", &story, "nodes", "", 0, ALL_SIZES, NULL},
	{"dashboard", &story, "dashboard", "", 0, ALL_SIZES, NULL},
	{"raft", &story, "raft", "", 0, ALL_SIZES, NULL},
	{"latency", &story, "latency", "", 0, ALL_SIZES, NULL},
	{"logs", &story, "logs", "", 0, ALL_SIZES, NULL},
	{"wal", &story, "wal", "", 0, ALL_SIZES, NULL},
	{"events", &story, "events", "", 0, ALL_SIZES, NULL},
	{"sql", &story, "sql", "", 0, ALL_SIZES, NULL},
	{"load", &loaded, "load", "", 0, ALL_SIZES, NULL},
	{"load_empty", &empty, "load", "", 0, SMALL, NULL},
	{"files", &filed, "files", "", 0, ALL_SIZES, NULL},
	{"files_empty", &story, "files", "", 0, SMALL, NULL},
	{"help", &story, "nodes", "?", 0, SMALL, NULL},
	{"node", &story, "nodes", "\r", 0, SMALL, NULL},
	{"partition", &story, "nodes", "P", 0, SMALL, NULL},
	{"question", &story, "nodes", "", 0, SMALL, ask},
	{"question_word", &story, "nodes", "ki", 0, SMALL, ask_for_word},
	{"prompt", &story, "nodes", ":par", 0, SMALL, NULL},
	{"nodes_divided", &story, "nodes", "", 330, SMALL, NULL},
	{"node_divided", &story, "nodes", "\r", 330, SMALL, go_to_last},
	{"raft_divided", &story, "raft", "", 330, SMALL, NULL},
	{"raft_election", &election, "raft", "+++", 0, README, NULL},
	{"nodes_dead", &dead, "nodes", "", 0, SMALL, NULL},
	{"dashboard_dead", &dead, "dashboard", "", 0, SMALL, NULL},
	{"raft_dead", &dead, "raft", "", 0, SMALL, NULL},
	{"nodes_empty", &empty, "nodes", "", 0, SMALL, NULL},
	{"dashboard_empty", &empty, "dashboard", "", 0, SMALL, NULL},
	{"raft_empty", &empty, "raft", "", 0, SMALL, NULL},
	{"latency_empty", &empty, "latency", "", 0, SMALL, NULL},
	{"logs_empty", &empty, "logs", "", 0, SMALL, NULL},
	{"wal_empty", &empty, "wal", "", 0, SMALL, NULL},
	{"events_empty", &empty, "events", "", 0, SMALL, NULL},
};

static char *read_agreed(const char *path)
{
	FILE *f = fopen(path, "r");
	struct buf b;
	char part[4096];
	size_t n;

	if (!f)
		return strdup("");
	buf_init(&b, 1 << 20);
	while ((n = fread(part, 1, sizeof part, f)) > 0)
		buf_append(&b, part, n);
	fclose(f);
	char *text = strdup(buf_str(&b));
	buf_done(&b);
	return text;
}

static void write_agreed(const char *path, const char *text)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	fputs(text, f);
	assert_int_equal(fclose(f), 0);
}

static void compare(const char *path, const char *text)
{
	char *agreed = read_agreed(path);
	int line = screen_kit_differ(agreed, text);

	free(agreed);
	if (line)
		fail_msg("%s:%d: the screen looks different; if it is better so, 'make screens'",
			 path, line);
}

/* Some seconds after the last word of a cluster that has died. */
static void draw(struct ui *ui, const struct scene *s)
{
	ui_tick(ui, model_end_us(*s->model) + (s->model == &dead ? 10000000 : 0));
	ui_draw(ui);
	refresh();
}

static void draw_scene(const struct scene *s, int h, int w, bool utf8, const char *theme)
{
	const struct ui_options o = {.model = *s->model, .jobs = jobs, .view = s->view};
	struct err e;
	struct ui *ui;
	char path[128];

	screen_kit_open(h, w, utf8, theme);
	assert_int_equal(ui_new(&ui, &o, &e), 0);
	draw(ui, s);
	if (s->at_s > 0)
		scrub_go(&ui->scrub, model_begin_us(*s->model) + (uint64_t)(s->at_s * 1e6));
	if (s->open)
		s->open(ui);
	for (const char *key = s->keys; *key; key++)
		ui_press(ui, (unsigned)*key);
	draw(ui, s);
	char *look = screen_kit_look();
	snprintf(path, sizeof path, DIRECTORY "/%s-%dx%d-%s-%s.txt", s->name, w, h,
		 utf8 ? "utf8" : "ascii", theme);
	if (getenv("DROVER_SCREENS"))
		write_agreed(path, look);
	else
		compare(path, look);
	free(look);
	ui_free(ui);
	screen_kit_close();
}

static void looks_as_agreed(void **state)
{
	static const int all[][2] = {{24, 80}, {40, 120}, {60, 200}};
	const struct scene *s = *state;

	/* What README.md shows: scripts/screens. */
	if (s->sizes == README) {
		draw_scene(s, 24, 100, true, "dark");
		return;
	}
	for (size_t i = 0; i < (s->sizes == ALL_SIZES ? 3 : 1); i++) {
		draw_scene(s, all[i][0], all[i][1], true, "dark");
		draw_scene(s, all[i][0], all[i][1], false, "mono");
	}
}

int main(void)
{
	struct CMUnitTest tests[sizeof scenes / sizeof scenes[0]];
	static char names[sizeof scenes / sizeof scenes[0]][64];

	for (size_t i = 0; i < sizeof scenes / sizeof scenes[0]; i++) {
		snprintf(names[i], sizeof names[i], "%s_looks_as_agreed", scenes[i].name);
		tests[i] = (struct CMUnitTest){.name = names[i],
					       .test_func = looks_as_agreed,
					       .initial_state = (void *)&scenes[i]};
	}
	return cmocka_run_group_tests(tests, tell, forget);
}
