#include "console/watch/ui/app.h"

#include "common/clock.h"
#include "console/watch/model/live.h"
#include "console/watch/model/recording.h"
#include "console/watch/ui/action.h"
#include "console/watch/ui/drawing/screen.h"
#include "console/watch/ui/job.h"
#include "console/watch/ui/remember.h"
#include "console/cli/cli.h"
#include "console/watch/ui/clipboard.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#define DRAW_MS 100 /* between drawings without a key */
#define DRAW_MS_MAX 300
#define DRAW_SHARE 60	/* the pause after a drawing is so many times as long as it took */
#define TIME_MS 1000	/* between drawings without new data */
#define LOAD_MS 20	/* for reading a recording before the terminal is checked */
#define RECORDS_MAX 500 /* pieces of news processed before the terminal is checked */
#define INTRO_US 30000000u
#define PROBE_MS 3000 /* between looks at silent nodes over ssh */
#define REAP_MS 5

struct app {
	struct cli *cli;
	const struct app_options *o;
	struct model *model;
	struct live *live;	   /* NULL: this is a replay */
	struct player *player;	   /* NULL: it was read to its end */
	struct recorder *recorder; /* NULL: the session is not recorded */
	struct jobs *jobs;
	struct ui *ui;
	uint32_t past_job, probe_job; /* `drover observe`; 0: it has not been started */
	uint64_t probed_ms;
	uint64_t drawn_ms, pause_ms;
	bool dirty;
};

/* The signal that ends the console; 0: none yet. */
static volatile sig_atomic_t ended_by;

static void on_end(int number)
{
	ended_by = number;
}

/* Records the news. NULL: only writes out data that has waited. */
static void keep(struct app *a, const struct news *r)
{
	struct err e;

	if (!a->recorder)
		return;
	if ((r ? recorder_put(a->recorder, r, &e) : recorder_tick(a->recorder, &e)) < 0) {
		ui_say(a->ui, STYLE_BAD, "%s", e.text);
		recorder_end(a->recorder, NULL);
		a->recorder = NULL;
	}
}

static void take(struct app *a, struct news *take_news)
{
	model_take(a->model, take_news);
	keep(a, take_news);
	news_done(take_news);
	a->dirty = true;
}

/* Reads a part of the recording at a time, so that a long one appears at once. */
static void load(struct app *a)
{
	uint64_t until_ms = clock_mono_ms() + LOAD_MS;
	struct news r;
	struct err e = {0};
	int rc = 1;

	while (clock_mono_ms() < until_ms && (rc = player_next(a->player, &r, &e)) == 1)
		take(a, &r);
	if (rc == 1)
		return;
	if (rc < 0)
		ui_say(a->ui, STYLE_BAD, "%s; showing it up to that point", e.text);
	player_free(a->player);
	a->player = NULL;
}

/* Takes the complete lines that `drover observe` has printed, and returns their length. */
static size_t take_observed(struct app *a, const struct ui_job *job)
{
	const char *text = job ? (const char *)job->out.data : NULL, *end;
	struct news r;
	size_t at = 0;

	for (; text && (end = memchr(text + at, '\n', job->out.len - at));
	     at = (size_t)(end + 1 - text)) {
		if (news_parse(text + at, (size_t)(end - text) - at, &r, NULL))
			continue;
		if (r.kind == NEWS_LOOK)
			live_probed(a->live, &r);
		else
			take(a, &r);
		news_done(&r);
	}
	return at;
}

static void on_observed(void *ctx, const struct ui_job *job)
{
	struct app *a = ctx;

	take_observed(a, job);
	if (job->id == a->probe_job)
		a->probed_ms = clock_mono_ms();
}

/* Fetches the past once, after the first screen, and looks at silent nodes again and again. */
static void observe(struct app *a)
{
	const char *argv[CONF_NODES_MAX + 2] = {"observe"};

	if (!a->past_job && a->drawn_ms)
		jobs_start_hidden(a->jobs, argv, on_observed, a, &a->past_job, NULL);
	if (!jobs_find(a->jobs, a->probe_job) && clock_mono_ms() >= a->probed_ms + PROBE_MS &&
	    live_silent(a->live, argv + 1))
		jobs_start_hidden(a->jobs, argv, on_observed, a, &a->probe_job, NULL);
	jobs_consume(a->jobs, a->past_job, take_observed(a, jobs_find(a->jobs, a->past_job)));
	jobs_consume(a->jobs, a->probe_job, take_observed(a, jobs_find(a->jobs, a->probe_job)));
}

static void take_all(struct app *a)
{
	struct news r;

	/* Reading the logs costs the agents some work, so it is done only if somebody looks at
	 * them. */
	if (a->live)
		live_want_entries(a->live, a->recorder || ui_shows(a->ui, &view_wal));
	if (a->player)
		load(a);
	a->ui->scrub.loading = a->player != NULL;
	keep(a, NULL);
	while (ui_next_news(a->ui, &r))
		take(a, &r);
	for (int i = 0; a->live && i < RECORDS_MAX && live_next(a->live, &r); i++)
		take(a, &r);
}

static void read_keys(struct app *a)
{
	enum screen_input input;
	unsigned key = 0;
	int y = 0, x = 0;

	while ((input = screen_read(&key, &y, &x)) != SCREEN_NOTHING) {
		/* Redraw between keys, so that a key acts on the lists as earlier keys have left
		 * them. */
		if (a->drawn_ms == 0 && ui_is_free(a->ui)) {
			ui_tick(a->ui, clock_steady_us());
			ui_draw(a->ui);
		}
		if (input == SCREEN_KEY)
			ui_press(a->ui, key);
		else if (input == SCREEN_CLICK)
			ui_click(a->ui, y, x);
		/* Draw at once after a key; news from the cluster waits for the next drawing. */
		a->dirty = true;
		a->drawn_ms = 0;
	}
}

static void draw(struct app *a)
{
	uint64_t now_ms = clock_mono_ms();

	ui_tick(a->ui, clock_steady_us());
	/* The screen shows the time, and messages that disappear after a while. */
	a->dirty |= now_ms >= a->drawn_ms + TIME_MS;
	if (!a->dirty || now_ms < a->drawn_ms + a->pause_ms || (a->drawn_ms && !screen_is_free()))
		return;
	uint64_t begun_us = clock_mono_us();
	ui_draw(a->ui);
	screen_show();
	uint64_t pause_ms = (clock_mono_us() - begun_us) * DRAW_SHARE / 1000;
	a->pause_ms = pause_ms < DRAW_MS       ? DRAW_MS
		      : pause_ms < DRAW_MS_MAX ? pause_ms
					       : DRAW_MS_MAX;
	a->drawn_ms = now_ms;
	a->dirty = a->ui->scrub.playing;
}

static int timeout_ms(struct app *a)
{
	uint32_t wait_ms = a->live ? live_tick(a->live) : 1000;
	uint64_t now_ms = clock_mono_ms(), next_ms = a->drawn_ms + a->pause_ms;

	if (a->player)
		return 0;
	if (jobs_ending(a->jobs))
		return REAP_MS;
	/* The end of a command does not wake the loop. */
	if (jobs_at(a->jobs, 0) && wait_ms > DRAW_MS)
		wait_ms = DRAW_MS;
	if (a->dirty && !screen_is_free())
		return DRAW_MS;
	if (a->dirty)
		return next_ms > now_ms ? (int)(next_ms - now_ms) : 0;
	return (int)wait_ms;
}

static void run(struct app *a)
{
	struct pollfd fds[2 + 2 * JOBS_MAX];

	while (!a->ui->quit && !ended_by && !cli_interrupted()) {
		size_t n = 0;
		fds[n++] = (struct pollfd){.fd = STDIN_FILENO, .events = POLLIN};
		if (a->live)
			fds[n++] = (struct pollfd){.fd = live_fd(a->live), .events = POLLIN};
		n += jobs_poll(a->jobs, fds + n, sizeof fds / sizeof fds[0] - n);
		if (poll(fds, n, timeout_ms(a)) < 0 && errno != EINTR)
			return;
		/* The terminal was closed. */
		if (fds[0].revents & (POLLHUP | POLLERR | POLLNVAL))
			return;
		take_all(a);
		a->dirty |= action_step(a->ui);
		if (a->live)
			observe(a);
		read_keys(a);
		draw(a);
	}
}

/* Finds the path of this program; after an upgrade, that of the new one. */
static void find_program(char *ret_path, size_t size)
{
	static const char gone[] = " (deleted)";
	ssize_t n = readlink("/proc/self/exe", ret_path, size - 1);

	ret_path[n > 0 ? n : 0] = 0;
	if (n > (ssize_t)sizeof gone && strcmp(ret_path + n - (sizeof gone - 1), gone) == 0)
		ret_path[(size_t)n - (sizeof gone - 1)] = 0;
}

static void lend(bool lent)
{
	if (lent)
		screen_lend();
	else
		screen_take_back();
}

static int open_parts(struct app *a, struct err *e)
{
	const char *last = ui_views[a->cli->own.view]->name;
	struct ui_options o = {
		.read_only = a->o->read_only,
		.replay = a->o->replay != NULL,
		.view = a->o->view ? a->o->view : last,
		.lend = lend,
		.copy = clipboard_copy,
		.vi_keys = a->cli->own.vi_keys,
	};
	char program[PATH_MAX] = "";
	int rc = 0;

	find_program(program, sizeof program);
	o.model = a->model = model_new();
	o.jobs = a->jobs = jobs_new(program, a->cli->conf ? a->cli->conf->path : "");
	if (!a->model || !a->jobs)
		return err_set(e, ERR_NOMEM, "no memory for the console");
	if (a->o->replay)
		rc = player_new(&a->player, a->o->replay, e);
	else
		rc = live_new(&a->live, a->cli, e);
	if (rc == 0)
		rc = ui_new(&a->ui, &o, e);
	/* Created last, so that no file is left if something fails. */
	if (rc == 0 && a->o->record)
		rc = recorder_new(&a->recorder, a->o->record, e);
	return rc;
}

static void close_parts(struct app *a)
{
	ui_free(a->ui);
	jobs_free(a->jobs);
	player_free(a->player);
	live_free(a->live);
	model_free(a->model);
}

/* Returns the theme of the last session. */
static const char *last_theme(const struct cli *cli, char *ret_name, size_t size)
{
	const char *at = style_themes;

	for (uint32_t i = 0; i < cli->own.theme; i++)
		at += strcspn(at, "|") + 1;
	snprintf(ret_name, size, "%.*s", (int)strcspn(at, "|"), at);
	return ret_name;
}

static struct remember how_it_is(const struct ui *ui)
{
	return (struct remember){style_theme(), ui_views[ui->view]->name, ui->sort};
}

/* The message stays longer than others, because a newcomer reads it. */
static void show_intro(struct app *a)
{
	if (!a->o->intro)
		return;
	ui_tick(a->ui, clock_steady_us());
	ui_say(a->ui, STYLE_PLAIN, "%s", a->o->intro);
	a->ui->said_until_us = a->ui->now_us + INTRO_US;
}

/* Takes over the terminal, runs, and restores it. */
static int run_on_screen(struct app *a, const char *theme, struct err *e)
{
	const struct screen_options screen = {.ascii = a->o->ascii, .theme = theme};
	struct sigaction end = {.sa_handler = on_end}, before[2];
	char sort[sizeof a->ui->sort];

	/* Installed before curses, whose own handler would end the process. */
	sigaction(SIGTERM, &end, &before[0]);
	sigaction(SIGHUP, &end, &before[1]);
	int rc = screen_open(&screen, e);
	if (rc == 0) {
		snprintf(a->ui->sort, sizeof a->ui->sort, "%s", a->cli->own.sort);
		memcpy(sort, a->ui->sort, sizeof sort);
		remember_load_commands(&a->ui->commands);
		struct remember was = how_it_is(a->ui);
		was.sort = sort;
		show_intro(a);
		run(a);
		screen_close();
		struct remember is = how_it_is(a->ui);
		rc = remember_settings(&was, &is, e);
		remember_save_commands(&a->ui->commands);
	}
	sigaction(SIGTERM, &before[0], NULL);
	sigaction(SIGHUP, &before[1], NULL);
	return rc;
}

int app_run(struct cli *cli, const struct app_options *o)
{
	struct app a = {.cli = cli, .o = o, .dirty = true};
	struct err e = {0};
	char theme[16];
	int rc = open_parts(&a, &e);

	if (rc == 0)
		rc = run_on_screen(&a, o->theme ? o->theme : last_theme(cli, theme, sizeof theme),
				   &e);
	if (a.recorder && recorder_end(a.recorder, &e) < 0 && rc == 0)
		rc = e.code;
	close_parts(&a);
	if (rc)
		return cli_fail(cli, &e);
	return ended_by ? 128 + ended_by : EXIT_DONE;
}
