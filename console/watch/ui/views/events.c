/* Lists events in order of time, the newest at the end.
 *
 * While an earlier moment is shown, later events stay in the list, dimmed, so that the user can
 * move from event to event. */
#include "console/watch/ui/drawing/list.h"
#include "console/watch/ui/page.h"
#include "console/watch/ui/ui.h"
#include "console/watch/ui/views/node_table.h"
#include "console/watch/ui/views/timeline.h"

#include "common/clock.h"
#include "common/json.h"
#include "console/watch/ui/list_keys.h"

#include <curses.h>
#include <stdio.h>
#include <string.h>

#define FRESH_US 5000000u
#define DAY_US 86400000000u
#define SINCE_MIN 90	   /* minimum width for showing the time between events */
#define KIND_NAMES_MIN 100 /* minimum width for showing the kinds of events */
#define NAME_WIDTH_MAX 16
#define KIND(kind) (1u << (kind))

static const struct {
	const char *name;
	unsigned kinds;
} filters[] = {
	{"All", ~0u},
	{"Leaders", KIND(EVENT_ELECTION) | KIND(EVENT_LEADER)},
	{"Nodes", KIND(EVENT_UP) | KIND(EVENT_DOWN) | KIND(EVENT_PAUSED) | KIND(EVENT_UNREACHABLE)},
	{"Faults", KIND(EVENT_PROBLEM) | KIND(EVENT_FAULT) | KIND(EVENT_HEALED)},
	{"Members", KIND(EVENT_MEMBER)},
	{"Snapshots", KIND(EVENT_SNAPSHOT)},
	{"Commands", KIND(EVENT_COMMAND)},
};
#define FILTERS (sizeof filters / sizeof filters[0])

struct events {
	size_t filter;
	uint32_t node; /* show only events of this node; 0: all */
	struct list list;
	bool away;		    /* the cursor is not at the newest event of the shown moment */
	int filters_x[FILTERS + 1]; /* from the last drawing */
};

static bool is_wanted(const struct ui *ui, const struct events *v, const struct model_event *e)
{
	return (filters[v->filter].kinds & KIND(e->kind)) && (!v->node || v->node == e->node) &&
	       list_keys_match(ui_filter(ui, v), e->text);
}

/* Returns the event in a row; NULL: there is none. */
static const struct model_event *event_in(const struct ui *ui, const struct events *v, size_t row)
{
	size_t n = model_events(ui->model);

	for (size_t i = 0; i < n; i++) {
		const struct model_event *e = model_event(ui->model, i);
		if (is_wanted(ui, v, e) && row-- == 0)
			return e;
	}
	return NULL;
}

/* --- drawing --- */

static void draw_filters(struct ui *ui, struct events *v, struct pane p)
{
	size_t counts[FILTERS] = {0}, n = model_events(ui->model);
	int x = 0;

	for (size_t i = 0; i < n; i++) {
		for (size_t f = 0; f < FILTERS; f++)
			counts[f] +=
				(filters[f].kinds & KIND(model_event(ui->model, i)->kind)) != 0;
	}
	for (size_t f = 0; f < FILTERS; f++) {
		v->filters_x[f] = x;
		x = pane_printf(p, 0, x, f == v->filter ? STYLE_TAB : STYLE_HEAD, " %s",
				filters[f].name);
		x = pane_printf(p, 0, x, f == v->filter ? STYLE_TAB : STYLE_DIM, " %zu ",
				counts[f]);
	}
	v->filters_x[FILTERS] = x;
	if (v->node)
		pane_printf(p, 0, x + 1, style_of_node(v->node), "only %s",
			    model_node_name(ui->model, v->node));
}

/* Writes the time since the previous event, "+0.412 s"; nothing if it is long. */
static void since(const struct model_event *before, const struct model_event *e, char *ret_text,
		  size_t size)
{
	uint64_t us = before && e->at_us > before->at_us ? e->at_us - before->at_us : 0;

	ret_text[0] = 0;
	if (us > 0 && us < 1000000)
		snprintf(ret_text, size, "+%llu ms", (unsigned long long)us / 1000);
	else if (us > 0 && us < 60000000)
		snprintf(ret_text, size, "+%.1f s", (double)us / 1e6);
}

/* Beside the node's name, "n1 is up" becomes "is up". */
static const char *without_name(const struct model *m, const struct model_event *e)
{
	const char *name = model_node_name(m, e->node);
	size_t n = strlen(name);

	if (!e->node || strncmp(e->text, name, n) != 0 || !strchr(": ", e->text[n]))
		return e->text;
	return e->text + n + strspn(e->text + n, ": ");
}

static void draw_event(const struct ui *ui, struct pane p, int y, const struct model_event *before,
		       const struct model_event *e)
{
	bool later = e->at_us > ui->at_us;
	bool fresh = !later && ui->at_us - e->at_us < FRESH_US;
	enum style style, plain = later ? STYLE_DIM : fresh ? STYLE_STRONG : STYLE_PLAIN;
	char when[32], passed[24];
	enum glyph glyph;

	timeline_look(e->kind, &style, &glyph);
	style = later ? STYLE_DIM : style;
	clock_format(e->at_us, when);
	when[10] = ' ';
	/* Other days show their date instead of the seconds. */
	bool today = e->at_us / DAY_US == ui->scrub.end_us / DAY_US;
	int x = pane_printf(p, y, 0, later || !fresh ? STYLE_DIM : STYLE_STRONG, "%-12.*s",
			    today ? 12 : 11, when + (today ? 11 : 5));
	since(before, e, passed, sizeof passed);
	if (p.w >= SINCE_MIN)
		x = pane_cell(p, y, x + 1, 8, true, STYLE_DIM, passed);
	pane_glyph(p, y, x + 1, style, glyph);
	x += 3;
	/* The symbol and the text show the kind too. */
	if (p.w >= KIND_NAMES_MIN)
		x = pane_cell(p, y, x, 11, false, style, event_kind_name(e->kind)) + 1;
	x = pane_cell(p, y, x, node_name_width(ui->model, NAME_WIDTH_MAX), false,
		      later || !e->node ? STYLE_DIM : style_of_node(e->node),
		      model_node_name(ui->model, e->node));
	pane_put(p, y, x + 1, plain, without_name(ui->model, e));
}

static void draw_list(struct ui *ui, const struct events *v, struct pane p)
{
	const struct model_event *before = NULL;
	size_t n = model_events(ui->model), row = 0;

	for (size_t i = 0; i < n && row < v->list.top + v->list.room; i++) {
		const struct model_event *e = model_event(ui->model, i);
		if (!is_wanted(ui, v, e))
			continue;
		if (row >= v->list.top) {
			int y = (int)(row - v->list.top);
			draw_event(ui, p, y, before, e);
			if (row == v->list.cursor)
				pane_paint(p, y, 0, p.w, STYLE_CURSOR);
		}
		before = e;
		row++;
	}
}

/* Returns the number of rows, and of those up to the shown moment. */
static size_t count_rows(const struct ui *ui, const struct events *v, size_t *ret_until)
{
	size_t n = model_events(ui->model), until = model_events_until(ui->model, ui->at_us);
	size_t rows = 0;

	*ret_until = 0;
	for (size_t i = 0; i < n; i++) {
		rows += is_wanted(ui, v, model_event(ui->model, i));
		if (i + 1 == until)
			*ret_until = rows;
	}
	return rows;
}

static void draw(struct ui *ui, void *state, struct pane p)
{
	struct events *v = state;
	size_t until, rows = count_rows(ui, v, &until);

	draw_filters(ui, v, p);
	list_fit(&v->list, rows, p.h > 1 ? (size_t)p.h - 1 : 0);
	if (!v->away)
		list_go(&v->list, until ? until - 1 : 0);
	if (rows == 0)
		pane_put(p, p.h / 2, 2, STYLE_DIM,
			 v->filter || v->node || ui_filter(ui, v)[0]
				 ? "No events of this kind; Esc shows all."
				 : "No events are known.");
	draw_list(ui, v, pane_part(p, 1, 0, p.h - 1, p.w));
}

/* --- keys --- */

/* If the cursor is at the newest event of the shown moment, it follows the time. */
static void moved(const struct ui *ui, struct events *v)
{
	size_t until;

	count_rows(ui, v, &until);
	v->away = v->list.cursor + 1 != until;
}

static bool press(struct ui *ui, void *state, unsigned key)
{
	struct events *v = state;

	if (!list_press(&v->list, key, false))
		return false;
	moved(ui, v);
	return true;
}

static void use_filter(struct events *v, size_t filter)
{
	v->filter = filter % FILTERS;
	v->away = false;
}

static void next_filter(struct ui *ui, void *state)
{
	struct events *v = state;

	(void)ui;
	use_filter(v, v->filter + 1);
}

static void previous_filter(struct ui *ui, void *state)
{
	struct events *v = state;

	(void)ui;
	use_filter(v, v->filter + FILTERS - 1);
}

static void next_node(struct ui *ui, void *state)
{
	struct events *v = state;
	int i = v->node ? model_node_index(ui->model, v->node) : -1;

	v->node = (size_t)(i + 1) < model_nodes(ui->model)
			  ? model_node(ui->model, (size_t)(i + 1))->id
			  : 0;
	v->away = false;
}

static bool back(struct ui *ui, void *state)
{
	struct events *v = state;
	bool was = v->filter || v->node;

	(void)ui;
	v->filter = 0;
	v->node = 0;
	v->away = false;
	return was;
}

/* Moves all views to the time of the event. */
static void go_there(struct ui *ui, void *state)
{
	struct events *v = state;
	const struct model_event *e = event_in(ui, v, v->list.cursor);

	if (!e)
		return;
	int node = e->node ? model_node_index(ui->model, e->node) : -1;
	if (node >= 0)
		ui->node = (size_t)node;
	ui->scrub.playing = false;
	scrub_go(&ui->scrub, e->at_us);
	v->away = true;
	ui_say(ui, STYLE_PLAIN, "all views show this point in time; = returns to now");
}

static void show_text(struct ui *ui, void *state)
{
	const struct events *v = state;
	const struct model_event *e = event_in(ui, v, v->list.cursor);

	if (e)
		ui_open(ui, &view_page,
			&(struct page){.title = event_kind_name(e->kind), .text = e->text});
}

static bool has_events(const struct ui *ui, const void *state)
{
	(void)state;
	return model_events(ui->model) > 0;
}

static void click(struct ui *ui, void *state, int y, int x, bool twice)
{
	struct events *v = state;
	size_t row;

	if (y == 0) {
		for (size_t f = 0; f < FILTERS; f++) {
			if (x >= v->filters_x[f] && x < v->filters_x[f + 1])
				use_filter(v, f);
		}
		return;
	}
	if (!list_at(&v->list, y - 1, &row))
		return;
	list_go(&v->list, row);
	moved(ui, v);
	if (twice)
		go_there(ui, v);
}

static json_t *rows_of(struct ui *ui, void *state, size_t *ret_cursor)
{
	const struct events *v = state;
	json_t *rows = json_array();
	char time[CLOCK_TEXT_BYTES];

	for (size_t i = 0; i < model_events(ui->model); i++) {
		const struct model_event *e = model_event(ui->model, i);
		clock_format(e->at_us, time);
		if (is_wanted(ui, v, e))
			json_array_append_new(rows, json_pack("{s:s,s:s,s:o}", "time", time, "kind",
							      event_kind_name(e->kind), "text",
							      json_text(slice_str(e->text))));
	}
	*ret_cursor = v->list.cursor;
	return rows;
}

static const struct key keys[] = {
	{KEY_RETURN, "Enter", "go there", "show the cluster at that time in all views", go_there,
	 has_events, 0},
	{'v', NULL, "in full", "show the event's full text", show_text, has_events, 0},
	{'f', NULL, "kind", "next kind of event", next_filter, has_events, 0},
	{'F', NULL, NULL, "previous kind of event", previous_filter, has_events, 0},
	{'n', NULL, "node", "filter by node: each in turn, then all", next_node, has_events, 0},
	LIST_KEYS(has_events),
	{0},
};

const struct view view_events = {
	.name = "events",
	.title = "Events",
	.state_bytes = sizeof(struct events),
	.draw = draw,
	.press = press,
	.back = back,
	.click = click,
	.rows = rows_of,
	.keys = keys,
};
