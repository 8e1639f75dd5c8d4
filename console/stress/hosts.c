#include "console/stress/hosts.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>

#define ASK_MS 2000

/* All nodes that the load may contact. Writes go to the leader, whichever node that is. */
struct known {
	struct client_node nodes[CLIENT_NODES_MAX];
	char addresses[CLIENT_NODES_MAX][CONF_ADDRESS_MAX];
	size_t n;
};

static void learn(struct known *k, uint32_t id, const char *address)
{
	for (size_t i = 0; i < k->n; i++) {
		if (k->nodes[i].id == id)
			return;
	}
	if (k->n == CLIENT_NODES_MAX)
		return;
	snprintf(k->addresses[k->n], sizeof k->addresses[0], "%s", address);
	k->nodes[k->n] = (struct client_node){id, k->addresses[k->n]};
	k->n++;
}

/* Explains what answers at an address that speaks another protocol. */
static int explain(struct cli *cli, const char *address, struct err *e)
{
	static const char *const protocols[] = {"mysql", "http", "peer"};
	const struct conf_node *nodes[CONF_NODES_MAX] = {0};
	json_t *status[CONF_NODES_MAX];
	char why[CONF_NODES_MAX][160];
	size_t n = cli->conf->nodes_n;

	for (size_t i = 0; i < n; i++)
		nodes[i] = &cli->conf->nodes[i];
	client_free(cli->client);
	cli->client = NULL;
	if (cluster_ask_nodes(cli, nodes, n, ASK_MS, status, why, e))
		return e->code;
	int rc = err_wrap(e, "%s (from --hosts)", address);
	for (size_t i = 0; i < n; i++) {
		const json_t *at = json_object_get(status[i], "addresses");
		for (size_t p = 0; p < 3; p++) {
			if (strcmp(json_field_text(at, protocols[p]), address) == 0)
				rc = err_set(e, ERR_INVALID,
					     "%s is the %s port of %s; stress uses the native "
					     "protocol, at %s",
					     address, protocols[p], nodes[i]->name, nodes[i]->rpc);
		}
		json_decref(status[i]);
	}
	return rc;
}

static int ask(struct cli *cli, const char *address, struct known *k, uint32_t *ret_id,
	       struct err *e)
{
	const struct client_node node = {.address = address};
	struct buf b;
	int rc = cli_connect_to(cli, &node, 1, 1);

	if (rc) {
		*e = cli->err;
		return rc;
	}
	buf_init(&b, 4u << 20);
	rc = client_rpc(cli->client, 0, RPC_STATUS, slice_str(""), ASK_MS, &b, e);
	json_t *status = rc ? NULL : json_loadb((const char *)b.data, b.len, 0, NULL);
	*ret_id = (uint32_t)json_field_int(status, "id");
	if (rc == 0 && *ret_id == 0)
		rc = err_set(e, ERR_PROTOCOL, "its response is not a status");
	json_decref(status);
	buf_done(&b);
	if (rc == 0)
		learn(k, *ret_id, address);
	return rc;
}

static int take(struct cli *cli, char *word, struct known *k, struct load_hosts *hosts,
		struct err *e)
{
	struct node_set set = {0};
	const char *addresses[CONF_NODES_MAX] = {word};
	size_t n = 1;
	bool is_address = strchr(word, ':') != NULL;
	int rc = is_address ? 0 : cli_nodes(cli, 1, &word, &set, e);

	for (n = is_address; n < set.n; n++)
		addresses[n] = set.nodes[n]->rpc;
	for (size_t i = 0; i < n && rc == 0; i++) {
		if (hosts->n == CLIENT_NODES_MAX)
			return err_set(e, ERR_INVALID, "--hosts takes at most %d",
				       CLIENT_NODES_MAX);
		rc = ask(cli, addresses[i], k, &hosts->ids[hosts->n], e);
		if (rc && is_address)
			return explain(cli, word, e);
		if (rc)
			return err_wrap(e, "%s (from --hosts)", set.nodes[i]->name);
		hosts->n++;
	}
	return rc;
}

int load_hosts_connect(struct cli *cli, const char *list, uint32_t connections,
		       struct load_hosts *ret_hosts, struct err *e)
{
	char *copy = list ? strdup(list) : NULL, *save = NULL;
	struct known *k = calloc(1, sizeof *k);
	int rc = 0;

	*ret_hosts = (struct load_hosts){.n = 0};
	if (!k || (list && !copy))
		rc = err_set(e, ERR_NOMEM, "no memory for --hosts");
	for (uint32_t i = 0; !rc && i < cli->conf->nodes_n; i++)
		learn(k, cli->conf->nodes[i].id, cli->conf->nodes[i].rpc);
	for (char *word = copy ? strtok_r(copy, ", ", &save) : NULL; word && !rc;
	     word = strtok_r(NULL, ", ", &save))
		rc = take(cli, word, k, ret_hosts, e);
	if (!rc && copy && ret_hosts->n == 0)
		rc = err_set(e, ERR_INVALID, "--hosts names no node");
	if (!rc && (rc = cli_connect_to(cli, k->nodes, k->n, connections)))
		*e = cli->err;
	free(copy);
	free(k);
	return rc;
}
