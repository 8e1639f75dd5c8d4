/* drover's collations for SQLite: those of weights.h, my2_decimal (my_type_spills), my_ci,
 * my_unicode_ci, my_swedish_ci and their variants (letters.h), my_bin (text_compare) and my_times
 * (moment_compare_times).
 *
 * A schema may name them, so every program that reads such a file needs them: the agent, and the
 * command line for backups.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_COMMON_MYSQL_SQLITE_COLLATIONS_H
#define DROVER_COMMON_MYSQL_SQLITE_COLLATIONS_H

#include "common/err.h"

#include <sqlite3.h>

/* ERR_NOMEM */
int sqlite_collations_register(sqlite3 *db, struct err *e);

#endif
