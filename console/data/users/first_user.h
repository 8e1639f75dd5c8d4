/* The user that `up` creates for applications on a cluster from `init --hosts`. Its generated
 * password is kept in keys/app.password, readable only by its owner, and is never printed.
 *
 * The password is saved under a temporary name before the user is created, so that an interrupted
 * attempt can be completed. Nothing is created once the file exists, or if some user already has a
 * password: a user that was dropped does not come back.
 *
 * Threads: the command's.
 */
#ifndef DROVER_CONSOLE_DATA_USERS_FIRST_USER_H
#define DROVER_CONSOLE_DATA_USERS_FIRST_USER_H

#include "console/cli/cli.h"

#include <sqlite3.h>

#define FIRST_USER "app"
#define FIRST_USER_PATH_MAX (CONF_PATH_MAX + 32)

/* Whether the user is in group 0's tables (backup/meta.h) with the password in the file `path`. */
bool first_user_matches(sqlite3 *meta, const char *path);
/* ret_path: the password file; "" unless it is known to hold the user's current password. */
int first_user_ensure(struct cli *cli, char ret_path[FIRST_USER_PATH_MAX], struct err *e);

#endif
