/* The `:` prompt: the shell's commands, with completion (Tab) and history. */
#ifndef DROVER_CONSOLE_WATCH_UI_PROMPT_H
#define DROVER_CONSOLE_WATCH_UI_PROMPT_H

#include "console/watch/ui/view.h"

/* `about`: the initial text, or NULL. */
extern const struct view view_prompt;

#endif
