/* Has the leader merge a queue's transactions, as its replica would.
 *
 * The namespace records which ones it has, so after any failure the merge can be repeated. Only
 * the queue's own namespace, or one that was restored from a backup, has that record from the
 * start. Any other may have got the transactions' effects with a dump.
 *
 * Threads: the command's own.
 */
#ifndef DROVER_CONSOLE_DATA_OFFLINE_SEND_H
#define DROVER_CONSOLE_DATA_OFFLINE_SEND_H

#include "console/cli/command.h"
#include "console/data/offline/contents.h"

struct queue_sending {
	const struct queue_contents *contents;
	const char *node_name, *namespace;
	int64_t ahead_us; /* how far the replica's clock is ahead */
	bool is_live;
	/* If false, the queue may be merged only into a namespace that was restored from a
	 * backup. */
	bool trusts_namespace;
	uint64_t ns;
	/* Counts of transactions, valid also after a failure: those that were applied, that were
	 * listed as conflicts instead, and that had been merged earlier. */
	uint64_t applied, listed, merged_before;
};

/* Sets `ns`, and sets `trusts_namespace` if that is the queue's own namespace. ERR_REFUSED: there
 * is no such namespace, it does not accept offline writes, or it may have some of the transactions
 * without a record of them. */
int send_prepare(struct cli *cli, struct queue_sending *s, struct err *e);
int send_all(struct cli *cli, struct queue_sending *s, struct err *e);

#endif
