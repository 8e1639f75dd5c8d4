/* The names of indexes and triggers on per-user tables (agent/request/per_user/route.h).
 *
 * SQLite has one set of these names for the whole file, but each user needs their own. So an index
 * `i` is stored as `i`, unless that belongs to another user's table; then it is `i@bob`. An index
 * that MySQL's syntax has created is `notes@bob.i`. The MySQL planner applies the same rule to
 * triggers (agent/planner/per_user.h).
 *
 * This module also finds and replaces the table's own name in the places that names.h leaves out.
 *
 * Invariant: a name never leads to an object on another user's table, except in an admin's DROP or
 * REINDEX where the admin has no such object. A computed argument of a table-valued pragma is not a
 * name in this sense: like those in sqlite_schema and pragma_index_list(), it is a stored name.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_SQL_OWN_NAMES_H
#define DROVER_AGENT_SQL_OWN_NAMES_H

#include "common/proto/sql.h"
#include "common/sql_object.h"

#define OWN_NAMES_SQL                                                                         \
	"SELECT type = 'trigger', name, tbl_name FROM sqlite_schema WHERE type IN ('index', " \
	"'trigger') AND sql NOT NULL AND tbl_name GLOB '*@?*'"

/* A request with one of these flags is from a restore or a dump, which must load whatever earlier
 * releases have accepted. */
#define OWN_NAMES_RESTORING (SQL_BRIEF | SQL_NO_FOREIGN_KEYS | SQL_DEFINE)

struct own_names {
	const char *user; /* without a host */
	bool admin;
	const char *table;	  /* a per-user table, on which CREATE is rewritten; or "" */
	const char *owner;	  /* what follows the @ in its stored name */
	struct sql_result stored; /* of OWN_NAMES_SQL */
};

/* A cheap check: does the text have a DROP INDEX, DROP TRIGGER, REINDEX or PRAGMA index_info with a
 * name, also as a function? Unlike the other statements with such a name, these do not fail for a
 * missing table. */
bool own_names_stand_alone(struct slice sql);
/* Finds the next pragma_index_info('name') or pragma_index_xinfo('name'), from *at on. */
bool own_names_next_described(struct slice sql, size_t *at, struct sql_object *ret_object);
/* false: the text certainly names no index or trigger, except in a PRAGMA. */
bool own_names_may_occur(struct slice sql);
/* The table of the user's index or trigger that was given this name; empty if there is none. */
struct slice own_names_table(const struct own_names *o, bool trigger, const char *name);
/* Appends the text with the stored names. Doing so twice changes nothing more. */
void own_names_put(const struct own_names *o, struct slice sql, struct buf *out);

/* Calls used() as names_used() does, and for the table of a PRAGMA, ANALYZE or REINDEX. Calls
 * stored() for each table in a new view, foreign key or trigger body. */
typedef void own_names_take(void *ctx, const char *name);
void own_names_tables(struct slice sql, own_names_take *used, own_names_take *stored, void *ctx);

#endif
