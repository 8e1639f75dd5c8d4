#include "agent/members/sha_crypt.h"

#include <sodium.h>

#define PREFIX "$A$005$"
#define ROUNDS 5000
#define SALT_BYTES 20
#define DIGEST_BYTES crypto_hash_sha256_BYTES
#define ENCODED_BYTES 43
#define PASSWORD_BYTES_MAX 256

bool sha_crypt_is_hash(const char *text)
{
	struct slice rest = slice_str(text);

	return slice_take(&rest, PREFIX) && rest.n == SALT_BYTES + ENCODED_BYTES;
}

/* Hashes n bytes of the endless repetition of `s`. */
static void add_cycled(crypto_hash_sha256_state *state, struct slice s, size_t n)
{
	for (size_t at = 0; at < n; at += s.n)
		crypto_hash_sha256_update(state, s.p, n - at < s.n ? n - at : s.n);
}

static void add(crypto_hash_sha256_state *state, struct slice s)
{
	add_cycled(state, s, s.n);
}

/* Also begins the next hash. */
static struct slice finish(crypto_hash_sha256_state *state, uint8_t *ret_digest)
{
	crypto_hash_sha256_final(state, ret_digest);
	crypto_hash_sha256_init(state);
	return slice_of(ret_digest, DIGEST_BYTES);
}

static void compute(struct slice password, struct slice salt, uint8_t *ret_digest)
{
	uint8_t of_password[DIGEST_BYTES], of_salt[DIGEST_BYTES];
	crypto_hash_sha256_state h;

	crypto_hash_sha256_init(&h);
	add(&h, password);
	add(&h, salt);
	add(&h, password);
	struct slice digest = finish(&h, ret_digest);

	add(&h, password);
	add(&h, salt);
	add_cycled(&h, digest, password.n);
	for (size_t bits = password.n; bits; bits >>= 1)
		add(&h, bits & 1 ? digest : password);
	finish(&h, ret_digest);

	add_cycled(&h, password, password.n * password.n);
	struct slice p = finish(&h, of_password);
	add_cycled(&h, salt, salt.n * (16u + digest.p[0]));
	struct slice s = finish(&h, of_salt);

	for (unsigned round = 0; round < ROUNDS; round++) {
		bool odd = round & 1;
		add_cycled(&h, odd ? p : digest, odd ? password.n : digest.n);
		add_cycled(&h, s, round % 3 ? salt.n : 0);
		add_cycled(&h, p, round % 7 ? password.n : 0);
		add_cycled(&h, odd ? digest : p, odd ? digest.n : password.n);
		finish(&h, ret_digest);
	}
	sodium_memzero(of_password, sizeof of_password);
}

/* Four characters stand for three bytes that are ten apart, with the low bits first. */
static void encode(const uint8_t *d, char *ret_text)
{
	static const char digits[] =
		"./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

	for (int i = 0; i < ENCODED_BYTES; i++) {
		int at = i / 4 * 21;
		int bits = i < 40 ? d[at % 30] << 16 | d[(at + 10) % 30] << 8 | d[(at + 20) % 30]
				  : d[31] << 8 | d[30];
		ret_text[i] = digits[bits >> (i % 4 * 6) & 63];
	}
}

bool sha_crypt_matches(const char *hash, struct slice password)
{
	uint8_t digest[DIGEST_BYTES];
	char encoded[ENCODED_BYTES];

	if (!sha_crypt_is_hash(hash) || password.n > PASSWORD_BYTES_MAX)
		return false;
	const char *salt = hash + strlen(PREFIX);
	compute(password, slice_of(salt, SALT_BYTES), digest);
	encode(digest, encoded);
	return sodium_memcmp(encoded, salt + SALT_BYTES, sizeof encoded) == 0;
}
