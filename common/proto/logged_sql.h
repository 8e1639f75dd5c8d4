/* Says what one statement in the log (RECORD_TEXT, in SQLite's dialect) does, and to which table.
 *
 * This is the only module that parses such statements; scripts/check_modules enforces that. Logs,
 * backups and change files of every release have them, so no form may ever be removed.
 *
 * A single statement does not show what a transaction has done to a table's rows and columns, for
 * example when it rebuilds the table. Use table_event.h for that.
 *
 * Any text is accepted. One that is not understood is VERB_UNKNOWN.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_LOGGED_SQL_H
#define DROVER_COMMON_PROTO_LOGGED_SQL_H

#include "common/buf.h"

#define LOGGED_NAME_BYTES 512

enum logged_verb {
	VERB_UNKNOWN,
	VERB_CREATE_TABLE,
	VERB_CREATE_VIRTUAL,
	VERB_DROP_TABLE,
	VERB_RENAME_TABLE,
	VERB_ADD_COLUMN,
	VERB_DROP_COLUMN,
	VERB_RENAME_COLUMN,
	VERB_REDEFINE,	/* it replaces the table's text (agent/store/schema/text.h) */
	VERB_CONSTRAIN, /* it adds or drops NOT NULL or CHECK, from SQLite 3.53 on */
	VERB_CREATE_VIEW,
	VERB_DROP_VIEW,
	VERB_CREATE_INDEX,
	VERB_DROP_INDEX,
	VERB_RENAME_INDEX,
	VERB_CREATE_TRIGGER,
	VERB_DROP_TRIGGER,
	/* Rows that each node computes itself, also in SQLite's own tables: */
	VERB_INSERT,
	VERB_UPDATE,
	VERB_DELETE,
	VERB_TRUNCATE, /* a DELETE without a condition */
	VERB_PRAGMA,
	VERB_MAINTAIN, /* ANALYZE, REINDEX */
	VERB_VACUUM,
	VERB_SELECT, /* a check of an online schema change */
};

/* A name that the statement lacks is empty, and one that is too long is cut. */
struct logged_sql {
	enum logged_verb verb;
	char table[LOGGED_NAME_BYTES]; /* or view; DROP INDEX and DROP TRIGGER do not name it */
	/* A column, index or trigger; or the table whose counter or statistics it writes. */
	char object[LOGGED_NAME_BYTES];
	char new_name[LOGGED_NAME_BYTES];
};

void logged_sql_read(struct slice sql, struct logged_sql *ret_statement);

/* Whether it changes a table's columns or definition, apart from its name. */
static inline bool logged_sql_alters(const struct logged_sql *s)
{
	return s->verb >= VERB_ADD_COLUMN && s->verb <= VERB_REDEFINE;
}

static inline bool logged_sql_writes(const struct logged_sql *s)
{
	return s->verb >= VERB_INSERT && s->verb <= VERB_TRUNCATE;
}

/* Whether it writes one of SQLite's own tables, which have rows for the tables of clients. */
static inline bool logged_sql_writes_catalog(const struct logged_sql *s)
{
	return logged_sql_writes(s) && slice_begins_nocase(slice_str(s->table), "sqlite_");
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
