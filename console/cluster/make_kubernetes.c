#include "console/cluster/make_kubernetes.h"

#include "common/file.h"
#include "common/tls/cert.h"
#include "common/durable.h"
#include "console/cluster/make_node.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_ROOM (CONF_PATH_MAX + 32)
#define LABEL_MAX 63 /* RFC 1123; namespaces are such labels */

static const char kubernetes_yaml[] = {
#embed "console/cluster/kubernetes.yaml" suffix(, )
	0};

/* --- what Kubernetes allows --- */

void kubernetes_name(const char *dir, char ret_name[KUBERNETES_NAME_MAX])
{
	const char *base = strrchr(dir, '/');
	size_t n = 0;

	base = base ? base + 1 : dir;
	if (!isascii(base[0]) || !isalpha((unsigned char)base[0]))
		ret_name[n++] = 'c';
	for (; *base && n < KUBERNETES_NAME_MAX - 1; base++) {
		bool fine = isascii(*base) && isalnum((unsigned char)*base);
		if (fine)
			ret_name[n++] = (char)tolower((unsigned char)*base);
		else if (ret_name[n - 1] != '-')
			ret_name[n++] = '-';
	}
	while (ret_name[n - 1] == '-')
		n--;
	ret_name[n] = 0;
}

static bool is_label(const char *text)
{
	size_t n = strlen(text);

	return n > 0 && n <= LABEL_MAX &&
	       strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-") == n && text[0] != '-' &&
	       text[n - 1] != '-';
}

/* "10Gi", "1.5Ti", "500M"; not 0. */
static bool is_quantity(const char *text)
{
	static const char *const units[] = {"",	  "k",	"M",  "G",  "T",  "P", "E",
					    "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"};
	size_t whole = strspn(text, "0123456789"), n = whole;

	if (text[n] == '.')
		n += 1 + strspn(text + n + 1, "0123456789");
	if (whole == 0 || text[n - 1] == '.' || strspn(text, "0.") == n)
		return false;
	for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
		if (strcmp(text + n, units[i]) == 0)
			return true;
	}
	return false;
}

static bool is_image(const char *text)
{
	size_t n = strlen(text);

	return n > 0 && n < CONF_TEXT_MAX && isalnum((unsigned char)text[0]) &&
	       strspn(text,
		      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._/:@-") == n;
}

int kubernetes_check_namespace(const char *namespace, struct err *e)
{
	if (!namespace || is_label(namespace))
		return 0;
	return err_set(e, ERR_INVALID,
		       "--namespace takes up to 63 lowercase letters, digits and '-', not '%.80s'",
		       namespace);
}

static int check(const struct kubernetes_options *o, struct err *e)
{
	int rc = make_cluster_check(&o->cluster, e);

	if (rc == 0)
		rc = kubernetes_check_namespace(o->namespace, e);
	if (rc)
		return rc;
	if (!is_quantity(o->storage))
		return err_set(e, ERR_INVALID, "--storage must look like 10Gi, not '%.80s'",
			       o->storage);
	if (!is_image(o->cluster.image))
		return err_set(e, ERR_INVALID,
			       "--image must look like registry/name:tag, not '%.80s'",
			       o->cluster.image);
	return 0;
}

/* --- the cluster, from outside and from inside --- */

static void fill_outside(struct cluster_conf *c, const struct make_options *o)
{
	kubernetes_name(c->dir, c->id);
	c->shards = (uint32_t)o->shards;
	c->initial_mysql_defaults = o->mysql_defaults || o->mysql_compat;
	c->initial_mysql_compat = o->mysql_compat != NULL;
	c->tls.use = CONF_TLS_YES;
	snprintf(c->path, sizeof c->path, "%.1000s/cluster.ini", c->dir);
	snprintf(c->user, sizeof c->user, "admin");
	snprintf(c->user_key, sizeof c->user_key, "%.1000s/keys/admin.key", c->dir);
	snprintf(c->tls.ca_key, sizeof c->tls.ca_key, "%.1000s/keys/ca.key", c->dir);
	snprintf(c->tls.ca, sizeof c->tls.ca, "%.1000s/keys/ca.crt", c->dir);
	snprintf(c->tls.cert, sizeof c->tls.cert, "%.1000s/keys/admin.crt", c->dir);
	c->nodes_n = (uint32_t)o->nodes;
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		struct conf_node *node = &c->nodes[i];
		*node = (struct conf_node){.id = i + 1, .control = CONF_CONTROL_NONE};
		snprintf(node->name, sizeof node->name, "n%u", i + 1);
		snprintf(node->peer, sizeof node->peer, "%.40s-%u.%.40s-nodes:%d", c->id, i, c->id,
			 KUBERNETES_PEER_PORT);
		snprintf(node->rpc, sizeof node->rpc, "127.0.0.1:%u", KUBERNETES_RPC_PORT + i + 1);
	}
}

/* Changes the paths and RPC addresses to those that apply inside the Pods. */
static void move_inside(struct cluster_conf *c)
{
	snprintf(c->dir, sizeof c->dir, KUBERNETES_KEYS);
	snprintf(c->user_key, sizeof c->user_key, KUBERNETES_KEYS "/admin.key");
	snprintf(c->tls.ca_key, sizeof c->tls.ca_key, KUBERNETES_KEYS "/ca.key");
	snprintf(c->tls.ca, sizeof c->tls.ca, KUBERNETES_KEYS "/ca.crt");
	snprintf(c->tls.cert, sizeof c->tls.cert, KUBERNETES_KEYS "/admin.crt");
	for (uint32_t i = 0; i < c->nodes_n; i++)
		snprintf(c->nodes[i].rpc, sizeof c->nodes[i].rpc, "%.40s-%u.%.40s-nodes:%d", c->id,
			 i, c->id, KUBERNETES_RPC_PORT);
}

/* --- the files --- */

#define FILES_OF_CLUSTER 6

/* Returns the i-th file in order of creation, cluster.ini last. */
static bool path_of(const struct cluster_conf *c, uint32_t i, char ret_path[PATH_ROOM])
{
	char yaml[PATH_ROOM];
	const char *const own[FILES_OF_CLUSTER] = {c->user_key, c->tls.ca_key, c->tls.ca,
						   c->tls.cert, yaml,	       c->path};

	snprintf(yaml, sizeof yaml, "%s/kubernetes.yaml", c->dir);
	if (i < c->nodes_n)
		snprintf(ret_path, PATH_ROOM, "%s/keys/n%u.key", c->dir, i + 1);
	else if (i < c->nodes_n + FILES_OF_CLUSTER)
		snprintf(ret_path, PATH_ROOM, "%s", own[i - c->nodes_n]);
	return i < c->nodes_n + FILES_OF_CLUSTER;
}

static int refuse_existing(const struct cluster_conf *c, struct err *e)
{
	char path[PATH_ROOM];

	for (uint32_t i = 0; path_of(c, i, path); i++) {
		if (access(path, F_OK) == 0)
			return err_set(e, ERR_EXISTS, "%s already exists; nothing was changed",
				       path);
	}
	return 0;
}

static void remove_made(const struct cluster_conf *c)
{
	char path[PATH_ROOM];

	for (uint32_t i = 0; path_of(c, i, path); i++)
		unlink(path);
	snprintf(path, sizeof path, "%s/keys", c->dir);
	rmdir(path);
}

static int make_keys(struct cluster_conf *c, struct err *e)
{
	struct cert_request admin = {.kind = LINK_USER, .for_s = CERT_S};
	uint8_t key[LINK_KEY_BYTES];
	char path[PATH_ROOM];

	snprintf(path, sizeof path, "%s/keys", c->dir);
	if (mkdir(path, 0700) < 0 && errno != EEXIST)
		return err_sys(e, ERR_IO, errno, "cannot create directory %s", path);
	int rc = make_cluster_key(c->user_key, key, e);
	for (uint32_t i = 0; rc == 0 && i < c->nodes_n; i++) {
		path_of(c, i, path);
		rc = make_cluster_key(path, c->nodes[i].key, e);
	}
	if (rc == 0)
		rc = make_authority(c, e);
	memcpy(admin.name, c->user, sizeof admin.name);
	return rc ? rc : cert_issue_file(c->id, c->tls.ca_key, &admin, c->user_key, c->tls.cert, e);
}

/* --- kubernetes.yaml --- */

/* Writes a text as the value `name` of a Secret, without the comments of ini files. All these texts
 * are ours: printable, and no line begins with a space. */
static void put_text(FILE *f, const char *name, const char *text)
{
	fprintf(f, "  %s: |\n", name);
	while (*text) {
		int n = (int)strcspn(text, "\n");
		if (n > 0 && text[0] != '#')
			fprintf(f, "    %.*s\n", n, text);
		text += n + (text[n] == '\n');
	}
}

static int put_file(FILE *f, const char *name, const char *path, struct err *e)
{
	char text[CERT_PEM_MAX + 1];

	if (file_read_text(path, text, sizeof text) < 0)
		return err_sys(e, ERR_IO, errno, "%s", path);
	put_text(f, name, text);
	explicit_bzero(text, sizeof text);
	return 0;
}

static int put_inside(FILE *f, const struct cluster_conf *c, struct err *e)
{
	struct cluster_conf *inside = malloc(sizeof *inside);
	char *text = NULL;
	size_t n = 0;
	FILE *to = open_memstream(&text, &n);
	int rc = inside && to ? 0 : err_set(e, ERR_NOMEM, "no memory for kubernetes.yaml");

	if (rc == 0) {
		*inside = *c;
		move_inside(inside);
		rc = cluster_conf_write(to, inside, e);
	}
	if (to)
		fclose(to);
	if (rc == 0)
		put_text(f, "cluster.ini", text);
	free(text);
	free(inside);
	return rc;
}

static int put_keys(FILE *f, const struct cluster_conf *c, struct err *e)
{
	char path[PATH_ROOM], name[16];
	int rc = put_inside(f, c, e);

	if (rc == 0)
		rc = put_file(f, "ca.crt", c->tls.ca, e);
	if (rc == 0)
		rc = put_file(f, "ca.key", c->tls.ca_key, e);
	if (rc == 0)
		rc = put_file(f, "admin.key", c->user_key, e);
	for (uint32_t i = 0; rc == 0 && i < c->nodes_n; i++) {
		snprintf(name, sizeof name, "n%u.key", i + 1);
		path_of(c, i, path);
		rc = put_file(f, name, path, e);
	}
	return rc;
}

/* Writes what stands for @word@ in the text. */
static int put_word(FILE *f, const char *word, size_t n, const struct kubernetes_options *o,
		    const struct cluster_conf *c, struct err *e)
{
	const char *namespace = o->namespace ? o->namespace : "default";

	if (strncmp(word, "name", n) == 0)
		fputs(c->id, f);
	else if (strncmp(word, "namespace", n) == 0)
		fputs(namespace, f);
	else if (strncmp(word, "nodes", n) == 0)
		fprintf(f, "%u", c->nodes_n);
	else if (strncmp(word, "storage", n) == 0)
		fputs(o->storage, f);
	else if (strncmp(word, "image", n) == 0)
		fprintf(f, "\"%s\"", o->cluster.image);
	else {
		assert(strncmp(word, "keys", n) == 0);
		return put_keys(f, c, e);
	}
	return 0;
}

static int write_yaml(const struct kubernetes_options *o, const struct cluster_conf *c,
		      struct err *e)
{
	char path[PATH_ROOM];
	const char *at = kubernetes_yaml;
	int rc = 0;

	snprintf(path, sizeof path, "%s/kubernetes.yaml", c->dir);
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	FILE *f = fd < 0 ? NULL : fdopen(fd, "w");
	if (!f)
		return err_sys(e, ERR_IO, errno, "%s", path);
	while (rc == 0 && *at) {
		size_t n = strcspn(at, "@");
		fwrite(at, 1, n, f);
		at += n;
		if (*at != '@')
			continue;
		n = strcspn(++at, "@");
		rc = put_word(f, at, n, o, c, e);
		at += n + 1;
	}
	return durable_close(f, rc, path, e);
}

int make_kubernetes(const struct kubernetes_options *o, struct cluster_conf *ret_conf,
		    struct err *e)
{
	struct cluster_conf *c = calloc(1, sizeof *c);
	int rc;

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory to create a cluster");
	rc = check(o, e);
	if (rc == 0)
		rc = make_cluster_dir(o->cluster.dir, c->dir, e);
	if (rc == 0) {
		fill_outside(c, &o->cluster);
		rc = refuse_existing(c, e);
	}
	if (rc)
		goto out;
	rc = make_keys(c, e);
	if (rc == 0)
		rc = write_yaml(o, c, e);
	if (rc == 0)
		rc = make_cluster_write(c, e);
	if (rc)
		remove_made(c);
	else
		*ret_conf = *c;
out:
	free(c);
	return rc;
}
