/* The log positions (common/proto/relay.h) of all processes of one proxy, in shared memory.
 *
 * After a reload, old and new processes serve clients at the same time. A process stores a position
 * here before its client gets the response, and looks here before it relays a command. So a read
 * sees every acknowledged write, whichever processes the two connections are in.
 *
 * The layout is part of VERSION_TRANSFER (transfer.h). A process that dies during an update may
 * leave a position whose seal (the value by which nodes authenticate it) is wrong; nodes ignore
 * that, and the next write replaces it.
 *
 * Threads: one in each process.
 */
#ifndef DROVER_CONSOLE_PROXY_SHARED_POSITIONS_H
#define DROVER_CONSOLE_PROXY_SHARED_POSITIONS_H

#include "common/err.h"
#include "common/proto/relay.h"

struct shared_positions {
	int fd;
	struct position_table *table;
	uint64_t changes; /* the table's change counter, as this process last saw it */
};

/* take_fd: that of a predecessor, or -1 for a new table. It lasts until the process ends. */
int shared_positions_open(struct shared_positions *s, int take_fd, struct err *e);
void shared_positions_store(struct shared_positions *s, const struct relay_position *p);
/* If another process has stored a position since the last call, copies all of them and returns
 * their number. Otherwise it costs one atomic read. */
size_t shared_positions_load(struct shared_positions *s,
			     struct relay_position ret_positions[RELAY_GROUPS_MAX]);

#endif
