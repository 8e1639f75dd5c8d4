/* One namespace at a replica that is cut off, or has not yet caught up with its own writes: the
 * queue, the branch that shows it (agent/store/merge/branch.h), and the requests that wait for
 * either.
 *
 * Invariants:
 *   - Nothing is answered, and nothing is sent to the leader, before the queue that it depends on
 * is synced. One sync covers all requests of a round.
 *   - While a backlog exists, every request that may see or change its namespace comes here. So no
 *     write overtakes the queue.
 *   - It ends only when the leader has merged all of the queue, and this replica has applied and
 *     synced those entries. Until then the file keeps every transaction.
 *
 * A restore replaces the namespace by one with another id. The queue is then sent to that, and
 * moves there if the leader accepts it; requests wait for that decision.
 *
 * When the rest of the queue is short, new writes wait a moment for its end instead of extending
 * it.
 *
 * Threads: the offline thread.
 */
#ifndef DROVER_AGENT_REQUEST_OFFLINE_BACKLOG_H
#define DROVER_AGENT_REQUEST_OFFLINE_BACKLOG_H

#include "agent/request/offline/sender.h"
#include "agent/executor/job.h"

enum reach {
	REACH_DOUBTFUL, /* it has just lost its source or leader, as in an election */
	REACH_CONNECTED,
	REACH_CUT_OFF,
};

struct backlog {
	struct backlog *next;
	struct service *svc;
	uint32_t group;
	struct queue_file file;
	struct buf queue;
	uint64_t last; /* the number of its last transaction */
	struct offline_sender sender;
	struct job_list waiting;
	struct branch *branch;
	uint64_t index;	 /* of the group, up to which the branch has everything */
	uint64_t wanted; /* the log index to rebase on next; 0: not chosen yet */
	uint64_t rebased_us,
		rebase_us; /* when the branch was last checked, and how long it took to build */
	uint64_t used_us;
	/* Only while its namespace is missing, else 0: when the queue was offered to a new
	 * namespace of the same name, and since when no namespace has been able to take it. */
	uint64_t offered_us, unwanted_us;
};

/* With `name` NULL, loads the namespace's file; else it begins empty. */
int backlog_new(struct backlog **ret, struct service *svc, uint64_t ns, const char *name,
		struct err *e);
void backlog_free(struct backlog *b); /* no batch may be pending */

/* Fails the waiting jobs, and closes the files. */
void backlog_stop(struct backlog *b);

/* Serves the waiting jobs, and sends the queue through `client`, if that is not NULL. Returns the
 * monotonic time of the next step, in us. */
uint64_t backlog_step(struct backlog *b, enum reach reach, struct client *client);
/* Removes the file if the backlog is no longer needed. true: free it, and route its jobs again. */
bool backlog_ends(struct backlog *b, enum reach reach);

/* The transactions that the leader does not have yet, and the time of the first. */
uint64_t backlog_queued(const struct backlog *b, uint64_t *ret_oldest_us);
/* Fails a job that has not been executed here. */
void backlog_refuse(struct job *take_job, int status, const char *text);

#endif
