/* `drover user export`: writes the users who log in with a password, with their hashes, as a
 * script for another cluster.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_USERS_USER_EXPORT_H
#define DROVER_CONSOLE_DATA_USERS_USER_EXPORT_H

#include "console/cli/command.h"
#include "console/data/backup/db.h"

/* The file is readable only by its owner. *ret_users: how many users were written. */
int user_export(struct cli *cli, const char *path, unsigned *ret_users, struct err *e);

/* Writes those statements, one per line, from group 0's tables in `db`. They include the grants of
 * users with only a key, who must exist before they are run. The grants that the same users have in
 * `current`, if that is not NULL, are revoked first. */
int user_export_all(sqlite3 *db, sqlite3 *current, FILE *f, struct err *e);

#endif
