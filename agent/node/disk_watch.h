/* Watches the disk that the data are on, so that a full disk does not end the agent.
 *
 * A node needs some space even if it accepts no writes: to apply entries of other leaders, and for
 * SQLite to read at all (the index of its WAL grows, and is rebuilt at each start). So it stops a
 * little before the disk is full: with less than DISK_LOW_BYTES left it refuses writes and hands
 * over leadership, and resumes by itself when there is space again.
 *
 * The disk may fill up quickly, or because of other programs. So the file `ballast` in the data
 * directory reserves DISK_BALLAST_BYTES for one more start: an agent that finds its disk full
 * removes the file, and can then serve reads. It is made again when there is space.
 *
 * If SQLite or the log hits a full disk nevertheless, no harm is done: store.h, wal.h.
 *
 * Threads: one of its own from disk_watch_run on, which checks once a second.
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
int disk_watch_run(struct service *svc, struct err *e);

#endif
