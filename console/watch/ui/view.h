/* The interface of all views. A view draws a part of the model and has its own keys. It knows only
 * its pane, not the size of the terminal, does not use the network, and stores nothing that it
 * could ask the model for.
 *
 * Views that lie over others (help, questions, the prompt) have the same interface and are opened
 * with ui_open(). The topmost view gets all keys.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEW_H
#define DROVER_CONSOLE_WATCH_UI_VIEW_H

#include "console/watch/ui/drawing/pane.h"
#include "console/watch/ui/drawing/key.h"

#include <jansson.h>

struct view {
	const char *name;	 /* for `--view` and drover.ini: "nodes" */
	const char *title;	 /* for people: "Nodes" */
	const char *short_title; /* for a narrow tab bar; may be NULL */
	size_t state_bytes;	 /* zeroed when the view is created */
	/* All functions except draw may be NULL. `about` is the argument of ui_open. */
	void (*begin)(struct ui *ui, void *state, const void *about);
	void (*end)(struct ui *ui, void *state);
	void (*draw)(struct ui *ui, void *state, struct pane p);
	/* For views over others: their place on this screen. NULL: the whole screen. */
	struct pane (*place)(const struct ui *ui, const void *state, struct pane screen);
	/* Called before any key table, for lists and for views with text input. Returns false if
	 * the key is not handled. */
	bool (*press)(struct ui *ui, void *state, unsigned key);
	/* Whether text is being typed: the hint bar and the help then leave out the keys that work
	 * in all views. */
	bool (*types)(const struct ui *ui, const void *state);
	/* On Esc: closes whatever is open inside the view; false: nothing is. */
	bool (*back)(struct ui *ui, void *state);
	/* On a click inside its pane. `twice`: it is the second click at the same place. */
	void (*click)(struct ui *ui, void *state, int y, int x, bool twice);
	/* For lists (list_keys.h): returns the rows that pass the filter, as objects or lines of
	 * text, and the row at the cursor if there is one. */
	json_t *(*rows)(struct ui *ui, void *state, size_t *ret_cursor);
	/* Called on Enter in the filter's input: searches the cluster for these terms, beyond the
	 * rows that the list has. */
	void (*search)(struct ui *ui, const char *terms);
	const char *search_help;
	/* For read-only views over others: a key that works in all views closes this view and then
	 * has its usual effect. */
	bool gives_way;
	/* Whether it has anything to show; if not, it has no tab. NULL: always. */
	bool (*there)(const struct ui *ui);
	const struct key *keys; /* ends with code 0 */
};

/* The views that have tabs (views/views.c), and the key of each. */
#define UI_VIEWS 13
#define UI_VIEW_KEYS "1234567890cod"
extern const struct view *const ui_views[UI_VIEWS];
extern const struct view view_nodes, view_dashboard, view_raft, view_latency, view_logs, view_wal,
	view_events, view_sql, view_load, view_files, view_sessions, view_statements, view_data;

#endif
