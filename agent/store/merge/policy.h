/* The conflict policies of tables and columns.
 *
 * They are stored by name. A column has its own policy, or else its table's, or else
 * POLICY_LAST_WRITER. A table's POLICY_ADD applies only to its countable columns. The users' tables
 * of a per-user table share the policies of its definition.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_POLICY_H
#define DROVER_AGENT_STORE_MERGE_POLICY_H

#include "agent/store/merge/target.h"

/* Sets the policies in a target that has its columns. */
int policies_load(struct namespace *ns, struct target *s, struct err *e);

/* `column` is empty for the table, and `policy` to remove one. The tables must exist. ERR_SQL,
 * ERR_UNSUPPORTED: it could have no effect. */
int policy_set(struct targets *all, struct slice table, struct slice column, struct slice policy,
	       struct err *e);

/* Call it for each schema change of a transaction: policies follow their table or column. */
int policies_follow(struct namespace *ns, struct slice table, const struct table_change *change,
		    struct err *e);
/* … and this at its end: removes those whose table or column no longer exists. */
int policies_expire(struct namespace *ns, struct err *e);

#endif
