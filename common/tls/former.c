#include "common/tls/former.h"

#include "common/file.h"
#include "common/tls/mbed.h"

#include <sodium.h>
#include <string.h>

#define IDENTIFIER_BYTES 20

struct former_paths former_paths_of(const struct agent_conf *conf)
{
	struct former_paths p = {.overlaps = conf_tls_on(&conf->tls) &&
					     file_exists_in(conf->dir, FORMER_CERT)};

	if (p.overlaps) {
		snprintf(p.cert, sizeof p.cert, "%s/" FORMER_CERT, conf->dir);
		snprintf(p.key, sizeof p.key, "%s/" FORMER_KEY, conf->dir);
	} else {
		snprintf(p.cert, sizeof p.cert, "%s", conf->tls.cert);
		snprintf(p.key, sizeof p.key, "%s", conf->secret);
	}
	return p;
}

struct former_issuer former_issuer_of(const char *pem)
{
	/* RFC 5280, 4.2.1.1, as cert.c writes it. mbedTLS 2.28 does not parse this extension. */
	static const uint8_t head[] = {0x06, 0x03, 0x55, 0x1d, 0x23, 0x04,
				       0x18, 0x30, 0x16, 0x80, 0x14};
	struct former_issuer issuer = {""};
	mbedtls_x509_crt crt;

	mbedtls_x509_crt_init(&crt);
	if (mbedtls_x509_crt_parse(&crt, (const unsigned char *)pem, strlen(pem) + 1) == 0 &&
	    crt.tbs.len > IDENTIFIER_BYTES) {
		const uint8_t *at =
			memmem(crt.tbs.p, crt.tbs.len - IDENTIFIER_BYTES, head, sizeof head);
		if (at)
			sodium_bin2hex(issuer.hex, sizeof issuer.hex, at + sizeof head,
				       IDENTIFIER_BYTES);
	}
	mbedtls_x509_crt_free(&crt);
	return issuer;
}
