#include "console/cluster/make_node.h"

#include "common/tls/cert_renewal.h"
#include "common/proto/member.h"
#include "common/node_dir.h"
#include "console/cluster/far_host.h"
#include "console/cluster/make_containers.h"
#include "console/cluster/control/ssh_settings.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool is_taken(const struct cluster_conf *conf, const struct make_place *place,
		     const char *address)
{
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (strcmp(conf->nodes[i].peer, address) == 0 ||
		    strcmp(conf->nodes[i].rpc, address) == 0)
			return true;
	}
	return place->in_use(place->ctx, address);
}

/* The difference between the ports of consecutive ids, as `init` has chosen it: 1, or 4 with a base
 * port. */
static unsigned step_of(const struct cluster_conf *conf)
{
	unsigned first = conf_address_port(conf->nodes[0].peer);

	if (conf_address_port(conf->nodes[0].rpc) == first + 1)
		return 4;
	return 1;
}

void make_node_choose(const struct cluster_conf *conf, uint32_t id, const struct make_place *place,
		      struct conf_node *ret_node)
{
	const struct conf_node *first = &conf->nodes[0];
	unsigned step = step_of(conf);
	struct conf_node n = {.id = id};
	char http[CONF_ADDRESS_MAX], mysql[CONF_ADDRESS_MAX];

	/* After `init --hosts`, all hosts use the same ports. */
	unsigned more = far_host_model(conf) ? 0 : id > first->id ? id - first->id : 1;
	for (; more < 1000; more++) {
		snprintf(n.peer, sizeof n.peer, "%.100s:%u", place->host,
			 conf_address_port(first->peer) + step * more);
		snprintf(n.rpc, sizeof n.rpc, "%.100s:%u", place->host,
			 conf_address_port(first->rpc) + step * more);
		make_cluster_listeners(&n, http, mysql);
		/* With a step of 4, the node's other two ports lie between these. */
		bool are_free = step == 1 || (!place->in_use(place->ctx, http) &&
					      !place->in_use(place->ctx, mysql));
		if (are_free && !is_taken(conf, place, n.peer) && !is_taken(conf, place, n.rpc))
			break;
	}
	snprintf(n.dir, sizeof n.dir, "%.1000s/node%u", conf->dir, id);
	*ret_node = n;
}

int make_node_key(struct conf_node *node, struct err *e)
{
	int rc = node_dir_make(node->dir, e);

	if (rc == 0)
		rc = node_dir_check(node->dir, e);
	return rc ? rc : node_dir_key(node->dir, node->key, e);
}

int make_authority(const struct cluster_conf *c, struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	char pem[CERT_PEM_MAX];
	int rc = key_load(c->tls.ca_key, secret, key, e);

	bool there = access(c->tls.ca, F_OK) == 0;
	if (rc == 0 && there)
		return 0;
	if (rc == ERR_NOT_FOUND && there)
		return err_set(e, ERR_NOT_FOUND,
			       "cannot issue certificates: the CA key %s is not on this machine",
			       c->tls.ca_key);
	if (rc == ERR_NOT_FOUND) {
		rc = key_generate(secret, key, e);
		if (rc == 0)
			rc = key_save(c->tls.ca_key, secret, e);
	}
	if (rc == 0)
		rc = cert_authority(c->id, secret, CERT_AUTHORITY_DAYS, pem, e);
	if (rc == 0)
		rc = cert_save(c->tls.ca, pem, e);
	explicit_bzero(secret, sizeof secret);
	return rc;
}

void make_node_request(const struct conf_node *node, const struct agent_conf *a,
		       struct make_hosts *ret_hosts, struct cert_request *ret_request)
{
	struct cert_request r = {
		.kind = LINK_NODE, .for_s = CERT_S, .hosts = {node->peer, node->rpc}};
	size_t n = 2;

	memcpy(r.name, node->name, sizeof r.name);
	if (a) {
		r.hosts[n++] = a->http;
		r.hosts[n++] = a->mysql;
	}
	if (node->control == CONF_CONTROL_SSH) {
		struct ssh_place place;
		ssh_place_of(node, &place);
		snprintf(ret_hosts->ssh, sizeof ret_hosts->ssh, "%s:0", place.host);
		r.hosts[n] = ret_hosts->ssh;
	}
	*ret_request = r;
}

/* Signs renewals in advance, since a container cannot read the CA key. r's keys are ignored. */
static int make_renewals(const struct cluster_conf *c, struct cert_request r, const char *ca,
			 const char *key_path, const char *cert_path, struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES], authority[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	struct buf renewals;
	int rc = key_load(c->tls.ca_key, authority, key, e);

	buf_init(&renewals, CERT_RENEWALS_BYTES_MAX);
	if (rc == 0)
		rc = key_load(key_path, secret, r.key, e);
	if (rc == 0)
		rc = cert_tls_key(secret, r.tls_key, e);
	if (rc == 0)
		rc = cert_renewals_issue(c->id, authority, ca, &r, &renewals, e);
	if (rc == 0)
		rc = cert_renewals_save(cert_path, buf_str(&renewals), e);
	explicit_bzero(secret, sizeof secret);
	explicit_bzero(authority, sizeof authority);
	buf_done(&renewals);
	return rc;
}

int make_node_certificate(const struct cluster_conf *c, const struct conf_node *node,
			  uint64_t for_s, struct err *e)
{
	char path[CONF_PATH_MAX + 32], key[CONF_PATH_MAX + 32], pem[CERT_CHAIN_MAX];
	struct agent_conf *a = malloc(sizeof *a);
	struct make_hosts hosts;
	struct cert_request r;

	/* A new node has no agent.ini yet. */
	snprintf(path, sizeof path, "%s/agent.ini", node->dir);
	make_node_request(node, a && agent_conf_load(path, a, NULL) == 0 ? a : NULL, &hosts, &r);
	r.for_s = for_s;
	r.names = c->tls.names;
	int rc = cert_load(c->tls.ca, pem, e);
	snprintf(path, sizeof path, "%s/ca.crt", node->dir);
	if (rc == 0)
		rc = cert_save(path, pem, e);
	snprintf(path, sizeof path, "%s/node.crt", node->dir);
	snprintf(key, sizeof key, "%s/node.key", node->dir);
	if (rc == 0 && node->control == CONF_CONTROL_CONTAINER && for_s >= CERT_S)
		rc = make_renewals(c, r, pem, key, path, e);
	if (rc == 0)
		rc = cert_issue_file(c->id, c->tls.ca_key, &r, key, path, e);
	free(a);
	return rc;
}

/* The path is relative if possible, so that the cluster's directory can be moved. */
void make_ca_key_path(const struct cluster_conf *c, const struct conf_node *node, char *ret_path,
		      size_t size)
{
	size_t n = strlen(c->dir);
	bool inside = strncmp(node->dir, c->dir, n) == 0 && node->dir[n] == '/' &&
		      !strchr(node->dir + n + 1, '/') && strncmp(c->tls.ca_key, c->dir, n) == 0;

	if (inside)
		snprintf(ret_path, size, "%.900s/..%.100s", node->dir, c->tls.ca_key + n);
	else
		snprintf(ret_path, size, "%s", c->tls.ca_key);
}

int make_node(const struct cluster_conf *c, const struct conf_node *node, struct slice welcome,
	      const struct make_listeners *listeners, bool insecure, struct err *e)
{
	struct agent_conf *a = calloc(1, sizeof *a);
	char path[CONF_PATH_MAX + 32];
	int rc;

	if (!a)
		return err_set(e, ERR_NOMEM, "no memory to write agent.ini");
	agent_conf_defaults(a);
	rc = member_welcome(welcome, a, e);
	if (rc == 0) {
		snprintf(a->dir, sizeof a->dir, "%s", node->dir);
		snprintf(a->peer, sizeof a->peer, "%s", node->peer);
		snprintf(a->rpc, sizeof a->rpc, "%s", node->rpc);
		a->insecure = insecure;
		memcpy(a->http, listeners->http, sizeof a->http);
		memcpy(a->mysql, listeners->mysql, sizeof a->mysql);
		if (node->control == CONF_CONTROL_CONTAINER)
			containers_listen(a, conf_tls_on(&c->tls));
		a->anonymous_loopback = !conf_tls_on(&c->tls);
		if (conf_tls_on(&c->tls)) {
			make_ca_key_path(c, node, a->tls.ca_key, sizeof a->tls.ca_key);
			rc = make_node_certificate(c, node, CERT_S, e);
		}
	}
	if (rc == 0) {
		rc = node_dir_finish(node->dir, a, path, sizeof path, e);
	}
	free(a);
	return rc;
}
