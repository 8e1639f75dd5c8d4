/* Derives one verdict from the nodes' statuses. Nothing here talks to a node. */
#include "console/cluster/problems.h"
#include "console/cluster/partition.h"
#include "console/cluster/quorum.h"

#include <string.h>

/* Returns how many of the entries committed by the group's leader (NULL: none) the node has not
 * applied. */
static uint64_t entries_behind(const struct cluster_node *leader, const struct group_status *at)
{
	const struct group_status *leads = leader ? node_group(leader, at->group) : NULL;

	return leads && leads->committed > at->applied + at->lag_entries
		       ? leads->committed - at->applied
		       : at->lag_entries;
}

/* Counts the voters that can take part in a write now, and so continue if others fail. */
static unsigned voters_able(const struct cluster_view *view, unsigned group)
{
	const struct cluster_node *leader = cluster_leader(view, group);
	unsigned n = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		const struct group_status *at = node_group(node, group);
		n += node->conf->role == CONF_VOTER && at &&
		     (!leader || at->leader == leader->conf->id) &&
		     !node_has_grade(node, "stops") &&
		     entries_behind(leader, at) <= CLUSTER_LAG_ENTRIES;
	}
	return n;
}

/* Returns how many voters may fail without loss of a majority, in the group with the fewest to
 * spare. */
static unsigned voters_spare(const struct cluster_view *view)
{
	unsigned majority = cluster_majority(view->conf), least = UINT32_MAX;

	for (unsigned group = 0; group <= view->conf->shards; group++) {
		unsigned able = voters_able(view, group);
		if (able < least)
			least = able;
	}
	return least > majority ? least - majority : 0;
}

int cluster_settle(const struct leader_claim *claims, uint32_t n, unsigned majority)
{
	int leader = -1;
	unsigned known = 0;

	/* A leader that is cut off may not know that there is a new leader in a later term. */
	for (uint32_t i = 0; i < n; i++) {
		if (claims[i].leads && (leader < 0 || claims[i].term > claims[leader].term))
			leader = (int)i;
	}
	for (uint32_t i = 0; i < n && leader >= 0; i++)
		known += claims[i].votes && claims[i].leader == claims[leader].id;
	return known >= majority ? leader : -1;
}

const struct cluster_node *cluster_leader(const struct cluster_view *view, unsigned group)
{
	struct leader_claim claims[CONF_NODES_MAX];

	if (quorum_of_group(view, group) == QUORUM_REPORTED) {
		const struct cluster_node *reported = quorum_reported_leader(view, group);
		return node_group(reported, group) ? reported : NULL;
	}
	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		const struct group_status *at = node_group(node, group);
		claims[i] = (struct leader_claim){.id = node->conf->id};
		if (at)
			claims[i] = (struct leader_claim){
				node->conf->id, node->conf->role == CONF_VOTER,
				at->role == ROLE_LEADER, at->leader, at->term};
	}
	int leader = cluster_settle(claims, view->n, cluster_majority(view->conf));
	return leader < 0 ? NULL : &view->nodes[leader];
}

/* "n2, n4 are down, n3 is paused" */
static unsigned put_missing(struct text *t, const struct cluster_view *view)
{
	uint64_t reported = 0;
	unsigned n = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		enum node_state state = view->nodes[i].state;
		unsigned alike = 0;
		for (uint32_t k = i; k < view->n && state != NODE_UP; k++) {
			if (view->nodes[k].state != state || reported >> k & 1)
				continue;
			text_put(t, "%s%s", n++ ? ", " : "", view->nodes[k].conf->name);
			reported |= UINT64_C(1) << k;
			alike++;
		}
		if (alike)
			text_put(t, " %s %s", alike > 1 ? "are" : "is", node_state_name(state));
	}
	return n;
}

static const char *group_name(const struct cluster_view *view, unsigned group)
{
	static thread_local char label[32];

	for (uint32_t i = 0; i < view->n; i++) {
		if (node_group(&view->nodes[i], group))
			return group_label(group, label, sizeof label);
	}
	return group == 0 ? "meta" : "data";
}

/* Lists nodes that have not applied entries which the group's leader committed long ago. */
static unsigned put_lagging(struct text *t, const struct cluster_view *view, unsigned group)
{
	const struct cluster_node *leader = cluster_leader(view, group);
	unsigned n = 0;

	if (!leader)
		return 0;
	for (uint32_t i = 0; i < view->n; i++) {
		const struct group_status *at = node_group(&view->nodes[i], group);
		uint64_t behind = at ? entries_behind(leader, at) : 0;
		if (behind <= CLUSTER_LAG_ENTRIES)
			continue;
		text_put(t, "; %s is %llu entries behind in group %u (%s)",
			 view->nodes[i].conf->name, (unsigned long long)behind, group,
			 group_name(view, group));
		n++;
	}
	return n;
}

/* Adds the command that brings the missing nodes back. */
static void put_remedy(struct text *t, const struct cluster_view *view)
{
	static const struct {
		enum node_state state;
		const char *verb;
	} kinds[] = {{NODE_DOWN, "start"}, {NODE_PAUSED, "resume"}};

	for (size_t k = 0; k < 2; k++) {
		bool any = false;
		for (uint32_t i = 0; i < view->n; i++) {
			if (view->nodes[i].state != kinds[k].state)
				continue;
			if (!any)
				text_put(t, "; try 'drover %s", kinds[k].verb);
			text_put(t, " %s", view->nodes[i].conf->name);
			any = true;
		}
		if (any)
			text_put(t, "'");
	}
}

/* Lists nodes that answer, but do not know the leader that the majority knows. They are cut off
 * from it or have just started. */
static unsigned put_astray(struct text *t, const struct cluster_view *view, unsigned group)
{
	const struct cluster_node *leader = cluster_leader(view, group);
	unsigned n = 0;

	for (uint32_t i = 0; leader && i < view->n; i++) {
		const struct group_status *at = node_group(&view->nodes[i], group);
		if (!at || at->leader == leader->conf->id)
			continue;
		n++;
		/* The node reports this problem itself. */
		if (node_has_problem(&view->nodes[i], "no_leader"))
			continue;
		text_put(t, "; %s does not know the leader of group %u (%s)",
			 view->nodes[i].conf->name, group, group_name(view, group));
	}
	return n;
}

/* Lists replicas that have lost their source or never found one. A replica in its first attempt is
 * not listed. */
static unsigned put_unled(struct text *t, const struct cluster_view *view)
{
	unsigned n = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		const struct node_status *said = node->said;
		if (node->state != NODE_UP || !said || said->retries == 0 ||
		    (strcmp(said->sync_state, "disconnected") != 0 &&
		     strcmp(said->sync_state, "connecting") != 0))
			continue;
		text_put(t, "; replica %s has no source: %s", node->conf->name,
			 said->error[0] ? said->error : "no source responds");
		n++;
	}
	return n;
}

static void say_no_quorum(struct text *t, const struct cluster_view *view, unsigned group)
{
	unsigned voters = 0;

	for (uint32_t i = 0; i < view->n; i++)
		voters += view->nodes[i].conf->role == CONF_VOTER;
	text_put(t,
		 "NO QUORUM: nothing can be written; %u of %u voters respond for group %u (%s), %u "
		 "are needed; ",
		 quorum_responding(view, group), voters, group, group_name(view, group),
		 cluster_majority(view->conf));
	put_missing(t, view);
	put_remedy(t, view);
}

static void say_unknown(struct text *t, const struct cluster_view *view)
{
	bool any = false;

	for (uint32_t i = 0; i < view->n; i++)
		any |= view->nodes[i].state == NODE_UP;
	text_put(t, "QUORUM UNKNOWN: %s; ",
		 any ? "too few voters respond, and none of them has a leader"
		     : "no node can be reached from here");
	put_missing(t, view);
	text_put(t, "; check their hosts, and the network from here: if they reach each other, the "
		    "cluster still works");
	put_remedy(t, view);
}

static void put_leaderless(struct text *t, const struct cluster_view *view, unsigned group)
{
	const struct cluster_node *reported = quorum_reported_leader(view, group);

	text_put(t, "; group %u (%s) ", group, group_name(view, group));
	if (reported && reported->state != NODE_UP)
		text_put(t, "is led by %s", reported->conf->name);
	else
		text_put(t, "currently has no leader");
}

static bool is_out_of_room(const struct cluster_node *node)
{
	return node_has_problem(node, "disk_full") || (node->said && node->said->has_no_room);
}

static bool is_emptied(const struct cluster_node *node)
{
	return node_has_problem(node, "emptied");
}

/* Does it respond, or is a node that responds connected to it? */
static bool may_run(const struct cluster_view *view, const struct cluster_node *node)
{
	for (uint32_t i = 0; i < view->n && node->state == NODE_UNREACHABLE; i++) {
		const struct node_status *s = view->nodes[i].said;
		for (uint32_t k = 0; s && k < s->links_n; k++) {
			if (s->links[k].peer == node->conf->id && s->links[k].up)
				return true;
		}
	}
	return node->state == NODE_UP;
}

/* Lists the running voters for which is_so returns true, as "n1, n2". *ret_left: the number of the
 * other voters that may be running. */
static unsigned put_voters(struct text *t, const struct cluster_view *view,
			   bool (*is_so)(const struct cluster_node *), unsigned *ret_left)
{
	unsigned n = 0;

	*ret_left = 0;
	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		if (node->conf->role != CONF_VOTER || !may_run(view, node))
			continue;
		if (is_so(node))
			text_put(t, "%s%s", n++ ? ", " : "", node->conf->name);
		else
			++*ret_left;
	}
	return n;
}

/* Says how to continue with only the node that has most of the data. */
static void put_recovery(struct text *t, const struct cluster_view *view)
{
	const struct cluster_node *best = NULL;
	uint64_t most = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		const struct group_status *at = node_group(node, 1);
		uint64_t last = at ? at->last + at->committed : 0;
		if (node->conf->role != CONF_VOTER || node->state != NODE_UP || is_emptied(node) ||
		    (best && last <= most))
			continue;
		best = node;
		most = last;
	}
	if (!best)
		text_put(t, "; restore a backup into a new cluster: drover-backup(7)");
	else
		text_put(t,
			 "; restore the lost directories, or recover from %s alone: 'drover stop "
			 "%s'%s 'droverd recover -c %s%sagent.ini --force-new-cluster', 'drover "
			 "start %s'",
			 best->conf->name, best->conf->name,
			 conf_is_here(best->conf) ? "," : ", on its host", best->conf->dir,
			 best->conf->dir[0] ? "/" : "", best->conf->name);
}

/* All nodes may be up, and yet too few can take part in a write. */
static bool say_no_able_majority(struct text *t, const struct cluster_view *view)
{
	unsigned majority = cluster_majority(view->conf), left;
	char names[300];
	struct text list = text_in(names, sizeof names);

	if (put_voters(&list, view, is_out_of_room, &left) && left < majority) {
		text_put(t,
			 "NO QUORUM: nothing can be written; the disk%s of %s %s full, and %u "
			 "voters with free space are needed",
			 strchr(names, ',') ? "s" : "", names, strchr(names, ',') ? "are" : "is",
			 majority);
		return true;
	}
	list = text_in(names, sizeof names);
	if (cluster_leader(view, 1) || !put_voters(&list, view, is_emptied, &left) ||
	    left >= majority)
		return false;
	text_put(t,
		 "NO QUORUM: nothing can be written; %s lost %s data, and too few voters have data "
		 "to elect a leader",
		 names, strchr(names, ',') ? "their" : "its");
	put_recovery(t, view);
	return true;
}

/* "the network is cut for 41 s more: n1, n2 / n3; 'drover heal' ends it" */
static void put_cut(struct text *t, const struct cluster_view *view, const struct partition *cut,
		    uint64_t left_ms)
{
	char shape[300];

	partition_describe(cut, view->conf, shape, sizeof shape);
	text_put(t, "the network is partitioned for another %.0f s: %s; 'drover heal' ends it",
		 (double)((left_ms + 999) / 1000), shape);
}

/* Mentions injected faults, so that a cluster that is disturbed on purpose can be understood. Cuts
 * are reported separately. */
static void put_faults(struct text *t, const struct cluster_view *view)
{
	unsigned n = 0;

	for (uint32_t i = 0; i < view->n; i++)
		n += view->nodes[i].said ? view->nodes[i].said->faults_n : 0;
	if (n)
		text_put(t, "; %u fault%s injected: see 'drover fault list'", n,
			 n == 1 ? " is" : "s are");
}

/* Whether some running voter can still reach a majority, although all of them answer this
 * program. */
static bool can_be_led(const struct cluster_view *view, const struct partition *cut)
{
	uint64_t voters = 0, running = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		voters |= (uint64_t)(view->nodes[i].conf->role == CONF_VOTER) << i;
		running |= (uint64_t)may_run(view, &view->nodes[i]) << i;
	}
	return partition_can_lead(cut, voters, running) != 0;
}

static void say_healthy(struct text *t, const struct cluster_view *view)
{
	const struct cluster_node *leader = cluster_leader(view, 1);
	unsigned may_fail = voters_spare(view);

	if (view->n == 1)
		text_put(t, "healthy: the only node is up");
	else if (view->conf->shards == 1)
		text_put(t, "healthy: all %u nodes are up and %s leads", view->n,
			 leader ? leader->conf->name : "?");
	else
		text_put(t, "healthy: all %u nodes are up and every group has a leader", view->n);
	if (may_fail)
		text_put(t, "; %u more may fail", may_fail);
	else
		text_put(t, "; none may fail");
}

static void put_spare(struct text *t, const struct cluster_view *view)
{
	unsigned spare = voters_spare(view), worst;

	if (quorum_of_cluster(view, &worst) == QUORUM_REPORTED) {
		text_put(t, "; still available according to the nodes that respond, so check the "
			    "network from here");
		return;
	}
	for (unsigned group = 0; group <= view->conf->shards; group++)
		if (!cluster_leader(view, group))
			return;
	if (spare)
		text_put(t, "; still available, %u more may fail", spare);
	else
		text_put(t, "; still available, but no more may fail");
}

/* The main cause comes first, because lines may be cut. cut: NULL: there is none. */
static void say_degraded(struct text *t, const struct cluster_view *view, unsigned missing,
			 const struct partition *cut, uint64_t left_ms)
{
	text_put(t, "degraded: ");
	if (missing) {
		put_missing(t, view);
		put_spare(t, view);
	} else {
		text_put(t, "all nodes are up");
	}
	if (cut) {
		text_put(t, "; ");
		put_cut(t, view, cut, left_ms);
	}
	if (problems_put(t, view) && !missing)
		put_spare(t, view);
}

void cluster_judge(struct cluster_view *view)
{
	unsigned missing = 0, lagging = 0, leaderless = 0, ailing = 0, worst;
	struct text t = text_in(view->verdict, sizeof view->verdict);
	char more[500] = "";
	struct text m = text_in(more, sizeof more);
	struct partition cut;
	uint64_t left_ms;

	cluster_read(view);
	view->serves_well = false;
	cluster_settle_lag(view);
	enum quorum_evidence evidence = quorum_of_cluster(view, &worst);
	if (evidence >= QUORUM_UNKNOWN) {
		/* Scripts rely on one exit code, whether the quorum is lost or unknown. */
		view->health = HEALTH_NO_QUORUM;
		if (evidence == QUORUM_LOST)
			say_no_quorum(&t, view, worst);
		else
			say_unknown(&t, view);
		return;
	}
	for (unsigned group = 0; group <= view->conf->shards; group++) {
		if (!cluster_leader(view, group)) {
			put_leaderless(&m, view, group);
			leaderless++;
		}
		lagging += put_lagging(&m, view, group) + put_astray(&m, view, group);
	}
	if (say_no_able_majority(&t, view)) {
		view->health = HEALTH_NO_QUORUM;
		return;
	}
	bool has_problems = false;
	for (uint32_t i = 0; i < view->n; i++) {
		missing += view->nodes[i].state != NODE_UP;
		ailing += node_is_impaired(&view->nodes[i]);
		has_problems |= node_has_grade(&view->nodes[i], "warns") ||
				node_has_grade(&view->nodes[i], "stops");
	}
	lagging += put_unled(&m, view);
	bool is_cut = partition_of_view(view, &cut, &left_ms);
	if (is_cut && evidence == QUORUM_RESPONDS && !can_be_led(view, &cut)) {
		view->health = HEALTH_NO_QUORUM;
		text_put(&t, "NO QUORUM: nothing can be written; ");
		if (put_missing(&t, view))
			text_put(&t, "; ");
		put_cut(&t, view, &cut, left_ms);
		return;
	}
	view->serves_well = missing + ailing + lagging + leaderless + is_cut == 0;
	if (view->serves_well && !has_problems) {
		view->health = HEALTH_HEALTHY;
		say_healthy(&t, view);
		put_faults(&t, view);
		return;
	}
	view->health = HEALTH_DEGRADED;
	say_degraded(&t, view, missing, is_cut ? &cut : NULL, left_ms);
	text_put(&t, "%s", more);
	put_faults(&t, view);
}
