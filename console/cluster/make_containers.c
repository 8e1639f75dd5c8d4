#include "console/cluster/make_containers.h"

#include "common/crc32c.h"
#include "console/cluster/control/container_network.h"

#include <arpa/inet.h>
#include <string.h>

#define OWN_FORM "10.201.%u"

/* Whether some route of this machine, but for the default one, leads to a part of a.b.c.0/24. */
static bool is_routed(uint32_t subnet)
{
	char line[256];
	bool found = false;
	FILE *f = fopen("/proc/net/route", "re");

	while (f && !found && fgets(line, sizeof line, f)) {
		unsigned to, mask;
		if (sscanf(line, "%*s %x %*x %*x %*d %*d %*d %x", &to, &mask) != 2 || mask == 0)
			continue;
		uint32_t shared = ntohl(mask) & 0xffffff00;
		found = (ntohl(to) & shared) == (subnet & shared);
	}
	if (f)
		fclose(f);
	return found;
}

static int take_given(const char *subnet, char ret_prefix[CONTAINERS_PREFIX_MAX], struct err *e)
{
	unsigned a, b, c;
	char end;

	if (sscanf(subnet, "%u.%u.%u.0/24%c", &a, &b, &c, &end) != 3 || a < 1 || a > 223 ||
	    b > 255 || c > 255)
		return err_set(e, ERR_INVALID, "--subnet must look like 10.20.30.0/24, not %s",
			       subnet);
	if (is_routed(a << 24 | b << 16 | c << 8))
		return err_set(e, ERR_EXISTS,
			       "--subnet %s overlaps a network of this machine; omit --subnet to "
			       "use a free range",
			       subnet);
	snprintf(ret_prefix, CONTAINERS_PREFIX_MAX, "%u.%u.%u", a, b, c);
	return 0;
}

int containers_subnet(const char *subnet, const char *dir, char ret_prefix[CONTAINERS_PREFIX_MAX],
		      struct err *e)
{
	uint32_t first = crc32c(0, dir, strlen(dir));

	if (subnet)
		return take_given(subnet, ret_prefix, e);
	for (uint32_t i = 0; i < 256; i++) {
		uint32_t third = (first + i) % 256;
		if (is_routed(10u << 24 | 201u << 16 | third << 8))
			continue;
		snprintf(ret_prefix, CONTAINERS_PREFIX_MAX, OWN_FORM, third);
		return 0;
	}
	return err_set(e, ERR_EXISTS,
		       "all of 10.201.0.0/16 is in use on this machine; give a free range with "
		       "--subnet, such as 172.30.1.0/24");
}

static void place_at(const char *prefix, unsigned host, const char *image, const char *cluster_id,
		     struct conf_node *node)
{
	snprintf(node->peer, sizeof node->peer, "%s.%u:%u", prefix, host,
		 conf_address_port(node->peer));
	node->control = CONF_CONTROL_CONTAINER;
	snprintf(node->image, sizeof node->image, "%s", image);
	snprintf(node->network, sizeof node->network, "%s", cluster_id);
}

void containers_place(const char *prefix, const char *image, const char *cluster_id,
		      struct conf_node *node)
{
	place_at(prefix, CONTAINER_NETWORK_FIRST_NODE + node->id - 1, image, cluster_id, node);
}

static bool has_host(const struct cluster_conf *c, const char *prefix, unsigned host)
{
	char start[CONF_ADDRESS_MAX + 16];

	snprintf(start, sizeof start, "%s.%u:", prefix, host);
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		if (slice_begins(slice_str(c->nodes[i].peer), start))
			return true;
	}
	return false;
}

static_assert(CONTAINER_NETWORK_FIRST_NODE + CONF_NODES_MAX < CONTAINER_NETWORK_FIRST_DYNAMIC,
	      "there is always a free address for a node");

void containers_join(const struct cluster_conf *c, struct conf_node *node)
{
	const struct conf_node *first = &c->nodes[0];
	unsigned host = CONTAINER_NETWORK_FIRST_NODE + node->id - 1;
	char prefix[CONF_ADDRESS_MAX];

	/* Without the last number and the port. */
	snprintf(prefix, sizeof prefix, "%s", first->peer);
	*strrchr(prefix, '.') = 0;
	/* Ids are never reused, so they can outgrow the addresses for nodes. */
	if (host >= CONTAINER_NETWORK_FIRST_DYNAMIC) {
		for (host = CONTAINER_NETWORK_FIRST_NODE; has_host(c, prefix, host);)
			host++;
	}
	place_at(prefix, host, first->image, first->network, node);
	memcpy(node->options, first->options, sizeof node->options);
}

static void move_to_host(char address[CONF_ADDRESS_MAX], const char *host_of)
{
	unsigned port = conf_address_port(address);
	char host[CONF_ADDRESS_MAX];

	snprintf(host, sizeof host, "%s", host_of);
	*strrchr(host, ':') = 0;
	snprintf(address, CONF_ADDRESS_MAX, "%.100s:%u", host, port);
}

void containers_listen(struct agent_conf *a, bool tls)
{
	/* The container's address may change (common/container_address.h). */
	move_to_host(a->peer, "0.0.0.0:0");
	move_to_host(a->rpc, "0.0.0.0:0");
	move_to_host(a->http, "0.0.0.0:0");
	move_to_host(a->mysql, "0.0.0.0:0");
	/* Unencrypted connections are acceptable on the cluster's private network. */
	a->insecure = !tls;
	for (uint32_t i = 0; i < a->peers_n; i++)
		move_to_host(a->peers[i].rpc, a->peers[i].peer);
}

void containers_inner_rpc(const struct conf_node *node, char ret_rpc[CONF_ADDRESS_MAX])
{
	memcpy(ret_rpc, node->rpc, CONF_ADDRESS_MAX);
	move_to_host(ret_rpc, node->peer);
}

int containers_place_proxy(const struct cluster_conf *c, struct conf_node *host, struct err *e)
{
	const struct conf_node *first = &c->nodes[0];
	const char *dot = strrchr(first->peer, '.');
	bool taken = true;

	if (first->control != CONF_CONTROL_CONTAINER || !dot)
		return err_set(e, ERR_INVALID,
			       "--container needs a cluster from 'drover init --containers'; use "
			       "--files-only for a container of your own");
	memcpy(host->image, first->image, sizeof host->image);
	for (unsigned last = 254; taken; last--) {
		snprintf(host->peer, sizeof host->peer, "%.*s.%u:3306", (int)(dot - first->peer),
			 first->peer, last);
		taken = false;
		for (uint32_t i = 0; i < c->proxies_n; i++)
			taken |= strcmp(c->proxies[i].host.peer, host->peer) == 0;
	}
	return 0;
}
