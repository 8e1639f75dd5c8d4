/* A non-blocking socket of the proxy, with a queue for output and optionally with TLS.
 *
 * Sending never waits: what the socket does not take is queued. The owner bounds the queue by
 * reading no more input while endpoint_is_blocked(). After a failure to send, the input that has
 * arrived can still be read, and then it ends.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_CONSOLE_PROXY_ENDPOINT_H
#define DROVER_CONSOLE_PROXY_ENDPOINT_H

#include "common/buf.h"
#include "common/err.h"
#include "common/tls/server.h"

#include <sys/types.h>

struct endpoint {
	int fd, epoll;
	bool watched;		     /* `fd` has been added to `epoll` */
	struct proxy_session *owner; /* the session that gets its events; may be NULL */
	bool readable;		     /* there may be input */
	bool hung_up;		     /* the input ends after what has arrived */
	bool failed;		     /* output is discarded */
	struct buf out;
	size_t sent;
	struct endpoint_tls *tls;
};

void endpoint_init(struct endpoint *p, int take_fd);
void endpoint_done(struct endpoint *p);
/* Adds it to an epoll set, edge-triggered and with `p` as the data. */
bool endpoint_watch(struct endpoint *p, int epoll);
void endpoint_take_events(struct endpoint *p, uint32_t events);

/* The number of bytes; 0: there are none now; -1: the input has ended. */
ssize_t endpoint_receive(struct endpoint *p, uint8_t *to, size_t size);
void endpoint_send(struct endpoint *p, struct slice data);
/* The same, but a buffer that is incomplete makes the endpoint fail. */
void endpoint_send_buf(struct endpoint *p, const struct buf *b);
void endpoint_flush(struct endpoint *p);

static inline bool endpoint_is_blocked(const struct endpoint *p)
{
	return p->out.len > 0;
}

/* Starts or continues a TLS handshake as the client. 1: it is complete, and the caller must verify
 * the certificate; 0: call it again when there is input. ERR_UNREACHABLE, ERR_NOMEM. */
int endpoint_shake(struct endpoint *p, struct err *e);
const mbedtls_x509_crt *endpoint_certificate(const struct endpoint *p);

/* Prepares a watched endpoint for a handshake as the server. `server` must outlive it. `ahead`:
 * input that has been read already. Until the handshake is complete, output is discarded and input
 * is not decrypted. ERR_PROTOCOL, ERR_NOMEM. */
int endpoint_begin_accept(struct endpoint *p, const struct tls_server *server, struct slice ahead,
			  struct err *e);
/* Continues it. 1: it is complete; 0: call it again after the next event. The same errors. */
int endpoint_accept(struct endpoint *p, struct err *e);
uint16_t endpoint_cipher(const struct endpoint *p); /* IANA's number */
/* Tells a peer with TLS that nothing more will be sent. */
void endpoint_end_tls(struct endpoint *p);

#endif
