#include "agent/request/admin/user_changes.h"

#include "agent/members/roles.h"
#include "agent/members/users.h"
#include "agent/request/base/service.h"
#include "common/clock.h"
#include "common/proto/member.h"

#include <jansson.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

json_t *user_changes_list(struct service *svc)
{
	struct conf_user *rows = calloc(CONF_USERS_MAX, sizeof *rows);
	json_t *list = rows ? json_array() : NULL;
	char key[2 * LINK_KEY_BYTES + 1];
	size_t n = rows ? users_list(svc->users, rows) : 0;

	for (size_t i = 0; i < n; i++) {
		key_to_hex(rows[i].key, key);
		json_array_append_new(list, json_pack("{s:s,s:s,s:s}", "name", rows[i].name, "role",
						      roles_name(rows[i].role), "key", key));
	}
	free(rows);
	return list;
}

/* Copies the users of agent.ini, unless there was a change before: each change stores its time. */
#define FILL                                                                           \
	"INSERT INTO users(name, role, key, since_us) SELECT ?1, ?2, ?3, 0 WHERE NOT " \
	"EXISTS(SELECT 1 FROM users WHERE since_us > 0) ON CONFLICT(name) DO UPDATE "  \
	"SET key = excluded.key WHERE users.key IS NULL"
#define SET                                                                                \
	"INSERT INTO users(name, role, key, since_us) VALUES(?1, ?2, ?3, ?4) ON "          \
	"CONFLICT(name) DO UPDATE SET role = excluded.role, key = excluded.key, since_us " \
	"= excluded.since_us"
#define DROP "UPDATE users SET role = 'dropped', since_us = ?2 WHERE name = ?1"
#define DROP_PASSWORD "UPDATE users SET secret = NULL WHERE name = ?1"
#define DROP_GRANTS "DELETE FROM grants WHERE user = ?1"
/* Makes the request fail if no admin would be left. */
#define GUARD                                                                            \
	"UPDATE users SET since_us = CASE WHEN EXISTS(SELECT 1 FROM users WHERE role = " \
	"'admin') THEN since_us ELSE precondition_failed() END WHERE name = ?1"

static void put_user(struct job *job, const char *text, const struct conf_user *u, uint64_t now_us)
{
	struct value v[] = {
		value_text(slice_str(u->name)), value_text(slice_str(roles_name(u->role))),
		value_blob(slice_of(u->key, sizeof u->key)), value_int((int64_t)now_us)};

	job_add(job, text, v);
}

static int check_proxy(struct service *svc, const char *name, struct err *e)
{
	struct login login;

	if (!features_on(svc->features, FEATURE_PROXY))
		return features_missing(svc->features, FEATURE_PROXY, "users with the role proxy",
					e);
	if (users_login(svc->users, slice_str(name), &login))
		return err_set(e, ERR_REFUSED,
			       "'%s' has a password, which the role proxy does not allow; use "
			       "another name for the proxy",
			       name);
	return 0;
}

static int add_statements(struct job *job, struct err *e)
{
	const struct member_request *r = job->member;
	struct conf_user *rows = calloc(CONF_USERS_MAX, sizeof *rows), before;
	uint64_t now_us = clock_wall_us();
	struct value v[] = {value_text(slice_str(r->name)), value_int((int64_t)now_us)};
	bool there = users_find(job->service->users, r->name, &before);
	bool proxy = r->op == MEMBER_USER_SET && r->user_role == LINK_ROLE_PROXY;
	int rc = 0;

	size_t n = rows ? users_list(job->service->users, rows) : 0;
	if (!rows)
		rc = err_set(e, ERR_NOMEM, "no memory for the request");
	else if (r->op == MEMBER_USER_DROP && !there)
		rc = err_because(e, ERR_NOT_FOUND, REASON_NO_USER, NULL,
				 "there is no user '%s' (drover user list)", r->name);
	else if (r->op == MEMBER_USER_SET && !there && n >= CONF_USERS_MAX)
		rc = err_set(e, ERR_LIMIT, "the cluster is at its limit of %zu users", n);
	else if (proxy)
		rc = check_proxy(job->service, r->name, e);
	if (rc == 0) {
		struct conf_user user = {.role = r->user_role};
		memcpy(user.name, r->name, sizeof user.name);
		memcpy(user.key, r->key, sizeof user.key);
		for (size_t i = 0; i < n; i++)
			put_user(job, FILL, &rows[i], 0);
		if (r->op == MEMBER_USER_SET) {
			put_user(job, SET, &user, now_us);
		} else {
			job_add(job, DROP, v);
			job_add(job, DROP_GRANTS, v);
		}
		if (proxy) {
			job_add(job, DROP_PASSWORD, v);
			job_add(job, DROP_GRANTS, v);
		}
		job_add(job, GUARD, v);
	}
	free(rows);
	return rc;
}

int user_changes_regain(struct job *job, const char *name, const uint8_t *key)
{
	struct conf_user *rows = calloc(CONF_USERS_MAX, sizeof *rows);
	struct conf_user admin = {.role = LINK_ROLE_ADMIN};
	uint8_t token_key[LOGIN_TOKEN_KEY_BYTES];

	if (!rows)
		return ERR_NOMEM;
	size_t n = users_list(job->service->users, rows);
	for (size_t i = 0; i < n; i++)
		put_user(job, FILL, &rows[i], 0);
	free(rows);
	snprintf(admin.name, sizeof admin.name, "%s", name);
	memcpy(admin.key, key, sizeof admin.key);
	/* Drop the password unless the user already is an admin, so that it gains no rights. */
	struct value v = value_text(slice_str(name));
	job_add(job, DROP_PASSWORD " AND role <> 'admin'", &v);
	put_user(job, SET, &admin, clock_wall_us());
	randombytes_buf(token_key, sizeof token_key);
	v = value_blob(slice_of(token_key, sizeof token_key));
	job_add(job, "UPDATE secrets SET value = ?1 WHERE name = 'tokens'", &v);
	return 0;
}

void user_changes_write(struct job *take_job)
{
	struct err e;

	if (add_statements(take_job, &e))
		job_fail_err(take_job, &e);
	else
		service_write_meta(take_job, 0);
}
