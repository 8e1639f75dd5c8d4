/* Shows the newest entries of the logs, decoded: what the cluster is writing now. */
#include "console/watch/ui/ui.h"

#include "common/clock.h"
#include "common/proto/tx_position.h"
#include "console/text/cell.h"
#include "console/text/json_print.h"
#include "console/watch/observe/search.h"
#include "console/watch/ui/drawing/list.h"
#include "console/watch/ui/drawing/list_filter.h"
#include "console/watch/ui/frame.h"
#include "console/watch/ui/page.h"
#include "console/watch/ui/views/listing.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHANGE_WIDTH_MIN 16
#define CELL_BYTES_MAX 65536	     /* for the values of a row; more would not be visible */
#define TRANSACTION_BYTES_MAX 400000 /* shown; further changes are only counted */

enum wal_column { AT, GROUP, INDEX, TERM, TABLE, OP, KEY_OF_ROW, CHANGE, COLUMNS };

struct wal_view {
	struct list list;
	struct list_filter rows;    /* entry i has the number gone + i + 1 */
	int widths[COLUMNS];	    /* they never shrink, so that columns keep their place */
	char filter[UI_FILTER_MAX]; /* at the last drawing */
};

/* Writes "main.orders". An entry without a table gets the name of its namespace, if it has one. */
static void name_table(const json_t *change, char *ret_name, size_t size)
{
	const char *namespace = json_field_text(change, "namespace"),
		   *table = json_field_text(change, "table");

	snprintf(ret_name, size, "%s%s%s", namespace, namespace[0] && table[0] ? "." : "", table);
}

/* Whether each word of the filter is part of the table's or the operation's name. */
static bool is_wanted(const struct wal_view *w, const struct entry_line *entry)
{
	char name[512];

	name_table(entry->change, name, sizeof name - 16);
	snprintf(name + strlen(name), 16, " %s", json_field_text(entry->change, "op"));
	return list_keys_match(w->filter, name);
}

/* Returns the model's index of a row's entry. Only valid if the entry still exists. */
static size_t index_of(const struct ui *ui, const struct wal_view *w, size_t row)
{
	return (size_t)(list_filter_at(&w->rows, row) - model_entries_gone(ui->model) - 1);
}

/* Returns NULL if the entry was dropped since the last drawing. */
static const struct entry_line *entry_of(const struct ui *ui, const struct wal_view *w, size_t row)
{
	size_t i = index_of(ui, w, row);

	return i < model_entries(ui->model) ? model_entry(ui->model, i) : NULL;
}

struct filter {
	const struct model *model;
	const struct wal_view *wal;
};

static bool is_number_wanted(const void *ctx, uint64_t number)
{
	const struct filter *f = ctx;
	uint64_t gone = model_entries_gone(f->model);

	return is_wanted(f->wal, model_entry(f->model, (size_t)(number - gone - 1)));
}

static void update(struct ui *ui, struct wal_view *w, size_t room)
{
	const struct filter filter = {ui->model, w};
	uint64_t gone = model_entries_gone(ui->model);
	size_t n = model_entries(ui->model);
	const struct list_filter_items items = {
		.first = n > 0 ? gone + 1 : 0,
		.last = gone + n,
		.shown = ui->scrub.live ? UINT64_MAX
					: gone + model_entries_until(ui->model, ui->at_us),
		.wanted = is_number_wanted,
		.ctx = &filter,
	};

	if (strcmp(w->filter, ui_filter(ui, w)) != 0)
		list_filter_change(&w->rows);
	snprintf(w->filter, sizeof w->filter, "%s", ui_filter(ui, w));
	list_filter_fit(&w->rows, &items, &w->list, room);
}

/* The content of a row's columns. */
struct cells {
	char text[CHANGE][80];
	struct buf change;
};

static void put_whole(struct buf *b, const json_t *change, const char *which)
{
	const json_t *row = json_object_get(change, which);

	if (!json_is_object(row))
		return;
	buf_printf(b, "%s%s (", b->len ? " " : "", which);
	cell_put_row(b, row);
	buf_printf(b, ")");
}

static void fill_change(struct buf *b, const json_t *change)
{
	const json_t *values = json_object_get(change, "values");

	if (json_field_text(change, "sql")[0]) {
		buf_printf(b, "%s", json_field_text(change, "sql"));
	} else if (json_object_get(change, "whole")) {
		put_whole(b, change, "before");
		put_whole(b, change, "after");
	} else {
		cell_put_row(b, values ? values : json_object_get(change, "after"));
	}
}

static struct tx_position_text position_of(const struct entry_line *entry)
{
	return tx_position_text(
		(struct tx_position){entry->index, json_field_count(entry->change, "tx")});
}

static void fill(struct cells *c, const struct entry_line *entry)
{
	const char *time = json_field_text(entry->change, "time");

	struct buf key;

	snprintf(c->text[AT], sizeof c->text[AT], "%.15s", strlen(time) > 23 ? time + 11 : "-");
	snprintf(c->text[GROUP], sizeof c->text[GROUP], "%u", entry->group);
	snprintf(c->text[INDEX], sizeof c->text[INDEX], "%s", position_of(entry).text);
	snprintf(c->text[TERM], sizeof c->text[TERM], "%" PRIu64, entry->term);
	name_table(entry->change, c->text[TABLE], sizeof c->text[TABLE]);
	snprintf(c->text[OP], sizeof c->text[OP], "%s", json_field_text(entry->change, "op"));
	buf_init(&key, CELL_BYTES_MAX);
	cell_put_row(&key, json_object_get(entry->change, "key"));
	snprintf(c->text[KEY_OF_ROW], sizeof c->text[KEY_OF_ROW], "%s", buf_str(&key));
	buf_done(&key);
	buf_clear(&c->change);
	fill_change(&c->change, entry->change);
}

static enum style style_of(const struct entry_line *entry, enum wal_column column)
{
	const char *op = json_field_text(entry->change, "op");

	if (column == TERM)
		return style_of_term(entry->term);
	if (column == AT || !json_field_text(entry->change, "table")[0])
		return STYLE_DIM;
	if (column != OP)
		return STYLE_PLAIN;
	return strcmp(op, "insert") == 0   ? STYLE_GOOD
	       : strcmp(op, "delete") == 0 ? STYLE_BAD
	       : strcmp(op, "ddl") == 0	   ? STYLE_STRONG
					   : STYLE_WARN;
}

static const char *const heads[COLUMNS] = {"time",  "group",  "position", "term",
					   "table", "change", "key",	  "values"};
static const int widths_max[COLUMNS] = {15, 5, 20, 12, 28, 8, 24, 0};

static void measure(struct wal_view *w, const struct cells *c)
{
	for (int i = 0; i < CHANGE; i++) {
		int has = pane_width(c->text[i]);
		has = has < widths_max[i] ? has : widths_max[i];
		w->widths[i] = has > w->widths[i] ? has : w->widths[i];
	}
}

static void draw_row(struct pane p, int y, const int *widths, const struct entry_line *entry,
		     struct cells *c)
{
	int x = 1;

	fill(c, entry);
	for (int i = 0; i < COLUMNS; i++) {
		if (widths[i] == 0)
			continue;
		bool right = i == GROUP || i == INDEX || i == TERM;
		pane_cell(p, y, x, widths[i], right, style_of(entry, (enum wal_column)i),
			  i == CHANGE ? buf_str(&c->change) : c->text[i]);
		x += widths[i] + 1;
	}
}

static void draw_heads(const struct wal_view *w, struct pane p, const int *widths)
{
	int x = 1;

	pane_fill(p, 0, 0, p.w, STYLE_HEAD, ' ');
	for (int i = 0; i < COLUMNS; i++) {
		if (widths[i] == 0)
			continue;
		pane_cell(p, 0, x, widths[i], i == GROUP || i == INDEX || i == TERM, STYLE_HEAD,
			  heads[i]);
		x += widths[i] + 1;
	}
	const char *state = w->list.follow ? " follows " : " paused ";
	pane_put(p, 0, p.w - pane_width(state), STYLE_HEAD, state);
}

static void wal_draw(struct ui *ui, void *state, struct pane p)
{
	static const int ranks[COLUMNS] = {3, 5, 0, 4, 0, 0, 1, 0};
	struct wal_view *w = state;
	int widths[COLUMNS], room = p.h - 1;
	struct cells c;

	update(ui, w, room > 0 ? (size_t)room : 0);
	buf_init(&c.change, CELL_BYTES_MAX);
	for (size_t i = w->list.top; i < w->list.n && i < w->list.top + w->list.room; i++) {
		fill(&c, entry_of(ui, w, i));
		measure(w, &c);
	}
	frame_columns(p.w - 1, COLUMNS, w->widths, ranks, CHANGE, widths);
	draw_heads(w, p, widths);
	for (size_t i = w->list.top; i < w->list.n && i < w->list.top + w->list.room; i++) {
		int y = 1 + (int)(i - w->list.top);
		draw_row(p, y, widths, entry_of(ui, w, i), &c);
		if (i == w->list.cursor)
			pane_paint(p, y, 0, p.w, STYLE_CURSOR);
	}
	buf_done(&c.change);
	if (w->list.n == 0)
		pane_put(p, 2, 1, STYLE_DIM,
			 w->filter[0]
				 ? "no matching recent changes; / and Enter search the whole WAL"
				 : "no entries yet");
}

static void wal_begin(struct ui *ui, void *state, const void *about)
{
	struct wal_view *w = state;

	(void)ui;
	(void)about;
	list_filter_init(&w->rows, MODEL_ENTRIES_MAX);
	for (int i = 0; i < COLUMNS; i++)
		w->widths[i] = (int)strlen(heads[i]);
	w->widths[CHANGE] = CHANGE_WIDTH_MIN;
	w->list.follow = true;
}

static void wal_end(struct ui *ui, void *state)
{
	(void)ui;
	list_filter_done(&((struct wal_view *)state)->rows);
}

static bool wal_press(struct ui *ui, void *state, unsigned key)
{
	(void)ui;
	return list_press(&((struct wal_view *)state)->list, key, true);
}

static json_t *wal_rows(struct ui *ui, void *state, size_t *ret_cursor)
{
	struct wal_view *w = state;
	json_t *rows = json_array();

	for (size_t i = 0; i < w->list.n; i++) {
		const struct entry_line *entry = entry_of(ui, w, i);
		if (i == w->list.cursor)
			*ret_cursor = json_array_size(rows);
		if (entry)
			json_array_append_new(rows, search_wal_row(entry->change));
	}
	return rows;
}

static void wal_search(struct ui *ui, const char *terms)
{
	listing_search(ui, "wal", search_wal_fields, terms);
}

static bool is_same_transaction(const struct entry_line *a, const struct entry_line *b)
{
	return a->group == b->group && a->index == b->index &&
	       json_equal(json_object_get(a->change, "tx"), json_object_get(b->change, "tx"));
}

/* Shows all changes of a transaction, which are next to one another. */
static void show_transaction(struct ui *ui, void *state)
{
	struct wal_view *w = state;
	const struct entry_line *entry = w->list.n > 0 ? entry_of(ui, w, w->list.cursor) : NULL;
	size_t n = model_entries(ui->model), left_out = 0;
	struct buf text;
	char title[80];

	if (!entry)
		return;
	size_t i = index_of(ui, w, w->list.cursor);
	while (i > 0 && is_same_transaction(model_entry(ui->model, i - 1), entry))
		i--;
	buf_init(&text, TRANSACTION_BYTES_MAX);
	for (; i < n && is_same_transaction(model_entry(ui->model, i), entry); i++) {
		const struct entry_line *at = model_entry(ui->model, i);
		char *json = json_print(at->change, JSON_INDENT(2));
		size_t size = json ? strlen(json) : 0;
		if (json && text.len + size + 100 < text.max)
			buf_printf(&text, "%s\n\n", json);
		else
			left_out++;
		free(json);
	}
	if (left_out > 0)
		buf_printf(&text, "and %zu more changes", left_out);
	snprintf(title, sizeof title, "group %u, entry %" PRIu64, entry->group, entry->index);
	struct page page = {.title = title, .text = buf_str(&text)};
	ui_open(ui, &view_page, &page);
	buf_done(&text);
}

static void wal_click(struct ui *ui, void *state, int y, int x, bool twice)
{
	struct wal_view *w = state;
	size_t row;

	(void)x;
	if (!list_at(&w->list, y - 1, &row))
		return;
	list_go(&w->list, row);
	w->list.follow = row + 1 == w->list.n;
	if (twice)
		show_transaction(ui, state);
}

static void switch_follow(struct ui *ui, void *state)
{
	struct wal_view *w = state;

	(void)ui;
	w->list.follow = !w->list.follow;
}

static const struct key keys[] = {
	{KEY_RETURN, "Enter", "in full", "show all changes of the transaction in full",
	 show_transaction, NULL, 0},
	LIST_KEYS(NULL),
	{'f', NULL, "follow", "toggle following the newest entry", switch_follow, NULL, 0},
	{0},
};

const struct view view_wal = {
	.name = "wal",
	.title = "WAL",
	.state_bytes = sizeof(struct wal_view),
	.begin = wal_begin,
	.end = wal_end,
	.draw = wal_draw,
	.press = wal_press,
	.rows = wal_rows,
	.search = wal_search,
	.search_help =
		"Enter searches the whole WAL: table:orders key:7 op:delete since:1h limit:10",
	.click = wal_click,
	.keys = keys,
};
