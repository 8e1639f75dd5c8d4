#include "console/cluster/keys.h"

#include "common/clock.h"
#include "common/durable.h"
#include "common/tls/cert_renewal.h"
#include "console/cluster/cluster_edit.h"
#include "console/cluster/far_certificates.h"
#include "console/cluster/far_keys.h"
#include "console/cluster/make_node.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define ASK_MS 2000
#define SETTLE_MS 30000
#define LOOK_MS 200

static struct conf_node *find_node(struct cluster_conf *conf, const char *word)
{
	char id[16];

	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		snprintf(id, sizeof id, "%u", conf->nodes[i].id);
		if (strcasecmp(word, conf->nodes[i].name) == 0 || strcmp(word, id) == 0)
			return &conf->nodes[i];
	}
	return NULL;
}

int keys_find(struct cli *cli, const char *word, struct keys_owner *ret_owner, struct err *e)
{
	struct cluster_conf *conf = cli->conf;
	struct keys_owner o = {.node = find_node(conf, word)};
	json_t *list = NULL;
	struct err why = {0};

	/* The word may name a new member that cluster.ini lacks. */
	if (!o.node && strcasecmp(word, conf->user) != 0 && members_list(cli, &list, &why) == 0) {
		json_decref(list);
		o.node = find_node(conf, word);
	}
	if (!o.node && !conf_user_is_valid(word))
		return err_set(e, ERR_INVALID, "'%s' is not a valid node or user name", word);
	snprintf(o.name, sizeof o.name, "%s", o.node ? o.node->name : word);
	if (o.node) {
		snprintf(o.key, sizeof o.key, "%s/node.key", o.node->dir);
		snprintf(o.cert, sizeof o.cert, "%s/node.crt", o.node->dir);
	} else if (strcasecmp(word, conf->user) == 0) {
		snprintf(o.key, sizeof o.key, "%s", conf->user_key);
		snprintf(o.cert, sizeof o.cert, "%s", conf->tls.cert);
	} else {
		snprintf(o.key, sizeof o.key, "%s/keys/%s.key", conf->dir, word);
		snprintf(o.cert, sizeof o.cert, "%s/keys/%s.crt", conf->dir, word);
	}
	*ret_owner = o;
	return 0;
}

/* Tries ssh, which works whatever has expired, and then the agent. */
static int issue_far(struct cli *cli, const struct keys_owner *o, uint64_t for_s,
		     const char **ret_where, struct err *e)
{
	const struct far_update u = {.purpose = FAR_RENEW, .for_s = for_s};
	const struct conf_node *node = o->node;
	bool ssh = node->control == CONF_CONTROL_SSH, changed;
	struct err unsent = {0};
	int rc = ssh ? far_certificates_update(cli->conf, node, &u, &changed, e) : 0;

	*ret_where = "installed on its host";
	if (ssh && rc == 0)
		return 0;
	*ret_where = "sent to its agent";
	int sent = far_certificates_send(cli, node, for_s, ssh ? &unsent : e);
	if (sent == 0)
		return 0;
	*ret_where = "saved for 'drover deploy'";
	if (ssh)
		return rc == ERR_NOT_FOUND ? far_certificates_stage(cli->conf, node, for_s, e) : rc;
	if (sent == ERR_UNREACHABLE && far_certificates_stage(cli->conf, node, for_s, NULL) == 0)
		err_wrap(e, "copy ca.crt and the new node.crt* from %s/node%u to the node's host",
			 cli->conf->dir, node->id);
	return sent;
}

/* Checks that `pem` has the names of [tls]: a member signs only names from its own certificate. */
static int check_names(const struct cluster_conf *conf, const uint8_t *key, const char *pem,
		       struct err *e)
{
	char ca[CERT_CHAIN_MAX];
	const struct cert_demand d = {.authorities = ca, .key = key, .names = conf->tls.names};
	int rc = cert_load(conf->tls.ca, ca, e);

	if (rc || cert_meets(pem, &d))
		return rc;
	return err_set(e, ERR_REFUSED,
		       "new names in [tls] need the CA key %s; run this on a machine that has it",
		       conf->tls.ca_key);
}

/* For a machine without the authority's key: a member that has the key signs. */
static int issue_by_member(struct cli *cli, const struct keys_owner *o, struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES];
	struct cert_request r = {.kind = o->node ? LINK_NODE : LINK_USER};
	char pem[CERT_PEM_MAX];
	struct buf request, b;
	int rc = key_load(o->key, secret, r.key, e);

	memcpy(r.name, o->name, sizeof r.name);
	if (rc == 0)
		rc = cert_tls_key(secret, r.tls_key, e);
	explicit_bzero(secret, sizeof secret);
	if (rc == 0 && cli_connect(cli)) {
		*e = cli->err;
		rc = cli->err.code;
	}
	if (rc)
		return rc;
	buf_init(&request, MEMBER_REQUEST_BYTES_MAX);
	buf_init(&b, CERT_PEM_MAX);
	cert_ask_encode(&request, &r);
	rc = ERR_NOT_FOUND;
	for (uint32_t i = 0; i < cli->conf->nodes_n && rc; i++) {
		buf_clear(&b);
		rc = client_rpc(cli->client, cli->conf->nodes[i].id, RPC_CERT, buf_slice(&request),
				ASK_MS, &b, e);
	}
	snprintf(pem, sizeof pem, "%.*s", (int)b.len, (const char *)b.data);
	if (rc == 0 && o->node && cli->conf->tls.names[0])
		rc = check_names(cli->conf, r.key, pem, e);
	if (rc == 0)
		rc = cert_save(o->cert, pem, e);
	buf_done(&request);
	buf_done(&b);
	return rc;
}

/* An older version of drover may have made the authority's certificate without fields that strict
 * verifiers require. It is also renewed here when it is about to expire. */
static int complete_authority(const struct cluster_conf *conf, struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	int rc = key_load(conf->tls.ca_key, secret, key, e);

	if (rc == 0)
		rc = cert_authority_complete(conf->tls.ca, conf->id, secret, e);
	explicit_bzero(secret, sizeof secret);
	return rc;
}

int keys_issue(struct cli *cli, const struct keys_owner *o, uint64_t for_s, struct err *e)
{
	const char *where;

	return keys_issue_where(cli, o, for_s, &where, e);
}

int keys_issue_where(struct cli *cli, const struct keys_owner *o, uint64_t for_s,
		     const char **ret_where, struct err *e)
{
	int rc = make_authority(cli->conf, e);

	*ret_where = o->cert;
	if (rc == 0)
		rc = complete_authority(cli->conf, e);
	if (rc == ERR_NOT_FOUND && (!o->node || conf_is_here(o->node)))
		return issue_by_member(cli, o, e);
	if (rc)
		return rc;
	if (o->node && !conf_is_here(o->node))
		return issue_far(cli, o, for_s, ret_where, e);
	if (o->node)
		return make_node_certificate(cli->conf, o->node, for_s, e);
	struct cert_request r = {.kind = LINK_USER, .for_s = for_s};
	memcpy(r.name, o->name, sizeof r.name);
	return cert_issue_file(cli->conf->id, cli->conf->tls.ca_key, &r, o->key, o->cert, e);
}

/* --- users --- */

static int change(struct cli *cli, struct member_request *r, struct err *e)
{
	json_t *answer = NULL;
	int rc = members_change(cli, r, &answer, e);

	json_decref(answer);
	return rc;
}

int keys_users(struct cli *cli, json_t **ret_list, struct err *e)
{
	struct member_request r = {.op = MEMBER_USERS};

	return members_change(cli, &r, ret_list, e);
}

const json_t *keys_user(const json_t *list, const char *name)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		if (strcasecmp(json_field_text(json_array_get(list, i), "name"), name) == 0)
			return json_array_get(list, i);
	}
	return NULL;
}

int keys_set_user(struct cli *cli, const char *name, enum link_role role, const uint8_t *key,
		  struct err *e)
{
	struct member_request r = {.op = MEMBER_USER_SET, .user_role = role};

	snprintf(r.name, sizeof r.name, "%s", name);
	memcpy(r.key, key, sizeof r.key);
	int rc = change(cli, &r, e);
	/* Older releases cannot decode the role. */
	if (rc == ERR_PROTOCOL && role == LINK_ROLE_PROXY)
		return err_set(e, ERR_UNSUPPORTED,
			       "the role proxy needs feature level 4; upgrade all nodes, or use "
			       "the role reader until then");
	return rc;
}

int keys_drop_user(struct cli *cli, const char *name, struct err *e)
{
	struct member_request r = {.op = MEMBER_USER_DROP};

	snprintf(r.name, sizeof r.name, "%s", name);
	return change(cli, &r, e);
}

int keys_write_ini(const struct cluster_conf *conf, const struct keys_owner *o, char *ret_path,
		   size_t size, struct err *e)
{
	struct cluster_conf *c = malloc(sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "out of memory");
	*c = *conf;
	snprintf(c->user, sizeof c->user, "%s", o->name);
	snprintf(c->user_key, sizeof c->user_key, "%.1000s", o->key);
	snprintf(c->tls.cert, sizeof c->tls.cert, "%.1000s", o->cert);
	snprintf(ret_path, size, "%s/%s.ini", conf->dir, o->name);
	FILE *f = fopen(ret_path, "we");
	int rc = f ? cluster_conf_write(f, c, e) : err_sys(e, ERR_IO, errno, "%s", ret_path);
	if (f)
		rc = durable_close(f, rc, ret_path, e);
	free(c);
	return rc;
}

bool keys_role_parse(const char *text, enum link_role *ret_role)
{
	static const char *const names[] = {[LINK_ROLE_ADMIN] = "admin",
					    [LINK_ROLE_WRITER] = "writer",
					    [LINK_ROLE_READER] = "reader",
					    [LINK_ROLE_PROXY] = "proxy"};

	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		if (names[i] && strcmp(text, names[i]) == 0) {
			*ret_role = (enum link_role)i;
			return true;
		}
	}
	return false;
}

/* --- rotation --- */

int keys_load_or_make(const char *path, uint8_t *ret_key, struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES];
	int rc = key_load(path, secret, ret_key, e);

	if (rc == ERR_NOT_FOUND) {
		rc = key_generate(secret, ret_key, e);
		if (rc == 0)
			rc = key_save(path, secret, e);
	}
	explicit_bzero(secret, sizeof secret);
	return rc;
}

static int tell_cluster(struct cli *cli, const struct keys_owner *o, const uint8_t *key,
			struct err *e)
{
	enum link_role role;
	json_t *list = NULL;
	int rc;

	if (o->node) {
		struct member_request r = {.op = MEMBER_KEY, .id = o->node->id};
		memcpy(r.key, key, sizeof r.key);
		return change(cli, &r, e);
	}
	rc = keys_users(cli, &list, e);
	if (rc)
		return rc;
	const json_t *user = keys_user(list, o->name);
	if (user && keys_role_parse(json_field_text(user, "role"), &role))
		rc = keys_set_user(cli, o->name, role, key, e);
	else
		rc = err_set(e, ERR_INVALID, "there is no node or user '%s'", o->name);
	json_decref(list);
	return rc;
}

/* Waits until all running nodes answer on new connections and the cluster is well again, so that
 * the change disturbs nobody. Nodes that are down are ignored. */
static int settle(struct cli *cli, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + SETTLE_MS;
	struct cluster_view *view = malloc(sizeof *view);
	bool well = false;
	int rc = view ? 0 : err_set(e, ERR_NOMEM, "no memory to query the cluster");

	while (rc == 0 && !well && !cli_interrupted()) {
		client_free(cli->client);
		hub_free(cli->hub);
		cli->client = NULL;
		cli->hub = NULL;
		rc = cluster_ask(cli, ASK_MS, view, e);
		if (rc)
			break;
		unsigned away = 0;
		for (uint32_t i = 0; i < view->n; i++)
			away += view->nodes[i].state == NODE_DOWN;
		well = view->serves_well || (away > 0 && view->health == HEALTH_DEGRADED);
		cluster_view_done(view);
		if (!well && clock_mono_ms() >= until_ms)
			rc = err_set(e, ERR_TIMEOUT,
				     "the key was changed, but not all nodes are healthy; see "
				     "'drover status'");
		if (!well)
			cli_sleep_ms(LOOK_MS);
	}
	free(view);
	return rc;
}

/* Writes the key to cluster.ini, and to the agent.ini files, from which a cluster that starts
 * without data takes its members and users. */
static int write_down(struct cli *cli, const struct keys_owner *o, const uint8_t *key,
		      struct err *e)
{
	struct cluster_conf *conf = cli->conf;
	char path[KEYS_PATH_MAX], id[16] = "";
	int rc = 0;

	if (o->node) {
		snprintf(id, sizeof id, "%u", o->node->id);
		memcpy(o->node->key, key, LINK_KEY_BYTES);
		rc = cluster_edit_key(conf->path, "node", id, key, e);
	}
	for (uint32_t i = 0; i < conf->nodes_n && rc == 0; i++) {
		/* For a node on another host, edit the local copy that `deploy` installs. */
		if (conf_is_here(&conf->nodes[i]))
			snprintf(path, sizeof path, "%s/agent.ini", conf->nodes[i].dir);
		else
			snprintf(path, sizeof path, "%s/node%u/agent.ini", conf->dir,
				 conf->nodes[i].id);
		if (access(path, F_OK) == 0)
			rc = cluster_edit_key(path, o->node ? "peer" : "user",
					      o->node ? id : o->name, key, e);
	}
	return rc;
}

static int rotate_here(struct cli *cli, const struct keys_owner *o, struct err *e)
{
	uint8_t key[LINK_KEY_BYTES];
	char next[KEYS_PATH_MAX + 8];

	snprintf(next, sizeof next, "%s.next", o->key);
	int rc = keys_load_or_make(next, key, e);
	if (rc == 0)
		rc = tell_cluster(cli, o, key, e);
	if (rc == 0)
		rc = durable_rename(next, o->key, e);
	if (rc == 0 && conf_tls_on(&cli->conf->tls))
		rc = keys_issue(cli, o, CERT_S, e);
	return rc ? rc : write_down(cli, o, key, e);
}

/* `deploy` needs the host's key in nodeN. A node that joined by itself has no such directory. */
static int keep_far_key(const struct cluster_conf *conf, const struct conf_node *node,
			const char *next, struct err *e)
{
	char path[KEYS_PATH_MAX];

	snprintf(path, sizeof path, "%s/node%u/node.key", conf->dir, node->id);
	if (access(path, F_OK))
		return unlink(next) ? err_sys(e, ERR_IO, errno, "cannot remove %s", next) : 0;
	int rc = durable_rename(next, path, e);
	return rc || !conf_tls_on(&conf->tls) ? rc : far_certificates_stage(conf, node, CERT_S, e);
}

static int rotate_far(struct cli *cli, const struct keys_owner *o, struct err *e)
{
	uint8_t key[LINK_KEY_BYTES];
	char next[KEYS_PATH_MAX];

	snprintf(next, sizeof next, "%s/node%u.key.next", cli->conf->dir, o->node->id);
	int rc = keys_load_or_make(next, key, e);
	if (rc == 0 && (rc = far_keys_offer(cli->conf, o->node, next, e)))
		err_wrap(e, "cannot copy a new key to the host of %s", o->name);
	if (rc == 0)
		rc = tell_cluster(cli, o, key, e);
	if (rc == 0 && (rc = far_keys_install(o->node, e)))
		err_wrap(e,
			 "%s is shut out until it has its new key; repeat the command, or remove "
			 "the suffix .next from the files in %s on its host",
			 o->name, o->node->dir);
	if (rc == 0)
		rc = write_down(cli, o, key, e);
	return rc ? rc : keep_far_key(cli->conf, o->node, next, e);
}

int keys_rotate(struct cli *cli, struct keys_owner *o, struct err *e)
{
	bool far = o->node && !conf_is_here(o->node);

	if (far && o->node->control != CONF_CONTROL_SSH)
		return err_set(e, ERR_REFUSED,
			       "drover cannot install a key for %s, which has control = none; "
			       "remove the node and add it again (drover-membership(7)), or run "
			       "this command on its host with a copy of cluster.ini",
			       o->node->name);
	if (conf_tls_on(&cli->conf->tls) && access(cli->conf->tls.ca_key, R_OK) != 0)
		return err_sys(
			e, ERR_REFUSED, errno,
			"a new key needs a new certificate, but the CA key %s cannot be read",
			cli->conf->tls.ca_key);
	int rc = far ? rotate_far(cli, o, e) : rotate_here(cli, o, e);
	if (rc == 0 && o->node)
		rc = far_keys_record(cli->conf, o->node, e);
	return rc ? rc : settle(cli, e);
}
