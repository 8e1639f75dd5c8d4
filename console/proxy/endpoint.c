#include "console/proxy/endpoint.h"

#include "common/tls/handshake.h"

#include <errno.h>
#include <mbedtls/error.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#define OUT_BYTES_MAX (256u << 20)
#define EVENTS (EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET)
#define FLIGHT_BYTES_MAX (2 * CERT_CHAIN_MAX)

struct endpoint_tls {
	mbedtls_ssl_config config;
	mbedtls_ssl_context ssl;
	/* mbedTLS asks for a record's header and body separately; this saves a system call. */
	uint8_t ahead[4096];
	struct slice unread;

	/* As the server. While it is accepting, mbedTLS uses only `unread` and `flight`. */
	bool accepting;
	struct handshake handshake;
	struct buf flight; /* output of a step */
};

void endpoint_init(struct endpoint *p, int take_fd)
{
	int on = 1;

	*p = (struct endpoint){.fd = take_fd};
	buf_init(&p->out, OUT_BYTES_MAX);
	setsockopt(p->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	setsockopt(p->fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

void endpoint_done(struct endpoint *p)
{
	if (p->tls) {
		if (p->tls->handshake.ssl)
			handshake_cancel(&p->tls->handshake);
		buf_done(&p->tls->flight);
		mbedtls_ssl_free(&p->tls->ssl);
		mbedtls_ssl_config_free(&p->tls->config);
		free(p->tls);
	}
	buf_done(&p->out);
	/* close() would leave the socket in the epoll set while a successor process that is being
	 * started has a copy of the descriptor. */
	if (p->watched)
		epoll_ctl(p->epoll, EPOLL_CTL_DEL, p->fd, NULL);
	close(p->fd);
}

bool endpoint_watch(struct endpoint *p, int epoll)
{
	struct epoll_event event = {.events = EVENTS, .data.ptr = p};

	p->epoll = epoll;
	p->watched = epoll_ctl(epoll, EPOLL_CTL_ADD, p->fd, &event) == 0;
	return p->watched;
}

void endpoint_take_events(struct endpoint *p, uint32_t events)
{
	p->readable |= (events & ~(uint32_t)EPOLLOUT) != 0;
	p->hung_up |= (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
}

/* --- the socket --- */

static ssize_t receive_plain(struct endpoint *p, uint8_t *to, size_t size)
{
	if (!p->readable)
		return 0;
	ssize_t n = recv(p->fd, to, size, 0);
	/* A short read has emptied the socket, and epoll reports what comes next. */
	p->readable = n == (ssize_t)size || p->hung_up;
	if (n < 0 && errno == EAGAIN && !p->failed)
		return 0;
	return n > 0 ? n : -1;
}

static void fail(struct endpoint *p)
{
	p->failed = p->hung_up = p->readable = true;
	buf_done(&p->out);
}

/* Returns what is left to send. */
static struct slice try_send(struct endpoint *p, struct slice data)
{
	ssize_t n = send(p->fd, data.p, data.n, MSG_NOSIGNAL);

	if (n >= 0 || errno == EAGAIN)
		return slice_from(data, n > 0 ? (size_t)n : 0);
	fail(p);
	return slice_str("");
}

static void send_plain(struct endpoint *p, struct slice data)
{
	if (p->failed || data.n == 0)
		return;
	if (!endpoint_is_blocked(p))
		data = try_send(p, data);
	buf_append(&p->out, data.p, data.n);
	if (!buf_ok(&p->out))
		fail(p);
}

void endpoint_flush(struct endpoint *p)
{
	if (!endpoint_is_blocked(p))
		return;
	size_t left = try_send(p, slice_from(buf_slice(&p->out), p->sent)).n;
	if (left == 0)
		buf_done(&p->out);
	p->sent = p->out.len - left;
}

/* --- TLS --- */

static int tls_send(void *endpoint, const unsigned char *data, size_t n)
{
	struct endpoint *p = endpoint;

	if (p->tls->accepting)
		buf_append(&p->tls->flight, data, n);
	else
		send_plain(p, slice_of(data, n));
	return (int)n;
}

static int tls_receive(void *endpoint, unsigned char *to, size_t size)
{
	struct endpoint *p = endpoint;
	struct endpoint_tls *t = p->tls;

	if (t->unread.n == 0) {
		ssize_t got = t->accepting ? 0 : receive_plain(p, t->ahead, sizeof t->ahead);
		if (got <= 0)
			return got ? 0 : MBEDTLS_ERR_SSL_WANT_READ;
		t->unread = slice_of(t->ahead, (size_t)got);
	}
	size_t n = size < t->unread.n ? size : t->unread.n;
	memcpy(to, t->unread.p, n);
	t->unread = slice_from(t->unread, n);
	return (int)n;
}

static struct endpoint_tls *add_tls(struct endpoint *p)
{
	struct endpoint_tls *t = p->tls = calloc(1, sizeof *t);

	if (!t)
		return NULL;
	mbedtls_ssl_config_init(&t->config);
	mbedtls_ssl_init(&t->ssl);
	mbedtls_ssl_set_bio(&t->ssl, p, tls_send, tls_receive, NULL);
	buf_init(&t->flight, FLIGHT_BYTES_MAX);
	return t;
}

static bool begin_tls(struct endpoint *p)
{
	struct endpoint_tls *t = add_tls(p);

	if (!t || mbed_configure(&t->config, MBEDTLS_SSL_IS_CLIENT) != 0)
		return false;
	/* The peer must still prove that it has the key of its certificate. */
	mbedtls_ssl_conf_authmode(&t->config, MBEDTLS_SSL_VERIFY_NONE);
	return mbedtls_ssl_setup(&t->ssl, &t->config) == 0;
}

int endpoint_shake(struct endpoint *p, struct err *e)
{
	char why[128];

	if (!p->tls && !begin_tls(p))
		return err_set(e, ERR_NOMEM, "no memory for TLS");
	int rv = mbedtls_ssl_handshake(&p->tls->ssl);
	if (rv == 0 || rv == MBEDTLS_ERR_SSL_WANT_READ)
		return rv == 0;
	mbedtls_strerror(rv, why, sizeof why);
	return err_set(e, ERR_UNREACHABLE, "the TLS handshake failed: %s", why);
}

const mbedtls_x509_crt *endpoint_certificate(const struct endpoint *p)
{
	return mbedtls_ssl_get_peer_cert(&p->tls->ssl);
}

/* On the handshakes' thread. epoll reports a modified descriptor again if it is writable. */
static void wake_owner(void *endpoint)
{
	struct endpoint *p = endpoint;

	epoll_ctl(p->epoll, EPOLL_CTL_MOD, p->fd,
		  &(struct epoll_event){.events = EVENTS, .data.ptr = p});
}

int endpoint_begin_accept(struct endpoint *p, const struct tls_server *server, struct slice ahead,
			  struct err *e)
{
	struct endpoint_tls *t = add_tls(p);

	if (!t)
		return err_set(e, ERR_NOMEM, "out of memory");
	t->accepting = true;
	if (ahead.n > sizeof t->ahead)
		return err_set(e, ERR_PROTOCOL, "the client's first message is too large");
	memcpy(t->ahead, ahead.p, ahead.n);
	t->unread = slice_of(t->ahead, ahead.n);
	t->handshake = (struct handshake){
		.ssl = &t->ssl, .done = wake_owner, .ctx = p, .result = MBEDTLS_ERR_SSL_WANT_READ};
	return mbedtls_ssl_setup(&t->ssl, &server->config) ? err_set(e, ERR_NOMEM, "out of memory")
							   : 0;
}

int endpoint_accept(struct endpoint *p, struct err *e)
{
	struct endpoint_tls *t = p->tls;

	if (t->handshake.busy)
		return 0;
	int rv = buf_ok(&t->flight) ? t->handshake.result : MBEDTLS_ERR_SSL_ALLOC_FAILED;
	send_plain(p, buf_slice(&t->flight));
	buf_trim(&t->flight, 0);
	if (rv == 0) {
		t->accepting = false;
		return 1;
	}
	if (rv == MBEDTLS_ERR_SSL_WANT_READ && t->unread.n == 0) {
		ssize_t n = receive_plain(p, t->ahead, sizeof t->ahead);
		if (n == 0)
			return 0;
		if (n < 0)
			rv = MBEDTLS_ERR_SSL_CONN_EOF;
		else
			t->unread = slice_of(t->ahead, (size_t)n);
	}
	if (rv != MBEDTLS_ERR_SSL_WANT_READ)
		return err_set(e, ERR_PROTOCOL, "%s", tls_server_explain(rv));
	return handshake_step(&t->handshake) ? 0 : err_set(e, ERR_NOMEM, "cannot start a thread");
}

uint16_t endpoint_cipher(const struct endpoint *p)
{
	return (uint16_t)mbedtls_ssl_get_ciphersuite_id(mbedtls_ssl_get_ciphersuite(&p->tls->ssl));
}

/* --- either --- */

ssize_t endpoint_receive(struct endpoint *p, uint8_t *to, size_t size)
{
	if (!p->tls || p->tls->accepting)
		return receive_plain(p, to, size);
	int n = mbedtls_ssl_read(&p->tls->ssl, to, size);
	if (n == MBEDTLS_ERR_SSL_WANT_READ)
		return 0;
	return n > 0 ? n : -1;
}

void endpoint_send(struct endpoint *p, struct slice data)
{
	if (!p->tls)
		send_plain(p, data);
	while (p->tls && !p->tls->accepting && data.n && !p->failed) {
		int n = mbedtls_ssl_write(&p->tls->ssl, data.p, data.n);
		if (n <= 0)
			fail(p);
		else
			data = slice_from(data, (size_t)n);
	}
}

void endpoint_send_buf(struct endpoint *p, const struct buf *b)
{
	if (buf_ok(b))
		endpoint_send(p, buf_slice(b));
	else
		fail(p);
}

void endpoint_end_tls(struct endpoint *p)
{
	if (p->tls && !p->tls->accepting)
		mbedtls_ssl_close_notify(&p->tls->ssl);
}
