#include "console/proxy/backend.h"

#include "common/clock.h"
#include "common/container_address.h"
#include "common/host.h"
#include "common/listen.h"
#include "common/tls/cert.h"

#include <errno.h>
#include <mbedtls/pem.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

struct dialing {
	const struct watch_node *node;
	const struct cluster_conf *conf;
	struct backend *backend;
	uint64_t until_ms;
	uint8_t in[DECODE_HEADER_BYTES + BACKEND_PACKET_BYTES_MAX];
	struct whole_packet packet; /* the last one received */
	struct buf bytes;
	struct packet_out out;
};

static bool await(const struct dialing *d, int fd, short events)
{
	struct pollfd p = {.fd = fd, .events = events};

	return poll(&p, 1, (int)clock_elapsed(clock_mono_ms(), d->until_ms)) == 1;
}

static int await_input(struct dialing *d, struct err *e)
{
	struct endpoint *p = &d->backend->endpoint;

	p->readable = await(d, p->fd, POLLIN);
	return p->readable ? 0 : err_set(e, ERR_UNREACHABLE, "it does not respond");
}

/* Connects from 127.0.0.2, because an older node would match the proxy's clients to its @localhost
 * accounts if they came from 127.0.0.1. */
static bool avoid_localhost(int fd)
{
	struct sockaddr_in other = {.sin_family = AF_INET,
				    .sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1)};

	return bind(fd, (const struct sockaddr *)&other, sizeof other) == 0;
}

/* Returns an errno. */
static int try_address(struct dialing *d, const struct addrinfo *a)
{
	int fd = socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), error = 0;
	socklen_t n = sizeof error;

	if (fd < 0)
		return errno;
	d->backend->loopback = host_address_is_loopback(a->ai_addr);
	if (d->node->legacy && d->backend->loopback && !avoid_localhost(fd))
		error = EAFNOSUPPORT;
	else if (connect(fd, a->ai_addr, a->ai_addrlen) != 0 && errno != EINPROGRESS)
		error = errno;
	else if (!await(d, fd, POLLOUT))
		error = ETIMEDOUT;
	else
		getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &n);
	if (error)
		close(fd);
	else
		endpoint_init(&d->backend->endpoint, fd);
	return error;
}

/* Detects a connection that a firewall has dropped; health checks use another one and miss that. */
static void keep_alive(int fd)
{
	const int probe_s = 15, dead_ms = 60000;

	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &probe_s, sizeof probe_s);
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &probe_s, sizeof probe_s);
	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &dead_ms, sizeof dead_ms);
}

static int open_socket(struct dialing *d, struct err *e)
{
	char moved[CONTAINER_ADDRESS_MAX];
	struct addrinfo *found;
	int rv = listen_resolve(container_address_current(d->node->mysql, moved), &found),
	    error = EADDRNOTAVAIL;

	if (rv)
		return err_set(e, ERR_UNREACHABLE, "%s", gai_strerror(rv));
	for (const struct addrinfo *a = found; a && error; a = a->ai_next)
		error = try_address(d, a);
	freeaddrinfo(found);
	return error ? err_sys(e, ERR_UNREACHABLE, error, "cannot connect") : 0;
}

static int receive(struct dialing *d, struct err *e)
{
	struct slice text;
	size_t n = 0;
	int rc;

	while ((rc = decode_packet(slice_of(d->in, n), BACKEND_PACKET_BYTES_MAX, &d->packet)) ==
	       0) {
		ssize_t got = endpoint_receive(&d->backend->endpoint, d->in + n, sizeof d->in - n);
		if (got < 0)
			return err_set(e, ERR_UNREACHABLE, "it closed the connection");
		if (got == 0 && await_input(d, e))
			return e->code;
		n += (size_t)got;
	}
	if (rc < 0)
		return err_set(e, ERR_REFUSED, "it is not a MySQL server");
	if (decode_error(d->packet.payload, &text))
		return err_set(e, ERR_REFUSED, "%.*s", (int)text.n, (const char *)text.p);
	return 0;
}

static void send_packet(struct dialing *d)
{
	endpoint_send_buf(&d->backend->endpoint, &d->bytes);
	buf_clear(&d->bytes);
}

static bool is_nodes_certificate(const struct dialing *d, const mbedtls_x509_crt *crt)
{
	char pem[CERT_CHAIN_MAX];
	mbedtls_x509_crt authorities;
	struct cert_info info;
	uint32_t flags;
	size_t n;

	mbedtls_x509_crt_init(&authorities);
	bool valid = mbedtls_x509_crt_parse_file(&authorities, d->conf->tls.ca) == 0 &&
		     mbedtls_x509_crt_verify((mbedtls_x509_crt *)crt, &authorities, NULL, NULL,
					     &flags, NULL, NULL) == 0;
	mbedtls_x509_crt_free(&authorities);
	return valid &&
	       mbedtls_pem_write_buffer("-----BEGIN CERTIFICATE-----\n",
					"-----END CERTIFICATE-----\n", crt->raw.p, crt->raw.len,
					(uint8_t *)pem, sizeof pem, &n) == 0 &&
	       cert_read(pem, &info, NULL) == 0 && info.kind == LINK_NODE &&
	       strcmp(info.name, d->node->name) == 0;
}

static int verify(const struct dialing *d, struct err *e)
{
	const mbedtls_x509_crt *crt = endpoint_certificate(&d->backend->endpoint);
	uint8_t print[HEALTH_PRINT_BYTES];

	if (!crt)
		return err_set(e, ERR_REFUSED, "it sent no certificate");
	crypto_hash_sha256(print, crt->raw.p, crt->raw.len);
	/* A node that has just renewed its certificate may not have reported that yet. */
	if (memcmp(print, d->node->print, sizeof print) == 0 || is_nodes_certificate(d, crt))
		return 0;
	return err_set(e, ERR_REFUSED,
		       "its certificate is neither the one that the node reports, nor issued to "
		       "it by the cluster's authority");
}

static int start_tls(struct dialing *d, struct err *e)
{
	int rc;

	packet_login_put(&d->out, &(struct packet_login){.wants_tls = true});
	send_packet(d);
	while ((rc = endpoint_shake(&d->backend->endpoint, e)) == 0)
		if (await_input(d, e))
			return e->code;
	return rc < 0 ? rc : verify(d, e);
}

static int keep_greeting(struct dialing *d, const struct greeting *g, struct err *e)
{
	struct buf *b = &d->backend->in;

	decode_withhold_capabilities(d->in + DECODE_HEADER_BYTES + g->capabilities_at);
	buf_append(b, d->packet.frames.p, d->packet.frames.n);
	return buf_ok(b) ? 0 : err_set(e, ERR_NOMEM, "no memory for a connection");
}

static int shake_hands(struct dialing *d, const uint8_t *secret, struct err *e)
{
	struct relay_message m;
	struct greeting g;

	if (receive(d, e))
		return e->code;
	if (!decode_greeting(d->packet.payload, &g))
		return err_set(e, ERR_REFUSED, "it is not a MySQL server");
	if (d->node->tls && start_tls(d, e))
		return e->code;
	if (d->node->legacy)
		return keep_greeting(d, &g, e);
	relay_hello_put(&d->out, d->conf->user, secret, d->node->id, g.salt);
	send_packet(d);
	if (receive(d, e))
		return e->code;
	return relay_decode(d->packet.payload, &m) && m.kind == RELAY_READY
		       ? 0
		       : err_set(e, ERR_REFUSED, "it is not a drover node");
}

int backend_dial(const struct watch_node *node, const struct cluster_conf *conf,
		 const uint8_t *secret, struct backend **ret_backend, struct err *e)
{
	struct backend *b = calloc(1, sizeof *b);
	struct dialing d = {.node = node,
			    .conf = conf,
			    .backend = b,
			    .until_ms = clock_mono_ms() + BACKEND_DIAL_MS,
			    .out = {.b = &d.bytes, .number = 1}};

	if (!b)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	if (open_socket(&d, e)) {
		free(b);
		return e->code;
	}
	keep_alive(b->endpoint.fd);
	b->node = node->id;
	b->legacy = node->legacy;
	buf_init(&b->in, 2 * sizeof d.in);
	splitter_init(&b->splitter);
	buf_init(&d.bytes, BACKEND_PACKET_BYTES_MAX);
	int rc = shake_hands(&d, secret, e);
	buf_done(&d.bytes);
	if (rc)
		backend_free(b);
	else
		*ret_backend = b;
	return rc;
}

void backend_free(struct backend *b)
{
	if (!b)
		return;
	endpoint_done(&b->endpoint);
	splitter_done(&b->splitter);
	buf_done(&b->in);
	free(b);
}

void backend_send(struct backend *b, const struct relay_message *m)
{
	struct buf packet;

	buf_init(&packet, RELAY_BYTES_MAX);
	relay_put(&packet, m);
	endpoint_send_buf(&b->endpoint, &packet);
	buf_done(&packet);
}
