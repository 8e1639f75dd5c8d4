/* Compares what a source holds with what a load test has written.
 *
 * The rows are made again from the seed. Each row that the source has is looked up by its key; a
 * bitmap tells which were found, once or twice. So any table can be compared in the order in which
 * the source gives it, with one bit of memory a row.
 *
 * After a mixed phase, rows hold later versions. The workers' ledgers (mix.h) say which: every row
 * must hold one that its ledger allows.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_VERIFY_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_VERIFY_H

#include "console/testing/load/result/result.h"
#include "console/testing/load/drivers/source.h"

#include <stdio.h>

struct verify_options {
	const struct data_schema *schema;
	const uint32_t *tables; /* indices of those to be compared */
	uint32_t tables_n;
	uint64_t rows_n; /* as when they were filled */
	uint64_t seed;
	const struct source_kind *kind;
	struct connect_options source;
	const char *results_dir; /* where the ledgers are; NULL: there was no mixed phase */
	FILE *log;		 /* a line for each table; NULL: none */
	bool (*stopped)(void);	 /* may be NULL */
};

/* Returns 0 if the comparison was made: *ret_verification tells whether the data is right. */
int verify_run(const struct verify_options *o, struct result_verification *ret_verification,
	       struct err *e);
bool verify_is_right(const struct result_verification *v);

#endif
