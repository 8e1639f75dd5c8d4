/* Which clients of the proxy are offered TLS, and with which certificate.
 *
 * A certificate from the settings is offered to all. Its files are read again when they change; if
 * they cannot be used, the previous ones stay in use.
 *
 * Otherwise there is a self-signed one, whose key exists only in this process. By default it is
 * offered only while the cluster has an account that needs it, and only over TCP. Many clients use
 * TLS whenever it is offered, which costs them time and ends their connection at a reload.
 *
 * Threads: offer_refresh() on one thread, the rest on any.
 */
#ifndef DROVER_CONSOLE_PROXY_OFFER_H
#define DROVER_CONSOLE_PROXY_OFFER_H

#include "common/config/conf.h"
#include "common/tls/server.h"

struct offer;

enum offer_peer { OFFER_UNIX, OFFER_LOOPBACK, OFFER_REMOTE };

/* It lasts until the process ends, and so must `settings`. */
int offer_open(struct offer **ret_offer, const char *cluster_id, const struct conf_proxy *settings,
	       struct err *e);
void offer_refresh(struct offer *o);
/* Returns a reference to the certificate for a new client; NULL: it is offered no TLS. `needed`:
 * the node has reported an account that needs TLS (RELAY_OFFER_TLS). */
struct tls_server *offer_take(struct offer *o, enum offer_peer peer, bool needed);
/* When the certificate from the settings expires; 0: there is none. */
uint64_t offer_until_s(struct offer *o);
/* Whether a client of this kind is required to use TLS. */
bool offer_is_binding(const struct offer *o, enum offer_peer peer);

#endif
