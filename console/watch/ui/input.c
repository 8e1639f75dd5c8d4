#include "console/watch/ui/input.h"

#include "console/watch/ui/ui.h"

#include <stdio.h>
#include <string.h>

struct open_input {
	struct input about;
	struct edit edit;
};

static void input_begin(struct ui *ui, void *state, const void *about)
{
	struct open_input *in = state;

	(void)ui;
	in->about = *(const struct input *)about;
	edit_set(&in->edit, in->about.text);
}

static struct pane input_place(const struct ui *ui, const void *state, struct pane screen)
{
	(void)ui;
	(void)state;
	return pane_part(screen, screen.h - 2, 0, 2, screen.w);
}

static void input_draw(struct ui *ui, void *state, struct pane p)
{
	const struct open_input *in = state;

	(void)ui;
	pane_clear(p);
	pane_put(p, 0, 1, STYLE_DIM, in->about.help);
	edit_draw(&in->edit, p, 1, pane_printf(p, 1, 1, STYLE_STRONG, "%s: ", in->about.label),
		  STYLE_PLAIN);
}

static bool input_press(struct ui *ui, void *state, unsigned key)
{
	struct open_input *in = state;
	const struct input about = in->about;
	bool cancels = key == KEY_ESCAPE || key == CTRL('c');
	char text[EDIT_BYTES_MAX];

	edit_press(&in->edit, key);
	memcpy(text, in->edit.text, sizeof text);
	if (about.filter)
		snprintf(about.filter, UI_FILTER_MAX, "%.*s", cancels ? 0 : UI_FILTER_MAX - 1,
			 text);
	if (cancels || key == KEY_RETURN)
		ui_close(ui);
	if (key == KEY_RETURN && about.done && text[0])
		about.done(ui, text);
	return true;
}

const struct view view_input = {
	.name = "input",
	.title = "Input",
	.state_bytes = sizeof(struct open_input),
	.begin = input_begin,
	.draw = input_draw,
	.place = input_place,
	.press = input_press,
};
