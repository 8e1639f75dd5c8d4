#include "console/watch/ui/drawing/style.h"

#include <curses.h>
#include <stdlib.h>
#include <string.h>

const char style_themes[] = "dark|light|contrast|mono";

#define NONE (-1) /* the terminal's own colour */

struct look {
	short fg256, bg256; /* for 256 colours */
	short fg8, bg8;	    /* for 8 colours */
	unsigned attributes;
};

/* For all terminals without colours: attributes replace them. */
static const unsigned mono[STYLES] = {
	[STYLE_DIM] = A_DIM,	      [STYLE_STRONG] = A_BOLD,	    [STYLE_GOOD] = A_NORMAL,
	[STYLE_WARN] = A_BOLD,	      [STYLE_BAD] = A_REVERSE,	    [STYLE_LEADER] = A_BOLD,
	[STYLE_HEAD] = A_UNDERLINE,   [STYLE_BAR] = A_REVERSE,	    [STYLE_TAB] = A_BOLD,
	[STYLE_BAR_GOOD] = A_REVERSE, [STYLE_BAR_WARN] = A_REVERSE, [STYLE_BAR_BAD] = A_BOLD,
	[STYLE_KEY] = A_REVERSE,      [STYLE_CURSOR] = A_REVERSE,   [STYLE_SELECTED] = A_BOLD,
	[STYLE_FOUND] = A_REVERSE,    [STYLE_FRAME] = A_DIM,	    [STYLE_HEAT + 5] = A_BOLD,
	[STYLE_HEAT + 6] = A_BOLD,    [STYLE_HEAT + 7] = A_REVERSE,
};

static const struct look dark[STYLES] = {
	[STYLE_PLAIN] = {NONE, NONE, NONE, NONE, 0},
	[STYLE_DIM] = {244, NONE, NONE, NONE, 0},
	[STYLE_STRONG] = {NONE, NONE, NONE, NONE, A_BOLD},
	[STYLE_GOOD] = {114, NONE, COLOR_GREEN, NONE, 0},
	[STYLE_WARN] = {221, NONE, COLOR_YELLOW, NONE, 0},
	[STYLE_BAD] = {203, NONE, COLOR_RED, NONE, A_BOLD},
	[STYLE_LEADER] = {117, NONE, COLOR_CYAN, NONE, A_BOLD},
	[STYLE_HEAD] = {109, NONE, COLOR_CYAN, NONE, 0},
	[STYLE_BAR] = {252, 236, COLOR_WHITE, COLOR_BLUE, 0},
	[STYLE_BAR_GOOD] = {114, 236, COLOR_GREEN, COLOR_BLUE, 0},
	[STYLE_BAR_WARN] = {221, 236, COLOR_YELLOW, COLOR_BLUE, 0},
	[STYLE_BAR_BAD] = {203, 236, COLOR_RED, COLOR_BLUE, A_BOLD},
	[STYLE_TAB] = {231, 31, COLOR_BLACK, COLOR_CYAN, A_BOLD},
	[STYLE_KEY] = {231, 238, COLOR_BLACK, COLOR_WHITE, 0},
	[STYLE_HINT] = {250, NONE, NONE, NONE, 0},
	[STYLE_CURSOR] = {231, 24, COLOR_WHITE, COLOR_BLUE, 0},
	[STYLE_SELECTED] = {229, NONE, COLOR_YELLOW, NONE, A_BOLD},
	[STYLE_FOUND] = {16, 221, COLOR_BLACK, COLOR_YELLOW, 0},
	[STYLE_FRAME] = {240, NONE, COLOR_BLUE, NONE, 0},
	[STYLE_NODE] = {111, NONE, COLOR_CYAN, NONE, 0},
	[STYLE_NODE + 1] = {215, NONE, COLOR_YELLOW, NONE, 0},
	[STYLE_NODE + 2] = {150, NONE, COLOR_GREEN, NONE, 0},
	[STYLE_NODE + 3] = {177, NONE, COLOR_MAGENTA, NONE, 0},
	[STYLE_NODE + 4] = {210, NONE, COLOR_RED, NONE, 0},
	[STYLE_NODE + 5] = {80, NONE, COLOR_BLUE, NONE, 0},
	[STYLE_TERM] = {68, NONE, COLOR_BLUE, NONE, 0},
	[STYLE_TERM + 1] = {172, NONE, COLOR_YELLOW, NONE, 0},
	[STYLE_TERM + 2] = {71, NONE, COLOR_GREEN, NONE, 0},
	[STYLE_TERM + 3] = {133, NONE, COLOR_MAGENTA, NONE, 0},
	[STYLE_TERM + 4] = {73, NONE, COLOR_CYAN, NONE, 0},
	[STYLE_TERM + 5] = {167, NONE, COLOR_RED, NONE, 0},
	[STYLE_HEAT] = {24, NONE, COLOR_BLUE, NONE, 0},
	[STYLE_HEAT + 1] = {31, NONE, COLOR_BLUE, NONE, 0},
	[STYLE_HEAT + 2] = {37, NONE, COLOR_CYAN, NONE, 0},
	[STYLE_HEAT + 3] = {71, NONE, COLOR_GREEN, NONE, 0},
	[STYLE_HEAT + 4] = {178, NONE, COLOR_YELLOW, NONE, 0},
	[STYLE_HEAT + 5] = {208, NONE, COLOR_YELLOW, NONE, A_BOLD},
	[STYLE_HEAT + 6] = {202, NONE, COLOR_RED, NONE, 0},
	[STYLE_HEAT + 7] = {196, NONE, COLOR_RED, NONE, A_BOLD},
};

static const struct look light[STYLES] = {
	[STYLE_PLAIN] = {NONE, NONE, NONE, NONE, 0},
	[STYLE_DIM] = {245, NONE, NONE, NONE, 0},
	[STYLE_STRONG] = {NONE, NONE, NONE, NONE, A_BOLD},
	[STYLE_GOOD] = {28, NONE, COLOR_GREEN, NONE, 0},
	[STYLE_WARN] = {130, NONE, COLOR_MAGENTA, NONE, 0},
	[STYLE_BAD] = {160, NONE, COLOR_RED, NONE, A_BOLD},
	[STYLE_LEADER] = {25, NONE, COLOR_BLUE, NONE, A_BOLD},
	[STYLE_HEAD] = {24, NONE, COLOR_BLUE, NONE, 0},
	[STYLE_BAR] = {236, 253, COLOR_BLACK, COLOR_WHITE, 0},
	[STYLE_BAR_GOOD] = {28, 253, COLOR_GREEN, COLOR_WHITE, 0},
	[STYLE_BAR_WARN] = {130, 253, COLOR_MAGENTA, COLOR_WHITE, 0},
	[STYLE_BAR_BAD] = {160, 253, COLOR_RED, COLOR_WHITE, A_BOLD},
	[STYLE_TAB] = {231, 25, COLOR_WHITE, COLOR_BLUE, A_BOLD},
	[STYLE_KEY] = {16, 252, COLOR_WHITE, COLOR_BLACK, 0},
	[STYLE_HINT] = {238, NONE, NONE, NONE, 0},
	[STYLE_CURSOR] = {16, 153, COLOR_BLACK, COLOR_CYAN, 0},
	[STYLE_SELECTED] = {88, NONE, COLOR_RED, NONE, A_BOLD},
	[STYLE_FOUND] = {16, 221, COLOR_BLACK, COLOR_YELLOW, 0},
	[STYLE_FRAME] = {250, NONE, NONE, NONE, 0},
	[STYLE_NODE] = {26, NONE, COLOR_BLUE, NONE, 0},
	[STYLE_NODE + 1] = {130, NONE, COLOR_RED, NONE, 0},
	[STYLE_NODE + 2] = {28, NONE, COLOR_GREEN, NONE, 0},
	[STYLE_NODE + 3] = {91, NONE, COLOR_MAGENTA, NONE, 0},
	[STYLE_NODE + 4] = {124, NONE, COLOR_RED, NONE, A_BOLD},
	[STYLE_NODE + 5] = {30, NONE, COLOR_CYAN, NONE, 0},
	[STYLE_TERM] = {68, NONE, COLOR_BLUE, NONE, 0},
	[STYLE_TERM + 1] = {172, NONE, COLOR_YELLOW, NONE, 0},
	[STYLE_TERM + 2] = {71, NONE, COLOR_GREEN, NONE, 0},
	[STYLE_TERM + 3] = {133, NONE, COLOR_MAGENTA, NONE, 0},
	[STYLE_TERM + 4] = {73, NONE, COLOR_CYAN, NONE, 0},
	[STYLE_TERM + 5] = {167, NONE, COLOR_RED, NONE, 0},
	[STYLE_HEAT] = {153, NONE, COLOR_CYAN, NONE, 0},
	[STYLE_HEAT + 1] = {110, NONE, COLOR_CYAN, NONE, 0},
	[STYLE_HEAT + 2] = {73, NONE, COLOR_BLUE, NONE, 0},
	[STYLE_HEAT + 3] = {71, NONE, COLOR_GREEN, NONE, 0},
	[STYLE_HEAT + 4] = {178, NONE, COLOR_YELLOW, NONE, 0},
	[STYLE_HEAT + 5] = {208, NONE, COLOR_YELLOW, NONE, A_BOLD},
	[STYLE_HEAT + 6] = {202, NONE, COLOR_RED, NONE, 0},
	[STYLE_HEAT + 7] = {160, NONE, COLOR_RED, NONE, A_BOLD},
};

/* Few, strong colours. */
static const struct look contrast[STYLES] = {
	[STYLE_PLAIN] = {231, 16, COLOR_WHITE, COLOR_BLACK, 0},
	[STYLE_DIM] = {231, 16, COLOR_WHITE, COLOR_BLACK, 0},
	[STYLE_STRONG] = {231, 16, COLOR_WHITE, COLOR_BLACK, A_BOLD},
	[STYLE_GOOD] = {46, 16, COLOR_GREEN, COLOR_BLACK, A_BOLD},
	[STYLE_WARN] = {226, 16, COLOR_YELLOW, COLOR_BLACK, A_BOLD},
	[STYLE_BAD] = {231, 160, COLOR_WHITE, COLOR_RED, A_BOLD},
	[STYLE_LEADER] = {51, 16, COLOR_CYAN, COLOR_BLACK, A_BOLD},
	[STYLE_HEAD] = {231, 16, COLOR_WHITE, COLOR_BLACK, A_BOLD | A_UNDERLINE},
	[STYLE_BAR] = {16, 231, COLOR_BLACK, COLOR_WHITE, 0},
	[STYLE_BAR_GOOD] = {22, 231, COLOR_GREEN, COLOR_WHITE, A_BOLD},
	[STYLE_BAR_WARN] = {94, 231, COLOR_MAGENTA, COLOR_WHITE, A_BOLD},
	[STYLE_BAR_BAD] = {231, 160, COLOR_WHITE, COLOR_RED, A_BOLD},
	[STYLE_TAB] = {226, 16, COLOR_YELLOW, COLOR_BLACK, A_BOLD},
	[STYLE_KEY] = {16, 226, COLOR_BLACK, COLOR_YELLOW, A_BOLD},
	[STYLE_HINT] = {231, 16, COLOR_WHITE, COLOR_BLACK, 0},
	[STYLE_CURSOR] = {16, 226, COLOR_BLACK, COLOR_YELLOW, A_BOLD},
	[STYLE_SELECTED] = {226, 16, COLOR_YELLOW, COLOR_BLACK, A_BOLD | A_UNDERLINE},
	[STYLE_FOUND] = {16, 51, COLOR_BLACK, COLOR_CYAN, A_BOLD},
	[STYLE_FRAME] = {231, 16, COLOR_WHITE, COLOR_BLACK, 0},
	[STYLE_NODE] = {51, 16, COLOR_CYAN, COLOR_BLACK, 0},
	[STYLE_NODE + 1] = {226, 16, COLOR_YELLOW, COLOR_BLACK, 0},
	[STYLE_NODE + 2] = {46, 16, COLOR_GREEN, COLOR_BLACK, 0},
	[STYLE_NODE + 3] = {213, 16, COLOR_MAGENTA, COLOR_BLACK, 0},
	[STYLE_NODE + 4] = {231, 16, COLOR_WHITE, COLOR_BLACK, 0},
	[STYLE_NODE + 5] = {208, 16, COLOR_RED, COLOR_BLACK, 0},
	[STYLE_TERM] = {51, 16, COLOR_CYAN, COLOR_BLACK, 0},
	[STYLE_TERM + 1] = {226, 16, COLOR_YELLOW, COLOR_BLACK, 0},
	[STYLE_TERM + 2] = {46, 16, COLOR_GREEN, COLOR_BLACK, 0},
	[STYLE_TERM + 3] = {213, 16, COLOR_MAGENTA, COLOR_BLACK, 0},
	[STYLE_TERM + 4] = {231, 16, COLOR_WHITE, COLOR_BLACK, 0},
	[STYLE_TERM + 5] = {208, 16, COLOR_RED, COLOR_BLACK, 0},
	[STYLE_HEAT] = {51, 16, COLOR_CYAN, COLOR_BLACK, 0},
	[STYLE_HEAT + 1] = {51, 16, COLOR_CYAN, COLOR_BLACK, 0},
	[STYLE_HEAT + 2] = {46, 16, COLOR_GREEN, COLOR_BLACK, 0},
	[STYLE_HEAT + 3] = {46, 16, COLOR_GREEN, COLOR_BLACK, 0},
	[STYLE_HEAT + 4] = {226, 16, COLOR_YELLOW, COLOR_BLACK, 0},
	[STYLE_HEAT + 5] = {226, 16, COLOR_YELLOW, COLOR_BLACK, A_BOLD},
	[STYLE_HEAT + 6] = {231, 160, COLOR_WHITE, COLOR_RED, 0},
	[STYLE_HEAT + 7] = {231, 160, COLOR_WHITE, COLOR_RED, A_BOLD},
};

static const struct {
	const char *name;
	const struct look *looks; /* NULL: mono */
} themes[] = {{"dark", dark}, {"light", light}, {"contrast", contrast}, {"mono", NULL}};

static size_t used = 3;

enum style style_of_node(uint32_t id)
{
	return STYLE_NODE + (id + STYLE_NODES - 1) % STYLE_NODES;
}

enum style style_of_term(uint64_t term)
{
	return STYLE_TERM + term % STYLE_TERMS;
}

enum style style_of_heat(double heat)
{
	int step = heat <= 0 ? 0 : heat >= 1 ? STYLE_HEATS - 1 : (int)(heat * STYLE_HEATS);

	return STYLE_HEAT + (unsigned)step;
}

static bool is_colourful(void)
{
	const char *no = getenv("NO_COLOR");

	return has_colors() && !(no && no[0]);
}

bool style_use(const char *theme)
{
	size_t at = 0;

	while (strcmp(themes[at].name, theme) != 0) {
		if (++at == sizeof themes / sizeof themes[0])
			return false;
	}
	if (!themes[at].looks || !is_colourful()) {
		used = 3;
		bkgdset(' ');
		return true;
	}
	used = at;
	start_color();
	use_default_colors();
	for (short i = 1; i <= STYLES; i++) {
		const struct look *l = &themes[at].looks[i - 1];
		bool many = COLORS >= 256;
		init_pair(i, many ? l->fg256 : l->fg8, many ? l->bg256 : l->bg8);
	}
	bkgdset((chtype)(' ' | COLOR_PAIR(1 + STYLE_PLAIN)));
	return true;
}

const char *style_theme(void)
{
	return themes[used].name;
}

bool style_is_mono(void)
{
	return !themes[used].looks;
}

void style_look(enum style style, unsigned *ret_attributes, short *ret_pair)
{
	const struct look *looks = themes[used].looks;

	*ret_attributes = looks ? looks[style].attributes : mono[style];
	*ret_pair = looks ? (short)(style + 1) : 0;
}
