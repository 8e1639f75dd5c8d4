/* TLS of the MySQL port: the layer between a connection's socket and its packets, once the client
 * has requested it.
 *
 * The certificate is mysql.crt with its key mysql.key, beside agent.ini, if they exist; else the
 * node's own, signed by the cluster's authority (drover-security(7)). If there is none, the node
 * makes a self-signed one at the start: it encrypts the connection, but only the password then
 * proves the server's identity (auth_vouch). Changed files are read again; open sessions keep their
 * certificate.
 *
 * A handshake takes milliseconds of CPU, so a thread of the port does it, step by step as data
 * arrive. Otherwise a session belongs to the thread that has its connection (serve.h).
 *
 * TLS 1.2 or 1.3 (common/tls/mbed.h). A session takes 40 KiB, however much is sent.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_SECURE_H
#define DROVER_AGENT_MYSQL_WIRE_SECURE_H

#include "common/config/conf.h"

#include <sys/types.h>

#define SECURE_PRINT_BYTES 32

struct secure_port;
struct secure;

int secure_port_new(struct secure_port **ret_port, const struct agent_conf *conf, struct err *e);
/* Was the certificate read from a file? */
bool secure_port_certified(const struct secure_port *p);
/* Reads files that have changed. Always on the same thread. */
void secure_port_look(struct secure_port *p);
/* On the same thread: when the mysql.crt in use expires; 0: none is in use. */
uint64_t secure_port_until_s(const struct secure_port *p);
/* On the same thread: SHA-256 of the certificate in use. */
const uint8_t *secure_port_print(const struct secure_port *p);
struct slice secure_port_certificate(const struct secure_port *p); /* likewise, in DER */

/* `ahead`: input that followed the client's request for TLS. NULL: no memory. */
struct secure *secure_new(struct secure_port *p, int fd, struct slice ahead);
void secure_free(struct secure *s);

/* Continues the handshake on another thread, which owns the session until it calls done(ctx). */
void secure_shake(struct secure *s, void (*done)(void *ctx), void *ctx);
enum secure_state {
	SECURE_SHAKING, /* waits for data from the client */
	SECURE_OPEN,
	SECURE_FAILED
};
enum secure_state secure_state(const struct secure *s);
const char *secure_why(const struct secure *s); /* why it failed */

/* Like recv() and send(), with EAGAIN. *ret_more: there may be more to read, which epoll does not
 * report. */
ssize_t secure_recv(struct secure *s, void *to, size_t n, bool *ret_more);
ssize_t secure_send(struct secure *s, const void *p, size_t n);
/* Tells the client that nothing more will be sent. */
void secure_end(struct secure *s);
/* Frees the memory of the last command. */
void secure_rest(struct secure *s);

const char *secure_cipher(const struct secure *s);
const char *secure_cipher_name(uint32_t number); /* IANA's; the result is static */
/* SHA-256 of the certificate that the client got. */
const uint8_t *secure_print(const struct secure *s);

#endif
