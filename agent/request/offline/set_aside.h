/* Queues whose namespace is gone. They stay in the directory `offline` until an admin merges or
 * discards them.
 *
 * Such a queue has a name, NAMESPACE-ID, and two files:
 *   aside-NAME.queue     its whole queue file; 0.3.0 did not keep that
 *   NAME.dropped.jsonl   the changes that were not merged; the node has a problem while it exists
 *
 * No queue replaces another: if the name is taken, it gets a suffix such as ".2".
 *
 * Threads: one at a time.
 */
#ifndef DROVER_AGENT_REQUEST_OFFLINE_SET_ASIDE_H
#define DROVER_AGENT_REQUEST_OFFLINE_SET_ASIDE_H

#include "agent/request/offline/queue_file.h"

#include <jansson.h>

/* Closes the file. After a failure or a crash it is still a live queue, or is set aside. */
int set_aside(struct queue_file *f, struct slice unmerged, struct err *e);

/* Adds a member to the object for each queue: its name, and whether it has the JSON lines. */
int set_aside_list(const struct disk *d, const char *data, json_t *names, struct err *e);
/* These take a listed name. The first opens the queue file, or else the JSON lines. */
int set_aside_open(const struct disk *d, const char *data, const char *name,
		   struct disk_file **ret_file, struct err *e);
int set_aside_remove(const struct disk *d, const char *data, const char *name, struct err *e);

#endif
