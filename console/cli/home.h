/* Finds the user's own files: settings are in $XDG_CONFIG_HOME/drover or ~/.config/drover, and
 * what the console remembers is in $XDG_STATE_HOME/drover or ~/.local/state/drover. */
#ifndef DROVER_CONSOLE_CLI_HOME_H
#define DROVER_CONSOLE_CLI_HOME_H

#include <stddef.h>

/* Returns the path of drover.ini; false: the user has no home directory. */
bool home_settings(char *ret_path, size_t size);
/* Returns the path of a state file such as "history"; false: the user has no home directory. */
bool home_state(const char *name, char *ret_path, size_t size);
/* Makes the parent directories of the file, accessible only by their owner. */
bool home_make_dir(const char *path);

#endif
