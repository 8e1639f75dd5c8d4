/* Keys that work in every view. */
#ifndef DROVER_CONSOLE_WATCH_UI_KEYMAP_H
#define DROVER_CONSOLE_WATCH_UI_KEYMAP_H

#include "console/watch/ui/drawing/key.h"

extern const struct key keymap[]; /* ends with code 0 */

#endif
