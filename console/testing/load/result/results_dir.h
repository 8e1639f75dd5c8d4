/* The directory that a load test on this machine writes its results to.
 *
 * It holds one test: run.json, and for each worker worker-N.json, its log and what it needs to go
 * on after a restart. What an earlier test has left there is moved to a directory inside, named
 * after its beginning (2026-01-31T12-00-00Z), so that results are never mixed, and two runs can be
 * compared.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RESULT_RESULTS_DIR_H
#define DROVER_CONSOLE_TESTING_LOAD_RESULT_RESULTS_DIR_H

#include "common/err.h"

#include <stdint.h>

/* Makes the directory, empties it for a new test of so many workers, and keeps other tests out
 * until *ret_fd is closed. ret_older: where earlier results are now; "" if there were none.
 * ERR_REFUSED: a test is running there.
 *
 * `appends`: the tables keep their rows. The workers' ledgers, which say what these hold, then stay
 * where they are. */
int results_dir_open(const char *dir, uint32_t workers_n, const char *source, bool appends,
		     int *ret_fd, char ret_older[64], struct err *e);

#endif
