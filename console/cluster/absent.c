#include "console/cluster/absent.h"

#include "console/cluster/half_added.h"
#include "console/cluster/members.h"
#include "console/cluster/standing.h"

/* Without a quorum, the verdict already names one command for all stopped nodes. */
static void print_stopped(const struct cluster_view *view, const struct cluster_node *node, FILE *f,
			  const char *eol)
{
	const char *name = node->conf->name;
	bool reported = view->health == HEALTH_NO_QUORUM;

	if (node->lacks == CONTROL_LACKS_FILES)
		fprintf(f,
			"%s: files are missing from %s on its host; 'drover deploy %s' reinstalls "
			"them, and the other nodes restore its data%s",
			name, node->conf->dir, name, eol);
	else if (node->lacks == CONTROL_LACKS_START)
		fprintf(f, "%s: not started since its host rebooted; run 'drover start %s'%s", name,
			name, eol);
	else if (node->state == NODE_DOWN && node->why[0] &&
		 node->conf->control == CONF_CONTROL_NONE)
		fprintf(f, "%s: see its log, fix the cause, and start it on its host%s", name, eol);
	else if (node->state == NODE_DOWN && node->why[0])
		fprintf(f, "%s: see 'drover logs %s', fix the cause, and run 'drover start %s'%s",
			name, name, name, eol);
	else if (!reported && node->conf->control != CONF_CONTROL_NONE)
		fprintf(f, "%s: 'drover %s %s' brings it back%s", name,
			node->state == NODE_PAUSED ? "resume" : "start", name, eol);
}

static void print_unreachable(const struct cluster_node *node, FILE *f, const char *eol)
{
	const char *name = node->conf->name;

	if (node->lacks == CONTROL_LACKS_NETWORK) {
		fprintf(f,
			"%s: its container is running but disconnected from network %s, or has the "
			"wrong address there; 'drover heal %s' reconnects it%s",
			name, node->conf->network, name, eol);
		return;
	}
	fprintf(f, "%s at %s is not responding%s%s%s", name, node->conf->rpc,
		node->why[0] ? ": " : "", node->why, eol);
	if (node->pid)
		fprintf(f, "    its agent is running, pid %d; see 'drover logs %s'%s",
			(int)node->pid, name, eol);
	else if (node->conf->control == CONF_CONTROL_SSH)
		fprintf(f,
			"    ssh cannot reach its host either. When the host is back: 'drover "
			"start %s'. If it moved: update its addresses in cluster.ini and run "
			"'drover deploy %s'. If it is lost: 'drover member remove %s'%s",
			name, name, name, eol);
}

/* Lists nodes whose addition was interrupted, because drover or its machine stopped. */
static void print_half_added(const struct cluster_view *view, FILE *f, const char *eol)
{
	struct half_added h;

	for (unsigned i = 0; half_added_next(view->conf, i, &h); i++) {
		bool known = false, member = false;
		for (uint32_t k = 0; k < view->n; k++) {
			known |= view->nodes[k].status != NULL;
			member |= members_find(view->nodes[k].status, h.node.id) != NULL &&
				  view->nodes[k].conf->id != h.node.id;
		}
		if (known && !member)
			fprintf(f,
				"%s: 'drover member add' was interrupted before the node joined; "
				"'drover member remove %s' cleans up%s",
				h.node.name, h.node.name, eol);
	}
}

void absent_print(const struct cluster_view *view, FILE *f, const char *eol)
{
	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		const char *elsewhere = standing_elsewhere(view, node);
		if (node->state == NODE_DOWN && node->why[0])
			fprintf(f, "%s exited unexpectedly: %s%s", node->conf->name, node->why,
				eol);
		if (elsewhere && node->conf->control == CONF_CONTROL_SSH)
			fprintf(f,
				"%s: its address is %s in cluster.ini but %s on the other nodes; "
				"'drover deploy %s' moves it%s",
				node->conf->name, node->conf->peer, elsewhere, node->conf->name,
				eol);
		else if (node->state == NODE_DOWN || node->state == NODE_PAUSED)
			print_stopped(view, node, f, eol);
		else if (node->state == NODE_UNREACHABLE)
			print_unreachable(node, f, eol);
	}
	print_half_added(view, f, eol);
}
