/* Shows the logs of all agents as one. They can be followed, filtered, searched and saved. */
#include "console/ui/ui.h"

#include "common/clock.h"
#include "console/ui/ask.h"
#include "console/ui/drawing/list.h"
#include "console/ui/drawing/list_filter.h"
#include "console/ui/page.h"
#include "console/ui/save.h"
#include "console/ui/views/node_table.h"

#include <curses.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SCROLL_COLUMNS 16
#define NAME_WIDTH_MAX 12
#define LINES_BEFORE 8 /* lines of all nodes shown before the selected one */
#define LINES_BEHIND 30
#define CONTEXT_BYTES_MAX 1000000 /* limit for the context, because lines can be long */

enum shown { SHOWN_ALL, SHOWN_SELECTED, SHOWN_ONE };

struct logs {
	struct list_filter rows;
	struct list list;
	int left; /* number of columns scrolled to the right */
	enum log_level least;
	enum shown shown;
	size_t one;	/* SHOWN_ONE: the node's index */
	uint64_t nodes; /* the shown nodes at the last drawing */
	struct ask ask;
	bool asks_file; /* the input is for a file name; otherwise for a search */
	char search[256];
};

static void logs_begin(struct ui *ui, void *state, const void *about)
{
	struct logs *l = state;

	(void)ui;
	(void)about;
	list_filter_init(&l->rows, MODEL_LINES_MAX);
	l->list.follow = true;
}

static void logs_end(struct ui *ui, void *state)
{
	(void)ui;
	list_filter_done(&((struct logs *)state)->rows);
}

/* Bit i: lines of node i are shown; 0: all nodes. */
static uint64_t nodes_shown(const struct ui *ui, const struct logs *l)
{
	return l->shown == SHOWN_SELECTED ? ui->selected
	       : l->shown == SHOWN_ONE	  ? (uint64_t)1 << l->one
					  : 0;
}

struct filter {
	const struct model *model;
	uint64_t nodes;
	enum log_level least;
};

static bool is_wanted(const void *ctx, uint64_t number)
{
	const struct filter *q = ctx;
	const struct log_line *line = model_line(q->model, number);

	if (!line || line->level < q->least)
		return false;
	if (q->nodes == 0)
		return true;
	int node = model_node_index(q->model, line->node);
	return node >= 0 && (q->nodes >> node & 1);
}

static void update(struct ui *ui, struct logs *l, size_t room)
{
	const struct filter q = {ui->model, nodes_shown(ui, l), l->least};
	const struct list_filter_items items = {
		.first = model_lines_first(ui->model),
		.last = model_lines_last(ui->model),
		.shown = ui->scrub.live ? UINT64_MAX : model_lines_until(ui->model, ui->at_us),
		.wanted = is_wanted,
		.ctx = &q,
	};

	if (q.nodes != l->nodes)
		list_filter_change(&l->rows);
	l->nodes = q.nodes;
	list_filter_fit(&l->rows, &items, &l->list, room);
}

static const struct log_line *line_of(const struct ui *ui, const struct logs *l, size_t row)
{
	return model_line(ui->model, list_filter_at(&l->rows, row));
}

/* Returns the part of a line after its time and node, which is also what a search examines. */
static const char *body_of(const struct log_line *line)
{
	const char *space = line->text == line->line ? NULL : strchr(line->line, ' ');

	return space ? space + 1 : line->line;
}

static void paint_hits(struct pane p, int y, const char *text, const char *search)
{
	const char *hit = text;
	char before[2048];

	while (search[0] && (hit = strcasestr(hit, search)) != NULL &&
	       (size_t)(hit - text) < sizeof before) {
		snprintf(before, sizeof before, "%.*s", (int)(hit - text), text);
		pane_paint(p, y, pane_width(before), pane_width(search), STYLE_FOUND);
		hit += strlen(search);
	}
}

static void draw_line(struct ui *ui, const struct logs *l, struct pane p, int y, size_t row)
{
	static const enum style styles[] = {STYLE_DIM, STYLE_PLAIN, STYLE_WARN, STYLE_BAD};
	const struct log_line *line = line_of(ui, l, row);
	int width = node_name_width(ui->model, NAME_WIDTH_MAX);
	char when[32];

	if (!line)
		return;
	clock_format(line->at_us, when);
	const char *text = pane_skip(body_of(line), l->left);
	/* A line without a time belongs to the previous one. */
	if (line->text != line->line)
		pane_printf(p, y, 0, STYLE_DIM, "%.12s", when + 11);
	pane_cell(p, y, 13, width, false, style_of_node(line->node),
		  model_node_name(ui->model, line->node));
	struct pane rest = pane_part(p, 0, 14 + width, p.h, p.w - 14 - width);
	pane_put(rest, y, 0, styles[line->level], text);
	if (row == l->list.cursor)
		pane_paint(p, y, 0, p.w, STYLE_CURSOR);
	paint_hits(rest, y, text, l->search);
}

static void name_shown(const struct ui *ui, const struct logs *l, char *ret_text, size_t size)
{
	size_t used = 0;

	snprintf(ret_text, size, "all nodes");
	if (l->shown == SHOWN_ONE && l->one < model_nodes(ui->model))
		snprintf(ret_text, size, "%s", model_node(ui->model, l->one)->name);
	for (size_t i = 0; l->shown == SHOWN_SELECTED && i < model_nodes(ui->model); i++) {
		if ((ui->selected >> i & 1) && used < size)
			used += (size_t)snprintf(ret_text + used, size - used, "%s%s",
						 used ? " " : "", model_node(ui->model, i)->name);
	}
}

static void draw_head(const struct ui *ui, const struct logs *l, struct pane p)
{
	const char *mode = l->list.follow ? "follows" : "paused";
	char nodes[100];

	name_shown(ui, l, nodes, sizeof nodes);
	pane_fill(p, 0, 0, p.w, STYLE_HEAD, ' ');
	pane_put(p, 0, p.w - pane_width(mode) - 1, STYLE_HEAD, mode);
	struct pane left = pane_part(p, 0, 1, 1, p.w - pane_width(mode) - 3);
	int x = pane_printf(left, 0, 0, STYLE_HEAD, "%s, %s%s", nodes,
			    l->least == LOG_DEBUG ? "all levels" : log_level_name(l->least),
			    l->least == LOG_INFO || l->least == LOG_WARN ? " and worse" : "");
	if (l->search[0])
		x = pane_printf(left, 0, x, STYLE_HEAD, ", search '%s'", l->search);
	if (l->list.n > 0)
		pane_printf(left, 0, x, STYLE_HEAD, ", line %zu of %zu", l->list.cursor + 1,
			    l->list.n);
}

static void logs_draw(struct ui *ui, void *state, struct pane p)
{
	struct logs *l = state;
	int room = p.h - 1 - (l->ask.label ? 1 : 0);

	update(ui, l, room > 0 ? (size_t)room : 0);
	draw_head(ui, l, p);
	for (size_t i = l->list.top; i < l->list.n && i < l->list.top + l->list.room; i++)
		draw_line(ui, l, p, 1 + (int)(i - l->list.top), i);
	if (l->list.n == 0)
		pane_put(p, 2, 1, STYLE_DIM,
			 l->least > LOG_DEBUG || l->shown != SHOWN_ALL
				 ? "no matching lines; l and s change the filter"
				 : "no log lines yet");
	if (l->ask.label)
		ask_draw(&l->ask, p, p.h - 1);
}

static bool is_hit(const struct ui *ui, const struct logs *l, size_t row)
{
	const struct log_line *line = line_of(ui, l, row);

	return line && strcasestr(body_of(line), l->search) != NULL;
}

/* Searches from the row next to the cursor, or from the cursor's own row, and continues at the
 * other end. */
static void find(struct ui *ui, struct logs *l, bool up, bool here)
{
	size_t n = l->list.n, hits = 0, place = 0;

	if (!l->search[0] || n == 0)
		return;
	size_t row = l->list.cursor, looked = 0;
	if (!here)
		row = (up ? row + n - 1 : row + 1) % n;
	while (looked < n && !is_hit(ui, l, row)) {
		row = (up ? row + n - 1 : row + 1) % n;
		looked++;
	}
	if (looked == n) {
		ui_say(ui, STYLE_WARN, "no match for '%s' in these lines", l->search);
		return;
	}
	for (size_t i = 0; i < n; i++) {
		bool hit = is_hit(ui, l, i);
		hits += hit;
		place += hit && i <= row;
	}
	l->list.follow = false;
	list_go(&l->list, row);
	ui_say(ui, STYLE_PLAIN, "match %zu of %zu", place, hits);
}

static void save_lines(struct ui *ui, const struct logs *l, const char *path)
{
	struct err e = {0};
	FILE *f;

	if (!path[0] || save_begin(path, &f, &e)) {
		if (path[0])
			ui_say(ui, STYLE_BAD, "%s", e.text);
		return;
	}
	for (size_t i = 0; i < l->list.n; i++) {
		const struct log_line *line = line_of(ui, l, i);
		if (line)
			fprintf(f, "%-*s %s\n", node_name_width(ui->model, NAME_WIDTH_MAX),
				model_node_name(ui->model, line->node), line->line);
	}
	if (save_end(path, f, &e))
		ui_say(ui, STYLE_BAD, "%s", e.text);
	else
		ui_say(ui, STYLE_GOOD, "saved %zu lines to %s", l->list.n, path);
}

static bool logs_press(struct ui *ui, void *state, unsigned key)
{
	struct logs *l = state;

	switch (ask_press(&l->ask, key)) {
	case ASK_ANSWERED:
		if (l->asks_file) {
			save_lines(ui, l, l->ask.edit.text);
			return true;
		}
		ask_take(&l->ask, l->search, sizeof l->search);
		/* Search upwards, because people usually want the newest match. */
		find(ui, l, true, true);
		return true;
	case ASK_TYPED:
		if (!l->asks_file)
			ask_take(&l->ask, l->search, sizeof l->search);
		return true;
	case ASK_LEFT:
		if (!l->asks_file)
			l->search[0] = 0;
		return true;
	case ASK_NOT_MINE:
		break;
	}
	return !l->ask.label && list_press(&l->list, key, true);
}

static bool logs_types(const struct ui *ui, const void *state)
{
	(void)ui;
	return ((const struct logs *)state)->ask.label != NULL;
}

static bool logs_reads(const struct ui *ui, const void *state)
{
	return !logs_types(ui, state);
}

static bool logs_back(struct ui *ui, void *state)
{
	struct logs *l = state;
	bool searched = l->search[0] != 0;

	(void)ui;
	l->search[0] = 0;
	return searched;
}

static void show_line(struct ui *ui, void *state)
{
	struct logs *l = state;
	char *text = NULL, when[32];
	size_t size;

	if (l->list.n == 0)
		return;
	uint64_t at = list_filter_at(&l->rows, l->list.cursor);
	const struct log_line *line = model_line(ui->model, at);
	FILE *f = line ? open_memstream(&text, &size) : NULL;
	if (!f)
		return;
	fprintf(f, "%s\n\nContext from all nodes:\n\n", line->line);
	for (uint64_t i = at > LINES_BEFORE ? at - LINES_BEFORE : 1; i <= at + LINES_BEHIND; i++) {
		const struct log_line *near = model_line(ui->model, i);
		if (!near || ftell(f) > CONTEXT_BYTES_MAX)
			continue;
		clock_format(near->at_us, when);
		fprintf(f, "%c %.12s %-*s %s\n", i == at ? '>' : ' ', when + 11,
			node_name_width(ui->model, NAME_WIDTH_MAX),
			model_node_name(ui->model, near->node), body_of(near));
	}
	if (fclose(f) == 0) {
		struct page page = {.title = model_node_name(ui->model, line->node), .text = text};
		ui_open(ui, &view_page, &page);
	}
	free(text);
}

static void logs_click(struct ui *ui, void *state, int y, int x, bool twice)
{
	struct logs *l = state;
	size_t row;

	(void)x;
	if (!list_at(&l->list, y - 1, &row))
		return;
	list_go(&l->list, row);
	l->list.follow = row + 1 == l->list.n;
	if (twice)
		show_line(ui, state);
}

static void ask_search(struct ui *ui, void *state)
{
	struct logs *l = state;

	(void)ui;
	l->asks_file = false;
	ask_open(&l->ask, "search", "");
}

static void ask_file(struct ui *ui, void *state)
{
	struct logs *l = state;

	(void)ui;
	l->asks_file = true;
	ask_open(&l->ask, "save these lines as", "drover-logs.txt");
}

static void find_next(struct ui *ui, void *state)
{
	find(ui, state, false, false);
}

static void find_previous(struct ui *ui, void *state)
{
	find(ui, state, true, false);
}

static bool has_search(const struct ui *ui, const void *state)
{
	return logs_reads(ui, state) && ((const struct logs *)state)->search[0];
}

static void switch_follow(struct ui *ui, void *state)
{
	struct logs *l = state;

	(void)ui;
	l->list.follow = !l->list.follow;
}

static void next_level(struct ui *ui, void *state)
{
	struct logs *l = state;

	(void)ui;
	l->least = l->least == LOG_ERROR ? LOG_DEBUG : l->least + 1;
	list_filter_change(&l->rows);
}

/* Cycles through all nodes, the selected nodes, and each single node. */
static void next_nodes(struct ui *ui, void *state)
{
	struct logs *l = state;

	if (l->shown == SHOWN_ALL && ui->selected) {
		l->shown = SHOWN_SELECTED;
	} else if (l->shown != SHOWN_ONE) {
		l->shown = SHOWN_ONE;
		l->one = 0;
	} else {
		l->one++;
	}
	if (l->shown == SHOWN_ONE && l->one >= model_nodes(ui->model))
		l->shown = SHOWN_ALL;
}

static void scroll_right(struct ui *ui, void *state)
{
	(void)ui;
	((struct logs *)state)->left += SCROLL_COLUMNS;
}

static void scroll_left(struct ui *ui, void *state)
{
	struct logs *l = state;

	(void)ui;
	l->left -= l->left < SCROLL_COLUMNS ? l->left : SCROLL_COLUMNS;
}

static const struct key keys[] = {
	{KEY_RETURN, "Enter", "accept", "accept the input", ask_has_done, logs_types, 0},
	{KEY_ESCAPE, "Esc", "cancel", "discard the input", ask_has_done, logs_types, 0},
	{KEY_RETURN, "Enter", "whole line", "show the full line and its context", show_line,
	 logs_reads, 0},
	{'/', NULL, "search", "search for text", ask_search, logs_reads, 0},
	{'n', NULL, "next", "next match", find_next, has_search, 0},
	{'N', NULL, "previous", "previous match", find_previous, has_search, 0},
	{'f', NULL, "follow", "toggle following the newest line", switch_follow, logs_reads, 0},
	{'l', NULL, "level", "set the minimum severity", next_level, logs_reads, 0},
	{'s', NULL, "nodes", "show all nodes, the selected nodes, or one node", next_nodes,
	 logs_reads, 0},
	{'w', NULL, "save", "save the displayed lines to a new file", ask_file, logs_reads, 0},
	{KEY(KEY_RIGHT), "Right", NULL, "scroll long lines", scroll_right, logs_reads, 0},
	{KEY(KEY_LEFT), "Left", NULL, "scroll back", scroll_left, logs_reads, 0},
	{0},
};

const struct view view_logs = {
	.name = "logs",
	.title = "Logs",
	.state_bytes = sizeof(struct logs),
	.begin = logs_begin,
	.end = logs_end,
	.draw = logs_draw,
	.press = logs_press,
	.types = logs_types,
	.back = logs_back,
	.click = logs_click,
	.keys = keys,
};
