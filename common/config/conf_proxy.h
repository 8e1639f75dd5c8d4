/* The [proxy NAME] sections of cluster.ini. Threads: any. */
#ifndef DROVER_COMMON_CONFIG_CONF_PROXY_H
#define DROVER_COMMON_CONFIG_CONF_PROXY_H

#include "common/config/conf.h"

#define CONF_PROXY_LISTEN "127.0.0.1:3306" /* for a proxy that is given no address or socket */
#define CONF_PROXY_DRAIN_MS 30000
#define CONF_PROXY_DRAIN_MS_MAX 3600000

/* Ignores case, as for all user names. NULL: there is none. */
const struct conf_proxy *conf_proxy_find(const struct cluster_conf *c, const char *name);
/* ERR_CONFIG: it listens nowhere, or beyond loopback with neither a certificate nor `insecure`, or
 * its settings for TLS do not fit together. */
int conf_proxy_check(const struct conf_proxy *p, struct err *e);
/* Whether the path is empty, or absolute and needs no quoting. A section's paths are used on
 * another host, and its socket in a systemd unit and a crontab. */
bool conf_proxy_path_is_plain(const char *path);
#define CONF_PROXY_PLAIN "an absolute path of letters, digits, '.', '_' and '-'"

#endif
