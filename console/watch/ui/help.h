/* Lists every key that works now, generated from the key tables. */
#ifndef DROVER_CONSOLE_WATCH_UI_HELP_H
#define DROVER_CONSOLE_WATCH_UI_HELP_H

#include "console/watch/ui/view.h"

extern const struct view view_help;

#endif
