/* Shows the progress of each node's log. An entry is first appended, then synced, committed and
 * applied. One scale for all nodes makes these steps visible.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_LOG_PROGRESS_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_LOG_PROGRESS_H

#include "console/watch/model/model.h"
#include "console/watch/ui/drawing/pane.h"

enum log_progress_stage {
	LOG_PROGRESS_APPENDED,
	LOG_PROGRESS_SYNCED,
	LOG_PROGRESS_COMMITTED,
	LOG_PROGRESS_APPLIED,
	LOG_PROGRESS_STAGES
};

struct log_progress_row {
	bool known;
	uint64_t reached[LOG_PROGRESS_STAGES]; /* indexes */
};

/* Nodes report at different times, and a busy log grows by hundreds of entries between two reports,
 * so followers could seem to be ahead of their leader. All nodes are therefore shown as they were
 * this long before at_us, interpolated between the reports before and after that time. */
#define LOG_PROGRESS_BEFORE_US 150000u
struct log_progress_row log_progress_row_of(const struct model *m, size_t node, unsigned group,
					    uint64_t at_us);

/* The part of the log that is shown: from the slowest node's applied entry to the newest one. Nodes
 * that are too far behind are described in words, because a scale that included them would hide the
 * progress of the others. */
struct log_progress_scale {
	uint64_t from, to; /* entries from+1 to `to` */
};
struct log_progress_scale log_progress_scale_of(const struct log_progress_row *rows, size_t n);
bool log_progress_is_behind(const struct log_progress_scale *s, uint64_t index);
/* Returns how many of w columns an index fills. Only an index at or after the end of the scale
 * fills all of them. */
int log_progress_columns(const struct log_progress_scale *s, uint64_t index, int w);

/* Number of rows: one for each node, or with `tall` one for each stage; and two around them. */
int log_progress_height(size_t nodes, bool tall);
void log_progress_draw(const struct model *m, unsigned group, uint64_t at_us, bool tall,
		       struct pane p);

#endif
