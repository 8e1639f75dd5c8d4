#include "console/watch/ui/ui.h"

#include "console/watch/ui/chrome.h"
#include "console/watch/ui/keymap.h"

#include <curses.h>
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SAID_US 6000000u
#define TWICE_US 400000u
#define SPAN_US 60000000u

static void *begin(struct ui *ui, const struct view *view, const void *about)
{
	void *state = calloc(1, view->state_bytes ? view->state_bytes : 1);

	if (state && view->begin)
		view->begin(ui, state, about);
	return state;
}

static void end(struct ui *ui, const struct view *view, void *state)
{
	if (state && view->end)
		view->end(ui, state);
	free(state);
}

int ui_new(struct ui **ret_ui, const struct ui_options *o, struct err *e)
{
	struct ui *ui = calloc(1, sizeof *ui);

	if (!ui)
		return err_set(e, ERR_NOMEM, "no memory for the console");
	ui->model = o->model;
	ui->jobs = o->jobs;
	ui->read_only = o->read_only || o->replay;
	ui->replay = o->replay;
	ui->lend = o->lend;
	ui->copy = o->copy;
	ui->vi_keys = o->vi_keys;
	ui->group = 1;
	ui->span_us = SPAN_US;
	scrub_init(&ui->scrub, o->replay);
	for (size_t i = 0; i < UI_VIEWS; i++) {
		ui->states[i] = begin(ui, ui_views[i], NULL);
		if (!ui->states[i]) {
			ui_free(ui);
			return err_set(e, ERR_NOMEM, "no memory for the console");
		}
	}
	if (o->view && !ui_show(ui, o->view)) {
		ui_free(ui);
		return err_set(e, ERR_INVALID, "unknown view '%s'", o->view);
	}
	*ret_ui = ui;
	return 0;
}

void ui_free(struct ui *ui)
{
	if (!ui)
		return;
	while (ui->over_n > 0)
		ui_close(ui);
	for (size_t i = 0; i < UI_VIEWS; i++)
		end(ui, ui_views[i], ui->states[i]);
	for (size_t i = 0; i < ui->news_n; i++)
		news_done(&ui->news[i]);
	edit_history_done(&ui->commands);
	free(ui);
}

bool ui_next_news(struct ui *ui, struct news *ret_news)
{
	if (ui->news_n == 0)
		return false;
	*ret_news = ui->news[0];
	memmove(ui->news, ui->news + 1, --ui->news_n * sizeof ui->news[0]);
	return true;
}

void ui_did(struct ui *ui, json_t *take_of)
{
	struct news r = {.at_us = ui->now_us, .kind = NEWS_COMMAND, .of = take_of};

	if (take_of && !ui->replay && ui->news_n < UI_NEWS_MAX)
		ui->news[ui->news_n++] = r;
	else
		news_done(&r);
}

bool ui_show(struct ui *ui, const char *name)
{
	for (size_t i = 0; i < UI_VIEWS; i++) {
		if (strcmp(ui_views[i]->name, name) == 0) {
			ui->view = i;
			return true;
		}
	}
	return false;
}

bool ui_shows(const struct ui *ui, const struct view *view)
{
	return ui_views[ui->view] == view;
}

bool ui_open(struct ui *ui, const struct view *view, const void *about)
{
	void *state = ui->over_n < UI_OVER_MAX ? begin(ui, view, about) : NULL;

	if (!state)
		return false;
	ui->over[ui->over_n].view = view;
	ui->over[ui->over_n].state = state;
	ui->over[ui->over_n].pane = (struct pane){0};
	ui->filters[UI_VIEWS + ui->over_n][0] = 0;
	ui->over_n++;
	return true;
}

void ui_close(struct ui *ui)
{
	assert(ui->over_n > 0);
	ui->over_n--;
	end(ui, ui->over[ui->over_n].view, ui->over[ui->over_n].state);
}

void ui_say(struct ui *ui, enum style style, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(ui->said, sizeof ui->said, fmt, ap);
	va_end(ap);
	ui->said_style = style;
	ui->said_until_us = ui->now_us + SAID_US;
}

bool ui_knows_nobody(const struct ui *ui, struct pane p)
{
	if (model_nodes(ui->model) > 0)
		return false;
	pane_put(p, p.h / 2, 2, STYLE_DIM, "No node has responded yet.");
	return true;
}

bool ui_refuses(struct ui *ui)
{
	if (ui->read_only)
		ui_say(ui, STYLE_WARN, "%s",
		       ui->replay ? "this is a recording: it is read-only"
				  : "the console was opened with --read-only");
	return ui->read_only;
}

bool ui_chosen(const struct ui *ui, char *ret_names, size_t size)
{
	size_t n = model_nodes(ui->model), used = 0;

	ret_names[0] = 0;
	for (size_t i = 0; i < n && used < size; i++) {
		bool chosen = ui->selected ? ui->selected >> i & 1 : i == ui->node;
		if (chosen)
			used += (size_t)snprintf(ret_names + used, size - used, "%s%s",
						 used ? " " : "", model_node(ui->model, i)->name);
	}
	return used > 0 && used < size;
}

void ui_region(struct ui *ui, struct pane pane, unsigned key)
{
	if (ui->regions_n == UI_REGIONS_MAX)
		return;
	ui->regions[ui->regions_n].pane = pane;
	ui->regions[ui->regions_n++].key = key;
}

/* When nodes are added or removed, the others get new indexes. This keeps the same nodes
 * selected. */
static void keep_chosen(struct ui *ui)
{
	size_t n = model_nodes(ui->model), same = 0;
	uint64_t selected = 0;

	while (same < n && same < ui->ids_n && ui->ids[same] == model_node(ui->model, same)->id)
		same++;
	if (same == n && n == ui->ids_n)
		return;
	for (size_t i = 0; i < ui->ids_n; i++) {
		int now = model_node_index(ui->model, ui->ids[i]);
		if (now >= 0)
			selected |= (ui->selected >> i & 1) << now;
	}
	if (ui->ids_n > 0) {
		int now =
			ui->node < ui->ids_n ? model_node_index(ui->model, ui->ids[ui->node]) : -1;
		ui->node = now < 0 ? 0 : (size_t)now;
		ui->selected = selected;
	}
	for (size_t i = 0; i < n; i++)
		ui->ids[i] = model_node(ui->model, i)->id;
	ui->ids_n = n;
}

void ui_tick(struct ui *ui, uint64_t now_us)
{
	uint64_t begin_us = model_begin_us(ui->model), end_us = model_end_us(ui->model);

	ui->now_us = now_us;
	/* In a live session, time goes on even without news. A recording has an end. */
	if (!ui->replay && now_us > end_us)
		end_us = now_us;
	/* A replay starts where the recording did, not in the history before it. */
	if (ui->replay && ui->scrub.at_us == 0)
		ui->scrub.at_us = model_opened_us(ui->model);
	ui->at_us = scrub_tick(&ui->scrub, now_us, begin_us ? begin_us : end_us, end_us);
	keep_chosen(ui);
}

const struct view *ui_topmost(const struct ui *ui, void **ret_state)
{
	if (ui->over_n > 0) {
		*ret_state = ui->over[ui->over_n - 1].state;
		return ui->over[ui->over_n - 1].view;
	}
	*ret_state = ui->states[ui->view];
	return ui_views[ui->view];
}

bool ui_is_free(const struct ui *ui)
{
	const struct view *view = ui_views[ui->view];

	return ui->over_n == 0 && !(view->types && view->types(ui, ui->states[ui->view]));
}

size_t ui_tables(const struct ui *ui, const struct key **ret_tables, const void **ret_state)
{
	void *state;
	const struct view *view = ui_topmost(ui, &state);
	size_t n = 0;

	ret_tables[n++] = view->keys;
	if (ui_is_free(ui))
		ret_tables[n++] = keymap;
	*ret_state = state;
	return n;
}

bool ui_key_works(const struct ui *ui, const struct key *k, const void *state)
{
	return !(ui->read_only && (k->traits & KEY_ACTS)) && (!k->works || k->works(ui, state));
}

static bool press_in(struct ui *ui, const struct key *table, void *state, unsigned key)
{
	for (const struct key *k = table; k && k->code; k++) {
		if (k->code != key)
			continue;
		if ((k->traits & KEY_ACTS) && ui_refuses(ui))
			return true;
		if (!k->works || k->works(ui, state)) {
			k->press(ui, state);
			return true;
		}
	}
	return false;
}

size_t ui_view_of_key(unsigned key)
{
	size_t i = 0;

	while (i < UI_VIEWS && (unsigned)UI_VIEW_KEYS[i] != key)
		i++;
	return i;
}

char *ui_filter(const struct ui *ui, const void *state)
{
	size_t i = 0;

	while ((i < UI_VIEWS ? ui->states[i] : ui->over[i - UI_VIEWS].state) != state)
		i++;
	return (char *)ui->filters[i];
}

static bool is_of_all_views(unsigned key)
{
	const struct key *k = keymap;

	while (k->code && k->code != key)
		k++;
	return k->code || ui_view_of_key(key) < UI_VIEWS;
}

/* Handles a key that is not text. */
static void press_known(struct ui *ui, unsigned key)
{
	void *state;
	const struct view *view = ui_topmost(ui, &state);
	bool over = ui->over_n > 0;

	if (key == KEY_ESCAPE && ui_filter(ui, state)[0]) {
		ui_filter(ui, state)[0] = 0;
		return;
	}
	if (press_in(ui, view->keys, state, key))
		return;
	if (key == KEY_ESCAPE || (over && key == CTRL('c'))) {
		if (!(view->back && view->back(ui, state)) && over)
			ui_close(ui);
		return;
	}
	if (over && view->gives_way && is_of_all_views(key)) {
		press_in(ui, view->keys, state, KEY_ESCAPE);
		press_known(ui, key);
		return;
	}
	if (over)
		return;
	if (ui_view_of_key(key) < UI_VIEWS)
		ui->view = ui_view_of_key(key);
	else
		press_in(ui, keymap, state, key);
}

/* With vi keys, the usual functions of h, k and l move to H, K and L, and that of g to ^G. */
static const struct {
	unsigned pressed, means;
} vi_keys[] = {
	{'h', KEY(KEY_LEFT)},
	{'j', KEY(KEY_DOWN)},
	{'k', KEY(KEY_UP)},
	{'l', KEY(KEY_RIGHT)},
	{'g', KEY(KEY_HOME)},
	{'G', KEY(KEY_END)},
	{CTRL('b'), KEY(KEY_PPAGE)},
	{CTRL('f'), KEY(KEY_NPAGE)},
	{'H', 'h'},
	{'K', 'k'},
	{'L', 'l'},
	{CTRL('g'), 'g'},
};

#define VI_KEYS (sizeof vi_keys / sizeof vi_keys[0])

const char *ui_key_label(const struct ui *ui, const struct key *k, char *ret_name, unsigned size)
{
	struct key shown = *k;

	for (size_t i = 0; ui->vi_keys && i < VI_KEYS; i++)
		if (vi_keys[i].means == k->code)
			shown.code = vi_keys[i].pressed;
	return key_label(&shown, ret_name, size);
}

void ui_press(struct ui *ui, unsigned key)
{
	void *state;
	const struct view *view = ui_topmost(ui, &state);

	keep_chosen(ui);
	ui->awaited = 0;
	if (view->press && view->press(ui, state, key))
		return;
	/* The key was not text. */
	for (size_t i = 0; ui->vi_keys && i < VI_KEYS; i++) {
		if (vi_keys[i].pressed != key)
			continue;
		key = vi_keys[i].means;
		if (view->press && view->press(ui, state, key))
			return;
		break;
	}
	press_known(ui, key);
}

static bool is_inside(struct pane p, int y, int x)
{
	return y >= p.y && y < p.y + p.h && x >= p.x && x < p.x + p.w;
}

void ui_click(struct ui *ui, int y, int x)
{
	bool twice = ui->clicked.y == y && ui->clicked.x == x &&
		     ui->now_us < ui->clicked.at_us + TWICE_US;
	void *state;
	const struct view *view = ui_topmost(ui, &state);
	struct pane p = ui->over_n > 0 ? ui->over[ui->over_n - 1].pane : ui->body;

	ui->awaited = 0;
	ui->clicked.y = y;
	ui->clicked.x = x;
	ui->clicked.at_us = twice ? 0 : ui->now_us;
	for (size_t i = 0; i < ui->regions_n; i++) {
		unsigned key = ui->regions[i].key;
		if (is_inside(ui->regions[i].pane, y, x)) {
			/* A click on a tab must not type a digit into a text. */
			if (key > ' ' && !(key & KEY_FUNCTION))
				press_known(ui, key);
			else
				ui_press(ui, key);
			return;
		}
	}
	if (is_inside(p, y, x) && view->click)
		view->click(ui, state, y - p.y, x - p.x, twice);
}

void ui_draw(struct ui *ui)
{
	struct pane screen = pane_screen();
	struct frame f;

	erase();
	ui->regions_n = 0;
	/* A view over the others replaces longer messages. */
	frame_of(screen, !ui->scrub.live, ui->over_n > 0 ? 1 : chrome_message_h(ui, screen), &f);
	if (f.too_small) {
		chrome_too_small(screen);
		return;
	}
	ui->body = f.body;
	/* Which keys work may depend on what there was room for, so the view is drawn first. */
	ui_views[ui->view]->draw(ui, ui->states[ui->view], f.body);
	/* Areas below another view cannot be clicked. */
	if (ui->over_n > 0)
		ui->regions_n = 0;
	chrome_draw(ui, &f);
	for (size_t i = 0; i < ui->over_n; i++) {
		const struct view *view = ui->over[i].view;
		ui->over[i].pane =
			view->place ? view->place(ui, ui->over[i].state, screen) : f.body;
		view->draw(ui, ui->over[i].state, ui->over[i].pane);
	}
}
