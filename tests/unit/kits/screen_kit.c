#include "tests/unit/kits/screen_kit.h"

#include "common/buf.h"

#include <assert.h>
#include <curses.h>
#include <limits.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOOKS_MAX 52
#define TEXT_BYTES_MAX (4u << 20)

static SCREEN *screen;
static FILE *nowhere;

void screen_kit_open(int h, int w, bool utf8, const char *theme)
{
	char size[16];

	setlocale(LC_ALL, "C.UTF-8");
	unsetenv("NO_COLOR");
	snprintf(size, sizeof size, "%d", h);
	setenv("LINES", size, 1);
	snprintf(size, sizeof size, "%d", w);
	setenv("COLUMNS", size, 1);
	nowhere = fopen("/dev/null", "r+");
	assert(nowhere);
	screen = newterm("xterm-256color", nowhere, nowhere);
	assert(screen);
	pane_set_utf8(utf8);
	bool known = style_use(theme);
	assert(known);
	screen_kit_resize(h, w);
}

void screen_kit_resize(int h, int w)
{
	resizeterm(h, w);
	clear();
}

void screen_kit_close(void)
{
	endwin();
	delscreen(screen);
	fclose(nowhere);
	screen = NULL;
}

struct look {
	attr_t attributes;
	short pair;
};

/* Returns the letter of a style, a new one if the style is new; ' ' for plain text. */
static char letter_of(struct look *looks, size_t *n, attr_t attributes, short pair)
{
	if (attributes == 0 && pair <= 1)
		return ' ';
	for (size_t i = 0; i < *n; i++) {
		if (looks[i].attributes == attributes && looks[i].pair == pair)
			return (char)(i < 26 ? 'a' + i : 'A' + i - 26);
	}
	assert(*n < LOOKS_MAX);
	looks[(*n)++] = (struct look){attributes, pair};
	return letter_of(looks, n, attributes, pair);
}

static void trim(struct buf *b, size_t from)
{
	while (b->len > from && b->data[b->len - 1] == ' ')
		buf_cut(b, b->len - 1);
}

static void add_line(struct buf *b, int y, struct look *looks, size_t *looks_n)
{
	cchar_t cells[1024] = {}; /* a line with wide characters fills fewer than COLS */
	char bytes[CCHARW_MAX * MB_LEN_MAX];
	char letters[1024];
	size_t begin = b->len;

	assert(COLS < 1024);
	mvin_wchnstr(y, 0, cells, COLS);
	for (int x = 0; x < COLS; x++) {
		wchar_t text[CCHARW_MAX + 1] = {0};
		attr_t attributes;
		short pair;
		getcchar(&cells[x], text, &attributes, &pair, NULL);
		size_t n = wcstombs(bytes, text, sizeof bytes);
		assert(n != (size_t)-1);
		buf_append(b, bytes, n);
		if (looks)
			letters[x] = letter_of(looks, looks_n, attributes & ~A_CHARTEXT & ~A_COLOR,
					       pair);
	}
	trim(b, begin);
	buf_append(b, "\n", 1);
	if (!looks)
		return;
	size_t styles = b->len;
	buf_append(b, "\t", 1);
	buf_append(b, letters, (size_t)COLS);
	trim(b, styles);
	if (b->len > styles + 1)
		buf_append(b, "\n", 1);
	else
		buf_cut(b, styles);
}

static char *read_back(bool with_looks)
{
	struct look looks[LOOKS_MAX];
	struct buf b;
	size_t looks_n = 0;

	buf_init(&b, TEXT_BYTES_MAX);
	for (int y = 0; y < LINES; y++)
		add_line(&b, y, with_looks ? looks : NULL, &looks_n);
	for (size_t i = 0; i < looks_n; i++) {
		short fg = -1, bg = -1;
		if (looks[i].pair)
			pair_content(looks[i].pair, &fg, &bg);
		buf_printf(&b, "%c: colour %d on %d%s%s%s%s\n",
			   (char)(i < 26 ? 'a' + i : 'A' + i - 26), fg, bg,
			   looks[i].attributes & A_BOLD ? ", bold" : "",
			   looks[i].attributes & A_DIM ? ", dim" : "",
			   looks[i].attributes & A_REVERSE ? ", reverse" : "",
			   looks[i].attributes & A_UNDERLINE ? ", underlined" : "");
	}
	char *text = strdup(buf_str(&b));
	assert(text && buf_ok(&b));
	buf_done(&b);
	return text;
}

char *screen_kit_text(void)
{
	return read_back(false);
}

char *screen_kit_look(void)
{
	return read_back(true);
}

int screen_kit_differ(const char *wanted, const char *got)
{
	for (int line = 1; *wanted || *got; line++) {
		size_t a = strcspn(wanted, "\n"), b = strcspn(got, "\n");
		if (a != b || memcmp(wanted, got, a) != 0 || wanted[a] != got[b]) {
			fprintf(stderr, "line %d, wanted: %.*s\nline %d, got:    %.*s\n", line,
				(int)a, wanted, line, (int)b, got);
			return line;
		}
		wanted += a + (wanted[a] != 0);
		got += b + (got[b] != 0);
	}
	return 0;
}

char *screen_kit_draw(struct ui *ui)
{
	ui_tick(ui, model_end_us(ui->model));
	ui_draw(ui);
	refresh();
	return screen_kit_text();
}
