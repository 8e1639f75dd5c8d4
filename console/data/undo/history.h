/* What schema changes have done to a namespace's tables, from the transaction that is to be undone
 * onwards (common/proto/table_event.h).
 *
 * The log names a table as it was called at the time. The events after a change lead to the table
 * that has its row now. That needs every entry, in order.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_UNDO_HISTORY_H
#define DROVER_CONSOLE_DATA_UNDO_HISTORY_H

#include "common/proto/change.h"
#include "common/proto/table_event.h"
#include "common/proto/tx_position.h"

struct undo_event {
	struct tx_position position; /* of its transaction */
	struct table_event event;
	struct blob *memory;
};

/* Zeroed at first. */
struct undo_history {
	struct undo_event *events;
	size_t n;
	/* Private: the transaction that is being read, which may have several entries. */
	struct table_events_maker maker;
	struct buf made;
};

void undo_history_done(struct undo_history *h);
/* Adds the events of the next entry, if it belongs to the namespace. */
int undo_history_add(struct undo_history *h, uint64_t namespace, const struct log_entry *entry,
		     struct err *e);

/* A cursor that follows one table through the events, including its renames. */
struct undo_walk {
	const struct undo_history *history;
	size_t next;
	struct slice table; /* its name so far */
	/* The first event after which its earlier rows are gone or unknown; or NULL. The walk goes
	 * on with the table that has the name afterwards. */
	const struct undo_event *loss;
};

/* Starts a walk after the first `statements` statements of the transaction at `position`. */
struct undo_walk undo_walk_from(const struct undo_history *h, struct tx_position position,
				uint32_t statements, struct slice table);
/* Returns the next change to the table's columns. NULL: no more; w->table is its current name. */
const struct table_change *undo_walk_next(struct undo_walk *w);
struct undo_walk undo_walk_end(struct undo_walk w);

#endif
