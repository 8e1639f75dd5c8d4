#include "console/watch/ui/job_list.h"

#include "console/watch/ui/drawing/list.h"
#include "console/watch/ui/list_keys.h"
#include "console/watch/ui/page.h"
#include "console/watch/ui/ui.h"

#include <stdio.h>

struct jobs_view {
	struct list list;
};

/* Returns running jobs first, then those that have ended, the newest first. */
static const struct ui_job *any_job_at(const struct ui *ui, size_t i)
{
	size_t running = 0;

	while (ui->jobs && jobs_at(ui->jobs, running))
		running++;
	return !ui->jobs     ? NULL
	       : i < running ? jobs_at(ui->jobs, i)
			     : jobs_kept_at(ui->jobs, i - running);
}

static const struct ui_job *job_at(const struct ui *ui, const void *state, size_t row)
{
	const struct ui_job *job;

	for (size_t i = 0; (job = any_job_at(ui, i)); i++)
		if (list_keys_match(ui_filter(ui, state), job->text) && row-- == 0)
			break;
	return job;
}

static size_t count(const struct ui *ui, const void *state)
{
	size_t n = 0;

	while (job_at(ui, state, n))
		n++;
	return n;
}

static struct pane job_list_place(const struct ui *ui, const void *state, struct pane screen)
{
	int h = (int)count(ui, state) + 3, w = screen.w - 4 < 100 ? screen.w - 4 : 100;

	h = h < screen.h - 4 ? h : screen.h - 4;
	return pane_part(screen, (screen.h - h) / 2, (screen.w - w) / 2, h, w);
}

/* Writes "12 s", "done" or "code 1". */
static enum style state_of(const struct ui *ui, const struct ui_job *job, char *ret_text,
			   size_t size)
{
	double s = ui->now_us > job->begun_us ? (double)(ui->now_us - job->begun_us) / 1e6 : 0;

	if (job->running)
		snprintf(ret_text, size, "%.0f s", s);
	else if (job->code)
		snprintf(ret_text, size, "code %d", job->code);
	else
		snprintf(ret_text, size, "done");
	return job->running ? STYLE_WARN : job->code ? STYLE_BAD : STYLE_GOOD;
}

static void job_list_draw(struct ui *ui, void *state, struct pane p)
{
	struct jobs_view *l = state;
	struct pane in = pane_box(p, "Commands");
	size_t n = count(ui, state);
	char text[32];

	list_fit(&l->list, n, (size_t)(in.h > 0 ? in.h : 0));
	if (n == 0)
		pane_put(in, 0, 0, STYLE_DIM, "none yet");
	for (size_t i = l->list.top; i < n && i < l->list.top + l->list.room; i++) {
		const struct ui_job *job = job_at(ui, state, i);
		int y = (int)(i - l->list.top);
		enum style style = state_of(ui, job, text, sizeof text);
		pane_cell(in, y, 0, 8, true, style, text);
		pane_put(in, y, 10, job->running ? STYLE_PLAIN : STYLE_DIM, job->text);
		if (i == l->list.cursor)
			pane_paint(in, y, 0, in.w, STYLE_CURSOR);
	}
}

static bool job_list_press(struct ui *ui, void *state, unsigned key)
{
	struct jobs_view *l = state;

	(void)ui;
	return list_press(&l->list, key, false);
}

static const struct ui_job *at_cursor(const struct ui *ui, const void *state)
{
	const struct jobs_view *l = state;

	return job_at(ui, state, l->list.cursor);
}

static bool is_on_one(const struct ui *ui, const void *state)
{
	return at_cursor(ui, state) != NULL;
}

static bool is_on_running(const struct ui *ui, const void *state)
{
	const struct ui_job *job = at_cursor(ui, state);

	return job && job->running;
}

static void open_page(struct ui *ui, void *state)
{
	const struct ui_job *job = at_cursor(ui, state);
	struct page page = {.title = job->text, .job = job->id};

	ui_close(ui);
	if (ui_open(ui, &view_page, &page))
		page_follow(ui, job);
}

static void interrupt(struct ui *ui, void *state)
{
	jobs_interrupt(ui->jobs, at_cursor(ui, state)->id);
}

static void leave(struct ui *ui, void *state)
{
	(void)state;
	ui_close(ui);
}

static void job_list_click(struct ui *ui, void *state, int y, int x, bool twice)
{
	struct jobs_view *l = state;
	size_t row;

	(void)x;
	if (!list_at(&l->list, y - 1, &row))
		return;
	list_go(&l->list, row);
	if (twice)
		open_page(ui, state);
}

static const struct key keys[] = {
	{KEY_RETURN, "Enter", "output", "show the command's output", open_page, is_on_one, 0},
	{'x', NULL, "interrupt", "interrupt it, as ^C does", interrupt, is_on_running, 0},
	{KEY_ESCAPE, "Esc", "close", "close the list; commands keep running", leave, NULL, 0},
	{'q', NULL, NULL, "close the list", leave, NULL, 0},
	FILTER_KEY(NULL),
	{0},
};

const struct view view_job_list = {
	.name = "jobs",
	.title = "Commands",
	.state_bytes = sizeof(struct jobs_view),
	.draw = job_list_draw,
	.place = job_list_place,
	.press = job_list_press,
	.click = job_list_click,
	.keys = keys,
};
