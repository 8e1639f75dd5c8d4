/* mbedTLS helpers shared by the certificates' code (cert.h) and the links' TLS. */
#ifndef DROVER_COMMON_TLS_CERT_KEY_H
#define DROVER_COMMON_TLS_CERT_KEY_H

#include "common/tls/cert.h"
#include "common/tls/mbed.h"

/* Derives the TLS key from a secret key, into an initialised context. */
int cert_key_derive(const uint8_t *secret, mbedtls_pk_context *key, struct err *e);
/* The same from a key file, as PEM text, for a server that does not use mbedTLS. */
int cert_key_pem(const char *key_path, char *ret_pem, size_t size, struct err *e);
int cert_describe(const mbedtls_x509_crt *crt, struct cert_info *ret_info, struct err *e);
/* Whether the certificate names the hosts of all these addresses and all these names, as in
 * cert_request. Both may be NULL. */
bool cert_names_hosts(const mbedtls_x509_crt *crt, const char *const *addresses, const char *names);

#endif
