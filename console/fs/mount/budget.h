/* The memory that the mount uses for contents on their way, for all files together.
 *
 * Written bytes count from the moment a buffer is made for them until they are on the nodes' disks.
 * Above BUDGET_BYTES a writer waits: its write has been taken, but its answer is held back
 * (budget_park) until there is room. So the limit is passed by one request for each thread that
 * writes.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_BUDGET_H
#define DROVER_CONSOLE_FS_MOUNT_BUDGET_H

#include "common/buf.h"

#include <pthread.h>

#define BUDGET_BYTES (40u << 20)

struct parked {
	struct parked *next;
	void (*go)(struct parked *p);
};

struct budget {
	pthread_mutex_t lock;
	uint64_t used_bytes;
	struct parked *first, **last;
};

void budget_init(struct budget *b);

/* A blob whose content the caller fills in. NULL: no memory. */
struct blob *budget_blob(struct budget *b, uint32_t room_bytes);
/* Releases the blob and its share of the budget. Resumes parked writers if there is space now. */
void budget_give_back(struct budget *b, struct blob *blob, uint32_t room_bytes);
bool budget_is_full(struct budget *b);
/* Calls p->go once the budget is no longer exceeded, perhaps at once. p->go must take no lock. */
void budget_park(struct budget *b, struct parked *p);

#endif
