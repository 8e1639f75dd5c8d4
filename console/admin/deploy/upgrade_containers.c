#include "console/admin/deploy/upgrade_containers.h"

#include "console/cluster/compose.h"
#include "common/config/ini_edit.h"
#include "console/cluster/restart_nodes.h"
#include "console/cluster/control/container_network.h"
#include "console/cluster/control/container_run.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>

static bool has(const struct conf_node *node, const char *image)
{
	return strcmp(node->image[0] ? node->image : CONF_IMAGE, image) == 0;
}

/* Sets the nodes' image in cluster.ini and compose.yaml. Only drover and Compose use that
 * setting. */
static int name_image(const struct cluster_conf *conf, const struct node_set *set,
		      const char *image, struct err *e)
{
	const struct ini_setting setting = {"image", image};
	struct buf was, now;
	char section[32];

	buf_init(&was, INI_EDIT_BYTES_MAX);
	int rc = ini_edit_read(conf->path, &was, e);
	for (uint32_t i = 0; rc == 0 && i < set->n; i++) {
		snprintf(section, sizeof section, "node %u", set->nodes[i]->id);
		buf_init(&now, INI_EDIT_BYTES_MAX);
		ini_edit_set(&now, buf_slice(&was), section, &setting, 1);
		buf_done(&was);
		was = now;
	}
	if (rc == 0)
		rc = ini_edit_write(conf->path, &was, e);
	buf_done(&was);
	for (uint32_t i = 0; rc == 0 && i < set->n; i++) {
		struct conf_node *node = (struct conf_node *)(uintptr_t)set->nodes[i];
		snprintf(node->image, sizeof node->image, "%s", image);
		rc = compose_change(conf, node, COMPOSE_IMAGE, e);
	}
	return rc;
}

static int show(const struct node_set *set, const char *image)
{
	for (uint32_t i = 0; i < set->n; i++)
		printf("%s: would %s\n", set->nodes[i]->name,
		       has(set->nodes[i], image) ? "be recreated if the image was rebuilt"
						 : "get this image and be restarted");
	return EXIT_DONE;
}

int upgrade_containers(struct cli *cli, struct node_set *set, const char *image)
{
	struct err e = {0};
	int code;

	for (uint32_t i = 0; i < set->n; i++) {
		if (set->nodes[i]->control != CONF_CONTROL_CONTAINER)
			return cli_usage(cli,
					 "%s is not a container; upgrade such nodes separately",
					 set->nodes[i]->name);
	}
	/* Tests the image while all nodes still run, so that a wrong image does no harm. */
	for (uint32_t i = 0; i < set->n && !cli->dry_run; i++) {
		if (container_try(set->nodes[i], image, &e))
			return cli_fail(cli, &e);
	}
	container_network_warn(cli->conf);
	if (cli->dry_run)
		return show(set, image);
	/* Asks before editing any file, so that nothing has changed if the user declines. */
	if (!restart_consent(cli, set, "upgrade", &code))
		return code;
	cli->yes = true;
	if (name_image(cli->conf, set, image, &e))
		return cli_fail(cli, &e);
	return restart_nodes(cli, set, "upgrade", false);
}
