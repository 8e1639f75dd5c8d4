/* Shows everything that is known about one node at the shown moment: graphs, groups, links,
 * replication.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_NODE_DETAILS_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_NODE_DETAILS_H

#include "console/watch/ui/views/spark.h"
#include "console/watch/ui/ui.h"

#define NODE_GRAPHS 8

/* Draws the most important lines first; lines before `top` are scrolled out. `graphs`: NODE_GRAPHS
 * of them, kept between drawings. Returns the number of lines. */
int node_details_draw(const struct ui *ui, struct pane p, size_t node, int top,
		      struct series *graphs);

#endif
