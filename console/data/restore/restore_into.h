/* `drover restore --into`: asks for consent, restores into a running cluster, and reports.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_RESTORE_RESTORE_INTO_H
#define DROVER_CONSOLE_DATA_RESTORE_RESTORE_INTO_H

#include "console/cli/command.h"
#include "console/text/progress.h"

struct restore_into {
	struct cli *cli;
	const char *path;  /* the file that holds the rows */
	const char *shown; /* how the user named the file */
	const char *namespace;
	void (*on_progress)(void *ctx, const char *what, const char *name, uint64_t rows);
	void *ctx;
	struct progress *progress;
	unsigned user_shards; /* of the namespace; each is restored by a call of its own */
	const char *as_of;    /* the time of the rows; empty: not known */
	bool is_altered;      /* as in struct copy_rows_options */
};

int restore_into(const struct restore_into *o, int *ret_code, struct err *e);

#endif
