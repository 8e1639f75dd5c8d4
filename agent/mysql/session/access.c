#include "agent/mysql/session/access.h"

#include "agent/mysql/session/session.h"
#include "common/proto/user_shard.h"

uint32_t access_privileges(void *session, const char *database)
{
	const struct mysql_session *s = session;

	return local_privileges(s->shared->service, s->account, slice_str(database), s->role);
}

const char *access_database(void *session, size_t i)
{
	const struct mysql_session *s = session;
	const char *name;

	if (access_privileges(session, USERS_EVERYWHERE) && !s->run.vanished.n)
		name = shared_database(s->loop, i);
	else
		for (size_t k = 0; (name = shared_database(s->loop, k)); k++)
			if (access_privileges(session, name) &&
			    !table_set_has(&s->run.vanished, slice_str(name)) && i-- == 0)
				break;
	return name && user_shard_number(name) ? NULL : name; /* user shards are listed last */
}

void access_options(void *session, const char *database, struct buf *b)
{
	const struct mysql_session *s = session;

	local_namespace_options(s->shared->service, slice_str(database), b);
}

bool access_has_account(void *session, const char *account)
{
	const struct mysql_session *s = session;
	struct users *users = local_users(s->shared->service);
	struct conf_user with_key;

	return users_stamp(users, account) || users_find(users, account, &with_key);
}
