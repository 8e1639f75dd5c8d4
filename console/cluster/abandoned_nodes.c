#include "console/cluster/abandoned_nodes.h"

#include "console/cluster/control/control.h"

#include <stdio.h>
#include <stdlib.h>

static void read_one(const struct conf_node *node, const char *data, struct abandoned_nodes *list)
{
	char path[CONF_PATH_MAX + 32];
	unsigned id;

	snprintf(path, sizeof path, "%s/given-up", data);
	FILE *f = fopen(path, "re");
	while (f && list->n < CONF_NODES_MAX && fscanf(f, "%u", &id) == 1) {
		if (abandoned_nodes_by(list, id))
			continue;
		list->items[list->n].id = id;
		list->items[list->n++].by = node;
	}
	if (f)
		fclose(f);
}

int abandoned_nodes_read(const struct cluster_conf *conf, struct abandoned_nodes *ret_list,
			 struct err *e)
{
	struct agent_conf *agent = malloc(sizeof *agent);
	char path[CONF_PATH_MAX + 32];
	struct err ignored;

	if (!agent)
		return err_set(e, ERR_NOMEM, "no memory to read agent.ini");
	ret_list->n = 0;
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		const struct conf_node *node = &conf->nodes[i];
		if (!conf_is_here(node))
			continue;
		control_path(node, CONTROL_INI_FILE, path, sizeof path);
		if (agent_conf_load(path, agent, &ignored) == 0)
			read_one(node, agent->data, ret_list);
	}
	free(agent);
	return 0;
}

const struct conf_node *abandoned_nodes_by(const struct abandoned_nodes *list, uint32_t id)
{
	for (uint32_t i = 0; i < list->n; i++) {
		if (list->items[i].id == id)
			return list->items[i].by;
	}
	return NULL;
}
