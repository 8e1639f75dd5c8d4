/* Watches the disk that the data are on, so that a full disk neither ends the agent nor needs a
 * larger one to recover from.
 *
 * Usable space is what is free, less DISK_LOW_BYTES, the log's next segment, and what checkpoints
 * may add to the database files. As it shrinks, the node goes through these states:
 *
 *   scarce  It removes the log that nobody needs (compact.h), commits and checkpoints often, and
 *           truncates SQLite's WALs (background.h). Clients notice only the lower speed.
 *   tight   That was not enough. It deletes the file `reserve`, whose space then serves the log and
 *           the WALs of writes that enlarge no database (agent/store/run/budget.h). The state ends
 *           when the file can be made again without making space scarce, also after a restart.
 *   low     Less than DISK_LOW_BYTES are free all the same. It refuses all writes. The rest is
 *           needed to apply entries of other leaders, and for SQLite to read at all (the index of
 *           its WAL grows, and is rebuilt at each start).
 *
 * A follower applies whatever is committed. So a leader with enough space also refuses growth
 * if every majority includes a tight voter, since the new data would use up that voter's reserve.
 *
 * The file `ballast` keeps DISK_BALLAST_BYTES for one more start: an agent that finds its disk full
 * even without the reserve deletes it, and can then serve reads. It is made again when there is
 * space.
 *
 * The fault disk-full leads straight to `low`, and removes nothing. If SQLite or the log hits a
 * full disk, no harm is done: store.h, wal.h.
 *
 * Threads: one of its own from disk_watch_run on.
 */
#ifndef DROVER_AGENT_NODE_DISK_WATCH_H
#define DROVER_AGENT_NODE_DISK_WATCH_H

#include "common/config/conf.h"

#define DISK_LOW_BYTES (8u << 20)
#define DISK_BALLAST_BYTES (4u << 20)

struct service;

/* Call it at the start, when this process has locked the data directory, before anything is
 * written. */
void disk_watch_begin(const struct agent_conf *conf);
/* Measures the free space once, then starts the thread. */
int disk_watch_run(struct service *svc, struct err *e);

#endif
