#include "agent/mysql/wire/auth.h"

#include "common/sha1.h"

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

bool auth_check(const struct auth_user *user, const char *plugin, const uint8_t *salt,
		struct slice proof)
{
	if (strcmp(plugin, AUTH_SHA2) == 0)
		return user->has_sha2 && check_sha2(user->sha2, salt, proof);
	return user->has_native && check_native(user->native, salt, proof);
}

bool auth_is_proof(const char *plugin, struct slice proof)
{
	bool none = proof.n == 0 || (proof.n == 1 && proof.p[0] == 0);

	return none || strcmp(plugin, AUTH_SHA2) != 0 || proof.n == 32;
}

bool auth_check_password(const struct auth_user *user, struct slice password)
{
	uint8_t first[32], again[32];

	crypto_hash_sha256(first, password.p, password.n);
	crypto_hash_sha256(again, first, sizeof first);
	sodium_memzero(first, sizeof first);
	return user->has_sha2 && sodium_memcmp(again, user->sha2, sizeof again) == 0;
}

void auth_vouch(const struct auth_user *user, const uint8_t *salt, const uint8_t *print,
		char *ret_text)
{
	crypto_hash_sha256_state state;
	uint8_t hash[32];

	crypto_hash_sha256_init(&state);
	crypto_hash_sha256_update(&state, user->native, sizeof user->native);
	crypto_hash_sha256_update(&state, salt, PACKET_SALT_BYTES);
	crypto_hash_sha256_update(&state, print, 32);
	crypto_hash_sha256_final(&state, hash);
	*ret_text++ = 1; /* by SHA-256 */
	for (size_t i = 0; i < sizeof hash; i++)
		ret_text += sprintf(ret_text, "%02X", hash[i]);
}
