#include "console/watch/ui/keymap.h"

#include "console/watch/ui/action.h"
#include "console/watch/ui/help.h"
#include "console/watch/ui/job_list.h"
#include "console/watch/ui/prompt.h"
#include "console/watch/ui/ui.h"

#include <curses.h>
#include <string.h>

#define SPAN_MIN_US 10000000u
#define SPAN_MAX_US 3600000000u

static void quit(struct ui *ui, void *state)
{
	(void)state;
	action_quit(ui);
}

static void help(struct ui *ui, void *state)
{
	(void)state;
	ui_open(ui, &view_help, NULL);
}

static void prompt(struct ui *ui, void *state)
{
	(void)state;
	ui_open(ui, &view_prompt, NULL);
}

static void list_jobs(struct ui *ui, void *state)
{
	(void)state;
	ui_open(ui, &view_job_list, NULL);
}

/* Goes on to the next view that has something to show. */
static void step(struct ui *ui, size_t by)
{
	size_t to = ui->view;

	do
		to = (to + by) % UI_VIEWS;
	while (ui_views[to]->there && !ui_views[to]->there(ui));
	ui_show(ui, ui_views[to]->name);
}

static void show_next(struct ui *ui, void *state)
{
	(void)state;
	step(ui, 1);
}

static void show_previous(struct ui *ui, void *state)
{
	(void)state;
	step(ui, UI_VIEWS - 1);
}

static void back_little(struct ui *ui, void *state)
{
	(void)state;
	scrub_move(&ui->scrub, -1, ui->replay);
}

static void forward_little(struct ui *ui, void *state)
{
	(void)state;
	scrub_move(&ui->scrub, 1, ui->replay);
}

static void back_much(struct ui *ui, void *state)
{
	(void)state;
	scrub_move(&ui->scrub, -30, ui->replay);
}

static void forward_much(struct ui *ui, void *state)
{
	(void)state;
	scrub_move(&ui->scrub, 30, ui->replay);
}

static void stand_still(struct ui *ui, void *state)
{
	(void)state;
	scrub_pause(&ui->scrub);
}

static void slower(struct ui *ui, void *state)
{
	(void)state;
	scrub_faster(&ui->scrub, false);
}

static void faster(struct ui *ui, void *state)
{
	(void)state;
	scrub_faster(&ui->scrub, true);
}

static void go_to_now(struct ui *ui, void *state)
{
	(void)state;
	if (!ui->replay) {
		scrub_init(&ui->scrub, false);
		return;
	}
	scrub_go(&ui->scrub, ui->scrub.end_us);
	ui->scrub.at_end = true;
}

static bool is_past(const struct ui *ui, const void *state)
{
	(void)state;
	return !ui->scrub.live;
}

static void zoom_in(struct ui *ui, void *state)
{
	(void)state;
	if (ui->span_us / 2 >= SPAN_MIN_US)
		ui->span_us /= 2;
	else
		ui->span_us = SPAN_MIN_US;
}

static void zoom_out(struct ui *ui, void *state)
{
	(void)state;
	ui->span_us = ui->span_us * 2 < SPAN_MAX_US ? ui->span_us * 2 : SPAN_MAX_US;
}

static void next_group(struct ui *ui, void *state)
{
	(void)state;
	ui->group = (ui->group + 1) % (model_data_groups(ui->model) + 1);
}

static void next_theme(struct ui *ui, void *state)
{
	const char *at = strstr(style_themes, style_theme());
	char next[16];

	(void)state;
	at += strcspn(at, "|");
	at = *at ? at + 1 : style_themes;
	snprintf(next, sizeof next, "%.*s", (int)strcspn(at, "|"), at);
	style_use(next);
	ui_say(ui, STYLE_PLAIN, "theme: %s", style_theme());
}

static void draw_anew(struct ui *ui, void *state)
{
	(void)ui;
	(void)state;
	clearok(curscr, true);
}

const struct key keymap[] = {
	{'?', NULL, "help", "list the keys for this view", help, NULL, 0},
	{':', NULL, "command", "type a command, as in the shell", prompt, NULL, 0},
	{'q', NULL, "quit", "quit the console; the cluster keeps running", quit, NULL, 0},
	{'\t', "Tab", NULL, "next view; the key on a tab opens it directly", show_next, NULL, 0},
	{KEY(KEY_BTAB), "Shift-Tab", NULL, "previous view", show_previous, NULL, 0},
	{'[', NULL, "back 1 s", "show the cluster as it was 1 second earlier", back_little, NULL,
	 0},
	{']', NULL, "on", "1 second later", forward_little, is_past, 0},
	{'{', NULL, NULL, "30 seconds earlier", back_much, NULL, 0},
	{'}', NULL, NULL, "30 seconds later", forward_much, is_past, 0},
	{'|', NULL, NULL, "pause or resume playback", stand_still, NULL, 0},
	{'<', NULL, NULL, "play half as fast", slower, is_past, 0},
	{'>', NULL, NULL, "play twice as fast", faster, is_past, 0},
	{'=', NULL, "now", "return to the latest state", go_to_now, is_past, 0},
	{'+', NULL, NULL, "halve the graphs' time range", zoom_in, NULL, 0},
	{'-', NULL, NULL, "double the graphs' time range", zoom_out, NULL, 0},
	{'g', NULL, NULL, "show the next group's log, terms and links", next_group, NULL, 0},
	{'T', NULL, NULL, "next theme", next_theme, NULL, 0},
	{'J', NULL, NULL, "list running and recent commands", list_jobs, NULL, 0},
	{CTRL('l'), NULL, NULL, "redraw the screen", draw_anew, NULL, 0},
	{CTRL('c'), NULL, NULL, "quit the console", quit, NULL, 0},
	{0},
};
