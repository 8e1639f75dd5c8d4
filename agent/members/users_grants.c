#include "agent/members/users_state.h"

#include "agent/members/roles.h"
#include "common/proto/user_shard.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool is_in(const struct grant *g, const char *account, struct slice namespace)
{
	return strcasecmp(g->user, account) == 0 &&
	       (strcmp(g->place, USERS_EVERYWHERE) == 0 ||
		slice_eq_nocase(privileges_namespace_of(g->place), user_shard_parent(namespace)));
}

/* `table` NULL: any. */
static uint32_t privileges_in(struct users *u, const char *account, struct slice namespace,
			      const struct slice *table, enum link_role role)
{
	uint32_t set = roles_privileges(role);

	if (set == PRIVILEGES_ALL || role == LINK_ROLE_PROXY || !atomic_load(&u->any_grants))
		return privileges_effective(set);
	pthread_mutex_lock(&u->lock);
	for (size_t i = 0; i < u->now.grants_n; i++) {
		const struct grant *g = &u->now.grants[i];
		if (!is_in(g, account, namespace))
			continue;
		struct slice granted = slice_str(privileges_table_of(g->place));
		if (!granted.n || !table || privileges_cover(granted, *table))
			set |= g->set;
	}
	pthread_mutex_unlock(&u->lock);
	return privileges_effective(set);
}

uint32_t users_privileges(struct users *u, const char *account, struct slice namespace,
			  enum link_role role)
{
	return users_table_privileges(u, account, namespace, slice_str(""), role);
}

uint32_t users_table_privileges(struct users *u, const char *account, struct slice namespace,
				struct slice table, enum link_role role)
{
	return privileges_in(u, account, namespace, &table, role);
}

uint32_t users_privileges_within(struct users *u, const char *account, struct slice namespace,
				 enum link_role role)
{
	return privileges_in(u, account, namespace, NULL, role);
}

bool users_role(struct users *u, const char *account, enum link_role *ret_role)
{
	struct conf_user keyed;
	struct login login;

	if (users_login(u, slice_str(account), &login))
		*ret_role = login.role;
	else if (users_find(u, account, &keyed))
		*ret_role = keyed.role;
	else
		return false;
	return true;
}

static bool was_dropped(struct users *u, const char *account)
{
	bool found = false;

	pthread_mutex_lock(&u->lock);
	for (size_t i = 0; i < u->now.dropped_n && !found; i++)
		found = strcasecmp(u->now.dropped[i], account) == 0;
	pthread_mutex_unlock(&u->lock);
	return found;
}

enum definer_state users_definer(struct users *u, const char *account, enum link_role *ret_role)
{
	char other[ACCOUNT_MAX];

	*ret_role = 0;
	if (users_role(u, account, ret_role))
		return DEFINER_VALID;
	if (!u->conf->mysql_compat)
		return DEFINER_UNKNOWN;
	if (!u->conf->anonymous_loopback || strcasecmp(account, "root@localhost") != 0 ||
	    users_match(u, "root", "127.0.0.1", other))
		return was_dropped(u, account) ? DEFINER_DROPPED : DEFINER_UNKNOWN;
	*ret_role = LINK_ROLE_ADMIN;
	return DEFINER_VALID;
}

bool users_lookup(void *users, struct slice account, struct slice namespace, struct slice table,
		  uint32_t *ret_privileges)
{
	char name[ACCOUNT_MAX];
	enum link_role role;

	slice_copy(account, name, sizeof name);
	enum definer_state state = users_definer(users, name, &role);
	*ret_privileges =
		state == DEFINER_VALID ? privileges_in(users, name, namespace, &table, role) : 0;
	return state != DEFINER_UNKNOWN;
}

void users_put_table_grants(struct users *u, const char *account, struct slice namespace,
			    struct buf *b)
{
	pthread_mutex_lock(&u->lock);
	for (size_t i = 0; i < u->now.grants_n; i++) {
		const struct grant *g = &u->now.grants[i];
		if (is_in(g, account, namespace) && privileges_table_of(g->place)[0]) {
			wire_str(b, privileges_table_of(g->place));
			wire_varint(b, g->set);
		}
	}
	pthread_mutex_unlock(&u->lock);
}

uint32_t users_granted(struct users *u, const char *account, const char *place)
{
	pthread_mutex_lock(&u->lock);
	uint32_t set = users_granted_in(&u->now, account, place);
	pthread_mutex_unlock(&u->lock);
	return set;
}

size_t users_grants_n(struct users *u)
{
	pthread_mutex_lock(&u->lock);
	size_t n = u->now.grants_n;
	pthread_mutex_unlock(&u->lock);
	return n;
}

/* --- the list --- */

static struct grant global_of(const struct users_content *c, const char *account,
			      enum link_role role)
{
	struct grant g = {.place = USERS_EVERYWHERE,
			  .set = roles_privileges(role) |
				 (role == LINK_ROLE_ADMIN ? PRIVILEGE_AS_ADMIN : 0u) |
				 users_granted_in(c, account, USERS_EVERYWHERE)};

	snprintf(g.user, sizeof g.user, "%s", account);
	return g;
}

static int in_order(const void *left, const void *right)
{
	const struct grant *a = left, *b = right;
	int order = strcasecmp(a->user, b->user);

	if (!order)
		order = !privileges_table_of(b->place)[0] - !privileges_table_of(a->place)[0];
	return order ? order : strcmp(a->place, b->place);
}

struct grant *users_list_grants(struct users *u, const char *account, enum link_role role,
				bool others, size_t *ret_n)
{
	struct users_content *c = &u->now;
	size_t n = 0;

	pthread_mutex_lock(&u->lock);
	struct grant *all = calloc(c->rows_n + c->keyed_n + c->grants_n + 1, sizeof *all);
	if (all)
		all[n++] = global_of(c, account, role);
	for (size_t i = 0; all && i < c->rows_n; i++)
		if (others && strcasecmp(account, c->rows[i].login.account) != 0)
			all[n++] = global_of(c, c->rows[i].login.account, c->rows[i].login.role);
	for (size_t i = 0; all && i < c->keyed_n; i++)
		if (others && strcasecmp(account, c->keyed[i].name) != 0 &&
		    !users_row_of(c, slice_str(c->keyed[i].name)))
			all[n++] = global_of(c, c->keyed[i].name, c->keyed[i].role);
	for (size_t i = 0; all && i < c->grants_n; i++)
		if ((others || strcasecmp(account, c->grants[i].user) == 0) &&
		    strcmp(c->grants[i].place, USERS_EVERYWHERE) != 0)
			all[n++] = c->grants[i];
	pthread_mutex_unlock(&u->lock);
	if (all)
		qsort(all, n, sizeof *all, in_order);
	*ret_n = n;
	return all;
}
