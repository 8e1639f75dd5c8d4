/* Fetches what happened before now, as news (news.h): the agents' history of statuses, and events
 * and lines from their logs.
 *
 * What a node does not remember itself, because it is down or was restarted, comes from the node
 * with the longest uptime. Nodes that respond come first, since the others may take long. What
 * cannot be fetched is left out, and so stays unknown.
 *
 * Threads: the command's own.
 */
#ifndef DROVER_CONSOLE_WATCH_MODEL_PAST_H
#define DROVER_CONSOLE_WATCH_MODEL_PAST_H

#include "console/cli/cli.h"
#include "console/watch/model/news.h"

struct past_options {
	uint64_t span_ms;
	unsigned remote_lines; /* the last lines of logs on other hosts, for each node */
	void (*take)(void *ctx, const struct news *news);
	void *ctx;
};

int past_fetch(struct cli *cli, const struct past_options *o, struct err *e);

#endif
