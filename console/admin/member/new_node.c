#include "console/admin/member/new_node.h"

#include "common/config/conf_proxy.h"
#include "common/node_dir.h"
#include "console/cluster/make_node.h"
#include "console/cluster/make_containers.h"
#include "console/cluster/members.h"
#include "console/cluster/control/ports.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define ASK_MS 5000

static bool is_far(const struct new_node *n)
{
	return n->node.control == CONF_CONTROL_SSH;
}

/* Returns the id in NODE ("n7", "7"), or else the next one that no node has ever had. */
static uint32_t choose_id(const struct cluster_conf *conf, const json_t *list, const char *word)
{
	const json_t *members = json_object_get(list, "members");
	uint32_t highest = 0;
	char *end;

	for (size_t i = 0; i < json_array_size(members); i++) {
		uint32_t id = (uint32_t)json_field_int(json_array_get(members, i), "id");
		highest = id > highest ? id : highest;
	}
	for (uint32_t i = 0; i < conf->nodes_n; i++)
		highest = conf->nodes[i].id > highest ? conf->nodes[i].id : highest;
	unsigned long said = strtoul(word + (word[0] == 'n'), &end, 10);
	if (*end == 0 && said > highest && said <= UINT16_MAX)
		return (uint32_t)said;
	return highest + 1;
}

static int check_name(const struct new_node *n, const char *word, struct err *e)
{
	const json_t *there = members_named(n->list, word);
	const struct cluster_conf *conf = n->cli->conf;

	if (there)
		return err_set(e, ERR_REFUSED, "%s %s a member%s", word,
			       strcmp(json_field_text(there, "role"), "removed") == 0 ? "was"
										      : "is",
			       strcmp(json_field_text(there, "role"), "removed") == 0
				       ? " and was removed; ids and names cannot be reused, so "
					 "choose another"
				       : " already (drover member list)");
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (strcasecmp(conf->nodes[i].name, word) == 0)
			return err_set(e, ERR_REFUSED,
				       "%s lists a node %s that is not a member; remove its "
				       "section or choose another name",
				       conf->path, word);
	}
	return 0;
}

static int choose_name(struct new_node *n, struct err *e)
{
	const char *word = n->cli->argv[1];
	bool number = word[0] && word[strspn(word, "0123456789")] == 0;
	int rc = check_name(n, word, e);

	if (rc)
		return rc;
	if (!number && !conf_name_is_valid(word))
		return err_set(e, ERR_INVALID, "'%s' is not a valid node name", word);
	if (conf_proxy_find(n->cli->conf, word))
		return err_set(e, ERR_REFUSED, "%s is a proxy; choose another name", word);
	n->node.id = choose_id(n->cli->conf, n->list, word);
	if (number && n->node.id != strtoul(word, NULL, 10))
		return err_set(
			e, ERR_REFUSED,
			"%s cannot be a new node's id: ids only increase, and the next is %u", word,
			n->node.id);
	snprintf(n->node.name, sizeof n->node.name, number ? "n%s" : "%s", word);
	return 0;
}

static bool in_use_here(const void *ctx, const char *address)
{
	(void)ctx;
	return address_in_use(address);
}

/* A node on another host serves HTTP and MySQL like the first node that responds. */
static int choose_listeners(struct new_node *n, struct err *e)
{
	struct make_listeners *l = &n->listeners;
	json_t *status = NULL;
	char why[1][160] = {""};

	if (!is_far(n)) {
		make_cluster_listeners(&n->node, l->http, l->mysql);
		return 0;
	}
	for (uint32_t i = 0; i < n->cli->conf->nodes_n && !status; i++) {
		const struct conf_node *model = &n->cli->conf->nodes[i];
		int rc = cluster_ask_nodes(n->cli, &model, 1, ASK_MS, &status, why, e);
		if (rc)
			return rc;
	}
	if (!status)
		return err_set(e, ERR_UNREACHABLE, "no node reports its addresses: %s", why[0]);
	const json_t *addresses = json_object_get(status, "addresses");
	const char *rpc = json_field_text(addresses, "rpc");
	node_dir_listener(json_field_text(addresses, "http"), rpc, n->node.rpc, l->http);
	node_dir_listener(json_field_text(addresses, "mysql"), rpc, n->node.rpc, l->mysql);
	json_decref(status);
	return 0;
}

static int check_ports(const struct new_node *n, const struct make_place *place, struct err *e)
{
	const char *const ports[] = {n->node.peer, n->node.rpc, n->listeners.http,
				     n->listeners.mysql};

	for (size_t i = 0; i < sizeof ports / sizeof ports[0]; i++) {
		if (is_far(n) && far_host_check_claims(&n->host, &n->node, ports[i], e))
			return ERR_REFUSED;
		if (place->in_use(place->ctx, ports[i]))
			return err_set(e, ERR_REFUSED,
				       "%s, which %s is to listen on, is in use%s; nothing was "
				       "changed (--peer and --rpc choose others)",
				       ports[i], n->node.name, is_far(n) ? " there" : "");
	}
	return 0;
}

static int choose_addresses(struct new_node *n, struct err *e)
{
	const struct make_place here = {"127.0.0.1", in_use_here, NULL};
	const struct make_place there = {n->host.address, far_host_in_use, &n->host};
	const struct make_place *place = is_far(n) ? &there : &here;
	const char *peer = cli_text(n->cli, "peer"), *rpc = cli_text(n->cli, "rpc");
	struct conf_node chosen;

	make_node_choose(n->cli->conf, n->node.id, place, &chosen);
	if ((peer && !conf_address_port(peer)) || (rpc && !conf_address_port(rpc)))
		return err_set(e, ERR_INVALID, "'%s' is not of the form HOST:PORT",
			       peer && !conf_address_port(peer) ? peer : rpc);
	snprintf(n->node.peer, sizeof n->node.peer, "%s", peer ? peer : chosen.peer);
	snprintf(n->node.rpc, sizeof n->node.rpc, "%s", rpc ? rpc : chosen.rpc);
	if (!is_far(n))
		snprintf(n->node.dir, sizeof n->node.dir, "%s", chosen.dir);
	int rc = choose_listeners(n, e);
	if (rc == 0)
		rc = check_ports(n, place, e);
	/* In a cluster of containers a new node is one, too. */
	if (!is_far(n) && n->cli->conf->nodes[0].control == CONF_CONTROL_CONTAINER)
		containers_join(n->cli->conf, &n->node);
	n->files = n->node;
	if (is_far(n))
		n->files.control = CONF_CONTROL_LOCAL;
	snprintf(n->files.dir, sizeof n->files.dir, "%s", chosen.dir);
	return rc;
}

/* --- on this machine --- */

/* If all nodes are on other hosts, this machine is only used for administration, and they could not
 * reach a new node here. */
static bool is_for_others_only(const struct cluster_conf *conf)
{
	unsigned far = 0;

	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (conf_is_here(&conf->nodes[i]))
			return false;
		far += conf->nodes[i].control == CONF_CONTROL_SSH;
	}
	return far > 0;
}

static int check_here(const struct new_node *n, struct err *e)
{
	const char *peer = cli_text(n->cli, "peer"), *rpc = cli_text(n->cli, "rpc");

	if (cli_given(n->cli, "dir") || cli_given(n->cli, "insecure"))
		return err_set(e, ERR_INVALID, "--dir and --insecure require --ssh");
	if (is_for_others_only(n->cli->conf))
		return err_set(e, ERR_REFUSED,
			       "all nodes of this cluster are on other hosts, but %s would be on "
			       "this machine: use --ssh HOST, or on a host without ssh access run "
			       "droverd --join %s --token FILE (drover member token creates the "
			       "token); nothing was changed",
			       n->node.name, n->cli->conf->nodes[0].rpc);
	if ((peer && !conf_address_is_loopback(peer)) || (rpc && !conf_address_is_loopback(rpc)))
		return err_set(
			e, ERR_REFUSED,
			"to add a node on another host, use --ssh HOST, or run there: droverd "
			"--join %s --token FILE (drover member token creates the token)",
			n->cli->conf->nodes[0].rpc);
	return 0;
}

/* --- on another host --- */

/* Uses the same parent directory as the other nodes there: X/node4 if there is X/node1. */
static void choose_dir(struct new_node *n)
{
	const struct cluster_conf *conf = n->cli->conf;
	const char *dir = cli_text(n->cli, "dir");
	const struct conf_node *model = far_host_model(conf);
	char end[32];

	if (model && !dir) {
		size_t parent_n = (size_t)(strrchr(model->dir, '/') - model->dir);
		far_host_name_dir(conf->id, slice_of(model->dir, parent_n), &n->node);
		return;
	}

	snprintf(n->node.dir, sizeof n->node.dir, "node%u", n->node.id);
	if (dir)
		snprintf(n->node.dir, sizeof n->node.dir, "%s", dir);
	for (uint32_t i = 0; i < conf->nodes_n && !dir; i++) {
		const struct conf_node *other = &conf->nodes[i];
		int end_n = snprintf(end, sizeof end, "/node%u", other->id);
		int before_n = (int)strlen(other->dir) - end_n;
		if (other->control != CONF_CONTROL_SSH || before_n < 0 ||
		    strcmp(other->dir + before_n, end) != 0)
			continue;
		snprintf(n->node.dir, sizeof n->node.dir, "%.*s/node%u", before_n, other->dir,
			 n->node.id);
		return;
	}
}

/* Either all nodes use loopback addresses on one machine, or none does. */
static int check_reach(const struct new_node *n, struct err *e)
{
	const json_t *members = json_object_get(n->list, "members");
	bool loopback = conf_address_is_loopback(n->node.peer);

	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *m = json_array_get(members, i);
		const char *peer = json_field_text(m, "peer");
		if (strcmp(json_field_text(m, "role"), "removed") == 0 ||
		    conf_address_is_loopback(peer) == loopback)
			continue;
		if (loopback)
			return err_set(
				e, ERR_REFUSED,
				"%s would listen at %s, where %s cannot reach it; --peer and "
				"--rpc choose other addresses",
				n->node.name, n->node.peer, json_field_text(m, "name"));
		return err_set(e, ERR_REFUSED,
			       "%s has the loopback address %s, which other hosts cannot reach; "
			       "give it a network address first (drover-membership(7), 'A host "
			       "that moved')",
			       json_field_text(m, "name"), peer);
	}
	if (!loopback && !conf_tls_on(&n->cli->conf->tls) && !cli_flag(n->cli, "insecure"))
		return err_set(e, ERR_REFUSED,
			       "%s is reachable from other machines, and this cluster has no TLS; "
			       "on a trusted network, use --insecure",
			       n->node.peer);
	return 0;
}

static int choose_host(struct new_node *n, struct err *e)
{
	const char *ssh = cli_text(n->cli, "ssh");

	if (!ssh[0] || strlen(ssh) >= sizeof n->node.ssh || !conf_ssh_is_valid(ssh))
		return err_set(e, ERR_INVALID, "'%s' is not of the form [USER@]HOST[:PORT]", ssh);
	snprintf(n->node.ssh, sizeof n->node.ssh, "%s", ssh);
	n->node.control = CONF_CONTROL_SSH;
	choose_dir(n);
	memcpy(n->node.network, n->cli->conf->id, sizeof n->node.network);
	bool may_sudo = far_host_model(n->cli->conf) || n->cli->conf->nodes[0].sudo;
	return far_host_look(&n->node, may_sudo, &n->host, e);
}

/* --- either way --- */

/* The new node's certificate can only be signed with the authority's key. */
static int check_authority(const struct new_node *n, struct err *e)
{
	const struct conf_tls *tls = &n->cli->conf->tls;

	if (!conf_tls_on(tls) || access(tls->ca_key, R_OK) == 0)
		return 0;
	return err_set(e, ERR_REFUSED,
		       "the new node needs a certificate, but the CA key %s cannot be read: run "
		       "this on the machine that has it; nothing was changed",
		       tls->ca_key);
}

int new_node_choose(struct cli *cli, const json_t *list, struct new_node *n, struct err *e)
{
	bool far = cli_text(cli, "ssh") != NULL;

	*n = (struct new_node){.cli = cli, .list = list};
	int rc = choose_name(n, e);
	if (rc == 0)
		rc = check_authority(n, e);
	if (rc == 0)
		rc = far ? choose_host(n, e) : check_here(n, e);
	if (rc == 0)
		rc = choose_addresses(n, e);
	if (rc == 0 && far)
		rc = check_reach(n, e);
	n->node.role = n->files.role = cli_flag(n->cli, "replica")   ? CONF_REPLICA
				       : cli_flag(n->cli, "learner") ? CONF_LEARNER
								     : CONF_VOTER;
	n->was_there = access(n->files.dir, F_OK) == 0;
	return rc ? rc : node_dir_check(n->files.dir, e);
}
