/* Finds the columns that a branch's updates assign. A replica may show an outdated value, so an
 * assignment matters even if it leaves the value as it is there.
 *
 * SQLite's hook does not report them, but its authorizer does. So the hook notes which statements
 * are running, and these are compiled once more afterwards. Only a statement's own rows count, not
 * those of SQLite's triggers and foreign keys.
 *
 * Threads: the branch's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_ASSIGNMENTS_H
#define DROVER_AGENT_STORE_MERGE_ASSIGNMENTS_H

#include "agent/store/merge/target.h"

struct assignments {
	struct capture *capture;
	/* For each row record of the request, in order: its offset and, for an update, the
	 * statements that were running. */
	struct buf rows;
	size_t next;	       /* the offset in `rows` of the first that was not looked up */
	struct buf statements; /* the texts that `rows` refer to */
	struct buf compiled;   /* the last of these that was compiled, */
	struct buf columns;    /* and what it assigns: pairs of a table and a column */
	bool compiles;
};

/* Replaces the connection's authorizer, so call assignments_done() only after it is closed. From
 * now on the capture keeps the updates that change nothing. */
void assignments_init(struct assignments *a, struct capture *capture);
void assignments_done(struct assignments *a); /* all zeros are fine */

/* Call it when the capture starts a payload. */
void assignments_clear(struct assignments *a);
/* Sets one flag for each of the target's columns, for the update whose record ends at this offset
 * of the payload. Offsets must ascend. */
int assignments_find(struct assignments *a, size_t record_end, const struct target *s,
		     bool *ret_assigned, struct err *e);

#endif
