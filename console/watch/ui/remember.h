/* Saves the console's state between sessions: its settings in the user's drover.ini, and the lines
 * typed at its prompt in $XDG_STATE_HOME/drover/console_history (console/cli/home.h). */
#ifndef DROVER_CONSOLE_WATCH_UI_REMEMBER_H
#define DROVER_CONSOLE_WATCH_UI_REMEMBER_H

#include "common/config/conf.h"
#include "console/watch/ui/edit.h"

struct remember {
	const char *theme, *view, *sort;
};

/* Writes only the settings that have changed. ERR_CONFIG: the file cannot be parsed, and is left
 * alone. */
int remember_settings(const struct remember *before, const struct remember *now, struct err *e);

/* Without a home directory or a file the history is empty; that is no error. */
void remember_load_commands(struct edit_history *h);
void remember_save_commands(const struct edit_history *h);

#endif
