#include "agent/backup/objects/s3_sign.h"

#include <mbedtls/md.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define HASH_BYTES 32
#define HEX_BYTES (2 * HASH_BYTES + 1)

static void hash_hex(char *ret_hex, struct slice s)
{
	uint8_t hash[HASH_BYTES];

	crypto_hash_sha256(hash, s.p, s.n);
	sodium_bin2hex(ret_hex, HEX_BYTES, hash, sizeof hash);
}

/* Buckets with Object Lock reject a PUT without it. */
static void put_content_md5(struct buf *headers, struct slice body)
{
	uint8_t md5[16];
	char text[32];

	mbedtls_md(mbedtls_md_info_from_type(MBEDTLS_MD_MD5), body.p, body.n, md5);
	sodium_bin2base64(text, sizeof text, md5, sizeof md5, sodium_base64_VARIANT_ORIGINAL);
	buf_printf(headers, "content-md5:%s\n", text);
}

/* Each part's HMAC is the key for the next. */
static void chain_hex(char *ret_hex, const struct s3_credentials *c, const char *const *parts)
{
	uint8_t key[4 + sizeof c->secret_key];
	size_t n = (size_t)snprintf((char *)key, sizeof key, "AWS4%s", c->secret_key);

	for (; *parts; parts++, n = HASH_BYTES) {
		crypto_auth_hmacsha256_state state;
		crypto_auth_hmacsha256_init(&state, key, n);
		crypto_auth_hmacsha256_update(&state, (const uint8_t *)*parts, strlen(*parts));
		crypto_auth_hmacsha256_final(&state, key);
	}
	sodium_bin2hex(ret_hex, HEX_BYTES, key, HASH_BYTES);
	sodium_memzero(key, sizeof key);
}

void s3_sign(struct buf *headers, const struct s3_credentials *c, const struct s3_signed *r)
{
	char day[16], stamp[24], scope[128], names[96], text[256], hex[HEX_BYTES];
	bool put = strcmp(r->method, "PUT") == 0;
	struct buf canonical;
	struct tm tm;

	gmtime_r(&r->time, &tm);
	strftime(day, sizeof day, "%Y%m%d", &tm);
	strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", &tm);
	snprintf(scope, sizeof scope, "%s/%s/s3/aws4_request", day, r->region);
	snprintf(names, sizeof names, "%shost;x-amz-content-sha256;x-amz-date%s",
		 put ? "content-md5;" : "", c->session_token[0] ? ";x-amz-security-token" : "");

	hash_hex(hex, r->body);
	buf_clear(headers);
	if (put)
		put_content_md5(headers, r->body);
	buf_printf(headers, "host:%s\nx-amz-content-sha256:%s\nx-amz-date:%s\n", r->host, hex,
		   stamp);
	if (c->session_token[0])
		buf_printf(headers, "x-amz-security-token:%s\n", c->session_token);

	buf_init(&canonical, 64 << 10);
	buf_printf(&canonical, "%s\n%s\n%s\n%s\n%s\n%s", r->method, r->path, r->query,
		   buf_str(headers), names, hex);
	hash_hex(hex, buf_slice(&canonical));
	headers->failed |= canonical.failed;
	buf_done(&canonical);

	snprintf(text, sizeof text, "AWS4-HMAC-SHA256\n%s\n%s\n%s", stamp, scope, hex);
	chain_hex(hex, c, (const char *[]){day, r->region, "s3", "aws4_request", text, NULL});
	buf_printf(headers,
		   "Authorization: AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, "
		   "Signature=%s\n",
		   c->access_key, scope, names, hex);
}
