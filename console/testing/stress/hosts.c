#include "console/testing/stress/hosts.h"

#include "common/client_json.h"
#include "common/host.h"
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

/* What the nodes of the cluster file report about themselves, in its order. */
struct survey {
	const struct cluster_conf *conf;
	json_t *status[CONF_NODES_MAX]; /* NULL: no answer */
	char why[CONF_NODES_MAX][160];
};

static int survey_take(struct survey *s, struct cli *cli, struct err *e)
{
	const struct conf_node *nodes[CONF_NODES_MAX] = {0};

	s->conf = cli->conf;
	for (size_t i = 0; i < s->conf->nodes_n; i++)
		nodes[i] = &s->conf->nodes[i];
	return cluster_ask_nodes(cli, nodes, s->conf->nodes_n, ASK_MS, s->status, s->why, e);
}

static void survey_done(struct survey *s)
{
	for (size_t i = 0; i < s->conf->nodes_n; i++)
		json_decref(s->status[i]);
}

/* "": unknown, or turned off. */
static const char *port_of(const struct survey *s, size_t node, const char *protocol)
{
	if (strcmp(protocol, "native") == 0)
		return s->conf->nodes[node].rpc;
	return json_field_text(json_object_get(s->status[node], "addresses"), protocol);
}

static bool same_port(const char *a, const char *b)
{
	return strcmp(a, b) == 0 || (host_is_loopback(a) && host_is_loopback(b) &&
				     conf_address_port(a) == conf_address_port(b));
}

/* Fails if the address is a node's port for another protocol. */
static int check_port(const struct survey *s, const char *address, const char *protocol,
		      struct err *e)
{
	static const char *const protocols[] = {"native", "mysql", "http", "peer"};

	for (size_t i = 0; i < s->conf->nodes_n; i++) {
		const char *right = port_of(s, i, protocol);
		for (size_t p = 0; p < sizeof protocols / sizeof protocols[0]; p++) {
			if (strcmp(protocols[p], protocol) != 0 &&
			    same_port(port_of(s, i, protocols[p]), address))
				return err_set(e, ERR_INVALID,
					       "%s is the %s port of %s, but --protocol is %s; its "
					       "%s port is %s",
					       address, protocols[p], s->conf->nodes[i].name,
					       protocol, protocol, right[0] ? right : "off");
		}
	}
	return 0;
}

/* --- the native protocol --- */

/* Explains why the address, which has failed with *e, does not answer. */
static int explain(struct cli *cli, const char *address, struct err *e)
{
	struct survey s;

	cli_disconnect(cli);
	if (survey_take(&s, cli, e))
		return e->code;
	if (check_port(&s, address, "native", e) == 0)
		err_wrap(e, "%s (from --hosts)", address);
	survey_done(&s);
	return e->code;
}

static int ask(struct cli *cli, const char *address, struct known *k, uint32_t *ret_id,
	       struct err *e)
{
	const struct client_node node = {.address = address};
	json_t *status;
	int rc = cli_connect_to(cli, &node, 1, 1);

	if (rc) {
		*e = cli->err;
		return rc;
	}
	rc = client_call_json(cli->client, 0, RPC_STATUS, slice_str(""), ASK_MS, &status, e);
	*ret_id = (uint32_t)json_field_int(status, "id");
	if (rc == 0 && *ret_id == 0)
		rc = err_set(e, ERR_PROTOCOL, "its response is not a status");
	json_decref(status);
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

/* --- MySQL and HTTP --- */

static int add_port(struct load_hosts *hosts, const char *address, struct err *e)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789.-_:[]";

	if (hosts->n == CLIENT_NODES_MAX)
		return err_set(e, ERR_INVALID, "--hosts takes at most %d", CLIENT_NODES_MAX);
	if (address[strspn(address, allowed)] || address[0] == ':' ||
	    strlen(address) >= CONF_ADDRESS_MAX || conf_address_port(address) == 0)
		return err_set(e, ERR_INVALID,
			       "--hosts takes node ids, names and host:port, not '%.200s'",
			       address);
	strcpy(hosts->ports[hosts->n++].address, address);
	return 0;
}

static int add_node(const struct survey *s, size_t node, const char *protocol,
		    struct load_hosts *hosts, struct err *e)
{
	const char *name = s->conf->nodes[node].name, *address = port_of(s, node, protocol);

	if (!s->status[node])
		return err_set(e, ERR_UNREACHABLE, "%s does not answer: %s", name, s->why[node]);
	if (!address[0])
		return err_set(e, ERR_INVALID, "%s has no %s port; set %s in its agent.ini", name,
			       protocol, protocol);
	return add_port(hosts, address, e);
}

static int add_all(const struct survey *s, const char *protocol, struct load_hosts *hosts,
		   struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < s->conf->nodes_n; i++) {
		if (s->conf->nodes[i].role == CONF_REPLICA || s->conf->nodes[i].removed)
			continue;
		if (add_node(s, i, protocol, hosts, e)) {
			fprintf(stderr, "drover stress: skipping a node: %s\n", e->text);
			rc = e->code;
		}
	}
	return hosts->n ? 0 : err_set(e, rc ? rc : ERR_INVALID, "no node serves %s", protocol);
}

static int add_word(struct cli *cli, const struct survey *s, char *word, const char *protocol,
		    struct load_hosts *hosts, struct err *e)
{
	struct node_set set = {0};

	if (strchr(word, ':'))
		return add_port(hosts, word, e) ? e->code : check_port(s, word, protocol, e);
	int rc = cli_nodes(cli, 1, &word, &set, e);
	for (size_t i = 0; rc == 0 && i < set.n; i++)
		rc = add_node(s, (size_t)(set.nodes[i] - s->conf->nodes), protocol, hosts, e);
	return rc;
}

int load_hosts_find(struct cli *cli, const char *list, const char *protocol,
		    struct load_hosts *ret_hosts, struct err *e)
{
	char *copy = list ? strdup(list) : NULL, *save = NULL;
	struct survey s;

	if (list && !copy)
		return err_set(e, ERR_NOMEM, "no memory for --hosts");
	*ret_hosts = (struct load_hosts){.n = 0};
	int rc = survey_take(&s, cli, e);
	if (!rc && !list)
		rc = add_all(&s, protocol, ret_hosts, e);
	for (char *word = copy ? strtok_r(copy, ", ", &save) : NULL; word && !rc;
	     word = strtok_r(NULL, ", ", &save))
		rc = add_word(cli, &s, word, protocol, ret_hosts, e);
	if (!rc && ret_hosts->n == 0)
		rc = err_set(e, ERR_INVALID, "--hosts names no node");
	survey_done(&s);
	free(copy);
	return rc;
}
