/* The names under which the temporary tables of MySQL's sessions are stored.
 *
 * Such a table is an ordinary, replicated one, called drover_temp_PROCESS_CONNECTION_NUMBER_name:
 * the node's process, its connection, and how many the session has made before. Nothing lists names
 * that begin with drover_, backups leave them out, and the feed of changes does not tell of them.
 * Making and dropping such a table disturbs no other client: it needs no lock, ends no transaction
 * and makes nobody read definitions again. agent/mysql/session/temporary.h tells how long they
 * live.
 *
 * Pure.
 */
#ifndef DROVER_COMMON_MYSQL_TEMPORARY_H
#define DROVER_COMMON_MYSQL_TEMPORARY_H

#include "common/buf.h"

#define TEMPORARY_PREFIX "drover_temp_"
#define TEMPORARY_PROCESS_AT (sizeof TEMPORARY_PREFIX - 1)
#define TEMPORARY_CONNECTION_AT (TEMPORARY_PROCESS_AT + 17)
#define TEMPORARY_NUMBER_AT (TEMPORARY_CONNECTION_AT + 9)
#define TEMPORARY_NAME_AT (TEMPORARY_NUMBER_AT + 7)

/* The name, after the prefix and numbers, of a table that represents table locks
 * (agent/store/schema/held.h). No client can use this name. */
#define TEMPORARY_LOCK " lock"

/* Whether the name is that of a temporary table, or of its index or trigger. Ignores case. */
bool temporary_is(struct slice name);
bool temporary_is_lock(struct slice name);
/* Whether a schema change (agent/store/run/define.h) affects only temporary tables. Also true for
 * the statements that replicate statistics (analyze.h) or create a merge's bookkeeping, which must
 * not disturb clients either. */
bool temporary_is_defined(struct slice sql);
/* Whether the statement creates or drops a TEMPORARY_LOCK table. */
bool temporary_locks(struct slice sql);
/* The name that the client gave it; other names as they are. */
struct slice temporary_shown(struct slice name);
/* The same for each such name in a text. */
void temporary_show(char *text);

#endif
