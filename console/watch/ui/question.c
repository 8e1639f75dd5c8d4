#include "console/watch/ui/question.h"

#include "console/watch/ui/drawing/wrap.h"
#include "console/watch/ui/edit.h"
#include "console/watch/ui/ui.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WORD_MAX 64

struct open_question {
	char *title, *text, *of;
	char word[WORD_MAX];
	void (*yes)(struct ui *ui, const char *of);
	struct edit answer;
};

static void question_begin(struct ui *ui, void *state, const void *about)
{
	const struct question *q = about;
	struct open_question *o = state;

	(void)ui;
	o->title = strdup(q->title);
	o->text = strdup(q->text);
	o->of = strdup(q->of ? q->of : "");
	o->yes = q->yes;
	snprintf(o->word, sizeof o->word, "%s", q->word ? q->word : "");
}

static void question_end(struct ui *ui, void *state)
{
	struct open_question *o = state;

	(void)ui;
	free(o->title);
	free(o->text);
	free(o->of);
}

static struct pane question_place(const struct ui *ui, const void *state, struct pane screen)
{
	const struct open_question *o = state;
	int room = screen.w - 8 < 96 ? screen.w - 8 : 96, widest;
	int h = (int)wrap_lines(o->text ? o->text : "", room, &widest) + 4;
	int least = 40;

	(void)ui;
	if (o->title && pane_width(o->title) + 2 > least)
		least = pane_width(o->title) + 2;
	widest = widest < least ? least : widest;
	widest = widest < room ? widest : room;
	h = h < screen.h - 2 ? h : screen.h - 2;
	return pane_part(screen, (screen.h - h) / 2, (screen.w - widest - 4) / 2, h, widest + 4);
}

static void question_draw(struct ui *ui, void *state, struct pane p)
{
	struct open_question *o = state;
	struct pane in = pane_box(p, o->title ? o->title : "");
	const char *at = o->text ? o->text : "";
	struct slice line;
	char text[1024];

	(void)ui;
	/* The last two lines are always reserved for the answer. */
	for (int y = 0; y < in.h - 2 && wrap_next(&at, in.w, &line); y++) {
		snprintf(text, sizeof text, "%.*s", (int)line.n, (const char *)line.p);
		pane_put(in, y, 0, STYLE_PLAIN, text);
	}
	if (o->word[0]) {
		int x = pane_printf(in, in.h - 1, 0, STYLE_BAD, "Type '%s' to confirm: ", o->word);
		edit_draw(&o->answer, in, in.h - 1, x, STYLE_STRONG);
		return;
	}
	int x = pane_put(in, in.h - 1, 0, STYLE_KEY, " y ");
	ui_region(ui, pane_part(in, in.h - 1, 0, 1, x + 7), 'y');
	x = pane_put(in, in.h - 1, x, STYLE_HINT, "confirm") + 3;
	ui_region(ui, pane_part(in, in.h - 1, x, 1, 12), 'n');
	x = pane_put(in, in.h - 1, x, STYLE_KEY, " n ");
	pane_put(in, in.h - 1, x, STYLE_HINT, "cancel");
}

/* Closes the question before the action begins, because that may ask another one. */
static void answer(struct ui *ui, struct open_question *o, bool yes)
{
	void (*act)(struct ui *, const char *) = o->yes;
	char *of = o->of;

	o->of = NULL;
	ui_close(ui);
	if (yes && of)
		act(ui, of);
	else
		ui_say(ui, STYLE_PLAIN, "nothing was done");
	free(of);
}

static void answer_in_words(struct ui *ui, struct open_question *o)
{
	char word[WORD_MAX], typed[WORD_MAX];

	memcpy(word, o->word, sizeof word);
	snprintf(typed, sizeof typed, "%.*s", WORD_MAX - 1, o->answer.text);
	answer(ui, o, strcmp(o->answer.text, o->word) == 0);
	if (typed[0] && strcmp(typed, word) != 0)
		ui_say(ui, STYLE_WARN, "nothing was done: '%s' is not '%s'", typed, word);
}

static bool question_press(struct ui *ui, void *state, unsigned key)
{
	struct open_question *o = state;

	if (key == KEY_ESCAPE || key == CTRL('c')) {
		answer(ui, o, false);
	} else if (!o->word[0]) {
		/* Other keys are ignored, because they may be mistakes. Enter does not mean yes,
		 * because people press it out of habit. */
		if (key == 'y' || key == 'Y' || key == 'n' || key == 'N' || key == 'q' ||
		    key == KEY_RETURN)
			answer(ui, o, key == 'y' || key == 'Y');
	} else if (key == KEY_RETURN) {
		answer_in_words(ui, o);
	} else {
		edit_press(&o->answer, key);
	}
	return true;
}

static void leave(struct ui *ui, void *state)
{
	answer(ui, state, false);
}

static const struct key keys[] = {
	{KEY_ESCAPE, "Esc", "cancel", "do nothing", leave, NULL, 0},
	{0},
};

const struct view view_question = {
	.name = "question",
	.title = "Question",
	.state_bytes = sizeof(struct open_question),
	.begin = question_begin,
	.end = question_end,
	.draw = question_draw,
	.place = question_place,
	.press = question_press,
	.keys = keys,
};
