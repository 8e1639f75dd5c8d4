#include "console/testing/faults/reconnect.h"

#include "common/clock.h"
#include "console/cli/cli.h"
#include "console/cluster/control/container.h"
#include "console/cluster/problems.h"

#define ASK_MS 500
#define ANSWER_MS 10000
#define REJOIN_MS 5000 /* for the nodes that have just been reconnected */
#define POLL_MS 100

static void await_answer(struct cli *cli, const struct conf_node *node)
{
	uint64_t deadline_ms = clock_mono_ms() + ANSWER_MS;
	json_t *status;
	char why[1][160];
	struct err e;

	while (!cli_interrupted() && clock_mono_ms() < deadline_ms) {
		if (cluster_ask_nodes(cli, &node, 1, ASK_MS, &status, why, &e))
			return;
		json_decref(status);
		if (status)
			return;
		cli_sleep_ms(POLL_MS);
	}
}

static int reconnect(struct cli *cli, const struct conf_node *node, struct err *e)
{
	int rc = container_connect(node, e);

	if (rc)
		return rc;
	fprintf(stderr, "%s is reconnected to network %s\n", node->name, node->network);
	/* A connection that was forwarded to its old address would stay silent. */
	cli_disconnect(cli);
	await_answer(cli, node);
	return 0;
}

/* Whether the node is a voter that knows a leader, and the other such voters are no majority. */
static bool quorum_needs(const struct cluster_view *view, const struct conf_node *node)
{
	unsigned others = 0;
	bool takes_part = false;

	for (const struct cluster_node *n = view->nodes; n < view->nodes + view->n; n++) {
		const struct group_status *meta = node_group(n, 0);
		if (n->conf->role != CONF_VOTER || !meta || !meta->leader ||
		    node_has_problem(n, "no_leader"))
			continue;
		takes_part |= n->conf->id == node->id;
		others += n->conf->id != node->id;
	}
	return takes_part && others < cluster_majority(view->conf);
}

/* Changing the address disconnects the container for a moment. */
static int restore_address(struct cli *cli, const struct conf_node *node, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + REJOIN_MS;

	do {
		struct cluster_view *view = cluster_look(cli, ASK_MS, e);
		if (!view)
			return e->code;
		bool needed = quorum_needs(view, node);
		cluster_view_free(view);
		if (!needed)
			return reconnect(cli, node, e);
		cli_sleep_ms(POLL_MS);
	} while (!cli_interrupted() && clock_mono_ms() < deadline_ms);
	fprintf(stderr,
		"%s works at another address in network %s, and keeps it because the quorum "
		"depends on it\n",
		node->name, node->network);
	return 0;
}

int reconnect_containers(struct cli *cli, const struct node_set *set, struct err *e)
{
	const struct cluster_conf *conf = cli->conf;
	struct node_set moved = {0};
	int rc = 0;

	for (uint32_t i = 0; rc == 0 && i < (set->n ? set->n : conf->nodes_n); i++) {
		const struct conf_node *node = set->n ? set->nodes[i] : &conf->nodes[i];
		enum container_link link = CONTAINER_LINK_OK;
		if (node->control == CONF_CONTROL_CONTAINER)
			rc = container_link(node, &link, e);
		if (link == CONTAINER_LINK_MOVED)
			moved.nodes[moved.n++] = node;
		else if (link == CONTAINER_LINK_DISCONNECTED)
			rc = reconnect(cli, node, e);
	}
	for (uint32_t i = 0; rc == 0 && i < moved.n; i++)
		rc = restore_address(cli, moved.nodes[i], e);
	return rc;
}
