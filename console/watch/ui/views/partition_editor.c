#include "console/watch/ui/views/partition_editor.h"

#include "console/text/text.h"
#include "console/watch/ui/action.h"
#include "console/watch/ui/drawing/list.h"
#include "console/watch/ui/views/partition_plan.h"
#include "console/watch/ui/ui.h"
#include "console/watch/ui/views/node_table.h"

#include <curses.h>

#define WIDTH_MAX 84
#define BESIDE_MIN 12 /* columns that should remain free beside the editor */
#define SIDES_X 22    /* first column of the sides */
#define SIDE_WIDTH 4
#define LINES_FIXED 5 /* heading, shapes, command, and blank lines before the last two */

static const unsigned durations_s[] = {5, 10, 30, 60, 120, 300, 900, 3600};
#define DURATIONS (sizeof durations_s / sizeof durations_s[0])

struct editor {
	struct partition_plan plan;
	size_t duration;
	struct list list; /* rows are indexes in nodes[] */
	size_t n;
	size_t nodes[CONF_NODES_MAX]; /* nodes that can be partitioned, as indexes of the model */
};

static void find_nodes(const struct ui *ui, struct editor *v)
{
	v->n = 0;
	for (size_t i = 0; i < model_nodes(ui->model) && v->n < CONF_NODES_MAX; i++) {
		if (plan_has(ui->model, i))
			v->nodes[v->n++] = i;
	}
}

static void begin(struct ui *ui, void *state, const void *about)
{
	struct editor *v = state;

	(void)about;
	v->duration = 2;
	v->plan.for_s = durations_s[v->duration];
	plan_split(&v->plan, ui->model, ui->selected ? ui->selected : UINT64_C(1) << ui->node);
	find_nodes(ui, v);
	for (size_t row = 0; row < v->n; row++) {
		if (v->nodes[row] == ui->node)
			v->list.cursor = row;
	}
}

/* --- drawing --- */

static unsigned sides_shown(const struct editor *v)
{
	unsigned used = 0;

	if (v->plan.shape == PLAN_RING)
		return 0;
	if (v->plan.shape == PLAN_BRIDGE)
		return 1;
	for (size_t row = 0; row < v->n; row++) {
		if (v->plan.sides[v->nodes[row]] > used)
			used = v->plan.sides[v->nodes[row]];
	}
	/* One more side than exists, so that a node can be moved to a new one. */
	used += 2;
	unsigned most = v->n < PLAN_SIDES_MAX ? (unsigned)v->n : PLAN_SIDES_MAX;
	if (v->plan.shape == PLAN_ONE_WAY)
		most = 3;
	return used < most ? used : most;
}

static struct pane place(const struct ui *ui, const void *state, struct pane screen)
{
	const struct editor *v = state;
	struct plan_line lines[PLAN_LINES_MAX];
	int lines_n = (int)plan_tell(&v->plan, ui->model, lines);
	int h = 2 + LINES_FIXED + (int)v->n + lines_n;
	int w = screen.w < WIDTH_MAX + BESIDE_MIN ? screen.w : WIDTH_MAX;

	/* Leave the line with the hints free. */
	h = h < screen.h - 1 ? h : screen.h - 1;
	return pane_part(screen, (screen.h - 1 - h) / 2, (screen.w - w) / 2, h, w);
}

static void draw_head(const struct editor *v, struct pane p)
{
	static const char *const one_way[] = {"A", "B", "-"};
	unsigned sides = sides_shown(v);
	int x = SIDES_X;

	pane_put(p, 0, 0, STYLE_HEAD, "NODE");
	for (unsigned side = 0; side < sides; side++, x += SIDE_WIDTH) {
		if (v->plan.shape == PLAN_SIDES)
			pane_printf(p, 0, x, STYLE_HEAD, "%c", (int)('A' + side));
		else
			pane_put(p, 0, x, STYLE_HEAD,
				 v->plan.shape == PLAN_BRIDGE ? "BRIDGE" : one_way[side]);
	}
	x += v->plan.shape == PLAN_BRIDGE ? SIDE_WIDTH : 0;
	pane_put(p, 0, x, STYLE_HEAD, "HEARS");
}

static void hears(const struct ui *ui, const struct editor *v, const uint64_t *lost, size_t node,
		  char *ret_text, size_t size)
{
	struct text t = text_in(ret_text, size);
	bool any = false;

	for (size_t row = 0; row < v->n; row++) {
		size_t other = v->nodes[row];
		if (other == node || (lost[other] >> node & 1))
			continue;
		text_put(&t, "%s%s", any ? ", " : "", model_node(ui->model, other)->name);
		any = true;
	}
	if (!any)
		text_put(&t, "nobody");
}

static void draw_node(const struct ui *ui, const struct editor *v, struct pane p, int y, size_t row,
		      const uint64_t *lost)
{
	size_t node = v->nodes[row];
	const struct model_node *about = model_node(ui->model, node);
	const struct sample *s = model_at(ui->model, node, model_end_us(ui->model));
	enum node_state state = s ? s->state : NODE_UNREACHABLE;
	bool leads = model_leader(ui->model, 1, model_end_us(ui->model)) == about->id;
	unsigned sides = sides_shown(v);
	char text[400];
	int x = SIDES_X;

	pane_glyph(p, y, 0, node_state_style(state), node_state_glyph(state));
	pane_cell(p, y, 2, 9, false, style_of_node(about->id), about->name);
	pane_cell(p, y, 12, 9, false, leads ? STYLE_LEADER : STYLE_DIM,
		  leads ? "leader" : about->role);
	for (unsigned side = 0; side < sides; side++, x += SIDE_WIDTH) {
		bool here = v->plan.shape == PLAN_BRIDGE ? node == v->plan.bridge
							 : v->plan.sides[node] == side;
		pane_glyph(p, y, x, here ? STYLE_STRONG : STYLE_DIM, here ? GLYPH_UP : GLYPH_DOT);
	}
	x += v->plan.shape == PLAN_BRIDGE ? SIDE_WIDTH : 0;
	hears(ui, v, lost, node, text, sizeof text);
	pane_put(p, y, x, STYLE_PLAIN, text);
	if (row == v->list.cursor)
		pane_paint(p, y, 0, p.w, STYLE_CURSOR);
}

static void draw_shapes(struct ui *ui, const struct editor *v, struct pane p, int y)
{
	static const struct {
		const char *name;
		unsigned key;
		int shape; /* -1: not a shape, only a shortcut that assigns sides */
	} shapes[] = {
		{"leader alone", 'l', -1},	{"halves", 'h', -1},
		{"one way", 'o', PLAN_ONE_WAY}, {"ring", 'r', PLAN_RING},
		{"bridge", 'b', PLAN_BRIDGE},
	};
	int x = 0;

	for (size_t i = 0; i < sizeof shapes / sizeof shapes[0]; i++) {
		bool on = shapes[i].shape == (int)v->plan.shape;
		int end = pane_printf(p, y, x, STYLE_KEY, "%c", (int)shapes[i].key);
		end = pane_printf(p, y, end, on ? STYLE_TAB : STYLE_HINT, " %s ", shapes[i].name);
		ui_region(ui, pane_part(p, y, x, 1, end - x), shapes[i].key);
		x = end + 1;
	}
}

static void draw_line(struct pane p, int y, const struct plan_line *line)
{
	static const enum glyph glyphs[] = {GLYPH_MARK, GLYPH_CROSS, GLYPH_DOT};
	static const enum style styles[] = {STYLE_GOOD, STYLE_BAD, STYLE_PLAIN};

	pane_glyph(p, y, 0, styles[line->kind], glyphs[line->kind]);
	pane_put(p, y, 2, line->kind == PLAN_REFUSES ? STYLE_WARN : STYLE_PLAIN, line->text);
}

static void draw(struct ui *ui, void *state, struct pane screen)
{
	struct editor *v = state;
	struct plan_line lines[PLAN_LINES_MAX];
	uint64_t lost[CONF_NODES_MAX];
	char command[PLAN_TEXT_MAX];
	struct pane p = pane_box(screen, "Partition the network");
	size_t row;

	find_nodes(ui, v);
	size_t lines_n = plan_tell(&v->plan, ui->model, lines);
	/* If there are too few lines, blank lines are dropped first, and then the last
	 * explanations. */
	int spare = p.h - (LINES_FIXED + (int)v->n + (int)lines_n);
	int blank = spare >= 0;
	int room = p.h - 3 - 2 * blank - (int)lines_n;
	room = room < 3 ? 3 : room;
	list_fit(&v->list, v->n, (size_t)room);
	plan_lost(&v->plan, ui->model, lost);
	draw_head(v, p);
	int y = 1;
	for (; list_at(&v->list, y - 1, &row); y++)
		draw_node(ui, v, p, y, row, lost);
	draw_shapes(ui, v, p, y + blank);
	y += 1 + blank;
	for (size_t i = 0; i < lines_n && y < p.h - 1; i++)
		draw_line(p, y++, &lines[i]);
	plan_command(&v->plan, ui->model, command, sizeof command);
	if (command[0]) {
		int x = pane_put(p, p.h - 1, 0, STYLE_DIM, "Enter runs  ");
		pane_printf(p, p.h - 1, x, STYLE_STRONG, "drover %s", command);
	}
}

/* --- keys --- */

static void put_on(struct editor *v, unsigned side)
{
	size_t most = v->plan.shape == PLAN_ONE_WAY ? 3 : PLAN_SIDES_MAX;

	if (v->n == 0 || side >= most)
		return;
	if (v->plan.shape == PLAN_BRIDGE) {
		v->plan.bridge = v->nodes[v->list.cursor];
		return;
	}
	if (v->plan.shape == PLAN_RING)
		v->plan.shape = PLAN_SIDES;
	v->plan.sides[v->nodes[v->list.cursor]] = (uint8_t)side;
}

static void move_by(struct editor *v, int by)
{
	unsigned sides = sides_shown(v);

	if (v->n > 0 && sides > 0)
		put_on(v, (v->plan.sides[v->nodes[v->list.cursor]] + sides + (unsigned)by) % sides);
}

static bool press(struct ui *ui, void *state, unsigned key)
{
	struct editor *v = state;

	(void)ui;
	if (key >= 'A' && key < 'A' + PLAN_SIDES_MAX) {
		put_on(v, key - 'A');
		return true;
	}
	return list_press(&v->list, key, false);
}

static void click(struct ui *ui, void *state, int y, int x, bool twice)
{
	struct editor *v = state;
	size_t row;

	(void)ui;
	(void)twice;
	/* Relative to the inside of the frame, below the heading. */
	if (!list_at(&v->list, y - 2, &row))
		return;
	list_go(&v->list, row);
	int side = x - 2 - SIDES_X + SIDE_WIDTH / 2;
	if (side >= 0 && (unsigned)side / SIDE_WIDTH < sides_shown(v))
		put_on(v, (unsigned)side / SIDE_WIDTH);
}

static void next_side(struct ui *ui, void *state)
{
	(void)ui;
	move_by(state, 1);
}

static void previous_side(struct ui *ui, void *state)
{
	(void)ui;
	move_by(state, -1);
}

static void leader_alone(struct ui *ui, void *state)
{
	struct editor *v = state;
	int leader =
		model_node_index(ui->model, model_leader(ui->model, 1, model_end_us(ui->model)));

	if (leader < 0)
		ui_say(ui, STYLE_WARN, "there is no leader now");
	else
		plan_split(&v->plan, ui->model, UINT64_C(1) << leader);
}

static void halves(struct ui *ui, void *state)
{
	struct editor *v = state;

	plan_halve(&v->plan, ui->model);
}

static void one_way(struct ui *ui, void *state)
{
	struct editor *v = state;

	(void)ui;
	v->plan.shape = v->plan.shape == PLAN_ONE_WAY ? PLAN_SIDES : PLAN_ONE_WAY;
}

static void ring(struct ui *ui, void *state)
{
	struct editor *v = state;

	(void)ui;
	v->plan.shape = PLAN_RING;
}

static void bridge(struct ui *ui, void *state)
{
	struct editor *v = state;

	(void)ui;
	v->plan.shape = PLAN_BRIDGE;
	if (v->n > 0)
		v->plan.bridge = v->nodes[v->list.cursor];
}

static void set_duration(struct editor *v, size_t duration)
{
	v->duration = duration;
	v->plan.for_s = durations_s[duration];
}

static void longer(struct ui *ui, void *state)
{
	struct editor *v = state;

	(void)ui;
	set_duration(v, v->duration + 1 < DURATIONS ? v->duration + 1 : v->duration);
}

static void shorter(struct ui *ui, void *state)
{
	struct editor *v = state;

	(void)ui;
	set_duration(v, v->duration > 0 ? v->duration - 1 : 0);
}

static void run(struct ui *ui, void *state)
{
	const struct editor *v = state;
	char command[PLAN_TEXT_MAX];

	plan_command(&v->plan, ui->model, command, sizeof command);
	if (!command[0]) {
		ui_say(ui, STYLE_WARN, "nothing would be cut: put a node on another side");
		return;
	}
	/* This frees the editor's state. */
	ui_close(ui);
	action_run(ui, command);
}

static void leave(struct ui *ui, void *state)
{
	(void)state;
	ui_close(ui);
}

static const struct key keys[] = {
	{KEY_RETURN, "Enter", "cut", "run the displayed command", run, NULL, KEY_ACTS},
	{KEY_ESCAPE, "Esc", "cancel", "close without partitioning", leave, NULL, 0},
	{KEY(KEY_RIGHT), "Right", "other side",
	 "move the node to the next side; A to F pick a side", next_side, NULL, 0},
	{KEY(KEY_LEFT), "Left", NULL, "move the node to the previous side", previous_side, NULL, 0},
	{' ', "Space", NULL, "move the node to the next side", next_side, NULL, 0},
	{'+', NULL, "longer", "increase the duration", longer, NULL, 0},
	{'-', NULL, "shorter", "decrease the duration", shorter, NULL, 0},
	{'l', NULL, NULL, "isolate the leader", leader_alone, NULL, 0},
	{'h', NULL, NULL, "two halves, the leader in the smaller one", halves, NULL, 0},
	{'o', NULL, NULL, "one way: drop messages from A to B, but not from B to A", one_way, NULL,
	 0},
	{'r', NULL, NULL, "a ring: nodes reach only their neighbours", ring, NULL, 0},
	{'b', NULL, NULL, "two halves, bridged by the node at the cursor", bridge, NULL, 0},
	{0},
};

const struct view view_partition = {
	.name = "partition",
	.title = "Partition",
	.state_bytes = sizeof(struct editor),
	.begin = begin,
	.draw = draw,
	.place = place,
	.press = press,
	.click = click,
	.keys = keys,
};
