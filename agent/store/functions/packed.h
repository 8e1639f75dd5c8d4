/* The table ` packed` of common/mysql/packed_rows.h.
 *
 * Any client can name it, so its arguments are checked: a width out of range, or a blob that does
 * not consist of whole rows, fails the statement. Views and triggers cannot use it.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_PACKED_H
#define DROVER_AGENT_STORE_FUNCTIONS_PACKED_H

#include "common/err.h"

#include <sqlite3.h>

int packed_register(sqlite3 *db, struct err *e);

#endif
