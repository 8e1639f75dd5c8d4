/* Rewrites table names of the form `namespace.table` for SQLite.
 *
 * A namespace is a file of its own, and a transaction stays inside one. So a statement that names a
 * namespace runs there as a whole, and SQLite gets the statement without the namespace's name. A
 * name is rewritten only where a table name is expected (after FROM, JOIN, INTO, UPDATE, TABLE …),
 * and only if a namespace with that name exists; elsewhere t.c is a column.
 *
 * CREATE TABLE … WITH (TYPE = 'SHARED') means the same as CREATE TABLE, so the clause is removed.
 * With TYPE = 'USER' each user has a table of their own: `t` becomes `t@`, the definition for all
 * of them (agent/request/per_user/route.h).
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_SQL_NAMES_H
#define DROVER_AGENT_SQL_NAMES_H

#include "common/err.h"
#include "common/proto/sql.h"

typedef bool names_is_namespace(void *ctx, struct slice name);

/* A cheap check: false if there is certainly nothing to rewrite. `unqualified`: no namespace is
 * named. */
bool names_may_change(struct slice sql, bool unqualified);

/* Appends the rewritten statement to *out. namespace: in: empty, or where the previous statements
 * run; out: the one that this statement names. any: tables with an @ in their names may be used.
 * ERR_INVALID: it names another namespace; ERR_AUTH; ERR_UNSUPPORTED: unknown TYPE. */
int names_resolve(struct slice sql, names_is_namespace *is_namespace, void *ctx, bool any,
		  char namespace[SQL_NAMESPACE_MAX], struct buf *out, struct err *e);

/* Does the statement change or create something without naming its namespace? Such a statement must
 * not be moved to a namespace that is only named later. */
bool names_target_is_unqualified(struct slice sql);

/* For MySQL's clients, to whom a table without a qualifier is one of the session's database: finds
 * the namespace that the statement names, or "", whether it exists or not. *ret_unqualified: it
 * also has tables without one. ERR_INVALID: it names two. */
int names_survey(struct slice sql, char ret_namespace[SQL_NAMESPACE_MAX], bool *ret_unqualified,
		 struct err *e);

/* Calls take() for each existing table that the statements read, write, alter or drop. Those in
 * views, foreign keys and the bodies of triggers do not count. */
#define NAMES_TABLE_BYTES 200
void names_used(struct slice sql, void (*take)(void *ctx, const char *name), void *ctx);

/* false: the text has only queries. */
bool names_may_write(struct slice sql);

/* Appends the statement with table@user instead of the table, whose name is kept as an alias.
 * ERR_UNSUPPORTED: it would give other users access to that table (through a view, the body of a
 * trigger, a foreign key or a new name), or drop only this user's. */
int names_own(struct slice sql, const char *table, const char *user, struct buf *out,
	      struct err *e);

/* Is it exactly DROP TABLE [IF EXISTS] name? */
bool names_dropped(struct slice sql, char *ret_name, size_t size);

#endif
