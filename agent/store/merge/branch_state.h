/* Shared by branch.c (the state), branch_write.c (one write) and branch_steps.c (requests and
 * transactions). */
#ifndef DROVER_AGENT_STORE_MERGE_BRANCH_STATE_H
#define DROVER_AGENT_STORE_MERGE_BRANCH_STATE_H

#include "agent/store/merge/assignments.h"
#include "agent/store/merge/branch.h"
#include "agent/store/merge/target.h"
#include "agent/store/namespace/state.h"
#include "agent/store/run/reader.h"
#include "agent/store/sqlite/overlay.h"

struct branch_transaction;

struct branch {
	struct branch_options o;
	struct reader *reader;
	/* The state. */
	struct reader_view *base;
	struct frames frames;
	struct overlay *overlay; /* NULL: there is no state */
	struct store store;	 /* with one namespace, whose file is the overlay */
	struct namespace ns;
	struct connection reading; /* sees only what the writer has committed */
	struct targets targets;
	struct assignments assignments;
	uint64_t base_index, base_us;
	uint64_t oldest;  /* the first transaction of the queue that the base lacks */
	uint64_t time_us; /* of the last write */
	uint64_t version; /* rises when the state changes */
	/* The writer's open transaction. */
	struct buf records; /* of its current request */
	struct buf changes; /* of all its requests (queued.h) */
	struct buf answer;
	struct branch_transaction *writing; /* NULL: none, or a single request */
	struct branch_transaction *transactions;
	uint32_t transactions_n;
};

/* branch.c */
void branch_drop_state(struct branch *b);

/* branch_write.c. Runs a request's statements in the open transaction, and adds to `changes` and
 * sets `answer`. A failure undoes the request. Returns false if it has undone the whole
 * transaction.
 */
bool branch_write(struct branch *b, struct store_request *r, int64_t *ret_changes,
		  int64_t *ret_last_rowid);
/* Ends the open transaction. A failure is in r->status. */
enum branch_outcome branch_commit(struct branch *b, struct store_request *r,
				  const struct branch_write *write);
void branch_roll_back(struct branch *b);

/* branch_steps.c */
void branch_end_transactions(struct branch *b);

#endif
