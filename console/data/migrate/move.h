/* One run of `drover import` or `drover export`. It takes the databases from the phase in their
 * bookmarks as far as the options ask: copy, catch up, verify, and then follow or cut over.
 *
 * Each step is safe to repeat. After a failure that may pass, the run connects again and begins at
 * the first step, as a new command would. At most one side accepts an application's writes, as far
 * as the cluster can ensure that.
 *
 * Results go to stdout, as sentences or as one JSON object for each. Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_MOVE_H
#define DROVER_CONSOLE_DATA_MIGRATE_MOVE_H

#include "console/data/migrate/migration.h"

struct move_options {
	enum output output;
	bool checks, follows, verifies, cuts_over, restarts, forces, releases_log;
	/* Of a cutover: how long to wait for the source to stop, how long it must have had no
	 * writes, and how long to look for later ones. */
	uint64_t timeout_ms, quiet_ms, watch_ms;
};

enum move_failure {
	MOVE_FAILED,
	/* The sides differ, or the source was written to after it should have stopped. */
	MOVE_DIFFERS,
	MOVE_INTERRUPTED,
};

int move_run(const struct migration *m, const struct move_options *o,
	     enum move_failure *ret_failure, struct err *e);

#endif
