/* Logs in to the MySQL port of a node as the admin of cluster.ini, who needs no password for that.
 *
 * The node issues a one-time password over the native protocol (agent/request/admin/key_logins.h).
 * It also names its certificate there, so that needs to match neither a host nor an authority.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_LOGIN_H
#define DROVER_CONSOLE_DATA_MIGRATE_LOGIN_H

#include "console/data/migrate/remote.h"

/* Prefers the leader of `database`, which may be NULL or missing. The session has the replication
 * role. ERR_AUTH: the user is no admin. ERR_UNSUPPORTED: the feature level is too low, or no MySQL
 * port can be reached from here. While there is no leader, remote_may_retry() holds. */
int login_to_cluster(struct cli *cli, const char *database, uint32_t timeout_ms,
		     struct mysql_link *ret_link, struct err *e);

#endif
