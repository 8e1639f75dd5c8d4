#include "console/cluster/make_cluster.h"

#include "common/file.h"
#include "common/tls/cert.h"
#include "common/durable.h"
#include "console/cluster/compose.h"
#include "console/cluster/make_containers.h"
#include "console/cluster/control/ports.h"
#include "console/cluster/control/container.h"
#include "console/cluster/control/container_run.h"
#include "console/cluster/make_node.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_ROOM (CONF_PATH_MAX + 32)

int make_cluster_check(const struct make_options *o, struct err *e)
{
	if (o->nodes < 1 || o->nodes > CONF_VOTERS_MAX)
		return err_set(e, ERR_INVALID, "--nodes must be 1 to %d, not %lld", CONF_VOTERS_MAX,
			       (long long)o->nodes);
	if (o->shards < 1 || o->shards > 32)
		return err_set(e, ERR_INVALID, "--shards must be 1 to 32, not %lld",
			       (long long)o->shards);
	if (o->replicas < 0 || o->replicas > CONF_NODES_MAX - CONF_VOTERS_MAX)
		return err_set(e, ERR_INVALID, "--replicas must be 0 to %d, not %lld",
			       CONF_NODES_MAX - CONF_VOTERS_MAX, (long long)o->replicas);
	int64_t all = o->nodes + o->replicas;
	if (o->base_port && (o->base_port < 1 || o->base_port + 4 * all > 65536))
		return err_set(
			e, ERR_INVALID,
			"--base-port must be 1 to %lld for %lld nodes (each uses four ports)",
			65536 - 4 * (long long)all, (long long)all);
	return 0;
}

/* Derives the cluster's id from the directory's name, without invalid characters. */
static void choose_id(const char *dir, char *ret_id)
{
	const char *base = strrchr(dir, '/');
	size_t n = 0;

	base = base ? base + 1 : dir;
	if (!isalpha((unsigned char)base[0]))
		n = (size_t)sprintf(ret_id, "c");
	for (; *base && n < CONF_ID_MAX - 1; base++) {
		bool fine =
			isascii(*base) && (isalnum((unsigned char)*base) || strchr("._-", *base));
		ret_id[n++] = fine ? *base : '-';
	}
	ret_id[n] = 0;
}

static void fill_node(struct conf_node *node, uint32_t id, enum conf_role role, const char *dir,
		      int64_t base_port)
{
	int64_t peer = base_port ? base_port + 4 * (id - 1) : 9090 + id;
	int64_t rpc = base_port ? peer + 1 : 7000 + id;

	*node = (struct conf_node){.id = id, .role = role};
	snprintf(node->name, sizeof node->name, "n%u", id);
	snprintf(node->peer, sizeof node->peer, "127.0.0.1:%lld", (long long)peer);
	snprintf(node->rpc, sizeof node->rpc, "127.0.0.1:%lld", (long long)rpc);
	snprintf(node->dir, sizeof node->dir, "%.1000s/node%u", dir, id);
}

#define FILES_OF_NODE 6
#define FILES_OF_CLUSTER 6

/* Returns the i-th file in order of creation. cluster.ini is the last one, because with it the
 * cluster exists. */
static void path_of(const struct cluster_conf *c, uint32_t i, char *ret_path)
{
	static const char *const names[FILES_OF_NODE] = {
		"node.key", "data/founding", "node.crt.renewals",
		"node.crt", "ca.crt",	     "agent.ini"};
	char compose[PATH_ROOM];
	const char *const own[FILES_OF_CLUSTER] = {c->tls.ca_key, c->tls.ca, c->tls.cert,
						   c->user_key,	  compose,   c->path};
	const uint32_t files = c->nodes_n * FILES_OF_NODE;

	/* Only a cluster of containers has this file. */
	snprintf(compose, sizeof compose, "%s/compose.yaml", c->dir);

	if (i < files)
		snprintf(ret_path, PATH_ROOM, "%s/%s", c->nodes[i / FILES_OF_NODE].dir,
			 names[i % FILES_OF_NODE]);
	else
		snprintf(ret_path, PATH_ROOM, "%s", own[i - files]);
}

static int refuse_existing(const struct cluster_conf *c, struct err *e)
{
	char path[PATH_ROOM];

	for (uint32_t i = c->nodes_n * FILES_OF_NODE + FILES_OF_CLUSTER; i-- > 0;) {
		path_of(c, i, path);
		if (access(path, F_OK) == 0)
			return err_set(e, ERR_EXISTS, "%s already exists; nothing was changed",
				       path);
	}
	return 0;
}

static void remove_made(const struct cluster_conf *c)
{
	char path[PATH_ROOM];

	for (uint32_t i = 0; i < c->nodes_n * FILES_OF_NODE + FILES_OF_CLUSTER; i++) {
		path_of(c, i, path);
		unlink(path);
	}
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		snprintf(path, sizeof path, "%s/data", c->nodes[i].dir);
		rmdir(path);
		rmdir(c->nodes[i].dir);
	}
	snprintf(path, sizeof path, "%s/keys", c->dir);
	rmdir(path);
}

/* Also makes the parent directories. */
static int make_directory(const char *path, mode_t mode, struct err *e)
{
	int sys = file_make_directory(path, mode);

	return sys ? err_sys(e, ERR_IO, sys, "cannot create directory %s", path) : 0;
}

int make_cluster_key(const char *path, uint8_t *ret_public, struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES];
	int rc = key_generate(secret, ret_public, e);

	if (rc == 0)
		rc = key_save(path, secret, e);
	explicit_bzero(secret, sizeof secret);
	return rc;
}

int make_founding(const char *data, struct err *e)
{
	char path[PATH_ROOM];
	int rc = make_directory(data, 0700, e);

	if (rc)
		return rc;
	snprintf(path, sizeof path, "%s/founding", data);
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "%s", path);
	close(fd);
	return durable_name(path, e);
}

static int make_keys(struct cluster_conf *c, uint8_t *ret_user_key, struct err *e)
{
	char path[PATH_ROOM];
	int rc;

	snprintf(path, sizeof path, "%s/keys", c->dir);
	rc = make_directory(path, 0700, e);
	if (rc == 0)
		rc = make_cluster_key(c->user_key, ret_user_key, e);
	for (uint32_t i = 0; rc == 0 && i < c->nodes_n; i++) {
		rc = make_directory(c->nodes[i].dir, 0700, e);
		if (rc)
			break;
		snprintf(path, sizeof path, "%s/node.key", c->nodes[i].dir);
		rc = make_cluster_key(path, c->nodes[i].key, e);
		snprintf(path, sizeof path, "%s/data", c->nodes[i].dir);
		if (rc == 0 && c->nodes[i].role == CONF_VOTER)
			rc = make_founding(path, e);
	}
	return rc;
}

static int make_certificates(const struct cluster_conf *c, struct err *e)
{
	struct cert_request user = {.kind = LINK_USER, .for_s = CERT_S};
	int rc = make_authority(c, e);

	memcpy(user.name, c->user, sizeof user.name);
	if (rc == 0)
		rc = cert_issue_file(c->id, c->tls.ca_key, &user, c->user_key, c->tls.cert, e);
	for (uint32_t i = 0; rc == 0 && i < c->nodes_n; i++)
		rc = make_node_certificate(c, &c->nodes[i], CERT_S, e);
	return rc;
}

static int close_written(FILE *f, int rc, const char *path, struct err *e)
{
	if (rc)
		err_wrap(e, "%s", path);
	return durable_close(f, rc, path, e);
}

/* With a base port, HTTP and MySQL get the last two of the node's four consecutive ports. Otherwise
 * they get 8000 and 3306 plus the node's id. */
void make_cluster_listeners(const struct conf_node *node, char ret_http[CONF_ADDRESS_MAX],
			    char ret_mysql[CONF_ADDRESS_MAX])
{
	unsigned peer = conf_address_port(node->peer), rpc = conf_address_port(node->rpc);

	snprintf(ret_mysql, CONF_ADDRESS_MAX, "127.0.0.1:%u",
		 rpc == peer + 1 ? peer + 3 : 3306 + node->id % 60000);
	snprintf(ret_http, CONF_ADDRESS_MAX, "127.0.0.1:%u",
		 rpc == peer + 1 ? peer + 2 : 8000 + node->id % 50000);
}

bool make_cluster_taken(const struct make_options *o, char ret_address[CONF_ADDRESS_MAX])
{
	char all[4][CONF_ADDRESS_MAX];
	struct conf_node node;

	if (make_cluster_check(o, NULL))
		return false;
	for (uint32_t id = 1; id <= o->nodes + o->replicas; id++) {
		fill_node(&node, id, CONF_VOTER, "", o->base_port);
		memcpy(all[0], node.peer, sizeof all[0]);
		memcpy(all[1], node.rpc, sizeof all[1]);
		make_cluster_listeners(&node, all[2], all[3]);
		for (unsigned i = 0; i < 4; i++) {
			if (!address_in_use(all[i]))
				continue;
			memcpy(ret_address, all[i], CONF_ADDRESS_MAX);
			return true;
		}
	}
	return false;
}

static int write_agent(const struct cluster_conf *c, uint32_t i, const uint8_t *user_key,
		       const struct make_listeners *listeners, struct err *e)
{
	char path[PATH_ROOM];
	const struct conf_node *self = &c->nodes[i];
	struct agent_conf *a = malloc(sizeof *a);
	FILE *f;
	int rc;

	if (!a)
		return err_set(e, ERR_NOMEM, "no memory to write agent.ini");
	agent_conf_defaults(a);
	snprintf(a->dir, sizeof a->dir, "%s", self->dir);
	a->id = self->id;
	a->shards = c->shards;
	a->initial_mysql_defaults = c->initial_mysql_defaults;
	a->initial_mysql_compat = c->initial_mysql_compat;
	memcpy(a->name, self->name, sizeof a->name);
	memcpy(a->cluster_id, c->id, sizeof a->cluster_id);
	memcpy(a->peer, self->peer, sizeof a->peer);
	memcpy(a->rpc, self->rpc, sizeof a->rpc);
	if (conf_tls_on(&c->tls))
		make_ca_key_path(c, self, a->tls.ca_key, sizeof a->tls.ca_key);
	if (self->control == CONF_CONTROL_SSH) {
		memcpy(a->http, listeners->http, sizeof a->http);
		memcpy(a->mysql, listeners->mysql, sizeof a->mysql);
	} else {
		make_cluster_listeners(self, a->http, a->mysql);
	}
	a->peers_n = c->nodes_n;
	for (uint32_t k = 0; k < c->nodes_n; k++) {
		a->peers[k] = c->nodes[k];
		a->peers[k].dir[0] = 0;
	}
	if (self->control == CONF_CONTROL_CONTAINER)
		containers_listen(a, conf_tls_on(&c->tls));
	/* A cluster without TLS is for experiments, so local clients need no password. */
	a->anonymous_loopback = !conf_tls_on(&c->tls);
	a->users_n = 1;
	a->users[0].role = LINK_ROLE_ADMIN;
	memcpy(a->users[0].name, c->user, sizeof a->users[0].name);
	memcpy(a->users[0].key, user_key, LINK_KEY_BYTES);
	snprintf(path, sizeof path, "%s/agent.ini", self->dir);
	f = fopen(path, "wxe");
	rc = f ? agent_conf_write(f, a, e) : err_sys(e, ERR_IO, errno, "%s", path);
	free(a);
	return f ? close_written(f, rc, path, e) : rc;
}

int make_cluster_write(const struct cluster_conf *c, struct err *e)
{
	FILE *f = fopen(c->path, "wxe");

	if (!f)
		return err_sys(e, ERR_IO, errno, "%s", c->path);
	return close_written(f, cluster_conf_write(f, c, e), c->path, e);
}

int make_cluster_dir(const char *dir, char *ret_dir, struct err *e)
{
	char real[PATH_MAX];
	int rc = make_directory(dir, 0755, e);

	if (rc)
		return rc;
	if (!realpath(dir, real))
		return err_sys(e, ERR_IO, errno, "%s", dir);
	if (strlen(real) + 64 > CONF_PATH_MAX)
		return err_set(e, ERR_LIMIT, "the path %.60s... is too long", real);
	memcpy(ret_dir, real, strlen(real) + 1);
	return 0;
}

/* ret_listed: the cluster as cluster.ini lists it. In `c` the nodes keep their directories on this
 * machine, where their files are made. */
static int place_nodes(const struct make_options *o, struct cluster_conf *c,
		       struct cluster_conf *ret_listed, struct make_listeners *ret_listeners,
		       struct err *e)
{
	*ret_listed = *c;
	int rc = o->place ? o->place(o, ret_listed, ret_listeners, e) : 0;

	for (uint32_t i = 0; rc == 0 && i < c->nodes_n; i++) {
		struct conf_node node = ret_listed->nodes[i];
		memcpy(node.dir, c->nodes[i].dir, sizeof node.dir);
		c->nodes[i] = node;
	}
	return rc;
}

int make_cluster(const struct make_options *o, struct cluster_conf *ret_conf, struct err *e)
{
	struct cluster_conf *c = calloc(1, sizeof *c), *listed = malloc(sizeof *listed);
	struct make_listeners listeners[CONF_NODES_MAX] = {0};
	uint8_t user_key[LINK_KEY_BYTES];
	char prefix[CONTAINERS_PREFIX_MAX];
	struct stat owner;
	int rc;

	rc = c && listed ? make_cluster_check(o, e)
			 : err_set(e, ERR_NOMEM, "no memory to create a cluster");
	if (rc == 0)
		rc = make_cluster_dir(o->dir, c->dir, e);
	if (rc)
		goto out;
	choose_id(c->dir, c->id);
	c->shards = (uint32_t)o->shards;
	c->initial_mysql_defaults = o->mysql_defaults || o->mysql_compat;
	c->initial_mysql_compat = o->mysql_compat != NULL;
	snprintf(c->path, sizeof c->path, "%.1000s/cluster.ini", c->dir);
	snprintf(c->user, sizeof c->user, "admin");
	snprintf(c->user_key, sizeof c->user_key, "%.1000s/keys/admin.key", c->dir);
	snprintf(c->tls.ca_key, sizeof c->tls.ca_key, "%.1000s/keys/ca.key", c->dir);
	snprintf(c->tls.ca, sizeof c->tls.ca, "%.1000s/keys/ca.crt", c->dir);
	snprintf(c->tls.cert, sizeof c->tls.cert, "%.1000s/keys/admin.crt", c->dir);
	c->nodes_n = (uint32_t)(o->nodes + o->replicas);
	for (uint32_t i = 0; i < c->nodes_n; i++)
		fill_node(&c->nodes[i], i + 1, i < o->nodes ? CONF_VOTER : CONF_REPLICA, c->dir,
			  o->base_port);
	if (o->image) {
		rc = containers_subnet(o->subnet, c->dir, prefix, e);
		for (uint32_t i = 0; rc == 0 && i < c->nodes_n; i++)
			containers_place(prefix, o->image, c->id, &c->nodes[i]);
	}
	if (rc == 0)
		rc = refuse_existing(c, e);
	if (rc == 0)
		rc = place_nodes(o, c, listed, listeners, e);
	if (rc)
		goto out;
	rc = make_keys(c, user_key, e);
	if (rc == 0 && o->tls)
		rc = make_certificates(c, e);
	for (uint32_t i = 0; rc == 0 && i < c->nodes_n; i++)
		rc = write_agent(c, i, user_key, &listeners[i], e);
	if (rc == 0 && o->image)
		rc = compose_write(c, e);
	for (uint32_t i = 0; rc == 0 && o->image && i < c->nodes_n; i++) {
		/* Removes any container left by an earlier cluster in this directory. */
		container_remove(&c->nodes[i], NULL);
		/* Sets the owner now, because Compose may start the container and will not. */
		rc = container_give_dir(&c->nodes[i], &owner, e);
	}
	if (o->image)
		container_remove_network(&c->nodes[0]);
	for (uint32_t i = 0; i < c->nodes_n; i++)
		memcpy(listed->nodes[i].key, c->nodes[i].key, LINK_KEY_BYTES);
	if (rc == 0)
		rc = make_cluster_write(listed, e);
	if (rc)
		remove_made(c);
	else
		*ret_conf = *listed;
out:
	free(listed);
	free(c);
	return rc;
}

int make_check_compat(const char *version, struct err *e)
{
	if (version && strcmp(version, "8.4") != 0)
		return err_set(e, ERR_INVALID, "--mysql-compat %.40s is not supported; use 8.4",
			       version);
	return 0;
}
