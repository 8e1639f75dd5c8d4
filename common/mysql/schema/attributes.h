/* What MySQL records about a view, trigger or routine besides its text: its definer, and the
 * settings of the session that created it. They are stored as MARK_ATTRIBUTES in SQLite's
 * definition, from FEATURE_APPLICATIONS on.
 *
 * Invariants:
 *   - Only the mark gives an object a definer. One without it runs with its caller's privileges,
 *     even if its text says SQL SECURITY DEFINER.
 *   - Only an admin can store another definer than their own account: ddl/definer.h checks MySQL's
 *     statements, and other users cannot write the mark in SQLite's dialect.
 *   - The definer need not have an account. users_definer() says whose privileges apply then.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_SCHEMA_ATTRIBUTES_H
#define DROVER_COMMON_MYSQL_SCHEMA_ATTRIBUTES_H

#include "common/mysql/parse/tree.h"

enum view_algorithm { VIEW_UNDEFINED, VIEW_MERGE, VIEW_TEMPTABLE };

/* All zero: the object has none. */
struct attributes {
	const char *definer; /* as an account (common/proto/account.h); NULL: none */
	/* A trigger that an admin created without mysql_compat, for a definer that had no account.
	 * As in earlier releases, its callers need no privileges for it. */
	bool anonymous;
	bool invoker;	    /* SQL SECURITY INVOKER */
	uint8_t algorithm;  /* of a view: enum view_algorithm */
	bool lists_columns; /* a view has names in parentheses */
	/* The rest is recorded only with mysql_compat or a DEFINER clause. The collations are the
	 * default one of character_set_client, collation_connection, and the database's. */
	uint16_t client, connection, database;
	int64_t created_s;
};

/* The account whose privileges apply inside the object, if it exists. NULL: the caller's do. */
static inline const char *attributes_runs_as(const struct attributes *a)
{
	return a->invoker ? NULL : a->definer;
}

/* Reads SQLite's definition of an object. A damaged mark counts as none. false: no memory. */
bool attributes_read(struct slice sql, struct ast_memory *memory, struct attributes *ret);
const char *attributes_algorithm(enum view_algorithm algorithm); /* "MERGE" */
/* Appends the mark, if there are attributes. */
void attributes_write(const struct attributes *a, struct buf *b);

#endif
