/* Shows the file systems of `drover fs`: the room on each node, and which copies are missing. */
#include "common/json.h"
#include "console/watch/ui/drawing/graph.h"
#include "console/watch/ui/drawing/list.h"
#include "console/watch/ui/list_keys.h"
#include "console/watch/ui/ui.h"

#include <string.h>

#define NAME_W 14
#define NUMBER_W 9
#define VOLUMES_MAX 64 /* that are shown */
#define SCARCE 10      /* percent */

struct volume_row {
	const char *name;
	uint64_t chunks, missing, lost, healing;
};

struct files_view {
	struct list list;
	struct volume_row volumes[VOLUMES_MAX];
	size_t n;
};

static const json_t *files_of(const struct ui *ui, size_t node)
{
	const struct sample *s = model_at(ui->model, node, ui->at_us);

	return s && s->reported ? s->files : NULL;
}

static struct volume_row *row_of(struct files_view *f, const char *name)
{
	size_t i = 0;

	while (i < f->n && strcmp(f->volumes[i].name, name) != 0)
		i++;
	if (i == VOLUMES_MAX)
		return NULL;
	if (i == f->n)
		f->volumes[f->n++] = (struct volume_row){.name = name};
	return &f->volumes[i];
}

static void keep_most(uint64_t *number, const json_t *object, const char *key)
{
	uint64_t n = json_field_count(object, key);

	*number = n > *number ? n : *number;
}

/* Takes the maximum of each count over all nodes; the leader of a file system's group knows
 * most. */
static void collect(const struct ui *ui, struct files_view *f)
{
	f->n = 0;
	for (size_t i = 0; i < model_nodes(ui->model); i++) {
		const json_t *volumes = json_object_get(files_of(ui, i), "volumes");
		for (size_t k = 0; k < json_array_size(volumes); k++) {
			const json_t *at = json_array_get(volumes, k);
			if (!list_keys_match(ui_filter(ui, f), json_field_text(at, "name")))
				continue;
			struct volume_row *row = row_of(f, json_field_text(at, "name"));
			if (!row)
				continue;
			keep_most(&row->chunks, at, "chunks");
			keep_most(&row->missing, at, "missing");
			keep_most(&row->lost, at, "lost");
			keep_most(&row->healing, at, "healing");
		}
	}
}

static void put_number(struct pane p, int y, int column, enum style style, double value,
		       enum graph_unit unit)
{
	char text[24];

	graph_number(value, unit, text, sizeof text);
	pane_cell(p, y, NAME_W + column * NUMBER_W, NUMBER_W - 1, true, style, text);
}

static void put_titles(struct pane p, const char *first, const char *const *titles, int n)
{
	pane_cell(p, 0, 0, NAME_W, false, STYLE_HEAD, first);
	for (int i = 0; i < n; i++)
		pane_cell(p, 0, NAME_W + i * NUMBER_W, NUMBER_W - 1, true, STYLE_HEAD, titles[i]);
}

static void draw_node(const struct ui *ui, struct pane p, int y, size_t node)
{
	static const char *const keys[] = {"free_bytes",  "disk_bytes", "reserve_bytes",
					   "chunk_bytes", "chunks",	"trash_bytes",
					   "bad"};
	const json_t *files = files_of(ui, node);
	double disk = (double)json_field_count(files, "disk_bytes");
	double free = (double)json_field_count(files, "free_bytes");

	pane_cell(p, y, 0, NAME_W, false, style_of_node(model_node(ui->model, node)->id),
		  model_node(ui->model, node)->name);
	for (int i = 0; i < 7; i++) {
		enum style style = i == 0 && free == 0			  ? STYLE_BAD
				   : i == 0 && free * 100 < disk * SCARCE ? STYLE_WARN
									  : STYLE_PLAIN;
		double n = (double)json_field_count(files, keys[i]);
		if (!files)
			pane_cell(p, y, NAME_W + i * NUMBER_W, NUMBER_W - 1, true, STYLE_DIM, "-");
		else
			put_number(p, y, i, i == 6 && n > 0 ? STYLE_BAD : style, n,
				   i == 4 || i == 6 ? GRAPH_COUNT : GRAPH_BYTES);
	}
}

static void draw_volume(struct pane p, int y, const struct volume_row *v)
{
	const char *state = v->lost	 ? "parts of files are lost: drover fs check"
			    : v->healing ? "copies are being made"
			    : v->missing ? "copies are missing"
					 : "all copies are present";
	enum style style = v->lost ? STYLE_BAD : v->missing ? STYLE_WARN : STYLE_GOOD;

	pane_cell(p, y, 0, NAME_W, false, STYLE_PLAIN, v->name);
	put_number(p, y, 0, STYLE_PLAIN, (double)v->chunks, GRAPH_COUNT);
	put_number(p, y, 1, v->missing ? STYLE_WARN : STYLE_PLAIN, (double)v->missing, GRAPH_COUNT);
	put_number(p, y, 2, v->lost ? STYLE_BAD : STYLE_PLAIN, (double)v->lost, GRAPH_COUNT);
	put_number(p, y, 3, STYLE_PLAIN, (double)v->healing, GRAPH_COUNT);
	pane_put(p, y, NAME_W + 4 * NUMBER_W + 1, style, state);
}

static void draw(struct ui *ui, void *state, struct pane p)
{
	static const char *const of_node[] = {"FREE",	"DISK",	 "RESERVE", "FILES",
					      "CHUNKS", "TRASH", "DAMAGED"};
	static const char *const of_volume[] = {"CHUNKS", "MISSING", "LOST", "HEALING"};
	struct files_view *f = state;
	int nodes = (int)model_nodes(ui->model);

	if (ui_knows_nobody(ui, p))
		return;
	collect(ui, f);
	if (f->n == 0 && !ui_filter(ui, f)[0]) {
		pane_put(p, 1, 2, STYLE_PLAIN, "There is no file system.");
		pane_put(p, 2, 2, STYLE_DIM,
			 "'drover fs create docs' creates one; see man drover-fs.");
		return;
	}
	/* File systems come first, since they may need attention. If there are many, they get at
	 * least half of the height. */
	int room = p.h - nodes - 3 > p.h / 2 ? p.h - nodes - 3 : p.h / 2;
	int shown = (int)f->n < room - 1 ? (int)f->n : room - 1;
	put_titles(p, "FILE SYSTEM", of_volume, 4);
	list_fit(&f->list, f->n, shown > 0 ? (size_t)shown : 0);
	for (size_t i = f->list.top; i < f->n && i < f->list.top + f->list.room; i++)
		draw_volume(p, 1 + (int)(i - f->list.top), &f->volumes[i]);
	struct pane below = pane_part(p, shown + 2, 0, p.h - shown - 2, p.w);
	put_titles(below, "NODE", of_node, 7);
	for (int i = 0; i < nodes; i++)
		draw_node(ui, below, 1 + i, (size_t)i);
}

static bool press(struct ui *ui, void *state, unsigned key)
{
	struct files_view *f = state;

	(void)ui;
	return list_scroll(&f->list, key, false);
}

static bool there(const struct ui *ui)
{
	for (size_t i = 0; i < model_nodes(ui->model); i++) {
		if (json_array_size(json_object_get(files_of(ui, i), "volumes")))
			return true;
	}
	return false;
}

static json_t *rows_of(struct ui *ui, void *state, size_t *ret_cursor)
{
	struct files_view *f = state;
	json_t *rows = json_array();

	(void)ret_cursor;
	collect(ui, f);
	for (const struct volume_row *v = f->volumes; v < f->volumes + f->n; v++)
		json_array_append_new(rows,
				      json_pack("{s:s,s:I,s:I,s:I,s:I}", "name", v->name, "chunks",
						(json_int_t)v->chunks, "missing",
						(json_int_t)v->missing, "lost", (json_int_t)v->lost,
						"healing", (json_int_t)v->healing));
	return rows;
}

static const struct key list_keys[] = {LIST_KEYS(NULL), {0}};

const struct view view_files = {
	.name = "files",
	.title = "Files",
	.state_bytes = sizeof(struct files_view),
	.draw = draw,
	.press = press,
	.there = there,
	.rows = rows_of,
	.keys = list_keys,
};
