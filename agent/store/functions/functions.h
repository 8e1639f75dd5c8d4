/* The SQL functions of every connection of the store, in addition to SQLite's own.
 *
 * Those whose names begin with `my_` do what MySQL's functions and operators do (argument.h);
 * agent/planner puts them into the statements of MySQL's clients. The others are older, for all
 * clients: functions that MySQL has and SQLite lacks.
 *
 * Other nodes may be older and open the same tables: stored definitions may use them only in
 * defaults and triggers, from feature level 3 on. So a function and its arguments must never be
 * removed. They may return the time or random values, because drover replicates rows, not
 * statements. Times are UTC, like SQLite's own CURRENT_TIMESTAMP.
 *
 * Threads: as the connection's. */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_FUNCTIONS_H
#define DROVER_AGENT_STORE_FUNCTIONS_FUNCTIONS_H

#include "common/err.h"

#include <sqlite3.h>
#include <stddef.h>
#include <stdint.h>

#ifndef SQLITE_RESULT_SUBTYPE
#define SQLITE_RESULT_SUBTYPE 0x001000000 /* the library may be newer than its header */
#endif

/* Also registers the collations my_ci, my_unicode_ci and my_swedish_ci, which ignore case and
 * accents (common/mysql/letters.h), and my_bin (text_compare). */
int functions_register(sqlite3 *db, struct err *e);

/* One function in the tables of the source files, which end with a row without a name. */
struct function_row {
	const char *name;
	int arguments; /* -1: any number */
	void (*call)(sqlite3_context *c, int n, sqlite3_value **values);
	const char *word; /* distinguishes functions that share an implementation */
	bool changes;	  /* not deterministic */
};
int functions_add(sqlite3 *db, const struct function_row *rows, struct err *e);
extern const struct function_row released_functions[];
extern const struct function_row time_functions[];
extern const struct function_row schema_functions[];

/* The `my_` functions. */
extern const struct function_row number_functions[];
extern const struct function_row cast_functions[];
extern const struct function_row math_functions[];
extern const struct function_row text_functions[];
extern const struct function_row list_functions[];
extern const struct function_row pattern_functions[];
extern const struct function_row hash_functions[];
extern const struct function_row moment_functions[];
extern const struct function_row calendar_functions[];
extern const struct function_row identifier_functions[];
extern const struct function_row sformat_functions[];
/* my_unlocked(table, rowid) returns the result of this thread's `ask`, or 1 if none is set. */
typedef bool functions_is_unlocked(void *ctx, const char *table, int64_t rowid);
void functions_ask_locks(functions_is_unlocked *ask, void *ctx);
/* my_duplicate(table, whole_row, key…) is 0, and reports the row with this rowid or primary key to
 * the calling thread's `watch` (transaction/duplicates.h). If that returns false, it fails. */
typedef bool functions_duplicate(void *ctx, const char *table, bool whole_row, sqlite3_value **key,
				 int key_n);
void functions_watch_duplicates(functions_duplicate *watch, void *ctx);
extern const struct function_row lock_functions[];
/* my_store(value, type, column, row): the value as a column of that type stores it, or MySQL's
 * error. `type`: 'int(10) unsigned', 'varchar(20)', 'enum(''a'',''b'') ci' as common/mysql/stored.h
 * defines it; with `ignore` appended, values are clamped to the nearest valid one; with `required`
 * NULL becomes 0 or ''. `column`: '`main`.`t`.`a`', and `row`, from 1, appear in errors; 0: the
 * rows are counted. */
extern const struct function_row store_functions[];
/* Also my_check(value, condition, message): the value, or the error if the condition is false. */
/* my_dumped(value, classes, column): the value, or an error if a dump would not restore it
 * (common/dump_value.h). */
extern const struct function_row dumped_functions[];
/* my_keep(list, rowid) is true and remembers the row for a later statement of
 * the request. There my_kept(list) returns the rowids as a JSON array, and empties the list.
 * my_keep(list) forgets what a failed request has left, and is NULL. There are eight lists.
 * my_fail(literal) ends the statement with that error (common/mysql/condition.h), and
 * precondition_failed() with REASON_PRECONDITION. */
int functions_register_keep(sqlite3 *db, struct err *e);
/* my_number(row, table): the AUTOINCREMENT value for a row of an INSERT; `row` counts the
 * statement's rows from 1. If a row was ignored, or updated an existing one, the next row gets its
 * value. NULL if the table has triggers: SQLite then numbers the rows. */
int functions_register_numbering(sqlite3 *db, struct err *e);
/* my_variable(place, value) sets one of VARIABLES_ASSIGNED_MAX slots and returns the value;
 * my_variable(place) reads the slot. A request begins by filling the slots that it uses. Triggers
 * give the name of a setting (local.h) that holds the slot; without one, the variable lasts for the
 * statement. */
#define VARIABLES_ASSIGNED_MAX 32
int functions_register_variable(sqlite3 *db, struct err *e);
/* For a statement that may be run again. From the mark on, this thread remembers the old values of
 * the slots, until variable_keep(). variable_undo() restores them. */
void variable_mark(void);
void variable_undo(void);
void variable_keep(void);
#endif
