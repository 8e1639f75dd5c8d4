/* What an account may do in the databases of a migration, as SHOW GRANTS has it. Roles, patterns
 * and partial revokes are resolved. In doubt, the result has fewer privileges than the account.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_RIGHTS_H
#define DROVER_CONSOLE_DATA_MIGRATE_RIGHTS_H

#include "common/proto/privileges.h"
#include "console/data/migrate/migration.h"

#include <jansson.h>

/* A server's administrative privileges, in the bits above those of enum privilege. */
enum right {
	RIGHT_PROCESS = 1 << 22,
	RIGHT_RELOAD = 1 << 23,
	RIGHT_SUPER = 1 << 24,
	RIGHT_READ_LOG = 1 << 25,
	RIGHT_SHOW_ROUTINE = 1 << 26,
	RIGHT_SET_DEFINER = 1 << 27,
	RIGHT_IGNORE_READ_ONLY = 1 << 28,
	RIGHT_CREATE_USER = 1 << 29,
	RIGHT_GRANT = 1 << 30,
};

struct rights {
	bool patterns; /* as rights_have_patterns() */
	bool unranked; /* any one of the matching patterns may apply, as in MySQL with a role */
	uint32_t global;
	uint32_t of[MIGRATION_DATABASES_MAX]; /* with the global ones */
	/* For each database, an object that maps table names to privilege bits; may be NULL. */
	json_t *tables[MIGRATION_DATABASES_MAX];
	/* The keys describe its other grants in these databases: on columns and routines, and those
	 * of patterns that overlap. */
	json_t *others;
};

/* Counts all roles that the account could activate. If `user` is NULL, it reads the session's own
 * rights, with the active roles. Call rights_done() after a failure too. */
int rights_read(const struct migration *m, struct remote *r, const char *user, const char *host,
		struct rights *ret_rights, struct err *e);
void rights_done(struct rights *rights);

/* Whether _ and % are wildcards in the database names of this side's grants. */
int rights_have_patterns(struct remote *r, bool *ret_patterns, struct err *e);
/* Appends "GRANT … ON … TO account" for exactly this database, or one of its tables. With
 * `patterns`, such a grant supersedes the account's less specific ones. */
void rights_put_grant(uint32_t set, const char *database, const char *table, bool patterns,
		      const char *account, struct buf *b);

#endif
