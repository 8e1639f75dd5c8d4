#include "console/admin/pod/pod_enter.h"

#include "common/file.h"
#include "common/tls/cert.h"
#include "common/node_dir.h"
#include "console/cluster/make_cluster.h"
#include "console/cluster/make_kubernetes.h"
#include "console/cluster/members.h"
#include "console/admin/pod/pod_files.h"
#include "console/admin/pod/pod_founders.h"
#include "console/cluster/control/cleanup.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PATH_ROOM (CONF_PATH_MAX + 32)
/* Lifetime of the admin's temporary certificate: long enough to avoid an expiry warning. */
#define ADMIN_S ((CERT_WARN_DAYS + 2) * UINT64_C(86400))
#define LOOK_MS 1000

static void path_to(const struct pod *p, const char *name, char ret_path[PATH_ROOM])
{
	snprintf(ret_path, PATH_ROOM, "%s/%s", p->dir, name);
}

/* Deletes the node's files by name, because the volume may hold others, such as lost+found. */
static void clear(const struct pod *p)
{
	static const char *const names[] = {"agent.ini",	  "data",	 "members",
					    "node.key",		  "node.crt",	 "http.key",
					    "http.crt",		  "ca.crt",	 "droverd.pid",
					    "droverd.log",	  POD_LEFT_FILE, LOG_RECORDS_FILE,
					    LOG_RECORDS_FILE ".1"};
	char path[PATH_ROOM];

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		path_to(p, names[i], path);
		if (access(path, F_OK) == 0)
			cleanup_remove(path);
	}
}

/* --- a node that was here before --- */

static bool is_removed(struct pod *p, uint32_t id)
{
	json_t *list = NULL;
	bool removed = false;

	/* If no node responds, start anyway; the others will report a removal later. */
	if (members_list(p->cli, &list, NULL) == 0)
		removed = strcmp(json_field_text(members_find(list, id), "role"), "removed") == 0;
	json_decref(list);
	return removed;
}

/* Checks that the volume has this cluster's CA. It may be left from an earlier cluster of the same
 * name. */
static int check_authority(const struct pod *p, struct err *e)
{
	char own[CERT_CHAIN_MAX], now[CERT_CHAIN_MAX], path[PATH_ROOM];

	path_to(p, "ca.crt", path);
	if (access(path, F_OK) != 0)
		return 0;
	int rc = cert_load(path, own, e);
	if (rc == 0)
		rc = cert_load(p->cli->conf->tls.ca, now, e);
	/* While the CA is being replaced, one of the files has both the old and new
	 * certificates. */
	if (rc || strstr(now, own) || strstr(own, now))
		return rc;
	return err_set(e, ERR_REFUSED,
		       "the volume contains a node of another cluster also named %s; apply that "
		       "cluster's kubernetes.yaml, or delete the claim data-%s with all its data",
		       p->cli->conf->id, p->host);
}

/* Whether the directory has a node that can go on. */
static int look(struct pod *p, bool *ret_there, struct err *e)
{
	struct agent_conf *a;
	char path[PATH_ROOM];
	int rc = 0;

	*ret_there = file_exists_in(p->dir, "agent.ini") && !file_exists_in(p->dir, POD_LEFT_FILE);
	if (!*ret_there)
		return 0;
	if (check_authority(p, e))
		return e->code;
	path_to(p, "agent.ini", path);
	a = malloc(sizeof *a);
	rc = a ? agent_conf_load(path, a, e) : err_set(e, ERR_NOMEM, "no memory for %s", path);
	if (rc == 0)
		*ret_there = !is_removed(p, a->id);
	free(a);
	return rc;
}

/* --- a founder --- */

/* An earlier attempt may have left the key and the file `founding`, and nothing else. */
static int take_key(const struct pod *p, const struct conf_node *self, struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	char path[PATH_ROOM];

	path_to(p, "data/founding", path);
	unlink(path);
	path_to(p, "node.key", path);
	unlink(path);
	if (node_dir_check(p->dir, e))
		return e->code;
	snprintf(path, sizeof path, KUBERNETES_KEYS "/%s.key", self->name);
	int rc = key_load(path, secret, key, e);
	path_to(p, "node.key", path);
	if (rc == 0)
		rc = key_save(path, secret, e);
	explicit_bzero(secret, sizeof secret);
	return rc;
}

static int write_founder(const struct pod *p, const struct conf_node *self, struct err *e)
{
	const struct cluster_conf *c = p->cli->conf;
	struct agent_conf *a = calloc(1, sizeof *a);

	if (!a)
		return err_set(e, ERR_NOMEM, "no memory for agent.ini");
	a->id = self->id;
	a->shards = c->shards;
	a->initial_mysql_defaults = c->initial_mysql_defaults;
	a->initial_mysql_compat = c->initial_mysql_compat;
	memcpy(a->name, self->name, sizeof a->name);
	memcpy(a->cluster_id, c->id, sizeof a->cluster_id);
	/* Includes the members that have joined since, if the cluster could be asked. */
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		if (c->nodes[i].removed)
			continue;
		a->peers[a->peers_n] = c->nodes[i];
		a->peers[a->peers_n++].dir[0] = 0;
	}
	a->users_n = 1;
	a->users[0].role = LINK_ROLE_ADMIN;
	memcpy(a->users[0].name, c->user, sizeof a->users[0].name);
	memcpy(a->users[0].key, p->admin_key, LINK_KEY_BYTES);
	int rc = pod_files_write(p, a, e);
	free(a);
	return rc;
}

static int found(struct pod *p, const struct conf_node *self, char *ret_text, size_t size,
		 struct err *e)
{
	bool founding = false;
	char path[PATH_ROOM];

	int rc = take_key(p, self, e);
	if (rc == 0)
		rc = pod_files_certify(p, self->name, e);
	if (rc == 0)
		rc = pod_founders_ask(p, self, &founding, e);
	path_to(p, "data", path);
	if (rc == 0 && founding)
		rc = make_founding(path, e);
	if (rc == 0)
		rc = write_founder(p, self, e);
	snprintf(ret_text, size,
		 founding ? "%s bootstraps the cluster with the other nodes"
			  : "%s has no data and will copy it from the other nodes",
		 self->name);
	return rc;
}

/* --- a new member --- */

/* Removes the member that had this Pod's address with another key. */
static int remove_lost(struct pod *p, const uint8_t *key, struct err *e)
{
	char hex[2 * LINK_KEY_BYTES + 1];
	json_t *list = NULL, *answer = NULL;
	size_t i;
	json_t *m;
	int rc;

	key_to_hex(key, hex);
	while ((rc = members_list(p->cli, &list, e)) != 0 && !cli_interrupted())
		cli_sleep_ms(LOOK_MS);
	json_array_foreach(json_object_get(list, "members"), i, m)
	{
		struct member_request r = {.op = MEMBER_REMOVE,
					   .id = (uint32_t)json_field_int(m, "id")};
		if (rc || strcmp(json_field_text(m, "peer"), p->peer) != 0 ||
		    strcmp(json_field_text(m, "role"), "removed") == 0 ||
		    strcmp(json_field_text(m, "key"), hex) == 0)
			continue;
		fprintf(stderr, "%s was a member, but its volume is lost: removing it\n",
			json_field_text(m, "name"));
		rc = pod_change(p, &r, 0, &answer, e);
		json_decref(answer);
	}
	json_decref(list);
	return rc;
}

static int join(struct pod *p, char *ret_text, size_t size, struct err *e)
{
	struct member_request r = {.op = MEMBER_ADD, .role = CONF_VOTER};
	struct agent_conf *a = calloc(1, sizeof *a);
	json_t *welcome = NULL;
	char path[PATH_ROOM];

	if (!a)
		return err_set(e, ERR_NOMEM, "no memory for agent.ini");
	/* An earlier attempt may have left its key, with which the cluster knows the node. */
	int rc = node_dir_key(p->dir, r.key, e);
	memcpy(r.peer, p->peer, sizeof r.peer);
	memcpy(r.rpc, p->rpc, sizeof r.rpc);
	if (rc == 0)
		rc = remove_lost(p, r.key, e);
	if (rc == 0)
		rc = pod_change(p, &r, 0, &welcome, e);
	char *text = rc == 0 ? json_dumps(welcome, JSON_COMPACT) : NULL;
	agent_conf_defaults(a);
	if (rc == 0)
		rc = member_welcome(slice_str(text ? text : ""), a, e);
	if (rc == 0) {
		snprintf(a->dir, sizeof a->dir, "%s", p->dir);
		a->tls.use = CONF_TLS_YES;
		memcpy(a->peer, p->peer, sizeof a->peer);
		memcpy(a->rpc, p->rpc, sizeof a->rpc);
		rc = node_dir_finish(p->dir, a, path, sizeof path, e);
	}
	if (rc == 0)
		snprintf(ret_text, size, "%s is a new member", a->name);
	free(text);
	json_decref(welcome);
	free(a);
	return rc;
}

/* --- together --- */

/* Signs a temporary certificate for the admin. The Secret has none, because it would expire. */
static int connect_as_admin(struct pod *p, struct err *e)
{
	struct cluster_conf *c = p->cli->conf;
	struct cert_request r = {.kind = LINK_USER, .for_s = ADMIN_S};
	uint8_t secret[LINK_SECRET_BYTES];

	memcpy(r.name, c->user, sizeof r.name);
	snprintf(c->tls.cert, sizeof c->tls.cert, "%.1000s/admin.crt", p->dir);
	int rc = key_load(c->user_key, secret, p->admin_key, e);
	explicit_bzero(secret, sizeof secret);
	if (rc == 0)
		rc = cert_issue_file(c->id, c->tls.ca_key, &r, c->user_key, c->tls.cert, e);
	if (rc == 0 && cli_connect(p->cli)) {
		*e = p->cli->err;
		rc = e->code;
	}
	unlink(c->tls.cert);
	return rc;
}

int pod_enter(struct pod *p, char *ret_text, size_t size, struct err *e)
{
	const struct cluster_conf *c = p->cli->conf;
	const uint32_t founders_n = c->nodes_n; /* asking the cluster may add others */
	bool there;
	int rc = connect_as_admin(p, e);

	if (rc == 0)
		rc = look(p, &there, e);
	if (rc)
		return rc;
	if (there) {
		snprintf(ret_text, size, "using the existing node on the volume");
		return pod_files_renew(p, e);
	}
	if (file_exists_in(p->dir, "agent.ini"))
		clear(p);
	if (p->ordinal < founders_n && !is_removed(p, c->nodes[p->ordinal].id))
		return found(p, &c->nodes[p->ordinal], ret_text, size, e);
	rc = join(p, ret_text, size, e);
	return rc ? rc : pod_files_renew(p, e);
}
