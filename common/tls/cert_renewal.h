/* Renewal of a node's certificate on a host that has no authority's key (drover-security(7)).
 *
 * The authority signs the node's future certificates in advance: each is valid for CERT_S, one
 * begins every CERT_RENEWAL_STEP_S, and the last one begins before the authority expires. They are
 * kept in one file beside the certificate, and the agent installs the newest that has begun.
 *
 * Unlike an intermediate authority, this gives a node nothing to sign with, so it cannot obtain
 * another identity or other addresses. Every certificate is signed by the root directly, so roots
 * with a path length of 0, older versions of drover and all clients accept it. The file is public:
 * it is useless without the node's key.
 *
 * All texts are PEM, NUL-terminated. Threads: any.
 */
#ifndef DROVER_COMMON_TLS_CERT_RENEWAL_H
#define DROVER_COMMON_TLS_CERT_RENEWAL_H

#include "common/buf.h"
#include "common/tls/cert.h"

#define CERT_RENEWALS_SUFFIX ".renewals" /* appended to the path of the certificate */
#define CERT_RENEWAL_STEP_S (UINT64_C(60) * 86400)
#define CERT_RENEWALS_MAX 64
#define CERT_RENEWALS_BYTES_MAX (CERT_RENEWALS_MAX * CERT_PEM_MAX)

/* Appends r's certificates from now until the last of `authorities` expires, at most
 * CERT_RENEWALS_MAX. r->for_s is ignored. */
int cert_renewals_issue(const char *cluster_id, const uint8_t *authority_secret,
			const char *authorities, const struct cert_request *r, struct buf *out,
			struct err *e);
/* Replaces the renewals of the certificate at cert_path atomically. */
int cert_renewals_save(const char *cert_path, const char *renewals, struct err *e);

/* What a certificate must be to be of use. */
struct cert_demand {
	const char *authorities;  /* one of them has signed it */
	const uint8_t *key;	  /* it is for the node with this identity */
	const char *const *hosts; /* it names these, as in cert_request; NULL: any */
	const char *names;	  /* and these */
	uint64_t at_s;		  /* it is valid at this wall time; 0: at any */
	bool user;		  /* the identity is a user, such as a proxy */
};
/* Whether the first certificate in the text meets the demand. */
bool cert_meets(const char *pem, const struct cert_demand *d);

/* Finds the renewal of the certificate at cert_path that meets the demand and expires last.
 * ret_pem: CERT_PEM_MAX. ERR_NOT_FOUND: there is no file, or none that expires after after_s. */
int cert_renewals_pick(const char *cert_path, const struct cert_demand *d, uint64_t after_s,
		       char *ret_pem, struct err *e);

/* Summary of all certificates in a text; zeroes if it has none. */
struct cert_bundle {
	unsigned n;
	uint64_t newest_from_s, last_until_s;
};
struct cert_bundle cert_bundle_read(const char *pem);

#endif
