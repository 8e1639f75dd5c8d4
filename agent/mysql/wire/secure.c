#include "agent/mysql/wire/secure.h"

#include "common/log.h"
#include "common/tls/former.h"
#include "common/tls/handshake.h"
#include "common/tls/server.h"

#include <errno.h>
#include <mbedtls/net_sockets.h>
#include <mbedtls/ssl.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define READ_BYTES 17408 /* a complete TLS record with its frame */
#define FILES 5
#define FAILURES_BEFORE_WARNING \
	3 /* failures before a warning: key and certificate change one by one */

struct secure_port {
	const struct agent_conf *conf;
	char paths[FILES]
		  [CONF_PATH_MAX + 16]; /* mysql.crt, mysql.key, the node's two, former.crt */
	struct timespec stamps[FILES];
	unsigned failures;
	struct tls_server *now;
	pthread_mutex_t lock; /* guards `now` */
};

struct secure {
	struct tls_server *credentials;
	mbedtls_ssl_context ssl;
	int fd;
	enum secure_state state;
	const char *why;
	struct buf raw; /* read from the socket, not yet consumed by mbedTLS */
	size_t raw_at;
	bool drained; /* the socket is empty; epoll reports new data */
	size_t owed;  /* mbedTLS must be called again with the same bytes; 0: no */
	struct handshake handshake;
	void (*done)(void *ctx);
	void *ctx;
};

/* --- certificates --- */

static int load_node_certificate(struct tls_server **ret_server, const struct agent_conf *conf,
				 struct err *e)
{
	const struct former_paths paths = former_paths_of(conf);
	struct cert_request r = {.hosts = {conf->mysql, agent_conf_rpc(conf)}};
	uint8_t secret[LINK_SECRET_BYTES];
	int rc = key_load(paths.key, secret, r.key, e);

	memcpy(r.name, conf->name, sizeof r.name);
	if (rc == 0)
		rc = conf_tls_on(&conf->tls)
			     ? tls_server_load_issued(ret_server, paths.cert, secret, e)
			     : tls_server_self_sign(ret_server, conf->cluster_id, secret, r, e);
	sodium_memzero(secret, sizeof secret);
	return rc;
}

static int load_certificate(struct tls_server **ret_server, const struct secure_port *p,
			    struct err *e)
{
	const char *cert = p->paths[0], *key = p->paths[1];

	return access(cert, F_OK) == 0 && access(key, F_OK) == 0
		       ? tls_server_load(ret_server, cert, key, e)
		       : load_node_certificate(ret_server, p->conf, e);
}

static void stamp(const struct secure_port *p, struct timespec *ret_stamps)
{
	struct stat st;

	for (size_t i = 0; i < FILES; i++)
		ret_stamps[i] = stat(p->paths[i], &st) == 0 ? st.st_mtim : (struct timespec){0};
}

struct slice secure_port_certificate(const struct secure_port *p)
{
	return slice_of(p->now->chain.raw.p, p->now->chain.raw.len);
}

const uint8_t *secure_port_print(const struct secure_port *p)
{
	return p->now->print;
}

uint64_t secure_port_until_s(const struct secure_port *p)
{
	return p->now->until_s;
}

void secure_port_look(struct secure_port *p)
{
	struct timespec stamps[FILES];
	struct tls_server *next;
	struct err e;

	stamp(p, stamps);
	if (memcmp(stamps, p->stamps, sizeof stamps) == 0)
		return;
	if (load_certificate(&next, p, &e) == 0) {
		memcpy(p->stamps, stamps, sizeof stamps);
		p->failures = 0;
		pthread_mutex_lock(&p->lock);
		tls_server_unref(p->now);
		p->now = next;
		pthread_mutex_unlock(&p->lock);
		log_info("mysql", "reloaded the TLS key and certificate");
	} else if (++p->failures == FAILURES_BEFORE_WARNING) {
		log_warn("mysql", "keeping the previous TLS certificate: %s", e.text);
	}
}

bool secure_port_certified(const struct secure_port *p)
{
	return !p->now->self_signed;
}

/* --- handshakes --- */

static void shaken(void *session)
{
	struct secure *s = session;
	int rv = s->handshake.result;

	if (rv == 0) {
		s->state = SECURE_OPEN;
	} else if (rv != MBEDTLS_ERR_SSL_WANT_READ && rv != MBEDTLS_ERR_SSL_WANT_WRITE) {
		s->state = SECURE_FAILED;
		s->why = tls_server_explain(rv);
	}
	s->done(s->ctx);
}

void secure_shake(struct secure *s, void (*done)(void *ctx), void *ctx)
{
	s->done = done;
	s->ctx = ctx;
	s->drained = false;
	s->handshake = (struct handshake){
		.ssl = &s->ssl, .done = shaken, .ctx = s, .result = MBEDTLS_ERR_SSL_ALLOC_FAILED};
	if (!handshake_step(&s->handshake))
		shaken(s);
}

int secure_port_new(struct secure_port **ret_port, const struct agent_conf *conf, struct err *e)
{
	struct secure_port *p = calloc(1, sizeof *p);

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for TLS");
	p->conf = conf;
	pthread_mutex_init(&p->lock, NULL);
	snprintf(p->paths[0], sizeof p->paths[0], "%s/mysql.crt", conf->dir);
	snprintf(p->paths[1], sizeof p->paths[1], "%s/mysql.key", conf->dir);
	snprintf(p->paths[2], sizeof p->paths[2], "%s", conf->tls.cert);
	snprintf(p->paths[3], sizeof p->paths[3], "%s", conf->secret);
	snprintf(p->paths[4], sizeof p->paths[4], "%s/" FORMER_CERT, conf->dir);
	stamp(p, p->stamps);
	int rc = load_certificate(&p->now, p, e);
	if (rc)
		return rc; /* the process exits */
	*ret_port = p;
	return 0;
}

/* --- sessions --- */

static int take(void *session, unsigned char *to, size_t n)
{
	struct secure *s = session;

	if (s->raw_at == s->raw.len) {
		s->raw_at = 0;
		buf_clear(&s->raw);
		if (s->drained)
			return MBEDTLS_ERR_SSL_WANT_READ;
		uint8_t *room = buf_reserve(&s->raw, READ_BYTES);
		if (!room)
			return MBEDTLS_ERR_SSL_ALLOC_FAILED;
		ssize_t got;
		do {
			got = recv(s->fd, room, READ_BYTES, 0);
		} while (got < 0 && errno == EINTR);
		s->drained = got < READ_BYTES;
		if (got < 0)
			return errno == EAGAIN ? MBEDTLS_ERR_SSL_WANT_READ
					       : MBEDTLS_ERR_NET_CONN_RESET;
		s->raw.len = (size_t)got;
	}
	size_t left = s->raw.len - s->raw_at;
	if (n > left)
		n = left;
	if (n)
		memcpy(to, s->raw.data + s->raw_at, n);
	s->raw_at += n;
	return (int)n;
}

static int give(void *session, const unsigned char *p, size_t n)
{
	const struct secure *s = session;
	ssize_t sent;

	do {
		sent = send(s->fd, p, n, MSG_NOSIGNAL);
	} while (sent < 0 && errno == EINTR);
	if (sent >= 0)
		return (int)sent;
	return errno == EAGAIN ? MBEDTLS_ERR_SSL_WANT_WRITE : MBEDTLS_ERR_NET_SEND_FAILED;
}

struct secure *secure_new(struct secure_port *p, int fd, struct slice ahead)
{
	struct secure *s = calloc(1, sizeof *s);

	if (!s)
		return NULL;
	s->fd = fd;
	pthread_mutex_lock(&p->lock);
	s->credentials = tls_server_ref(p->now);
	pthread_mutex_unlock(&p->lock);
	buf_init(&s->raw, READ_BYTES + ahead.n);
	buf_append(&s->raw, ahead.p, ahead.n);
	mbedtls_ssl_init(&s->ssl);
	if (!buf_ok(&s->raw) || mbedtls_ssl_setup(&s->ssl, &s->credentials->config) != 0) {
		secure_free(s);
		return NULL;
	}
	mbedtls_ssl_set_bio(&s->ssl, s, give, take, NULL);
	return s;
}

void secure_free(struct secure *s)
{
	if (!s)
		return;
	mbedtls_ssl_free(&s->ssl);
	tls_server_unref(s->credentials);
	buf_done(&s->raw);
	free(s);
}

enum secure_state secure_state(const struct secure *s)
{
	return s->state;
}

const char *secure_why(const struct secure *s)
{
	return s->why;
}

/* Converts the result to that of recv() or send(). */
static ssize_t result(int rv)
{
	if (rv >= 0)
		return rv;
	if (rv == MBEDTLS_ERR_SSL_PEER_CLOSE_NOTIFY || rv == MBEDTLS_ERR_SSL_CONN_EOF)
		return 0;
	errno = rv == MBEDTLS_ERR_SSL_WANT_READ || rv == MBEDTLS_ERR_SSL_WANT_WRITE ? EAGAIN
										    : ECONNRESET;
	return -1;
}

ssize_t secure_recv(struct secure *s, void *to, size_t n, bool *ret_more)
{
	s->drained = false;
	int rv = mbedtls_ssl_read(&s->ssl, to, n);
	*ret_more =
		!s->drained || s->raw_at < s->raw.len || mbedtls_ssl_get_bytes_avail(&s->ssl) > 0;
	return result(rv);
}

ssize_t secure_send(struct secure *s, const void *p, size_t n)
{
	if (s->owed)
		n = s->owed;
	int rv = mbedtls_ssl_write(&s->ssl, p, n);
	s->owed = rv == MBEDTLS_ERR_SSL_WANT_WRITE ? n : 0;
	return result(rv);
}

void secure_end(struct secure *s)
{
	if (s->state == SECURE_OPEN && !s->owed)
		mbedtls_ssl_close_notify(&s->ssl);
}

void secure_rest(struct secure *s)
{
	if (s->raw_at == s->raw.len) {
		buf_done(&s->raw);
		s->raw_at = 0;
	}
}

const char *secure_cipher(const struct secure *s)
{
	return mbedtls_ssl_get_ciphersuite(&s->ssl);
}

const char *secure_cipher_name(uint32_t number)
{
	return mbedtls_ssl_get_ciphersuite_name((int)(number & UINT16_MAX));
}

const uint8_t *secure_print(const struct secure *s)
{
	return s->credentials->print;
}
