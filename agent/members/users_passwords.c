/* Passwords, for users.h. */
#include "agent/members/users_state.h"

#include "common/sha1.h"

#include <string.h>

#define SECRET_VERSION 1
#define PASSWORD_LEAST 1

_Static_assert(LOGIN_SECRET_BYTES == 1 + 20 + 32 + crypto_pwhash_STRBYTES, "as the header says");

static void prove(const struct users *u, struct slice password, uint8_t *ret_proof)
{
	crypto_generichash(ret_proof, 32, password.p, password.n, u->key, sizeof u->key);
}

static bool is_remembered(struct users *u, struct slice name, const uint8_t *proof,
			  struct row *ret_row, bool *ret_found)
{
	pthread_mutex_lock(&u->lock);
	const struct row *row = users_row_of(&u->now, name);
	*ret_found = row != NULL;
	if (row)
		*ret_row = *row;
	pthread_mutex_unlock(&u->lock);
	return row && ret_row->remembered &&
	       sodium_memcmp(ret_row->proof, proof, sizeof ret_row->proof) == 0;
}

bool users_remembers(struct users *u, struct slice name, struct slice password)
{
	uint8_t proof[32];
	struct row row;
	bool found;

	prove(u, password, proof);
	bool remembered = is_remembered(u, name, proof, &row, &found);
	sodium_memzero(&row, sizeof row);
	return remembered;
}

/* A hash that matches no password, so that the check takes as long for an unknown user. */
#define NOBODYS                                                                                   \
	"$argon2id$v=19$m=65536,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA" \
	"AAAAAAAAAA"

int users_check(struct users *u, struct slice name, struct slice password, struct login *ret_login,
		struct err *e)
{
	uint8_t proof[32];
	struct row row = {.argon = NOBODYS};
	bool found;

	prove(u, password, proof);
	bool right = is_remembered(u, name, proof, &row, &found);
	if (!right) {
		right = crypto_pwhash_str_verify(row.argon, (const char *)password.p, password.n) ==
				0 &&
			found;
		pthread_mutex_lock(&u->lock);
		struct row *now = right ? users_row_of(&u->now, name) : NULL;
		if (now && now->login.version == row.login.version) {
			now->remembered = true;
			memcpy(now->proof, proof, sizeof proof);
		}
		pthread_mutex_unlock(&u->lock);
	}
	if (right)
		*ret_login = row.login;
	sodium_memzero(&row, sizeof row);
	return right ? 0
		     : err_set(e, ERR_AUTH,
			       "wrong user name or password (drover user list shows the users)");
}

int login_hash(struct slice password, uint8_t *ret_secret, struct err *e)
{
	uint8_t once[32];

	if (password.n < PASSWORD_LEAST || password.n > LOGIN_PASSWORD_MAX)
		return err_set(e, ERR_INVALID, "a password must have %d to %d bytes",
			       PASSWORD_LEAST, LOGIN_PASSWORD_MAX);
	memset(ret_secret, 0, LOGIN_SECRET_BYTES);
	ret_secret[0] = SECRET_VERSION;
	sha1(password, once);
	sha1(slice_of(once, SHA1_BYTES), ret_secret + 1);
	crypto_hash_sha256(once, password.p, password.n);
	crypto_hash_sha256(ret_secret + 21, once, sizeof once);
	sodium_memzero(once, sizeof once);
	if (crypto_pwhash_str((char *)ret_secret + 53, (const char *)password.p, password.n,
			      crypto_pwhash_OPSLIMIT_INTERACTIVE,
			      crypto_pwhash_MEMLIMIT_INTERACTIVE) != 0)
		return err_set(e, ERR_NOMEM, "no memory to hash the password (64 MiB needed)");
	return 0;
}

int login_hash_take(const char *text, uint8_t *ret_secret, struct err *e)
{
	uint8_t secret[LOGIN_SECRET_BYTES];
	size_t n = 0;
	const char *end = text;

	/* A hash that takes more time or memory to check would delay everybody's logins. */
	bool sound = sodium_base642bin(secret, sizeof secret, text, strlen(text), NULL, &n, &end,
				       sodium_base64_VARIANT_ORIGINAL) == 0 &&
		     !*end && n == sizeof secret && secret[0] == SECRET_VERSION &&
		     memchr(secret + 53, 0, crypto_pwhash_STRBYTES) &&
		     crypto_pwhash_str_needs_rehash((const char *)secret + 53,
						    crypto_pwhash_OPSLIMIT_INTERACTIVE,
						    crypto_pwhash_MEMLIMIT_INTERACTIVE) == 0;
	if (sound)
		memcpy(ret_secret, secret, sizeof secret);
	sodium_memzero(secret, sizeof secret);
	return sound ? 0
		     : err_set(e, ERR_INVALID,
			       "PASSWORD HASH expects a hash written by 'drover user export'");
}
