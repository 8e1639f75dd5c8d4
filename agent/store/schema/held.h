/* Tables that a MySQL session has locked for longer than a transaction: LOCK TABLES.
 *
 * Such a lock is a hidden table (common/mysql/temporary.h), whose columns name the client and the
 * locked tables. So it is replicated, and holds whichever node leads; it ends when that table is
 * dropped. Until then other clients' writes to the locked tables, and DDL that names them, are
 * blocked (ERR_LOCKED): they wait as for open transactions. So do locking reads, for a WRITE lock;
 * other reads never wait.
 *
 * A lock on a view or a virtual table also locks the tables that hold its rows.
 *
 * Threads: the store's. */
#ifndef DROVER_AGENT_STORE_SCHEMA_HELD_H
#define DROVER_AGENT_STORE_SCHEMA_HELD_H

#include "agent/store/schema/schema.h"

struct held {
	char *name;
	uint64_t table;	 /* table_hash */
	uint64_t client; /* the lock holder */
	bool all;	 /* FLUSH TABLES WITH READ LOCK: no definition may change */
	bool alone;	 /* a WRITE lock, which is exclusive */
};

/* Fills s->held. */
int held_load(struct schema *s, struct err *e);
void held_forget(struct schema *s);

/* Whether any other client holds a table lock. */
bool held_by_others(const struct schema *s, uint64_t client);
/* Checks that the client may do a locking read of this table. */
int held_check_query(struct schema *s, uint64_t table, uint64_t client, struct err *e);
/* Checks that the client may run this schema change. */
int held_check_text(const struct schema *s, struct slice sql, uint64_t client, struct err *e);
/* Returns ERR_LOCKED. */
int held_refuse(const struct held *h, struct err *e);

#endif
