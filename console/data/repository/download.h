/* Downloads a repository's state at one time or log position into a backup directory, as `drover
 * backup DIR/` would have written it then. Every byte is authenticated.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_REPOSITORY_DOWNLOAD_H
#define DROVER_CONSOLE_DATA_REPOSITORY_DOWNLOAD_H

#include "console/cli/command.h"
#include "console/data/feed/moment.h"

struct download_options {
	const char *url;    /* NULL: the cluster's own, which first ships its log if necessary */
	const char *dir;    /* exists and is empty; the caller removes it, also after a failure */
	struct until until; /* all zero: the latest time */
	const char *only;   /* one namespace with its user shards; NULL: all */
	uint64_t namespace_id; /* not 0: `only` has this id and still exists; no user shards */
	uint64_t incarnation;  /* of a position; 0: the latest */
	/* NULL, or an object that receives the tables in which the transactions exactly at `until`
	 * removed or overwrote data (common/proto/loss.h). */
	json_t *losses;
	bool quiet; /* prints only progress and warnings */
	bool by_timestamp, allow_missing;
};

/* Prints the time of that state on stderr. The command must have ACCESS_FLAGS. ERR_REFUSED: there
 * is no backup, it does not cover `until`, or it is of another cluster or incarnation. */
int download_run(struct cli *cli, const struct download_options *o, struct err *e);

#endif
