/* Converts samples to the input of cluster_judge, so that there is only one set of rules. */
#include "console/watch/model/model_state.h"

#include "console/cluster/members.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct judged {
	uint64_t version, at_us; /* the model's version, and the moment; version 0: none */
	unsigned unheard;	 /* nodes that may run, but have not reported yet */
	struct cluster_conf conf;
	struct cluster_view view;
};

struct judged *judged_new(void)
{
	return calloc(1, sizeof(struct judged));
}

void judged_free(struct judged *j)
{
	if (j)
		cluster_view_done(&j->view);
	free(j);
}

static bool is_member(const struct track *t, uint64_t at_us)
{
	return t->since_us <= at_us && strcmp(t->node.role, "removed") != 0;
}

static void add_node(struct judged *j, const struct track *t, const struct sample *s)
{
	struct conf_node *conf = &j->conf.nodes[j->conf.nodes_n++];
	struct cluster_node *node = &j->view.nodes[j->view.n++];

	conf->id = t->node.id;
	conf->role = members_role(t->node.role);
	memcpy(conf->name, t->node.name, sizeof conf->name);
	*node = (struct cluster_node){.conf = conf, .state = NODE_UNREACHABLE};
	j->unheard += !s || (s->groups_n == 0 && s->state == NODE_UP);
	if (!s)
		return;
	/* As in `drover status`, a running process that does not answer is unreachable. */
	if (s->state != NODE_UP || s->reported)
		node->state = s->state;
	node->pid = s->pid;
	node->lacks = s->lacks;
	if (s->state == NODE_UP && s->reported && (node->said = calloc(1, sizeof *node->said)))
		sample_said(s, node->said);
}

static const struct judged *judge(const struct model *m, uint64_t at_us)
{
	struct judged *j = m->judged;

	if (j->version == m->version && j->at_us == at_us && j->version)
		return j;
	cluster_view_done(&j->view);
	j->version = m->version;
	j->at_us = at_us;
	j->unheard = 0;
	j->conf.shards = m->shards ? m->shards : 1;
	j->conf.nodes_n = 0;
	j->view.conf = &j->conf;
	for (size_t i = 0; i < m->n; i++) {
		const struct track *t = m->tracks[i];
		if (is_member(t, at_us))
			add_node(j, t, model_at(m, i, at_us));
	}
	if (j->view.n)
		cluster_judge(&j->view);
	return j;
}

enum health model_health(const struct model *m, uint64_t at_us, char *ret_verdict, size_t size)
{
	const struct judged *j = judge(m, at_us);

	if (j->view.n == 0) {
		snprintf(ret_verdict, size, "no cluster status yet");
		return HEALTH_DEGRADED;
	}
	/* The agents' history does not say whether a missing node was down. */
	if (at_us < m->opened_us && j->unheard && j->view.health == HEALTH_NO_QUORUM) {
		snprintf(ret_verdict, size, "unknown: no data from %u of %u nodes for this time",
			 j->unheard, j->view.n);
		return HEALTH_DEGRADED;
	}
	/* A node that was asked only a moment ago is not reported as missing. */
	if (j->unheard && at_us >= m->opened_us && at_us <= m->opened_us + MODEL_STALE_US) {
		snprintf(ret_verdict, size, "querying the nodes: %u of %u have responded",
			 j->view.n - j->unheard, j->view.n);
		return HEALTH_DEGRADED;
	}
	snprintf(ret_verdict, size, "%s", j->view.verdict);
	return j->view.health;
}

const char *model_trouble(const struct model *m, size_t i, uint64_t at_us, char *ret_text)
{
	const struct cluster_view *view = &judge(m, at_us)->view;
	const struct sample *s = model_at(m, i, at_us);

	ret_text[0] = 0;
	if (!s || (s->state == NODE_UP && !s->reported && s->groups_n == 0))
		return ret_text;
	for (uint32_t k = 0; k < view->n; k++)
		if (view->nodes[k].conf->id == m->tracks[i]->node.id)
			trouble_of(view, &view->nodes[k], ret_text);
	return ret_text;
}

/* Does not use cluster_judge, because graphs call this for hundreds of moments. */
uint32_t model_leader(const struct model *m, unsigned group, uint64_t at_us)
{
	struct leader_claim claims[CONF_NODES_MAX];
	uint32_t n = 0;
	unsigned voters = 0;

	for (size_t i = 0; i < m->n; i++) {
		const struct track *t = m->tracks[i];
		const struct sample *s = model_at(m, i, at_us);
		bool votes = members_role(t->node.role) == CONF_VOTER;
		if (!is_member(t, at_us))
			continue;
		voters += votes;
		const struct group_status *g =
			s && s->state == NODE_UP && s->reported ? sample_group(s, group) : NULL;
		if (g)
			claims[n++] = (struct leader_claim){
				t->node.id, votes, g->role == ROLE_LEADER, g->leader, g->term};
	}
	int leader = cluster_settle(claims, n, voters / 2 + 1);
	return leader < 0 ? 0 : claims[leader].id;
}

int model_resolve(const struct model *m, uint64_t at_us, const char *word, char *ret_names,
		  size_t size, struct err *e)
{
	const struct judged *j = judge(m, at_us);
	char *argv[] = {(char *)word};
	struct node_set set;
	size_t at = 0;

	if (j->view.n == 0)
		return err_set(e, ERR_NOT_FOUND, "no cluster status yet");
	int rc = cluster_resolve(&j->conf, &j->view, 1, argv, cluster_seed(), &set, e);
	if (rc)
		return rc;
	for (uint32_t i = 0; i < set.n && at < size; i++)
		at += (size_t)snprintf(ret_names + at, size - at, "%s%s", i ? " " : "",
				       set.nodes[i]->name);
	return at < size ? 0 : err_set(e, ERR_LIMIT, "too many nodes for one line");
}
