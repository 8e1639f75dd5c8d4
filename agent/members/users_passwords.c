/* Passwords, for users.h. */
#include "agent/members/users_state.h"

#include "agent/members/sha_crypt.h"
#include "common/mysql/condition.h"
#include "common/sha1.h"

#include <string.h>

#define PASSWORD_LEAST 1
#define SECOND_AT (LOGIN_SECRET_BYTES + LOGIN_LINEAGE_BYTES)

static_assert(LOGIN_SECRET_BYTES == 1 + 20 + 32 + crypto_pwhash_STRBYTES, "as the header says");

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

static bool take_hashes(struct password *p, struct login_hashes *h, const uint8_t *secret)
{
	memcpy(h->native, secret + 1, sizeof h->native);
	memcpy(h->sha2, secret + 21, sizeof h->sha2);
	slice_copy(slice_of(secret + 53, sizeof p->hash), p->hash, sizeof p->hash);
	p->imported = secret[0] == LOGIN_SECRET_IMPORTED;
	h->has_sha2 = !p->imported;
	h->has_native = !p->imported || parse_native(p->hash, h->native);
	return p->imported ? h->has_native || sha_crypt_is_hash(p->hash)
			   : secret[0] == LOGIN_SECRET_OWN;
}

static uint64_t implied_lineage(const uint8_t *secret)
{
	uint64_t lineage;

	crypto_generichash((uint8_t *)&lineage, sizeof lineage, secret, LOGIN_SECRET_BYTES, NULL,
			   0);
	return lineage;
}

bool users_take_secret(struct user_row *row, struct slice secret)
{
	struct login *l = &row->login;
	bool has_second = secret.n == sizeof row->secret.bytes;

	if (secret.n != LOGIN_SECRET_BYTES && secret.n != SECOND_AT && !has_second)
		return false;
	memcpy(row->secret.bytes, secret.p, row->secret.n = secret.n);
	if (secret.n == LOGIN_SECRET_BYTES)
		row->lineage = implied_lineage(secret.p);
	else
		memcpy(&row->lineage, secret.p + LOGIN_SECRET_BYTES, sizeof row->lineage);
	l->passwords_n = 1 + has_second;
	return take_hashes(&row->passwords[0], &l->hashes[0], secret.p) &&
	       (!has_second ||
		take_hashes(&row->passwords[1], &l->hashes[1], secret.p + SECOND_AT));
}

/* --- checking --- */

static bool matches(const struct user_row *row, unsigned which, struct slice password)
{
	const struct password *p = &row->passwords[which];
	const struct login_hashes *h = &row->login.hashes[which];
	uint8_t native[SHA1_BYTES];

	if (!p->imported)
		return crypto_pwhash_str_verify(p->hash, (const char *)password.p, password.n) == 0;
	if (password.n < PASSWORD_LEAST)
		return false;
	if (!h->has_native)
		return sha_crypt_matches(p->hash, password);
	hash_native(password, native);
	return sodium_memcmp(native, h->native, sizeof native) == 0;
}

void users_keep_remembered(struct user_row *row, const struct user_row *old)
{
	for (unsigned i = 0; i < row->login.passwords_n; i++) {
		for (unsigned k = 0; k < old->login.passwords_n; k++) {
			const struct password *known = &old->passwords[k];
			if (!known->remembered || strcmp(known->hash, row->passwords[i].hash) != 0)
				continue;
			row->passwords[i] = *known;
			if (known->imported)
				row->login.hashes[i] = old->login.hashes[k];
		}
	}
}

static void prove(const struct users *u, struct slice password, uint8_t *ret_proof)
{
	crypto_generichash(ret_proof, 32, password.p, password.n, u->key, sizeof u->key);
}

/* Leaves *ret_row unchanged if there is no such user. */
static bool copy_row(struct users *u, struct slice name, struct user_row *ret_row)
{
	pthread_mutex_lock(&u->lock);
	const struct user_row *row = users_row_of(&u->now, name);
	if (row)
		*ret_row = *row;
	pthread_mutex_unlock(&u->lock);
	return row != NULL;
}

static bool is_remembered(const struct users *u, const struct user_row *row, struct slice password)
{
	uint8_t proof[32];
	bool found = false;

	prove(u, password, proof);
	for (unsigned i = 0; i < row->login.passwords_n; i++)
		found |= row->passwords[i].remembered &&
			 sodium_memcmp(row->passwords[i].proof, proof, sizeof proof) == 0;
	return found;
}

/* Checks against a copy of a row, and remembers a right password. */
static bool check(struct users *u, struct user_row *copy, unsigned which, struct slice password)
{
	struct login_hashes *h = &copy->login.hashes[which];

	if (!matches(copy, which, password))
		return false;
	copy->passwords[which].remembered = true;
	prove(u, password, copy->passwords[which].proof);
	if (!h->has_native) {
		hash_sha2(password, h->sha2);
		h->has_sha2 = true;
	}
	pthread_mutex_lock(&u->lock);
	struct user_row *now = users_row_of(&u->now, slice_str(copy->login.account));
	if (now)
		users_keep_remembered(now, copy);
	pthread_mutex_unlock(&u->lock);
	return true;
}

bool users_remembers(struct users *u, struct slice name, struct slice password)
{
	struct user_row row;
	bool remembered = copy_row(u, name, &row) && is_remembered(u, &row, password);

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
	struct user_row row = {.login.passwords_n = 1, .passwords = {{.hash = NOBODYS}}};
	bool found = copy_row(u, name, &row), right = is_remembered(u, &row, password);

	for (unsigned i = 0; i < row.login.passwords_n && !right; i++)
		right = check(u, &row, i, password) && found;
	if (right)
		*ret_login = row.login;
	sodium_memzero(&row, sizeof row);
	return right ? 0
		     : err_set(e, ERR_AUTH,
			       "wrong user name or password (drover user list shows the users)");
}

bool users_check_imported(struct users *u, struct slice name, struct slice password)
{
	struct user_row row = {0};
	bool right = false;

	copy_row(u, name, &row);
	for (unsigned i = 0; i < row.login.passwords_n && !right; i++)
		right = !row.login.hashes[i].has_native && check(u, &row, i, password);
	sodium_memzero(&row, sizeof row);
	return right;
}

/* --- setting --- */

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

/* Whether both hashes are imported, from different MySQL plugins. No login could accept both
 * passwords, since each needs the client to switch to its plugin. */
static bool are_of_two_plugins(const uint8_t *a, const uint8_t *b)
{
	return a[0] == LOGIN_SECRET_IMPORTED && b[0] == LOGIN_SECRET_IMPORTED && a[53] != b[53];
}

int login_hash_take(const char *text, struct login_secret *ret_secret, struct err *e)
{
	bool from_mysql = text[0] == '*' || text[0] == '$';
	struct login_secret secret = {
		.n = LOGIN_SECRET_BYTES, .bytes = {LOGIN_SECRET_IMPORTED}, .exported = !from_mysql};
	struct user_row row = {0};

	if (from_mysql)
		slice_copy(slice_str(text), (char *)secret.bytes + 53, crypto_pwhash_STRBYTES);
	else if (sodium_base642bin(secret.bytes, sizeof secret.bytes, text, strlen(text), NULL,
				   &secret.n, NULL, sodium_base64_VARIANT_ORIGINAL))
		secret.n = 0;
	if (secret.n == SECOND_AT) /* drop the lineage from the other cluster */
		secret.n = LOGIN_SECRET_BYTES;
	bool sound = users_take_secret(&row, slice_of(secret.bytes, secret.n)) &&
		     !are_of_two_plugins(secret.bytes, secret.bytes + SECOND_AT);
	/* A hash that takes more time or memory to check would delay everybody's logins. */
	for (unsigned i = 0; i < row.login.passwords_n && sound; i++)
		sound = row.passwords[i].imported ||
			crypto_pwhash_str_needs_rehash(row.passwords[i].hash,
						       crypto_pwhash_OPSLIMIT_INTERACTIVE,
						       crypto_pwhash_MEMLIMIT_INTERACTIVE) == 0;
	if (sound)
		*ret_secret = secret;
	sodium_memzero(&secret, sizeof secret);
	sodium_memzero(&row, sizeof row);
	if (sound)
		return 0;
	return err_set(e, ERR_INVALID,
		       from_mysql ? "expected MySQL's hash of a password: * and 40 hexadecimal "
				    "digits, or $A$005$ and 63 bytes"
				  : "PASSWORD HASH expects a hash written by 'drover user export'");
}

static bool has_same_primary(const struct user_row *old, const struct user_row *given,
			     struct slice password)
{
	const struct login_hashes *a = &old->login.hashes[0], *b = &given->login.hashes[0];

	if (a->has_native && b->has_native)
		return memcmp(a->native, b->native, sizeof a->native) == 0 &&
		       (!a->has_sha2 || !b->has_sha2 ||
			memcmp(a->sha2, b->sha2, sizeof a->sha2) == 0);
	return strcmp(old->passwords[0].hash, given->passwords[0].hash) == 0 ||
	       (old->passwords[0].imported && matches(old, 0, password));
}

static const uint8_t *second_of(const struct login_secret *s)
{
	return s->n > SECOND_AT ? s->bytes + SECOND_AT : NULL;
}

/* second: NULL if there is none. The lineage is stored only if it must be. */
static void compose(const uint8_t *primary, uint64_t lineage, const uint8_t *second,
		    struct login_secret *ret_secret)
{
	*ret_secret = (struct login_secret){.n = second ? sizeof ret_secret->bytes
						 : lineage == implied_lineage(primary)
							 ? LOGIN_SECRET_BYTES
							 : SECOND_AT};
	memcpy(ret_secret->bytes, primary, LOGIN_SECRET_BYTES);
	memcpy(ret_secret->bytes + LOGIN_SECRET_BYTES, &lineage, sizeof lineage);
	if (second)
		memcpy(ret_secret->bytes + SECOND_AT, second, LOGIN_SECRET_BYTES);
}

int login_secret_change(const struct login_secret *old, const struct login_change *c,
			struct login_secret *ret_secret, struct err *e)
{
	const struct login_secret *given = c->given ? c->given : old;
	struct user_row rows[2] = {0}, *before = &rows[0], *next = &rows[1];

	if (c->retains && !old->n)
		return my_refuse(
			e, 3878, "HY000",
			"The account has no password to retain; omit RETAIN CURRENT PASSWORD");
	if (c->retains && are_of_two_plugins(given->bytes, old->bytes))
		return my_refuse(e, 3894, "HY000",
				 "The current password cannot be retained, because its hash is of "
				 "another authentication plugin; give the new password itself");
	users_take_secret(next, slice_of(given->bytes, given->n));
	bool same = users_take_secret(before, slice_of(old->bytes, old->n)) &&
		    has_same_primary(before, next, c->password);
	/* For an unchanged password, keep the old hash unless it was imported: an imported hash
	 * works with only one authentication plugin. */
	const uint8_t *primary = same && !before->passwords[0].imported ? old->bytes : given->bytes;
	const uint8_t *second = c->retains	  ? old->bytes
				: !c->given	  ? NULL
				: given->exported ? second_of(given)
						  : second_of(old);
	uint64_t lineage = implied_lineage(primary);
	if (second && are_of_two_plugins(primary, second))
		second = NULL;
	if (c->has_feature && (same || c->retains))
		lineage = before->lineage;
	else if (c->has_feature && lineage == before->lineage) /* an earlier hash is set again */
		randombytes_buf(&lineage, sizeof lineage);
	compose(primary, lineage, second, ret_secret);
	sodium_memzero(rows, sizeof rows);
	return 0;
}
