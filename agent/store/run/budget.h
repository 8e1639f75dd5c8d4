/* Refuses a write for which the disk has no space, on the leader and before it is proposed.
 *
 * An entry that is committed but cannot be flushed, or a WAL that cannot be checkpointed, would
 * stop every node, since all hold the same data. So after a write has run, and while it can still
 * be undone, its cost is compared with the free space (base/disk_budget.h). The cost is its log
 * entries, the changed pages that SQLite has yet to write to its WAL, and the pages by which the
 * file grows. The kind of statement does not matter.
 *
 * While growth is denied, a write may not add pages to its file, but may reuse free ones. Removing
 * data can take a few new pages before it frees any, so a write that mostly deletes rows, changes
 * definitions or works on files may add BUDGET_SLACK_PAGES.
 *
 * A transaction is checked at its COMMIT, and its steps only for the pages that they change. Far
 * from the limit, a check costs no system call.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_RUN_BUDGET_H
#define DROVER_AGENT_STORE_RUN_BUDGET_H

#include "agent/store/run/run.h"

#define BUDGET_SLACK_PAGES 80 /* a root page for a table and each of its indexes */
/* How often a write is deferred while the node returns space, and for how long each time. */
#define BUDGET_WAITS_MAX 4
#define BUDGET_WAIT_MS 500

/* Call it when the request's records are complete. After an error, undo the request.
 * ERR_DISK_FULL: it is refused. ERR_BUSY: it is deferred, with AWAITS_FLUSH or AWAITS_SPACE. */
int budget_admit(struct run *run, struct err *e);

/* The same for a step of a transaction, which is never deferred. */
int budget_admit_step(struct run *run, struct err *e);

/* A follower applies whatever others have admitted. If its WAL took the space by which the file
 * must grow, it could never be emptied. So near the limit it flushes in small steps, and then
 * pauses for as long as a checkpoint is awaited. `log_bytes` were applied since the last step. */
bool budget_wants_flush(struct store *s, uint64_t log_bytes);
bool budget_awaits_checkpoint(struct store *s);

/* Pages stay dirty when SQLite rolls back to a savepoint, and the next flush writes them. Returns
 * whether there is too little space for that, so that SQLite's transaction should be rolled back
 * whole, and its other changes applied again. */
bool budget_wants_rollback(const struct namespace *ns);

/* Call it after undoing a request that has failed with ERR_DISK_FULL. SQLite also reports that when
 * a table has no rowid left, which becomes ERR_SQL. */
void budget_explain(struct namespace *ns, struct store_request *r);

#endif
