/* Runs commands on the cluster. A command is a line as it would be typed in the shell after
 * "drover".
 *
 * The command's description (command.h) determines what happens first: a destructive command shows
 * what it would do (its own --dry-run) and asks; if it takes away the quorum, the user must type a
 * word to confirm. Then the command runs as a job (job.h) and is recorded in the model as the
 * operator's command. A result of one line appears below the view, a longer one on its own page. A
 * command that runs for long and prints something gets its page while it runs.
 *
 * The console also has a few commands of its own, such as `jobs` and `view`.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_ACTION_H
#define DROVER_CONSOLE_WATCH_UI_ACTION_H

#include "console/watch/ui/ui.h"

/* Runs the line, or says why it cannot. Never blocks, except for a shell, which gets the
 * terminal. */
void action_run(struct ui *ui, const char *line);
__attribute__((format(printf, 2, 3))) void action_printf(struct ui *ui, const char *fmt, ...);
/* The same for the selected nodes, or else the one at the cursor: action_on_chosen(ui, "kill"). */
void action_on_chosen(struct ui *ui, const char *command);
/* Leaves the console. If that would interrupt running commands, it asks first. */
void action_quit(struct ui *ui);

/* Updates the running commands; use it instead of jobs_step. Returns true if something has
 * changed. */
bool action_step(struct ui *ui);

#endif
