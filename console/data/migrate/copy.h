/* Copies one snapshot of the source's databases: tables, rows, counters and stored objects.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_COPY_H
#define DROVER_CONSOLE_DATA_MIGRATE_COPY_H

#include "console/data/migrate/migration.h"

struct copy_result {
	struct positions at;
	uint64_t tables, rows, bytes, objects;
};

/* The target's databases exist, and the caller holds the claim, i.e. the right to write to them
 * (claim.h). All that they contain is dropped first, except MIGRATION_TABLE. Shows its progress,
 * and fails soon after cli_interrupted(). ERR_OUTDATED: the claim or a part of the copy was lost;
 * begin again. */
int copy_databases(const struct migration *m, struct copy_result *ret_result, struct err *e);

#endif
