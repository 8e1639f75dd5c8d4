/* Online schema changes: indexes and converted tables are prepared beside the writer.
 *
 * The log has a schema change as it always had: one entry with the statements' texts. A node that
 * applies it to a large table is busy for a long time. So before the leader writes that entry, it
 * asks every node to prepare the result (store_online_ask). A node that has done so only exchanges
 * B-trees when the entry comes (swap.h). One that has not, after a restart or in a restore,
 * executes the statements and gets the same result. Nothing of a preparation is replicated; so a
 * change that is cancelled, or loses its leader, has simply not happened.
 *
 * Each namespace has a worker thread while there is work. It builds a draft (draft.h) from a
 * snapshot, while the store notes which rows of the table change. It stores the draft in the file
 * and catches up with those rows, and keeps doing so until the entry comes. Afterwards it removes
 * the old B-trees. The same thread returns the file's unused space (space.h), also for VACUUM,
 * which is asked for like a schema change but has no log entry.
 *
 * The worker writes to the file in turns (turn.h) of some milliseconds each.
 *
 * Invariants:
 *   - A draft differs from the script's result for the committed table only in noted rows.
 *   - A draft is used at most once, and only for an entry with exactly its script, while the table
 *     has the definition that the draft was built from.
 *   - Hidden tables that belong to no draft are garbage, whichever process or node made them.
 *
 * A preparation ends when it is not asked for during ONLINE_LEASE_MS, or when a statement alters or
 * rewrites its table. A namespace has one at a time.
 *
 * Threads: the store's, unless noted.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_ONLINE_H
#define DROVER_AGENT_STORE_ONLINE_ONLINE_H

#include "agent/store/namespace/turn.h"
#include "common/err.h"
#include "common/proto/sql.h"

#define ONLINE_LEASE_MS 5000

struct draft;
struct namespace;
struct store;

enum online_state {
	ONLINE_ABSENT,	 /* not being prepared */
	ONLINE_OCCUPIED, /* another change is being prepared */
	ONLINE_READING,
	ONLINE_BUILDING,
	ONLINE_STORING,
	ONLINE_CATCHING_UP,
	ONLINE_READY,
	ONLINE_FAILED,
	/* It cannot be prepared: the change's statements (script.h) need more than this one table,
	 * or rows have changed and cannot be converted one by one (script.by_row). */
	ONLINE_UNFIT,
};

struct online_progress {
	enum online_state state;
	unsigned percent;
	uint64_t age_ms, ready_for_ms;
	struct err err; /* ONLINE_FAILED */
};

enum online_verb {
	ONLINE_CONTINUE,
	ONLINE_START,	/* unless the namespace is occupied */
	ONLINE_REPLACE, /* in any case */
	ONLINE_CANCEL,
};

/* Any thread. Renews the lease of the script's preparation, and reports on it. `request` is
 * store_online_request() of the request that waits for it on this node, or 0. */
void store_online_ask(struct store *s, uint64_t ns, struct slice script, enum online_verb verb,
		      uint64_t request, struct online_progress *ret_progress);
uint64_t store_online_request(const struct sql_request *q);

/* Call it when the writer has opened the file, which may have hidden tables. */
int online_open(struct namespace *ns, struct err *e);
/* Ends the worker, whose file is going away. */
void online_stop(struct namespace *ns);

/* Schedules removal of hidden tables and space reclamation for after the open transaction. */
void online_tidy(struct namespace *ns);
/* Call it for each entry that is executed or applied. */
void online_note(struct namespace *ns, struct slice payload);

/* Appends the script that is being prepared for this request. false: there is none. */
bool online_script_of(struct namespace *ns, uint64_t request, struct buf *b);
bool online_awaits(struct namespace *ns, struct slice payload);
/* Brings the draft fully up to date, and begins the writer's transaction, which must not be open.
 * *ret_draft is valid until that ends; NULL: none is ready, or more than rows_max rows behind. */
int online_take(struct namespace *ns, uint64_t rows_max, const struct draft **ret_draft,
		struct err *e);
/* Both end the draft's preparation. */
void online_discard(struct namespace *ns, const struct draft *d);
void online_used(struct namespace *ns, const struct draft *d);

#endif
