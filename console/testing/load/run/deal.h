/* Deals out the rows of a load test to its workers.
 *
 * With as many tables as workers or more, each table belongs to one worker, and the workers get
 * about the same number of rows. With fewer tables, all rows are put in a line and cut into equal
 * parts: a large table is then filled by several workers.
 *
 * A pure function: every worker computes its own part, without asking the others. Each row is in
 * exactly one part.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_DEAL_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_DEAL_H

#include <stddef.h>
#include <stdint.h>

#define DEAL_WORKERS_MAX 10000
#define DEAL_TABLES_MAX 1000

struct deal_range {
	uint32_t table; /* index in rows_n */
	uint64_t first;
	uint64_t n;
};

/* `rows_n`: number of rows of each table. `worker` is 1 to `workers`. Writes the worker's ranges,
 * at most one of each table and in their order, to ret_ranges (tables_n elements). Returns their
 * number, which is 0 if there are more workers than rows. */
size_t deal_out(const uint64_t *rows_n, uint32_t tables_n, uint32_t worker, uint32_t workers,
		struct deal_range *ret_ranges);

#endif
