/* Styles describe the meaning of what is drawn. Views name a style, and the theme defines its
 * colours and attributes.
 *
 * The themes are dark, light, contrast and mono. The first three have colours for terminals with
 * 256 and with 8 of them. No information depends on colour alone, so mono is complete.
 *
 * Threads: that of curses, the console's only one.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_DRAWING_STYLE_H
#define DROVER_CONSOLE_WATCH_UI_DRAWING_STYLE_H

#include <stdint.h>

#define STYLE_NODES 6 /* colours that distinguish nodes */
#define STYLE_TERMS 6 /* colours that distinguish terms */
#define STYLE_HEATS 8 /* from cold to hot */

enum style {
	STYLE_PLAIN,
	STYLE_DIM,
	STYLE_STRONG,
	STYLE_GOOD,
	STYLE_WARN,
	STYLE_BAD,
	STYLE_LEADER,
	STYLE_HEAD,	/* column headings */
	STYLE_BAR,	/* the top line */
	STYLE_BAR_GOOD, /* the cluster's health in the top line */
	STYLE_BAR_WARN,
	STYLE_BAR_BAD,
	STYLE_TAB,	/* the open view's tab */
	STYLE_KEY,	/* a key's name in the hint bar */
	STYLE_HINT,	/* what the key does */
	STYLE_CURSOR,	/* the row at the cursor */
	STYLE_SELECTED, /* rows that are selected */
	STYLE_FOUND,	/* matches of a search */
	STYLE_FRAME,	/* borders and axes */
	STYLE_NODE,
	STYLE_TERM = STYLE_NODE + STYLE_NODES,
	STYLE_HEAT = STYLE_TERM + STYLE_TERMS,
	STYLES = STYLE_HEAT + STYLE_HEATS
};

/* A node has the same colour everywhere. */
enum style style_of_node(uint32_t id);
enum style style_of_term(uint64_t term);
/* 0 is cold; 1 and above are hot. */
enum style style_of_heat(double heat);

/* "dark", "light", "contrast", "mono"; separated by '|' in style_themes. */
extern const char style_themes[];
/* Call it after curses has been started. Returns false if there is no such theme. If the terminal
 * has no colours, or with NO_COLOR, every theme is mono. */
bool style_use(const char *theme);
const char *style_theme(void);
/* Whether there are no colours, so that signs must replace them. */
bool style_is_mono(void);

/* For pane.c: the attributes and colours for curses. */
void style_look(enum style style, unsigned *ret_attributes, short *ret_pair);

#endif
