/* Keeps a unique key from silently confusing strings that differ only after a zero byte.
 *
 * A MySQL key that ignores case has an index with SQLite's NOCASE beside its exact one
 * (planner/ddl/define_key.c). NOCASE compares only up to a zero byte, and then the lengths, so
 * 'a\0b' and 'a\0c' cannot both be in such a key. Stored indexes depend on that order.
 *
 * The writer's NOCASE has the same order, and notes these false ties. A write that meets one in
 * such a key fails with ERR_UNSUPPORTED if it has reported a duplicate, or may have skipped,
 * replaced or updated a row instead. The other columns of the key are not considered.
 *
 * Bounds: beyond 1 MiB of tied strings in a statement, every such key counts as affected.
 *
 * Threads: the one that runs the write.
 */
#ifndef DROVER_AGENT_STORE_RUN_FALSE_TIES_H
#define DROVER_AGENT_STORE_RUN_FALSE_TIES_H

#include "agent/store/run/run.h"

int false_ties_register(struct connection *c, struct err *e);
/* Call them around a write. The second returns the write's `code`, or a new error. */
void false_ties_begin(void);
int false_ties_end(struct run *run, struct statement *st, int code, struct err *e);

#endif
