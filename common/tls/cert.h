/* The cluster's own certificates, for TLS on the links (drover-security(7)).
 *
 * A certificate states that the holder of a TLS key is also the holder of an Ed25519 key, which is
 * the identity of a node or a user. Its subject is the identity's public key (CN, 64 hex digits),
 * its kind (OU, "node" or "user") and, for human readers, the name (O). A link compares key and
 * kind with the identity proven by the signed hello. So nobody can relay another identity's hello
 * through their own TLS session, and no user can pass for a node.
 *
 * TLS keys (ECDSA, P-256) are never stored: they are derived from the secret key. So a key file is
 * the only secret, and certificates are public. The authority, too, is a key file and a certificate
 * that it has signed itself.
 *
 * All texts are PEM, NUL-terminated. Threads: any.
 */
#ifndef DROVER_COMMON_TLS_CERT_H
#define DROVER_COMMON_TLS_CERT_H

#include "common/link.h"

#define CERT_PEM_MAX 2048     /* one certificate */
#define CERT_CHAIN_MAX 16384  /* a file with several, such as two authorities during a change */
#define CERT_TLS_KEY_BYTES 65 /* a public TLS key: an uncompressed point of P-256 */
#define CERT_S (UINT64_C(365) * 86400) /* default validity of an issued certificate */
#define CERT_SKEW_S 86400 /* certificates are backdated by this, because clocks may differ */
#define CERT_AUTHORITY_DAYS 3650
#define CERT_WARN_DAYS 30 /* warnings begin so many days before the end */

/* The public half of the TLS key that is derived from a secret key. */
int cert_tls_key(const uint8_t *secret, uint8_t *ret_tls_key, struct err *e);

/* ret_pem: CERT_PEM_MAX. */
int cert_authority(const char *cluster_id, const uint8_t *authority_secret, uint32_t days,
		   char *ret_pem, struct err *e);

/* Replaces this authority's certificate in the file `path`, if it was made without the key
 * identifiers that strict verifiers require, or expires within CERT_WARN_DAYS. Key and name stay
 * the same, so everything that it has signed stays valid. */
int cert_authority_complete(const char *path, const char *cluster_id,
			    const uint8_t *authority_secret, struct err *e);

#define CERT_HOSTS 8
struct cert_request {
	enum link_kind kind;
	char name[LINK_NAME_MAX];
	uint8_t key[LINK_KEY_BYTES]; /* the identity */
	uint8_t tls_key[CERT_TLS_KEY_BYTES];
	uint64_t for_s;
	/* For a node: the addresses at which it is reached, host:port; NULL: not known. Links check
	 * keys only, but clients of other protocols compare the certificate with the host that they
	 * dialed. The signer decides what is in here, never the requester. Loopback names are
	 * always included. */
	const char *hosts[CERT_HOSTS];
	/* Further DNS names and IP addresses that all nodes share, comma-separated; or NULL. They
	 * come before the loopback names, which tells them from the node's own. */
	const char *names;
};
/* cluster_id and secret are the authority's. */
int cert_issue(const char *cluster_id, const uint8_t *authority_secret,
	       const struct cert_request *r, char *ret_pem, struct err *e);

/* The same for a certificate whose r->for_s begin at the wall time start_s. */
int cert_issue_at(const char *cluster_id, const uint8_t *authority_secret,
		  const struct cert_request *r, uint64_t start_s, char *ret_pem, struct err *e);

/* Issues a certificate into a file, from the key files of the authority and of the subject; r's
 * keys are ignored. */
int cert_issue_file(const char *cluster_id, const char *authority_key_path,
		    const struct cert_request *r, const char *key_path, const char *to_path,
		    struct err *e);

struct cert_info {
	enum link_kind kind;
	char name[LINK_NAME_MAX];
	uint8_t key[LINK_KEY_BYTES]; /* all zero in an authority's certificate */
	bool authority;
	uint64_t from_s, until_s; /* wall time, seconds since 1970 */
};
/* Reads the first certificate in the text. ERR_INVALID. */
int cert_read(const char *pem, struct cert_info *ret_info, struct err *e);
/* Reads the public TLS key of the first certificate in the text. ERR_INVALID. */
int cert_read_tls_key(const char *pem, uint8_t *ret_tls_key, struct err *e);
/* Reads its cert_request.names; "" if it has none or cannot be parsed. */
#define CERT_NAMES_MAX 512
void cert_read_names(const char *pem, char *ret_names);
/* When the first certificate in the text expires, whoever issued it; 0: it cannot be parsed. */
uint64_t cert_until_s(const char *pem);
/* Days until it expires, rounded down; negative: it has expired. */
int64_t cert_days_left(const struct cert_info *info);

/* ret_pem: CERT_CHAIN_MAX. Checks only the format. ERR_NOT_FOUND. */
int cert_load(const char *path, char *ret_pem, struct err *e);
/* Replaces the file atomically. */
int cert_save(const char *path, const char *pem, struct err *e);

#endif
