/* A node's former identity: the key and certificate that it had before `drover regain`.
 *
 * The old authority's key is lost, so nothing new can be signed that its clients would accept.
 * Until `drover cert retire`, a node therefore still presents its former identity to MySQL and
 * HTTPS clients, and on links whose dialer does not ask for the new authority. No node accepts that
 * key.
 *
 * The files are beside agent.ini. The overlap lasts as long as FORMER_CERT exists.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_TLS_FORMER_H
#define DROVER_COMMON_TLS_FORMER_H

#include "common/config/conf.h"

#define FORMER_KEY "former.key"
#define FORMER_CERT "former.crt"
#define FORMER_MEMBERS "former.json" /* {"NODE NAME": "former public key", ...} */

struct former_paths {
	bool overlaps; /* false: these are the node's current files */
	char cert[CONF_PATH_MAX + 16], key[CONF_PATH_MAX + 16];
};
/* The files of the identity that all of the node's clients accept. */
struct former_paths former_paths_of(const struct agent_conf *conf);

struct former_issuer {
	char hex[41];
};
/* The key identifier of the authority that signed the first certificate; empty if it has none. */
struct former_issuer former_issuer_of(const char *pem);

#endif
