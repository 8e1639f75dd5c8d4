#include "console/proxy/install/bundle.h"

#include "common/clock.h"
#include "common/config/ini_edit.h"
#include "common/durable.h"
#include "common/file.h"
#include "console/cluster/control/cleanup.h"
#include "console/cluster/control/container.h"
#include "console/cluster/keys.h"
#include "console/cluster/make_containers.h"
#include "console/cluster/make_kubernetes.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct bundle_path bundle_path(const struct cluster_conf *c, const struct conf_proxy *p,
			       const char *file)
{
	struct bundle_path path;

	snprintf(path.text, sizeof path.text, "%.900s/proxies/%s%s%s", c->dir, p->host.name,
		 file ? "/" : "", file ? file : "");
	return path;
}

static bool holds(const char *path, const char *text)
{
	struct buf b;

	buf_init(&b, INI_EDIT_BYTES_MAX);
	bool same = file_read(path, &b) == 0 && strcmp(buf_str(&b), text) == 0;
	buf_done(&b);
	return same;
}

/* --- key and certificates --- */

/* Returns the user's public key in hex; "": there is no such user. */
static int ask_key(struct cli *cli, const char *name, char ret_hex[2 * LINK_KEY_BYTES + 1],
		   struct err *e)
{
	json_t *list = NULL;
	int rc = keys_users(cli, &list, e);
	const json_t *user = rc ? NULL : keys_user(list, name);

	snprintf(ret_hex, 2 * LINK_KEY_BYTES + 1, "%s", user ? json_field_text(user, "key") : "");
	if (user && strcmp(json_field_text(user, "role"), "proxy") != 0)
		rc = err_set(e, ERR_REFUSED,
			     "the user %s has the role %s; drop it, or give the proxy another name",
			     name, json_field_text(user, "role"));
	json_decref(list);
	return rc;
}

int bundle_is_registered(struct cli *cli, const struct conf_proxy *p, bool *ret_is, struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	char listed[2 * LINK_KEY_BYTES + 1], own[sizeof listed] = "none";
	int rc = ask_key(cli, p->host.name, listed, e);

	if (rc)
		return rc;
	rc = key_load(bundle_path(cli->conf, p, BUNDLE_KEY).text, secret, key, e);
	explicit_bzero(secret, sizeof secret);
	if (rc == 0)
		key_to_hex(key, own);
	*ret_is = strcmp(own, listed) == 0;
	return rc == ERR_NOT_FOUND ? 0 : rc;
}

int bundle_certify(const struct cluster_conf *c, const struct conf_proxy *p, uint64_t for_s,
		   struct err *e)
{
	const struct bundle_path cert = bundle_path(c, p, BUNDLE_CERT);
	uint8_t authority[LINK_SECRET_BYTES], secret[LINK_SECRET_BYTES], unused[LINK_KEY_BYTES];
	struct cert_request r = {.kind = LINK_USER, .for_s = for_s};
	char ca[CERT_CHAIN_MAX], pem[CERT_PEM_MAX];
	struct buf renewals;

	memcpy(r.name, p->host.name, sizeof r.name);
	buf_init(&renewals, CERT_RENEWALS_BYTES_MAX);
	int rc = key_load(c->tls.ca_key, authority, unused, e);
	if (rc == 0)
		rc = cert_load(c->tls.ca, ca, e);
	if (rc == 0)
		rc = key_load(bundle_path(c, p, BUNDLE_KEY).text, secret, r.key, e);
	if (rc == 0)
		rc = cert_tls_key(secret, r.tls_key, e);
	if (rc == 0)
		rc = cert_issue(c->id, authority, &r, pem, e);
	if (rc == 0 && for_s >= CERT_S)
		rc = cert_renewals_issue(c->id, authority, ca, &r, &renewals, e);
	if (rc == 0 && renewals.len)
		rc = cert_renewals_save(cert.text, buf_str(&renewals), e);
	if (rc == 0)
		rc = cert_save(cert.text, pem, e);
	if (rc == 0)
		rc = cert_save(bundle_path(c, p, BUNDLE_CA).text, ca, e);
	explicit_bzero(authority, sizeof authority);
	explicit_bzero(secret, sizeof secret);
	buf_done(&renewals);
	return rc;
}

void bundle_follow_renewals(const struct cluster_conf *c, const struct conf_proxy *p)
{
	const struct bundle_path path = bundle_path(c, p, BUNDLE_CERT);
	char ca[CERT_CHAIN_MAX], pem[CERT_CHAIN_MAX];
	struct cert_info info;
	const struct cert_demand d = {.authorities = ca,
				      .key = info.key,
				      .at_s = clock_wall_us() / 1000000,
				      .user = true};

	if (cert_load(c->tls.ca, ca, NULL) == 0 && cert_load(path.text, pem, NULL) == 0 &&
	    cert_read(pem, &info, NULL) == 0 && cert_days_left(&info) <= CERT_WARN_DAYS &&
	    cert_renewals_pick(path.text, &d, info.until_s, pem, NULL) == 0)
		cert_save(path.text, pem, NULL);
}

static bool is_certified(const struct cluster_conf *c, const struct conf_proxy *p)
{
	char ca[CERT_CHAIN_MAX], pem[CERT_CHAIN_MAX];
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	const struct cert_demand d = {
		.authorities = ca, .key = key, .at_s = clock_wall_us() / 1000000, .user = true};
	int rc = key_load(bundle_path(c, p, BUNDLE_KEY).text, secret, key, NULL);

	explicit_bzero(secret, sizeof secret);
	bundle_follow_renewals(c, p);
	return rc == 0 && cert_load(c->tls.ca, ca, NULL) == 0 &&
	       holds(bundle_path(c, p, BUNDLE_CA).text, ca) &&
	       cert_load(bundle_path(c, p, BUNDLE_CERT).text, pem, NULL) == 0 &&
	       cert_meets(pem, &d);
}

int bundle_new_key(struct cli *cli, const struct conf_proxy *p, struct err *e)
{
	const struct cluster_conf *c = cli->conf;
	const struct bundle_path next = bundle_path(c, p, BUNDLE_KEY ".next"),
				 dir = bundle_path(c, p, NULL);
	bool tls = conf_tls_on(&c->tls);
	uint8_t key[LINK_KEY_BYTES];

	if (tls && access(c->tls.ca_key, R_OK))
		return err_set(e, ERR_REFUSED,
			       "a proxy's key needs a certificate; run this where the CA key %s is",
			       c->tls.ca_key);
	int sys = file_make_directory(dir.text, 0700);
	if (sys)
		return err_sys(e, ERR_IO, sys, "cannot create directory %s", dir.text);
	unlink(next.text);
	int rc = keys_load_or_make(next.text, key, e);
	if (rc == 0)
		rc = keys_set_user(cli, p->host.name, LINK_ROLE_PROXY, key, e);
	if (rc == 0)
		rc = durable_rename(next.text, bundle_path(c, p, BUNDLE_KEY).text, e);
	return rc || !tls ? rc : bundle_certify(c, p, CERT_S, e);
}

/* --- cluster.ini --- */

static void add_node(struct cluster_conf *own, const struct conf_node *node,
		     const struct conf_proxy *p)
{
	struct conf_node *to = &own->nodes[own->nodes_n++];
	char pods[CONF_ID_MAX + 16];

	*to = (struct conf_node){.id = node->id, .role = node->role, .control = CONF_CONTROL_NONE};
	memcpy(to->name, node->name, sizeof to->name);
	memcpy(to->key, node->key, sizeof to->key);
	memcpy(to->peer, node->peer, sizeof to->peer);
	memcpy(to->rpc, node->rpc, sizeof to->rpc);
	/* For containers and Pods, `rpc` is a port that is forwarded to this machine. */
	snprintf(pods, sizeof pods, ".%s-nodes:", own->id);
	if (p->host.control == CONF_CONTROL_CONTAINER)
		containers_inner_rpc(node, to->rpc);
	else if (p->host.control == CONF_CONTROL_NONE && strstr(node->peer, pods))
		snprintf(to->rpc, sizeof to->rpc, "%.*s:%d", (int)strcspn(node->peer, ":"),
			 node->peer, KUBERNETES_RPC_PORT);
}

static void describe(struct cluster_conf *own, const struct cluster_conf *c,
		     const struct conf_proxy *p)
{
	struct conf_proxy *self = &own->proxies[own->proxies_n++];

	memcpy(own->id, c->id, sizeof own->id);
	memcpy(own->user, p->host.name, sizeof own->user);
	strcpy(own->user_key, BUNDLE_KEY);
	own->shards = c->shards;
	own->tls = (struct conf_tls){.use = conf_tls_on(&c->tls) ? CONF_TLS_YES : CONF_TLS_NO,
				     .ca = BUNDLE_CA,
				     .cert = BUNDLE_CERT};
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		if (!c->nodes[i].removed)
			add_node(own, &c->nodes[i], p);
	}
	*self = *p;
	self->host = (struct conf_node){.control = CONF_CONTROL_NONE};
	memcpy(self->host.name, p->host.name, sizeof self->host.name);
	if (p->host.control != CONF_CONTROL_CONTAINER)
		return;
	/* The container listens on the cluster's own network. */
	self->insecure = true;
	snprintf(self->listen, sizeof self->listen, "0.0.0.0:%u", conf_address_port(p->host.peer));
	if (conf_address_is_on(p->metrics))
		snprintf(self->metrics, sizeof self->metrics, "0.0.0.0:%d", CONTAINER_METRICS_PORT);
}

static int write_ini(const struct cluster_conf *c, const struct conf_proxy *p, bool *changed,
		     struct err *e)
{
	const struct bundle_path path = bundle_path(c, p, BUNDLE_INI);
	struct cluster_conf *own = calloc(1, sizeof *own);
	char *text = NULL;
	size_t n;
	FILE *f = own ? open_memstream(&text, &n) : NULL;

	if (!f) {
		free(own);
		return err_set(e, ERR_NOMEM, "no memory to write %s", path.text);
	}
	describe(own, c, p);
	int rc = cluster_conf_write(f, own, e);
	fclose(f);
	if (rc == 0 && !holds(path.text, text)) {
		*changed = true;
		rc = durable_save(path.text, slice_str(text), 0644, true, e);
	}
	free(text);
	free(own);
	return rc;
}

int bundle_update(struct cli *cli, const struct conf_proxy *p, bool *ret_changed, struct err *e)
{
	const struct cluster_conf *c = cli->conf;
	char listed[2 * LINK_KEY_BYTES + 1];
	bool registered = false;
	int rc = bundle_is_registered(cli, p, &registered, e);

	*ret_changed = !registered;
	if (rc == 0 && !registered && (rc = ask_key(cli, p->host.name, listed, e)) == 0 &&
	    listed[0])
		rc = err_set(e, ERR_REFUSED,
			     "the current key of %s is not in %s; copy that directory from where "
			     "it was made, or run 'drover key rotate %s'",
			     p->host.name, bundle_path(c, p, NULL).text, p->host.name);
	if (rc == 0 && !registered)
		rc = bundle_new_key(cli, p, e);
	if (rc == 0 && conf_tls_on(&c->tls) && !is_certified(c, p)) {
		*ret_changed = true;
		rc = bundle_certify(c, p, CERT_S, e);
	}
	return rc ? rc : write_ini(c, p, ret_changed, e);
}

int bundle_remove(struct cli *cli, const struct conf_proxy *p, struct err *e)
{
	char listed[2 * LINK_KEY_BYTES + 1];
	int rc = ask_key(cli, p->host.name, listed, e);

	if (rc == 0 && listed[0])
		rc = keys_drop_user(cli, p->host.name, e);
	if (rc == 0)
		cleanup_remove(bundle_path(cli->conf, p, NULL).text);
	return rc;
}
