#include "common/tls/cert.h"

#include "common/tls/cert_key.h"
#include "common/clock.h"
#include "common/config/conf.h"
#include "common/durable.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <mbedtls/asn1write.h>
#include <mbedtls/ecp.h>
#include <mbedtls/error.h>
#include <mbedtls/oid.h>
#include <mbedtls/pem.h>
#include <mbedtls/x509_crt.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define SERIAL_BYTES 16
#define SUBJECT_MAX 200
#define HOST_MAX 100
#define NAMES_MAX 1024

#define NODE_TEXT "node"
#define USER_TEXT "user"

static const char key_context[] = "drover tls key 1";

static int fail(struct err *e, const char *what, int rv)
{
	char text[100];

	mbedtls_strerror(rv, text, sizeof text);
	return err_set(e, ERR_INVALID, "%s: %s", what, text);
}

/* If a number is above the curve's order, the next one derived from the seed is taken; this happens
 * once in 2^32 times. */
int cert_key_derive(const uint8_t *secret, mbedtls_pk_context *key, struct err *e)
{
	uint8_t seed[crypto_sign_SEEDBYTES], scalar[32];
	uint8_t text[sizeof key_context + 1];
	int rv = MBEDTLS_ERR_ECP_INVALID_KEY;

	crypto_sign_ed25519_sk_to_seed(seed, secret);
	memcpy(text, key_context, sizeof key_context);
	for (unsigned i = 0; i < 4 && rv == MBEDTLS_ERR_ECP_INVALID_KEY; i++) {
		text[sizeof key_context] = (uint8_t)i;
		crypto_generichash(scalar, sizeof scalar, text, sizeof text, seed, sizeof seed);
		rv = mbed_key_from_scalar(key, scalar, sizeof scalar);
	}
	sodium_memzero(seed, sizeof seed);
	sodium_memzero(scalar, sizeof scalar);
	return rv ? fail(e, "cannot derive the TLS key", rv) : 0;
}

static int write_tls_key(const mbedtls_pk_context *key, uint8_t *ret_tls_key, struct err *e)
{
	size_t n = 0;
	int rv = mbed_key_point(key, ret_tls_key, CERT_TLS_KEY_BYTES, &n);

	return rv || n != CERT_TLS_KEY_BYTES ? fail(e, "the TLS key cannot be written", rv) : 0;
}

int cert_key_pem(const char *key_path, char *ret_pem, size_t size, struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES], public[LINK_KEY_BYTES];
	mbedtls_pk_context key;
	int rc = key_load(key_path, secret, public, e);

	mbedtls_pk_init(&key);
	if (rc == 0)
		rc = cert_key_derive(secret, &key, e);
	if (rc == 0 && mbedtls_pk_write_key_pem(&key, (unsigned char *)ret_pem, size) != 0)
		rc = err_set(e, ERR_NOMEM, "cannot encode the TLS key of %s", key_path);
	mbedtls_pk_free(&key);
	explicit_bzero(secret, sizeof secret);
	return rc;
}

int cert_tls_key(const uint8_t *secret, uint8_t *ret_tls_key, struct err *e)
{
	mbedtls_pk_context key;

	mbedtls_pk_init(&key);
	int rc = cert_key_derive(secret, &key, e);
	if (rc == 0)
		rc = write_tls_key(&key, ret_tls_key, e);
	mbedtls_pk_free(&key);
	return rc;
}

static void put_time(uint64_t at_s, char *ret_text)
{
	time_t at = (time_t)at_s;
	struct tm tm;

	gmtime_r(&at, &tm);
	strftime(ret_text, 16, "%Y%m%d%H%M%S", &tm);
}

struct cert_draft {
	const char *issuer, *subject;
	mbedtls_pk_context *subject_key, *issuer_key;
	bool authority;
	uint64_t start_s, for_s;
	const char *const *hosts; /* NULL: none */
	const char *names;
};

/* RFC 5280, 4.2.1.6: [2] a DNS name, [7] the bytes of an address. mbedTLS writes backwards. */
static int put_host(uint8_t **p, uint8_t *start, const char *host)
{
	uint8_t address[16];
	struct slice name = slice_str(host);
	unsigned char tag = MBEDTLS_ASN1_CONTEXT_SPECIFIC | 7;

	if (inet_pton(AF_INET, host, address) == 1)
		name = slice_of(address, 4);
	else if (inet_pton(AF_INET6, host, address) == 1)
		name = slice_of(address, 16);
	else
		tag = MBEDTLS_ASN1_CONTEXT_SPECIFIC | 2;
	int rv = mbedtls_asn1_write_raw_buffer(p, start, name.p, name.n);
	if (rv >= 0)
		rv = mbedtls_asn1_write_len(p, start, name.n);
	return rv < 0 ? rv : mbedtls_asn1_write_tag(p, start, tag);
}

/* Adds the host of host:port or [host]:port, unless it is in the list or means all interfaces. */
static size_t add_host(char (*names)[HOST_MAX + 1], size_t n, const char *address)
{
	const char *colon = address ? strrchr(address, ':') : NULL;
	char *name = names[n];

	if (!colon || colon == address || colon - address > HOST_MAX)
		return n;
	if (address[0] == '[')
		snprintf(name, HOST_MAX + 1, "%.*s", (int)(colon - address) - 2, address + 1);
	else
		snprintf(name, HOST_MAX + 1, "%.*s", (int)(colon - address), address);
	if (strcmp(name, "0.0.0.0") == 0 || strcmp(name, "::") == 0 || strcmp(name, "*") == 0)
		return n;
	for (size_t i = 0; i < n; i++)
		if (strcmp(names[i], name) == 0)
			return n;
	return n + 1;
}

static int put_hosts(mbedtls_x509write_cert *crt, const char *const *addresses, const char *further)
{
	char name[CONF_LIST_MAX];
	char hosts[3 + CERT_HOSTS][HOST_MAX + 1] = {"localhost", "127.0.0.1", "::1"};
	uint8_t names[NAMES_MAX], *p = names + sizeof names;
	size_t hosts_n = 3;
	int rv = 0;

	for (size_t i = 0; i < CERT_HOSTS; i++)
		hosts_n = add_host(hosts, hosts_n, addresses[i]);
	while (hosts_n > 0 && rv >= 0)
		rv = put_host(&p, names, hosts[--hosts_n]);
	while (further && rv >= 0 && conf_list_next(&further, name, sizeof name))
		rv = put_host(&p, names, name);
	size_t n = (size_t)(names + sizeof names - p);
	if (rv >= 0)
		rv = mbedtls_asn1_write_len(&p, names, n);
	if (rv >= 0)
		rv = mbedtls_asn1_write_tag(&p, names,
					    MBEDTLS_ASN1_CONSTRUCTED | MBEDTLS_ASN1_SEQUENCE);
	if (rv < 0)
		return rv;
	return mbedtls_x509write_crt_set_extension(crt, MBEDTLS_OID_SUBJECT_ALT_NAME,
						   MBEDTLS_OID_SIZE(MBEDTLS_OID_SUBJECT_ALT_NAME),
						   0, p, (size_t)(names + sizeof names - p));
}

static bool names_host(const mbedtls_x509_crt *crt, const char *host)
{
	uint8_t name[CONF_LIST_MAX + 8], *end = name + sizeof name, *p = end;

	return put_host(&p, name, host) >= 0 &&
	       memmem(crt->v3_ext.p, crt->v3_ext.len, p, (size_t)(end - p));
}

bool cert_names_hosts(const mbedtls_x509_crt *crt, const char *const *addresses, const char *names)
{
	char host[1][HOST_MAX + 1], name[CONF_LIST_MAX];

	for (size_t i = 0; addresses && i < CERT_HOSTS; i++)
		if (add_host(host, 0, addresses[i]) && !names_host(crt, host[0]))
			return false;
	while (names && conf_list_next(&names, name, sizeof name))
		if (!names_host(crt, name))
			return false;
	return true;
}

void cert_read_names(const char *pem, char *ret_names)
{
	char names[CERT_NAMES_MAX] = "", name[CONF_LIST_MAX];
	mbedtls_x509_crt crt;
	size_t n = 0;

	ret_names[0] = 0;
	mbedtls_x509_crt_init(&crt);
	bool valid = mbedtls_x509_crt_parse(&crt, (const unsigned char *)pem, strlen(pem) + 1) == 0;
	for (const mbedtls_x509_sequence *at = &crt.subject_alt_names;
	     valid && at && at->buf.p && n < sizeof names; at = at->next) {
		const mbedtls_x509_buf *b = &at->buf;
		if (b->tag == (MBEDTLS_ASN1_CONTEXT_SPECIFIC | 7) && (b->len == 4 || b->len == 16))
			inet_ntop(b->len == 4 ? AF_INET : AF_INET6, b->p, name, sizeof name);
		else
			snprintf(name, sizeof name, "%.*s", (int)b->len, (const char *)b->p);
		if (strcmp(name, "localhost") == 0)
			memcpy(ret_names, names, n + 1);
		n += (size_t)snprintf(names + n, sizeof names - n, "%s%s", n ? "," : "", name);
	}
	mbedtls_x509_crt_free(&crt);
}

static int write_pem(const struct cert_draft *d, char *ret_pem, struct err *e)
{
	char from[16], until[16];
	uint8_t serial[SERIAL_BYTES];
	mbedtls_x509write_cert crt;

	put_time(d->start_s - CERT_SKEW_S, from);
	put_time(d->start_s + d->for_s, until);
	randombytes_buf(serial, sizeof serial);
	serial[0] = (uint8_t)(serial[0] & 0x7f) | 1;
	mbedtls_x509write_crt_init(&crt);
	mbedtls_x509write_crt_set_version(&crt, MBEDTLS_X509_CRT_VERSION_3);
	mbedtls_x509write_crt_set_md_alg(&crt, MBEDTLS_MD_SHA256);
	mbedtls_x509write_crt_set_subject_key(&crt, d->subject_key);
	mbedtls_x509write_crt_set_issuer_key(&crt, d->issuer_key);
	int rv = mbed_cert_set_serial(&crt, serial, sizeof serial);
	if (!rv)
		rv = mbedtls_x509write_crt_set_validity(&crt, from, until);
	if (!rv)
		rv = mbedtls_x509write_crt_set_issuer_name(&crt, d->issuer);
	if (!rv)
		rv = mbedtls_x509write_crt_set_subject_name(&crt, d->subject);
	if (!rv)
		rv = mbedtls_x509write_crt_set_basic_constraints(&crt, d->authority,
								 d->authority ? 0 : -1);
	if (!rv)
		rv = mbedtls_x509write_crt_set_key_usage(
			&crt, d->authority ? MBEDTLS_X509_KU_KEY_CERT_SIGN
					   : MBEDTLS_X509_KU_DIGITAL_SIGNATURE);
	/* Verifiers find a certificate's authority by these identifiers; strict ones require
	 * both. */
	if (!rv)
		rv = mbedtls_x509write_crt_set_subject_key_identifier(&crt);
	if (!rv)
		rv = mbedtls_x509write_crt_set_authority_key_identifier(&crt);
	if (!rv && d->hosts)
		rv = put_hosts(&crt, d->hosts, d->names);
	if (!rv)
		rv = mbedtls_x509write_crt_pem(&crt, (unsigned char *)ret_pem, CERT_PEM_MAX,
					       mbed_random, NULL);
	mbedtls_x509write_crt_free(&crt);
	return rv ? fail(e, "cannot create the certificate", rv) : 0;
}

int cert_authority(const char *cluster_id, const uint8_t *authority_secret, uint32_t days,
		   char *ret_pem, struct err *e)
{
	char name[SUBJECT_MAX];
	mbedtls_pk_context key;

	snprintf(name, sizeof name, "CN=%.64s,O=drover", cluster_id);
	mbedtls_pk_init(&key);
	int rc = cert_key_derive(authority_secret, &key, e);
	if (rc == 0) {
		struct cert_draft d = {.issuer = name,
				       .subject = name,
				       .subject_key = &key,
				       .issuer_key = &key,
				       .authority = true,
				       .start_s = clock_wall_us() / 1000000,
				       .for_s = days * UINT64_C(86400)};
		rc = write_pem(&d, ret_pem, e);
	}
	mbedtls_pk_free(&key);
	return rc;
}

/* Whether the text is a certificate of this key that lacks a key identifier or expires soon. */
static bool is_incomplete(struct slice pem, mbedtls_pk_context *key)
{
	static const uint8_t identifier[] = {0x06, 0x03, 0x55, 0x1d, 0x0e}; /* RFC 5280, 4.2.1.2 */
	char text[CERT_CHAIN_MAX];
	mbedtls_x509_crt crt;

	snprintf(text, sizeof text, "%.*s", (int)pem.n, (const char *)pem.p);
	mbedtls_x509_crt_init(&crt);
	struct cert_info info;
	bool incomplete =
		mbedtls_x509_crt_parse(&crt, (const unsigned char *)text, strlen(text) + 1) == 0 &&
		mbed_key_matches(&crt, key) &&
		(!memmem(crt.v3_ext.p, crt.v3_ext.len, identifier, sizeof identifier) ||
		 (cert_describe(&crt, &info, NULL) == 0 && cert_days_left(&info) < CERT_WARN_DAYS));
	mbedtls_x509_crt_free(&crt);
	return incomplete;
}

int cert_authority_complete(const char *path, const char *cluster_id,
			    const uint8_t *authority_secret, struct err *e)
{
	static const char begin[] = "-----BEGIN CERTIFICATE-----",
			  end[] = "-----END CERTIFICATE-----";
	char before[CERT_CHAIN_MAX], after[CERT_CHAIN_MAX + CERT_PEM_MAX], pem[CERT_PEM_MAX];
	mbedtls_pk_context key;
	int rc = cert_load(path, before, e);

	if (rc)
		return rc;
	mbedtls_pk_init(&key);
	rc = cert_key_derive(authority_secret, &key, e);
	for (const char *from = before; rc == 0 && (from = strstr(from, begin));) {
		const char *to = strstr(from, end);
		to = to ? to + strlen(end) : from + strlen(from);
		if (is_incomplete(slice_of(from, (size_t)(to - from)), &key)) {
			rc = cert_authority(cluster_id, authority_secret, CERT_AUTHORITY_DAYS, pem,
					    e);
			snprintf(after, sizeof after, "%.*s%s%s", (int)(from - before), before, pem,
				 to + (*to == '\n'));
			if (rc == 0)
				rc = cert_save(path, after, e);
			break;
		}
		from = to;
	}
	mbedtls_pk_free(&key);
	return rc;
}

static int take_tls_key(const uint8_t *tls_key, mbedtls_pk_context *key, struct err *e)
{
	int rv = mbed_key_from_point(key, tls_key, CERT_TLS_KEY_BYTES);

	return rv ? fail(e, "invalid public TLS key", rv) : 0;
}

int cert_issue(const char *cluster_id, const uint8_t *authority_secret,
	       const struct cert_request *r, char *ret_pem, struct err *e)
{
	return cert_issue_at(cluster_id, authority_secret, r, clock_wall_us() / 1000000, ret_pem,
			     e);
}

int cert_issue_at(const char *cluster_id, const uint8_t *authority_secret,
		  const struct cert_request *r, uint64_t start_s, char *ret_pem, struct err *e)
{
	char issuer[SUBJECT_MAX], subject[SUBJECT_MAX], hex[2 * LINK_KEY_BYTES + 1];
	mbedtls_pk_context authority, own;

	key_to_hex(r->key, hex);
	snprintf(issuer, sizeof issuer, "CN=%.64s,O=drover", cluster_id);
	snprintf(subject, sizeof subject, "CN=%s,OU=%s,O=%s", hex,
		 r->kind == LINK_NODE ? NODE_TEXT : USER_TEXT, r->name);
	mbedtls_pk_init(&authority);
	mbedtls_pk_init(&own);
	int rc = cert_key_derive(authority_secret, &authority, e);
	if (rc == 0)
		rc = take_tls_key(r->tls_key, &own, e);
	if (rc == 0) {
		struct cert_draft d = {.issuer = issuer,
				       .subject = subject,
				       .subject_key = &own,
				       .issuer_key = &authority,
				       .start_s = start_s,
				       .for_s = r->for_s,
				       .hosts = r->kind == LINK_NODE ? r->hosts : NULL,
				       .names = r->names};
		rc = write_pem(&d, ret_pem, e);
	}
	mbedtls_pk_free(&own);
	mbedtls_pk_free(&authority);
	return rc;
}

static void take_text(const mbedtls_x509_name *subject, const char *oid, size_t oid_n,
		      char *ret_text, size_t size)
{
	for (const mbedtls_x509_name *at = subject; at; at = at->next) {
		if (at->oid.len == oid_n && memcmp(at->oid.p, oid, oid_n) == 0 &&
		    at->val.len < size) {
			memcpy(ret_text, at->val.p, at->val.len);
			ret_text[at->val.len] = 0;
			return;
		}
	}
	ret_text[0] = 0;
}

static uint64_t seconds_of(const mbedtls_x509_time *t)
{
	struct tm tm = {.tm_year = t->year - 1900,
			.tm_mon = t->mon - 1,
			.tm_mday = t->day,
			.tm_hour = t->hour,
			.tm_min = t->min,
			.tm_sec = t->sec};

	return (uint64_t)timegm(&tm);
}

int cert_describe(const mbedtls_x509_crt *crt, struct cert_info *ret_info, struct err *e)
{
	struct cert_info info = {.authority = mbed_cert_is_authority(crt),
				 .from_s = seconds_of(&crt->valid_from),
				 .until_s = seconds_of(&crt->valid_to)};
	char hex[2 * LINK_KEY_BYTES + 1], kind[8];

	take_text(&crt->subject, MBEDTLS_OID_AT_ORG_UNIT, MBEDTLS_OID_SIZE(MBEDTLS_OID_AT_ORG_UNIT),
		  kind, sizeof kind);
	info.kind = strcmp(kind, NODE_TEXT) == 0   ? LINK_NODE
		    : strcmp(kind, USER_TEXT) == 0 ? LINK_USER
						   : 0;
	take_text(&crt->subject, MBEDTLS_OID_AT_CN, MBEDTLS_OID_SIZE(MBEDTLS_OID_AT_CN), hex,
		  sizeof hex);
	take_text(&crt->subject, MBEDTLS_OID_AT_ORGANIZATION,
		  MBEDTLS_OID_SIZE(MBEDTLS_OID_AT_ORGANIZATION), info.name, sizeof info.name);
	if (!info.authority && (!info.kind || key_from_hex(hex, info.key, NULL) < 0))
		return err_set(
			e, ERR_INVALID,
			"the certificate names no drover key; create one with drover cert issue");
	*ret_info = info;
	return 0;
}

int cert_read(const char *pem, struct cert_info *ret_info, struct err *e)
{
	mbedtls_x509_crt crt;

	mbedtls_x509_crt_init(&crt);
	int rv = mbedtls_x509_crt_parse(&crt, (const unsigned char *)pem, strlen(pem) + 1);
	int rc = rv ? err_set(e, ERR_INVALID, "not a certificate")
		    : cert_describe(&crt, ret_info, e);
	mbedtls_x509_crt_free(&crt);
	return rc;
}

int cert_read_tls_key(const char *pem, uint8_t *ret_tls_key, struct err *e)
{
	mbedtls_x509_crt crt;

	mbedtls_x509_crt_init(&crt);
	int rv = mbedtls_x509_crt_parse(&crt, (const unsigned char *)pem, strlen(pem) + 1);
	int rc = rv || mbedtls_pk_get_type(&crt.pk) != MBEDTLS_PK_ECKEY
			 ? err_set(e, ERR_INVALID, "not a drover certificate")
			 : write_tls_key(&crt.pk, ret_tls_key, e);
	mbedtls_x509_crt_free(&crt);
	return rc;
}

uint64_t cert_until_s(const char *pem)
{
	mbedtls_x509_crt crt;

	mbedtls_x509_crt_init(&crt);
	int rv = mbedtls_x509_crt_parse(&crt, (const unsigned char *)pem, strlen(pem) + 1);
	uint64_t until_s = rv == 0 ? seconds_of(&crt.valid_to) : 0;
	mbedtls_x509_crt_free(&crt);
	return until_s;
}

int64_t cert_days_left(const struct cert_info *info)
{
	int64_t left_s = (int64_t)info->until_s - (int64_t)(clock_wall_us() / 1000000);

	return left_s < 0 ? (left_s - 86399) / 86400 : left_s / 86400;
}

int cert_load(const char *path, char *ret_pem, struct err *e)
{
	FILE *f = fopen(path, "re");

	if (!f)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno,
			       "the certificate %s", path);
	size_t n = fread(ret_pem, 1, CERT_CHAIN_MAX, f);
	fclose(f);
	if (n == CERT_CHAIN_MAX)
		return err_set(e, ERR_LIMIT, "%s is too long for a certificate", path);
	ret_pem[n] = 0;
	if (!strstr(ret_pem, "-----BEGIN CERTIFICATE-----"))
		return err_set(e, ERR_INVALID, "%s contains no certificate", path);
	return 0;
}

int cert_save(const char *path, const char *pem, struct err *e)
{
	return durable_save(path, slice_str(pem), 0666, true, e);
}

int cert_issue_file(const char *cluster_id, const char *authority_key_path,
		    const struct cert_request *r, const char *key_path, const char *to_path,
		    struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES], authority[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	struct cert_request full = *r;
	char pem[CERT_PEM_MAX];

	int rc = key_load(authority_key_path, authority, key, e);
	if (rc == 0)
		rc = key_load(key_path, secret, full.key, e);
	if (rc == 0)
		rc = cert_tls_key(secret, full.tls_key, e);
	if (rc == 0)
		rc = cert_issue(cluster_id, authority, &full, pem, e);
	if (rc == 0)
		rc = cert_save(to_path, pem, e);
	sodium_memzero(secret, sizeof secret);
	sodium_memzero(authority, sizeof authority);
	return rc;
}
