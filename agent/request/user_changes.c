#include "agent/request/user_changes.h"

#include "agent/members/roles.h"
#include "agent/members/users.h"
#include "agent/request/service.h"
#include "common/clock.h"
#include "common/proto/member.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

void user_changes_list(struct job *take_job)
{
	struct conf_user *rows = calloc(CONF_USERS_MAX, sizeof *rows);
	json_t *list = json_array();
	char key[2 * LINK_KEY_BYTES + 1];
	size_t n = rows ? users_list(take_job->service->users, rows) : 0;

	for (size_t i = 0; i < n; i++) {
		key_to_hex(rows[i].key, key);
		json_array_append_new(list, json_pack("{s:s,s:s,s:s}", "name", rows[i].name, "role",
						      roles_name(rows[i].role), "key", key));
	}
	char *text = rows ? json_dumps(list, JSON_COMPACT) : NULL;
	if (text)
		job_reply(take_job, slice_str(text));
	else
		job_fail(take_job, ERR_NOMEM, "no memory for the response");
	free(text);
	json_decref(list);
	free(rows);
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
#define DROP_GRANTS "DELETE FROM grants WHERE user = ?1"
/* Makes the request fail if no admin would be left. */
#define GUARD                                                                            \
	"UPDATE users SET since_us = CASE WHEN EXISTS(SELECT 1 FROM users WHERE role = " \
	"'admin') THEN since_us ELSE precondition_failed() END WHERE name = ?1"

static void put_user(struct sql_writer *w, const char *text, const struct conf_user *u,
		     uint64_t now_us)
{
	struct value v[] = {
		value_text(slice_str(u->name)), value_text(slice_str(roles_name(u->role))),
		value_blob(slice_of(u->key, sizeof u->key)), value_int((int64_t)now_us)};

	sql_request_add(w, slice_str(text), v, now_us ? 4 : 3);
}

int user_changes_write(struct job *job, struct err *e)
{
	const struct member_request *r = job->member;
	struct sql_request head = {.mode = SQL_WRITE, .level = SQL_LINEARIZABLE};
	struct conf_user *rows = calloc(CONF_USERS_MAX, sizeof *rows), before;
	uint64_t now_us = clock_wall_us();
	struct value v[] = {value_text(slice_str(r->name)), value_int((int64_t)now_us)};
	bool there = users_find(job->service->users, r->name, &before);
	struct sql_writer w;
	int rc = 0;

	size_t n = rows ? users_list(job->service->users, rows) : 0;
	if (!rows)
		rc = err_set(e, ERR_NOMEM, "no memory for the request");
	else if (r->op == MEMBER_USER_DROP && !there)
		rc = err_because(e, ERR_NOT_FOUND, REASON_NO_USER, NULL,
				 "there is no user '%s' (drover user list)", r->name);
	else if (r->op == MEMBER_USER_SET && !there && n >= CONF_USERS_MAX)
		rc = err_set(e, ERR_LIMIT, "the cluster is at its limit of %zu users", n);
	if (rc == 0) {
		struct conf_user user = {.role = r->user_role};
		memcpy(user.name, r->name, sizeof user.name);
		memcpy(user.key, r->key, sizeof user.key);
		sql_request_begin(&w, &job->own, &head,
				  (uint32_t)n + 2 + (r->op != MEMBER_USER_SET));
		for (size_t i = 0; i < n; i++)
			put_user(&w, FILL, &rows[i], 0);
		if (r->op == MEMBER_USER_SET) {
			put_user(&w, SET, &user, now_us);
		} else {
			sql_request_add(&w, slice_str(DROP), v, 2);
			sql_request_add(&w, slice_str(DROP_GRANTS), v, 1);
		}
		sql_request_add(&w, slice_str(GUARD), v, 1);
		if (!buf_ok(&job->own))
			rc = err_set(e, ERR_NOMEM, "no memory for the request");
	}
	free(rows);
	return rc;
}
