#include "agent/mysql/session/access.h"

#include "agent/mysql/wire/conn.h"

uint32_t access_privileges(void *conn, const char *database)
{
	const struct mysql_conn *c = conn;

	return local_privileges(server_service(c->server), c->account, slice_str(database),
				c->session.role);
}

const char *access_database(void *conn, size_t i)
{
	const struct mysql_conn *c = conn;
	const char *name;

	if (access_privileges(conn, USERS_EVERYWHERE))
		return server_database(c->server, i);
	for (size_t k = 0; (name = server_database(c->server, k)); k++)
		if (access_privileges(conn, name) && i-- == 0)
			break;
	return name;
}
