/* A certificate with its key, ready for the server's side of TLS with MySQL clients.
 *
 * It is reference counted, so that open connections keep theirs when the files are read again.
 *
 * Threads: any, but only one may do handshakes with it.
 */
#ifndef DROVER_COMMON_TLS_SERVER_H
#define DROVER_COMMON_TLS_SERVER_H

#include "common/tls/cert_key.h"

#include <stdatomic.h>

#define TLS_SERVER_PRINT_BYTES 32

struct tls_server {
	atomic_uint refs;
	mbedtls_x509_crt chain;
	mbedtls_pk_context key;
	mbedtls_ssl_config config;
	uint8_t print[TLS_SERVER_PRINT_BYTES]; /* SHA-256 of the certificate */
	bool self_signed;
	uint64_t until_s; /* when one from tls_server_load() expires; else 0 */
};

/* From PEM files. ERR_NOT_FOUND, ERR_INVALID; ERR_AUTH: the key is not the certificate's. */
int tls_server_load(struct tls_server **ret_server, const char *cert_path, const char *key_path,
		    struct err *e);
/* The same for a certificate from the cluster's authority, whose key derives from `secret`. */
int tls_server_load_issued(struct tls_server **ret_server, const char *cert_path,
			   const uint8_t *secret, struct err *e);
/* With a certificate that `secret` signs itself. Of `r` it needs the name, key and hosts. */
int tls_server_self_sign(struct tls_server **ret_server, const char *cluster_id,
			 const uint8_t *secret, struct cert_request r, struct err *e);
struct tls_server *tls_server_ref(struct tls_server *s);
void tls_server_unref(struct tls_server *s); /* accepts NULL */

/* Why mbedtls_ssl_handshake() has failed, for the log. */
const char *tls_server_explain(int rv);

#endif
