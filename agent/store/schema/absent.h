/* Finds the value by which SQLite's preupdate hook reports a column that a stored row lacks.
 *
 * A row written before ALTER TABLE … ADD COLUMN … DEFAULT does not contain the new column. When
 * such a row is copied in its stored form, sqlite3_preupdate_new returns NULL for the column,
 * although a reader sees the default. SQLite uses one static NULL value for this, and no function
 * distinguishes it from other NULLs. So this module copies such a row once, in memory, and takes
 * the address of that value.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_ABSENT_H
#define DROVER_AGENT_STORE_SCHEMA_ABSENT_H

#include <sqlite3.h>

#include "common/err.h"

/* Use the value only to compare addresses. ERR_UNSUPPORTED: this SQLite version reports missing
 * columns differently. */
int absent_value(const sqlite3_value **ret_value, struct err *e);
bool absent_is(const sqlite3_value *v); /* after absent_value() has succeeded */

/* What a reader sees instead, in a column declared as TYPE DEFAULT (VALUE). NULL: no stored row can
 * lack the column. Free it with sqlite3_value_free(). */
sqlite3_value *absent_default(const char *declaration);

#endif
