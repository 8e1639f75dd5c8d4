#include "agent/request/admin/passwords.h"

#include "agent/members/roles.h"
#include "agent/request/admin/command.h"
#include "agent/request/base/service.h"

#include <sodium.h>

/* Makes the request fail if the condition holds; command_written gives the reason. */
#define FAIL_IF(condition) "CASE WHEN " condition " THEN precondition_failed() ELSE ?2 END"
#define IS_THERE \
	"EXISTS(SELECT 1 FROM users WHERE name = ?1 AND role <> 'dropped' AND secret IS NOT NULL)"

/* A user with a key has a row already, and keeps the key unless the user was dropped. */
#define CREATE                                                                              \
	"INSERT INTO users(name, role, secret, since_us) VALUES(?1, " FAIL_IF(              \
		IS_THERE) ", ?3, 0) ON CONFLICT(name) DO UPDATE SET role = excluded.role, " \
			  "secret = excluded.secret, key = CASE role WHEN 'dropped' THEN "  \
			  "NULL ELSE key END"
/* ?4 is the secret from which the new one was computed. */
#define SET_PASSWORD                                                                        \
	"INSERT INTO users(name, role, secret, since_us) VALUES(?1, ?2, ?3, 0) ON CONFLICT" \
	"(name) DO UPDATE SET secret = CASE WHEN secret IS ?4 THEN excluded.secret ELSE "   \
	"precondition_failed() END"
#define TOKEN_KEY "INSERT OR IGNORE INTO secrets(name, value) VALUES('tokens', ?1)"

int passwords_write(struct job *job, const struct login_secret *given, struct err *e)
{
	const struct parsed_command *c = job->command;
	struct login_change change = {
		.given = c->has_password ? given : NULL,
		.password = slice_str(c->password_is_hash ? "" : c->password),
		.retains = c->retains_password,
		.has_feature = features_on(job->service->features, FEATURE_SECOND_PASSWORD)};
	struct login_secret old = {0}, next;
	uint8_t token_key[LOGIN_TOKEN_KEY_BYTES];

	if (c->verb == COMMAND_ALTER_USER)
		users_secret(job->service->users, c->user, &old);
	if (!old.n && !c->has_password)
		return err_set(e, ERR_CONFLICT, "'%s' has just lost its password", c->user);
	int rc = login_secret_change(&old, &change, &next, e);
	if (rc == 0) {
		struct value v[] = {value_text(slice_str(c->user)),
				    value_text(slice_str(roles_name(c->role))),
				    value_blob(slice_of(next.bytes, next.n)),
				    old.n ? value_blob(slice_of(old.bytes, old.n)) : value_null()};
		job_add(job, c->verb == COMMAND_CREATE_USER ? CREATE : SET_PASSWORD, v);
		randombytes_buf(token_key, sizeof token_key);
		v[0] = value_blob(slice_of(token_key, sizeof token_key));
		job_add(job, TOKEN_KEY, v);
	}
	sodium_memzero(&old, sizeof old);
	sodium_memzero(&next, sizeof next);
	return rc;
}
