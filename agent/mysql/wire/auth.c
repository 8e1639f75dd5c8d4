#include "agent/mysql/wire/auth.h"

#include "common/sha1.h"
#include "common/tls/mbed.h"

#include <mbedtls/rsa.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

/* proof = SHA1(password) ^ SHA1(salt, stored) */
static bool check_native(const uint8_t *stored, const uint8_t *salt, struct slice proof)
{
	uint8_t both[PACKET_SALT_BYTES + SHA1_BYTES], mask[SHA1_BYTES], first[SHA1_BYTES],
		again[SHA1_BYTES];

	if (proof.n != sizeof mask)
		return false;
	memcpy(both, salt, PACKET_SALT_BYTES);
	memcpy(both + PACKET_SALT_BYTES, stored, SHA1_BYTES);
	sha1(slice_of(both, sizeof both), mask);
	for (size_t i = 0; i < sizeof first; i++)
		first[i] = proof.p[i] ^ mask[i];
	sha1(slice_of(first, sizeof first), again);
	return sodium_memcmp(again, stored, sizeof again) == 0;
}

/* proof = SHA256(password) ^ SHA256(stored, salt) */
static bool check_sha2(const uint8_t *stored, const uint8_t *salt, struct slice proof)
{
	uint8_t both[32 + PACKET_SALT_BYTES], mask[32], first[32], again[32];

	if (proof.n != sizeof mask)
		return false;
	memcpy(both, stored, 32);
	memcpy(both + 32, salt, PACKET_SALT_BYTES);
	crypto_hash_sha256(mask, both, sizeof both);
	for (size_t i = 0; i < sizeof first; i++)
		first[i] = proof.p[i] ^ mask[i];
	crypto_hash_sha256(again, first, sizeof first);
	return sodium_memcmp(again, stored, sizeof again) == 0;
}

bool auth_check(const struct login_hashes *h, const char *plugin, const uint8_t *salt,
		struct slice proof)
{
	if (strcmp(plugin, AUTH_SHA2) == 0)
		return h->has_sha2 && check_sha2(h->sha2, salt, proof);
	return h->has_native && check_native(h->native, salt, proof);
}

const struct login_hashes *auth_choose(const struct auth_user *user, const char *plugin,
				       const uint8_t *salt, struct slice proof)
{
	const struct login_hashes *undecided = user->passwords;

	for (unsigned i = 0; i < user->passwords_n; i++) {
		const struct login_hashes *h = &user->passwords[i];
		if (auth_check(h, plugin, salt, proof))
			return h;
		if (!h->has_native || !h->has_sha2)
			undecided = h;
	}
	return undecided;
}

bool auth_is_proof(const char *plugin, struct slice proof)
{
	bool none = proof.n == 0 || (proof.n == 1 && proof.p[0] == 0);

	return none || strcmp(plugin, AUTH_SHA2) != 0 || proof.n == 32;
}

bool auth_check_password(const struct auth_user *user, struct slice password)
{
	uint8_t first[32], again[32];
	bool right = false;

	crypto_hash_sha256(first, password.p, password.n);
	crypto_hash_sha256(again, first, sizeof first);
	sodium_memzero(first, sizeof first);
	for (unsigned i = 0; i < user->passwords_n; i++)
		right |= user->passwords[i].has_sha2 &&
			 sodium_memcmp(again, user->passwords[i].sha2, sizeof again) == 0;
	return right;
}

static struct {
	pthread_once_t once;
	pthread_mutex_t lock; /* decryption changes the key's blinding values */
	mbedtls_pk_context key;
	char pem[3 * AUTH_RSA_BYTES];
} rsa = {.once = PTHREAD_ONCE_INIT, .lock = PTHREAD_MUTEX_INITIALIZER};

static void generate_key(void)
{
	mbedtls_pk_init(&rsa.key);
	if (mbedtls_pk_setup(&rsa.key, mbedtls_pk_info_from_type(MBEDTLS_PK_RSA)))
		return;
	mbedtls_rsa_set_padding(mbedtls_pk_rsa(rsa.key), MBEDTLS_RSA_PKCS_V21, MBEDTLS_MD_SHA1);
	if (mbedtls_rsa_gen_key(mbedtls_pk_rsa(rsa.key), mbed_random, NULL, 8 * AUTH_RSA_BYTES,
				65537) ||
	    mbedtls_pk_write_pubkey_pem(&rsa.key, (uint8_t *)rsa.pem, sizeof rsa.pem))
		rsa.pem[0] = 0;
}

const char *auth_public_key(void)
{
	pthread_once(&rsa.once, generate_key);
	return rsa.pem;
}

struct slice auth_decrypt(struct slice message, const uint8_t *salt, uint8_t space[AUTH_RSA_BYTES])
{
	size_t n = 0;

	pthread_mutex_lock(&rsa.lock);
	if (!auth_public_key()[0] || mbedtls_pk_decrypt(&rsa.key, message.p, message.n, space, &n,
							AUTH_RSA_BYTES, mbed_random, NULL))
		n = 0;
	pthread_mutex_unlock(&rsa.lock);
	for (size_t i = 0; i < n; i++)
		space[i] ^= salt[i % PACKET_SALT_BYTES];
	return slice_of(space, n);
}

void auth_vouch(const struct login_hashes *h, const uint8_t *salt, const uint8_t *print,
		char *ret_text)
{
	crypto_hash_sha256_state state;
	uint8_t hash[32];

	crypto_hash_sha256_init(&state);
	crypto_hash_sha256_update(&state, h->native, sizeof h->native);
	crypto_hash_sha256_update(&state, salt, PACKET_SALT_BYTES);
	crypto_hash_sha256_update(&state, print, 32);
	crypto_hash_sha256_final(&state, hash);
	*ret_text++ = 1; /* by SHA-256 */
	for (size_t i = 0; i < sizeof hash; i++)
		ret_text += sprintf(ret_text, "%02X", hash[i]);
}
