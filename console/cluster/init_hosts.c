#include "console/cluster/init_hosts.h"

#include "console/cluster/far_host.h"

#include <string.h>

int init_hosts_count(const char *list, int64_t *ret_n, struct err *e)
{
	char host[CONF_TEXT_MAX];
	int64_t n = 0;

	for (; conf_list_next(&list, host, sizeof host); n++) {
		if (!host[0] || strlen(host) + 1 == sizeof host || !conf_ssh_is_valid(host))
			return err_set(e, ERR_INVALID,
				       "--hosts: '%s' is not of the form [USER@]HOST[:PORT]", host);
	}
	*ret_n = n;
	return 0;
}

static int choose_ports(const struct make_options *o, struct cluster_conf *c, uint32_t i,
			const struct far_host *host, struct make_listeners *ret_listeners,
			struct err *e)
{
	static const unsigned usual[] = {9091, 7001, 8001, 3306};
	struct conf_node *node = &c->nodes[i];
	char *const addresses[] = {node->peer, node->rpc, ret_listeners->http,
				   ret_listeners->mysql};
	size_t n = strlen(host->address);
	unsigned earlier = 0;

	for (uint32_t k = 0; k < i; k++)
		earlier += strncmp(c->nodes[k].peer, host->address, n) == 0 &&
			   c->nodes[k].peer[n] == ':';
	for (unsigned k = 0; k < 4; k++) {
		snprintf(addresses[k], CONF_ADDRESS_MAX, "%.100s:%u", host->address,
			 o->base_port ? (unsigned)o->base_port + 4 * earlier + k
				      : usual[k] + earlier);
		if (far_host_check_claims(host, node, addresses[k], e))
			return ERR_REFUSED;
		if (far_host_in_use(host, addresses[k]))
			return err_set(e, ERR_REFUSED,
				       "%s: port %u is in use; free it, or choose other ports with "
				       "--base-port",
				       node->ssh, conf_address_port(addresses[k]));
	}
	if (conf_address_is_loopback(node->peer) != conf_address_is_loopback(c->nodes[0].peer))
		return err_set(e, ERR_REFUSED,
			       "%s and %s cannot reach each other; name all hosts by their network "
			       "addresses",
			       c->nodes[0].peer, node->peer);
	return 0;
}

int init_hosts_place(const struct make_options *o, struct cluster_conf *c,
		     struct make_listeners *ret_listeners, struct err *e)
{
	const char *list = o->hosts;
	int rc = 0;

	for (uint32_t i = 0; rc == 0 && i < c->nodes_n; i++) {
		struct conf_node *node = &c->nodes[i];
		struct far_host host;
		conf_list_next(&list, node->ssh, sizeof node->ssh);
		node->control = CONF_CONTROL_SSH;
		far_host_name_dir(c->id, slice_str(o->hosts_dir), node);
		rc = far_host_look(node, true, &host, e);
		if (rc == 0)
			rc = choose_ports(o, c, i, &host, &ret_listeners[i], e);
	}
	return rc;
}
