/* PostgreSQL as a source, by libpq. Batches are written by COPY, one transaction each.
 *
 * A table that only one worker fills gets its primary key when all rows are there, or when a batch
 * may be there already: by the key the server tells which of its rows are. Making it waits for a
 * transaction that has lost its client and is not yet over. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_POSTGRESQL_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_POSTGRESQL_H

#include "console/testing/load/drivers/source.h"

extern const struct source_kind source_postgresql;

#endif
