/* The console without its input, feeds and clock: the views, the views over them, and their shared
 * state. Tests press keys here and check what is drawn.
 *
 * Everything is redrawn each time; curses finds out what has changed.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_UI_H
#define DROVER_CONSOLE_WATCH_UI_UI_H

#include "console/watch/model/model.h"
#include "console/watch/ui/edit.h"
#include "console/watch/ui/scrub.h"
#include "console/watch/ui/view.h"

struct jobs;

#define UI_FILTER_MAX 256
#define UI_OVER_MAX 4	  /* views on top of one another */
#define UI_REGIONS_MAX 64 /* clickable areas outside the views' own */
#define UI_NEWS_MAX 64	  /* operator's commands since the last ui_next_news */

struct ui_options {
	struct model *model;
	struct jobs *jobs; /* runs commands; NULL: none can be run */
	bool read_only;
	bool replay;	  /* the model is a recording, so commands are impossible */
	const char *view; /* the first view; NULL: nodes */
	/* Lends the terminal to a program that needs it, and takes it back; NULL: there is no
	 * terminal. */
	void (*lend)(bool lent);
	int (*copy)(struct slice text, struct err *e); /* to the clipboard; NULL: there is none */
	bool vi_keys;
};

struct ui {
	struct model *model;
	struct jobs *jobs;
	struct scrub_bar scrub;
	uint64_t at_us; /* the shown moment; views ask the model for it */
	bool read_only; /* also true for a replay */
	bool replay;
	bool quit;
	/* Shared by the views: */
	size_t node;		      /* the index at the cursor */
	uint64_t selected;	      /* bit i: node i is selected */
	unsigned group;		      /* for the log, terms and links */
	uint64_t span_us;	      /* duration that graphs show */
	char sort[CONF_LIST_MAX];     /* order of the nodes, saved in drover.ini: "lag, falling" */
	struct edit_history commands; /* lines typed at the prompt */
	/* Private: */
	uint32_t ids[CONF_NODES_MAX]; /* ids of the nodes that `node` and `selected` refer to */
	size_t ids_n;
	void (*lend)(bool lent);
	int (*copy)(struct slice text, struct err *e);
	bool vi_keys;
	char filters[UI_VIEWS + UI_OVER_MAX][UI_FILTER_MAX];
	uint32_t awaited; /* job started by the last key: its output may open by itself */
	struct news news[UI_NEWS_MAX];
	size_t news_n;
	size_t view;
	void *states[UI_VIEWS];
	struct {
		const struct view *view;
		void *state;
		struct pane pane;
	} over[UI_OVER_MAX];
	size_t over_n;
	struct pane body;
	struct {
		struct pane pane;
		unsigned key;
	} regions[UI_REGIONS_MAX];
	size_t regions_n;
	struct {
		int y, x;
		uint64_t at_us;
	} clicked;
	char said[400];
	enum style said_style;
	uint64_t said_until_us;
	uint64_t now_us; /* wall clock at the last ui_tick */
};

/* ERR_NOMEM; ERR_INVALID: no such view. */
int ui_new(struct ui **ret_ui, const struct ui_options *o, struct err *e);
void ui_free(struct ui *ui);

/* Sets the console's wall clock. */
void ui_tick(struct ui *ui, uint64_t now_us);
void ui_press(struct ui *ui, unsigned key);
void ui_click(struct ui *ui, int y, int x);
/* Draws on the screen of curses; the caller refreshes it. */
void ui_draw(struct ui *ui);

/* Returns the next command of the operator, for the model and the recording. The caller frees it.
 * false: there are no more. */
bool ui_next_news(struct ui *ui, struct news *ret_news);

/* For views. */
bool ui_show(struct ui *ui, const char *name); /* false: no such view */
bool ui_shows(const struct ui *ui, const struct view *view);
/* Returns false if too many views are open already, or there is no memory. */
bool ui_open(struct ui *ui, const struct view *view, const void *about);
void ui_close(struct ui *ui); /* closes the topmost view */
const struct view *ui_topmost(const struct ui *ui, void **ret_state);
/* The words that the rows of the view with this state must contain; "": any. */
char *ui_filter(const struct ui *ui, const void *state);
/* Whether no view lies over the others and no text is being typed, so that a page may open that the
 * user did not just ask for. */
bool ui_is_free(const struct ui *ui);
/* Shows a one-line message for a few seconds. */
void ui_say(struct ui *ui, enum style style, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* Records a command of the operator; `of` is as in news.h. If nobody fetches them, the newest are
 * dropped. A replay records nothing. */
void ui_did(struct ui *ui, json_t *take_of);
/* For views of nodes: if no nodes are known yet, says so in p and returns true. */
bool ui_knows_nobody(const struct ui *ui, struct pane p);
/* Returns true, with a message, if changes are forbidden: in a replay or with --read-only. */
bool ui_refuses(struct ui *ui);
/* The view that a key opens; UI_VIEWS: it is no such key. */
size_t ui_view_of_key(unsigned key);
/* Returns the names of the selected nodes, or of the one at the cursor: "n1 n3"; false: there is
 * none. */
bool ui_chosen(const struct ui *ui, char *ret_names, size_t size);
/* Until the next drawing, a click in the pane acts as this key. */
void ui_region(struct ui *ui, struct pane pane, unsigned key);

/* For the hint bar and the help: returns the key tables that work now, the topmost first, and the
 * state for their functions. Needs room for 2. */
size_t ui_tables(const struct ui *ui, const struct key **ret_tables, const void **ret_state);
bool ui_key_works(const struct ui *ui, const struct key *k, const void *state);

/* Like key_label, but names the key that the user must press: with vi keys, h and others move the
 * cursor, so their usual functions are on other keys. */
const char *ui_key_label(const struct ui *ui, const struct key *k, char *ret_name, unsigned size);

#endif
