#include "console/watch/ui/chrome.h"

#include "common/clock.h"
#include "console/watch/ui/drawing/wrap.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define MESSAGE_H_MAX 3 /* lines of a message; a verdict's remedy is at its end */
#define TALL 20		/* screens with at least this many lines have room to spare */

/* Formats the time of day in UTC, as in the logs: "12:34:56". */
static void time_of_day(uint64_t at_us, char *ret_text, size_t size)
{
	char when[32];

	clock_format(at_us, when);
	snprintf(ret_text, size, "%.8s", when + 11);
}

static bool has_tab(const struct ui *ui, size_t i)
{
	return i == ui->view || !ui_views[i]->there || ui_views[i]->there(ui);
}

/* Ever narrower ways to draw the tabs. */
enum tabs { TABS_PADDED, TABS_TITLED, TABS_SHORT, TABS_TIGHT, TABS_KEYS };

static int tab_text(const struct ui *ui, size_t i, enum tabs how, char *ret_text, size_t size)
{
	const struct view *v = ui_views[i];
	const char *title = how >= TABS_SHORT && v->short_title ? v->short_title : v->title;

	if (how == TABS_KEYS)
		title = i == ui->view ? v->title : "";
	return snprintf(ret_text, size, "%s%c%s%s ", how == TABS_PADDED ? " " : "", UI_VIEW_KEYS[i],
			how == TABS_TIGHT ? "" : " ", title);
}

static int tabs_width(const struct ui *ui, enum tabs how)
{
	char text[32];
	int width = 2;

	for (size_t i = 0; i < UI_VIEWS; i++)
		width += has_tab(ui, i) ? tab_text(ui, i, how, text, sizeof text) : 0;
	return width;
}

static void draw_tabs(struct ui *ui, struct pane p)
{
	static const enum style styles[] = {STYLE_BAR_GOOD, STYLE_BAR_WARN, STYLE_BAR_BAD};
	static const enum glyph glyphs[] = {GLYPH_UP, GLYPH_HALF, GLYPH_CROSS};
	enum health health = model_health(ui->model, ui->at_us, NULL, 0);
	const char *cluster = model_cluster_id(ui->model);
	enum tabs how = TABS_PADDED;
	char text[32];
	int x = 1;

	pane_fill(p, 0, 0, p.w, STYLE_BAR, ' ');
	while (how < TABS_KEYS && tabs_width(ui, how) > p.w)
		how++;
	if (cluster[0] && how < TABS_KEYS && tabs_width(ui, how) + pane_width(cluster) < p.w)
		x = pane_put(p, 0, x, STYLE_BAR, cluster) + 1;
	x = pane_glyph(p, 0, x, styles[health], glyphs[health]) + 1;
	for (size_t i = 0; i < UI_VIEWS; i++) {
		if (!has_tab(ui, i))
			continue;
		tab_text(ui, i, how, text, sizeof text);
		int end = pane_printf(p, 0, x, i == ui->view ? STYLE_TAB : STYLE_BAR, "%.*s",
				      p.w - x, text);
		/* A view that lies over the others would take the key as text. */
		if (ui->over_n == 0)
			ui_region(ui, pane_part(p, 0, x, 1, end - x), (unsigned)UI_VIEW_KEYS[i]);
		x = end;
	}
}

/* Formats the time from the shown moment to the end: "1.5 s", "4m10s". */
static const char *how_long(const struct scrub_bar *s, char *ret_text, size_t size)
{
	double seconds = (double)(s->end_us - s->at_us) / 1e6;

	if (seconds < 60)
		snprintf(ret_text, size, "%.1f s", seconds);
	else
		output_uptime(seconds, ret_text, size);
	return ret_text;
}

/* The message below the view. The shown time is on its right. */
struct chrome_message {
	char text[600], time[64];
	enum style style;
	bool is_verdict;
	int room; /* columns for the text */
};

/* Finds the last message, or else the verdict. */
static void find_message(const struct ui *ui, int w, struct chrome_message *ret)
{
	static const enum style styles[] = {STYLE_GOOD, STYLE_WARN, STYLE_BAD};
	const struct scrub_bar *s = &ui->scrub;
	char when[16], ago[32];

	ret->is_verdict = true;
	ret->style = styles[model_health(ui->model, ui->at_us, ret->text, sizeof ret->text)];
	if (ui->said[0] && ui->now_us < ui->said_until_us) {
		snprintf(ret->text, sizeof ret->text, "%s", ui->said);
		ret->style = ui->said_style;
		ret->is_verdict = false;
	}
	time_of_day(ui->at_us, when, sizeof when);
	if (s->live)
		snprintf(ret->time, sizeof ret->time, "%s%s", ui->read_only ? "read-only " : "",
			 when);
	else
		snprintf(ret->time, sizeof ret->time, "%s, %s ago", when,
			 how_long(s, ago, sizeof ago));
	ret->room = w - pane_width(ret->time) - 3;
}

int chrome_message_h(const struct ui *ui, struct pane screen)
{
	struct chrome_message message;
	int widest, most = screen.h < TALL ? 2 : MESSAGE_H_MAX;

	find_message(ui, screen.w, &message);
	/* A successful command needs only one line. */
	if (message.style == STYLE_GOOD && !message.is_verdict)
		return 1;
	int lines = (int)wrap_lines(message.text, message.room, &widest);
	return lines < 1 ? 1 : lines < most ? lines : most;
}

static void draw_message(const struct ui *ui, struct pane p)
{
	struct chrome_message message;
	struct slice line;

	find_message(ui, p.w, &message);
	struct pane left = pane_part(p, 0, 1, p.h, message.room);
	const char *at = message.text;
	for (int y = 0; y < p.h - 1 && wrap_next(&at, message.room, &line); y++)
		pane_printf(left, y, 0, message.style, "%.*s", (int)line.n, (const char *)line.p);
	/* Ends with an ellipsis if there is still not enough room. */
	pane_put(left, p.h - 1, 0, message.style, at);
	pane_put(p, 0, p.w - pane_width(message.time) - 1, ui->scrub.live ? STYLE_DIM : STYLE_WARN,
		 message.time);
}

static void draw_scrub(struct ui *ui, struct pane p)
{
	const struct scrub_bar *s = &ui->scrub;
	char begin[16], end[16], state[24];
	double length = (double)(s->end_us - s->begin_us);

	if (p.h <= 0)
		return;
	time_of_day(s->begin_us, begin, sizeof begin);
	time_of_day(s->end_us, end, sizeof end);
	if (s->loading)
		snprintf(state, sizeof state, " loading ");
	else
		snprintf(state, sizeof state, s->playing ? " plays %gx " : " paused ", s->speed);
	int x = pane_put(p, 0, 1, STYLE_WARN, state);
	x = pane_put(p, 0, x, STYLE_DIM, begin) + 1;
	struct pane bar = pane_part(p, 0, x, 1, p.w - x - 10);
	pane_fill(bar, 0, 0, bar.w, STYLE_FRAME, pane_glyph_of(GLYPH_ACROSS));
	/* Marks the times of events. */
	size_t events = model_events(ui->model);
	for (size_t i = 0; i < events && length > 0; i++) {
		const struct model_event *e = model_event(ui->model, i);
		enum style style = e->kind == EVENT_DOWN || e->kind == EVENT_FAULT ? STYLE_BAD
				   : e->kind == EVENT_LEADER			   ? STYLE_LEADER
										   : STYLE_DIM;
		double at = e->at_us > s->begin_us ? (double)(e->at_us - s->begin_us) : 0;
		if (style != STYLE_DIM && at <= length)
			pane_glyph(bar, 0, (int)(at / length * (bar.w - 1)), style, GLYPH_DOT);
	}
	if (length > 0)
		pane_glyph(bar, 0,
			   (int)lround((double)(s->at_us - s->begin_us) / length * (bar.w - 1)),
			   STYLE_TAB, GLYPH_ALONG);
	pane_put(p, 0, p.w - 9, STYLE_DIM, end);
}

static int draw_hint(struct ui *ui, struct pane p, int x, const struct key *k)
{
	char name[16];

	ui_key_label(ui, k, name, sizeof name);
	int width = pane_width(name) + pane_width(k->hint) + 4;
	if (x + width > p.w)
		return p.w;
	int end = pane_printf(p, 0, x, STYLE_KEY, " %s ", name);
	end = pane_printf(p, 0, end, STYLE_HINT, "%s ", k->hint);
	ui_region(ui, pane_part(p, 0, x, 1, end - x), k->code);
	return end;
}

static void draw_hints(struct ui *ui, struct pane p)
{
	const struct key *tables[2];
	const void *state;
	size_t n = ui_tables(ui, tables, &state);
	const struct key *help = n > 1 ? tables[n - 1] : NULL;
	int x = 0;

	/* The key for the help is always shown, however many others there are. */
	if (help) {
		int width = (int)strlen(help->hint) + 5;
		draw_hint(ui, p, p.w - width, help);
		p.w -= width;
	}
	if (ui_filter(ui, state)[0])
		x = pane_printf(p, 0, 0, STYLE_FOUND, " /%s ", ui_filter(ui, state)) + 1;
	for (size_t t = 0; t < n; t++) {
		for (const struct key *k = tables[t]; k && k->code && x < p.w; k++) {
			if (k == help)
				continue;
			if (k->hint && ui_key_works(ui, k, state))
				x = draw_hint(ui, p, x, k);
		}
	}
}

void chrome_draw(struct ui *ui, const struct frame *f)
{
	draw_tabs(ui, f->tabs);
	draw_scrub(ui, f->scrub);
	draw_message(ui, f->message);
	draw_hints(ui, f->hints);
}

void chrome_too_small(struct pane screen)
{
	pane_printf(screen, screen.h / 2 - 1, 0, STYLE_PLAIN, "This terminal is %dx%d.", screen.w,
		    screen.h);
	pane_printf(screen, screen.h / 2, 0, STYLE_PLAIN, "drover needs %dx%d; q quits.",
		    FRAME_W_MIN, FRAME_H_MIN);
}
