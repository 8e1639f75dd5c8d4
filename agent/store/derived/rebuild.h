/* Rebuilds the derived data of tables: generated columns, and the entries of indexes that depend on
 * this node's libraries (derived.h). What cannot be rebuilt is suspended: its definition is
 * weakened on this node, so that the stored rows are accepted (schema/suspend.h).
 *
 * All functions run inside the caller's transaction, with c->internal set.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_DERIVED_REBUILD_H
#define DROVER_AGENT_STORE_DERIVED_REBUILD_H

#include "agent/store/sqlite/connection.h"

/* An index whose entries may depend on the library, or a table with generated columns. */
struct rebuild_object {
	char *name, *table;
	struct buf declared;
	bool is_table;
	/* Results of rebuild_all(): */
	bool rebuilt, values_changed;
	bool suspended; /* also set by rebuild_list() */
	char reason[160];
};

struct derived_rebuild {
	struct connection *c;
	struct rebuild_object *objects; /* each table is followed by its indexes */
	size_t n;
};

enum rebuild_scope {
	REBUILD_EVERY,	   /* all tables, or the table of this name */
	REBUILD_SUSPENDED, /* tables with a suspension: all, or that of this table or index */
	REBUILD_INDEX,	   /* only the index of this name */
};

/* `name` may be NULL. Call rebuild_done() also after a failure. */
int rebuild_list(struct derived_rebuild *r, struct connection *c, enum rebuild_scope scope,
		 const char *name, struct err *e);
void rebuild_done(struct derived_rebuild *r);

/* Suspends the objects entirely, so that no row can make them fail. */
int rebuild_suspend_all(struct derived_rebuild *r, struct err *e);
int rebuild_all(struct derived_rebuild *r, struct err *e);

#endif
