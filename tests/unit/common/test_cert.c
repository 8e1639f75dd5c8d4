/* Certificates, as clients of other protocols look at them. */
#include "common/tls/cert_key.h"
#include "common/tls/cert_renewal.h"
#include "common/clock.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void issue(const struct cert_request *r, mbedtls_x509_crt *ret_crt)
{
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	struct cert_request full = *r;
	char pem[CERT_PEM_MAX];
	struct err e = {0};

	assert_int_equal(key_generate(secret, key, &e), 0);
	assert_int_equal(cert_tls_key(secret, full.tls_key, &e), 0);
	assert_int_equal(cert_issue("demo", secret, &full, pem, &e), 0);
	mbedtls_x509_crt_init(ret_crt);
	assert_int_equal(
		mbedtls_x509_crt_parse(ret_crt, (const unsigned char *)pem, strlen(pem) + 1), 0);
}

/* How often the certificate names this host. */
static unsigned names(const mbedtls_x509_crt *crt, struct slice host)
{
	unsigned n = 0;

	for (const mbedtls_x509_sequence *at = &crt->subject_alt_names; at; at = at->next)
		n += slice_eq(slice_of(at->buf.p, at->buf.len), host);
	return n;
}

static void a_node_s_certificate_names_where_it_is_reached(void **state)
{
	static const uint8_t loopback[] = {127, 0, 0, 1}, six[16] = {0x20, 1, 0xd, 0xb8, [15] = 7};
	struct cert_request r = {.kind = LINK_NODE,
				 .name = "n1",
				 .for_s = 60,
				 .hosts = {"[2001:db8::7]:9091", "db-1.example:7001"}};
	mbedtls_x509_crt crt;

	(void)state;
	issue(&r, &crt);
	assert_int_equal(names(&crt, slice_of(six, sizeof six)), 1);
	assert_int_equal(names(&crt, slice_str("db-1.example")), 1);
	assert_int_equal(names(&crt, slice_str("localhost")), 1);
	assert_int_equal(names(&crt, slice_of(loopback, sizeof loopback)), 1);
	mbedtls_x509_crt_free(&crt);

	r.hosts[0] = "127.0.0.1:9091";
	r.hosts[1] = "0.0.0.0:7001";
	issue(&r, &crt);
	assert_int_equal(names(&crt, slice_of(loopback, sizeof loopback)), 1);
	assert_int_equal(names(&crt, slice_of("\0\0\0\0", 4)), 0);
	mbedtls_x509_crt_free(&crt);
}

static void a_user_s_certificate_names_no_host(void **state)
{
	struct cert_request r = {
		.kind = LINK_USER, .name = "ann", .for_s = 60, .hosts = {"db-1.example:7001"}};
	mbedtls_x509_crt crt;

	(void)state;
	issue(&r, &crt);
	assert_int_equal(names(&crt, slice_str("db-1.example")), 0);
	assert_int_equal(names(&crt, slice_str("localhost")), 0);
	mbedtls_x509_crt_free(&crt);
}

/* An authority as drover made them before certificates had key identifiers. */
static const char old_key[] = "1d79efde2885c7d0916dc297916919b812504489dda93aa6f5f64752c2e371bf\n";
static const char old_certificate[] =
	"-----BEGIN CERTIFICATE-----\n"
	"MIIBbDCCARCgAwIBAgIQV6ciYV0uOKBq0vJdQ91/XTAMBggqhkjOPQQDAgUAMCIx\n"
	"DzANBgNVBAMMBm9sZHRsczEPMA0GA1UECgwGZHJvdmVyMB4XDTI2MTIxOTE5Mjgw\n"
	"MloXDTM2MTIxNzE5MjgwMlowIjEPMA0GA1UEAwwGb2xkdGxzMQ8wDQYDVQQKDAZk\n"
	"cm92ZXIwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAASMdubQxVbGaao0oI6dH3+h\n"
	"VW25xThV770thDVRFI6+wp0rSaE0KVnVLcKox7iH7s5yLoEg0S2CnlqfyfvWw9IW\n"
	"oyYwJDASBgNVHRMBAf8ECDAGAQH/AgEAMA4GA1UdDwEB/wQEAwICBDAMBggqhkjO\n"
	"PQQDAgUAA0gAMEUCIQDOoA01WaAoGxI8EzQ2t6LtPE2Y7SldlBa9s5LtFZV2ggIg\n"
	"QzZtR/HMxQ8OVmgejF8cQH30rfBSVY+bzaKi/IMEEg4=\n"
	"-----END CERTIFICATE-----\n";

static void write_text(const char *path, const char *text)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	fputs(text, f);
	fclose(f);
	assert_int_equal(chmod(path, 0600), 0);
}

static void an_authority_of_before_is_completed(void **state)
{
	static const uint8_t identifier[] = {0x06, 0x03, 0x55, 0x1d, 0x0e};
	char directory[] = "/tmp/drover-cert.XXXXXX", key_path[64], path[64];
	char other[CERT_PEM_MAX], both[2 * CERT_PEM_MAX], after[CERT_CHAIN_MAX],
		again[CERT_CHAIN_MAX];
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	mbedtls_x509_crt old, chain;
	uint32_t flags;
	struct err e = {0};

	(void)state;
	assert_non_null(mkdtemp(directory));
	snprintf(key_path, sizeof key_path, "%s/ca.key", directory);
	snprintf(path, sizeof path, "%s/ca.crt", directory);
	assert_int_equal(key_generate(secret, key, &e), 0);
	assert_int_equal(cert_authority("other", secret, 10, other, &e), 0);
	snprintf(both, sizeof both, "%s%s", other, old_certificate);
	write_text(key_path, old_key);
	write_text(path, both);
	assert_int_equal(key_load(key_path, secret, key, &e), 0);
	assert_int_equal(cert_authority_complete(path, "oldtls", secret, &e), 0);
	assert_int_equal(cert_load(path, after, &e), 0);
	assert_int_equal(strncmp(after, other, strlen(other)), 0);
	mbedtls_x509_crt_init(&chain);
	mbedtls_x509_crt_init(&old);
	assert_int_equal(mbedtls_x509_crt_parse(&chain, (const uint8_t *)after, strlen(after) + 1),
			 0);
	assert_non_null(chain.next);
	assert_null(chain.next->next);
	assert_non_null(memmem(chain.next->v3_ext.p, chain.next->v3_ext.len, identifier,
			       sizeof identifier));
	/* What the old one has signed, itself for one, is good under the new one. */
	assert_int_equal(mbedtls_x509_crt_parse(&old, (const uint8_t *)old_certificate,
						sizeof old_certificate),
			 0);
	assert_int_equal(mbedtls_x509_crt_verify(&old, &chain, NULL, NULL, &flags, NULL, NULL), 0);
	assert_int_equal(cert_authority_complete(path, "oldtls", secret, &e), 0);
	assert_int_equal(cert_load(path, again, &e), 0);
	assert_string_equal(again, after);
	mbedtls_x509_crt_free(&old);
	mbedtls_x509_crt_free(&chain);
	unlink(path);
	unlink(key_path);
	rmdir(directory);
}

static void renewals_cover_the_life_of_the_authority(void **state)
{
	const uint64_t day_s = 86400, now_s = clock_wall_us() / 1000000;
	uint8_t root[LINK_SECRET_BYTES], secret[LINK_SECRET_BYTES], other[LINK_KEY_BYTES];
	char ca[CERT_PEM_MAX], foreign[CERT_PEM_MAX], pem[CERT_PEM_MAX];
	char dir[] = "/tmp/drover-cert-XXXXXX", path[64];
	struct cert_request r = {.kind = LINK_NODE, .name = "n1", .hosts = {"db1:1", "10.0.0.1:1"}};
	struct cert_demand d = {.authorities = ca, .key = r.key, .hosts = r.hosts, .at_s = now_s};
	struct cert_info info = {0};
	struct buf renewals;
	struct err e = {0};

	(void)state;
	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof path, "%s/node.crt", dir);
	assert_int_equal(key_generate(root, other, &e), 0);
	assert_int_equal(key_generate(secret, r.key, &e), 0);
	assert_int_equal(cert_tls_key(secret, r.tls_key, &e), 0);
	assert_int_equal(cert_authority("demo", root, CERT_AUTHORITY_DAYS, ca, &e), 0);
	assert_int_equal(cert_authority("demo", secret, CERT_AUTHORITY_DAYS, foreign, &e), 0);
	assert_int_equal(cert_renewals_pick(path, &d, 0, pem, &e), ERR_NOT_FOUND);
	buf_init(&renewals, CERT_RENEWALS_BYTES_MAX);
	assert_int_equal(cert_renewals_issue("demo", root, ca, &r, &renewals, &e), 0);
	assert_int_equal(cert_renewals_save(path, buf_str(&renewals), &e), 0);
	buf_done(&renewals);

	/* As an agent does: whenever the certificate is about to expire. */
	for (; d.at_s < now_s + CERT_AUTHORITY_DAYS * day_s;
	     d.at_s = info.until_s - CERT_WARN_DAYS * day_s) {
		assert_int_equal(cert_renewals_pick(path, &d, info.until_s, pem, &e), 0);
		assert_int_equal(cert_read(pem, &info, &e), 0);
		assert_false(info.authority);
		assert_true(info.from_s + CERT_SKEW_S / 2 <= d.at_s);
		assert_in_range(info.until_s - d.at_s, 300 * day_s, 367 * day_s);
		assert_int_equal(cert_renewals_pick(path, &d, info.until_s, pem, &e),
				 ERR_NOT_FOUND);
	}

	/* Renewals that a new key, authority or address has outdated are not used. */
	const struct cert_demand outdated[] = {
		{.authorities = ca, .key = other, .at_s = now_s},
		{.authorities = foreign, .key = r.key, .at_s = now_s},
		{.authorities = ca,
		 .key = r.key,
		 .at_s = now_s,
		 .hosts = (const char *[CERT_HOSTS]){"db:1"}},
	};
	for (size_t i = 0; i < sizeof outdated / sizeof outdated[0]; i++)
		assert_int_equal(cert_renewals_pick(path, &outdated[i], 0, pem, &e), ERR_NOT_FOUND);
	strcat(path, CERT_RENEWALS_SUFFIX);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(rmdir(dir), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_node_s_certificate_names_where_it_is_reached),
		cmocka_unit_test(a_user_s_certificate_names_no_host),
		cmocka_unit_test(an_authority_of_before_is_completed),
		cmocka_unit_test(renewals_cover_the_life_of_the_authority),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
