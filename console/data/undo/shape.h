/* Brings an old row to its table's current shape, by repeating on it what each schema change since
 * then has done to the stored rows (history.h).
 *
 * The values are in slots: first the old columns, then those that were added. A conversion is a
 * query from the log, which the leader evaluates. Each takes a round trip, unless it has the same
 * input as for the previous row.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_UNDO_SHAPE_H
#define DROVER_CONSOLE_DATA_UNDO_SHAPE_H

#include "common/client.h"
#include "common/proto/undo.h"
#include "console/data/undo/history.h"

/* A change has two rows, whose converted values are valid at the same time. */
enum undo_side { UNDO_BEFORE, UNDO_WRITTEN, UNDO_SIDES };

struct undo_slot {
	struct slice name; /* the current one, or the last if it is gone */
	bool gone;
	bool discarded; /* it is gone, but was generated */
	/* The caller's: */
	struct undo_cell cells[UNDO_SIDES];
	bool skipped; /* it needs no conversion for this row */
	bool unfit;   /* out: its value cannot be converted, and stays as it was */
};

struct undo_shape {
	struct undo_slot *slots;
	uint32_t n;
	bool renumbers; /* rows may have other rowids */
	struct undo_step *steps;
	size_t steps_n;
};

/* Zero the shape, add the old columns, and then follow the table. The names must stay valid. Call
 * undo_shape_done() in any case. */
int undo_shape_add(struct undo_shape *s, struct slice name, struct err *e);
int undo_shape_follow(struct undo_shape *s, struct undo_walk walk, struct err *e);
/* Gives a slot that was added without a value that of this query, such as its default. */
int undo_shape_fill(struct undo_shape *s, uint32_t slot, struct slice query, struct err *e);
void undo_shape_done(struct undo_shape *s);

/* Converts the known cells of one side. With `fills`, the added slots get their values too. The
 * results are valid until the next call for that side. */
int undo_shape_convert(struct undo_shape *s, enum undo_side side, bool fills, struct caller *caller,
		       const char *namespace, struct err *e);

#endif
