/* Live statistics: values that change constantly, published ten times a second to subscribers.
 *
 * While nobody subscribes to the feed "pulse", its thread only wakes once a second, pings the
 * peers, asks for their status (neighbours.h), looks for problems of its own node (checkup.h), adds
 * to the history (status_history.h), and begins a new interval of commit times. It is separate from
 * the background's thread because a checkpoint there may take seconds.
 *
 * Commit times are those of the last complete interval for all readers: the feed and RPC_STATUS
 * show the same, and reading changes nothing.
 *
 * A simulated node has no live statistics (step.h).
 */
#ifndef DROVER_AGENT_NODE_LIVE_STATS_H
#define DROVER_AGENT_NODE_LIVE_STATS_H

#include "common/err.h"

struct live_stats;
struct node;

/* Starts the thread. The node's parts must exist until live_stats_stop. */
int live_stats_new(struct live_stats **ret_live_stats, struct node *node, struct err *e);
void live_stats_stop(struct live_stats *p); /* NULL is fine */

/* Any thread. NULL: all zero. */
struct commit_times live_stats_commits(struct live_stats *p);

#endif
