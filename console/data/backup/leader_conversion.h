/* Runs a row conversion (common/mysql/row_conversion.h) in the console, and has the leader evaluate
 * its steps.
 *
 * A step takes one round trip for all rows of a call, unless they have the same inputs as in the
 * previous call. Values that do not fit take more.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_LEADER_CONVERSION_H
#define DROVER_CONSOLE_DATA_BACKUP_LEADER_CONVERSION_H

#include "common/client.h"
#include "common/mysql/row_conversion.h"

/* Zeroed at first. `plan` must not change after the first run. */
struct leader_conversion {
	struct row_conversion plan;
	struct leader_step *steps; /* private */
};

/* As row_conversion_run(). The converted values are valid until the next call. */
int leader_conversion_run(struct leader_conversion *c, struct caller *caller, const char *namespace,
			  struct conversion_cell *rows, size_t rows_n, size_t filled_n,
			  struct err *e);
void leader_conversion_done(struct leader_conversion *c);

#endif
