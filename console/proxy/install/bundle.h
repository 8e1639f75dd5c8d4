/* The files with which an installed proxy runs, in proxies/NAME beside cluster.ini, and its user.
 *
 * The directory is copied to a host or mounted into a container. Its only secret is the proxy's own
 * key, and its cluster.ini says nothing about how the nodes are controlled.
 *
 * A key that the cluster does not list may have been revoked, so it is never registered again.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_PROXY_INSTALL_BUNDLE_H
#define DROVER_CONSOLE_PROXY_INSTALL_BUNDLE_H

#include "common/tls/cert_renewal.h"
#include "console/cli/command.h"

#define BUNDLE_INI "cluster.ini"
#define BUNDLE_KEY "proxy.key"
#define BUNDLE_CERT "proxy.crt"
#define BUNDLE_RENEWALS BUNDLE_CERT CERT_RENEWALS_SUFFIX
#define BUNDLE_CA "ca.crt"

struct bundle_path {
	char text[CONF_PATH_MAX];
};
/* `file` NULL: the directory. */
struct bundle_path bundle_path(const struct cluster_conf *c, const struct conf_proxy *p,
			       const char *file);

/* Whether the cluster lists the bundle's key for the proxy. ERR_REFUSED: it has a user of this name
 * with another role. */
int bundle_is_registered(struct cli *cli, const struct conf_proxy *p, bool *ret_is, struct err *e);
/* Registers a new key, which revokes the old one, and certifies it. Can be repeated. */
int bundle_new_key(struct cli *cli, const struct conf_proxy *p, struct err *e);
/* Signs a certificate that is valid for `for_s` seconds, and its renewals. If for_s is less than
 * CERT_S, the existing renewals are kept instead. */
int bundle_certify(const struct cluster_conf *c, const struct conf_proxy *p, uint64_t for_s,
		   struct err *e);
/* If the bundle's certificate expires soon, replaces it by the pre-signed renewal that the running
 * proxy will have switched to, if there is one. */
void bundle_follow_renewals(const struct cluster_conf *c, const struct conf_proxy *p);
/* Makes whatever is missing or outdated. ERR_REFUSED: that would revoke a key. */
int bundle_update(struct cli *cli, const struct conf_proxy *p, bool *ret_changed, struct err *e);
/* Drops the user and deletes the directory. */
int bundle_remove(struct cli *cli, const struct conf_proxy *p, struct err *e);

#endif
