#include "agent/mysql/session/access.h"

#include "agent/mysql/session/session.h"

uint32_t access_privileges(void *session, const char *database)
{
	const struct mysql_session *s = session;

	return local_privileges(s->shared->service, s->account, slice_str(database), s->role);
}

const char *access_database(void *session, size_t i)
{
	const struct mysql_session *s = session;
	const char *name;

	if (access_privileges(session, USERS_EVERYWHERE))
		return shared_database(s->shared, i);
	for (size_t k = 0; (name = shared_database(s->shared, k)); k++)
		if (access_privileges(session, name) && i-- == 0)
			break;
	return name;
}
