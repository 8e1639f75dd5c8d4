#include "common/tls/cert_renewal.h"

#include "common/tls/cert_key.h"
#include "common/clock.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Copies the next certificate of the text to ret_pem (CERT_PEM_MAX), and moves *at past it. */
static bool next_pem(const char **at, char *ret_pem)
{
	static const char end[] = "-----END CERTIFICATE-----";
	const char *from = strstr(*at, "-----BEGIN CERTIFICATE-----");
	const char *to = from ? strstr(from, end) : NULL;

	if (!to)
		return false;
	*at = to + strlen(end);
	snprintf(ret_pem, CERT_PEM_MAX, "%.*s\n", (int)(*at - from), from);
	return true;
}

struct cert_bundle cert_bundle_read(const char *pem)
{
	struct cert_bundle b = {0};
	struct cert_info info;
	char one[CERT_PEM_MAX];

	while (next_pem(&pem, one)) {
		if (cert_read(one, &info, NULL))
			continue;
		b.n++;
		if (info.from_s > b.newest_from_s)
			b.newest_from_s = info.from_s;
		if (info.until_s > b.last_until_s)
			b.last_until_s = info.until_s;
	}
	return b;
}

int cert_renewals_issue(const char *cluster_id, const uint8_t *authority_secret,
			const char *authorities, const struct cert_request *r, struct buf *out,
			struct err *e)
{
	uint64_t start_s = clock_wall_us() / 1000000;
	uint64_t end_s = cert_bundle_read(authorities).last_until_s;
	struct cert_request each = *r;
	char pem[CERT_PEM_MAX];

	each.for_s = CERT_S;
	for (unsigned i = 0; i < CERT_RENEWALS_MAX && start_s < end_s; i++) {
		int rc = cert_issue_at(cluster_id, authority_secret, &each, start_s, pem, e);
		if (rc)
			return rc;
		buf_printf(out, "%s", pem);
		start_s += CERT_RENEWAL_STEP_S;
	}
	return buf_ok(out) ? 0 : err_set(e, ERR_NOMEM, "no memory for certificates");
}

int cert_renewals_save(const char *cert_path, const char *renewals, struct err *e)
{
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s" CERT_RENEWALS_SUFFIX, cert_path);
	return cert_save(path, renewals, e);
}

static bool parse(mbedtls_x509_crt *to, const char *pem)
{
	return mbedtls_x509_crt_parse(to, (const unsigned char *)pem, strlen(pem) + 1) == 0;
}

/* Ignores the time, which mbedTLS can compare only with the present. */
static bool is_signed_by(mbedtls_x509_crt *crt, const char *authorities)
{
	const uint32_t time_flags = MBEDTLS_X509_BADCERT_EXPIRED | MBEDTLS_X509_BADCERT_FUTURE;
	uint32_t flags = UINT32_MAX;
	mbedtls_x509_crt roots;

	mbedtls_x509_crt_init(&roots);
	if (parse(&roots, authorities))
		mbedtls_x509_crt_verify(crt, &roots, NULL, NULL, &flags, NULL, NULL);
	mbedtls_x509_crt_free(&roots);
	return (flags & ~time_flags) == 0;
}

bool cert_meets(const char *pem, const struct cert_demand *d)
{
	struct cert_info info;
	mbedtls_x509_crt crt;

	mbedtls_x509_crt_init(&crt);
	bool meets = parse(&crt, pem) && cert_describe(&crt, &info, NULL) == 0 &&
		     info.kind == (d->user ? LINK_USER : LINK_NODE) &&
		     memcmp(info.key, d->key, LINK_KEY_BYTES) == 0 &&
		     (!d->at_s || (info.from_s <= d->at_s && d->at_s < info.until_s)) &&
		     cert_names_hosts(&crt, d->hosts, d->names) &&
		     is_signed_by(&crt, d->authorities);
	mbedtls_x509_crt_free(&crt);
	return meets;
}

/* The caller frees *ret_text. */
static int load(const char *path, char **ret_text, struct err *e)
{
	FILE *f = fopen(path, "re");

	if (!f)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno, "%s", path);
	char *text = malloc(CERT_RENEWALS_BYTES_MAX + 1);
	if (text)
		text[fread(text, 1, CERT_RENEWALS_BYTES_MAX, f)] = 0;
	fclose(f);
	*ret_text = text;
	return text ? 0 : err_set(e, ERR_NOMEM, "no memory for %s", path);
}

int cert_renewals_pick(const char *cert_path, const struct cert_demand *d, uint64_t after_s,
		       char *ret_pem, struct err *e)
{
	char path[PATH_MAX], one[CERT_PEM_MAX], *text = NULL;
	uint64_t best_s = after_s;
	struct cert_info info;

	snprintf(path, sizeof path, "%s" CERT_RENEWALS_SUFFIX, cert_path);
	int rc = load(path, &text, e);
	if (rc)
		return rc;
	for (const char *at = text; next_pem(&at, one);) {
		/* Certificates are backdated by CERT_SKEW_S. Half of that is a margin for peers
		 * with slow clocks, the other half for this clock being behind the signer's. */
		if (cert_read(one, &info, NULL) || info.until_s <= best_s ||
		    info.from_s + CERT_SKEW_S / 2 > d->at_s || !cert_meets(one, d))
			continue;
		best_s = info.until_s;
		memcpy(ret_pem, one, CERT_PEM_MAX);
	}
	free(text);
	if (best_s == after_s)
		return err_set(e, ERR_NOT_FOUND, "%s has no newer certificate for this %s", path,
			       d->user ? "user" : "node");
	return 0;
}
