/* Draws into panes. A pane is a rectangle of the screen, and drawing never leaves it.
 *
 * Positions are relative to the pane, from 0. Texts are UTF-8 and measured in columns. Control
 * characters and invalid bytes are shown as '?', so that data cannot affect the terminal. On a
 * terminal without UTF-8, glyphs are replaced by ASCII characters, and other characters by '?'.
 *
 * Threads: that of curses, the console's only one.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_DRAWING_PANE_H
#define DROVER_CONSOLE_WATCH_UI_DRAWING_PANE_H

#include "console/watch/ui/drawing/style.h"

#include <stddef.h>
#include <wchar.h>

struct pane {
	int y, x; /* on the screen */
	int h, w; /* if 0 or less, nothing is drawn */
};

enum glyph {
	GLYPH_UP,     /* ● a node that is up, and similar */
	GLYPH_DOWN,   /* ○ */
	GLYPH_HALF,   /* ◐ paused, unreachable */
	GLYPH_MARK,   /* ✓ */
	GLYPH_CROSS,  /* ✗ */
	GLYPH_LEADER, /* ★ */
	GLYPH_ARROW,  /* → */
	GLYPH_RISING, /* ▲ sorted */
	GLYPH_FALLING,
	GLYPH_ELLIPSIS, /* … */
	GLYPH_DOT,	/* · */
	GLYPH_ACROSS,	/* ─ */
	GLYPH_ALONG,	/* │ */
	GLYPH_CORNER_TL,
	GLYPH_CORNER_TR,
	GLYPH_CORNER_BL,
	GLYPH_CORNER_BR,
	GLYPH_FULL, /* █ */
	GLYPHS
};

/* Whether the terminal shows UTF-8; pane_set_utf8(false) makes all glyphs ASCII. */
void pane_set_utf8(bool utf8);
bool pane_utf8(void);
wchar_t pane_glyph_of(enum glyph glyph);

struct pane pane_screen(void);
/* Returns a part of the pane, cut to its size. */
struct pane pane_part(struct pane p, int y, int x, int h, int w);
/* Draws a frame with a title, clears the inside and returns it. */
struct pane pane_box(struct pane p, const char *title);

/* Writes a text, which ends with an ellipsis if it does not fit. Returns the column after it. */
int pane_put(struct pane p, int y, int x, enum style style, const char *text);
int pane_printf(struct pane p, int y, int x, enum style style, const char *fmt, ...)
	__attribute__((format(printf, 5, 6)));
/* Writes exactly `width` columns, padded with blanks; `right`: aligned right. */
int pane_cell(struct pane p, int y, int x, int width, bool right, enum style style,
	      const char *text);
int pane_glyph(struct pane p, int y, int x, enum style style, enum glyph glyph);
/* Writes any single character, for graphs. */
void pane_char(struct pane p, int y, int x, enum style style, wchar_t c);
void pane_fill(struct pane p, int y, int x, int width, enum style style, wchar_t c);
void pane_clear(struct pane p);
/* Changes the style of `width` columns that have been drawn, for the cursor's row. */
void pane_paint(struct pane p, int y, int x, int width, enum style style);

/* Returns the width of a text in columns. */
int pane_width(const char *text);
/* Returns the rest of a text after this number of columns. */
const char *pane_skip(const char *text, int columns);

#endif
