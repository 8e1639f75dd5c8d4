/* Shows which node led a group at what time and in which term: one bar for the group, and the role
 * of each node below it.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_TERMS_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_TERMS_H

#include "console/watch/model/model.h"
#include "console/watch/ui/views/timeline.h"

struct term_piece {
	uint64_t term;
	uint32_t leader; /* 0: none */
	uint8_t looks[CONF_NODES_MAX];
};

/* Kept between drawings, because asking the model for everything again would take long. Zeroed:
 * empty. */
struct terms {
	struct timeline line;
	unsigned group;
	size_t nodes;
	uint64_t past_version;
	struct term_piece pieces[TIMELINE_PIECES_MAX];
};

/* Number of rows; `roles`: with one row for each node. */
int terms_height(size_t nodes, bool roles);
void terms_draw(struct terms *terms, const struct model *m, unsigned group, uint64_t at_us,
		uint64_t span_us, bool roles, struct pane p);

#endif
