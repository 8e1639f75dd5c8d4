#include "console/watch/ui/help.h"

#include "console/watch/ui/drawing/list.h"
#include "console/watch/ui/keymap.h"
#include "console/watch/ui/list_keys.h"
#include "console/watch/ui/ui.h"

#define ROWS_MAX 96

struct help {
	struct list list;
	const char *title;
	size_t n;
	struct {
		const struct key *key; /* NULL: a heading */
		const char *heading;
	} rows[ROWS_MAX];
};

static void add(struct ui *ui, struct help *h, const char *heading, const struct key *table,
		const void *state)
{
	if (!table || h->n == ROWS_MAX)
		return;
	h->rows[h->n++].heading = heading;
	for (const struct key *k = table; k->code && h->n < ROWS_MAX; k++) {
		if (ui_key_works(ui, k, state) || !k->works)
			h->rows[h->n++].key = k;
	}
}

static void help_begin(struct ui *ui, void *state, const void *about)
{
	const struct key *tables[2];
	const void *of;
	struct help *h = state;

	(void)about;
	ui_tables(ui, tables, &of);
	h->title = ui_views[ui->view]->title;
	add(ui, h, h->title, tables[0], of);
	add(ui, h, "Everywhere", keymap, NULL);
}

static struct pane help_place(const struct ui *ui, const void *state, struct pane screen)
{
	const struct help *h = state;
	int height = (int)h->n + 2 < screen.h - 4 ? (int)h->n + 2 : screen.h - 4;
	int width = screen.w < 80 ? screen.w - 4 : 76;

	(void)ui;
	return pane_part(screen, (screen.h - height) / 2, (screen.w - width) / 2, height, width);
}

static void help_draw(struct ui *ui, void *state, struct pane p)
{
	struct help *h = state;
	struct pane in = pane_box(p, "Keys");
	char name[16];

	size_t shown[ROWS_MAX], n = 0;
	for (size_t i = 0; i < h->n; i++)
		if (!h->rows[i].key || list_keys_match(ui_filter(ui, h), h->rows[i].key->help))
			shown[n++] = i;
	list_fit(&h->list, n, (size_t)in.h);
	if (h->list.top + h->list.room < n)
		pane_put(p, p.h - 1, p.w - 14, STYLE_KEY, " Down: more ");
	for (size_t i = h->list.top; i < n && i < h->list.top + h->list.room; i++) {
		int y = (int)(i - h->list.top);
		const struct key *k = h->rows[shown[i]].key;
		if (!k) {
			pane_put(in, y, 0, STYLE_HEAD, h->rows[shown[i]].heading);
			continue;
		}
		pane_printf(in, y, 1, STYLE_KEY, " %s ", ui_key_label(ui, k, name, sizeof name));
		bool refused = ui->read_only && (k->traits & KEY_ACTS);
		pane_put(in, y, 14, refused ? STYLE_DIM : STYLE_PLAIN, k->help);
	}
}

static bool help_press(struct ui *ui, void *state, unsigned key)
{
	struct help *h = state;

	(void)ui;
	return list_scroll(&h->list, key, false);
}

static void close_help(struct ui *ui, void *state)
{
	(void)state;
	ui_close(ui);
}

static const struct key keys[] = {
	{KEY_ESCAPE, "Esc", "close", "close the help", close_help, NULL, 0},
	{'?', NULL, NULL, "close the help", close_help, NULL, 0},
	{'q', NULL, NULL, "close the help", close_help, NULL, 0},
	FILTER_KEY(NULL),
	{0},
};

const struct view view_help = {
	.name = "help",
	.title = "Help",
	.state_bytes = sizeof(struct help),
	.begin = help_begin,
	.draw = help_draw,
	.place = help_place,
	.press = help_press,
	.keys = keys,
};
