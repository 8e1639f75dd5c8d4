/* Fetches the newest changes from every group's log for display. This is a sample, not the change
 * feed (which is `drover wal`). Changes that come faster than a person can read are left out, so
 * that a busy cluster hardly notices: twice a second, each group with new entries is asked for one
 * page of a few entries, and at most NEWEST_CHANGES_MAX of its changes are reported. A follower is
 * asked if there is one.
 *
 * Changes are put into the mailbox as texts: one line of JSON each, in the format of the change
 * feed (drover-change-data-capture(7)).
 *
 * Threads: one thread calls these functions, none of which waits for an agent. Pages are decoded on
 * a thread of this module.
 */
#ifndef DROVER_CONSOLE_WATCH_MODEL_NEWEST_H
#define DROVER_CONSOLE_WATCH_MODEL_NEWEST_H

#include "common/rpc.h"
#include "console/watch/model/mailbox.h"

#define NEWEST_CHANGES_MAX 50
#define NEWEST_INTERVAL_MS 500

struct newest;
/* Groups are 0 to groups_n - 1. The mailbox must outlive it. */
int newest_new(struct newest **ret_newest, struct model_mailbox *m, int label, uint32_t groups_n,
	       struct err *e);
/* Connections passed to newest_report must be freed before this call. NULL is allowed. */
void newest_free(struct newest *n);

/* Reports the commit index of a group, as seen by a node that has the whole log. */
void newest_report(struct newest *n, struct rpc_conn *conn, uint32_t group, bool leads,
		   uint64_t committed);
/* Call it before the connection is freed: it is not used any more. */
void newest_forget(struct newest *n, const struct rpc_conn *conn);

/* Sends the requests that are due. */
void newest_ask(struct newest *n);

#endif
