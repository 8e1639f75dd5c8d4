/* Turns one time of a repository into a backup directory, as `drover backup DIR/` would have
 * written it then. Every byte of it has been authenticated.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_REPOSITORY_DOWNLOAD_H
#define DROVER_CONSOLE_REPOSITORY_DOWNLOAD_H

#include "console/cli/command.h"

struct download_options {
	const char *url;
	const char *dir;   /* exists and is empty; the caller removes it, also after a failure */
	uint64_t until_us; /* 0: the latest time */
	const char *only;  /* one namespace; NULL: all */
	bool by_timestamp, allow_missing;
};

/* Says on stderr which time it is. */
int download_run(struct cli *cli, const struct download_options *o, struct err *e);

#endif
