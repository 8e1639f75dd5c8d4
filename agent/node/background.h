/* Background work: updates the rates and the stats feed once a second, and now and then makes a
 * checkpoint and compacts the log behind it (compact.h).
 *
 * Threads: one of its own, or the simulator.
 */
#ifndef DROVER_AGENT_NODE_BACKGROUND_H
#define DROVER_AGENT_NODE_BACKGROUND_H

#include "common/err.h"

#include <stdint.h>

struct background;
struct node;

/* The node's executors must exist until background_stop. */
int background_new(struct background **ret_background, struct node *node, struct err *e);
int background_run(struct background *b, struct err *e); /* starts the thread */
void background_stop(struct background *b);

/* Any thread: requests a checkpoint, and compaction after it, in the next round. */
void background_checkpoint(struct background *b);

/* Without a thread (step.h): runs one round; returns the monotonic time in us of the next. */
uint64_t background_step(struct background *b);

#endif
