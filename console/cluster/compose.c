#include "console/cluster/compose.h"

#include "common/config/ini_edit.h"
#include "console/cluster/make_cluster.h"
#include "console/control/container.h"
#include "console/control/engine.h"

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
	json_t *text = json_string(image);
	char *quoted = json_dumps(text, JSON_ENCODE_ANY);

	buf_printf(b, "    image: %s\n", quoted ? quoted : "");
	free(quoted);
	json_decref(text);
}

static void put_service(struct buf *b, const struct conf_node *node)
{
	/* The folder's owner, as container_give_folder will find it. */
	struct engine_user user = geteuid() ? engine_user(geteuid(), getegid())
					    : engine_user(CONTAINER_UID, CONTAINER_UID);
	char name[CONTAINER_NAME_MAX], http[CONF_ADDRESS_MAX], mysql[CONF_ADDRESS_MAX];
	char mac[CONTAINER_MAC_MAX];
	unsigned rpc = conf_address_port(node->rpc);

	container_name(node, name);
	make_cluster_listeners(node, http, mysql);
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
		   "    stop_grace_period: 30s\n"
		   "    security_opt: [no-new-privileges, label=disable]\n"
		   "    environment:\n"
		   "      DROVER_LOG_FILE: " CONTROL_LOG_FILE "\n"
		   "    volumes:\n"
		   "      - ./node%u:" CONTAINER_FOLDER "\n"
		   "    ports:\n"
		   "      - \"%s:%u\"\n"
		   "      - \"%s:%u\"\n"
		   "      - \"%s:%u\"\n"
		   "    networks:\n"
		   "      default:\n"
		   "        ipv4_address: %.*s\n",
		   name, node->name, user.uid, user.gid,
		   user.keep_id ? "    userns_mode: keep-id\n" : "", node->id, node->rpc, rpc, http,
		   conf_address_port(http), mysql, conf_address_port(mysql),
		   (int)strcspn(node->peer, ":"), node->peer);
}

int compose_write(const struct cluster_conf *c, struct err *e)
{
	char path[CONF_PATH_MAX + 32], subnet[32];
	struct buf b;

	buf_init(&b, INI_EDIT_BYTES_MAX);
	buf_printf(&b, "%sservices:\n", compose_head);
	for (uint32_t i = 0; i < c->nodes_n; i++)
		put_service(&b, &c->nodes[i]);
	container_subnet(&c->nodes[0], subnet);
	buf_printf(&b,
		   "networks:\n"
		   "  default:\n"
		   "    name: %s\n"
		   "    ipam:\n"
		   "      config:\n"
		   "        - subnet: %s\n",
		   c->id, subnet);
	compose_path(c, path, sizeof path);
	int rc = ini_edit_write(path, &b, e);
	buf_done(&b);
	return rc;
}

/* Appends a line of a service, or what takes its place. */
static void put_line(struct buf *b, struct slice line, const struct conf_node *node,
		     enum compose_change change)
{
	if (change == COMPOSE_IMAGE && line.n > 11 && memcmp(line.p, "    image: ", 11) == 0)
		put_image(b, node->image);
	else if (change != COMPOSE_REMOVE)
		buf_append(b, line.p, line.n);
}

int compose_change(const struct cluster_conf *c, const struct conf_node *node,
		   enum compose_change change, struct err *e)
{
	char path[CONF_PATH_MAX + 32], service[LINK_NAME_MAX + 8];
	bool inside = false;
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
		/* A service ends where something else begins at its depth, or above. */
		if (line.n > 2 && (line.p[0] != ' ' || line.p[2] != ' '))
			inside = slice_eq(line, slice_str(service));
		if (change == COMPOSE_ADD && slice_eq(line, slice_str("networks:\n")))
			put_service(&now, node);
		if (inside)
			put_line(&now, line, node, change);
		else
			buf_append(&now, line.p, line.n);
	}
	if (rc == 0)
		rc = ini_edit_write(path, &now, e);
	buf_done(&was);
	buf_done(&now);
	return rc;
}
