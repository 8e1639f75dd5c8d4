/* Files in the data directory that only occupy space, so that the node has some when the disk is
 * full, whichever program has filled it. disk_watch.h decides when they come and go.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_AGENT_NODE_DISK_RESERVE_H
#define DROVER_AGENT_NODE_DISK_RESERVE_H

#include "common/err.h"

#include <stdint.h>

/* The space that the file occupies; 0 if there is none. */
uint64_t disk_reserve_held(const char *dir, const char *name);
/* Makes the file occupy this much. After an error, or with 0 bytes, there is no file. */
int disk_reserve_make(const char *dir, const char *name, uint64_t bytes, struct err *e);
/* Returns whether there was a file. */
bool disk_reserve_release(const char *dir, const char *name);

#endif
