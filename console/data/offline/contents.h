/* The transactions in a queue file (common/proto/queue_frames.h) or in the JSON lines of a queue
 * that was set aside.
 *
 * Invariants:
 *   - Every part of the input is in a transaction, or is described in `damage`.
 *   - The same input gives the same queue id and transactions, so a repeated merge recognizes them.
 *   - Numbers run from 1 without a gap, as the leader requires. An unreadable transaction is
 *     replaced by one without changes; a good copy of it can still be merged later.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_DATA_OFFLINE_CONTENTS_H
#define DROVER_CONSOLE_DATA_OFFLINE_CONTENTS_H

#include "common/json.h"
#include "common/proto/queue_frames.h"
#include "common/proto/queued.h"

#define CONTENTS_BYTES_MAX (UINT64_C(4) << 30)

struct queue_contents {
	uint64_t queue;
	uint32_t node;			   /* 0: unknown */
	char namespace[SQL_NAMESPACE_MAX]; /* "": unknown */
	uint64_t ns, origin;		   /* as in queue_head; 0: unknown */
	struct buf transactions;
	uint64_t last, readable, oldest_us;
	bool is_doubtful; /* they may have been merged under another id: QUEUED_DOUBTFUL */
	json_t *damage;	  /* an array of strings */
};

/* `name` is that of the queue or its file. Call contents_done() also after a failure. */
int contents_parse(struct queue_contents *c, const char *name, struct slice file, struct err *e);
/* Makes the leader record the transactions before this number as conflicts instead of applying
 * them. */
int contents_doubt_before(struct queue_contents *c, uint64_t number, struct err *e);
void contents_done(struct queue_contents *c);

#endif
