/* Tables that a session of MySQL's has locked for longer than a transaction: LOCK TABLES.
 *
 * Such a lock is a hidden table (common/mysql/temporary.h), whose columns name the client and the
 * locked tables. So it is replicated, and holds whichever node leads; it ends when that table is
 * dropped. Until then nobody else's writes to the locked tables, and no definition that names them,
 * are admitted (ERR_LOCKED): they wait as for open transactions. So do queries that lock what they
 * read, for a WRITE lock; others never wait.
 *
 * A lock on a view or a virtual table also locks the tables that hold its rows.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_LOCK_HELD_H
#define DROVER_AGENT_STORE_LOCK_HELD_H

#include "agent/store/schema.h"

struct locks;
struct write_set;

struct held {
	char *name;
	uint64_t table;	 /* relations_hash */
	uint64_t client; /* who has it */
	bool all;	 /* FLUSH TABLES WITH READ LOCK: no definition may change */
	bool alone;	 /* a WRITE lock, beside which there is no other */
};

/* Fills s->held. */
int held_load(struct schema *s, struct err *e);
void held_forget(struct schema *s);

/* Do clients other than this one have any? */
bool held_by_others(const struct schema *s, uint64_t client);
/* May this client write these rows? */
int held_check(const struct schema *s, const struct write_set *t, uint64_t client, struct err *e);
/* May it lock what it reads in this table? */
int held_check_query(struct schema *s, uint64_t table, uint64_t client, struct err *e);
/* May it change these definitions? */
int held_check_text(const struct schema *s, struct slice sql, uint64_t client, struct err *e);
/* May it have the locks that it has just made? */
int held_check_new(struct schema *s, const struct locks *l, uint64_t client, struct err *e);

#endif
