/* The rows of a cursor that do not fit into memory: a file without a name in the data directory,
 * written once and then read once, a part at a time. It disappears with the process.
 *
 * Bounds: all spools together take at most half of the space that is free without them, and there
 * are at most SPOOLS_MAX.
 *
 * Threads: one at a time for each.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_SPOOL_H
#define DROVER_AGENT_MYSQL_WIRE_SPOOL_H

#include "common/buf.h"
#include "common/err.h"

#define SPOOLS_MAX 64 /* each has a descriptor */

struct spool;

int spool_new(struct spool **ret_spool, const char *dir, struct err *e);
void spool_free(struct spool *s);
int spool_add(struct spool *s, uint64_t rows_n, struct slice values, struct err *e);
/* Replaces *values with those of the next part. *ret_rows_n is 0 after the last. */
int spool_next(struct spool *s, struct buf *values, uint64_t *ret_rows_n, struct err *e);

#endif
