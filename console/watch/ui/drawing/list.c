#include "console/watch/ui/drawing/list.h"

#include "console/watch/ui/drawing/key.h"

#include <curses.h>

#define WHEEL_ROWS 3

static void keep_seen(struct list *l)
{
	if (l->cursor < l->top)
		l->top = l->cursor;
	if (l->room > 0 && l->cursor >= l->top + l->room)
		l->top = l->cursor - l->room + 1;
	if (l->top > 0 && l->top + l->room > l->n)
		l->top = l->n > l->room ? l->n - l->room : 0;
}

void list_fit(struct list *l, size_t n, size_t room)
{
	l->n = n;
	l->room = room;
	if (l->cursor >= n || l->follow)
		l->cursor = n > 0 ? n - 1 : 0;
	keep_seen(l);
}

void list_go(struct list *l, size_t row)
{
	l->cursor = row < l->n ? row : l->n > 0 ? l->n - 1 : 0;
	keep_seen(l);
}

static void up(struct list *l, size_t rows)
{
	list_go(l, l->cursor > rows ? l->cursor - rows : 0);
}

bool list_press(struct list *l, unsigned key, bool follows)
{
	size_t page = l->room > 1 ? l->room - 1 : 1;

	switch (key) {
	case KEY(KEY_UP):
		up(l, 1);
		break;
	case KEY(KEY_DOWN):
		list_go(l, l->cursor + 1);
		break;
	case KEY(KEY_PPAGE):
		up(l, page);
		break;
	case KEY(KEY_NPAGE):
		list_go(l, l->cursor + page);
		break;
	case KEY(KEY_HOME):
		list_go(l, 0);
		break;
	case KEY(KEY_END):
		list_go(l, l->n);
		break;
	case KEY_WHEEL_UP:
		up(l, WHEEL_ROWS);
		break;
	case KEY_WHEEL_DOWN:
		list_go(l, l->cursor + WHEEL_ROWS);
		break;
	default:
		return false;
	}
	l->follow = follows && l->cursor + 1 >= l->n;
	return true;
}

bool list_scroll(struct list *l, unsigned key, bool follows)
{
	size_t last = l->n > l->room ? l->n - l->room : 0;

	l->cursor = l->top;
	if (!list_press(l, key, false))
		return false;
	l->top = l->cursor = l->cursor < last ? l->cursor : last;
	l->follow = follows && l->top == last;
	return true;
}

bool list_at(const struct list *l, int line, size_t *ret_row)
{
	if (line < 0 || (size_t)line >= l->room || l->top + (size_t)line >= l->n)
		return false;
	*ret_row = l->top + (size_t)line;
	return true;
}
