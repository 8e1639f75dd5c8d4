/* The memory that the MySQL server holds for clients: results that they have not fetched, and the
 * bodies and variables of running routines. One limit, BUDGET_BYTES, covers the whole process.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_MYSQL_BUDGET_H
#define DROVER_AGENT_MYSQL_BUDGET_H

#include "common/buf.h"

#define BUDGET_BYTES (512ull << 20)

/* An encoded answer of the node, and how much of the budget it has reserved. */
struct held_answer {
	struct buf bytes;
	size_t reserved_bytes;
};

/* false: the budget is exhausted, and nothing was reserved. */
bool budget_reserve(size_t bytes);
void budget_release(size_t bytes);
size_t budget_used_bytes(void);
/* Empties the answer and releases its reservation; the buffer keeps its memory. */
void budget_clear(struct held_answer *a);
/* Returns the answer with its reservation, and leaves *a empty. */
struct held_answer budget_take(struct held_answer *a);

#endif
