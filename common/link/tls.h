/* TLS for a hub's links: our own TLS engine for NNG.
 *
 * NNG 1.5.2 runs TLS under its streams, but its own engine reports neither the peer's certificate
 * nor why a handshake failed. NNG allows another engine to be registered. This one, also based on
 * mbedTLS, keeps both, so that the link can compare the certificate's key with the hello's and log
 * what is wrong.
 *
 * TLS is always mutual: without a certificate from the authority the handshake fails. TLS 1.3
 * if both ends have it (mbed.h), else 1.2; ECDHE with ECDSA. Sessions are never resumed, since a
 * resumed one has no certificate.
 *
 * struct tls holds a hub's credentials. They can be replaced while links are open: each connection
 * keeps those with which it began.
 *
 * Threads: any. NNG calls the engine under the connection's lock.
 */
#ifndef DROVER_COMMON_LINK_TLS_H
#define DROVER_COMMON_LINK_TLS_H

#include "common/tls/cert.h"

#include <nng/nng.h>

struct tls;

/* Call after NNG has started. PEM texts. The certificate must belong to this secret key, be signed
 * by one of the authorities, and not have expired: ERR_AUTH, ERR_INVALID with the reason. */
int tls_new(struct tls **ret_tls, const char *authorities, const char *certificate,
	    const uint8_t *secret, struct err *e);
int tls_renew(struct tls *t, const char *authorities, const char *certificate,
	      const uint8_t *secret, struct err *e);
/* Implements hub_set_former. A dialer sends the identifier of its certificate's authority as the
 * server name, by which the listener chooses. */
int tls_set_former(struct tls *t, const char *authorities, const char *certificate,
		   const uint8_t *secret, struct err *e);
/* Whether an accepted stream uses the former identity; before the end of the handshake, whether it
 * may. If so, sets ret_secret unless that is NULL. */
bool tls_uses_former(const nng_stream *s, uint8_t *ret_secret);
/* Call when no stream uses it any more; NULL is fine. */
void tls_free(struct tls *t);

/* Returns NNG's error code. */
int tls_set_dialer(struct tls *t, nng_stream_dialer *d);
int tls_set_listener(struct tls *t, nng_stream_listener *ln);

/* The peer's certificate; false: the handshake is not complete. */
bool tls_peer(const nng_stream *s, struct cert_info *ret_info);
/* Why the handshake failed, for the log; false: it did not fail. */
bool tls_why(const nng_stream *s, char *ret_text, size_t size);

#endif
