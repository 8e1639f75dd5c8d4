/* The records of a request that needs several log entries, between its execution and its proposal.
 *
 * A request that overflows an entry is undone and executed again, alone and on the writer, with a
 * `struct large_write` attached to the capture. That moves the records out whenever a part is full.
 * Each part is a complete payload (common/proto/record.h), with a BEGIN, an END and the definitions
 * of its tables. The parts are in a temporary file (sqlite/spill.h), so memory is bounded.
 *
 * Such a request counts as changing everything: it begins when no open transaction has locks in
 * the namespace. Only its first part may have schema statements. A transaction's COMMIT has its
 * locks instead, and its steps keep their records in the same way (transaction/large.h).
 *
 * Failures are sticky, and reported by large_write_seal() at the latest.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_ROWS_LARGE_WRITE_H
#define DROVER_AGENT_STORE_ROWS_LARGE_WRITE_H

#include "common/buf.h"
#include "common/err.h"

struct large_write;

/* NULL: no memory. */
struct large_write *large_write_new(uint64_t bytes_max, uint64_t entry_bytes_max);
void large_write_free(struct large_write *l);

/* These three accept NULL. */
uint32_t large_write_count(const struct large_write *l);
uint64_t large_write_bytes(const struct large_write *l);
int large_write_status(const struct large_write *l, struct err *e);

/* A part as it was added. Valid until the next call; empty after a failure. */
struct slice large_write_read(struct large_write *l, uint32_t number);
bool large_write_is_full(const struct large_write *l, size_t payload_bytes);
int large_write_add(struct large_write *l, struct slice payload, struct err *e);
/* Appends this part to *out as it was added, and removes it and all later ones. */
void large_write_take_back(struct large_write *l, uint32_t number, struct buf *out);

/* Call it after the last part. ERR_LIMIT: the parts cannot be logged. */
int large_write_seal(struct large_write *l, struct err *e);
/* Appends a part as the payload of its log entry. `first` is the index of part 0, or 0. */
int large_write_put(struct large_write *l, uint32_t number, uint64_t first, struct buf *out,
		    struct err *e);

#endif
