/* Says what one statement in the log (RECORD_TEXT, in SQLite's dialect) does, and to which table.
 *
 * This is the only module that parses such statements; scripts/check_modules enforces that. Logs,
 * backups and change files of every release have them, so no form may ever be removed.
 *
 * A single statement does not show what a transaction has done to a table's rows and columns, for
 * example when it rebuilds the table. Use table_event.h for that.
 *
 * Any text is accepted. One that is not understood is LOGGED_UNKNOWN.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_LOGGED_SQL_H
#define DROVER_COMMON_PROTO_LOGGED_SQL_H

#include "common/buf.h"

#define LOGGED_NAME_BYTES 512

enum logged_verb {
	LOGGED_UNKNOWN,
	LOGGED_CREATE_TABLE,
	LOGGED_CREATE_VIRTUAL,
	LOGGED_DROP_TABLE,
	LOGGED_RENAME_TABLE,
	LOGGED_ADD_COLUMN,
	LOGGED_DROP_COLUMN,
	LOGGED_RENAME_COLUMN,
	LOGGED_REDEFINE, /* it replaces the table's text (agent/store/schema/text.h) */
	LOGGED_CREATE_VIEW,
	LOGGED_DROP_VIEW,
	LOGGED_CREATE_INDEX,
	LOGGED_DROP_INDEX,
	LOGGED_RENAME_INDEX,
	LOGGED_CREATE_TRIGGER,
	LOGGED_DROP_TRIGGER,
	/* Rows that each node computes itself, also in SQLite's own tables: */
	LOGGED_INSERT,
	LOGGED_UPDATE,
	LOGGED_DELETE,
	LOGGED_TRUNCATE, /* a DELETE without a condition */
	LOGGED_PRAGMA,
	LOGGED_MAINTAIN, /* ANALYZE, REINDEX */
	LOGGED_VACUUM,
	LOGGED_SELECT, /* a check of an online schema change */
};

/* A name that the statement lacks is empty, and one that is too long is cut. */
struct logged_sql {
	enum logged_verb verb;
	char table[LOGGED_NAME_BYTES];	/* or view; DROP INDEX and DROP TRIGGER do not name it */
	char object[LOGGED_NAME_BYTES]; /* a column, index or trigger */
	char new_name[LOGGED_NAME_BYTES];
};

void logged_sql_read(struct slice sql, struct logged_sql *ret_statement);

/* Whether it changes a table's columns or definition, apart from its name. */
static inline bool logged_sql_alters(const struct logged_sql *s)
{
	return s->verb >= LOGGED_ADD_COLUMN && s->verb <= LOGGED_REDEFINE;
}

static inline bool logged_sql_writes(const struct logged_sql *s)
{
	return s->verb >= LOGGED_INSERT && s->verb <= LOGGED_TRUNCATE;
}

static inline bool logged_sql_writes_counters(const struct logged_sql *s)
{
	return logged_sql_writes(s) && slice_is(slice_str(s->table), "sqlite_sequence");
}

/* Whether wanted() accepts any of its words, names and strings. */
bool logged_sql_mentions(struct slice sql, bool (*wanted)(const void *ctx, struct slice name),
			 const void *ctx);
bool logged_sql_has_query(struct slice sql);
/* Whether a value may depend on several rows, through a window or a group. */
bool logged_sql_combines_rows(struct slice sql);

#endif
