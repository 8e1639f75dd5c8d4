/* Prints --help from the table of commands. */
#ifndef DROVER_CONSOLE_CLI_HELP_H
#define DROVER_CONSOLE_CLI_HELP_H

#include "console/cli/command.h"

/* Prints help. The synopsis is like "drover start [-n] [--yes] NODE...". */
void help_overview(FILE *f);
void help_command(FILE *f, const struct command *c);
void help_synopsis(FILE *f, const struct command *c);
/* Returns the command whose name is closest to a misspelt one; NULL: none is close. */
const char *command_nearest(const char *name);

#endif
