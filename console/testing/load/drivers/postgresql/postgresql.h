/* PostgreSQL as a source, by libpq. Batches are written by COPY, one transaction each.
 *
 * A table that only one worker fills gets its primary key after the fill, or as soon as a batch is
 * repeated, because the server needs the key to skip existing rows. Creating the key waits for any
 * transaction that a lost connection has left running. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_POSTGRESQL_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_POSTGRESQL_H

#include "console/testing/load/drivers/source.h"

extern const struct source_kind source_postgresql;

#endif
