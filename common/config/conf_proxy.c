#include "common/config/conf_proxy.h"

#include <string.h>
#include <strings.h>

const struct conf_proxy *conf_proxy_find(const struct cluster_conf *c, const char *name)
{
	for (uint32_t i = 0; i < c->proxies_n; i++) {
		if (strcasecmp(c->proxies[i].host.name, name) == 0)
			return &c->proxies[i];
	}
	return NULL;
}

int conf_proxy_check(const struct conf_proxy *p, struct err *e)
{
	bool tcp = conf_address_is_on(p->listen);

	if (!tcp && !p->socket[0])
		return err_set(e, ERR_CONFIG, "listen and socket are both off; set one of them");
	if (tcp && !p->insecure && !conf_address_is_loopback(p->listen))
		return err_set(e, ERR_CONFIG,
			       "%s is reachable from other machines, and connections to a proxy "
			       "are not encrypted; listen on 127.0.0.1, or use --insecure "
			       "('insecure = yes') on a trusted network",
			       p->listen);
	return 0;
}

bool conf_proxy_socket_is_plain(const struct conf_proxy *p)
{
	size_t n = strspn(p->socket,
			  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/");

	return !p->socket[n] && (n == 0 || p->socket[0] == '/');
}
