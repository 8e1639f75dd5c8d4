/* The commands that can be typed at the prompt: those of the shell, followed by those that only the
 * console has: view, theme, jobs, quit. */
#ifndef DROVER_CONSOLE_WATCH_UI_OWN_COMMAND_H
#define DROVER_CONSOLE_WATCH_UI_OWN_COMMAND_H

#include "console/cli/command.h"
#include "console/watch/ui/typed.h"
#include "console/watch/ui/ui.h"

/* All of them; ends with NULL. */
const struct command *const *own_command_all(void);
/* Splits the line into words. NULL: there is no such command, or a quote is not closed. */
const struct command *own_command_of(const char *line, struct typed_line *ret_typed);
/* Returns false if it is a command of the shell. */
bool own_command_run(struct ui *ui, const struct command *c, const struct typed_line *t);

#endif
