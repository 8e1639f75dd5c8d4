/* Shows the logs of all agents as one. They can be followed, filtered, searched and saved. */
#include "console/watch/ui/ui.h"

#include "common/clock.h"
#include "console/watch/observe/search.h"
#include "console/watch/ui/drawing/list.h"
#include "console/watch/ui/drawing/list_filter.h"
#include "console/watch/ui/page.h"
#include "console/watch/ui/views/listing.h"
#include "console/watch/ui/views/node_table.h"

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
	size_t one;		    /* SHOWN_ONE: the node's index */
	uint64_t nodes;		    /* the shown nodes at the last drawing */
	char search[UI_FILTER_MAX]; /* the filter at the last drawing */
	uint64_t past_version;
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
	const char *words;
};

static bool is_wanted(const void *ctx, uint64_t number)
{
	const struct filter *q = ctx;
	const struct log_line *line = model_line(q->model, number);

	if (!line || line->level < q->least || !list_keys_match(q->words, line->line))
		return false;
	if (q->nodes == 0)
		return true;
	int node = model_node_index(q->model, line->node);
	return node >= 0 && (q->nodes >> node & 1);
}

static void update(struct ui *ui, struct logs *l, size_t room)
{
	const struct filter q = {ui->model, nodes_shown(ui, l), l->least, ui_filter(ui, l)};
	const struct list_filter_items items = {
		.first = model_lines_first(ui->model),
		.last = model_lines_last(ui->model),
		.shown = ui->scrub.live ? UINT64_MAX : model_lines_until(ui->model, ui->at_us),
		.wanted = is_wanted,
		.ctx = &q,
	};

	if (q.nodes != l->nodes || strcmp(q.words, l->search) != 0 ||
	    l->past_version != model_past_version(ui->model))
		list_filter_change(&l->rows);
	l->nodes = q.nodes;
	l->past_version = model_past_version(ui->model);
	snprintf(l->search, sizeof l->search, "%s", q.words);
	list_filter_fit(&l->rows, &items, &l->list, room);
}

static const struct log_line *line_of(const struct ui *ui, const struct logs *l, size_t row)
{
	return model_line(ui->model, list_filter_at(&l->rows, row));
}

/* Returns the part of a line after its time and node. */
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
	if (l->list.n > 0)
		pane_printf(left, 0, x, STYLE_HEAD, ", line %zu of %zu", l->list.cursor + 1,
			    l->list.n);
}

static void logs_draw(struct ui *ui, void *state, struct pane p)
{
	struct logs *l = state;
	int room = p.h - 1;

	update(ui, l, room > 0 ? (size_t)room : 0);
	draw_head(ui, l, p);
	for (size_t i = l->list.top; i < l->list.n && i < l->list.top + l->list.room; i++)
		draw_line(ui, l, p, 1 + (int)(i - l->list.top), i);
	if (l->list.n == 0)
		pane_put(p, 2, 1, STYLE_DIM,
			 l->search[0] || l->least > LOG_DEBUG || l->shown != SHOWN_ALL
				 ? "no matching recent lines; / and Enter search all that the "
				   "agents keep"
				 : "no log lines yet");
}

static bool logs_press(struct ui *ui, void *state, unsigned key)
{
	(void)ui;
	return list_press(&((struct logs *)state)->list, key, true);
}

static json_t *logs_rows(struct ui *ui, void *state, size_t *ret_cursor)
{
	struct logs *l = state;
	json_t *rows = json_array();
	char time[CLOCK_TEXT_BYTES];

	for (size_t i = 0; i < l->list.n; i++) {
		const struct log_line *line = line_of(ui, l, i);
		if (!line)
			continue;
		if (i == l->list.cursor)
			*ret_cursor = json_array_size(rows);
		clock_format(line->at_us, time);
		json_array_append_new(rows,
				      json_pack("{s:s,s:s,s:s,s:s%,s:s}", "time", time, "node",
						model_node_name(ui->model, line->node), "level",
						log_level_name(line->level), "part", line->part,
						line->part_n, "text", line->text));
	}
	return rows;
}

static void logs_search(struct ui *ui, const char *terms)
{
	listing_search(ui, "logs", search_log_fields, terms);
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
	{KEY_RETURN, "Enter", "whole line", "show the full line and its context", show_line, NULL,
	 0},
	LIST_KEYS(NULL),
	{'f', NULL, "follow", "toggle following the newest line", switch_follow, NULL, 0},
	{'l', NULL, "level", "set the minimum severity", next_level, NULL, 0},
	{'s', NULL, "nodes", "show all nodes, the selected nodes, or one node", next_nodes, NULL,
	 0},
	{KEY(KEY_RIGHT), "Right", NULL, "scroll long lines", scroll_right, NULL, 0},
	{KEY(KEY_LEFT), "Left", NULL, "scroll back", scroll_left, NULL, 0},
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
	.rows = logs_rows,
	.search = logs_search,
	.search_help = "Enter searches all logs: words level:error node:n2 since:1h until:23:59",
	.click = logs_click,
	.keys = keys,
};
