/* Finds the tables with an @ in their names that a statement uses. `notes@alice` is Alice's own
 * table (agent/request/per_user/route.h); without this check, any client could read it by naming
 * it.
 *
 * SQLite accepts a table name in any kind of quotes, even single ones, and not only after FROM:
 * also in `x IN notes`, in parentheses, and as the content of a full-text index. An @ in other
 * places belongs to a text or a column name and is ignored.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_SQL_PRIVATE_H
#define DROVER_AGENT_SQL_PRIVATE_H

#include "common/buf.h"

/* Whether take() returns true for one of these tables; stops at the first. take NULL: whether there
 * are any. The name is passed without quotes. */
bool private_named(struct slice sql, bool (*take)(void *ctx, struct slice name), void *ctx);
/* The same for all tables, and the names that only look like one, such as those of WITH queries. */
bool private_tables(struct slice sql, bool (*take)(void *ctx, struct slice name), void *ctx);

/* Is it a table like notes@alice of another user? notes@ belongs to nobody. Of MySQL's name@host,
 * only the name counts. */
bool private_is_others(const char *user, struct slice table);

/* A cheap check: false if the statement certainly names no temporary table of a MySQL session
 * (common/mysql/temporary.h), nor the function behind CHECK TABLE. */
bool private_may_be_hidden(struct slice sql);
/* Does the statement name the function behind CHECK TABLE, whose argument could be any table? */
bool private_checks_table(struct slice sql);
/* Does it name a temporary table, or its index or trigger, other than those that begin with `own`?
 * NULL: none is allowed. */
bool private_temporary(struct slice sql, const char *own);

#endif
