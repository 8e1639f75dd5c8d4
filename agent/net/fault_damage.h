/* The faults that change bytes in a node's stored files: flip-byte, zero-page and misplace-page.
 *
 * They choose pages at random, by the fault's seed and the node's id, among the namespaces'
 * database files and their SQLite WALs, or among the written pages of the Raft log. A page counts
 * only if its bytes have changed, and no page is chosen twice. Each is logged with its file and
 * offset. What the node has cached stays intact, as it would if the disk itself had failed. So the
 * next append to the log may undo damage to its last page (agent/wal/append.h).
 *
 * A child process does the writing, because closing any descriptor of a database file drops all
 * POSIX locks that the process has on it.
 *
 * Threads: any that may wait for the disk.
 */
#ifndef DROVER_AGENT_NET_FAULT_DAMAGE_H
#define DROVER_AGENT_NET_FAULT_DAMAGE_H

#include "common/config/conf.h"
#include "common/proto/fault.h"

/* Returns 0 when f->amount pages below the data directory are changed and synced. ERR_NOT_FOUND:
 * fewer could be changed, and the error says how many. ERR_IO. `by` is for the log. */
int fault_damage(const struct agent_conf *conf, const struct fault *f, const char *by,
		 struct err *e);

#endif
