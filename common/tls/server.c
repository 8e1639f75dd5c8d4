#include "common/tls/server.h"

#include <errno.h>
#include <mbedtls/net_sockets.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SELF_SIGNED_S (UINT64_C(3650) * 86400)

struct tls_server *tls_server_ref(struct tls_server *s)
{
	s->refs++;
	return s;
}

void tls_server_unref(struct tls_server *s)
{
	if (!s || --s->refs > 0)
		return;
	mbedtls_ssl_config_free(&s->config);
	mbedtls_pk_free(&s->key);
	mbedtls_x509_crt_free(&s->chain);
	free(s);
}

static int configure(struct tls_server *s, struct err *e)
{
	if (!mbed_key_matches(&s->chain, &s->key))
		return err_set(e, ERR_AUTH,
			       "the certificate for MySQL clients does not match its key");
	int rv = mbed_configure(&s->config, MBEDTLS_SSL_IS_SERVER);
	mbedtls_ssl_conf_authmode(&s->config, MBEDTLS_SSL_VERIFY_NONE);
	if (rv == 0)
		rv = mbedtls_ssl_conf_own_cert(&s->config, &s->chain, &s->key);
	crypto_hash_sha256(s->print, s->chain.raw.p, s->chain.raw.len);
	return rv ? err_set(e, ERR_NOMEM, "no memory for TLS") : 0;
}

/* The key derives from `secret`, or without one is in the file `key_path`. */
static int create(struct tls_server **ret_server, const char *pem, const char *cert_path,
		  const uint8_t *secret, const char *key_path, struct err *e)
{
	struct tls_server *s = calloc(1, sizeof *s);
	int rc = 0;

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for certificates");
	s->refs = 1;
	mbedtls_x509_crt_init(&s->chain);
	mbedtls_pk_init(&s->key);
	mbedtls_ssl_config_init(&s->config);
	if (mbedtls_x509_crt_parse(&s->chain, (const unsigned char *)pem, strlen(pem) + 1) != 0)
		rc = err_set(e, ERR_INVALID, "%s contains no certificate", cert_path);
	else if (secret)
		rc = cert_key_derive(secret, &s->key, e);
	else if (access(key_path, R_OK) != 0)
		rc = err_sys(e, ERR_INVALID, errno, "cannot read %s", key_path);
	else if (mbed_key_load(&s->key, key_path) != 0)
		rc = err_set(e, ERR_INVALID, "%s contains no private key, or the key is encrypted",
			     key_path);
	if (rc == 0)
		rc = configure(s, e);
	if (rc)
		tls_server_unref(s);
	else
		*ret_server = s;
	return rc;
}

int tls_server_load(struct tls_server **ret_server, const char *cert_path, const char *key_path,
		    struct err *e)
{
	char pem[CERT_CHAIN_MAX];
	int rc = cert_load(cert_path, pem, e);

	if (rc == 0)
		rc = create(ret_server, pem, cert_path, NULL, key_path, e);
	if (rc == 0)
		(*ret_server)->until_s = cert_until_s(pem);
	return rc;
}

int tls_server_load_issued(struct tls_server **ret_server, const char *cert_path,
			   const uint8_t *secret, struct err *e)
{
	char pem[CERT_CHAIN_MAX];
	int rc = cert_load(cert_path, pem, e);

	return rc ? rc : create(ret_server, pem, cert_path, secret, NULL, e);
}

int tls_server_self_sign(struct tls_server **ret_server, const char *cluster_id,
			 const uint8_t *secret, struct cert_request r, struct err *e)
{
	char pem[CERT_PEM_MAX];
	int rc = cert_tls_key(secret, r.tls_key, e);

	r.kind = LINK_NODE; /* only a node's certificate has host names */
	r.for_s = SELF_SIGNED_S;
	if (rc == 0)
		rc = cert_issue(cluster_id, secret, &r, pem, e);
	if (rc == 0)
		rc = create(ret_server, pem, "the generated text", secret, NULL, e);
	if (rc == 0)
		(*ret_server)->self_signed = true;
	return rc;
}

const char *tls_server_explain(int rv)
{
	switch (rv) {
	case MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE:
		return "the client rejected the certificate or other TLS parameters";
	case MBEDTLS_ERR_SSL_CONN_EOF:
	case MBEDTLS_ERR_NET_CONN_RESET:
	case MBEDTLS_ERR_NET_SEND_FAILED:
		return "the client closed the connection; it may not trust the certificate";
	case MBEDTLS_ERR_SSL_ALLOC_FAILED:
		return "out of memory";
	default:
		return mbed_error_is_mismatch(rv)
			       ? "the client has no TLS version or cipher in common with the server"
			       : "invalid TLS handshake";
	}
}
