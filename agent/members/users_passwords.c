/* Passwords, for users.h. */
#include "agent/members/users_state.h"

#include "agent/members/sha_crypt.h"
#include "common/sha1.h"

#include <string.h>

#define PASSWORD_LEAST 1

_Static_assert(LOGIN_SECRET_BYTES == 1 + 20 + 32 + crypto_pwhash_STRBYTES, "as the header says");

static void hash_native(struct slice password, uint8_t *ret_hash)
{
	uint8_t once[SHA1_BYTES];

	sha1(password, once);
	sha1(slice_of(once, sizeof once), ret_hash);
	sodium_memzero(once, sizeof once);
}

static void hash_sha2(struct slice password, uint8_t *ret_hash)
{
	uint8_t once[crypto_hash_sha256_BYTES];

	crypto_hash_sha256(once, password.p, password.n);
	crypto_hash_sha256(ret_hash, once, sizeof once);
	sodium_memzero(once, sizeof once);
}

static bool parse_native(const char *text, uint8_t *ret_hash)
{
	return text[0] == '*' && strlen(text + 1) == 2 * SHA1_BYTES &&
	       sodium_hex2bin(ret_hash, SHA1_BYTES, text + 1, 2 * SHA1_BYTES, NULL, NULL, NULL) ==
		       0;
}

bool users_take_secret(struct row *row, struct slice secret)
{
	struct login *l = &row->login;

	if (secret.n != LOGIN_SECRET_BYTES)
		return false;
	memcpy(l->native, secret.p + 1, sizeof l->native);
	memcpy(l->sha2, secret.p + 21, sizeof l->sha2);
	slice_copy(slice_from(secret, 53), row->hash, sizeof row->hash);
	row->imported = secret.p[0] == LOGIN_SECRET_IMPORTED;
	l->has_sha2 = !row->imported;
	l->has_native = !row->imported || parse_native(row->hash, l->native);
	return row->imported ? l->has_native || sha_crypt_is_hash(row->hash)
			     : secret.p[0] == LOGIN_SECRET_OWN;
}

static bool matches(const struct row *row, struct slice password)
{
	uint8_t native[SHA1_BYTES];

	if (!row->imported)
		return crypto_pwhash_str_verify(row->hash, (const char *)password.p, password.n) ==
		       0;
	if (password.n < PASSWORD_LEAST)
		return false;
	if (!row->login.has_native)
		return sha_crypt_matches(row->hash, password);
	hash_native(password, native);
	return sodium_memcmp(native, row->login.native, sizeof native) == 0;
}

static void remember(struct row *row, struct slice password, const uint8_t *proof)
{
	row->remembered = true;
	memcpy(row->proof, proof, sizeof row->proof);
	if (!row->login.has_native) {
		hash_sha2(password, row->login.sha2);
		row->login.has_sha2 = true;
	}
}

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
	struct row row = {.hash = NOBODYS};
	bool found;

	prove(u, password, proof);
	bool right = is_remembered(u, name, proof, &row, &found);
	if (!right) {
		right = matches(&row, password) && found;
		pthread_mutex_lock(&u->lock);
		struct row *now = right ? users_row_of(&u->now, name) : NULL;
		if (now && now->login.version == row.login.version)
			remember(now, password, proof);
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
	if (password.n < PASSWORD_LEAST || password.n > LOGIN_PASSWORD_MAX)
		return err_set(e, ERR_INVALID, "a password must have %d to %d bytes",
			       PASSWORD_LEAST, LOGIN_PASSWORD_MAX);
	memset(ret_secret, 0, LOGIN_SECRET_BYTES);
	ret_secret[0] = LOGIN_SECRET_OWN;
	hash_native(password, ret_secret + 1);
	hash_sha2(password, ret_secret + 21);
	if (crypto_pwhash_str((char *)ret_secret + 53, (const char *)password.p, password.n,
			      crypto_pwhash_OPSLIMIT_INTERACTIVE,
			      crypto_pwhash_MEMLIMIT_INTERACTIVE) != 0)
		return err_set(e, ERR_NOMEM, "no memory to hash the password (64 MiB needed)");
	return 0;
}

int login_hash_take(const char *text, uint8_t *ret_secret, struct err *e)
{
	uint8_t secret[LOGIN_SECRET_BYTES] = {LOGIN_SECRET_IMPORTED};
	bool from_mysql = text[0] == '*' || text[0] == '$';
	size_t n = sizeof secret;
	struct row row;

	if (from_mysql)
		slice_copy(slice_str(text), (char *)secret + 53, crypto_pwhash_STRBYTES);
	else if (sodium_base642bin(secret, sizeof secret, text, strlen(text), NULL, &n, NULL,
				   sodium_base64_VARIANT_ORIGINAL))
		n = 0;
	/* A hash that takes more time or memory to check would delay everybody's logins. */
	bool sound = users_take_secret(&row, slice_of(secret, n)) &&
		     (row.imported ||
		      crypto_pwhash_str_needs_rehash(row.hash, crypto_pwhash_OPSLIMIT_INTERACTIVE,
						     crypto_pwhash_MEMLIMIT_INTERACTIVE) == 0);
	if (sound)
		memcpy(ret_secret, secret, sizeof secret);
	sodium_memzero(secret, sizeof secret);
	sodium_memzero(&row, sizeof row);
	if (sound)
		return 0;
	return err_set(e, ERR_INVALID,
		       from_mysql ? "expected MySQL's hash of a password: * and 40 hexadecimal "
				    "digits, or $A$005$ and 63 bytes"
				  : "PASSWORD HASH expects a hash written by 'drover user export'");
}
