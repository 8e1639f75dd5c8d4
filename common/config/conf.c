#include "common/config/conf.h"

#include "common/config/conf_parse.h"
#include "common/config/conf_proxy.h"
#include "common/config/conf_setting.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int add_node(struct parse *p, const char *word, struct conf_node *nodes, uint32_t *n,
		    struct conf_node **ret_node)
{
	uint64_t id;

	if (!parse_unsigned(word, &id) || id < 1 || id > 65535)
		return parse_error(p, "[%s]: a node id must be a number 1..65535", p->section_text);
	if (*n == CONF_NODES_MAX)
		return parse_error(p, "more than %d nodes", CONF_NODES_MAX);
	*ret_node = &nodes[(*n)++];
	(*ret_node)->id = (uint32_t)id;
	return 0;
}

static int add_proxy(struct parse *p, const char *name, void **ret_base)
{
	struct cluster_conf *c = p->conf;

	if (!conf_name_is_valid(name) || !conf_user_is_valid(name) || conf_proxy_find(c, name))
		return parse_error(p, "[%s]: this name is invalid, reserved or used twice",
				   p->section_text);
	if (c->proxies_n == CONF_PROXIES_MAX)
		return parse_error(p, "more than %d proxies", CONF_PROXIES_MAX);
	struct conf_proxy *proxy = &c->proxies[c->proxies_n++];
	snprintf(proxy->host.name, sizeof proxy->host.name, "%s", name);
	*ret_base = proxy;
	return 0;
}

static int cluster_section(struct parse *p, const char *kind, const char *word, void **ret_base)
{
	struct cluster_conf *c = p->conf;
	struct conf_node *node;

	if (strcmp(kind, "cluster") == 0 || strcmp(kind, "tls") == 0) {
		*ret_base = c;
		return 0;
	}
	if (strcmp(kind, "proxy *") == 0)
		return add_proxy(p, word, ret_base);
	int rc = add_node(p, word, c->nodes, &c->nodes_n, &node);
	if (rc == 0)
		*ret_base = node;
	return rc;
}

static int agent_section(struct parse *p, const char *kind, const char *word, void **ret_base)
{
	struct agent_conf *c = p->conf;
	struct conf_node *node;

	if (strcmp(kind, "peer *") == 0) {
		int rc = add_node(p, word, c->peers, &c->peers_n, &node);
		if (rc == 0)
			*ret_base = node;
		return rc;
	}
	if (strcmp(kind, "user *") == 0) {
		if (!conf_word_is_name(word))
			return parse_error(
				p,
				"[%s]: a user name may contain only letters, digits, '.', '_', '-'",
				p->section_text);
		if (c->users_n == CONF_USERS_MAX)
			return parse_error(p, "more than %d users", CONF_USERS_MAX);
		struct conf_user *user = &c->users[c->users_n++];
		snprintf(user->name, sizeof user->name, "%s", word);
		*ret_base = user;
		return 0;
	}
	*ret_base = c;
	return 0;
}

static int console_section(struct parse *p, const char *kind, const char *word, void **ret_base)
{
	(void)kind;
	(void)word;
	*ret_base = p->conf;
	return 0;
}

static int by_id(const void *a, const void *b)
{
	const struct conf_node *x = a, *y = b;

	return (x->id > y->id) - (x->id < y->id);
}

/* Whether two nodes use the same directory; on different hosts it may have the same name. */
static bool share_dir(const struct conf_node *a, const struct conf_node *b)
{
	if (!a->dir[0] || strcmp(a->dir, b->dir) != 0)
		return false;
	bool ssh = a->control == CONF_CONTROL_SSH;
	if (ssh != (b->control == CONF_CONTROL_SSH))
		return false;
	if (!ssh || a->ssh[0] || b->ssh[0])
		return strcmp(a->ssh, b->ssh) == 0;
	size_t host_n = (size_t)(strrchr(a->rpc, ':') - a->rpc) + 1;
	return strncmp(a->rpc, b->rpc, host_n) == 0;
}

bool conf_is_here(const struct conf_node *node)
{
	return node->control == CONF_CONTROL_LOCAL || node->control == CONF_CONTROL_CONTAINER;
}

bool conf_has_key(const struct conf_node *node)
{
	static const uint8_t none[LINK_KEY_BYTES];

	return memcmp(node->key, none, sizeof none) != 0;
}

/* Checks the nodes of one file against each other. `kind` is the section's name. */
static int check_nodes(struct parse *p, const char *kind, const struct conf_node *nodes, uint32_t n)
{
	unsigned voters = 0;

	for (uint32_t i = 0; i < n; i++) {
		const struct conf_node *a = &nodes[i];
		voters += a->role == CONF_VOTER;
		p->line = parse_section_line(p, kind, a->id);
		if (!conf_name_is_valid(a->name))
			return parse_error(p, "[%s %u]: '%s' is reserved for a set of nodes", kind,
					   a->id, a->name);
		if (strcmp(a->peer, a->rpc) == 0)
			return parse_error(p, "[%s %u]: peer and rpc are both %s", kind, a->id,
					   a->rpc);
		for (uint32_t j = 0; j < i; j++) {
			const struct conf_node *b = &nodes[j];
			if (strcmp(a->name, b->name) == 0)
				return parse_error(p, "[%s %u] and [%s %u] are both named %s", kind,
						   b->id, kind, a->id, a->name);
			if (strcmp(a->peer, b->peer) == 0 || strcmp(a->peer, b->rpc) == 0)
				return parse_error(p, "[%s %u] and [%s %u] both use %s", kind,
						   b->id, kind, a->id, a->peer);
			if (strcmp(a->rpc, b->peer) == 0 || strcmp(a->rpc, b->rpc) == 0)
				return parse_error(p, "[%s %u] and [%s %u] both use %s", kind,
						   b->id, kind, a->id, a->rpc);
			if (share_dir(a, b))
				return parse_error(p, "[%s %u] and [%s %u] share the directory %s",
						   kind, b->id, kind, a->id, a->dir);
			if (conf_has_key(a) && memcmp(a->key, b->key, LINK_KEY_BYTES) == 0)
				return parse_error(p, "[%s %u] and [%s %u] have the same key", kind,
						   b->id, kind, a->id);
		}
	}
	p->line = 0;
	if (n == 0)
		return parse_error(p, "there is no [%s N] section", kind);
	if (voters == 0 || voters > CONF_VOTERS_MAX)
		return parse_error(p, "%u voters; a cluster must have 1..%d", voters,
				   CONF_VOTERS_MAX);
	return 0;
}

/* The text becomes part of a command line, so it must not look like an option or like two words. */
bool conf_ssh_is_valid(const char *text)
{
	return text[0] != '-' && !strpbrk(text, " \t'\"\\$`;&|<>(){}*?!#/") && !strstr(text, "@-");
}

/* Makes a directory on this machine absolute. This is the first time that the node's host is known.
 */
static int check_place(struct parse *p, struct conf_node *node)
{
	char joined[CONF_PATH_MAX];

	memcpy(node->network, ((struct cluster_conf *)p->conf)->id, sizeof node->network);
	p->line = parse_section_line(p, "node", node->id);
	if (!conf_ssh_is_valid(node->ssh))
		return parse_error(p, "[node %u]: ssh = %s is not of the form [user@]host[:port]",
				   node->id, node->ssh);
	if (node->control == CONF_CONTROL_SSH)
		return 0;
	if (conf_join(p->dir, node->dir, joined, sizeof joined))
		return parse_error(p, "dir: the full path is longer than %d bytes",
				   CONF_PATH_MAX - 1);
	memcpy(node->dir, joined, strlen(joined) + 1);
	return 0;
}

static bool is_certificate_name(const char *name)
{
	static const char letters[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
	struct in6_addr address;

	if (inet_pton(AF_INET, name, &address) == 1 || inet_pton(AF_INET6, name, &address) == 1)
		return true;
	for (const char *label = name + (strncmp(name, "*.", 2) ? 0 : 2);;) {
		size_t n = strspn(label, letters);
		if (n == 0 || n > 63 || (label[n] && label[n] != '.'))
			return false;
		if (!label[n])
			return strspn(label, "0123456789") < n;
		label += n + 1;
	}
}

static int check_certificate_names(struct parse *p, const char *names)
{
	char name[CONF_LIST_MAX];

	p->line = parse_section_line(p, "tls", 0);
	while (conf_list_next(&names, name, sizeof name))
		if (!is_certificate_name(name))
			return parse_error(
				p,
				"[tls]: names: '%s' is neither a DNS name nor an IP address; "
				"separate names with commas, and leave out ports",
				name);
	return 0;
}

static int check_proxy(struct parse *p, struct conf_proxy *proxy)
{
	struct conf_node *host = &proxy->host;
	struct err why;

	memcpy(host->network, ((struct cluster_conf *)p->conf)->id, sizeof host->network);
	if (host->control == CONF_CONTROL_SSH &&
	    !(host->dir[0] && host->ssh[0] && conf_ssh_is_valid(host->ssh)))
		return parse_error(
			p, "[proxy %s]: control = ssh needs dir and ssh = [user@]host[:port]",
			host->name);
	if (host->control == CONF_CONTROL_CONTAINER &&
	    (!conf_address_is_on(host->peer) || proxy->socket[0]))
		return parse_error(p, "[proxy %s]: a container needs an address, and has no socket",
				   host->name);
	if (host->control == CONF_CONTROL_CONTAINER && proxy->tls_cert[0])
		return parse_error(p, "[proxy %s]: a container has no tls_cert", host->name);
	if (!conf_proxy_path_is_plain(proxy->socket))
		return parse_error(p, "[proxy %s]: socket must be " CONF_PROXY_PLAIN, host->name);
	if (!conf_proxy_path_is_plain(proxy->tls_cert) || !conf_proxy_path_is_plain(proxy->tls_key))
		return parse_error(
			p, "[proxy %s]: tls_cert and tls_key must each be " CONF_PROXY_PLAIN,
			host->name);
	if (conf_proxy_check(proxy, &why))
		return parse_error(p, "[proxy %s]: %s", host->name, why.text);
	return 0;
}

static int check_cluster(struct parse *p)
{
	struct cluster_conf *c = p->conf;
	bool known = c->nodes_n == 0;

	if (check_certificate_names(p, c->tls.names))
		return ERR_CONFIG;
	qsort(c->nodes, c->nodes_n, sizeof c->nodes[0], by_id);
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		int rc = check_place(p, &c->nodes[i]);
		if (rc)
			return rc;
		known |= conf_has_key(&c->nodes[i]);
	}
	p->line = 0;
	for (uint32_t i = 0; i < c->proxies_n; i++) {
		int rc = check_proxy(p, &c->proxies[i]);
		if (rc)
			return rc;
	}
	if (!known)
		return parse_error(p, "no [node N] has a 'key'; at least one is needed to "
				      "authenticate the cluster");
	return check_nodes(p, "node", c->nodes, c->nodes_n);
}

static int check_listen(struct parse *p, const struct agent_conf *c)
{
	p->line = parse_section_line(p, "listen", 0);
	if (strcmp(c->peer, c->rpc) == 0)
		return parse_error(p, "[listen]: peer and rpc are both %s", c->rpc);
	if (c->mysql_socket[0] && !conf_address_is_on(c->mysql))
		return parse_error(p, "[listen]: mysql_socket needs mysql too; set mysql to an "
				      "address such as 127.0.0.1:3306");
	if (c->insecure || conf_tls_on(&c->tls))
		return 0;
	const char *far = !conf_address_is_loopback(c->peer)  ? c->peer
			  : !conf_address_is_loopback(c->rpc) ? c->rpc
							      : NULL;
	if (far)
		return parse_error(
			p,
			"[listen]: %s is reachable from other machines and is not encrypted; give "
			"the node a certificate (drover cert issue), listen on 127.0.0.1, or set "
			"'insecure = yes' on a trusted network",
			far);
	return 0;
}

bool conf_tls_on(const struct conf_tls *tls)
{
	return tls->use == CONF_TLS_YES ||
	       (tls->use == CONF_TLS_AUTO && access(tls->cert, F_OK) == 0);
}

const struct conf_node *agent_conf_self(const struct agent_conf *c)
{
	for (uint32_t i = 0; i < c->peers_n; i++) {
		if (c->peers[i].id == c->id)
			return &c->peers[i];
	}
	return NULL;
}

const char *agent_conf_peer(const struct agent_conf *c)
{
	const struct conf_node *self = agent_conf_self(c);

	return self && conf_address_is_any(c->peer) ? self->peer : c->peer;
}

const char *agent_conf_rpc(const struct agent_conf *c)
{
	const struct conf_node *self = agent_conf_self(c);

	return self && conf_address_is_any(c->rpc) ? self->rpc : c->rpc;
}

bool agent_conf_is_replica(const struct agent_conf *c)
{
	const struct conf_node *self = agent_conf_self(c);

	return self && self->role == CONF_REPLICA;
}

/* A replica's sources must be other nodes in this file. */
static int check_replica(struct parse *p, const struct agent_conf *c)
{
	char item[CONF_LIST_MAX];
	const char *at = c->replica_source;

	p->line = parse_section_line(p, "replica", 0);
	if (!agent_conf_is_replica(c) || strcmp(c->replica_source, "any") == 0)
		return 0;
	while (conf_list_next(&at, item, sizeof item)) {
		uint64_t id;
		bool known = false;
		if (!parse_unsigned(item, &id) || id == c->id)
			return parse_error(p,
					   "[replica]: source = %s: use 'any', or ids of other "
					   "nodes",
					   c->replica_source);
		for (uint32_t i = 0; i < c->peers_n; i++)
			known |= c->peers[i].id == id;
		if (!known)
			return parse_error(p, "[replica]: source %s: there is no [peer %s]", item,
					   item);
	}
	return 0;
}

int agent_conf_check_raft(const struct agent_conf *c, struct err *e)
{
	if (c->election_ms < 2 * c->heartbeat_ms)
		return err_set(e, ERR_CONFIG,
			       "[raft]: election_ms = %u must be at least twice heartbeat_ms = %u",
			       c->election_ms, c->heartbeat_ms);
	if (c->lease_ms && c->lease_ms < 2 * c->heartbeat_ms)
		return err_set(
			e, ERR_CONFIG,
			"[raft]: lease_ms = %u must be 0 or at least twice heartbeat_ms = %u",
			(unsigned)c->lease_ms, c->heartbeat_ms);
	if (c->append_bytes > c->inflight_bytes)
		return err_set(e, ERR_CONFIG, "[raft]: append_kb exceeds inflight_mb");
	return 0;
}

static void note_overrides(const struct parse *p, struct agent_conf *c)
{
	for (size_t i = 0; i < p->instances_n; i++) {
		for (size_t k = 0; k < p->rows_n; k++)
			c->overrides[k] |=
				p->instances[i].seen[k] && conf_setting_is_shared(&p->rows[k]);
	}
}

static int check_agent(struct parse *p)
{
	struct agent_conf *c = p->conf;
	const struct conf_node *self;
	struct err why;
	int rc;

	qsort(c->peers, c->peers_n, sizeof c->peers[0], by_id);
	rc = check_nodes(p, "peer", c->peers, c->peers_n);
	if (rc == 0)
		rc = check_listen(p, c);
	if (rc)
		return rc;
	self = agent_conf_self(c);
	p->line = parse_section_line(p, "node", 0);
	if (!self)
		return parse_error(p, "[node]: there is no [peer %u] for this node itself", c->id);
	if (strcmp(self->name, c->name) != 0)
		return parse_error(p, "[node]: this node is named %s here but %s in [peer %u]",
				   c->name, self->name, c->id);
	p->line = parse_section_line(p, "raft", 0);
	if (agent_conf_check_raft(c, &why))
		return parse_error(p, "%s", why.text);
	note_overrides(p, c);
	rc = check_replica(p, c);
	if (rc)
		return rc;
	p->line = 0;
	if (c->users_n == 0)
		return parse_error(
			p, "there is no [user NAME] section; at least one user is required");
	return 0;
}

static int check_nothing(struct parse *p)
{
	(void)p;
	return 0;
}

/* The file's absolute path and directory; unchanged if they cannot be determined. */
static int place(const char *path, char *ret_path, char *ret_dir, struct err *e)
{
	char copy[CONF_PATH_MAX], directory[CONF_PATH_MAX], real[PATH_MAX];

	if (strlen(path) >= sizeof copy)
		return err_set(e, ERR_CONFIG, "the path of the file is too long: %.60s...", path);
	snprintf(copy, sizeof copy, "%s", path);
	snprintf(directory, sizeof directory, "%s", dirname(copy));
	snprintf(ret_dir, CONF_PATH_MAX, "%s", directory);
	if (realpath(directory, real)) {
		if (strlen(real) >= CONF_PATH_MAX)
			return err_set(e, ERR_CONFIG, "the path of the file is too long: %.60s...",
				       real);
		memcpy(ret_dir, real, strlen(real) + 1);
	}
	snprintf(copy, sizeof copy, "%s", path);
	const char *base = basename(copy);
	bool root = strcmp(ret_dir, "/") == 0;
	if (strlen(ret_dir) + strlen(base) + 2 > CONF_PATH_MAX)
		return err_set(e, ERR_CONFIG, "the path of the file is too long: %.60s...", path);
	size_t n = strlen(root ? "" : ret_dir);
	memcpy(ret_path, ret_dir, n);
	ret_path[n] = '/';
	memcpy(ret_path + n + 1, base, strlen(base) + 1);
	return 0;
}

int cluster_conf_read(FILE *f, const char *path, struct cluster_conf *ret_conf, struct err *e)
{
	struct cluster_conf *c = calloc(1, sizeof *c);
	int rc;

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for %s", path);
	rc = place(path, c->path, c->dir, e);
	if (rc == 0)
		rc = parse_file(f, "cluster.ini", path, c->dir, c, cluster_section, check_cluster,
				e);
	if (rc == 0)
		*ret_conf = *c;
	free(c);
	return rc;
}

int agent_conf_read(FILE *f, const char *path, struct agent_conf *ret_conf, struct err *e)
{
	struct agent_conf *c = calloc(1, sizeof *c);
	int rc;

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for %s", path);
	rc = place(path, c->path, c->dir, e);
	if (rc == 0) {
		parse_defaults("agent.ini", c);
		rc = parse_file(f, "agent.ini", path, c->dir, c, agent_section, check_agent, e);
	}
	if (rc == 0)
		*ret_conf = *c;
	free(c);
	return rc;
}

static int open_ini(const char *path, FILE **ret_file, struct err *e)
{
	*ret_file = fopen(path, "re");
	if (*ret_file)
		return 0;
	if (errno == ENOENT)
		return err_set(e, ERR_NOT_FOUND, "%s: no such file", path);
	return err_sys(e, ERR_IO, errno, "%s", path);
}

int cluster_conf_load(const char *path, struct cluster_conf *ret_conf, struct err *e)
{
	FILE *f;
	int rc = open_ini(path, &f, e);

	if (rc)
		return rc;
	rc = cluster_conf_read(f, path, ret_conf, e);
	fclose(f);
	return rc;
}

int agent_conf_load(const char *path, struct agent_conf *ret_conf, struct err *e)
{
	FILE *f;
	int rc = open_ini(path, &f, e);

	if (rc)
		return rc;
	rc = agent_conf_read(f, path, ret_conf, e);
	fclose(f);
	return rc;
}

int console_conf_load(const char *path, struct console_conf *ret_conf, struct err *e)
{
	struct console_conf c = {0};
	FILE *f;
	int rc = open_ini(path, &f, e);

	parse_defaults("drover.ini", &c);
	if (rc == ERR_NOT_FOUND)
		rc = 0;
	else if (rc)
		return rc;
	else {
		rc = parse_file(f, "drover.ini", path, "/", &c, console_section, check_nothing, e);
		fclose(f);
	}
	if (rc == 0)
		*ret_conf = c;
	return rc;
}

void agent_conf_defaults(struct agent_conf *c)
{
	memset(c, 0, sizeof *c);
	parse_defaults("agent.ini", c);
}

int cluster_conf_find(const char *start, char *ret_path, size_t size, struct err *e)
{
	char at[PATH_MAX], path[PATH_MAX + 16];

	if (!realpath(start, at))
		return err_sys(e, ERR_IO, errno, "%s", start);
	for (;;) {
		snprintf(path, sizeof path, "%s/cluster.ini", strcmp(at, "/") ? at : "");
		FILE *f = fopen(path, "re");
		if (f) {
			fclose(f);
			if (strlen(path) >= size)
				return err_set(e, ERR_LIMIT, "the path %.60s... is too long", path);
			memcpy(ret_path, path, strlen(path) + 1);
			return 0;
		}
		if (errno != ENOENT && errno != ENOTDIR)
			return err_sys(e, ERR_IO, errno, "%s", path);
		char *slash = strrchr(at, '/');
		if (!slash || strcmp(at, "/") == 0)
			break;
		slash[slash == at] = 0;
	}
	return err_set(e, ERR_NOT_FOUND,
		       "no cluster.ini in this directory or its parents; specify one with -c FILE, "
		       "or create a cluster with 'drover up'");
}
