#include "console/watch/ui/drawing/pane.h"

#include <curses.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COLUMNS_MAX 1024 /* for one text; terminals are narrower */

static bool utf8 = true;

static const wchar_t glyphs[GLYPHS][2] = {
	[GLYPH_UP] = {'*', 0x25cf},	   [GLYPH_DOWN] = {'o', 0x25cb},
	[GLYPH_HALF] = {'-', 0x25d0},	   [GLYPH_MARK] = {'+', 0x2713},
	[GLYPH_CROSS] = {'x', 0x2717},	   [GLYPH_LEADER] = {'*', 0x2605},
	[GLYPH_ARROW] = {'>', 0x2192},	   [GLYPH_RISING] = {'^', 0x25b2},
	[GLYPH_FALLING] = {'v', 0x25bc},   [GLYPH_ELLIPSIS] = {'~', 0x2026},
	[GLYPH_DOT] = {'.', 0xb7},	   [GLYPH_ACROSS] = {'-', 0x2500},
	[GLYPH_ALONG] = {'|', 0x2502},	   [GLYPH_CORNER_TL] = {'+', 0x250c},
	[GLYPH_CORNER_TR] = {'+', 0x2510}, [GLYPH_CORNER_BL] = {'+', 0x2514},
	[GLYPH_CORNER_BR] = {'+', 0x2518}, [GLYPH_FULL] = {'#', 0x2588},
};

void pane_set_utf8(bool on)
{
	utf8 = on;
}

bool pane_utf8(void)
{
	return utf8;
}

wchar_t pane_glyph_of(enum glyph glyph)
{
	return glyphs[glyph][utf8];
}

struct pane pane_screen(void)
{
	return (struct pane){0, 0, LINES, COLS};
}

struct pane pane_part(struct pane p, int y, int x, int h, int w)
{
	struct pane part = {p.y + y, p.x + x, h, w};

	if (y + h > p.h)
		part.h = p.h - y;
	if (x + w > p.w)
		part.w = p.w - x;
	return part;
}

static void use(enum style style)
{
	unsigned attributes;
	short pair;

	style_look(style, &attributes, &pair);
	attr_set(attributes, pair, NULL);
}

/* Returns the next character in a form that can be shown, and its width. false: the text has
 * ended. */
static bool next_char(const char **at, wchar_t *ret_c, int *ret_width)
{
	mbstate_t state = {0};
	wchar_t c;

	if (!**at)
		return false;
	size_t n = mbrtowc(&c, *at, strlen(*at), &state);
	if (n == (size_t)-1 || n == (size_t)-2) {
		*ret_c = '?';
		*ret_width = 1;
		(*at)++;
		return true;
	}
	int width = wcwidth(c);
	*at += n;
	*ret_c = width < 0 || (!utf8 && c > 0x7e) ? '?' : c;
	*ret_width = width < 0 ? 1 : width;
	return true;
}

int pane_width(const char *text)
{
	int columns = 0, width;
	wchar_t c;

	while (next_char(&text, &c, &width))
		columns += width;
	return columns;
}

const char *pane_skip(const char *text, int columns)
{
	int width;
	wchar_t c;

	while (columns > 0 && next_char(&text, &c, &width))
		columns -= width;
	return text;
}

/* Fills `cells` with as much of the text as fits into `room` columns. Returns the number of columns
 * used. */
static int fit(const char *text, int room, wchar_t *cells)
{
	int columns = 0, n = 0, width, before_last = 0, n_before_last = 0;
	wchar_t c;

	while (next_char(&text, &c, &width)) {
		if (columns + width > room) {
			/* The ellipsis replaces the last column. */
			if (room > 0) {
				cells[n_before_last] = pane_glyph_of(GLYPH_ELLIPSIS);
				cells[n_before_last + 1] = 0;
				return before_last + 1;
			}
			break;
		}
		if (columns < room) {
			before_last = columns;
			n_before_last = n;
		}
		cells[n++] = c;
		columns += width;
	}
	cells[n] = 0;
	return columns;
}

int pane_put(struct pane p, int y, int x, enum style style, const char *text)
{
	wchar_t cells[2 * COLUMNS_MAX + 1]; /* combining characters need no column */
	char cut[2 * COLUMNS_MAX + 1];
	int room = p.w - x < COLUMNS_MAX ? p.w - x : COLUMNS_MAX;

	if (y < 0 || y >= p.h || x < 0 || room <= 0)
		return x;
	if (strnlen(text, sizeof cut) == sizeof cut) {
		memcpy(cut, text, sizeof cut - 1);
		cut[sizeof cut - 1] = 0;
		text = cut;
	}
	int columns = fit(text, room, cells);
	use(style);
	mvaddwstr(p.y + y, p.x + x, cells);
	return x + columns;
}

int pane_printf(struct pane p, int y, int x, enum style style, const char *fmt, ...)
{
	char text[2 * COLUMNS_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	return pane_put(p, y, x, style, text);
}

int pane_cell(struct pane p, int y, int x, int width, bool right, enum style style,
	      const char *text)
{
	int columns = pane_width(text);
	int lead = right && columns < width ? width - columns : 0;
	struct pane cell = pane_part(p, y, x, 1, width);

	pane_fill(cell, 0, 0, width, style, ' ');
	pane_put(cell, 0, lead, style, text);
	return x + width;
}

int pane_glyph(struct pane p, int y, int x, enum style style, enum glyph glyph)
{
	pane_char(p, y, x, style, pane_glyph_of(glyph));
	return x + 1;
}

void pane_char(struct pane p, int y, int x, enum style style, wchar_t c)
{
	pane_fill(p, y, x, 1, style, c);
}

void pane_fill(struct pane p, int y, int x, int width, enum style style, wchar_t c)
{
	wchar_t cells[COLUMNS_MAX + 1];

	if (x < 0) {
		width += x;
		x = 0;
	}
	if (x + width > p.w)
		width = p.w - x;
	if (y < 0 || y >= p.h || width <= 0)
		return;
	if (width > COLUMNS_MAX)
		width = COLUMNS_MAX;
	wmemset(cells, c, (size_t)width);
	cells[width] = 0;
	use(style);
	mvaddwstr(p.y + y, p.x + x, cells);
}

void pane_clear(struct pane p)
{
	for (int y = 0; y < p.h; y++)
		pane_fill(p, y, 0, p.w, STYLE_PLAIN, ' ');
}

void pane_paint(struct pane p, int y, int x, int width, enum style style)
{
	unsigned attributes;
	short pair;

	if (x + width > p.w)
		width = p.w - x;
	if (y < 0 || y >= p.h || x < 0 || width <= 0)
		return;
	style_look(style, &attributes, &pair);
	mvchgat(p.y + y, p.x + x, width, attributes, pair, NULL);
}

struct pane pane_box(struct pane p, const char *title)
{
	pane_clear(p);
	pane_fill(p, 0, 0, p.w, STYLE_FRAME, pane_glyph_of(GLYPH_ACROSS));
	pane_fill(p, p.h - 1, 0, p.w, STYLE_FRAME, pane_glyph_of(GLYPH_ACROSS));
	for (int y = 1; y < p.h - 1; y++) {
		pane_glyph(p, y, 0, STYLE_FRAME, GLYPH_ALONG);
		pane_glyph(p, y, p.w - 1, STYLE_FRAME, GLYPH_ALONG);
	}
	pane_glyph(p, 0, 0, STYLE_FRAME, GLYPH_CORNER_TL);
	pane_glyph(p, 0, p.w - 1, STYLE_FRAME, GLYPH_CORNER_TR);
	pane_glyph(p, p.h - 1, 0, STYLE_FRAME, GLYPH_CORNER_BL);
	pane_glyph(p, p.h - 1, p.w - 1, STYLE_FRAME, GLYPH_CORNER_BR);
	if (title[0])
		pane_printf(pane_part(p, 0, 2, 1, p.w - 4), 0, 0, STYLE_STRONG, " %s ", title);
	return pane_part(p, 1, 2, p.h - 2, p.w - 4);
}
