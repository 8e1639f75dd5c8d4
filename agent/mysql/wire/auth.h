/* Authentication over the MySQL protocol: its two password exchanges. They do not send the
 * password, except when a client of caching_sha2_password cannot prove it otherwise.
 *
 * The stored form of a password is a hash of its hash, as in MySQL; the client proves that it knows
 * the inner hash. `auth_users` hides where the users are kept.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_AUTH_H
#define DROVER_AGENT_MYSQL_WIRE_AUTH_H

#include "agent/members/users.h"
#include "common/mysql/packet.h"

#define AUTH_NATIVE "mysql_native_password"
#define AUTH_SHA2 "caching_sha2_password"

struct auth_user {
	enum link_role role;
	unsigned passwords_n;
	struct login_hashes passwords[LOGIN_PASSWORDS]; /* the primary one first */
};

struct auth_users {
	/* false: there is no such user. Any thread. */
	bool (*find)(void *ctx, const char *name, struct auth_user *ret_user);
	void *ctx;
};

/* Returns the user's password that the proof matches. If none does, returns one that lacks either
 * of its two hashes, and so may still be right; failing that, the primary one. */
const struct login_hashes *auth_choose(const struct auth_user *user, const char *plugin,
				       const uint8_t *salt, struct slice proof);

/* Does the proof, made with this salt, match the password? An empty proof means an empty
 * password, which no user has. */
bool auth_check(const struct login_hashes *h, const char *plugin, const uint8_t *salt,
		struct slice proof);

/* Does `proof` have the form that the plugin uses? */
bool auth_is_proof(const char *plugin, struct slice proof);
/* Checks the password itself, which may only be sent encrypted, against all that have `sha2`. */
bool auth_check_password(const struct auth_user *user, struct slice password);

/* Without TLS, a client encrypts the password with an RSA key of this process. The first call of
 * either function generates that key, which takes some tenths of a second. Any thread. */
#define AUTH_RSA_BYTES 256
const char *auth_public_key(void); /* PEM; "" if it could not be made */
/* The result is in `space`. It is empty if the message is not for this key. */
struct slice auth_decrypt(struct slice message, const uint8_t *salt, uint8_t space[AUTH_RSA_BYTES]);

/* For clients that do not know the authority of the server's certificate (MariaDB's from 11.4 on):
 * makes the text of the login's OK packet. Only a server that knows the password's hash can write
 * it, and only for this certificate. Clients check it after a login with AUTH_NATIVE. print:
 * SHA-256 of the certificate. */
#define AUTH_VOUCH_MAX 66
void auth_vouch(const struct login_hashes *h, const uint8_t *salt, const uint8_t *print,
		char *ret_text);

#endif
