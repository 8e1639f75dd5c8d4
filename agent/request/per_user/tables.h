/* The SQL that creates and drops the users' tables of a definition (route.h).
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_REQUEST_PER_USER_TABLES_H
#define DROVER_AGENT_REQUEST_PER_USER_TABLES_H

#include "agent/request/per_user/directory.h"

/* Creates `name@user` unless it exists. If the definition is no longer as in `d`, the SQL evaluates
 * `failure` instead, an expression that fails. */
void per_user_put_create(const struct user_directory *d, const char *name, const char *user,
			 const char *failure, struct buf *sql);

/* Drops the definition and the tables of all users. */
void per_user_put_drop(const struct user_directory *d, const char *name, struct buf *sql);

#endif
