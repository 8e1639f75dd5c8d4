#include "console/watch/ui/views/grid.h"

#include "console/watch/ui/drawing/key.h"
#include "console/watch/ui/list_keys.h"

#include <curses.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CELL_BYTES_MAX 4096 /* longer than any line of a terminal */
#define WIDE 32		    /* maximum width of a column if not all columns fit */
#define VALUE_BYTES_MAX (4u << 20)
#define LAST_WIDTH 60 /* most width that a column claims before ranked columns are dropped */

static void measure(struct grid *g, const json_t *row, struct buf *cell)
{
	for (size_t i = 0; i < g->columns_n; i++) {
		struct grid_column *c = &g->columns[i];
		const json_t *value = json_object_get(row, c->field.key);
		buf_clear(cell);
		field_put(cell, &c->field, row);
		int width = pane_width(buf_str(cell));
		c->width = width > c->width ? width : c->width;
		c->right &= !value || json_is_null(value) || json_is_number(value);
	}
}

const json_t *grid_cursor(const struct grid *g)
{
	return json_array_get(g->rows, g->list.cursor);
}

static void choose_rows(struct grid *g)
{
	json_t *id = g->list.cursor ? json_object_get(grid_cursor(g), "id") : NULL,
	       *rows = json_array();
	struct buf text;

	buf_init(&text, VALUE_BYTES_MAX);
	for (size_t i = 0; i < json_array_size(g->all); i++) {
		json_t *row = json_array_get(g->all, i);
		buf_clear(&text);
		for (size_t k = 0; g->filter[0] && k < g->columns_n; k++) {
			field_put(&text, &g->columns[k].field, row);
			buf_put_text(&text, " ");
		}
		if (!list_keys_match(g->filter, buf_str(&text)))
			continue;
		if (json_equal(id, json_object_get(row, "id")))
			g->list.cursor = json_array_size(rows);
		json_array_append(rows, row);
	}
	buf_done(&text);
	json_decref(g->rows);
	g->rows = rows;
}

void grid_filter(struct grid *g, const char *filter)
{
	if (strcmp(g->filter, filter) == 0)
		return;
	snprintf(g->filter, sizeof g->filter, "%s", filter);
	choose_rows(g);
}

void grid_show(struct grid *g, json_t *rows, const struct field *fields)
{
	json_t *first = json_array_get(rows, 0);
	void *at = json_object_iter(first);
	size_t n = fields ? 0 : json_object_size(first);
	struct buf cell;

	while (fields && fields[n].key)
		n++;
	json_decref(g->all);
	g->all = json_incref(rows);
	free(g->columns);
	g->columns = calloc(n + 1, sizeof *g->columns);
	g->columns_n = g->columns ? n : 0;
	for (size_t i = 0; i < g->columns_n; i++, at = json_object_iter_next(first, at)) {
		struct field f = fields ? fields[i]
					: (struct field){.key = json_object_iter_key(at),
							 .title = json_object_iter_key(at)};
		g->columns[i] = (struct grid_column){
			f, pane_width(f.title), f.kind == FIELD_VALUE || f.kind >= FIELD_COUNT};
	}
	buf_init(&cell, CELL_BYTES_MAX);
	for (size_t i = 0; i < json_array_size(rows); i++)
		measure(g, json_array_get(rows, i), &cell);
	buf_done(&cell);
	choose_rows(g);
}

void grid_done(struct grid *g)
{
	json_decref(g->all);
	json_decref(g->rows);
	free(g->columns);
	*g = (struct grid){0};
}

/* Returns the highest rank of the columns that fit. */
static int highest_rank(const struct grid *g, int room)
{
	int rank = 0;

	for (; rank < (int)g->columns_n; rank++) {
		int sum = 0;
		for (size_t i = g->left; i < g->columns_n; i++)
			if (g->columns[i].field.rank <= rank + 1)
				sum += 2 + (g->columns[i].width < LAST_WIDTH ? g->columns[i].width
									     : LAST_WIDTH);
		if (sum > room)
			break;
	}
	return rank;
}

static enum style style_of(const struct model *m, const struct field *f, const json_t *value)
{
	for (size_t i = 0; f->kind == FIELD_NODE && json_is_string(value) && i < model_nodes(m);
	     i++)
		if (strcmp(model_node(m, i)->name, json_string_value(value)) == 0)
			return style_of_node(model_node(m, i)->id);
	return json_is_null(value) || f->kind == FIELD_TIME ? STYLE_DIM : STYLE_PLAIN;
}

/* Finds the maximum width of columns that shows as much as possible of as many columns as fit. */
static int widest(const struct grid *g, int room, int rank)
{
	int cut = WIDE, sum;

	do {
		sum = 1;
		for (size_t i = g->left; i < g->columns_n && sum <= room; i++)
			if (g->columns[i].field.rank <= rank)
				sum += 2 + (g->columns[i].width < cut ? g->columns[i].width : cut);
		cut++;
	} while (sum <= room && cut < room);
	return cut - 1 > WIDE ? cut - 2 : WIDE;
}

static void draw_row(const struct grid *g, const struct model *m, struct pane p, int y,
		     const json_t *row, struct buf *cell)
{
	int x = 1, rank = highest_rank(g, p.w), cut = widest(g, p.w, rank);

	for (size_t i = g->left; i < g->columns_n && x < p.w; i++) {
		const struct grid_column *c = &g->columns[i];
		const json_t *value = row ? json_object_get(row, c->field.key) : NULL;
		int width = c->width < cut ? c->width : cut;
		enum style style = row ? style_of(m, &c->field, value) : STYLE_HEAD;
		if (c->field.rank > rank)
			continue;
		buf_clear(cell);
		if (row)
			field_put(cell, &c->field, row);
		pane_cell(p, y, x, width, c->right, style, row ? buf_str(cell) : c->field.title);
		x += width + 2;
	}
}

void grid_draw(struct grid *g, const struct model *m, struct pane p, bool active)
{
	struct buf cell;

	list_fit(&g->list, json_array_size(g->rows), p.h > 1 ? (size_t)p.h - 1 : 0);
	if (g->columns_n == 0)
		return;
	buf_init(&cell, CELL_BYTES_MAX);
	pane_fill(p, 0, 0, p.w, STYLE_HEAD, ' ');
	draw_row(g, m, p, 0, NULL, &cell);
	for (size_t i = g->list.top; i < g->list.n && i < g->list.top + g->list.room; i++) {
		int y = 1 + (int)(i - g->list.top);
		draw_row(g, m, p, y, json_array_get(g->rows, i), &cell);
		if (active && i == g->list.cursor)
			pane_paint(p, y, 0, p.w, STYLE_CURSOR);
	}
	buf_done(&cell);
}

bool grid_press(struct grid *g, unsigned key)
{
	if (key == KEY(KEY_LEFT))
		g->left -= g->left > 0;
	else if (key == KEY(KEY_RIGHT))
		g->left += g->left + 1 < g->columns_n;
	else
		return list_press(&g->list, key, false);
	return true;
}

void grid_scroll(struct grid *g, bool up)
{
	struct list *l = &g->list;

	list_go(l, up ? l->top : l->top + (l->room > 0 ? l->room - 1 : 0));
	list_press(l, up ? KEY(KEY_PPAGE) : KEY(KEY_NPAGE), false);
}

char *grid_row(const struct grid *g)
{
	const json_t *row = json_array_get(g->rows, g->list.cursor);
	struct buf text;
	int widest = 0;

	if (!row)
		return NULL;
	for (size_t i = 0; i < g->columns_n; i++) {
		int width = pane_width(g->columns[i].field.title);
		widest = width > widest ? width : widest;
	}
	buf_init(&text, VALUE_BYTES_MAX);
	for (size_t i = 0; i < g->columns_n; i++) {
		const char *name = g->columns[i].field.title;
		buf_printf(&text, "%s%*s  ", name, widest - pane_width(name), "");
		field_put(&text, &g->columns[i].field, row);
		buf_append(&text, "\n", 1);
	}
	char *copy = strdup(buf_str(&text));
	buf_done(&text);
	return copy;
}
