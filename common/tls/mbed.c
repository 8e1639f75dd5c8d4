#include "common/tls/mbed.h"

#include <mbedtls/ecp.h>
#include <sodium.h>

#if MBED_TLS_1_3
#include <psa/crypto.h>
#endif

#if !MBED_V3
#include <mbedtls/pk_internal.h>
#include <pthread.h>
#include <string.h>
#endif

#define CURVE MBEDTLS_ECP_DP_SECP256R1

int mbed_random(void *ctx, unsigned char *to, size_t n)
{
	(void)ctx;
	randombytes_buf(to, n);
	return 0;
}

#if MBED_V3

static int compute_public(mbedtls_ecp_keypair *pair)
{
	return mbedtls_ecp_keypair_calc_public(pair, mbed_random, NULL);
}

static int set_public(mbedtls_ecp_keypair *pair, const mbedtls_ecp_point *point)
{
	return mbedtls_ecp_set_public_key(CURVE, pair, point);
}

int mbed_key_point(const mbedtls_pk_context *key, uint8_t *ret_point, size_t size, size_t *ret_n)
{
	return mbedtls_ecp_write_public_key(mbedtls_pk_ec(*key), MBEDTLS_ECP_PF_UNCOMPRESSED, ret_n,
					    ret_point, size);
}

int mbed_key_load(mbedtls_pk_context *key, const char *path)
{
	return mbedtls_pk_parse_keyfile(key, path, NULL, mbed_random, NULL);
}

bool mbed_key_matches(const mbedtls_x509_crt *crt, const mbedtls_pk_context *key)
{
	return mbedtls_pk_check_pair(&crt->pk, key, mbed_random, NULL) == 0;
}

void mbed_remember_signatures(mbedtls_x509_crt *authorities)
{
	(void)authorities;
}

int mbed_key_prepare_signing(mbedtls_pk_context *key)
{
	uint8_t hash[32] = {0}, signature[MBEDTLS_PK_SIGNATURE_MAX_SIZE];
	size_t n;

	return mbedtls_pk_sign(key, MBEDTLS_MD_SHA256, hash, sizeof hash, signature,
			       sizeof signature, &n, mbed_random, NULL);
}

int mbed_cert_set_serial(mbedtls_x509write_cert *crt, uint8_t *serial, size_t n)
{
	return mbedtls_x509write_crt_set_serial_raw(crt, serial, n);
}

bool mbed_cert_is_authority(const mbedtls_x509_crt *crt)
{
	return mbedtls_x509_crt_get_ca_istrue(crt) == 1;
}

static void set_versions_and_curves(mbedtls_ssl_config *config)
{
	static const uint16_t groups[] = {
		MBEDTLS_SSL_IANA_TLS_GROUP_SECP256R1, MBEDTLS_SSL_IANA_TLS_GROUP_X25519,
		MBEDTLS_SSL_IANA_TLS_GROUP_SECP384R1, MBEDTLS_SSL_IANA_TLS_GROUP_SECP521R1,
		MBEDTLS_SSL_IANA_TLS_GROUP_NONE};

	mbedtls_ssl_conf_min_tls_version(config, MBEDTLS_SSL_VERSION_TLS1_2);
	mbedtls_ssl_conf_max_tls_version(config, MBED_TLS_1_3 ? MBEDTLS_SSL_VERSION_TLS1_3
							      : MBEDTLS_SSL_VERSION_TLS1_2);
	mbedtls_ssl_conf_groups(config, groups);
}

static bool is_bad_hello(int rv)
{
	return rv == MBEDTLS_ERR_SSL_DECODE_ERROR;
}

bool mbed_error_is_mismatch(int rv)
{
	return rv == MBEDTLS_ERR_SSL_HANDSHAKE_FAILURE ||
	       rv == MBEDTLS_ERR_SSL_BAD_PROTOCOL_VERSION;
}

#else

static int compute_public(mbedtls_ecp_keypair *pair)
{
	return mbedtls_ecp_mul(&pair->grp, &pair->Q, &pair->d, &pair->grp.G, mbed_random, NULL);
}

static int set_public(mbedtls_ecp_keypair *pair, const mbedtls_ecp_point *point)
{
	int rv = mbedtls_ecp_group_load(&pair->grp, CURVE);

	return rv ? rv : mbedtls_ecp_copy(&pair->Q, point);
}

int mbed_key_point(const mbedtls_pk_context *key, uint8_t *ret_point, size_t size, size_t *ret_n)
{
	const mbedtls_ecp_keypair *pair = mbedtls_pk_ec(*key);

	return mbedtls_ecp_point_write_binary(&pair->grp, &pair->Q, MBEDTLS_ECP_PF_UNCOMPRESSED,
					      ret_n, ret_point, size);
}

int mbed_key_load(mbedtls_pk_context *key, const char *path)
{
	return mbedtls_pk_parse_keyfile(key, path, NULL);
}

bool mbed_key_matches(const mbedtls_x509_crt *crt, const mbedtls_pk_context *key)
{
	return mbedtls_pk_check_pair(&crt->pk, key) == 0;
}

/* Digests of the key, hash and signature of successful verifications, by their first byte. */
static uint8_t verified[256][crypto_generichash_BYTES];
static pthread_mutex_t verified_lock = PTHREAD_MUTEX_INITIALIZER;

static void digest_part(crypto_generichash_state *state, const void *p, size_t n)
{
	crypto_generichash_update(state, (const void *)&n, sizeof n);
	crypto_generichash_update(state, p, n);
}

static int verify_once(void *key, mbedtls_md_type_t algorithm, const uint8_t *hash, size_t hash_n,
		       const uint8_t *signature, size_t signature_n)
{
	const mbedtls_ecp_keypair *pair = key;
	uint8_t point[MBEDTLS_ECP_MAX_PT_LEN], digest[sizeof verified[0]];
	crypto_generichash_state state;
	size_t point_n;
	int rv = mbedtls_ecp_point_write_binary(&pair->grp, &pair->Q, MBEDTLS_ECP_PF_UNCOMPRESSED,
						&point_n, point, sizeof point);

	if (rv)
		return rv;
	crypto_generichash_init(&state, NULL, 0, sizeof digest);
	digest_part(&state, &pair->grp.id, sizeof pair->grp.id);
	digest_part(&state, point, point_n);
	digest_part(&state, hash, hash_n);
	digest_part(&state, signature, signature_n);
	crypto_generichash_final(&state, digest, sizeof digest);
	pthread_mutex_lock(&verified_lock);
	bool known = memcmp(verified[digest[0]], digest, sizeof digest) == 0;
	pthread_mutex_unlock(&verified_lock);
	if (known)
		return 0;
	rv = mbedtls_pk_info_from_type(MBEDTLS_PK_ECKEY)
		     ->verify_func(key, algorithm, hash, hash_n, signature, signature_n);
	if (rv)
		return rv;
	pthread_mutex_lock(&verified_lock);
	memcpy(verified[digest[0]], digest, sizeof digest);
	pthread_mutex_unlock(&verified_lock);
	return 0;
}

static mbedtls_pk_info_t caching_methods;

/* An ECKEY signs with a copy of itself, and so loses its table of the base point's multiples each
 * time. An ECDSA key has the same structure, and keeps the table. */
static void make_caching_methods(void)
{
	caching_methods = *mbedtls_pk_info_from_type(MBEDTLS_PK_ECKEY);
	caching_methods.sign_func = mbedtls_pk_info_from_type(MBEDTLS_PK_ECDSA)->sign_func;
	caching_methods.verify_func = verify_once;
}

static void use_caching_methods(mbedtls_pk_context *key)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, make_caching_methods);
	if (mbedtls_pk_get_type(key) == MBEDTLS_PK_ECKEY)
		key->pk_info = &caching_methods;
}

void mbed_remember_signatures(mbedtls_x509_crt *authorities)
{
	for (; authorities; authorities = authorities->next)
		use_caching_methods(&authorities->pk);
}

int mbed_key_prepare_signing(mbedtls_pk_context *key)
{
	uint8_t hash[32] = {0}, signature[MBEDTLS_PK_SIGNATURE_MAX_SIZE];
	size_t n;

	use_caching_methods(key);
	return mbedtls_pk_sign(key, MBEDTLS_MD_SHA256, hash, sizeof hash, signature, &n,
			       mbed_random, NULL);
}

int mbed_cert_set_serial(mbedtls_x509write_cert *crt, uint8_t *serial, size_t n)
{
	mbedtls_mpi number;

	mbedtls_mpi_init(&number);
	int rv = mbedtls_mpi_read_binary(&number, serial, n);
	if (rv == 0)
		rv = mbedtls_x509write_crt_set_serial(crt, &number);
	mbedtls_mpi_free(&number);
	return rv;
}

bool mbed_cert_is_authority(const mbedtls_x509_crt *crt)
{
	return crt->ca_istrue;
}

static void set_versions_and_curves(mbedtls_ssl_config *config)
{
	/* The first one that both sides support is used. The library's own order begins with P-521,
	 * which is several times slower. */
	static const mbedtls_ecp_group_id curves[] = {
		MBEDTLS_ECP_DP_SECP256R1, MBEDTLS_ECP_DP_CURVE25519, MBEDTLS_ECP_DP_SECP384R1,
		MBEDTLS_ECP_DP_SECP521R1, MBEDTLS_ECP_DP_NONE};

	mbedtls_ssl_conf_min_version(config, MBEDTLS_SSL_MAJOR_VERSION_3,
				     MBEDTLS_SSL_MINOR_VERSION_3);
	mbedtls_ssl_conf_curves(config, curves);
}

static bool is_bad_hello(int rv)
{
	return rv == MBEDTLS_ERR_SSL_BAD_HS_CLIENT_HELLO;
}

bool mbed_error_is_mismatch(int rv)
{
	return rv == MBEDTLS_ERR_SSL_NO_CIPHER_CHOSEN ||
	       rv == MBEDTLS_ERR_SSL_NO_USABLE_CIPHERSUITE ||
	       rv == MBEDTLS_ERR_SSL_BAD_HS_PROTOCOL_VERSION;
}

#endif

static int set_up(mbedtls_pk_context *key)
{
	if (mbedtls_pk_get_type(key) == MBEDTLS_PK_ECKEY)
		return 0;
	return mbedtls_pk_setup(key, mbedtls_pk_info_from_type(MBEDTLS_PK_ECKEY));
}

int mbed_key_from_scalar(mbedtls_pk_context *key, const uint8_t *scalar, size_t n)
{
	int rv = set_up(key);

	if (rv == 0)
		rv = mbedtls_ecp_read_key(CURVE, mbedtls_pk_ec(*key), scalar, n);
	return rv ? rv : compute_public(mbedtls_pk_ec(*key));
}

int mbed_key_from_point(mbedtls_pk_context *key, const uint8_t *point, size_t n)
{
	mbedtls_ecp_group group;
	mbedtls_ecp_point parsed;

	mbedtls_ecp_group_init(&group);
	mbedtls_ecp_point_init(&parsed);
	int rv = mbedtls_ecp_group_load(&group, CURVE);
	if (rv == 0)
		rv = mbedtls_ecp_point_read_binary(&group, &parsed, point, n);
	if (rv == 0)
		rv = mbedtls_ecp_check_pubkey(&group, &parsed);
	if (rv == 0)
		rv = set_up(key);
	if (rv == 0)
		rv = set_public(mbedtls_pk_ec(*key), &parsed);
	mbedtls_ecp_point_free(&parsed);
	mbedtls_ecp_group_free(&group);
	return rv;
}

int mbed_configure(mbedtls_ssl_config *config, int side)
{
#if MBED_TLS_1_3
	/* May be called repeatedly, and from several threads. */
	if (psa_crypto_init() != PSA_SUCCESS)
		return MBEDTLS_ERR_SSL_INTERNAL_ERROR;
#endif
	int rv = mbedtls_ssl_config_defaults(config, side, MBEDTLS_SSL_TRANSPORT_STREAM,
					     MBEDTLS_SSL_PRESET_DEFAULT);
	if (rv)
		return rv;
	mbedtls_ssl_conf_rng(config, mbed_random, NULL);
	set_versions_and_curves(config);
	return 0;
}

bool mbed_error_is_not_tls(int rv)
{
	return is_bad_hello(rv) || rv == MBEDTLS_ERR_SSL_INVALID_RECORD ||
	       rv == MBEDTLS_ERR_SSL_UNEXPECTED_MESSAGE;
}

/* A 3.6 server that refuses a TLS 1.3 client's certificate encrypts its alert with the handshake
 * keys, which the client has already replaced. */
bool mbed_error_is_alert(int rv)
{
	return rv == MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE ||
	       (MBED_TLS_1_3 && rv == MBEDTLS_ERR_SSL_INVALID_MAC);
}
