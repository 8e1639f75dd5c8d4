/* Reads a group's committed log without a gap: from the nodes, and from the cluster's continuous
 * backup where they have discarded it. Only for admins.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_REPOSITORY_FULL_LOG_H
#define DROVER_CONSOLE_DATA_REPOSITORY_FULL_LOG_H

#include "console/cli/command.h"
#include "console/data/feed/log_reader.h"

struct full_log {
	struct log_reader nodes; /* has the incarnation, to which all entries belong */
	/* Private: */
	struct cli *cli;
	const char *scratch;
	uint64_t saved_first, saved_last; /* the entries that were downloaded last */
};

/* The command must be connected, and have ACCESS_FLAGS. Downloads go into the directory `scratch`.
 * Call full_log_done() in any case. */
int full_log_open(struct full_log *l, struct cli *cli, uint32_t group, const char *scratch,
		  struct err *e);
void full_log_done(struct full_log *l);

typedef int full_log_take(void *ctx, const struct log_entry *entry, struct err *e);
/* `last` must be committed. ERR_REFUSED: some entries are nowhere, or the incarnation has changed.
 */
int full_log_read(struct full_log *l, uint64_t first, uint64_t last, full_log_take *take, void *ctx,
		  struct err *e);

#endif
