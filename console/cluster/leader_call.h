/* Repeats a request through elections and restarts, until the leader of group 0 has handled it.
 *
 * It is repeated after an unknown outcome too, so it must be idempotent.
 *
 * Threads: the command's.
 */
#ifndef DROVER_CONSOLE_CLUSTER_LEADER_CALL_H
#define DROVER_CONSOLE_CLUSTER_LEADER_CALL_H

#include "console/cli/cli.h"

typedef int leader_call_send(void *ctx, uint32_t leader, struct err *e);

/* *leader is the last known one, or 0, and is kept up to date. After 15 seconds or an interrupt, it
 * returns the last error. */
int leader_call(struct cli *cli, uint32_t *leader, leader_call_send *send, void *ctx,
		struct err *e);

#endif
