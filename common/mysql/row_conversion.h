/* Converts old rows to their table's current columns and types, by repeating on them what each
 * schema change since then has done to the stored rows (table_change.h). Offline merges, `drover
 * undo` and `drover restore --into` all use it, each with the changes from its own history.
 *
 * A row is an array of cells, one for each slot: first the old columns, then those that were added.
 * Each query of a change is a step, which the caller evaluates, since that needs a node's SQL
 * functions.
 *
 * Invariant: a cell has been through all the steps of its slot, or is marked unfit.
 * Errors: ERR_NOMEM, and those of the caller's function.
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_ROW_CONVERSION_H
#define DROVER_COMMON_MYSQL_ROW_CONVERSION_H

#include "common/err.h"
#include "common/mysql/table_change.h"
#include "common/proto/value.h"

struct conversion_slot {
	struct slice name; /* the current one, or the last if it was dropped */
	/* That of its converted values, or FORMAT_DROPPED. It has FORMAT_UNCONVERTED if a change
	 * expects another format, which means that the history is incomplete. */
	uint32_t format;
	bool discarded; /* it was dropped, but had no value of a client's: it was generated */
	uint32_t heir;	/* if discarded: the slot of the ordinary column that it has become; or 0 */
	bool is_rowid;	/* set by the caller: a new column with its name only hides it */
	bool skipped;	/* set by the caller: its cells need no conversion at the moment */
};

struct conversion_step {
	uint32_t slot;
	struct column_change change;
	uint32_t *inputs, inputs_n; /* the slots that are its query's parameters */
	bool varies;		    /* equal inputs may have different results */
	bool generates; /* from table_change.generated: a row that lacks an input is unfit */
};

struct conversion_cell {
	struct value value;
	bool known;
	bool unfit; /* a step has failed, and `value` is the one before that step */
};

/* Zeroed at first. It points into the names and changes that it is given. */
struct row_conversion {
	struct conversion_slot *slots;
	uint32_t slots_n;
	struct conversion_step *steps;
	size_t steps_n;
	bool renumbers; /* rows may have other rowids */
};

/* Add the old columns, and then follow each change in order. */
int row_conversion_add(struct row_conversion *c, struct slice name, uint32_t format, struct err *e);
int row_conversion_follow(struct row_conversion *c, const struct table_change *t, struct err *e);
/* The step that gives an added slot its first value, or NULL. */
const struct conversion_step *row_conversion_origin(const struct row_conversion *c, uint32_t slot);
/* Gives an added slot the value of this query, such as its default. ?1 is its value so far. */
int row_conversion_fill(struct row_conversion *c, uint32_t slot, struct slice query, struct err *e);
void row_conversion_done(struct row_conversion *c);

/* Evaluates a step for n rows. `params` has step->inputs_n values for each. It sets the value of
 * each cell, or marks it unfit. */
typedef int conversion_evaluate(void *ctx, const struct conversion_step *step,
				const struct value *params, struct conversion_cell *const *cells,
				size_t n, struct err *e);

/* Converts the known cells of rows_n consecutive rows. The first filled_n rows also get the values
 * of the added columns. */
int row_conversion_run(const struct row_conversion *c, struct conversion_cell *rows, size_t rows_n,
		       size_t filled_n, conversion_evaluate *evaluate, void *ctx, struct err *e);

#endif
