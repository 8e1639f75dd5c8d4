#include "console/cluster/quorum.h"

#include "console/cluster/problems.h"

static bool may_be_working(const struct cluster_node *node)
{
	return node->state == NODE_UNREACHABLE && node->lacks != CONTROL_LACKS_NETWORK;
}

unsigned quorum_responding(const struct cluster_view *view, unsigned group)
{
	unsigned n = 0;

	for (uint32_t i = 0; i < view->n; i++)
		n += view->nodes[i].conf->role == CONF_VOTER && node_group(&view->nodes[i], group);
	return n;
}

const struct cluster_node *quorum_reported_leader(const struct cluster_view *view, unsigned group)
{
	const struct cluster_node *end = view->nodes + view->n;
	const struct group_status *latest = NULL;

	for (const struct cluster_node *node = view->nodes; node < end; node++) {
		const struct group_status *at = node_group(node, group);
		/* A replica only repeats what its source has said. */
		if (at && at->leader && node->conf->role != CONF_REPLICA &&
		    !node_has_problem(node, "no_leader") && (!latest || at->term > latest->term))
			latest = at;
	}
	for (const struct cluster_node *node = view->nodes; latest && node < end; node++) {
		const struct group_status *at = node_group(node, group);
		if (node->conf->id == latest->leader &&
		    (at ? at->role == ROLE_LEADER : may_be_working(node)))
			return node;
	}
	return NULL;
}

enum quorum_evidence quorum_of_group(const struct cluster_view *view, unsigned group)
{
	unsigned majority = cluster_majority(view->conf), unseen = 0;
	unsigned responding = quorum_responding(view, group);

	if (responding >= majority)
		return QUORUM_RESPONDS;
	for (uint32_t i = 0; i < view->n; i++)
		unseen +=
			view->nodes[i].conf->role == CONF_VOTER && may_be_working(&view->nodes[i]);
	if (responding + unseen >= majority && quorum_reported_leader(view, group))
		return QUORUM_REPORTED;
	return unseen >= majority ? QUORUM_UNKNOWN : QUORUM_LOST;
}

enum quorum_evidence quorum_of_cluster(const struct cluster_view *view, unsigned *ret_group)
{
	enum quorum_evidence worst = QUORUM_RESPONDS;

	*ret_group = 0;
	for (unsigned group = 0; group <= view->conf->shards; group++) {
		enum quorum_evidence evidence = quorum_of_group(view, group);
		if (evidence > worst) {
			worst = evidence;
			*ret_group = group;
		}
	}
	return worst;
}
