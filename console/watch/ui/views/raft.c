/* Shows consensus in one group: the progress of the logs, terms and leaders, and the links between
 * the nodes. */
#include "console/watch/ui/ui.h"
#include "console/watch/ui/views/links.h"
#include "console/watch/ui/views/log_progress.h"
#include "console/watch/ui/views/terms.h"

#include <curses.h>

enum part { PART_LOG_PROGRESS, PART_TERMS, PART_LINKS, PARTS };

struct raft_view {
	enum part first; /* the parts before it have been scrolled away */
	bool all_fit;
	struct terms terms;
};

/* What fits on the screen, the most important parts first. */
struct raft_layout {
	bool roles, tall, apart;
	int h;
};

static int height(size_t nodes, const struct raft_layout *l)
{
	return log_progress_height(nodes, l->tall) + terms_height(nodes, l->roles) +
	       links_height(nodes) + (l->apart ? 2 : 0);
}

static struct raft_layout layout_of(size_t nodes, int h)
{
	struct raft_layout l = {.roles = true};

	if (height(nodes, &l) > h)
		l.roles = false;
	l.apart = true;
	if (height(nodes, &l) > h)
		l.apart = false;
	l.tall = true;
	if (height(nodes, &l) > h)
		l.tall = false;
	l.h = height(nodes, &l);
	return l;
}

static void draw(struct ui *ui, void *state, struct pane p)
{
	struct raft_view *r = state;
	size_t nodes = model_nodes(ui->model);
	struct raft_layout l = layout_of(nodes, p.h);
	int y = 0;

	if (ui_knows_nobody(ui, p))
		return;
	r->all_fit = l.h <= p.h;
	if (r->all_fit)
		r->first = PART_LOG_PROGRESS;
	for (enum part part = r->first; part < PARTS && y < p.h; part++) {
		struct pane at = pane_part(p, y, 0, p.h - y, p.w);
		if (part == PART_LOG_PROGRESS) {
			log_progress_draw(ui->model, ui->group, ui->at_us, l.tall, at);
			y += log_progress_height(nodes, l.tall);
		} else if (part == PART_TERMS) {
			terms_draw(&r->terms, ui->model, ui->group, ui->at_us, ui->span_us, l.roles,
				   at);
			y += terms_height(nodes, l.roles);
		} else {
			links_draw(ui->model, ui->at_us, at);
		}
		y += l.apart ? 1 : 0;
	}
}

static bool is_scrollable(const struct ui *ui, const void *state)
{
	const struct raft_view *r = state;

	(void)ui;
	return !r->all_fit;
}

static void scroll_down(struct ui *ui, void *state)
{
	struct raft_view *r = state;

	(void)ui;
	if (r->first + 1 < PARTS)
		r->first++;
}

static void scroll_up(struct ui *ui, void *state)
{
	struct raft_view *r = state;

	(void)ui;
	if (r->first > 0)
		r->first--;
}

static const struct key keys[] = {
	{KEY(KEY_DOWN), "Down", "more", "show terms and links, if they do not fit", scroll_down,
	 is_scrollable, 0},
	{KEY(KEY_UP), "Up", NULL, "back to the logs", scroll_up, is_scrollable, 0},
	{KEY_WHEEL_DOWN, "Wheel", NULL, "back to the logs", scroll_down, is_scrollable, 0},
	{KEY_WHEEL_UP, "Wheel", NULL, "back to the logs", scroll_up, is_scrollable, 0},
	{0},
};

const struct view view_raft = {
	.name = "raft",
	.title = "Raft",
	.state_bytes = sizeof(struct raft_view),
	.draw = draw,
	.keys = keys,
};
