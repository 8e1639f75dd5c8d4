/* What a logged statement means for one database.
 *
 * Only tokens are read, because other databases may use syntax that the parser lacks. A statement
 * that is not recognized counts as a write. Pure.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BINLOG_STATEMENT_H
#define DROVER_CONSOLE_DATA_MIGRATE_BINLOG_STATEMENT_H

#include "console/data/migrate/binlog/query.h"

enum binlog_effect {
	/* These are the same for all databases. */
	LOGGED_BEGIN,
	LOGGED_COMMIT,
	LOGGED_ROLLBACK,
	LOGGED_SAVEPOINT,
	LOGGED_ROLLBACK_TO,
	LOGGED_XA_START,
	LOGGED_XA_END,
	LOGGED_XA_COMMIT,
	LOGGED_XA_ROLLBACK,
	LOGGED_ACCOUNTS,

	LOGGED_NOTHING,
	LOGGED_TEMPORARY, /* creates a temporary table in this database */
	LOGGED_SCHEMA,
	LOGGED_WRITE,
	/* A write to another database, which could reach this one through a trigger, a view or a
	 * function. */
	LOGGED_WRITE_ELSEWHERE,
	LOGGED_DROP_DATABASE,
	LOGGED_ACROSS, /* a schema change that also involves another database */
	/* Moves the rows of a partition or a tablespace without logging them. */
	LOGGED_MOVES_ROWS,
};

/* q->sql is UTF-8. `text` is cleared, and gets a savepoint's name, an XA identifier, or the part of
 * a schema change that concerns the database, unless q->sql will do. */
enum binlog_effect binlog_statement_effect(const struct binlog_query *q, const char *database,
					   bool folds_case, struct buf *text);

/* `folds_case`: the source has lower_case_table_names. */
bool binlog_is_database(struct slice name, const char *database, bool folds_case);

#endif
