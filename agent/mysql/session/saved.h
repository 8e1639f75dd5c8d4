/* The state of a proxy's session as items (common/proto/relay.h), from which another node can
 * restore it. After each command, only the items that have changed are encoded.
 *
 * Nodes of different releases exchange them. A new field goes at the end of its item, where older
 * nodes ignore it. scripts/check_saved fails if a field of a session is neither in SESSION_STATUS
 * nor in its own list of what happens to each field when the session moves.
 *
 * Threads: the one that owns the session.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_SAVED_H
#define DROVER_AGENT_MYSQL_SESSION_SAVED_H

#include "agent/planner/context/variables.h"

struct mysql_prepared;
struct mysql_session;

enum saved_key {
	SAVED_TICKET, /* belongs to the wire layer */
	SAVED_RECORD, /* failover.h */
	SAVED_STATUS, /* database, counts, options of transactions, warnings */
	/* All variables. From feature level 5 on it has only their named_collation, and each
	 * variable is an item of its own (SAVED_VARIABLE). */
	SAVED_VARIABLES,
	SAVED_PREPARED = 16, /* plus the statement's id */
};
/* A variable's key is this plus its position, so that setting one does not resend the others. */
#define SAVED_VARIABLE (1ull << 33)

/* An empty value removes the item. */
typedef void saved_take(struct mysql_session *s, uint64_t key, struct slice value);

struct saved {
	saved_take *take;
	struct buf record, status; /* as the proxy has them */
	struct buf value;	   /* scratch */
	bool splits_variables;	   /* every node understands SAVED_VARIABLE; set by the owner */
	struct buf hashes;	   /* a u64 for each variable that the proxy has */
	uint32_t unfinished_n;	   /* prepared statements with unfetched rows or unused long data */
	struct buf removed;	   /* the ids of prepared statements that the proxy still has */
	bool failed;		   /* for lack of memory, a change has not been passed on */
};

void saved_init(struct saved *v, saved_take *take);
void saved_done(struct saved *v);
/* Passes the record to take() if it has changed. Also in the middle of a command. */
void saved_put_record(struct mysql_session *s);
/* The same for all items, when the session is idle. */
void saved_put_all(struct mysql_session *s);
/* Makes the next saved_put_all pass on every item. */
void saved_touch_all(struct mysql_session *s);
/* Call it before a prepared statement is freed. */
void saved_forget(struct saved *v, const struct mysql_prepared *p);

/* Items that are being restored; all zero at first. */
struct restoring {
	struct variables variables; /* they point into the items */
	struct variable each[VARIABLES_MAX];
};
/* Call the first for each item, by rising key, and then the second. The items must have come from a
 * node. false: they cannot be restored here. */
bool saved_restore(struct mysql_session *s, struct restoring *to, uint64_t key, struct slice value);
bool saved_restored(struct mysql_session *s, struct restoring *to);

#endif
