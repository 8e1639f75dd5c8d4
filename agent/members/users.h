/* The cluster's users: this node's copy of group 0's tables `users` and `grants`. Logins and rights
 * are checked against it.
 *
 * Users log in with a key (drover's own clients), with a password (HTTP, MySQL), or both. As long
 * as no row has a key, the keys of agent.ini's [user]s apply; the first change writes all of them
 * to the table, and from then on agent.ini's are ignored. A dropped user with a key keeps a row
 * with the role `dropped`. With FEATURE_APPLICATIONS, the last 4096 others have a row
 * `dropped:ACCOUNT` in `secrets`.
 *
 * Three hashes are stored for a password: Argon2id (by libsodium, with its own salt), and
 * SHA1(SHA1(password)) and SHA256(SHA256(password)), which MySQL's authentication needs. Neither
 * the password itself nor the statement that sets it is stored anywhere: the log holds rows.
 * With FEATURE_APPLICATIONS, an account may instead have only the hash of one of MySQL's plugins.
 *
 * `users.secret` has the hashes of the primary password. With FEATURE_SECOND_PASSWORD, 8 bytes may
 * follow, the lineage, and then the hashes of a second password, which is accepted too. Sessions,
 * tickets and tokens are valid while the lineage stays the same, as it does through a rotation.
 * Where none is stored, it is a hash of the secret.
 *
 * `users.name` and `grants.user` hold accounts (common/proto/account.h), and so do the names in
 * this interface. A user with a key, and any user of a version without hosts, has the host %.
 *
 * An account has one role for all namespaces, which may be `none`. Each row of `grants` adds a set
 * of privileges (common/proto/privileges.h) in one namespace, or in all of them (USERS_EVERYWHERE).
 * Hosts, rows for all namespaces and sets other than roles are written only with
 * FEATURE_PRIVILEGES. With FEATURE_APPLICATIONS, `grants.namespace` may name a table, as
 * "namespace.table".
 *
 * users_check takes about 50 ms of CPU for each of an account's passwords when a password is wrong,
 * and the first time it is right. A right password is then remembered in memory, hashed with a key
 * of this process, while the account has it. Callers must bound how many checks run at once.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_MEMBERS_USERS_H
#define DROVER_AGENT_MEMBERS_USERS_H

#include "common/proto/account.h"
#include "common/config/conf.h"
#include "common/err.h"
#include "common/link.h"
#include "common/proto/privileges.h"
#include "common/proto/sql.h"
#include "common/proto/value.h"

#include <jansson.h>

#define USERS_MAX 4096 /* maximum number of users, and of grants */
#define USERS_EVERYWHERE "*"
#define LOGIN_PASSWORD_MAX 256
#define LOGIN_SECRET_BYTES (1 + 20 + 32 + 128) /* version, SHA1, SHA256, Argon2id's text */
/* The versions. An imported secret has MySQL's hash as its text, and zeros before it. */
enum { LOGIN_SECRET_OWN = 1, LOGIN_SECRET_IMPORTED };
#define LOGIN_PASSWORDS 2
#define LOGIN_LINEAGE_BYTES 8
#define LOGIN_TOKEN_KEY_BYTES 32

/* Part of NAMESPACE_LIST_SCHEMA. The row `tokens` of `secrets` holds the key with which every node
 * signs HTTP tokens; it is created with the first password. */
#define USERS_SCHEMA                                                                              \
	"CREATE TABLE users(name TEXT PRIMARY KEY COLLATE NOCASE, role TEXT NOT NULL, key BLOB, " \
	"secret BLOB, since_us INTEGER NOT NULL);"                                                \
	"CREATE TABLE grants(user TEXT NOT NULL COLLATE NOCASE, namespace TEXT NOT NULL COLLATE " \
	"NOCASE, role TEXT NOT NULL, PRIMARY KEY(user, namespace));"                              \
	"CREATE TABLE secrets(name TEXT PRIMARY KEY, value BLOB NOT NULL);"
#define USERS_SELECT                                                                             \
	"SELECT 0, name, role, secret, '' FROM users WHERE role <> 'dropped' AND secret IS NOT " \
	"NULL UNION ALL SELECT 1, user, role, NULL, namespace FROM grants UNION ALL SELECT 2, "  \
	"name, '', value, '' FROM secrets WHERE name = 'tokens' UNION ALL SELECT 3, name, "      \
	"role, key, '' FROM users WHERE role <> 'dropped' AND key IS NOT NULL "                  \
	"UNION ALL SELECT 4, name, '', NULL, '' FROM users WHERE role = 'dropped' "              \
	"UNION ALL SELECT 4, substr(name, 9), '', NULL, '' FROM secrets WHERE name GLOB "        \
	"'dropped:*'"

struct users;

/* Starts with the users of conf, which it keeps using. */
int users_new(struct users **ret_users, const struct agent_conf *conf, struct err *e);
void users_free(struct users *u);

/* After group 0 has applied up to `index`: call begin, then row for each row of USERS_SELECT, then
 * end. One thread at a time. users_row is a row callback for store_select. Keys do not go back to
 * an older state when index falls. */
void users_begin(struct users *u);
int users_row(void *users, const struct value *v, unsigned n);
void users_end(struct users *u, uint64_t index);

/* --- by key --- */

/* Rises with each change. */
uint64_t users_version(struct users *u);
bool users_find(struct users *u, const char *name, struct conf_user *ret_user);
/* Sorted by name; ret_rows has room for CONF_USERS_MAX. */
size_t users_list(struct users *u, struct conf_user *ret_rows);

/* --- by password --- */

/* Identifies the rights of a user with a password on an open connection: the number changes when
 * the lineage or role changes, or when a right in some namespace is revoked or reduced. 0: there
 * is no such user. Only valid within this process. */
uint64_t users_stamp(struct users *u, const char *name);
/* Rises whenever a user's stamp has changed or a user was dropped. */
uint64_t users_changes(struct users *u);

struct login_hashes {
	uint8_t native[20]; /* SHA1(SHA1(password)) */
	uint8_t sha2[32];   /* SHA256(SHA256(password)) */
	/* An imported hash gives one of the two; `sha2` only after a check has succeeded. */
	bool has_native, has_sha2;
};

struct login {
	char name[LINK_NAME_MAX]; /* in the spelling it was created with */
	char account[ACCOUNT_MAX];
	enum link_role role; /* for all namespaces; 0: none */
	uint64_t version;    /* changes with role or lineage */
	unsigned passwords_n;
	struct login_hashes hashes[LOGIN_PASSWORDS]; /* the primary password first */
};
/* Chooses the account for a client that logs in with this name from this numeric address. If there
 * is none, ret_account is empty. Returns whether the name has an account for any host. */
bool users_match(struct users *u, const char *name, const char *address, char *ret_account);
/* Can some account for other hosts than localhost be checked only with the password itself? */
bool users_any_needs_password(struct users *u);
/* Finds the user of this name, if one with a password exists. */
bool users_login(struct users *u, struct slice name, struct login *ret_login);
/* Also checks the password. ERR_AUTH: no such user or a wrong password; the error does not say
 * which. */
int users_check(struct users *u, struct slice name, struct slice password, struct login *ret_login,
		struct err *e);
/* Checks only against hashes of caching_sha2_password, which takes a few milliseconds. */
bool users_check_imported(struct users *u, struct slice name, struct slice password);
/* Is users_check cheap for this name and password? */
bool users_remembers(struct users *u, struct slice name, struct slice password);
bool users_token_key(struct users *u, uint8_t *ret_key); /* false: no user has a password */

/* --- privileges --- */

/* The effective privileges in a namespace; `role` is the account's role for all namespaces. */
uint32_t users_privileges(struct users *u, const char *account, struct slice namespace,
			  enum link_role role);
/* The same with the grants on all its tables. This only says whether a request may begin. */
uint32_t users_privileges_within(struct users *u, const char *account, struct slice namespace,
				 enum link_role role);
/* The same with the grant on one table. */
uint32_t users_table_privileges(struct users *u, const char *account, struct slice namespace,
				struct slice table, enum link_role role);
/* The role of an account with a password or a key. false: there is no such account. */
bool users_role(struct users *u, const char *account, enum link_role *ret_role);
/* Whose privileges apply in an object with this definer. With mysql_compat, as in MySQL, a dropped
 * account has none, and root@localhost is an admin while it can log in without a password. Without
 * it both are unknown, because released programs expect objects to outlast their creators. */
enum definer_state { DEFINER_UNKNOWN, DEFINER_DROPPED, DEFINER_VALID };
enum definer_state users_definer(struct users *u, const char *account, enum link_role *ret_role);
/* A permission_lookup (common/proto/permission.h) for definers. */
bool users_lookup(void *users, struct slice account, struct slice namespace, struct slice table,
		  uint32_t *ret_privileges);
/* Appends the account's grants on the namespace's tables, for privileges_on_table(). */
void users_put_table_grants(struct users *u, const char *account, struct slice namespace,
			    struct buf *b);
/* The set in one row of `grants`; 0: there is no such row. */
uint32_t users_granted(struct users *u, const char *account, const char *place);
size_t users_grants_n(struct users *u);
/* Lists the grants of an account with this role, which may be anonymous, and perhaps of all others.
 * They are sorted by account, and then as in SHOW GRANTS. Each account begins with
 * USERS_EVERYWHERE, which includes its role. The caller frees the result. NULL: no memory. */
struct grant *users_list_grants(struct users *u, const char *account, enum link_role role,
				bool others, size_t *ret_n);

/* [{"name":"alice","host":"%","role":"writer","has_password":1,"has_second_password":0,
 * "grants":"app=reader log=SELECT,INSERT"}]; only the account `only`, or all if it is NULL. */
json_t *users_json(struct users *u, const char *only);

/* A value of `users.secret`. */
struct login_secret {
	size_t n; /* 0: there is no password */
	uint8_t bytes[LOGIN_PASSWORDS * LOGIN_SECRET_BYTES + LOGIN_LINEAGE_BYTES];
	/* It is another drover cluster's stored form, so it replaces both passwords of an account,
	 * even if it contains only one. */
	bool exported;
};
void users_secret(struct users *u, const char *account, struct login_secret *ret_secret);

/* Makes the stored form of a password. ERR_INVALID: too short or long; ERR_NOMEM. */
int login_hash(struct slice password, uint8_t *ret_secret, struct err *e);
/* Takes the stored form from another cluster, in base64, or the hash of mysql_native_password or
 * caching_sha2_password. ERR_INVALID: it is none of these. */
int login_hash_take(const char *text, struct login_secret *ret_secret, struct err *e);

struct login_change {
	const struct login_secret *given; /* NULL: discards the second password */
	struct slice password;		  /* of `given`; empty: it is not known */
	bool retains;			  /* the primary password becomes the second */
	bool has_feature;		  /* FEATURE_SECOND_PASSWORD */
};
/* Computes an account's next secret by MySQL 8's rules. A new lineage begins only if a different
 * primary password is set without `retains`. That keeps the second password, unless `given` is
 * exported, or the two are hashes of different plugins. With `retains` the latter is an error, and
 * so is an account without a password. */
int login_secret_change(const struct login_secret *old, const struct login_change *c,
			struct login_secret *ret_secret, struct err *e);

#endif
