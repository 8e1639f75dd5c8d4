/* Finds what a statement in the log (RECORD_TEXT, in SQLite's SQL) does to which table or view.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_SQL_CHANGE_H
#define DROVER_COMMON_SQL_CHANGE_H

#include "common/sql_object.h"

enum sql_change_kind {
	SQL_CHANGE_NONE, /* it concerns no single table */
	SQL_CHANGE_CREATE,
	SQL_CHANGE_DROP,
	SQL_CHANGE_TRUNCATE,
	SQL_CHANGE_ALTER,
	SQL_CHANGE_RENAME,
	SQL_CHANGE_OBJECT, /* an index or trigger; only CREATE names the table */
	SQL_CHANGE_ROWS,   /* rows that each node computes itself */
};

/* Names that the statement lacks, or that are too long, are empty. */
struct sql_change {
	enum sql_change_kind kind;
	char table[SQL_OBJECT_NAME_BYTES];
	char new_name[SQL_OBJECT_NAME_BYTES]; /* RENAME */
	char object[SQL_OBJECT_NAME_BYTES];   /* OBJECT */
};

void sql_change_of(struct slice sql, struct sql_change *ret_change);

#endif
