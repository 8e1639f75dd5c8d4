/* Makes a schema change in the target exactly once.
 *
 * The statement cannot commit together with the bookmark. So the bookmark first gets a fingerprint
 * of the object, and a later run repeats the statement only if that is still the same. A statement
 * that leaves it the same is harmless to repeat, since no row is written in between. The exception
 * is a statement that swaps names. For it, a marker is added first and the statement is extended to
 * remove the marker, which changes the fingerprint.
 *
 * A named lock keeps a statement of an earlier run from taking effect during a later run.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_APPLY_SCHEMA_H
#define DROVER_CONSOLE_DATA_MIGRATE_APPLY_SCHEMA_H

#include "console/data/migrate/apply_rows.h"

/* Makes the change that follows d->applied, and records in the bookmark that it is applied. */
int apply_schema_change(struct destination *d, const struct source_change *c, struct err *e);
/* Drops the marker table that may be left if a run was interrupted after it had recorded a change
 * as applied. */
int apply_schema_clean_up(struct destination *d, struct err *e);

#endif
