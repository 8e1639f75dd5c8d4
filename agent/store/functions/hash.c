/* Hashes, encryption, compression, Base64 and addresses, by MySQL's rules: functions.h. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "common/crc32c.h"
#include "common/sha1.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <mbedtls/aes.h>
#include <mbedtls/md.h>
#include <string.h>
#include <zlib.h>

#define AES_BLOCK 16
#define BASE64_LINE 76

static void put_hex(sqlite3_context *c, const uint8_t *hash, size_t n)
{
	struct buf b;

	result_init(c, &b);
	buf_put_hex(&b, slice_of(hash, n));
	result_text(c, &b);
}

static void md5(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	uint8_t hash[16];

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	mbedtls_md(mbedtls_md_info_from_type(MBEDTLS_MD_MD5), text.p, text.n, hash);
	put_hex(c, hash, sizeof hash);
}

static void sha_1(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	uint8_t hash[SHA1_BYTES];

	if (argument_any_null(n, values))
		return;
	sha1(argument_text(values[0], room), hash);
	put_hex(c, hash, sizeof hash);
}

/* my_sha2(text, bits) */
static void sha_2(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	uint8_t hash[64];

	(void)n;
	if (argument_any_null(1, values))
		return;
	struct slice text = argument_text(values[0], room);
	int64_t bits = argument_int(values[1]);
	bits = bits ? bits : 256;
	mbedtls_md_type_t type = bits == 224   ? MBEDTLS_MD_SHA224
				 : bits == 256 ? MBEDTLS_MD_SHA256
				 : bits == 384 ? MBEDTLS_MD_SHA384
				 : bits == 512 ? MBEDTLS_MD_SHA512
					       : MBEDTLS_MD_NONE;
	if (type == MBEDTLS_MD_NONE)
		return;
	mbedtls_md(mbedtls_md_info_from_type(type), text.p, text.n, hash);
	put_hex(c, hash, (size_t)bits / 8);
}

/* The password hash of mysql_native_password */
static void password(sqlite3_context *c, int n, sqlite3_value **values)
{
	static const char digits[] = "0123456789ABCDEF";
	char room[NUMBER_TEXT_MAX], text[2 * SHA1_BYTES + 1] = "*";
	uint8_t once[SHA1_BYTES], twice[SHA1_BYTES];

	(void)n;
	struct slice secret = argument_text(values[0], room);
	if (argument_null(values[0]) || secret.n == 0) {
		result_slice(c, slice_str(""), false);
		return;
	}
	sha1(secret, once);
	sha1(slice_of(once, sizeof once), twice);
	for (size_t i = 0; i < sizeof twice; i++) {
		text[1 + 2 * i] = digits[twice[i] >> 4];
		text[2 + 2 * i] = digits[twice[i] & 15];
	}
	result_slice(c, slice_of(text, sizeof text), false);
}

/* The password hash of MySQL 3.23; spaces and tabs are ignored. */
static void old_password(sqlite3_context *c, int n, sqlite3_value **values)
{
	uint32_t first = 1345345333, second = 0x12345671, sum = 7;
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	struct slice secret = argument_text(values[0], room);
	for (size_t i = 0; i < secret.n; i++) {
		if (secret.p[i] == ' ' || secret.p[i] == '\t')
			continue;
		first ^= ((first & 63) + sum) * secret.p[i] + (first << 8);
		second += second << 8 ^ first;
		sum += secret.p[i];
	}
	result_init(c, &b);
	if (secret.n)
		buf_printf(&b, "%08x%08x", first & INT32_MAX, second & INT32_MAX);
	result_text(c, &b);
}

/* my_crc32, my_crc32c([checksum so far,] text) */
static void checksum(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[n - 1], room);
	uint32_t crc = n > 1 ? (uint32_t)argument_int(values[0]) : 0;
	if (text.n)
		crc = sqlite3_user_data(c) ? crc32c(crc, text.p, text.n)
					   : (uint32_t)crc32_z(crc, text.p, text.n);
	sqlite3_result_int64(c, crc);
}

/* --- AES: 128 bits, each block by itself; longer keys are folded --- */

static void fold_key(struct slice key, uint8_t *ret_key)
{
	memset(ret_key, 0, AES_BLOCK);
	for (size_t i = 0; i < key.n; i++)
		ret_key[i % AES_BLOCK] ^= key.p[i];
}

static void encrypt_aes(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];
	uint8_t key[AES_BLOCK], block[AES_BLOCK];
	mbedtls_aes_context aes;
	struct buf b;

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	fold_key(argument_text(values[1], other), key);
	mbedtls_aes_init(&aes);
	mbedtls_aes_setkey_enc(&aes, key, 8 * AES_BLOCK);
	result_init(c, &b);
	for (size_t at = 0; at <= text.n && buf_ok(&b); at += AES_BLOCK) {
		size_t have = text.n - at < AES_BLOCK ? text.n - at : AES_BLOCK;
		memset(block, (int)(AES_BLOCK - have), sizeof block);
		memcpy(block, text.p + at, have);
		mbedtls_aes_crypt_ecb(&aes, MBEDTLS_AES_ENCRYPT, block, block);
		buf_append(&b, block, sizeof block);
	}
	mbedtls_aes_free(&aes);
	result_blob(c, &b);
}

static void decrypt_aes(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];
	uint8_t key[AES_BLOCK], block[AES_BLOCK] = {0};
	mbedtls_aes_context aes;
	struct buf b;

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	if (text.n == 0 || text.n % AES_BLOCK)
		return;
	fold_key(argument_text(values[1], other), key);
	mbedtls_aes_init(&aes);
	mbedtls_aes_setkey_dec(&aes, key, 8 * AES_BLOCK);
	result_init(c, &b);
	for (size_t at = 0; at < text.n && buf_ok(&b); at += AES_BLOCK) {
		mbedtls_aes_crypt_ecb(&aes, MBEDTLS_AES_DECRYPT, text.p + at, block);
		buf_append(&b, block, sizeof block);
	}
	mbedtls_aes_free(&aes);
	uint8_t padding = block[AES_BLOCK - 1];
	bool sound = padding >= 1 && padding <= AES_BLOCK;
	for (size_t i = AES_BLOCK - (sound ? padding : 0); i < AES_BLOCK; i++)
		sound &= block[i] == padding;
	if (!sound || !buf_ok(&b)) {
		buf_done(&b);
		return;
	}
	b.len -= padding;
	result_blob(c, &b);
}

/* --- COMPRESS: the length in four bytes, then zlib's form --- */

static void compress_bytes(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	result_init(c, &b);
	uLongf size = compressBound(text.n);
	uint8_t *to = text.n ? buf_reserve(&b, size + 5) : NULL;
	if (to && compress(to + 4, &size, text.p, text.n) == Z_OK) {
		for (int i = 0; i < 4; i++)
			to[i] = (uint8_t)(text.n >> 8 * i);
		if (to[4 + size - 1] == ' ')
			to[4 + size++] = '.'; /* a blank at the end could get lost in a CHAR */
		b.len = 4 + size;
	}
	result_blob(c, &b);
}

static uint32_t length_before(struct slice text)
{
	return text.n < 5 ? 0
			  : text.p[0] | (uint32_t)text.p[1] << 8 | (uint32_t)text.p[2] << 16 |
				    (uint32_t)(text.p[3] & 0x3f) << 24;
}

static void uncompress_bytes(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	uLongf size = length_before(text);
	if (text.n > 0 && size == 0)
		return;
	result_init(c, &b);
	uint8_t *to = size ? buf_reserve(&b, size) : NULL;
	if (size && (!to || uncompress(to, &size, text.p + 4, text.n - 4) != Z_OK)) {
		buf_done(&b);
		return;
	}
	b.len = size;
	result_blob(c, &b);
}

static void uncompressed_length(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];

	if (!argument_any_null(n, values))
		sqlite3_result_int64(c, length_before(argument_text(values[0], room)));
}

/* --- Base64, in lines --- */

static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

static void to_base64(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	result_init(c, &b);
	for (size_t at = 0; at < text.n; at += 3) {
		size_t have = text.n - at < 3 ? text.n - at : 3;
		uint32_t v = (uint32_t)text.p[at] << 16;
		v |= have > 1 ? (uint32_t)text.p[at + 1] << 8 : 0;
		v |= have > 2 ? text.p[at + 2] : 0;
		char four[4] = {letters[v >> 18], letters[v >> 12 & 63],
				have > 1 ? letters[v >> 6 & 63] : '=',
				have > 2 ? letters[v & 63] : '='};
		if (at > 0 && at / 3 * 4 % BASE64_LINE == 0)
			buf_append(&b, "\n", 1);
		buf_append(&b, four, 4);
	}
	result_text(c, &b);
}

static void from_base64(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	unsigned have = 0, padding = 0;
	uint32_t v = 0;
	struct buf b;

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	result_init(c, &b);
	for (size_t i = 0; i < text.n; i++) {
		const char *at = text.p[i] ? strchr(letters, text.p[i]) : NULL;
		if (isspace(text.p[i]))
			continue;
		if (text.p[i] == '=' && have >= 2)
			padding++;
		else if (!at || padding)
			goto none;
		v = v << 6 | (uint32_t)(at ? at - letters : 0);
		if (++have < 4)
			continue;
		uint8_t three[3] = {(uint8_t)(v >> 16), (uint8_t)(v >> 8), (uint8_t)v};
		buf_append(&b, three, 3 - (padding > 2 ? 2 : padding));
		have = 0;
	}
	if (have == 0) {
		result_blob(c, &b);
		return;
	}
none:
	buf_done(&b);
}

static void unhex(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	uint8_t byte = 0;
	result_init(c, &b);
	for (size_t i = 0; i < text.n; i++) {
		uint8_t d = text.p[i];
		if (!isxdigit(d)) {
			buf_done(&b);
			return;
		}
		byte = (uint8_t)(byte << 4 | hex_digit(d));
		if ((text.n - i) % 2 == 1) {
			buf_append(&b, &byte, 1);
			byte = 0;
		}
	}
	result_blob(c, &b);
}

/* --- addresses --- */

/* "127.1" is 127.0.0.1, "5" is 0.0.0.5 */
static void inet_to_number(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	uint64_t all = 0, part = 0;
	int parts = 0;
	bool digit = false;

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	for (size_t i = 0; i < text.n; i++) {
		if (isdigit(text.p[i])) {
			part = part * 10 + (text.p[i] - (uint64_t)'0');
			digit = true;
		} else if (text.p[i] == '.' && digit && ++parts < 5) {
			all = all << 8 | part;
			part = 0;
			digit = false;
		} else {
			return;
		}
		if (part > 255)
			return;
	}
	if (!digit)
		return;
	if (parts < 3)
		all <<= 8 * (3 - parts);
	sqlite3_result_int64(c, (int64_t)(all << 8 | part));
}

static void number_to_inet(sqlite3_context *c, int n, sqlite3_value **values)
{
	char text[INET_ADDRSTRLEN];

	if (argument_any_null(n, values))
		return;
	int64_t v = argument_int(values[0]);
	if (v < 0 || v > UINT32_MAX)
		return;
	struct in_addr address = {.s_addr = htonl((uint32_t)v)};
	if (inet_ntop(AF_INET, &address, text, sizeof text))
		result_slice(c, slice_str(text), false);
}

/* Removes the leading zeros of decimal parts, as in 010.001.000.020, which inet_pton() rejects. */
static void strip_zeros(char *address)
{
	char *colon = strrchr(address, ':'), *p = colon ? colon + 1 : address;

	for (p = strchr(p, '.') ? p : NULL; p; p = strchr(p, '.')) {
		p += *p == '.';
		for (size_t n = strspn(p, "0123456789"); *p == '0' && n > 1 && n <= 3; n--)
			memmove(p, p + 1, strlen(p));
	}
}

/* Unlike inet_ntop(), MySQL also abbreviates a single group of zeros. */
static void abbreviate(char *address)
{
	char *zero = strstr(address, ":0");

	if (strstr(address, "::") || !strchr(address, ':'))
		return;
	if (*address == '0')
		*address = ':';
	else if (zero && zero[2])
		memmove(zero + 1, zero + 2, strlen(zero + 1));
	else if (zero)
		zero[1] = ':';
}

/* The bytes of an address; 0: not an address of that kind. */
static size_t address_bytes(sqlite3_value *v, int family, uint8_t *ret_bytes)
{
	char room[NUMBER_TEXT_MAX], text[INET6_ADDRSTRLEN];
	struct slice s = argument_text(v, room);

	if (s.n == 0 || s.n >= sizeof text)
		return 0;
	memcpy(text, s.p, s.n);
	text[s.n] = 0;
	strip_zeros(text);
	return inet_pton(family, text, ret_bytes) != 1 ? 0 : family == AF_INET ? 4 : 16;
}

static void address_to_bytes(sqlite3_context *c, int n, sqlite3_value **values)
{
	uint8_t bytes[16];

	if (argument_any_null(n, values))
		return;
	size_t size = address_bytes(values[0], AF_INET, bytes);
	if (!size)
		size = address_bytes(values[0], AF_INET6, bytes);
	if (size)
		result_slice(c, slice_of(bytes, size), true);
}

static void bytes_to_address(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], text[INET6_ADDRSTRLEN];

	if (argument_any_null(n, values))
		return;
	struct slice bytes = argument_text(values[0], room);
	if ((bytes.n == 4 || bytes.n == 16) &&
	    inet_ntop(bytes.n == 4 ? AF_INET : AF_INET6, bytes.p, text, sizeof text)) {
		abbreviate(text);
		result_slice(c, slice_str(text), false);
	}
}

/* my_is_ipv4, my_is_ipv6 */
static void is_address(sqlite3_context *c, int n, sqlite3_value **values)
{
	int family = sqlite3_user_data(c) ? AF_INET6 : AF_INET;
	uint8_t bytes[16];

	(void)n;
	sqlite3_result_int(c, !argument_null(values[0]) &&
				      address_bytes(values[0], family, bytes) > 0);
}

/* my_is_ipv4_compat, my_is_ipv4_mapped: of 16 bytes */
static void holds_ipv4(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct in6_addr a = IN6ADDR_ANY_INIT;

	(void)n;
	struct slice bytes = argument_text(values[0], room);
	if (bytes.n == sizeof a)
		memcpy(&a, bytes.p, sizeof a);
	sqlite3_result_int(c, sqlite3_user_data(c) ? IN6_IS_ADDR_V4MAPPED(&a)
						   : IN6_IS_ADDR_V4COMPAT(&a));
}

static void random_bytes(sqlite3_context *c, int n, sqlite3_value **values)
{
	uint8_t bytes[1024];

	if (argument_any_null(n, values))
		return;
	int64_t size = argument_int(values[0]);
	if (size < 1 || size > (int64_t)sizeof bytes)
		return;
	sqlite3_randomness((int)size, bytes);
	result_slice(c, slice_of(bytes, (size_t)size), true);
}

const struct function_row hash_functions[] = {
	{"my_md5", 1, md5, NULL, false},
	{"my_sha1", 1, sha_1, NULL, false},
	{"my_sha2", 2, sha_2, NULL, false},
	{"my_password", 1, password, NULL, false},
	{"my_crc32", 1, checksum, NULL, false},
	{"my_crc32", 2, checksum, NULL, false},
	{"my_crc32c", 1, checksum, "c", false},
	{"my_crc32c", 2, checksum, "c", false},
	{"my_old_password", 1, old_password, NULL, false},
	{"my_aes_encrypt", 2, encrypt_aes, NULL, false},
	{"my_aes_decrypt", 2, decrypt_aes, NULL, false},
	{"my_compress", 1, compress_bytes, NULL, false},
	{"my_uncompress", 1, uncompress_bytes, NULL, false},
	{"my_uncompressed_length", 1, uncompressed_length, NULL, false},
	{"my_to_base64", 1, to_base64, NULL, false},
	{"my_from_base64", 1, from_base64, NULL, false},
	{"my_unhex", 1, unhex, NULL, false},
	{"my_inet_aton", 1, inet_to_number, NULL, false},
	{"my_inet_ntoa", 1, number_to_inet, NULL, false},
	{"my_inet6_aton", 1, address_to_bytes, NULL, false},
	{"my_inet6_ntoa", 1, bytes_to_address, NULL, false},
	{"my_is_ipv4", 1, is_address, NULL, false},
	{"my_is_ipv6", 1, is_address, "6", false},
	{"my_is_ipv4_compat", 1, holds_ipv4, NULL, false},
	{"my_is_ipv4_mapped", 1, holds_ipv4, "mapped", false},
	{"my_random_bytes", 1, random_bytes, NULL, true},
	{0},
};
