#include "console/faults/reconnect.h"

#include "common/clock.h"
#include "console/control/container.h"
#include "console/cli/cli.h"

#define ANSWER_MS 10000

static void await_answer(struct cli *cli, const struct conf_node *node)
{
	uint64_t deadline_ms = clock_mono_ms() + ANSWER_MS;
	json_t *status;
	char why[1][160];
	struct err e;

	while (!cli_interrupted() && clock_mono_ms() < deadline_ms) {
		if (cluster_ask_nodes(cli, &node, 1, 500, &status, why, &e))
			return;
		json_decref(status);
		if (status)
			return;
		cli_sleep_ms(100);
	}
}

int reconnect_containers(struct cli *cli, const struct node_set *set, struct err *e)
{
	const struct cluster_conf *conf = cli->conf;
	bool was;

	for (uint32_t i = 0; i < (set->n ? set->n : conf->nodes_n); i++) {
		const struct conf_node *node = set->n ? set->nodes[i] : &conf->nodes[i];
		if (node->control != CONF_CONTROL_CONTAINER)
			continue;
		int rc = container_connect(node, &was, e);
		if (rc && rc != ERR_NOT_FOUND)
			return rc;
		if (rc || !was)
			continue;
		fprintf(stderr, "%s is reconnected to network %s\n", node->name, node->network);
		await_answer(cli, node);
	}
	return 0;
}
