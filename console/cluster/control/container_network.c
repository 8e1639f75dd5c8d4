#include "console/cluster/control/container_network.h"

#include "common/json.h"
#include "console/cluster/control/container_run.h"
#include "console/cluster/control/engine.h"

#include <stdio.h>
#include <string.h>

#define INSPECTION_BYTES_MAX (1u << 20)

static void format_block(const struct conf_node *node, unsigned first, unsigned bits,
			 char ret_block[32])
{
	char ip[INET_ADDRSTRLEN];

	ret_block[0] = 0;
	if (container_ip(node, ip)[0])
		snprintf(ret_block, 32, "%.*s.%u/%u", (int)(strrchr(ip, '.') - ip), ip, first,
			 bits);
}

void container_network_subnet(const struct conf_node *node, char ret_subnet[32])
{
	format_block(node, 0, 24, ret_subnet);
}

void container_network_range(const struct conf_node *node, char ret_range[32])
{
	format_block(node, CONTAINER_NETWORK_FIRST_DYNAMIC, 26, ret_range);
	if (ret_range[0] && !engine_takes_ip_range())
		ret_range[0] = 0;
}

static uint32_t address_number(const char *text)
{
	struct in_addr in;

	return inet_pton(AF_INET, text, &in) == 1 ? ntohl(in.s_addr) : 0;
}

struct address_range {
	uint32_t first, last;
};

/* Docker reports a block, and Podman the two ends. Without either, any address may be given out. */
static struct address_range dynamic_range(const json_t *network)
{
	const json_t *docker = json_object_get(json_object_get(network, "IPAM"), "Config");
	const json_t *podman = json_object_get(
		json_array_get(json_object_get(network, "subnets"), 0), "lease_range");
	const char *block = json_field_text(json_array_get(docker, 0), "IPRange");
	char ip[INET_ADDRSTRLEN];
	unsigned bits;

	if (sscanf(block, "%15[0-9.]/%u", ip, &bits) == 2 && bits < 32) {
		uint32_t host_mask = UINT32_MAX >> bits, address = address_number(ip);
		return (struct address_range){address & ~host_mask, address | host_mask};
	}
	uint32_t last = address_number(json_field_text(podman, "end_ip"));
	return (struct address_range){address_number(json_field_text(podman, "start_ip")),
				      last ? last : UINT32_MAX};
}

static json_t *inspect(const char *name)
{
	const char *args[] = {"network", "inspect", name, NULL};
	struct buf output;

	buf_init(&output, INSPECTION_BYTES_MAX);
	json_t *list =
		engine_run(args, &output, NULL) ? NULL : json_loads(buf_str(&output), 0, NULL);
	buf_done(&output);
	return list;
}

static int explain(const struct conf_node *node, struct err *e)
{
	char range[32];

	container_network_range(node, range);
	if (!range[0])
		return err_set(e, ERR_CONFIG,
			       "while %s is down, another container in network %s can take its "
			       "address; give those containers fixed addresses, or use podman "
			       "with netavark",
			       node->name, node->network);
	return err_set(
		e, ERR_CONFIG,
		"while %s is down, another container in network %s can take its address; "
		"to prevent that, run 'drover stop all', remove the network and its containers "
		"(the nodes' data stays), add 'ip_range: %s' below 'subnet' in compose.yaml, "
		"and run 'drover up'",
		node->name, node->network, range);
}

int container_network_check(const struct cluster_conf *c, struct err *e)
{
	json_t *networks = NULL;
	char ip[INET_ADDRSTRLEN];
	int rc = 0;

	for (uint32_t i = 0; rc == 0 && i < c->nodes_n + c->proxies_n; i++) {
		const struct conf_node *node =
			i < c->nodes_n ? &c->nodes[i] : &c->proxies[i - c->nodes_n].host;
		if (node->control != CONF_CONTROL_CONTAINER || !container_ip(node, ip)[0])
			continue;
		if (!networks && !(networks = inspect(node->network)))
			break;
		struct address_range dynamic = dynamic_range(json_array_get(networks, 0));
		if (dynamic.first <= address_number(ip) && address_number(ip) <= dynamic.last)
			rc = explain(node, e);
	}
	json_decref(networks);
	return rc;
}

void container_network_warn(const struct cluster_conf *c)
{
	struct err e = {0};

	if (container_network_check(c, &e))
		fprintf(stderr, "warning: %s\n", e.text);
}
