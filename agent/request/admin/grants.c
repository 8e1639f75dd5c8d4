#include "agent/request/admin/grants.h"

#include "agent/members/roles.h"
#include "agent/members/users.h"
#include "agent/request/base/service.h"
#include "agent/sql/command.h"
#include "common/mysql/condition.h"

#include <stdlib.h>
#include <string.h>

/* Each statement has the parameters account, namespace, role and stored privileges. */
#define UNCHANGED                                                                                  \
	"SELECT CASE WHEN coalesce((SELECT role FROM grants WHERE user = ?1 AND namespace = ?2), " \
	"'none') = ?4 AND coalesce((SELECT role FROM users WHERE name = ?1 AND role <> "           \
	"'dropped'), ?5) = ?3 THEN 0 ELSE precondition_failed() END"
#define SET_ROLE "UPDATE users SET role = ?3 WHERE name = ?1 AND role <> ?3"
#define STORE "INSERT OR REPLACE INTO grants(user, namespace, role) VALUES(?1, ?2, ?4)"
#define REMOVE "DELETE FROM grants WHERE user = ?1 AND namespace = ?2"
#define REMOVE_ALL "DELETE FROM grants WHERE user = ?1"

/* What an account has in the place that a statement names. */
struct held_privileges {
	enum link_role role; /* for all namespaces */
	uint32_t set;	     /* the row of `grants` */
	bool has_password, has_key;
};

static bool is_global(const struct parsed_command *c)
{
	return strcmp(c->place, USERS_EVERYWHERE) == 0;
}

static bool find(struct users *u, const char *account, const char *place,
		 struct held_privileges *ret)
{
	struct conf_user keyed = {0};
	struct login login;

	*ret = (struct held_privileges){.has_password = users_login(u, slice_str(account), &login),
					.has_key = users_find(u, account, &keyed),
					.set = users_granted(u, account, place)};
	ret->role = ret->has_password ? login.role : keyed.role;
	return ret->has_password || ret->has_key;
}

static uint32_t set_of_role(enum link_role role)
{
	uint32_t set = 0;

	privileges_load(slice_str(roles_name(role)), &set);
	return set;
}

static uint32_t changed_set(const struct parsed_command *c, uint32_t set)
{
	uint32_t role = set_of_role(c->role);

	if (!c->has_privileges)
		return c->verb == COMMAND_REVOKE || !role ? 0
		       : privileges_role(set)		  ? role
							  : set | role;
	return c->verb == COMMAND_GRANT ? set | c->privileges
					: privileges_without(set, c->privileges);
}

/* For all namespaces, as much as possible is kept in the account's role. */
static struct held_privileges changed(const struct parsed_command *c, struct held_privileges h)
{
	if (!is_global(c)) {
		h.set = changed_set(c, h.set);
		return h;
	}
	if (!c->has_privileges) {
		h.role = c->verb == COMMAND_GRANT ? c->role : 0;
		h.set = h.role ? h.set : 0;
		return h;
	}
	uint32_t before = roles_privileges(h.role) | h.set, set = changed_set(c, before);
	if (set == before)
		return h;
	h.role = (set & PRIVILEGES_ALL) == PRIVILEGES_ALL ? LINK_ROLE_WRITER
		 : set & PRIVILEGE_AS_READER		  ? LINK_ROLE_READER
							  : 0;
	h.set = h.role == LINK_ROLE_WRITER ? 0 : set & ~roles_privileges(h.role);
	return h;
}

/* The role that an older leader would store for the statement; false: it would be incorrect. */
static bool rounded(const struct parsed_command *c, uint32_t before, enum link_role *ret_role)
{
	bool reads = !(before & PRIVILEGES_WRITING);

	*ret_role = 0;
	if (c->verb == COMMAND_REVOKE)
		return !c->revokes_everything && privileges_without(before, c->privileges) == 0;
	*ret_role = c->privileges == PRIVILEGE_SELECT ? LINK_ROLE_READER : LINK_ROLE_WRITER;
	return c->privileges == PRIVILEGES_ALL || (c->privileges == PRIVILEGE_SELECT && reads);
}

int grants_as_roles(const struct job *job)
{
	const struct parsed_command *c = job->command;
	enum link_role role;
	struct held_privileges h;

	if (strchr(c->user, '@'))
		return ERR_UNSUPPORTED;
	if (!c->has_privileges)
		return 0;
	bool known = find(job->service->users, c->user, c->place, &h);
	uint32_t before = is_global(c) ? roles_privileges(h.role) : h.set;
	if (known && c->verb == COMMAND_GRANT && !(c->privileges & PRIVILEGES_WRITER & ~before))
		return 1;
	/* The leader may know an account that this node does not know yet. */
	return rounded(c, known || c->verb == COMMAND_GRANT ? before : PRIVILEGES_ALL, &role)
		       ? 0
		       : ERR_UNSUPPORTED;
}

static int check(const struct job *job, const struct held_privileges *old,
		 const struct held_privileges *next, struct err *e)
{
	const struct parsed_command *c = job->command;
	bool revokes = c->verb == COMMAND_REVOKE && c->has_privileges;

	if (revokes && privileges_table_of(c->place)[0] && old->set == next->set)
		return my_refuse(e, 1147, "42000",
				 "There is no such grant defined for user '%s' on table '%s'; SHOW "
				 "GRANTS FOR lists the user's grants",
				 c->user, c->place);
	if (revokes && !is_global(c) && !old->set)
		return err_because(e, ERR_NOT_FOUND, REASON_NO_GRANT, NULL,
				   "there is no such grant defined for user '%s' on %s.*; "
				   "SHOW GRANTS FOR lists the user's grants",
				   c->user, c->place);
	if (revokes && old->role == LINK_ROLE_ADMIN && next->role != old->role && next->set)
		return err_set(
			e, ERR_REFUSED,
			"'%s' is an admin and has every privilege; give it another role first "
			"with ALTER USER … ROLE",
			c->user);
	if (old->has_key && next->role != old->role && (!next->role || !old->has_password))
		return err_set(e, ERR_REFUSED,
			       "'%s' has a key, so it needs a role for all namespaces; change the "
			       "role with 'drover user add %s --role ROLE'",
			       c->user, c->user);
	if (next->set && !old->set && users_grants_n(job->service->users) >= USERS_MAX)
		return err_set(e, ERR_LIMIT, "the cluster is at its limit of %d grants", USERS_MAX);
	return 0;
}

static void add(struct job *job, const char *sql, const struct parsed_command *c,
		const struct held_privileges *h)
{
	char stored[PRIVILEGES_STORED_MAX];
	const char *role = roles_name(h->role);

	privileges_store(h->set, stored);
	/* ?5: the role that UNCHANGED assumes for a user of agent.ini, who has no table row. */
	struct value v[] = {value_text(slice_str(c->user)), value_text(slice_str(c->place)),
			    value_text(slice_str(role)), value_text(slice_str(stored)),
			    value_text(slice_str(h->has_password ? "" : role))};
	job_add(job, sql, v);
}

int grants_write(struct job *job, struct err *e)
{
	struct parsed_command c = *job->command;
	struct held_privileges old;

	find(job->service->users, c.user, c.place, &old);
	/* grants_as_roles() has accepted the statement. */
	if (c.has_privileges && !features_on(job->service->features, FEATURE_PRIVILEGES)) {
		rounded(&c, 0, &c.role);
		c.has_privileges = false;
	}
	struct held_privileges next = changed(&c, old);
	int rc = check(job, &old, &next, e);
	if (rc)
		return rc;
	add(job, UNCHANGED, &c, &old);
	add(job, SET_ROLE, &c, &next);
	add(job, c.revokes_everything ? REMOVE_ALL : next.set ? STORE : REMOVE, &c, &next);
	return 0;
}

/* --- SHOW GRANTS --- */

struct grant_listing {
	const char *account;
	struct buf *results;
	struct buf line;
	uint64_t rows_n;
};

static void put_grant(struct grant_listing *l, const char *place, uint32_t set)
{
	buf_clear(&l->line);
	buf_printf(&l->line, "GRANT ");
	privileges_print_grant(set, place, &l->line);
	buf_printf(&l->line, " TO ");
	buf_put_quoted(&l->line, '`', account_name(l->account));
	buf_printf(&l->line, "@`%s`", account_host(l->account));
	struct value v = value_text(buf_slice(&l->line));
	value_put(l->results, &v);
	l->rows_n++;
}

int grants_show(struct job *job, struct err *e)
{
	const char *named = job->command->user;
	struct grant_listing l = {.account = named[0] ? named : job_account(job),
				  .results = &job->request.results};
	struct users *u = job->service->users;
	struct slice name = account_name(l.account);
	struct sql_rows_writer w;
	struct held_privileges h;

	if (!find(u, l.account, USERS_EVERYWHERE, &h) && named[0])
		return err_because(e, ERR_NOT_FOUND, REASON_NO_GRANT, NULL,
				   "there is no such grant defined for user '%.*s' on host "
				   "'%s'",
				   (int)name.n, (const char *)name.p, account_host(l.account));
	buf_init(&l.line, 1024);
	buf_printf(&l.line, "Grants for %.*s@%s", (int)name.n, (const char *)name.p,
		   account_host(l.account));
	sql_rows_begin(&w, l.results, 1);
	sql_rows_column(&w, buf_str(&l.line), "TEXT");
	/* An anonymous client has a role, but no account. */
	size_t n;
	struct grant *all =
		users_list_grants(u, l.account, named[0] ? h.role : job_role(job), false, &n);
	for (size_t i = 0; i < n; i++)
		put_grant(&l, all[i].place, all[i].set);
	sql_rows_end(&w, l.rows_n, false);
	job->request.results_n = 1;
	bool ok = all && buf_ok(&l.line);
	free(all);
	buf_done(&l.line);
	return ok ? 0 : err_set(e, ERR_NOMEM, "no memory for the response");
}
