/* How the store executes and applies schema changes of large tables (online.h).
 *
 * On the leader such a request comes to the writer twice, each time alone and with its table
 * emptied (swap.h). The first time is a trial, which is undone. It reports the errors that do not
 * depend on rows, and yields the script: the statements that decide the table's contents
 * (script.h). The caller has that prepared on all nodes, and submits the request again; then the
 * table gets the B-trees of the prepared result, the draft (draft.h).
 *
 * Of what the statements do, only the table's AUTOINCREMENT counter depends on the missing rows. So
 * the entry of a change that copies the table ends with its value.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_REQUEST_H
#define DROVER_AGENT_STORE_ONLINE_REQUEST_H

#include "agent/store/online/online.h"
#include "agent/store/online/script.h"
#include "agent/store/run/run.h"

struct online_run {
	char table[LOGGED_NAME_BYTES]; /* "": the request is an ordinary one */
	const struct draft *draft;     /* NULL: the trial */
	struct buf
		checks; /* the texts of foreign key checks, each with its NUL, for the new table */
};

bool online_is_vacuum(const struct sql_request *q);
/* Whether this is a VACUUM whose work has begun. Its plan must not count as outdated: the work
 * would start again after every schema change, and might never end. */
bool online_continues_vacuum(struct namespace *ns, struct store_request *r);
/* Fills *o. `first`: the log entry is still empty. If it sets r->status, the request is not to run
 * now. An error concerns the batch. */
int online_admit(struct namespace *ns, struct store_request *r, bool first, struct online_run *o,
		 struct err *e);
/* Instead of run_request(). A successful trial ends with ERR_BUSY. */
int online_run(struct run *run);
/* Handles a SELECT or PRAGMA foreign_key_check within the schema change. Running it would find the
 * table empty. */
int online_query(struct run *run, struct statement *st, struct err *e);

/* Applies a committed entry, with its draft if there is one. */
int online_apply(struct namespace *ns, struct slice payload, uint64_t index,
		 struct applied *ret_applied, struct err *e);
/* Call it before a schema statement is executed or applied: swap_before_drop(). */
int online_before_drop(void *namespace, struct slice text, struct err *e);

#endif
