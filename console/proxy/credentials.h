/* The proxy's key and certificate, and the hub that uses them.
 *
 * The files are read again when they change; if they cannot be used, the previous ones stay in use.
 * The certificate is renewed like a node's: with the CA key if that is here, and otherwise from the
 * renewals beside it (common/tls/cert_renewal.h).
 *
 * Threads: credentials_refresh() on one thread, the rest on any.
 */
#ifndef DROVER_CONSOLE_PROXY_CREDENTIALS_H
#define DROVER_CONSOLE_PROXY_CREDENTIALS_H

#include "common/config/conf.h"
#include "common/tls/former.h"

struct credentials;

/* They last until the process ends. The hub trusts only the key that a dial expects. */
int credentials_open(struct credentials **ret_credentials, const struct cluster_conf *conf,
		     struct err *e);
void credentials_refresh(struct credentials *c);
struct hub *credentials_hub(const struct credentials *c);
void credentials_secret(struct credentials *c, uint8_t *ret_secret);
/* When the certificate in use expires; 0: the cluster has no TLS. */
uint64_t credentials_until_s(const struct credentials *c);
/* Its authority; empty without TLS. */
struct former_issuer credentials_issuer(struct credentials *c);

#endif
