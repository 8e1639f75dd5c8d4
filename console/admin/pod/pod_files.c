#include "console/admin/pod/pod_files.h"

#include "common/tls/cert_key.h"
#include "common/durable.h"
#include "common/config/ini_edit.h"
#include "console/cluster/make_kubernetes.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_ROOM (CONF_PATH_MAX + 32)
#define KEY_PEM_MAX 1024

/* --- certificates --- */

/* Writes the TLS key to http.key for the HTTP server, which needs a file. Other connections derive
 * that key from node.key. */
static int write_http_key(const struct pod *p, struct err *e)
{
	char pem[KEY_PEM_MAX], path[PATH_ROOM];

	snprintf(path, sizeof path, "%s/node.key", p->dir);
	int rc = cert_key_pem(path, pem, sizeof pem, e);
	snprintf(path, sizeof path, "%s/http.key", p->dir);
	if (rc == 0)
		rc = cert_save(path, pem, e);
	explicit_bzero(pem, sizeof pem);
	return rc;
}

static int copy_certificate(const struct pod *p, const char *from, const char *name, struct err *e)
{
	char pem[CERT_CHAIN_MAX], path[PATH_ROOM];
	int rc = cert_load(from, pem, e);

	snprintf(path, sizeof path, "%s/%s", p->dir, name);
	return rc ? rc : cert_save(path, pem, e);
}

int pod_files_certify(const struct pod *p, const char *node_name, struct err *e)
{
	static const char *const domains[] = {"", ".svc", ".svc.cluster.local"};
	const struct cluster_conf *c = p->cli->conf;
	struct cert_request r = {
		.kind = LINK_NODE, .for_s = CERT_S, .hosts = {p->peer}, .names = c->tls.names};
	char names[CERT_HOSTS][3 * POD_NAME_MAX], key[PATH_ROOM], cert[PATH_ROOM];
	size_t n = 1;

	snprintf(r.name, sizeof r.name, "%s", node_name);
	snprintf(names[n], sizeof names[n], "%s:0", p->set);
	r.hosts[n] = names[n];
	n++;
	for (size_t i = 0; p->namespace[0] && i < 3; i++) {
		snprintf(names[n], sizeof names[n], "%s.%s%s:0", p->set, p->namespace, domains[i]);
		r.hosts[n] = names[n];
		n++;
		snprintf(names[n], sizeof names[n], "%.*s.%s%s:0", (int)strcspn(p->peer, ":"),
			 p->peer, p->namespace, domains[i]);
		r.hosts[n] = names[n];
		n++;
	}
	snprintf(key, sizeof key, "%s/node.key", p->dir);
	snprintf(cert, sizeof cert, "%s/node.crt", p->dir);
	int rc = copy_certificate(p, c->tls.ca, "ca.crt", e);
	if (rc == 0)
		rc = cert_issue_file(c->id, c->tls.ca_key, &r, key, cert, e);
	if (rc == 0)
		rc = copy_certificate(p, cert, "http.crt", e);
	return rc ? rc : write_http_key(p, e);
}

/* --- agent.ini --- */

/* A line without its comment, newline and surrounding space. */
static void read_line(struct slice line, char ret_text[CONF_LINE_MAX + 2])
{
	const char *text = (const char *)line.p;
	size_t n = line.n;

	while (n > 0 && strchr(" \t\r\n", text[n - 1]))
		n--;
	while (n > 0 && strchr(" \t", text[0])) {
		text++;
		n--;
	}
	snprintf(ret_text, CONF_LINE_MAX + 2, "%.*s", (int)n, text);
	if (ret_text[0] == '#' || ret_text[0] == ';')
		ret_text[0] = 0;
}

/* Whether the section defines the node's identity: [node], [peer], [user] or [tls]. */
static bool is_identity(const char *section)
{
	size_t n = strcspn(section, " ");

	return (n == 4 && (strncmp(section, "node", n) == 0 || strncmp(section, "peer", n) == 0 ||
			   strncmp(section, "user", n) == 0)) ||
	       strcmp(section, "tls") == 0;
}

/* Sets one line's key in the text, which is replaced. */
static int set_line(struct buf *text, const char *section, char *line, struct err *e)
{
	char *value = strchr(line, '=');
	struct buf next;

	if (!value || !section[0])
		return err_set(
			e, ERR_CONFIG,
			"settings.ini: '%s' is neither a [section] nor a key = value inside one",
			line);
	size_t n = (size_t)(value - line);
	while (n > 0 && strchr(" \t", line[n - 1]))
		n--;
	line[n] = 0;
	const struct ini_setting s = {line, value + 1 + strspn(value + 1, " \t")};
	buf_init(&next, INI_EDIT_BYTES_MAX);
	ini_edit_set(&next, buf_slice(text), section, &s, 1);
	buf_done(text);
	*text = next;
	return 0;
}

static int apply_settings(struct buf *text, struct err *e)
{
	char line[CONF_LINE_MAX + 2], section[CONF_LINE_MAX + 2] = "";
	const char *path = KUBERNETES_KEYS "/settings.ini";
	struct buf settings;
	int rc = 0;

	if (access(path, F_OK) != 0)
		return 0;
	buf_init(&settings, INI_EDIT_BYTES_MAX);
	rc = ini_edit_read(path, &settings, e);
	for (struct slice rest = buf_slice(&settings); rc == 0 && rest.n > 0;) {
		read_line(ini_edit_line(&rest), line);
		if (line[0] == '[') {
			snprintf(section, sizeof section, "%.*s", (int)strcspn(line + 1, "]"),
				 line + 1);
			if (is_identity(section))
				rc = err_set(e, ERR_CONFIG,
					     "settings.ini: [%s] is specific to each node and "
					     "cannot be set here",
					     section);
		} else if (line[0]) {
			rc = set_line(text, section, line, e);
		}
	}
	buf_done(&settings);
	return rc;
}

/* Writes the text to a temporary file, and renames that to agent.ini only if it is valid. */
static int replace(const struct pod *p, struct buf *text, struct err *e)
{
	char next[PATH_ROOM], path[PATH_ROOM];
	struct agent_conf *check = malloc(sizeof *check);

	snprintf(path, sizeof path, "%s/agent.ini", p->dir);
	snprintf(next, sizeof next, "%s/agent.next.ini", p->dir);
	int rc = check ? ini_edit_write(next, text, e)
		       : err_set(e, ERR_NOMEM, "no memory for agent.ini");
	if (rc == 0) {
		rc = agent_conf_load(next, check, e);
		if (rc)
			err_wrap(e, "settings.ini results in an invalid agent.ini");
	}
	if (rc == 0)
		rc = durable_rename(next, path, e);
	if (rc)
		unlink(next);
	free(check);
	return rc;
}

static void fill(const struct pod *p, const struct agent_conf *identity, struct agent_conf *a)
{
	agent_conf_defaults(a);
	snprintf(a->dir, sizeof a->dir, "%s", p->dir);
	a->id = identity->id;
	memcpy(a->name, identity->name, sizeof a->name);
	memcpy(a->cluster_id, identity->cluster_id, sizeof a->cluster_id);
	a->shards = identity->shards;
	a->initial_mysql_defaults = identity->initial_mysql_defaults;
	a->initial_mysql_compat = identity->initial_mysql_compat;
	a->joined = identity->joined;
	a->tls.use = CONF_TLS_YES;
	snprintf(a->peer, sizeof a->peer, "0.0.0.0:%d", KUBERNETES_PEER_PORT);
	snprintf(a->rpc, sizeof a->rpc, "0.0.0.0:%d", KUBERNETES_RPC_PORT);
	snprintf(a->http, sizeof a->http, "0.0.0.0:%d", KUBERNETES_HTTP_PORT);
	snprintf(a->mysql, sizeof a->mysql, "0.0.0.0:%d", KUBERNETES_MYSQL_PORT);
	a->peers_n = identity->peers_n;
	memcpy(a->peers, identity->peers, sizeof a->peers);
	a->users_n = identity->users_n;
	memcpy(a->users, identity->users, sizeof a->users);
}

int pod_files_write(const struct pod *p, const struct agent_conf *identity, struct err *e)
{
	struct agent_conf *a = calloc(1, sizeof *a);
	char *written = NULL;
	size_t n = 0;
	FILE *f = open_memstream(&written, &n);
	struct buf text;
	int rc = a && f ? 0 : err_set(e, ERR_NOMEM, "no memory for agent.ini");

	if (rc == 0) {
		fill(p, identity, a);
		rc = agent_conf_write(f, a, e);
	}
	if (f)
		fclose(f);
	buf_init(&text, INI_EDIT_BYTES_MAX);
	if (rc == 0) {
		buf_append(&text, written, n);
		rc = apply_settings(&text, e);
	}
	if (rc == 0)
		rc = replace(p, &text, e);
	buf_done(&text);
	free(written);
	free(a);
	return rc;
}

/* Resets the keys to mode 0600. When Kubernetes changes a volume's owner, it may give the Pod's
 * group access to all files, and the agent rejects such a key. */
static void close_keys(const struct pod *p)
{
	static const char *const names[] = {"node.key", "http.key"};
	char path[PATH_ROOM];

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		snprintf(path, sizeof path, "%s/%s", p->dir, names[i]);
		chmod(path, 0600);
	}
}

int pod_files_renew(const struct pod *p, struct err *e)
{
	struct agent_conf *a = malloc(sizeof *a);
	char path[PATH_ROOM];

	close_keys(p);
	snprintf(path, sizeof path, "%s/agent.ini", p->dir);
	int rc = a ? agent_conf_load(path, a, e) : err_set(e, ERR_NOMEM, "no memory for %s", path);
	if (rc == 0)
		rc = pod_files_certify(p, a->name, e);
	if (rc == 0)
		rc = pod_files_write(p, a, e);
	free(a);
	return rc;
}
