#include "console/cluster/reach.h"

#include "common/rpc_refusal.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>

#define ASK_MS 500
#define EXPLAIN_MS 1000

static bool looks_down(const struct conf_node *node)
{
	struct control_look look = {.state = CONTROL_UNKNOWN};

	/* Over ssh, examining the process would take longer than asking the node. */
	if (node->control == CONF_CONTROL_LOCAL)
		control_of(node)->look(node, &look);
	return look.state == CONTROL_DOWN;
}

/* cluster.ini may have been copied from another machine, where the nodes run. */
static bool any_answers(struct cli *cli, const struct conf_node *const *nodes, size_t n)
{
	json_t *status[CONF_NODES_MAX];
	char why[CONF_NODES_MAX][160];
	struct err e;
	bool any = cluster_ask_nodes(cli, nodes, n, ASK_MS, status, why, &e) != 0;

	for (size_t i = 0; i < n; i++) {
		any |= status[i] != NULL;
		json_decref(status[i]);
	}
	return any;
}

int reach_check(struct cli *cli, uint32_t node, struct err *e)
{
	const struct conf_node *down[CONF_NODES_MAX];
	size_t n = 0;

	for (uint32_t i = 0; i < cli->conf->nodes_n; i++) {
		const struct conf_node *at = &cli->conf->nodes[i];
		if (at->removed || (node && at->id != node))
			continue;
		if (!looks_down(at))
			return 0;
		down[n++] = at;
	}
	if (n == 0 || any_answers(cli, down, n))
		return 0;
	if (node || n == 1)
		return err_set(e, ERR_UNREACHABLE, "%s is down; 'drover start %s' starts it",
			       down[0]->name, down[0]->name);
	return err_set(e, ERR_UNREACHABLE, "all nodes are down; 'drover start all' starts them");
}

int reach_check_key(const struct cli *cli, struct err *e)
{
	unsigned refusals = 0;

	if (!cli->conf || !cli->client)
		return 0;
	for (uint32_t i = 0; i < cli->conf->nodes_n; i++) {
		const struct conf_node *node = &cli->conf->nodes[i];
		struct rpc_conn *conn = client_conn(cli->client, node->id);
		if (!conn || node->removed)
			continue;
		if (rpc_conn_is_up(conn))
			return 0;
		refusals += node->role == CONF_VOTER && rpc_conn_is_refused(conn);
	}
	if (refusals < cluster_majority(cli->conf))
		return 0;
	return err_set(e, ERR_AUTH,
		       "the cluster does not know our key, which may have been replaced or "
		       "revoked; ask an admin for the current files of the user %s",
		       cli->conf->user);
}

/* ERR_NO_QUORUM is not included, because its text already explains the state of the cluster. */
static bool is_about_reach(int code)
{
	return code == ERR_UNREACHABLE || code == ERR_CLOSED || code == ERR_NOT_LEADER;
}

/* Uses its own connections, since the others may still be in use. */
static void ask(struct cli *own, struct err *e)
{
	struct cluster_view *view = malloc(sizeof *view);
	struct err why;
	bool known = true;

	if (view && cluster_ask(own, EXPLAIN_MS, view, &why) == 0) {
		/* If a running node is unreachable, the original network error is more useful. */
		for (uint32_t i = 0; i < view->n; i++)
			known &= view->nodes[i].state != NODE_UNREACHABLE;
		if (known && view->health == HEALTH_NO_QUORUM)
			err_set(e, e->code, "%s", view->verdict);
		cluster_view_done(view);
	}
	free(view);
}

void reach_explain(const struct cli *cli, struct err *e)
{
	struct cli own = {.command = cli->command, .quiet = true};
	struct err down;

	if ((is_about_reach(e->code) || e->code == ERR_NO_QUORUM) && reach_check_key(cli, &down)) {
		err_set(e, e->code, "%s", down.text);
		return;
	}
	if (!cli->conf || !is_about_reach(e->code) || cli_interrupted() ||
	    !(own.conf = malloc(sizeof *own.conf)))
		return;
	*own.conf = *cli->conf;
	if (reach_check(&own, 0, &down))
		err_set(e, e->code, "%s", down.text);
	else
		ask(&own, e);
	cli_done(&own);
}
