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
#ifndef DROVER_AGENT_STORE_SCHEMA_HELD_H
#define DROVER_AGENT_STORE_SCHEMA_HELD_H

#include "agent/store/schema/schema.h"

struct held {
	char *name;
	uint64_t table;	 /* table_hash */
	uint64_t client; /* who has it */
	bool all;	 /* FLUSH TABLES WITH READ LOCK: no definition may change */
	bool alone;	 /* a WRITE lock, beside which there is no other */
};

/* Fills s->held. */
int held_load(struct schema *s, struct err *e);
void held_forget(struct schema *s);

/* Do clients other than this one have any? */
bool held_by_others(const struct schema *s, uint64_t client);
/* May it lock what it reads in this table? */
int held_check_query(struct schema *s, uint64_t table, uint64_t client, struct err *e);
/* May it change these definitions? */
int held_check_text(const struct schema *s, struct slice sql, uint64_t client, struct err *e);
/* Returns ERR_LOCKED. */
int held_refuse(const struct held *h, struct err *e);

#endif
