#include "console/admin/regain/admin_dir.h"

#include "common/config/conf_proxy.h"
#include "common/config/ini_edit.h"
#include "common/durable.h"
#include "common/file.h"
#include "common/tls/former.h"
#include "console/cluster/cluster_edit.h"
#include "console/cluster/far_certificates.h"
#include "console/cluster/keys.h"
#include "console/proxy/install/bundle.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

struct admin_path admin_dir_path(const struct cluster_conf *c, uint32_t id, const char *file)
{
	struct admin_path path;

	if (id)
		snprintf(path.text, sizeof path.text, "%.960s/node%u/%.40s", c->dir, id, file);
	else
		snprintf(path.text, sizeof path.text, "%.960s/%.40s", c->dir, file);
	return path;
}

bool admin_dir_has(const struct cluster_conf *c, uint32_t id, const char *file)
{
	return access(admin_dir_path(c, id, file).text, F_OK) == 0;
}

int admin_dir_delete(const struct cluster_conf *c, uint32_t id, const char *file, struct err *e)
{
	const struct admin_path path = admin_dir_path(c, id, file);

	if (unlink(path.text) && errno != ENOENT)
		return err_sys(e, ERR_IO, errno, "%s", path.text);
	return durable_name(path.text, e);
}

static int make_parent(const char *path, struct err *e)
{
	int sys = file_make_parents(path, 0700);

	return sys ? err_sys(e, ERR_IO, sys, "cannot create the directory for %s", path) : 0;
}

static int make_key(const char *path, uint8_t *ret_key, struct err *e)
{
	int rc = make_parent(path, e);

	return rc ? rc : keys_load_or_make(path, ret_key, e);
}

static int save_former_keys(const struct cluster_conf *c, struct err *e)
{
	char hex[2 * LINK_KEY_BYTES + 1];
	json_t *keys = json_object();
	struct buf text;

	for (uint32_t i = 0; i < c->nodes_n; i++) {
		key_to_hex(c->nodes[i].key, hex);
		json_object_set_new(keys, c->nodes[i].name, json_string(hex));
	}
	buf_init(&text, INI_EDIT_BYTES_MAX);
	json_put(&text, keys);
	int rc = buf_ok(&text) ? durable_save(admin_dir_path(c, 0, "keys/" FORMER_MEMBERS).text,
					      buf_slice(&text), 0644, false, e)
			       : err_set(e, ERR_NOMEM, "no memory for the nodes' keys");
	buf_done(&text);
	json_decref(keys);
	return rc;
}

/* ca.crt gets the new authority first, and then the old ones. */
static int make_overlapping_authority(const struct cluster_conf *c, const char *old, struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	char pem[CERT_PEM_MAX + CERT_CHAIN_MAX];
	int rc = save_former_keys(c, e);

	if (rc == 0)
		rc = make_key(c->tls.ca_key, key, e);
	if (rc == 0)
		rc = key_load(c->tls.ca_key, secret, key, e);
	if (rc == 0)
		rc = cert_authority(c->id, secret, CERT_AUTHORITY_DAYS, pem, e);
	explicit_bzero(secret, sizeof secret);
	return rc ? rc : cert_save(c->tls.ca, strcat(pem, old), e);
}

static int make_certificates(struct cluster_conf *c, const struct found_dir *model, struct err *e)
{
	struct cert_request r = {.kind = LINK_USER, .for_s = CERT_S};
	char names[CERT_NAMES_MAX];
	int rc = access(c->tls.ca, F_OK) ? make_overlapping_authority(c, model->ca, e) : 0;

	cert_read_names(model->cert, names);
	snprintf(c->tls.names, sizeof c->tls.names, "%.*s", CONF_LIST_MAX - 1, names);
	memcpy(r.name, c->user, sizeof r.name);
	return rc ? rc : cert_issue_file(c->id, c->tls.ca_key, &r, c->user_key, c->tls.cert, e);
}

int admin_dir_create(struct cluster_conf *c, const struct found_dir *model, struct err *e)
{
	const struct admin_path next = admin_dir_path(c, 0, "cluster.ini.new");
	uint8_t key[LINK_KEY_BYTES];

	memcpy(c->id, model->agent.cluster_id, sizeof c->id);
	c->shards = model->agent.shards;
	c->initial_mysql_defaults = model->agent.initial_mysql_defaults;
	c->initial_mysql_compat = model->agent.initial_mysql_compat;
	strcpy(c->path, admin_dir_path(c, 0, "cluster.ini").text);
	strcpy(c->tls.ca, admin_dir_path(c, 0, "keys/ca.crt").text);
	strcpy(c->tls.ca_key, admin_dir_path(c, 0, "keys/ca.key").text);
	snprintf(c->user_key, sizeof c->user_key, "%.940s/keys/%s.key", c->dir, c->user);
	snprintf(c->tls.cert, sizeof c->tls.cert, "%.940s/keys/%s.crt", c->dir, c->user);
	int rc = durable_mark(admin_dir_path(c, 0, ADMIN_DIR_UNFINISHED).text, e);
	if (rc == 0)
		rc = make_key(c->user_key, key, e);
	if (rc == 0 && model->tls)
		rc = make_certificates(c, model, e);
	for (struct conf_node *node = c->nodes; rc == 0 && node < c->nodes + c->nodes_n; node++) {
		rc = make_key(admin_dir_path(c, node->id, "node.key").text, node->key, e);
		if (rc == 0)
			rc = durable_mark(admin_dir_path(c, node->id, ADMIN_DIR_UNFINISHED).text,
					  e);
	}
	if (rc)
		return rc;
	FILE *f = fopen(next.text, "we");
	return f ? durable_replace(f, cluster_conf_write(f, c, e), next.text, c->path, e)
		 : err_sys(e, ERR_IO, errno, "%s", next.text);
}

static int write_agent_ini(const char *path, const struct found_dir *f,
			   const struct regain_plan *plan, struct err *e)
{
	char id[16];
	int rc = durable_save(path, buf_slice(&f->ini), 0600, false, e);

	for (uint32_t i = 0; rc == 0 && i < plan->nodes_n; i++) {
		snprintf(id, sizeof id, "%u", plan->nodes[i].id);
		rc = cluster_edit_key(path, "peer", id, plan->nodes[i].key, e);
	}
	if (rc == 0 && f->tls && strcmp(f->agent.tls.ca_key, SURVEY_DIR "/ca.key"))
		rc = ini_edit_file(path, "tls", &(struct ini_setting){"ca_key", "ca.key"}, 1, e);
	return rc ? rc : cluster_edit_key(path, "user", plan->user, plan->user_key, e);
}

int admin_dir_add_node(struct cluster_conf *c, struct conf_node *node, const struct found_dir *f,
		       const struct regain_plan *plan, struct err *e)
{
	const struct ini_setting place[] = {
		{"control", "ssh"}, {"ssh", f->at.ssh}, {"dir", f->at.dir}, {"sudo", "yes"}};
	char section[32];

	node->control = CONF_CONTROL_SSH;
	node->sudo = f->at.sudo;
	memcpy(node->ssh, f->at.ssh, sizeof node->ssh);
	memcpy(node->dir, f->at.dir, sizeof node->dir);
	snprintf(section, sizeof section, "node %u", node->id);
	int rc = write_agent_ini(admin_dir_path(c, node->id, CONTROL_INI_FILE).text, f, plan, e);
	/* That agent.ini is valid only with a certificate beside it. */
	if (rc == 0 && f->tls)
		rc = cert_save(admin_dir_path(c, node->id, "node.crt").text, f->cert, e);
	if (rc == 0 && f->tls)
		rc = far_certificates_stage(c, node, CERT_S, e);
	return rc ? rc : ini_edit_file(c->path, section, place, node->sudo ? 4 : 3, e);
}

int admin_dir_add_proxy(const struct cluster_conf *c, const struct found_dir *f, struct err *e)
{
	const struct conf_proxy *p = &f->proxy;
	const struct bundle_path key = bundle_path(c, p, BUNDLE_KEY);

	if (conf_proxy_find(c, p->host.name))
		return 0;
	unlink(key.text);
	int rc = make_parent(key.text, e);
	if (rc == 0)
		rc = key_save(key.text, f->secret, e);
	if (rc == 0 && f->tls)
		rc = cert_save(bundle_path(c, p, BUNDLE_CERT).text, f->cert, e);
	return rc ? rc : cluster_edit_proxy(c, p, e);
}
