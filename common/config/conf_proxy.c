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
	if (!p->tls_cert[0] != !p->tls_key[0])
		return err_set(e, ERR_CONFIG,
			       "a certificate needs its key; give both --tls-cert and --tls-key "
			       "('tls_cert' and 'tls_key'), or neither");
	if (p->tls_cert[0] && p->tls == CONF_TLS_NO)
		return err_set(
			e, ERR_CONFIG,
			"--tls no ('tls = no') contradicts the certificate; omit one of them");
	if (tcp && !p->insecure && !p->tls_cert[0] && !conf_address_is_loopback(p->listen))
		return err_set(e, ERR_CONFIG,
			       "%s is reachable from other machines, whose clients could not "
			       "verify this proxy; listen on 127.0.0.1, give it a certificate with "
			       "--tls-cert and --tls-key, or use --insecure "
			       "('insecure = yes') on a trusted network",
			       p->listen);
	return 0;
}

bool conf_proxy_path_is_plain(const char *path)
{
	size_t n =
		strspn(path, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/");

	return !path[n] && (n == 0 || path[0] == '/');
}
