/* Looks at containers for the console, whose thread cannot wait for an engine's answer: that takes
 * tenths of a second. A background thread asks about all requested nodes in one query. It does so
 * at most once a second, and for at most a tenth of the time.
 *
 * Threads: all functions are called from one thread.
 */
#ifndef DROVER_CONSOLE_WATCH_MODEL_CONTAINER_WATCH_H
#define DROVER_CONSOLE_WATCH_MODEL_CONTAINER_WATCH_H

#include "console/cluster/control/control.h"

struct container_watch;

/* NULL: no memory, no thread. */
struct container_watch *container_watch_new(void);
/* Waits for an answer that is on its way. */
void container_watch_free(struct container_watch *w);

/* Returns the last known state of the node's container, and requests a new query. The state is
 * CONTROL_UNKNOWN until the first answer; w may be NULL. */
void container_watch_look(struct container_watch *w, const struct conf_node *node,
			  struct control_look *ret_look);

#endif
