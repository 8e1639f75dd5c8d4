#include "console/watch/ui/edit.h"

#include "console/watch/ui/drawing/key.h"

#include <curses.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

void edit_history_add(struct edit_history *h, const char *line)
{
	if (!line[0] || (h->n > 0 && strcmp(h->lines[h->n - 1], line) == 0))
		return;
	char *copy = strdup(line);
	if (!copy)
		return;
	if (h->n == EDIT_HISTORY_MAX) {
		free(h->lines[0]);
		memmove(h->lines, h->lines + 1, --h->n * sizeof h->lines[0]);
	}
	h->lines[h->n++] = copy;
}

void edit_history_done(struct edit_history *h)
{
	while (h->n > 0)
		free(h->lines[--h->n]);
}

void edit_set(struct edit *l, const char *text)
{
	size_t n = strnlen(text, sizeof l->text - 1);

	memmove(l->text, text, n);
	l->text[n] = 0;
	l->at = n;
}

static bool is_inside(char c)
{
	return ((unsigned char)c & 0xc0) == 0x80;
}

static size_t before(const struct edit *l, size_t at)
{
	while (at > 0 && is_inside(l->text[at - 1]))
		at--;
	return at > 0 ? at - 1 : 0;
}

static size_t behind(const struct edit *l, size_t at)
{
	if (l->text[at])
		at++;
	while (is_inside(l->text[at]))
		at++;
	return at;
}

static void cut(struct edit *l, size_t from, size_t to)
{
	memmove(l->text + from, l->text + to, strlen(l->text + to) + 1);
	l->at = from;
}

static void cut_word(struct edit *l)
{
	size_t from = l->at;

	while (from > 0 && l->text[from - 1] == ' ')
		from--;
	while (from > 0 && l->text[from - 1] != ' ')
		from--;
	cut(l, from, l->at);
}

static void insert(struct edit *l, wchar_t c)
{
	char bytes[MB_LEN_MAX];
	size_t have = strlen(l->text);
	int n = wctomb(bytes, c);

	if (n <= 0 || have + (size_t)n >= sizeof l->text)
		return;
	memmove(l->text + l->at + n, l->text + l->at, have - l->at + 1);
	memcpy(l->text + l->at, bytes, (size_t)n);
	l->at += (size_t)n;
}

static void go_past(struct edit *l, bool back)
{
	const struct edit_history *h = l->history;

	if (!h || (back ? l->past >= h->n : l->past == 0))
		return;
	if (l->past == 0)
		memcpy(l->typed, l->text, strlen(l->text) + 1);
	l->past = back ? l->past + 1 : l->past - 1;
	edit_set(l, l->past ? h->lines[h->n - l->past] : l->typed);
}

bool edit_press(struct edit *l, unsigned key)
{
	switch (key) {
	case KEY(KEY_LEFT):
	case CTRL('b'):
		l->at = before(l, l->at);
		return true;
	case KEY(KEY_RIGHT):
	case CTRL('f'):
		l->at = behind(l, l->at);
		return true;
	case KEY(KEY_HOME):
	case CTRL('a'):
		l->at = 0;
		return true;
	case KEY(KEY_END):
	case CTRL('e'):
		l->at = strlen(l->text);
		return true;
	case KEY_DELETE_BACK:
		cut(l, before(l, l->at), l->at);
		return true;
	case KEY(KEY_DC):
	case CTRL('d'):
		cut(l, l->at, behind(l, l->at));
		return true;
	case CTRL('k'):
		l->text[l->at] = 0;
		return true;
	case CTRL('u'):
		cut(l, 0, l->at);
		return true;
	case CTRL('w'):
		cut_word(l);
		return true;
	case KEY(KEY_UP):
	case KEY(KEY_DOWN):
		go_past(l, key == KEY(KEY_UP));
		return l->history != NULL;
	default:
		if (key < ' ' || key == 127 || (key & KEY_FUNCTION))
			return false;
		insert(l, (wchar_t)key);
		return true;
	}
}

void edit_draw(const struct edit *l, struct pane p, int y, int x, enum style style)
{
	char head[EDIT_BYTES_MAX];
	const char *from = l->text;

	memcpy(head, l->text, l->at);
	head[l->at] = 0;
	int at = pane_width(head);
	/* Removes whole characters on the left until the cursor is visible. */
	while (x + at >= p.w && from < l->text + l->at) {
		from = l->text + behind(l, (size_t)(from - l->text));
		at = pane_width(head + (from - l->text));
	}
	pane_fill(p, y, x, p.w - x, style, ' ');
	pane_put(p, y, x, style, from);
	pane_paint(p, y, x + at, 1, STYLE_CURSOR);
}
