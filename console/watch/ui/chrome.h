/* Draws everything around the views: the tabs, messages below the view, the bar of a replay, the
 * hints. */
#ifndef DROVER_CONSOLE_WATCH_UI_CHROME_H
#define DROVER_CONSOLE_WATCH_UI_CHROME_H

#include "console/watch/ui/frame.h"
#include "console/watch/ui/ui.h"

/* Number of lines that the messages need. */
int chrome_message_h(const struct ui *ui, struct pane screen);
void chrome_draw(struct ui *ui, const struct frame *f);
void chrome_too_small(struct pane screen);

#endif
