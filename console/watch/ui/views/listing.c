#include "console/watch/ui/views/listing.h"

#include "common/clock.h"
#include "common/json.h"
#include "console/text/words.h"
#include "console/watch/ui/drawing/wrap.h"
#include "console/watch/ui/job.h"
#include "console/watch/ui/page.h"

#include <stdlib.h>
#include <string.h>

#define TERMS_MAX 32
#define HIDDEN_US 3000000u /* a list that was not drawn for so long is reloaded at once */

static void take_output(void *ctx, const struct ui_job *job)
{
	struct listing_view *l = ctx;
	json_t *document =
		json_loadb((const char *)job->out.data, job->out.len, JSON_ALLOW_NUL, NULL);
	json_t *rows = l->source.key ? json_object_get(document, l->source.key) : document;
	uint64_t pause_us = (job->ended_us - job->begun_us) * l->source.pause_factor,
		 every_us = l->source.every_ms * 1000ull;

	rows = rows && l->source.convert ? l->source.convert(rows) : json_incref(rows);
	grid_show(&l->grid, rows, l->source.fields);
	l->grid.list.follow = l->source.from_end;
	free(l->summary);
	free(l->errors);
	l->summary = strdup(json_field_text(document, "summary"));
	if (job->errors.len)
		l->errors = strndup((const char *)job->errors.data, job->errors.len);
	else
		l->errors = document ? NULL
				     : strdup("The result is too large to show here; run the "
					      "command in a shell.");
	l->job = 0;
	l->loaded_us = job->ended_us;
	l->due_us = job->ended_us + (pause_us > every_us ? pause_us : every_us);
	json_decref(rows);
	json_decref(document);
}

void listing_reload(struct ui *ui, void *state)
{
	struct listing_view *l = state;
	struct err e;

	if (!l->job && ui->jobs && !ui->replay &&
	    jobs_start_hidden(ui->jobs, l->source.argv, take_output, l, &l->job, &e))
		ui_say(ui, STYLE_BAD, "%s", e.text);
}

void listing_end(struct ui *ui, void *state)
{
	struct listing_view *l = state;

	if (l->job)
		jobs_cancel(ui->jobs, l->job);
	grid_done(&l->grid);
	free(l->summary);
	free(l->errors);
}

static int draw_text(struct pane p, int y, enum style style, const char *text)
{
	struct slice line;

	while (text && y < p.h / 2 && wrap_next(&text, p.w - 2, &line))
		pane_printf(p, y++, 1, style, "%.*s", (int)line.n, (const char *)line.p);
	return y;
}

void listing_draw(struct ui *ui, void *state, struct pane p)
{
	struct listing_view *l = state;
	char time[CLOCK_TEXT_BYTES];
	int y = 0;

	if (ui->replay) {
		pane_put(p, 1, 1, STYLE_DIM, "This is a recording: there is no cluster to query.");
		return;
	}

	if (l->source.every_ms && (ui->now_us >= l->due_us || ui->now_us > l->drawn_us + HIDDEN_US))
		listing_reload(ui, l);
	l->drawn_us = ui->now_us;
	clock_format(l->loaded_us, time);
	if (l->source.every_ms && l->loaded_us &&
	    (!ui->scrub.live ||
	     ui->now_us > l->loaded_us + l->source.every_ms * 1000ull + HIDDEN_US))
		pane_printf(p, y++, 1, STYLE_WARN, "This list is from %.8s.", time + 11);
	y = draw_text(p, y, STYLE_PLAIN, l->summary);
	l->rows_y = y = draw_text(p, y, STYLE_WARN, l->errors);
	grid_filter(&l->grid, ui_filter(ui, l));
	grid_draw(&l->grid, ui->model, pane_part(p, y, 0, p.h - y, p.w), true);
	if (!l->loaded_us)
		pane_put(p, y + 1, 1, STYLE_DIM, "Querying the cluster ...");
	else if (l->grid.all && l->grid.list.n == 0)
		pane_put(p, y + 2, 1, STYLE_DIM,
			 l->grid.filter[0] ? "No rows match the filter; Esc shows all."
					   : l->source.empty);
}

bool listing_press(struct ui *ui, void *state, unsigned key)
{
	(void)ui;
	return grid_press(&((struct listing_view *)state)->grid, key);
}

void listing_click(struct ui *ui, void *state, int y, int x, bool twice)
{
	struct listing_view *l = state;
	size_t row;

	(void)x;
	if (!list_at(&l->grid.list, y - l->rows_y - 1, &row))
		return;
	l->grid.list.follow = false;
	list_go(&l->grid.list, row);
	if (twice)
		ui_press(ui, KEY_RETURN);
}

json_t *listing_rows(struct ui *ui, void *state, size_t *ret_cursor)
{
	const struct listing_view *l = state;

	(void)ui;
	*ret_cursor = l->grid.list.cursor;
	return json_incref(l->grid.rows);
}

bool listing_has_row(const struct ui *ui, const void *state)
{
	(void)ui;
	return grid_cursor(&((const struct listing_view *)state)->grid) != NULL;
}

void listing_show_row(struct ui *ui, void *state)
{
	char *text = grid_row(&((struct listing_view *)state)->grid);

	ui_open(ui, &view_page, &(struct page){.title = "Row", .text = text});
	free(text);
}

struct open_listing {
	struct listing_view listing; /* must be first */
	char title[200];
};

static void open_begin(struct ui *ui, void *state, const void *about)
{
	struct open_listing *o = state;

	*o = *(const struct open_listing *)about;
	listing_reload(ui, o);
	o->listing.source.argv = NULL;
}

static void open_draw(struct ui *ui, void *state, struct pane p)
{
	struct open_listing *o = state;

	pane_clear(p);
	pane_put(p, 0, 1, STYLE_STRONG, o->title);
	listing_draw(ui, o, pane_part(p, 1, 0, p.h - 1, p.w));
	o->listing.rows_y++;
}

static void leave(struct ui *ui, void *state)
{
	(void)state;
	ui_close(ui);
}

static const struct key open_keys[] = {
	{KEY_ESCAPE, "Esc", "close", "close the list", leave, NULL, 0},
	{'q', NULL, NULL, "close the list", leave, NULL, 0},
	{KEY_RETURN, "Enter", "whole row", "show the row in full", listing_show_row,
	 listing_has_row, 0},
	LIST_KEYS(NULL),
	{0},
};

static const struct view view_listing = {
	.name = "list",
	.title = "List",
	.state_bytes = sizeof(struct open_listing),
	.begin = open_begin,
	.draw = open_draw,
	LISTING_FUNCTIONS,
	.gives_way = true,
	.keys = open_keys,
};

void listing_open(struct ui *ui, const char *title, const struct listing_source *source)
{
	struct open_listing o = {.listing = {.source = *source}};

	snprintf(o.title, sizeof o.title, "%s", title);
	ui_open(ui, &view_listing, &o);
}

void listing_search(struct ui *ui, const char *where, const struct field *fields, const char *terms)
{
	const char *argv[TERMS_MAX + 5] = {"search", "-ojson", "--", where};
	char text[EDIT_BYTES_MAX], title[200], *words[TERMS_MAX];

	snprintf(text, sizeof text, "%s", terms);
	int n = words_split(text, words, TERMS_MAX);
	/* With a quote that is not closed, as in "can't", it is one phrase. */
	argv[4] = n < 0 ? terms : NULL;
	for (int i = 0; i < n; i++)
		argv[4 + i] = words[i];
	/* Clear the view's filter if it has search syntax: it matches only plain words. */
	if (strpbrk(terms, ":'\""))
		ui->filters[ui->view][0] = 0;
	snprintf(title, sizeof title, "search %s %s", where, terms);
	listing_open(ui, title,
		     &(struct listing_source){.argv = argv,
					      .fields = fields,
					      .key = "matches",
					      .empty = "No matches.",
					      .from_end = true});
}
