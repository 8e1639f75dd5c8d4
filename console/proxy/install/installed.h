/* What commands do with the proxies of cluster.ini.
 *
 * A section is written only after its settings have taken effect. If they fail, the previous ones
 * are restored, and a new proxy is removed again.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_PROXY_INSTALL_INSTALLED_H
#define DROVER_CONSOLE_PROXY_INSTALL_INSTALLED_H

#include "console/cluster/outcomes.h"
#include "console/proxy/install/site.h"

/* Installs or changes job->proxy. */
int installed_apply(struct cli *cli, struct site_job *job, struct err *e);
/* `lost`: its host is not contacted. */
int installed_remove(struct cli *cli, const struct conf_proxy *p, bool lost, struct err *e);
/* Follows cli->dry_run. `image` is for a container. */
void installed_upgrade(struct cli *cli, const struct conf_proxy *p, const char *image,
		       struct outcome *ret_outcome);

/* Needs no running cluster. *ret_where tells the user where the certificate is now. */
int installed_renew(struct cli *cli, const struct conf_proxy *p, uint64_t for_s,
		    const char **ret_where, struct err *e);
/* Gives it a new key. `urgent`: revoke the old one even if the host cannot be reached. */
int installed_rotate(struct cli *cli, const struct conf_proxy *p, bool urgent, struct err *e);

/* For `up` and `clean`. */
int installed_start_containers(struct cli *cli, struct err *e);
int installed_remove_containers(const struct cluster_conf *c, struct err *e);

#endif
