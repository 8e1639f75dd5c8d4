/* Finds out how to reach the MySQL or MariaDB server of a migration.
 *
 * The flags come first, then the URL, MYSQL_PWD, and the [client] and [drover] groups of an option
 * file. That supplies only the user, the password and TLS. Among several TLS modes the strictest
 * applies, and without any, TLS is used if the server offers it.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_SERVER_URL_H
#define DROVER_CONSOLE_DATA_MIGRATE_SERVER_URL_H

#include "console/data/migrate/remote.h"

/* Reads the command's argument and flags, and connects to nothing. ERR_INVALID. */
int server_url_read(const struct cli *cli, struct side *ret_server, struct err *e);
/* Connects once to learn the flavor and the version. On a terminal, it asks for a missing password.
 */
int server_url_probe(struct side *server, struct err *e);

#endif
