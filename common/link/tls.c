#include "common/link/tls.h"

#include "common/tls/cert_key.h"
#include "common/tls/former.h"

#include <mbedtls/net_sockets.h>
#include <mbedtls/ssl.h>
#include <nng/supplemental/tls/engine.h>
#include <nng/supplemental/tls/tls.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WHY_MAX 200

/* The credentials of a connection; never changed once in use. */
struct credentials {
	atomic_uint refs;
	mbedtls_x509_crt authorities, own;
	mbedtls_pk_context key;
	uint8_t secret[LINK_SECRET_BYTES];
	struct former_issuer issuer;
	mbedtls_ssl_config client, server;
};

struct tls {
	pthread_mutex_t lock;
	struct credentials *now, *former;
	nng_tls_config *client, *server;
};

/* NNG stores these two structs after its own. It passes them zeroed, and also frees ones that were
 * never initialised. */
struct nng_tls_engine_config {
	bool server;
	struct tls *tls;
};

struct nng_tls_engine_conn {
	void *stream; /* NNG's stream, which is also the argument for its functions */
	struct credentials *credentials, *former;
	atomic_bool uses_former;
	mbedtls_ssl_context ssl;
	/* Guarded by list_lock from here on. */
	bool known;
	struct cert_info peer;
	char why[WHY_MAX];
	struct nng_tls_engine_conn *prev, *next;
};

/* All connections, to find the one of a stream. */
static pthread_mutex_t list_lock = PTHREAD_MUTEX_INITIALIZER;
static struct nng_tls_engine_conn *list;
/* The credentials for the configuration that NNG is creating on this thread. */
static thread_local struct tls *making;

static void credentials_unref(struct credentials *c)
{
	if (!c || atomic_fetch_sub(&c->refs, 1) != 1)
		return;
	mbedtls_ssl_config_free(&c->client);
	mbedtls_ssl_config_free(&c->server);
	mbedtls_pk_free(&c->key);
	mbedtls_x509_crt_free(&c->own);
	mbedtls_x509_crt_free(&c->authorities);
	explicit_bzero(c->secret, sizeof c->secret);
	free(c);
}

/* --- connections --- */

static int bio_send(void *stream, const unsigned char *p, size_t n)
{
	int rv = nng_tls_engine_send(stream, p, &n);

	return rv == 0		  ? (int)n
	       : rv == NNG_EAGAIN ? MBEDTLS_ERR_SSL_WANT_WRITE
				  : MBEDTLS_ERR_NET_SEND_FAILED;
}

static int bio_recv(void *stream, unsigned char *p, size_t n)
{
	int rv = nng_tls_engine_recv(stream, p, &n);

	return rv == 0		  ? (int)n
	       : rv == NNG_EAGAIN ? MBEDTLS_ERR_SSL_WANT_READ
				  : MBEDTLS_ERR_NET_CONN_RESET;
}

static int conn_init(nng_tls_engine_conn *c, void *stream, nng_tls_engine_config *config)
{
	struct tls *t = config->tls;

	if (!t)
		return NNG_ESTATE;
	pthread_mutex_lock(&t->lock);
	c->credentials = t->now;
	atomic_fetch_add(&c->credentials->refs, 1);
	c->former = config->server ? t->former : NULL;
	if (c->former)
		atomic_fetch_add(&c->former->refs, 1);
	c->uses_former = c->former != NULL;
	pthread_mutex_unlock(&t->lock);
	c->stream = stream;
	mbedtls_ssl_init(&c->ssl);
	pthread_mutex_lock(&list_lock);
	c->next = list;
	if (c->next)
		c->next->prev = c;
	list = c;
	pthread_mutex_unlock(&list_lock);
	const struct credentials *first = c->former ? c->former : c->credentials;
	if (mbedtls_ssl_setup(&c->ssl, config->server ? &first->server : &first->client) != 0)
		return NNG_ENOMEM;
	/* Newer versions of mbedTLS refuse a server's certificate without set_hostname(). */
	bool asks = !config->server && first->issuer.hex[0];
	if (mbedtls_ssl_set_hostname(&c->ssl, asks ? first->issuer.hex : NULL) != 0)
		return NNG_ENOMEM;
	mbedtls_ssl_set_bio(&c->ssl, stream, bio_send, bio_recv, NULL);
	return 0;
}

static void conn_fini(nng_tls_engine_conn *c)
{
	if (!c->stream)
		return;
	pthread_mutex_lock(&list_lock);
	if (c->prev)
		c->prev->next = c->next;
	else
		list = c->next;
	if (c->next)
		c->next->prev = c->prev;
	pthread_mutex_unlock(&list_lock);
	mbedtls_ssl_free(&c->ssl);
	credentials_unref(c->credentials);
	credentials_unref(c->former);
	c->stream = NULL;
}

static void conn_close(nng_tls_engine_conn *c)
{
	if (c->stream)
		mbedtls_ssl_close_notify(&c->ssl);
}

static const char *refusal(uint32_t flags)
{
	if (flags == 0 || flags == UINT32_MAX)
		return "the TLS handshake failed";
	if (flags & MBEDTLS_X509_BADCERT_NOT_TRUSTED)
		return "its certificate is not signed by this cluster's CA";
	if (flags & MBEDTLS_X509_BADCERT_EXPIRED)
		return "its certificate has expired (run drover cert renew)";
	if (flags & MBEDTLS_X509_BADCERT_FUTURE)
		return "its certificate is not valid yet; check the clocks at both ends";
	return "its certificate is invalid";
}

static void note_failure(nng_tls_engine_conn *c, int rv)
{
	const char *text;

	switch (rv) {
	case MBEDTLS_ERR_X509_CERT_VERIFY_FAILED:
		text = refusal(mbedtls_ssl_get_verify_result(&c->ssl));
		break;
	case MBEDTLS_ERR_SSL_NO_CLIENT_CERTIFICATE:
		text = "it sent no certificate";
		break;
	case MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE:
		text = "it refused our certificate; see its log (drover cert list shows expiry "
		       "dates)";
		break;
	case MBEDTLS_ERR_SSL_CONN_EOF:
	case MBEDTLS_ERR_NET_CONN_RESET:
	case MBEDTLS_ERR_NET_SEND_FAILED:
		text = "it closed the connection during the TLS handshake: it does not use TLS, or "
		       "refused our certificate (see its log)";
		break;
	default:
		text = mbed_error_is_not_tls(rv)
			       ? "it does not use TLS, but this end does ([tls] in the ini files)"
			       : "the TLS handshake failed";
	}
	pthread_mutex_lock(&list_lock);
	if (!c->why[0])
		snprintf(c->why, sizeof c->why, "%s", text);
	pthread_mutex_unlock(&list_lock);
}

static int conn_handshake(nng_tls_engine_conn *c)
{
	struct cert_info peer;
	int rv = mbedtls_ssl_handshake(&c->ssl);

	if (rv == MBEDTLS_ERR_SSL_WANT_READ || rv == MBEDTLS_ERR_SSL_WANT_WRITE)
		return NNG_EAGAIN;
	const mbedtls_x509_crt *crt = rv ? NULL : mbedtls_ssl_get_peer_cert(&c->ssl);
	if (!crt || cert_describe(crt, &peer, NULL) != 0 || peer.authority) {
		note_failure(c, rv);
		return NNG_EPEERAUTH;
	}
	pthread_mutex_lock(&list_lock);
	c->peer = peer;
	c->known = true;
	pthread_mutex_unlock(&list_lock);
	return 0;
}

static int result(int rv, size_t *ret_n)
{
	if (rv > 0) {
		*ret_n = (size_t)rv;
		return 0;
	}
	switch (rv) {
	case MBEDTLS_ERR_SSL_WANT_READ:
	case MBEDTLS_ERR_SSL_WANT_WRITE:
		return NNG_EAGAIN;
	case 0:
	case MBEDTLS_ERR_SSL_PEER_CLOSE_NOTIFY:
	case MBEDTLS_ERR_NET_CONN_RESET:
	case MBEDTLS_ERR_NET_SEND_FAILED:
	case MBEDTLS_ERR_SSL_CONN_EOF:
		return NNG_ECONNSHUT;
	default:
		return NNG_ECRYPTO;
	}
}

static int conn_recv(nng_tls_engine_conn *c, uint8_t *p, size_t *n)
{
	int rv = mbedtls_ssl_read(&c->ssl, p, *n);

	/* In TLS 1.3 the client's handshake is complete before the server has checked the client's
	 * certificate, so a refusal arrives in place of the first data. */
	if (mbed_error_is_alert(rv))
		note_failure(c, MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE);
	return result(rv, n);
}

static int conn_send(nng_tls_engine_conn *c, const uint8_t *p, size_t *n)
{
	return result(mbedtls_ssl_write(&c->ssl, p, *n), n);
}

static bool conn_verified(nng_tls_engine_conn *c)
{
	return c->known;
}

/* --- configurations --- */

static int config_init(nng_tls_engine_config *config, nng_tls_mode mode)
{
	config->server = mode == NNG_TLS_MODE_SERVER;
	config->tls = making;
	return 0;
}

static void config_fini(nng_tls_engine_config *config)
{
	config->tls = NULL;
}

/* NNG passes the name of the host that it dials, which is ignored: peers are identified by keys. */
static int config_server(nng_tls_engine_config *config, const char *name)
{
	(void)config;
	(void)name;
	return 0;
}

static int config_auth(nng_tls_engine_config *config, nng_tls_auth_mode mode)
{
	(void)config;
	return mode == NNG_TLS_AUTH_MODE_REQUIRED ? 0 : NNG_ENOTSUP;
}

static int config_texts(nng_tls_engine_config *config, const char *a, const char *b)
{
	(void)config;
	(void)a;
	(void)b;
	return NNG_ENOTSUP;
}

static int config_own(nng_tls_engine_config *config, const char *a, const char *b, const char *c)
{
	(void)c;
	return config_texts(config, a, b);
}

static int config_version(nng_tls_engine_config *config, nng_tls_version least,
			  nng_tls_version most)
{
	(void)config;
	return least <= NNG_TLS_1_2 && most >= NNG_TLS_1_2 ? 0 : NNG_ENOTSUP;
}

static nng_tls_engine_config_ops config_ops = {
	.size = sizeof(struct nng_tls_engine_config),
	.init = config_init,
	.fini = config_fini,
	.server = config_server,
	.auth = config_auth,
	.ca_chain = config_texts,
	.own_cert = config_own,
	.version = config_version,
};
static nng_tls_engine_conn_ops conn_ops = {
	.size = sizeof(struct nng_tls_engine_conn),
	.init = conn_init,
	.fini = conn_fini,
	.close = conn_close,
	.handshake = conn_handshake,
	.recv = conn_recv,
	.send = conn_send,
	.verified = conn_verified,
};
static const nng_tls_engine engine = {
	.version = NNG_TLS_ENGINE_VERSION,
	.config_ops = &config_ops,
	.conn_ops = &conn_ops,
	.name = "drover",
	.description = "drover's, on mbedTLS",
};

/* --- credentials --- */

/* The peer is identified by the key in its certificate and hello, and nodes may move. */
static int ignore_name(void *ctx, mbedtls_x509_crt *crt, int depth, uint32_t *flags)
{
	(void)ctx, (void)crt, (void)depth;
	*flags &= ~(uint32_t)MBEDTLS_X509_BADCERT_CN_MISMATCH;
	return 0;
}

static int choose_identity(void *ctx, mbedtls_ssl_context *ssl, const unsigned char *name, size_t n)
{
	nng_tls_engine_conn *c = (void *)((char *)ssl - offsetof(nng_tls_engine_conn, ssl));

	(void)ctx;
	if (!slice_eq(slice_of(name, n), slice_str(c->credentials->issuer.hex)))
		return 0;
	c->uses_former = false;
	return mbedtls_ssl_set_hs_own_cert(ssl, &c->credentials->own, &c->credentials->key);
}

static int configure(struct credentials *c, mbedtls_ssl_config *to, int side)
{
	int rv = mbed_configure(to, side);

	if (rv)
		return rv;
	mbedtls_ssl_conf_authmode(to, MBEDTLS_SSL_VERIFY_REQUIRED);
	mbedtls_ssl_conf_verify(to, ignore_name, NULL);
	mbedtls_ssl_conf_ca_chain(to, &c->authorities, NULL);
	return mbedtls_ssl_conf_own_cert(to, &c->own, &c->key);
}

static int parse(mbedtls_x509_crt *to, const char *pem, const char *what, struct err *e)
{
	if (mbedtls_x509_crt_parse(to, (const unsigned char *)pem, strlen(pem) + 1) == 0)
		return 0;
	return err_set(e, ERR_INVALID, "cannot parse the %s as a certificate", what);
}

/* Checks what every peer will check. This also makes mbedTLS fill in its tables for the key, which
 * it does at the first use, before threads share them. */
static int check(struct credentials *c, struct err *e)
{
	uint32_t flags = 0;

	if (!mbed_key_matches(&c->own, &c->key))
		return err_set(e, ERR_AUTH,
			       "the certificate does not match our key; create a new one with "
			       "drover cert issue");
	if (mbedtls_x509_crt_verify(&c->own, &c->authorities, NULL, NULL, &flags, NULL, NULL) != 0)
		return err_set(e, ERR_AUTH, "our certificate would be refused: %s", refusal(flags));
	if (mbed_key_prepare_signing(&c->key) != 0)
		return err_set(e, ERR_INVALID, "the TLS key cannot sign");
	mbed_remember_signatures(&c->authorities);
	return 0;
}

static int credentials_new(struct credentials **ret_credentials, const char *authorities,
			   const char *certificate, const uint8_t *secret, struct err *e)
{
	struct credentials *c = calloc(1, sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for certificates");
	atomic_init(&c->refs, 1);
	memcpy(c->secret, secret, sizeof c->secret);
	c->issuer = former_issuer_of(certificate);
	mbedtls_x509_crt_init(&c->authorities);
	mbedtls_x509_crt_init(&c->own);
	mbedtls_pk_init(&c->key);
	mbedtls_ssl_config_init(&c->client);
	mbedtls_ssl_config_init(&c->server);
	int rc = parse(&c->authorities, authorities, "authority", e);
	if (rc == 0)
		rc = parse(&c->own, certificate, "certificate", e);
	if (rc == 0)
		rc = cert_key_derive(secret, &c->key, e);
	if (rc == 0)
		rc = check(c, e);
	if (rc == 0 && (configure(c, &c->client, MBEDTLS_SSL_IS_CLIENT) != 0 ||
			configure(c, &c->server, MBEDTLS_SSL_IS_SERVER) != 0))
		rc = err_set(e, ERR_NOMEM, "no memory for TLS");
	if (rc)
		credentials_unref(c);
	else
		*ret_credentials = c;
	return rc;
}

int tls_new(struct tls **ret_tls, const char *authorities, const char *certificate,
	    const uint8_t *secret, struct err *e)
{
	struct tls *t = calloc(1, sizeof *t);

	if (!t)
		return err_set(e, ERR_NOMEM, "no memory for TLS");
	pthread_mutex_init(&t->lock, NULL);
	int rc = credentials_new(&t->now, authorities, certificate, secret, e);
	if (rc == 0) {
		int rv = nng_tls_engine_register(&engine);
		making = t;
		if (!rv)
			rv = nng_tls_config_alloc(&t->client, NNG_TLS_MODE_CLIENT);
		if (!rv)
			rv = nng_tls_config_alloc(&t->server, NNG_TLS_MODE_SERVER);
		making = NULL;
		if (rv)
			rc = err_set(e, ERR_UNSUPPORTED, "cannot enable TLS in NNG: %s",
				     nng_strerror(rv));
	}
	if (rc)
		tls_free(t);
	else
		*ret_tls = t;
	return rc;
}

int tls_renew(struct tls *t, const char *authorities, const char *certificate,
	      const uint8_t *secret, struct err *e)
{
	struct credentials *next;
	int rc = credentials_new(&next, authorities, certificate, secret, e);

	if (rc)
		return rc;
	pthread_mutex_lock(&t->lock);
	struct credentials *before = t->now;
	t->now = next;
	pthread_mutex_unlock(&t->lock);
	credentials_unref(before);
	return 0;
}

int tls_set_former(struct tls *t, const char *authorities, const char *certificate,
		   const uint8_t *secret, struct err *e)
{
	struct credentials *next = NULL;
	int rc = secret ? credentials_new(&next, authorities, certificate, secret, e) : 0;

	if (next)
		mbedtls_ssl_conf_sni(&next->server, choose_identity, NULL);
	pthread_mutex_lock(&t->lock);
	struct credentials *before = t->former;
	t->former = next;
	pthread_mutex_unlock(&t->lock);
	credentials_unref(before);
	return rc;
}

void tls_free(struct tls *t)
{
	if (!t)
		return;
	if (t->client)
		nng_tls_config_free(t->client);
	if (t->server)
		nng_tls_config_free(t->server);
	credentials_unref(t->now);
	credentials_unref(t->former);
	pthread_mutex_destroy(&t->lock);
	free(t);
}

int tls_set_dialer(struct tls *t, nng_stream_dialer *d)
{
	return nng_stream_dialer_set_ptr(d, NNG_OPT_TLS_CONFIG, t->client);
}

int tls_set_listener(struct tls *t, nng_stream_listener *ln)
{
	return nng_stream_listener_set_ptr(ln, NNG_OPT_TLS_CONFIG, t->server);
}

/* list_lock must be held. */
static const struct nng_tls_engine_conn *find(const nng_stream *s)
{
	const struct nng_tls_engine_conn *c = list;

	while (c && c->stream != (const void *)s)
		c = c->next;
	return c;
}

bool tls_peer(const nng_stream *s, struct cert_info *ret_info)
{
	pthread_mutex_lock(&list_lock);
	const struct nng_tls_engine_conn *c = find(s);
	bool known = c && c->known;
	if (known)
		*ret_info = c->peer;
	pthread_mutex_unlock(&list_lock);
	return known;
}

bool tls_uses_former(const nng_stream *s, uint8_t *ret_secret)
{
	pthread_mutex_lock(&list_lock);
	const struct nng_tls_engine_conn *c = find(s);
	bool uses = c && c->uses_former;
	if (uses && ret_secret)
		memcpy(ret_secret, c->former->secret, LINK_SECRET_BYTES);
	pthread_mutex_unlock(&list_lock);
	return uses;
}

bool tls_why(const nng_stream *s, char *ret_text, size_t size)
{
	pthread_mutex_lock(&list_lock);
	const struct nng_tls_engine_conn *c = find(s);
	bool known = c && c->why[0];
	if (known)
		snprintf(ret_text, size, "%s", c->why);
	pthread_mutex_unlock(&list_lock);
	return known;
}
