#include "console/cluster/standing.h"

#include "console/cluster/members.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>

#define ASK_MS 1000

/* Returns the node's entry in the other nodes' newest member list, which is where they look for it;
 * its own report is ignored. NULL: there is none, or it has the addresses of cluster.ini. */
static const json_t *other_row(const struct cluster_view *view, const struct cluster_node *node)
{
	const struct cluster_node *newest = NULL;
	const json_t *row;

	/* cluster.ini has the address that is published on this machine. */
	if (node->conf->control == CONF_CONTROL_CONTAINER)
		return NULL;
	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *at = &view->nodes[i];
		if (at != node && at->status &&
		    (!newest || json_field_int(at->status, "members_index") >
					json_field_int(newest->status, "members_index")))
			newest = at;
	}
	row = newest ? members_find(newest->status, node->conf->id) : NULL;
	if (!row || (strcmp(json_field_text(row, "peer"), node->conf->peer) == 0 &&
		     strcmp(json_field_text(row, "rpc"), node->conf->rpc) == 0))
		return NULL;
	return row;
}

const char *standing_elsewhere(const struct cluster_view *view, const struct cluster_node *node)
{
	const json_t *row = other_row(view, node);

	return row ? json_field_text(row, "peer") : NULL;
}

/* --- before deploying --- */

/* Asks the nodes without examining their processes, which may be on distant hosts. */
static int ask(struct cli *cli, struct cluster_view *view, struct err *e)
{
	const struct conf_node *nodes[CONF_NODES_MAX];
	json_t *status[CONF_NODES_MAX];
	char why[CONF_NODES_MAX][160];

	for (uint32_t i = 0; i < cli->conf->nodes_n; i++)
		nodes[i] = &cli->conf->nodes[i];
	int rc = cluster_ask_nodes(cli, nodes, cli->conf->nodes_n, ASK_MS, status, why, e);
	if (rc)
		return rc;
	view->conf = cli->conf;
	view->n = cli->conf->nodes_n;
	for (uint32_t i = 0; i < view->n; i++)
		view->nodes[i] = (struct cluster_node){.conf = nodes[i], .status = status[i]};
	return 0;
}

static bool is_founded(const struct cluster_view *view)
{
	for (uint32_t i = 0; i < view->n; i++) {
		for (unsigned group = 0; group <= view->conf->shards; group++) {
			if (json_field_int(cluster_group(&view->nodes[i], group), "leader_id"))
				return true;
		}
	}
	return false;
}

/* Returns the pid of an agent that answers for this node at another address; 0: there is none. */
static pid_t runs_at(struct cli *cli, const struct conf_node *node, const char *rpc)
{
	const struct client_node there = {node->id, rpc};
	json_t *status = NULL;
	char why[1][160];
	struct err e;
	pid_t pid = 0;

	if (cli_connect_to(cli, &there, 1, 1) == 0 &&
	    cluster_ask_nodes(cli, &node, 1, ASK_MS, &status, why, &e) == 0)
		pid = (pid_t)json_field_int(status, "pid");
	json_decref(status);
	/* Disconnect, so that the next call uses the address in cluster.ini. */
	cli_disconnect(cli);
	return pid;
}

/* If both addresses lead to the same process, the host only has an additional address. */
static int check_old_place(struct cli *cli, const struct conf_node *node, const char *rpc,
			   struct err *e)
{
	pid_t pid = runs_at(cli, node, rpc);
	struct control_look look;

	if (!pid)
		return 0;
	control_of(node)->look(node, &look);
	if (look.pid == pid)
		return 0;
	return err_set(e, ERR_REFUSED,
		       "%s is still running at %s, pid %d; stop that agent first and make sure "
		       "that nothing restarts it; nothing was changed",
		       node->name, rpc, (int)pid);
}

int standing_check(struct cli *cli, const struct node_set *set, bool *ret_founded, struct err *e)
{
	struct cluster_view *view = calloc(1, sizeof *view);
	int rc = view ? ask(cli, view, e) : err_set(e, ERR_NOMEM, "no memory to query the cluster");

	*ret_founded = rc == 0 && is_founded(view);
	for (uint32_t i = 0; rc == 0 && i < view->n; i++) {
		const json_t *row = other_row(view, &view->nodes[i]);
		const char *rpc = json_field_text(row, "rpc");
		for (uint32_t k = 0; row && k < set->n; k++) {
			if (set->nodes[k] == view->nodes[i].conf &&
			    strcmp(rpc, set->nodes[k]->rpc) != 0)
				rc = check_old_place(cli, set->nodes[k], rpc, e);
		}
	}
	if (view)
		cluster_view_done(view);
	free(view);
	return rc;
}

/* --- after starting --- */

static int tell(struct cli *cli, const struct conf_node *node, struct err *e)
{
	struct member_request r = {.op = MEMBER_ADDRESS, .id = node->id};
	json_t *answer = NULL;

	memcpy(r.peer, node->peer, sizeof r.peer);
	memcpy(r.rpc, node->rpc, sizeof r.rpc);
	int rc = members_change(cli, &r, &answer, e);
	json_decref(answer);
	return rc;
}

static void settle_address(struct cli *cli, const struct cluster_view *view,
			   const struct cluster_node *node, struct outcome *o)
{
	const char *name = node->conf->name, *from = standing_elsewhere(view, node);
	struct err e = {0};

	if (!from)
		return;
	if (!cluster_leader(view, 0))
		fprintf(stderr,
			"%s: the other nodes expect it at %s, which cannot be changed without a "
			"quorum; 'drover deploy all' gives them its new address\n",
			name, from);
	else if (tell(cli, node->conf, &e))
		outcome_conclude(o, cli_exit_code(e.code), "failed",
				 "is running, but the other nodes still expect it at %s: %s; "
				 "'drover start %s' retries the update",
				 from, e.text, name);
	else if (!cli->quiet)
		fprintf(stderr, "%s: the other nodes know that it has moved from %s to %s\n", name,
			from, node->conf->peer);
}

static void settle_removed(struct outcome *o)
{
	const char *name = o->node->name;

	outcome_conclude(
		o, EXIT_DONE, "removed",
		"is no longer a member; 'drover member remove %s' removes it from cluster.ini",
		name);
}

/* A node that can be reached only from its own machine cannot have moved. */
static bool is_far(const struct conf_node *node)
{
	return node->control == CONF_CONTROL_SSH || !conf_address_is_loopback(node->peer);
}

void standing_settle(struct cli *cli, struct outcomes *started)
{
	struct cluster_view *view = NULL;
	struct err e;
	bool any = false;

	for (uint32_t i = 0; i < started->n; i++)
		any |= is_far(started->items[i].node);
	if (any)
		view = cluster_look(cli, ASK_MS, &e);
	if (!view)
		return;
	for (uint32_t i = 0; i < started->n; i++) {
		struct outcome *o = &started->items[i];
		if (o->node->removed)
			settle_removed(o);
		for (uint32_t k = 0; k < view->n && o->code == EXIT_DONE; k++) {
			if (view->nodes[k].conf == o->node)
				settle_address(cli, view, &view->nodes[k], o);
		}
	}
	cluster_view_free(view);
}
