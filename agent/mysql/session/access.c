#include "agent/mysql/session/access.h"

#include "agent/mysql/session/procedure.h"
#include "agent/mysql/session/session.h"
#include "common/proto/user_shard.h"

#include <stdio.h>

static struct users *users_of(const struct mysql_session *s)
{
	return local_users(s->shared->service);
}

const char *access_account(const void *session)
{
	const struct mysql_session *s = session;
	const char *definer = procedure_definer(s->procedure);

	return definer ? definer : s->account;
}

enum link_role access_role(const void *session)
{
	const struct mysql_session *s = session;
	const char *definer = procedure_definer(s->procedure);
	enum link_role role;

	if (!definer)
		return s->role;
	users_definer(users_of(s), definer, &role);
	return role;
}

uint32_t access_privileges(const void *session, const char *database)
{
	return users_privileges_within(users_of(session), access_account(session),
				       slice_str(database[0] ? database : "main"),
				       access_role(session));
}

bool access_lookup(void *session, struct slice account, struct slice database, struct slice table,
		   uint32_t *ret_privileges)
{
	if (account.n)
		return users_lookup(users_of(session), account, database, table, ret_privileges);
	*ret_privileges = users_table_privileges(users_of(session), access_account(session),
						 database, table, access_role(session));
	return true;
}

/* Only an admin, or an account with SELECT granted on `mysql` or on mysql.`table`, sees other
 * accounts' grants. SELECT on all databases is not enough, and never has been. */
struct grant *access_grants(void *session, const char *table, size_t *ret_n)
{
	struct users *users = users_of(session);
	const char *account = access_account(session);
	enum link_role role = access_role(session);
	char place[PRIVILEGES_PLACE_MAX];

	snprintf(place, sizeof place, "mysql.%s", table);
	uint32_t granted =
		users_granted(users, account, "mysql") | users_granted(users, account, place);
	return users_list_grants(users, account, role,
				 role == LINK_ROLE_ADMIN || granted & PRIVILEGE_SELECT, ret_n);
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

enum definer_state access_definer(const void *session, const char *account)
{
	enum link_role role;

	return users_definer(users_of(session), account, &role);
}

bool access_definer_is_valid(void *session, const char *account)
{
	return access_definer(session, account) == DEFINER_VALID;
}
