/* Starts a founding node with the data that `drover restore` has prepared (common/proto/seed.h).
 *
 * The data become each group's state at SEED_INDEX, and the log begins after it, as if the node had
 * installed a snapshot. Any node without these data therefore needs a snapshot too. After a crash,
 * the next start continues.
 *
 * Threads: the one that opens the node.
 */
#ifndef DROVER_AGENT_NODE_SEED_H
#define DROVER_AGENT_NODE_SEED_H

#include "agent/snapshot/place.h"

#define SEED_PARTIAL "seed.part"
#define SEED_COMPLETE "seed"
#define SEED_INDEX 1
#define SEED_TERM 1

/* Call it before the log's directory is created. ERR_REFUSED: a restore has not finished. */
int seed_check_start(const struct agent_conf *conf, struct err *e);
/* Call it after the log is opened and before the stores are. Does nothing without a seed.
 * ERR_REFUSED: the node has a history of its own, or another number of data groups. */
int seed_install(const struct snapshot_home *h, struct err *e);

#endif
