#include "console/cluster/control/container_run.h"

#include "common/container_address.h"
#include "console/cluster/control/container.h"
#include "console/cluster/control/container_network.h"
#include "console/cluster/control/engine.h"
#include "console/cluster/control/ports.h"

#include <ctype.h>
#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WORDS_MAX 80
/* The quotes allow commas in the path. (--volume is not used, because it allows no colon.) */
#define MOUNT "--mount=type=bind,\"source=%s\",target=" CONTAINER_DIR

static const char *image_of(const struct conf_node *node)
{
	return node->image[0] ? node->image : CONF_IMAGE;
}

/* An image that was made here is in no registry. */
static const char *pull_of(const char *image)
{
	return strncmp(image, "localhost/", 10) == 0 ? "--pull=never" : "--pull=missing";
}

const char *container_ip(const struct conf_node *node, char ret_ip[INET_ADDRSTRLEN])
{
	const char *colon = strrchr(node->peer, ':');
	struct in_addr in;
	int n = snprintf(ret_ip, INET_ADDRSTRLEN, "%.*s", colon ? (int)(colon - node->peer) : 0,
			 node->peer);

	if (n >= INET_ADDRSTRLEN || inet_pton(AF_INET, ret_ip, &in) != 1)
		ret_ip[0] = 0;
	return ret_ip;
}

const char *container_mac(const struct conf_node *node, char ret_mac[CONTAINER_MAC_MAX])
{
	char ip[INET_ADDRSTRLEN];
	uint8_t bytes[4];

	ret_mac[0] = 0;
	/* The prefix is locally administered, and the one that Docker has used for this purpose. */
	if (inet_pton(AF_INET, container_ip(node, ip), bytes) == 1)
		snprintf(ret_mac, CONTAINER_MAC_MAX, "02:42:%02x:%02x:%02x:%02x", bytes[0],
			 bytes[1], bytes[2], bytes[3]);
	return ret_mac;
}

#define PROJECT_MAX (NAME_MAX + 1)

/* The name that Compose derives from the directory with compose.yaml and the nodes' directories. */
static const char *compose_project(const struct conf_node *node, char ret_project[PROJECT_MAX])
{
	const char *end = strrchr(node->dir, '/'), *at = end;
	size_t n = 0;

	while (end && at > node->dir && at[-1] != '/')
		at--;
	for (; at != end && n < PROJECT_MAX - 1; at++) {
		if ((isascii(*at) && isalnum((unsigned char)*at)) || (n > 0 && strchr("_-", *at)))
			ret_project[n++] = (char)tolower((unsigned char)*at);
	}
	ret_project[n] = 0;
	return n ? ret_project : node->network;
}

static int create_network(const struct conf_node *node, const char *subnet, struct err *e)
{
	char range[32], name[PROJECT_MAX], project[PROJECT_MAX + 64];
	/* With these labels, Compose treats the network as one that it has created. */
	const char *args[12] = {"network", "create",
				"--label", "com.docker.compose.network=default",
				"--label", project};
	size_t n = 6;

	snprintf(project, sizeof project, "com.docker.compose.project=%s",
		 compose_project(node, name));
	if (subnet[0]) {
		args[n++] = "--subnet";
		args[n++] = subnet;
	}
	container_network_range(node, range);
	if (range[0]) {
		args[n++] = "--ip-range";
		args[n++] = range;
	}
	args[n] = node->network;
	return engine_run(args, NULL, e);
}

/* One cluster's nodes are started at once, and all need the network. */
static int make_network(const struct conf_node *node, struct err *e)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static char known[CONF_ID_MAX]; /* the network that is there */
	char subnet[32];

	container_network_subnet(node, subnet);
	pthread_mutex_lock(&lock);
	bool exists = strcmp(known, node->network) == 0;
	int rc = exists ? 0 : engine_has_network(node->network, &exists, e);
	bool failed = rc == 0 && !exists && create_network(node, subnet, e) != 0;
	/* Another command may have created it meanwhile. */
	if (failed && (engine_has_network(node->network, &exists, NULL) || !exists))
		rc = err_wrap(e,
			      "cannot create network %s (if another network uses %s, remove it, or "
			      "recreate the cluster with another --subnet)",
			      node->network, subnet[0] ? subnet : "its addresses");
	if (rc == 0)
		memcpy(known, node->network, sizeof known);
	pthread_mutex_unlock(&lock);
	return rc;
}

/* The owner that give_one() sets, so that the agent can read files that root has written into its
 * directory, such as new keys. */
static uid_t dir_uid;
static gid_t dir_gid;
static int give_one(const char *path, const struct stat *st, int kind, struct FTW *where)
{
	(void)kind;
	(void)where;
	return st->st_uid == dir_uid ? 0 : lchown(path, dir_uid, dir_gid);
}

int container_give_dir(const struct conf_node *node, struct stat *ret_dir, struct err *e)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	int failed = 0;

	if (stat(node->dir, ret_dir))
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno, "%s", node->dir);
	if (geteuid() != 0)
		return 0;
	pthread_mutex_lock(&lock);
	if (ret_dir->st_uid == 0)
		ret_dir->st_uid = ret_dir->st_gid = CONTAINER_UID;
	dir_uid = ret_dir->st_uid;
	dir_gid = ret_dir->st_gid;
	if (nftw(node->dir, give_one, 16, FTW_PHYS | FTW_MOUNT))
		failed = errno;
	pthread_mutex_unlock(&lock);
	return failed ? err_sys(e, ERR_IO, failed,
				"cannot give directory %s to the container's user", node->dir)
		      : 0;
}

struct words {
	const char *at[WORDS_MAX];
	size_t n;
	struct buf text; /* of those that are made here; reserved at once, so it never moves */
};

#define WORDS_TEXT_MAX 16384

static void add(struct words *w, const char *word)
{
	if (w->n < WORDS_MAX - 1)
		w->at[w->n++] = word;
}

static void add_made(struct words *w, const char *form, ...) __attribute__((format(printf, 2, 3)));
static void add_made(struct words *w, const char *form, ...)
{
	char *to = (char *)w->text.data + w->text.len;
	size_t room = WORDS_TEXT_MAX - w->text.len;
	va_list ap;

	va_start(ap, form);
	int n = vsnprintf(to, room, form, ap);
	va_end(ap);
	if (n < 0 || (size_t)n >= room)
		return;
	w->text.len += (size_t)n + 1;
	add(w, to);
}

/* Publishes the ports of agent.ini under the same numbers on the host. Only the host port for `rpc`
 * comes from cluster.ini. */
static void add_ports(struct words *w, const struct conf_node *node, const struct agent_conf *a)
{
	int host_n = (int)(strrchr(node->rpc, ':') - node->rpc);
	const char *const served[] = {a->http, a->mysql};

	add_made(w, "--publish=%s:%u", node->rpc, conf_address_port(a->rpc));
	for (size_t i = 0; i < 2; i++) {
		unsigned port = conf_address_port(served[i]);
		if (port)
			add_made(w, "--publish=%.*s:%u:%u", host_n, node->rpc, port, port);
	}
}

/* Adds labels so that Compose treats the container as its own and recreates it from its file. */
static void add_labels(struct words *w, const struct conf_node *node, const char *service)
{
	char project[PROJECT_MAX];

	add_made(w, "--label=com.docker.compose.project=%s", compose_project(node, project));
	/* Compose v2 ignores containers without this one. */
	add(w, "--label=com.docker.compose.config-hash=drover");
	/* docker-compose 1.29 crashes without this one. */
	add(w, "--label=com.docker.compose.version=1.29.2");
	add_made(w, "--label=com.docker.compose.service=%s", service);
	add(w, "--label=com.docker.compose.container-number=1");
	add(w, "--label=com.docker.compose.oneoff=False");
}

static void add_common(struct words *w, const struct conf_node *node, const struct stat *directory)
{
	char name[CONTAINER_NAME_MAX], ip[INET_ADDRSTRLEN], mac[CONTAINER_MAC_MAX];
	struct engine_user user = engine_user(directory->st_uid, directory->st_gid);

	container_name(node, name);
	add(w, "run");
	add(w, "--detach");
	add_made(w, "--name=%s", name);
	add_made(w, "--hostname=%s", node->name);
	add_made(w, "--network=%s", node->network);
	add_made(w, "--env=" CONTAINER_NETWORK_VARIABLE "=%s", node->network);
	if (container_ip(node, ip)[0]) {
		add_made(w, "--ip=%s", ip);
		if (engine_takes_mac())
			add_made(w, "--mac-address=%s", container_mac(node, mac));
	}
	add(w, "--restart=unless-stopped");
	if (user.keep_id)
		add(w, "--userns=keep-id");
	add_made(w, "--user=%u:%u", user.uid, user.gid);
	add(w, "--security-opt=no-new-privileges");
	/* Where SELinux is on, a container may otherwise not read a user's directory. */
	add(w, "--security-opt=label=disable");
	add_made(w, MOUNT, node->dir);
}

static void add_run(struct words *w, const struct conf_node *node, const struct agent_conf *a,
		    const struct stat *directory)
{
	const char *image = image_of(node);

	add_common(w, node, directory);
	add(w, "--stop-timeout=30"); /* an orderly stop can exceed the default of 10 s */
	add(w, "--env=DROVER_LOG_FILE=" CONTROL_LOG_FILE);
	add_labels(w, node, node->name);
	add_ports(w, node, a);
	add(w, pull_of(image));
	for (const char *at = node->options; *at;) {
		size_t n = strcspn(at, " ");
		if (n)
			add_made(w, "%.*s", (int)n, at);
		at += n + (at[n] == ' ');
	}
	add(w, image);
	add(w, "droverd");
}

/* Returns false if the image is not the reason for the failure in `e`. */
static bool explain_image(const char *image, struct err *e)
{
	if (e->code == ERR_INVALID)
		err_set(e, ERR_INVALID,
			"image %s does not contain droverd; 'make image' builds one that does",
			image);
	else if (engine_lacks_local_image(image))
		err_set(e, ERR_NOT_FOUND,
			"image %s not found; build it with 'make image' in drover's sources, or "
			"set 'image' in cluster.ini",
			image);
	else
		return false;
	return true;
}

static void explain_ports(const struct conf_node *node, const struct agent_conf *a, struct err *e)
{
	const char *const published[] = {node->rpc, a->http, a->mysql};
	int host_n = (int)(strrchr(node->rpc, ':') - node->rpc);

	for (size_t i = 0; i < sizeof published / sizeof published[0]; i++) {
		unsigned port = conf_address_port(published[i]);
		if (!port || !address_in_use(published[i]))
			continue;
		err_set(e, ERR_IO,
			"%.*s:%u is in use on this machine; stop the process that uses it, or "
			"recreate the cluster with another --base-port",
			host_n, node->rpc, port);
		return;
	}
}

void container_explain_start(const struct conf_node *node, struct err *e)
{
	struct agent_conf *a = malloc(sizeof *a);
	char path[CONF_PATH_MAX + 32];
	struct err ignored;

	control_path(node, CONTROL_INI_FILE, path, sizeof path);
	if (!explain_image(image_of(node), e) && a && agent_conf_load(path, a, &ignored) == 0)
		explain_ports(node, a, e);
	free(a);
}

bool container_has_image(const struct conf_node *node, const char *id)
{
	const char *args[] = {"image", "inspect", "--format", "{{.Id}}", image_of(node), NULL};
	struct buf said;

	buf_init(&said, 4096);
	bool other =
		engine_run(args, &said, NULL) == 0 && strncmp(buf_str(&said), id, strlen(id)) != 0;
	buf_done(&said);
	return !other;
}

int container_try(const struct conf_node *node, const char *image, struct err *e)
{
	char mount[CONF_PATH_MAX + 64], user[32];
	const char *args[] = {"run",
			      "--rm",
			      "--network=none",
			      "--env=DROVER_CHECK_ISOLATED=1",
			      "--security-opt=label=disable",
			      user,
			      mount,
			      pull_of(image),
			      image,
			      "droverd",
			      "--check",
			      NULL};
	struct stat directory;
	int rc = container_give_dir(node, &directory, e);

	if (rc)
		return rc;
	snprintf(mount, sizeof mount, MOUNT ",readonly", node->dir);
	struct engine_user inside = engine_user(directory.st_uid, directory.st_gid);
	snprintf(user, sizeof user, inside.keep_id ? "--userns=keep-id" : "--user=%u:%u",
		 inside.uid, inside.gid);
	rc = engine_run(args, NULL, e);
	if (rc)
		explain_image(image, e);
	return rc;
}

int container_run(const struct conf_node *node, const struct stat *directory, struct err *e)
{
	struct agent_conf *a = malloc(sizeof *a);
	char path[CONF_PATH_MAX + 32], name[CONTAINER_NAME_MAX];
	struct words w = {0};

	control_path(node, CONTROL_INI_FILE, path, sizeof path);
	buf_init(&w.text, WORDS_TEXT_MAX);
	int rc = a && buf_reserve(&w.text, WORDS_TEXT_MAX)
			 ? agent_conf_load(path, a, e)
			 : err_set(e, ERR_NOMEM, "no memory to start %s", node->name);
	if (rc == 0)
		rc = make_network(node, e);
	if (rc == 0) {
		add_run(&w, node, a, directory);
		rc = engine_run(w.at, NULL, e);
		if (rc) {
			/* podman leaves a container behind that could not be started. */
			container_name(node, name);
			const char *remove[] = {"rm", "--force", name, NULL};
			engine_run(remove, NULL, NULL);
			container_explain_start(node, e);
		}
	}
	free(a);
	buf_done(&w.text);
	return rc;
}

int container_try_proxy(const struct conf_proxy *p, struct err *e)
{
	const char *image = image_of(&p->host);
	const char *args[] = {"run",	      "--rm",	   "--network=none",
			      pull_of(image), image,	   "drover",
			      "proxy",	      "--version", NULL};

	if (engine_run(args, NULL, e) == 0)
		return 0;
	return explain_image(image, e) ? e->code
				       : err_wrap(e, "image %s cannot run a proxy", image);
}

int container_run_proxy(const struct conf_proxy *p, const struct conf_node *node, struct err *e)
{
	const char *image = image_of(&p->host);
	struct words w = {0};
	struct stat directory;
	int rc = container_give_dir(&p->host, &directory, e);

	if (rc)
		return rc;
	buf_init(&w.text, WORDS_TEXT_MAX);
	if (!buf_reserve(&w.text, WORDS_TEXT_MAX))
		return err_set(e, ERR_NOMEM, "no memory to start %s", p->host.name);
	add_common(&w, &p->host, &directory);
	add_labels(&w, node, p->host.name);
	add_made(&w, "--network-alias=%s", p->host.name);
	add_made(&w, "--stop-timeout=%u", CONTAINER_GRACE_S(p));
	add_made(&w, "--publish=%s:%u", p->listen, conf_address_port(p->host.peer));
	if (conf_address_is_on(p->metrics))
		add_made(&w, "--publish=%s:%d", p->metrics, CONTAINER_METRICS_PORT);
	add(&w, "--health-cmd=drover proxy check");
	add(&w, pull_of(image));
	add(&w, image);
	add(&w, "drover");
	add(&w, "proxy");
	rc = engine_run(w.at, NULL, e);
	buf_done(&w.text);
	return rc;
}
