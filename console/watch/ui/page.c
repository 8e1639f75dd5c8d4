#include "console/watch/ui/page.h"

#include "common/array.h"
#include "common/json.h"
#include "console/watch/ui/drawing/list.h"
#include "console/watch/ui/drawing/wrap.h"
#include "console/watch/ui/list_keys.h"
#include "console/watch/ui/ui.h"

#include <curses.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TITLE_MAX 200
#define SIDEWAYS 16 /* columns for each key press */
#define GROWING_H_MIN 8

struct open_page {
	char title[TITLE_MAX];
	struct buf text;
	uint32_t job;
	bool running;
	uint64_t begun_us, ended_us; /* for a job */
	int code;
	bool grows;  /* the job was still running when shown */
	bool tall;   /* a running job's page fills the whole screen */
	bool chosen; /* the user has set `whole` */
	bool whole;  /* lines are not broken, as for tables, but start at column `left` */
	int left;
	struct list list;
	/* The text's lines at `width`; computed again when the text changes. */
	int width;
	char filter[UI_FILTER_MAX];
	struct slice *lines;
	size_t lines_n, lines_max;
};

static void put_text(struct open_page *o, const char *text, size_t n)
{
	size_t begin = n > PAGE_BYTES_MAX ? n - PAGE_BYTES_MAX : 0;

	/* Starts with a whole line. */
	const char *line = begin ? memchr(text + begin, '\n', n - begin) : NULL;
	if (line)
		begin = (size_t)(line + 1 - text);
	buf_append(&o->text, text + begin, n - begin);
	buf_str(&o->text); /* adds the NUL that page_place needs */
	o->width = 0;
}

static void page_begin(struct ui *ui, void *state, const void *about)
{
	const struct page *p = about;
	struct open_page *o = state;

	(void)ui;
	snprintf(o->title, sizeof o->title, "%s", p->title);
	buf_init(&o->text, 2 * PAGE_BYTES_MAX + 2);
	put_text(o, p->text ? p->text : "", p->text ? strlen(p->text) : 0);
	o->job = p->job;
	o->running = p->job != 0;
}

static void page_end(struct ui *ui, void *state)
{
	struct open_page *o = state;

	(void)ui;
	buf_done(&o->text);
	free(o->lines);
}

static void take_output(struct open_page *o, const struct ui_job *job)
{
	/* Errors and help are sentences, so their lines are broken. */
	if (!o->chosen)
		o->whole = job->out.len > 0 && strncmp(job->text, "help", 4) != 0;
	/* Output of a running job is followed; that of a completed one is read from the
	 * beginning. */
	if (!o->begun_us)
		o->list.follow = job->running;
	o->running = job->running;
	o->code = job->code;
	o->begun_us = job->begun_us;
	o->ended_us = job->ended_us;
	if (job->out.len + job->errors.len == o->text.len && !o->text.failed)
		return;
	buf_clear(&o->text);
	put_text(o, (const char *)job->out.data, job->out.len);
	put_text(o, (const char *)job->errors.data, job->errors.len);
}

bool page_follow(struct ui *ui, const struct ui_job *job)
{
	for (size_t i = 0; i < ui->over_n; i++) {
		struct open_page *o = ui->over[i].state;
		if (ui->over[i].view != &view_page || o->job != job->id)
			continue;
		take_output(o, job);
		return true;
	}
	return false;
}

/* Whether the line that begins at `text` passes the filter. */
static bool passes(const struct open_page *o, const char *text)
{
	if (!o->filter[0])
		return true;
	char *line = strndup(text, strcspn(text, "\n"));
	bool match = line && list_keys_match(o->filter, line);
	free(line);
	return match;
}

static json_t *page_rows(struct ui *ui, void *state, size_t *ret_cursor)
{
	struct open_page *o = state;
	const char *at = buf_str(&o->text);
	json_t *rows = json_array();
	struct slice line;

	(void)ui;
	(void)ret_cursor;
	while (wrap_next(&at, INT_MAX, &line))
		if (passes(o, (const char *)line.p))
			json_array_append_new(rows, json_text(line));
	return rows;
}

static void cut_lines(struct open_page *o, int width, const char *filter)
{
	const char *at = buf_str(&o->text);
	struct slice line;

	bool shown = true;
	if (o->width == width && strcmp(o->filter, filter) == 0)
		return;
	snprintf(o->filter, sizeof o->filter, "%s", filter);
	o->width = width;
	o->lines_n = 0;
	while (wrap_next(&at, width, &line)) {
		if (line.p == o->text.data || line.p[-1] == '\n')
			shown = passes(o, (const char *)line.p);
		if (!shown)
			continue;
		if (!ARRAY_RESERVE(o->lines, o->lines_max, o->lines_n + 1))
			return;
		o->lines[o->lines_n++] = line;
	}
}

/* The page is as large as its text. That of a running command stays at the bottom, so that it does
 * not jump and the view above it shows the command's effect. */
static struct pane page_place(const struct ui *ui, const void *state, struct pane screen)
{
	const struct open_page *o = state;
	int h = screen.h - 4, w = screen.w - 4, widest = 0;

	(void)ui;
	if ((o->grows || o->running) && !o->tall) {
		h = screen.h * 2 / 5 > GROWING_H_MIN ? screen.h * 2 / 5 : GROWING_H_MIN;
		return pane_part(screen, screen.h - 2 - h, 0, h, screen.w);
	}
	if (!o->grows && !o->running && o->text.len < 16384) {
		const char *text = o->text.len > 0 ? (const char *)o->text.data : "";
		int lines = (int)wrap_lines(text, o->whole ? INT_MAX : w - 4, &widest);
		int title = pane_width(o->title) + 2;
		h = lines + 2 < h ? lines + 2 : h;
		widest = widest > title ? widest : title;
		w = widest + 4 < w ? widest + 4 : w;
	}
	return pane_part(screen, (screen.h - h) / 2, (screen.w - w) / 2, h, w);
}

static void draw_state(const struct ui *ui, const struct open_page *o, struct pane p)
{
	uint64_t end_us = o->running ? ui->now_us : o->ended_us;
	double s = end_us > o->begun_us ? (double)(end_us - o->begun_us) / 1e6 : 0;
	char text[80];

	if (o->running)
		snprintf(text, sizeof text, " running for %.0f s ", s);
	else if (o->code)
		snprintf(text, sizeof text, " exited with %d after %.1f s ", o->code, s);
	else
		snprintf(text, sizeof text, " done after %.1f s ", s);
	pane_put(p, p.h - 1, 2, o->running ? STYLE_WARN : o->code ? STYLE_BAD : STYLE_GOOD, text);
}

static void page_draw(struct ui *ui, void *state, struct pane p)
{
	struct open_page *o = state;
	struct pane in = pane_box(p, o->title);
	char line[2048];

	o->grows |= o->running;
	cut_lines(o, o->whole ? INT_MAX : in.w, ui_filter(ui, o));
	list_fit(&o->list, o->lines_n, (size_t)(in.h > 0 ? in.h : 0));
	for (size_t i = o->list.top; i < o->lines_n && i < o->list.top + o->list.room; i++) {
		struct slice text = wrap_skip(o->lines[i], o->left);
		snprintf(line, sizeof line, "%.*s", (int)text.n, (const char *)text.p);
		pane_put(in, (int)(i - o->list.top), 0, STYLE_PLAIN, line);
	}
	if (o->lines_n > o->list.room) {
		size_t last = o->list.top + o->list.room;
		snprintf(line, sizeof line, " %zu of %zu lines ",
			 last < o->lines_n ? last : o->lines_n, o->lines_n);
		pane_put(p, p.h - 1, p.w - pane_width(line) - 2, STYLE_DIM, line);
	}
	if (o->job && o->begun_us)
		draw_state(ui, o, p);
}

static bool page_press(struct ui *ui, void *state, unsigned key)
{
	struct open_page *o = state;

	(void)ui;
	if (o->whole && (key == KEY(KEY_LEFT) || key == KEY(KEY_RIGHT))) {
		o->left += key == KEY(KEY_RIGHT) ? SIDEWAYS : -SIDEWAYS;
		o->left = o->left > 0 ? o->left : 0;
		return true;
	}
	return list_scroll(&o->list, key, o->running);
}

static void leave(struct ui *ui, void *state)
{
	const struct open_page *o = state;

	if (o->running)
		ui_say(ui, STYLE_PLAIN, "%s keeps running; J lists commands", o->title);
	ui_close(ui);
}

static bool runs(const struct ui *ui, const void *state)
{
	const struct open_page *o = state;

	(void)ui;
	return o->running;
}

static void interrupt(struct ui *ui, void *state)
{
	const struct open_page *o = state;

	jobs_interrupt(ui->jobs, o->job);
}

static bool grows(const struct ui *ui, const void *state)
{
	const struct open_page *o = state;

	(void)ui;
	return o->grows;
}

static void enlarge(struct ui *ui, void *state)
{
	struct open_page *o = state;

	(void)ui;
	o->tall = !o->tall;
}

static void break_lines(struct ui *ui, void *state)
{
	struct open_page *o = state;

	(void)ui;
	o->whole = !o->whole;
	o->chosen = true;
	o->left = 0;
}

static const struct key keys[] = {
	{KEY_ESCAPE, "Esc", "close", "close the page; a command keeps running", leave, NULL, 0},
	{'q', NULL, NULL, "close the page", leave, NULL, 0},
	{'x', NULL, "interrupt", "interrupt the command", interrupt, runs, 0},
	{CTRL('c'), NULL, NULL, "interrupt the command", interrupt, runs, 0},
	{KEY_RETURN, "Enter", "size", "toggle full screen", enlarge, grows, 0},
	{'W', NULL, "wrap lines", "toggle line wrapping; when off, Left and Right scroll",
	 break_lines, NULL, 0},
	LIST_KEYS(NULL),
	{0},
};

const struct view view_page = {
	.name = "page",
	.title = "Page",
	.state_bytes = sizeof(struct open_page),
	.begin = page_begin,
	.end = page_end,
	.draw = page_draw,
	.place = page_place,
	.press = page_press,
	.rows = page_rows,
	.gives_way = true,
	.keys = keys,
};
