/* The differences between mbedTLS 2.28 and 3.6. No other file tests the library's version.
 *
 * Both versions derive the same keys and write the same certificates, so nodes built with either
 * can share a cluster. Functions that return int return 0 or an mbedTLS error code.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_TLS_MBED_H
#define DROVER_COMMON_TLS_MBED_H

#include <mbedtls/pk.h>
#include <mbedtls/ssl.h>
#include <mbedtls/version.h>
#include <mbedtls/x509_crt.h>
#include <stdint.h>

#if MBEDTLS_VERSION_MAJOR == 2 && MBEDTLS_VERSION_MINOR >= 28
#define MBED_V3 0
#elif MBEDTLS_VERSION_MAJOR == 3 && MBEDTLS_VERSION_MINOR >= 6
#define MBED_V3 1
#else
#error "drover needs mbedTLS 2.28 or 3.6"
#endif

/* TLS 1.3 keeps its keys in a global store, which is locked only if the library was built with
 * threading. Its first release, 3.6.0, limits that store to 32 keys and fails on session tickets.
 */
#if defined(MBEDTLS_SSL_PROTO_TLS1_3) && defined(MBEDTLS_THREADING_C) && \
	defined(MBEDTLS_PSA_KEY_STORE_DYNAMIC)
#define MBED_TLS_1_3 1
#else
#define MBED_TLS_1_3 0
#endif

/* libsodium's random numbers, as a callback for mbedTLS. */
int mbed_random(void *ctx, unsigned char *to, size_t n);

/* Set up an initialised context with a P-256 key: a pair from its secret scalar, or a public key
 * from an uncompressed point. A scalar out of range gives MBEDTLS_ERR_ECP_INVALID_KEY, and the call
 * may be repeated with another. */
int mbed_key_from_scalar(mbedtls_pk_context *key, const uint8_t *scalar, size_t n);
int mbed_key_from_point(mbedtls_pk_context *key, const uint8_t *point, size_t n);
/* The uncompressed public point of an elliptic-curve key. */
int mbed_key_point(const mbedtls_pk_context *key, uint8_t *ret_point, size_t size, size_t *ret_n);
/* Reads a secret key that has no password. */
int mbed_key_load(mbedtls_pk_context *key, const char *path);
bool mbed_key_matches(const mbedtls_x509_crt *crt, const mbedtls_pk_context *key);
/* Checks that the key can sign, and precomputes what its signatures share. Call it after
 * mbed_key_matches(), and before other threads use the key. */
int mbed_key_prepare_signing(mbedtls_pk_context *key);
/* Makes the authorities' keys remember which signatures were valid, so that a known certificate
 * needs no arithmetic. Its dates and everything else are still checked each time. It has no effect
 * with version 3, which hides a key's methods. */
void mbed_remember_signatures(mbedtls_x509_crt *authorities);

int mbed_cert_set_serial(mbedtls_x509write_cert *crt, uint8_t *serial, size_t n);
bool mbed_cert_is_authority(const mbedtls_x509_crt *crt);

/* Defaults for one side (MBEDTLS_SSL_IS_CLIENT or _SERVER) of a stream: TLS 1.2, and 1.3 if
 * MBED_TLS_1_3. Sessions are not resumed, because no cache or ticket key is configured. */
int mbed_configure(mbedtls_ssl_config *config, int side);
/* Why a handshake failed: the first message was not TLS; the peers have no protocol version or
 * cipher in common. */
bool mbed_error_is_not_tls(int rv);
bool mbed_error_is_mismatch(int rv);
/* Whether the first read after a handshake failed because the peer sent a fatal alert. */
bool mbed_error_is_alert(int rv);

#endif
