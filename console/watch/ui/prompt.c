#include "console/watch/ui/prompt.h"

#include "console/cli/complete.h"
#include "console/watch/ui/action.h"
#include "console/watch/ui/own_command.h"
#include "console/watch/ui/ui.h"

#include <curses.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINES_TAKEN 3 /* for the command's synopsis, matching words, and the line itself */

struct prompt {
	struct edit line;
	struct complete offered; /* for the last word */
	size_t begin;		 /* where that word begins in the line */
	const struct command *command;
	/* Tab goes through the words if they have no further common letters. */
	bool choosing;
	size_t choice;
	char typed[LINK_NAME_MAX]; /* the text of offered.start */
};

/* Finds the words that can complete the end of the line. */
static void offer(const struct ui *ui, struct prompt *p)
{
	struct typed_line t;
	size_t length = strlen(p->line.text);
	bool whole = typed_split(p->line.text, &t);
	bool new_word = t.n == 0 || p->line.text[length - 1] == ' ';

	if (new_word && whole && t.n < TYPED_WORDS_MAX)
		t.words[t.n++] = "";
	p->begin = new_word ? length : t.last;
	p->command = complete_command(own_command_all(), t.n, t.words);
	if (complete_find(&p->offered, own_command_all(), t.n, t.words)) {
		for (size_t i = 0; i < model_nodes(ui->model); i++)
			complete_add(&p->offered, model_node(ui->model, i)->name);
	}
	/* Copied, because `t` is only valid during this call. */
	snprintf(p->typed, sizeof p->typed, "%s", p->offered.start);
	p->offered.start = p->typed;
}

static void prompt_begin(struct ui *ui, void *state, const void *about)
{
	struct prompt *p = state;

	p->line.history = &ui->commands;
	if (about)
		edit_set(&p->line, about);
	offer(ui, p);
}

static struct pane prompt_place(const struct ui *ui, const void *state, struct pane screen)
{
	(void)ui;
	(void)state;
	return pane_part(screen, screen.h - LINES_TAKEN, 0, LINES_TAKEN, screen.w);
}

/* Shows "kill NODE...  end nodes at once". Flags are offered after a '-'. */
static void draw_synopsis(struct pane p, const struct command *c)
{
	int x = pane_printf(p, 0, 2, STYLE_STRONG, "%s %s", c->name,
			    c->arguments ? c->arguments : "");

	pane_put(p, 0, x + 2, STYLE_DIM, c->help);
}

static void draw_offered(const struct prompt *prompt, struct pane p)
{
	const struct complete *c = &prompt->offered;
	size_t first = 0;
	int x = 2;

	/* Make sure that the chosen word is visible. */
	for (size_t i = 0; prompt->choosing && i <= prompt->choice; i++) {
		x += (int)strlen(c->words[i]) + 2;
		if (x >= p.w) {
			first = i;
			x = 2 + (int)strlen(c->words[i]) + 2;
		}
	}
	x = 2;
	for (size_t i = first; i < c->n && x < p.w; i++) {
		bool chosen = prompt->choosing && i == prompt->choice;
		x = pane_put(p, 1, x, chosen ? STYLE_TAB : STYLE_PLAIN, c->words[i]) + 2;
	}
}

static const struct command *only_command(const struct prompt *p)
{
	const struct command *const *all = own_command_all();

	for (; p->offered.n == 1 && *all; all++) {
		if (strcmp((*all)->name, p->offered.words[0]) == 0)
			return *all;
	}
	return NULL;
}

static void prompt_draw(struct ui *ui, void *state, struct pane pane)
{
	struct prompt *p = state;
	const struct command *c = p->command ? p->command : only_command(p);

	(void)ui;
	pane_clear(pane);
	if (c)
		draw_synopsis(pane, c);
	else
		pane_put(pane, 0, 2, STYLE_DIM,
			 "type a command as in the shell; Tab completes, Up recalls, Esc cancels");
	draw_offered(p, pane);
	pane_put(pane, 2, 0, STYLE_KEY, ":");
	edit_draw(&p->line, pane, 2, 1, STYLE_PLAIN);
}

static void put_word(struct prompt *p, const char *word, size_t n, bool complete)
{
	char text[EDIT_BYTES_MAX];

	int used = snprintf(text, sizeof text, "%.*s%.*s%s", (int)p->begin, p->line.text, (int)n,
			    word, complete ? " " : "");
	if (used > 0 && (size_t)used < sizeof text)
		edit_set(&p->line, text);
}

/* Returns the number of bytes that all offered words have in common. */
static size_t common(const struct complete *c)
{
	size_t n = strlen(c->words[0]);

	for (size_t i = 1; i < c->n; i++) {
		size_t k = 0;
		while (k < n && c->words[i][k] == c->words[0][k])
			k++;
		n = k;
	}
	return n;
}

static void complete_word(struct ui *ui, struct prompt *p, bool back)
{
	struct complete *c = &p->offered;

	/* Completion works only at the end of the line. */
	if (c->n == 0 || p->line.text[p->line.at])
		return;
	if (p->choosing) {
		p->choice = (p->choice + (back ? c->n - 1 : 1)) % c->n;
		put_word(p, c->words[p->choice], LINK_NAME_MAX, false);
		return;
	}
	size_t n = common(c);
	if (c->n == 1 || n > strlen(c->start)) {
		put_word(p, c->words[0], n, c->n == 1);
		offer(ui, p);
		return;
	}
	p->choosing = true;
	p->choice = back ? c->n - 1 : 0;
	put_word(p, c->words[p->choice], LINK_NAME_MAX, false);
}

static void run(struct ui *ui, const struct prompt *p)
{
	char line[EDIT_BYTES_MAX];

	memcpy(line, p->line.text, sizeof line);
	ui_close(ui);
	edit_history_add(&ui->commands, line);
	action_run(ui, line);
}

static bool prompt_press(struct ui *ui, void *state, unsigned key)
{
	struct prompt *p = state;

	if (key == KEY_RETURN) {
		run(ui, p);
		return true;
	}
	if (key == '\t' || key == KEY(KEY_BTAB)) {
		complete_word(ui, p, key != '\t');
		return true;
	}
	if (key == KEY_DELETE_BACK && !p->line.text[0]) {
		ui_close(ui);
		return true;
	}
	if (!edit_press(&p->line, key))
		return false;
	p->choosing = false;
	offer(ui, p);
	return true;
}

static const struct key keys[] = {{0}};

const struct view view_prompt = {
	.name = "prompt",
	.title = "Command",
	.state_bytes = sizeof(struct prompt),
	.begin = prompt_begin,
	.draw = prompt_draw,
	.place = prompt_place,
	.press = prompt_press,
	.keys = keys,
};
