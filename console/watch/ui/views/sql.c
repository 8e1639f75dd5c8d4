/* Shows an SQL prompt like that of the shell, and the result as a table.
 *
 * A separate `drover sql` process runs each request, so that the screen is never blocked. */
#include "console/text/words.h"
#include "console/watch/ui/drawing/wrap.h"
#include "console/watch/ui/job.h"
#include "console/watch/ui/list_keys.h"
#include "console/watch/ui/page.h"
#include "console/watch/ui/sql_history.h"
#include "console/watch/ui/sql_line.h"
#include "console/watch/ui/ui.h"
#include "console/watch/ui/views/grid.h"

#include <curses.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ROWS_MAX "5000" /* of one result */
#define NOTE_LINES 6
#define NOTES_BYTES_MAX 65536
#define PAGE_COLUMNS 80 /* notes of several lines get their own page */
#define PENDING_LINES 4 /* number of lines shown of an incomplete statement */

struct sql {
	struct ui *ui; /* for answers, which arrive through callbacks */
	struct sql_line line;
	struct edit edit;
	struct edit_history history;
	bool has_history;
	bool reads; /* keys control the table; otherwise they are text */
	uint32_t job;
	json_t *results; /* one document for each statement */
	size_t result;	 /* index of the shown result */
	struct grid grid;
	uint64_t took_us;
	char *notes; /* errors and other messages, below the table */
	bool failed;
};

static void sql_begin(struct ui *ui, void *state, const void *about)
{
	struct sql *s = state;

	(void)about;
	s->ui = ui;
	sql_line_init(&s->line);
	s->edit.history = &s->history;
	s->results = json_array();
	s->reads = ui->replay;
}

static void sql_end(struct ui *ui, void *state)
{
	struct sql *s = state;

	if (s->job && ui->jobs)
		jobs_interrupt(ui->jobs, s->job);
	grid_done(&s->grid);
	sql_line_done(&s->line);
	edit_history_done(&s->history);
	json_decref(s->results);
	free(s->notes);
}

static void set_notes(struct sql *s, const char *text, bool failed)
{
	free(s->notes);
	s->notes = text && text[0] ? strdup(text) : NULL;
	s->failed = failed;
}

static void show_result(struct sql *s, size_t i)
{
	json_t *result = json_array_get(s->results, i);

	ui_filter(s->ui, s)[0] = 0;
	s->result = i;
	grid_done(&s->grid);
	if (json_is_array(result))
		grid_show(&s->grid, result, NULL);
}

/* Reads one line for each statement. */
static void read_results(struct sql *s, struct slice out)
{
	const char *text = (const char *)out.p, *end = text + out.n;

	json_array_clear(s->results);
	while (text < end) {
		const char *stop = memchr(text, '\n', (size_t)(end - text));
		stop = stop ? stop : end;
		json_t *result = json_loadb(text, (size_t)(stop - text), JSON_ALLOW_NUL, NULL);
		if (!result || json_array_append_new(s->results, result)) {
			set_notes(s,
				  "the result cannot be shown here; select less, or use "
				  "`drover sql`",
				  true);
			break;
		}
		text = stop + 1;
	}
	size_t last = json_array_size(s->results);
	show_result(s, last ? last - 1 : 0);
}

/* Collects the command's messages, without those that are useful only for scripts. */
static void take_notes(struct sql *s, const struct ui_job *job)
{
	static const char name[] = "drover sql: ", place[] = "  at standard input:";
	const char *at = (const char *)job->errors.data, *end = at + job->errors.len;
	struct buf notes;

	buf_init(&notes, NOTES_BYTES_MAX);
	while (at < end && buf_ok(&notes)) {
		const char *stop = memchr(at, '\n', (size_t)(end - at));
		stop = stop ? stop + 1 : end;
		size_t n = (size_t)(stop - at);
		if (n >= sizeof name && memcmp(at, name, sizeof name - 1) == 0)
			buf_append(&notes, at + sizeof name - 1, n - (sizeof name - 1));
		else if (n < sizeof place || memcmp(at, place, sizeof place - 1) != 0)
			buf_append(&notes, at, n);
		at = stop;
	}
	if (job->code != 0 && notes.len == 0)
		buf_printf(&notes, "drover sql exited with code %d", job->code);
	set_notes(s, buf_str(&notes), job->code != 0);
	buf_done(&notes);
}

static void take_answer(void *ctx, const struct ui_job *job)
{
	struct sql *s = ctx;

	s->job = 0;
	s->took_us = job->ended_us - job->begun_us;
	take_notes(s, job);
	read_results(s, buf_slice(&job->out));
}

/* Runs the script that was completed by the last line. */
static void start(struct ui *ui, struct sql *s)
{
	const struct shell *shell = &s->line.shell;
	const char *argv[12];
	int argc = 0;
	struct err e = {0};

	argv[argc++] = "sql";
	argv[argc++] = "-ojson";
	argv[argc++] = "--rows=" ROWS_MAX;
	argv[argc++] = "-d";
	argv[argc++] = shell->namespace;
	/* By default, each command begins by reading the latest committed state. */
	if (shell->level != SQL_SESSION) {
		argv[argc++] = "--read";
		argv[argc++] = sql_level_name(shell->level);
	}
	if (ui->read_only)
		argv[argc++] = "--read-only";
	if (shell->node)
		argv[argc++] = model_node_name(ui->model, shell->node);
	if (!ui->jobs)
		set_notes(s, "no commands can be run here", true);
	else if (jobs_start(ui->jobs, argc, argv, "sql", buf_str(&s->line.script), take_answer, s,
			    &s->job, &e))
		set_notes(s, e.text, true);
}

static bool is_typing(const struct ui *ui, const void *state)
{
	return !ui->replay && !((const struct sql *)state)->reads;
}

/* Handles Enter. */
static void take_line(struct ui *ui, struct sql *s)
{
	int widest;

	if (s->job) {
		ui_say(ui, STYLE_WARN,
		       "the previous statement is still running; Esc interrupts it");
		return;
	}
	edit_history_add(&s->history, s->edit.text);
	if (s->edit.text[strspn(s->edit.text, " ")] && !words_have_password(s->edit.text))
		sql_history_keep(s->edit.text);
	s->reads = sql_line_take(&s->line, s->edit.text) == SHELL_QUIT;
	s->edit.past = 0;
	edit_set(&s->edit, "");
	if (s->line.said && wrap_lines(s->line.said, PAGE_COLUMNS, &widest) > NOTE_LINES) {
		struct page page = {.title = "SQL", .text = s->line.said};
		ui_open(ui, &view_page, &page);
	} else {
		set_notes(s, s->line.said, false);
	}
	if (s->line.script.len > 0)
		start(ui, s);
}

static bool is_incomplete(const struct sql *s)
{
	return s->line.shell.typed.len > 0;
}

/* No statement begins with these characters, so at an empty prompt they have the same effect as in
 * other views. */
static bool is_for_all_views(const struct sql *s, unsigned key)
{
	return !s->edit.text[0] && !is_incomplete(s) && key > ' ' && key < 127 &&
	       strchr("1234567890?:[]{}|=q", (int)key);
}

static bool press_typing(struct ui *ui, struct sql *s, unsigned key)
{
	if (!s->has_history) {
		sql_history_load(&s->history);
		s->has_history = true;
	}
	if (is_for_all_views(s, key))
		return false;
	switch (key) {
	case KEY_RETURN:
		take_line(ui, s);
		return true;
	case KEY_ESCAPE:
		s->reads = true;
		return true;
	case KEY(KEY_PPAGE):
	case KEY(KEY_NPAGE):
		grid_scroll(&s->grid, key == KEY(KEY_PPAGE));
		return true;
	case KEY_WHEEL_UP:
	case KEY_WHEEL_DOWN:
		return grid_press(&s->grid, key);
	default:
		return edit_press(&s->edit, key);
	}
}

static bool has_text(const struct ui *ui, const void *state)
{
	const struct sql *s = state;

	return is_typing(ui, s) && (s->edit.text[0] || is_incomplete(s));
}

static bool sql_press(struct ui *ui, void *state, unsigned key)
{
	struct sql *s = state;

	if ((key == KEY_ESCAPE || key == CTRL('c')) && s->job) {
		jobs_interrupt(ui->jobs, s->job);
		return true;
	}
	if (key == CTRL('c') && has_text(ui, s)) {
		edit_set(&s->edit, "");
		shell_cancel_line(&s->line.shell);
		return true;
	}
	return is_typing(ui, s) ? press_typing(ui, s, key) : grid_press(&s->grid, key);
}

/* Writes the result of the last request and its duration so far. */
static void tell_outcome(const struct ui *ui, const struct sql *s, char *ret_text, size_t size)
{
	const struct ui_job *job = s->job ? jobs_find(ui->jobs, s->job) : NULL;
	const json_t *result = json_array_get(s->results, s->result);
	size_t results = json_array_size(s->results), used = 0;
	double took_ms = (double)s->took_us / 1000;
	long long changes = json_integer_value(json_object_get(result, "changes"));

	ret_text[0] = 0;
	if (job) {
		uint64_t us = ui->now_us > job->begun_us ? ui->now_us - job->begun_us : 0;
		snprintf(ret_text, size, "running for %.1f s, Esc interrupts it", (double)us / 1e6);
		return;
	}
	if (results > 1)
		used = (size_t)snprintf(ret_text, size, "result %zu of %zu: ", s->result + 1,
					results);
	if (json_is_array(result))
		snprintf(ret_text + used, size - used, "%zu row%s, %.0f ms",
			 json_array_size(result), json_array_size(result) == 1 ? "" : "s", took_ms);
	else if (changes > 0)
		snprintf(ret_text + used, size - used, "ok, %lld row%s changed, %.0f ms", changes,
			 changes == 1 ? "" : "s", took_ms);
	else if (result)
		snprintf(ret_text + used, size - used, "ok, %.0f ms", took_ms);
}

static void draw_head(const struct ui *ui, const struct sql *s, struct pane p)
{
	const struct shell *shell = &s->line.shell;
	char outcome[120];

	tell_outcome(ui, s, outcome, sizeof outcome);
	int x = pane_printf(p, 0, 1, STYLE_DIM, "reads: %s, node: %s", sql_level_name(shell->level),
			    shell->node ? model_node_name(ui->model, shell->node) : "any");
	if (shell->in_transaction)
		x = pane_printf(p, 0, x, STYLE_WARN, ", %zu collected until COMMIT",
				shell_collected(shell));
	int at = p.w - pane_width(outcome) - 1;
	pane_put(p, 0, at > x + 2 ? at : x + 2, s->job ? STYLE_WARN : STYLE_GOOD, outcome);
}

/* Draws the last rows of a text, the lowest at `bottom`. Returns the row above them. */
static int draw_text(struct pane p, int bottom, int x, enum style style, const char *text,
		     int rows_max)
{
	int widest, rows = (int)wrap_lines(text, p.w - x - 1, &widest);
	int y = bottom - rows + 1, top = rows > rows_max ? bottom - rows_max + 1 : y;
	struct slice line;

	for (; wrap_next(&text, p.w - x - 1, &line); y++) {
		if (y >= top)
			pane_printf(p, y, x, style, "%.*s", (int)line.n, (const char *)line.p);
	}
	return top - 1;
}

static int draw_prompt(const struct ui *ui, struct sql *s, struct pane p)
{
	char prompt[SQL_NAMESPACE_MAX + 8];
	int y = p.h - 1;

	shell_prompt(&s->line.shell, prompt, sizeof prompt);
	int x = pane_put(p, y, 1, STYLE_STRONG, prompt);
	if (is_typing(ui, s))
		edit_draw(&s->edit, p, y, x, STYLE_PLAIN);
	else
		pane_put(p, y, x, STYLE_DIM,
			 s->edit.text[0] ? s->edit.text : "press i to type SQL");
	return draw_text(p, y - 1, x, STYLE_DIM, buf_str(&s->line.shell.typed), PENDING_LINES);
}

static void sql_draw(struct ui *ui, void *state, struct pane p)
{
	struct sql *s = state;

	if (ui->replay) {
		pane_put(p, 1, 1, STYLE_DIM, "This is a recording: there is no cluster to query.");
		return;
	}
	draw_head(ui, s, p);
	int bottom = draw_prompt(ui, s, p);
	if (s->notes)
		bottom = draw_text(p, bottom, 1, s->failed ? STYLE_BAD : STYLE_PLAIN, s->notes,
				   NOTE_LINES);
	grid_filter(&s->grid, ui_filter(ui, s));
	grid_draw(&s->grid, ui->model, pane_part(p, 1, 0, bottom, p.w), !is_typing(ui, s));
	if (!s->notes && !s->job && json_array_size(s->results) == 0) {
		pane_put(p, 2, 1, STYLE_DIM, "A statement ends with ; and may span several lines.");
		pane_put(
			p, 3, 1, STYLE_DIM,
			"\\d lists the tables, \\use NAME switches the namespace, \\? shows more.");
	}
}

static bool is_running(const struct ui *ui, const void *state)
{
	(void)ui;
	return ((const struct sql *)state)->job != 0;
}

static bool may_leave(const struct ui *ui, const void *state)
{
	return is_typing(ui, state) && !is_running(ui, state);
}

static bool may_type(const struct ui *ui, const void *state)
{
	return !ui->replay && ((const struct sql *)state)->reads;
}

static bool has_row(const struct ui *ui, const void *state)
{
	return may_type(ui, state) && ((const struct sql *)state)->grid.list.n > 0;
}

static bool has_results(const struct ui *ui, const void *state)
{
	return may_type(ui, state) && json_array_size(((const struct sql *)state)->results) > 1;
}

static void press_in_view(struct ui *ui, void *state)
{
	/* sql_press has handled the key. */
	(void)ui;
	(void)state;
}

static void type_sql(struct ui *ui, void *state)
{
	(void)ui;
	((struct sql *)state)->reads = false;
}

static void show_row(struct ui *ui, void *state)
{
	struct sql *s = state;
	char *text = grid_row(&s->grid), title[40];

	if (!text)
		return;
	snprintf(title, sizeof title, "row %zu", s->grid.list.cursor + 1);
	struct page page = {.title = title, .text = text};
	ui_open(ui, &view_page, &page);
	free(text);
}

static void next_result(struct ui *ui, void *state)
{
	struct sql *s = state;

	(void)ui;
	show_result(s, (s->result + 1) % json_array_size(s->results));
}

static void next_node(struct ui *ui, void *state)
{
	struct shell *shell = &((struct sql *)state)->line.shell;
	int i = shell->node ? model_node_index(ui->model, shell->node) : -1;
	size_t next = (size_t)(i + 1);

	shell->node = next < model_nodes(ui->model) ? model_node(ui->model, next)->id : 0;
}

static void next_level(struct ui *ui, void *state)
{
	struct shell *shell = &((struct sql *)state)->line.shell;

	(void)ui;
	shell->level = shell->level == SQL_LINEARIZABLE ? SQL_SESSION : shell->level + 1;
}

static bool is_live(const struct ui *ui, const void *state)
{
	(void)state;
	return !ui->replay;
}

static void sql_click(struct ui *ui, void *state, int y, int x, bool twice)
{
	struct sql *s = state;
	size_t row;

	(void)x;
	if (!list_at(&s->grid.list, y - 2, &row)) {
		s->reads = ui->replay;
		return;
	}
	s->reads = true;
	list_go(&s->grid.list, row);
	if (twice)
		show_row(ui, state);
}

static json_t *sql_rows(struct ui *ui, void *state, size_t *ret_cursor)
{
	const struct sql *s = state;

	(void)ui;
	*ret_cursor = s->grid.list.cursor;
	return json_incref(s->grid.rows);
}

static const struct key keys[] = {
	{KEY_ESCAPE, "Esc", "interrupt", "stop waiting for the running statement", press_in_view,
	 is_running, 0},
	{KEY_RETURN, "Enter", "run", "run the input once it ends with a semicolon", press_in_view,
	 is_typing, 0},
	{KEY_ESCAPE, "Esc", "leave prompt", "move to the rows, where all keys work again",
	 press_in_view, may_leave, 0},
	{CTRL('c'), "^C", "forget", "discard the input", press_in_view, has_text, 0},
	{KEY_RETURN, "Enter", "whole row", "show the row at the cursor, one value per line",
	 show_row, has_row, 0},
	{'i', NULL, "type SQL", "go back to the prompt", type_sql, may_type, 0},
	{'n', NULL, "next result", "show the next statement's rows", next_result, has_results, 0},
	LIST_KEYS(may_type),
	{CTRL('n'), "^N", "node", "choose the node that serves reads", next_node, is_live, 0},
	{CTRL('r'), "^R", "reads", "session, stale or linearizable reads", next_level, is_live, 0},
	{KEY(KEY_PPAGE), "PgUp", NULL, "scroll the rows, also while typing", press_in_view, is_live,
	 0},
	{0},
};

const struct view view_sql = {
	.name = "sql",
	.title = "SQL",
	.state_bytes = sizeof(struct sql),
	.begin = sql_begin,
	.end = sql_end,
	.draw = sql_draw,
	.press = sql_press,
	.types = has_text,
	.click = sql_click,
	.rows = sql_rows,
	.keys = keys,
};
