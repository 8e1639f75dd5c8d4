#include "console/cluster/compose.h"

#include "common/config/ini_edit.h"
#include "common/container_address.h"
#include "console/cluster/control/container.h"
#include "console/cluster/control/container_network.h"
#include "console/cluster/control/engine.h"
#include "console/cluster/make_cluster.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void compose_path(const struct cluster_conf *c, char *ret_path, size_t size)
{
	snprintf(ret_path, size, "%s/compose.yaml", c->dir);
}

static const char compose_head[] =
	"# Compose file for the cluster's containers; see drover-containers(7).\n"
	"# 'drover up' runs the same containers without Compose; other commands work with both.\n"
	"# Set resource limits here for Compose, or as 'options' in cluster.ini for drover.\n";

static void put_image(struct buf *b, const char *image)
{
	json_t *text = json_string(image[0] ? image : CONF_IMAGE);
	char *quoted = json_dumps(text, JSON_ENCODE_ANY);

	buf_printf(b, "    image: %s\n", quoted ? quoted : "");
	free(quoted);
	json_decref(text);
}

/* Ends inside `environment`, so that more variables can follow. */
static void put_head(struct buf *b, const struct conf_node *node)
{
	/* The directory's owner, as container_give_dir will find it. */
	struct engine_user user = geteuid() ? engine_user(geteuid(), getegid())
					    : engine_user(CONTAINER_UID, CONTAINER_UID);
	char name[CONTAINER_NAME_MAX], mac[CONTAINER_MAC_MAX];

	container_name(node, name);
	buf_printf(b, "  %s:\n", node->name);
	put_image(b, node->image);
	if (container_mac(node, mac)[0])
		buf_printf(b, "    mac_address: \"%s\"\n", mac);
	buf_printf(b,
		   "    container_name: %s\n"
		   "    hostname: %s\n"
		   "    user: \"%u:%u\"\n"
		   "%s"
		   "    restart: unless-stopped\n"
		   "    security_opt: [no-new-privileges, label=disable]\n",
		   name, node->name, user.uid, user.gid,
		   user.keep_id ? "    userns_mode: keep-id\n" : "");
	buf_printf(b, "    environment:\n      " CONTAINER_NETWORK_VARIABLE ": \"%s\"\n",
		   node->network);
}

static void put_address(struct buf *b, const struct conf_node *node)
{
	buf_printf(b, "    networks:\n      default:\n        ipv4_address: %.*s\n",
		   (int)strcspn(node->peer, ":"), node->peer);
}

static void put_service(struct buf *b, const struct conf_node *node)
{
	char http[CONF_ADDRESS_MAX], mysql[CONF_ADDRESS_MAX];

	make_cluster_listeners(node, http, mysql);
	put_head(b, node);
	buf_printf(b,
		   "      DROVER_LOG_FILE: " CONTROL_LOG_FILE "\n"
		   "    stop_grace_period: 30s\n"
		   "    volumes:\n"
		   "      - ./node%u:" CONTAINER_DIR "\n"
		   "    ports:\n"
		   "      - \"%s:%u\"\n"
		   "      - \"%s:%u\"\n"
		   "      - \"%s:%u\"\n",
		   node->id, node->rpc, conf_address_port(node->rpc), http, conf_address_port(http),
		   mysql, conf_address_port(mysql));
	put_address(b, node);
}

#define PORTS "    ports: ["
#define GRACE "    stop_grace_period: "

static void put_proxy_settings(struct buf *b, const struct conf_proxy *p)
{
	buf_printf(b, PORTS "\"%s:%u\"", p->listen, conf_address_port(p->host.peer));
	if (conf_address_is_on(p->metrics))
		buf_printf(b, ", \"%s:%d\"", p->metrics, CONTAINER_METRICS_PORT);
	buf_printf(b, "]\n" GRACE "%us\n", CONTAINER_GRACE_S(p));
}

static void put_proxy(struct buf *b, const struct conf_proxy *p)
{
	put_head(b, &p->host);
	buf_printf(b,
		   "    command: [drover, proxy]\n"
		   "    healthcheck:\n"
		   "      test: [CMD, drover, proxy, check]\n"
		   "    volumes:\n"
		   "      - ./proxies/%s:" CONTAINER_DIR "\n",
		   p->host.name);
	put_proxy_settings(b, p);
	put_address(b, &p->host);
}

int compose_write(const struct cluster_conf *c, struct err *e)
{
	char path[CONF_PATH_MAX + 32], subnet[32], range[32];
	struct buf b;

	buf_init(&b, INI_EDIT_BYTES_MAX);
	buf_printf(&b, "%sservices:\n", compose_head);
	for (uint32_t i = 0; i < c->nodes_n; i++)
		put_service(&b, &c->nodes[i]);
	container_network_subnet(&c->nodes[0], subnet);
	buf_printf(&b,
		   "networks:\n"
		   "  default:\n"
		   "    name: %s\n"
		   "    ipam:\n"
		   "      config:\n"
		   "        - subnet: %s\n",
		   c->id, subnet);
	container_network_range(&c->nodes[0], range);
	if (range[0])
		buf_printf(&b, "          ip_range: %s\n", range);
	compose_path(c, path, sizeof path);
	int rc = ini_edit_write(path, &b, e);
	buf_done(&b);
	return rc;
}

static bool begins(struct slice line, const char *start)
{
	return line.n > strlen(start) && memcmp(line.p, start, strlen(start)) == 0;
}

/* Appends a line of a service, or what takes its place. */
static void put_line(struct buf *b, struct slice line, const struct conf_node *node,
		     const struct conf_proxy *proxy, enum compose_change change)
{
	if (change == COMPOSE_IMAGE && begins(line, "    image: "))
		put_image(b, node->image);
	else if (proxy && begins(line, PORTS))
		put_proxy_settings(b, proxy);
	else if (change != COMPOSE_REMOVE && !(proxy && begins(line, GRACE)))
		buf_append(b, line.p, line.n);
}

static int edit(const struct cluster_conf *c, const struct conf_node *node,
		const struct conf_proxy *proxy, enum compose_change change, struct err *e)
{
	char path[CONF_PATH_MAX + 32], service[LINK_NAME_MAX + 8];
	bool inside = false, found = false;
	struct buf was, now;

	compose_path(c, path, sizeof path);
	if (access(path, F_OK))
		return 0;
	snprintf(service, sizeof service, "  %s:\n", node->name);
	buf_init(&was, INI_EDIT_BYTES_MAX);
	buf_init(&now, INI_EDIT_BYTES_MAX);
	int rc = ini_edit_read(path, &was, e);
	for (struct slice rest = buf_slice(&was); rest.n > 0;) {
		struct slice line = ini_edit_line(&rest);
		/* A service's block ends at the next line that is indented no deeper than its
		 * name. */
		if (line.n > 2 && (line.p[0] != ' ' || line.p[2] != ' '))
			inside = slice_eq(line, slice_str(service));
		if (change == COMPOSE_ADD && slice_eq(line, slice_str("networks:\n")))
			put_service(&now, node);
		found |= inside;
		if (proxy && !found && slice_eq(line, slice_str("networks:\n")))
			put_proxy(&now, proxy);
		if (inside)
			put_line(&now, line, node, proxy, change);
		else
			buf_append(&now, line.p, line.n);
	}
	if (rc == 0)
		rc = ini_edit_write(path, &now, e);
	buf_done(&was);
	buf_done(&now);
	return rc;
}

int compose_change(const struct cluster_conf *c, const struct conf_node *node,
		   enum compose_change change, struct err *e)
{
	return edit(c, node, NULL, change, e);
}

int compose_set_proxy(const struct cluster_conf *c, const struct conf_proxy *p, struct err *e)
{
	return edit(c, &p->host, p, COMPOSE_IMAGE, e);
}

bool compose_has_service(const struct cluster_conf *c, const char *name)
{
	char path[CONF_PATH_MAX + 32], service[LINK_NAME_MAX + 8];
	struct buf b;

	compose_path(c, path, sizeof path);
	snprintf(service, sizeof service, "\n  %s:", name);
	buf_init(&b, INI_EDIT_BYTES_MAX);
	bool has = ini_edit_read(path, &b, NULL) == 0 && strstr(buf_str(&b), service);
	buf_done(&b);
	return has;
}
