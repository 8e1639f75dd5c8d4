/* Notices that this node's disk hangs or is slow, and makes clients leave a node whose disk hangs.
 *
 * One thread samples the waits of all others (common/disk_wait.h) and passes them to the loop,
 * which judges them and hands over leadership (agent/consensus/fitness.h). It never touches the
 * disk, and counts only the time in which it ran itself, so a paused process is not taken for a
 * hung disk. A second thread syncs the file `disk-probe` whenever nothing else was synced for a
 * moment, so that an idle node knows the state of its disk too. Its errors are ignored.
 *
 * While the disk hangs and the others' work, the node has the problem disk_hung, and sends new
 * requests elsewhere (service.disk_hung). Once it leads no group, it closes the links of requests
 * that are stuck, so that their senders repeat them as after a crash. If the other disks are no
 * better, or there are none, the node only reports the problem, and does so later.
 *
 * Threads: two of its own, until the process ends.
 */
#ifndef DROVER_AGENT_NODE_DISK_MONITOR_H
#define DROVER_AGENT_NODE_DISK_MONITOR_H

#include "common/err.h"

struct node;

/* Call it once the node serves RPC. */
int disk_monitor_run(struct node *n, struct err *e);

#endif
