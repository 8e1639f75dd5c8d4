/* The partition editor, which opens over the views. The user assigns nodes to sides by keys or
 * clicks, and sees the effect on the quorum before anything is cut. At first the selected nodes are
 * on a side of their own. */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_PARTITION_EDITOR_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_PARTITION_EDITOR_H

#include "console/watch/ui/view.h"

extern const struct view view_partition;

#endif
