/* Runs the console: one loop over the terminal, the cluster's feeds, running commands and timers.
 *
 * New data redraws the screen at most ten times a second; a key is handled at once.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_APP_H
#define DROVER_CONSOLE_WATCH_UI_APP_H

#include "console/cli/command.h"

struct app_options {
	const char *view;   /* NULL: the one of the last session */
	const char *theme;  /* NULL: the one of the last session */
	const char *record; /* file to record the session in; NULL: none */
	const char *replay; /* a recording to show instead of the cluster; NULL: none */
	const char *intro;  /* a message to begin with; NULL: none */
	bool read_only;
	bool ascii;
};

/* Runs until the user leaves, and returns the exit code. cli must have its cluster loaded, except
 * for a replay. */
int app_run(struct cli *cli, const struct app_options *o);

#endif
