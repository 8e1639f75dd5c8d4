#include "console/watch/model/model_state.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EVENTS_BYTES_MAX (8u << 20)

struct model *model_new(void)
{
	struct model *m = calloc(1, sizeof *m);

	if (!m)
		return NULL;
	m->judged = judged_new();
	bool rings = ring_init(&m->events, MODEL_EVENTS_MAX, EVENTS_BYTES_MAX, free);
	rings &= ring_init(&m->lines, MODEL_LINES_MAX, MODEL_LINES_BYTES_MAX, free);
	rings &= ring_init(&m->entries, MODEL_ENTRIES_MAX, MODEL_ENTRIES_BYTES_MAX, entry_free);
	rings &= ring_init(&m->loads, MODEL_LOADS_MAX, MODEL_LOADS_BYTES_MAX, free);
	if (m->judged && rings)
		return m;
	model_free(m);
	return NULL;
}

void model_free(struct model *m)
{
	if (!m)
		return;
	for (size_t i = 0; i < m->n; i++)
		track_free(m->tracks[i]);
	ring_done(&m->events);
	ring_done(&m->lines);
	ring_done(&m->entries);
	ring_done(&m->loads);
	judged_free(m->judged);
	free(m);
}

/* --- members --- */

static struct track *track_of(const struct model *m, uint32_t id)
{
	int i = model_node_index(m, id);

	return i < 0 ? NULL : m->tracks[i];
}

/* Returns NULL if there is no memory or there are too many nodes. */
static struct track *track_add(struct model *m, uint32_t id)
{
	struct track *t = m->n < CONF_NODES_MAX ? calloc(1, sizeof *t) : NULL;
	size_t i = m->n;

	if (!t)
		return NULL;
	for (; i > 0 && m->tracks[i - 1]->node.id > id; i--)
		m->tracks[i] = m->tracks[i - 1];
	m->tracks[i] = t;
	m->n++;
	t->since_us = m->end_us > m->opened_us ? m->end_us : 0;
	t->node.id = id;
	snprintf(t->node.name, sizeof t->node.name, "n%u", id);
	snprintf(t->node.role, sizeof t->node.role, "voter");
	return t;
}

static void track_drop(struct model *m, size_t i)
{
	track_free(m->tracks[i]);
	m->n--;
	memmove(&m->tracks[i], &m->tracks[i + 1], (m->n - i) * sizeof m->tracks[0]);
}

/* Copies the text if it exists and differs. Returns whether it did. */
static bool adopt(char *text, size_t size, const json_t *object, const char *key)
{
	const char *now = json_field_text(object, key);

	if (!now[0] || strncmp(now, text, size - 1) == 0)
		return false;
	snprintf(text, size, "%s", now);
	return true;
}

static void tell_role(struct model *m, const struct track *t, bool is_new)
{
	const struct model_node *node = &t->node;
	struct model_event what = {.kind = EVENT_MEMBER, .node = node->id, .group = -1};

	if (strcmp(node->role, "removed") == 0)
		events_add(m, &what, "%s was removed from the cluster", node->name);
	else if (is_new)
		events_add(m, &what, "%s joined the cluster as a %s", node->name, node->role);
	else
		events_add(m, &what, "%s is a %s now", node->name, node->role);
}

/* Updates a node from news about the cluster or from a list of members. tell: report changes as
 * events. */
static void member_take(struct model *m, const json_t *member, bool tell)
{
	uint32_t id = (uint32_t)json_field_count(member, "id");
	struct track *t = track_of(m, id);
	bool is_new = !t, removed = strcmp(json_field_text(member, "role"), "removed") == 0;

	if (id == 0 || (is_new && removed))
		return;
	if (is_new)
		t = track_add(m, id);
	if (!t)
		return;
	struct model_node *node = &t->node;
	adopt(node->name, sizeof node->name, member, "name");
	if ((adopt(node->role, sizeof node->role, member, "role") || is_new) && tell)
		tell_role(m, t, is_new);
	bool moved = adopt(node->peer, sizeof node->peer, member, "peer");
	moved |= adopt(node->rpc, sizeof node->rpc, member, "rpc");
	if (moved && tell && !is_new) {
		struct model_event what = {.kind = EVENT_MEMBER, .node = id, .group = -1};
		events_add(m, &what, "%s moved to %s, clients to %s", node->name, node->peer,
			   node->rpc);
	}
}

static void drop_unheard(struct model *m)
{
	for (size_t i = m->n; i > 0; i--) {
		const struct track *t = m->tracks[i - 1];
		if (t->n == 0 && strcmp(t->node.role, "removed") == 0)
			track_drop(m, i - 1);
	}
}

/* Every node reports the members that it knows. Only a newer list is used. */
static void members_take(struct model *m, const json_t *status)
{
	int64_t index = json_field_int(status, "members_index");
	const json_t *members = json_object_get(status, "members");

	if (index <= m->members_index || !json_is_array(members))
		return;
	for (size_t i = 0; i < json_array_size(members); i++)
		member_take(m, json_array_get(members, i), m->members_index > 0);
	m->members_index = index;
	drop_unheard(m);
}

static void cluster_take(struct model *m, const json_t *cluster)
{
	const json_t *nodes = json_object_get(cluster, "nodes");
	uint64_t shards = json_field_count(cluster, "shards");
	bool first = m->n == 0;

	adopt(m->cluster_id, sizeof m->cluster_id, cluster, "id");
	if (shards && shards < STATUS_GROUPS_MAX)
		m->shards = (unsigned)shards;
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const json_t *node = json_array_get(nodes, i);
		/* The cluster's own list of members takes precedence over the file. */
		if (m->members_index == 0 || !track_of(m, (uint32_t)json_field_count(node, "id")))
			member_take(m, node, !first);
	}
	drop_unheard(m);
}

/* --- news --- */

static enum node_state state_of(const char *name)
{
	static const enum node_state states[] = {NODE_UP, NODE_DOWN, NODE_PAUSED, NODE_UNREACHABLE};

	for (size_t i = 0; i < sizeof states / sizeof states[0]; i++) {
		if (strcmp(name, node_state_name(states[i])) == 0)
			return states[i];
	}
	return NODE_UNREACHABLE;
}

static void look_take(struct model *m, struct track *t, const json_t *look)
{
	const struct sample *last = track_last(t);
	enum node_state state = state_of(json_field_text(look, "state"));
	pid_t pid = (pid_t)(json_field_count(look, "pid") & INT32_MAX);

	snprintf(t->node.why, sizeof t->node.why, "%s",
		 state == NODE_UNREACHABLE ? json_field_text(look, "why") : "");
	t->node.cut_off = json_is_true(json_object_get(look, "cut_off"));
	enum control_lacks lacks = t->node.cut_off ? CONTROL_LACKS_NETWORK
				   : json_is_true(json_object_get(look, "no_host"))
					   ? CONTROL_LACKS_HOST
					   : CONTROL_LACKS_NOTHING;
	if (last && last->state == state && last->lacks == lacks && (last->pid == pid || pid == 0))
		return;
	struct sample_draft *d = draft_begin(m, t, m->end_us);
	/* A new process has not reported anything yet. */
	if (state != NODE_UP || (pid && pid != d->s.pid))
		d->s.reported = false;
	d->s.state = state;
	d->s.lacks = lacks;
	if (pid || state == NODE_DOWN)
		d->s.pid = pid;
	/* The process's faults and links ended with it. */
	if (state == NODE_DOWN)
		d->said.links_n = d->said.faults_n = 0;
	keep_draft(m, t);
	if (pid)
		t->pid = pid;
}

void model_take(struct model *m, const struct news *r)
{
	struct track *t = track_of(m, r->node);

	if (!r->of)
		return;
	if (r->at_us > m->end_us)
		m->end_us = r->at_us;
	if (m->begin_us == 0)
		m->begin_us = m->opened_us = m->end_us;
	m->version++;
	samples_age(m, m->end_us);
	if (!t && r->node && (r->kind == NEWS_STATUS || r->kind == NEWS_LOOK))
		t = track_add(m, r->node);
	switch (r->kind) {
	case NEWS_CLUSTER:
		cluster_take(m, r->of);
		break;
	case NEWS_STATUS:
		if (t)
			status_take(m, t, r->of);
		members_take(m, r->of);
		break;
	case NEWS_LOOK:
		if (t)
			look_take(m, t, r->of);
		break;
	case NEWS_LOG:
		lines_take(m, r->node, r->of, true);
		break;
	case NEWS_PAST:
		if (t)
			status_take_past(m, t, json_object_get(r->of, "samples"));
		lines_take(m, r->node, r->of, false);
		break;
	case NEWS_ENTRY:
		entries_take(m, r->of);
		break;
	case NEWS_COMMAND:
		events_command(m, r->of);
		break;
	case NEWS_LOAD:
		loads_take(m, r->of);
		break;
	case NEWS_UNKNOWN:
		break;
	}
}

/* --- queries --- */

uint64_t model_begin_us(const struct model *m)
{
	return m->begin_us;
}

uint64_t model_end_us(const struct model *m)
{
	return m->end_us;
}

uint64_t model_opened_us(const struct model *m)
{
	return m->opened_us;
}

uint64_t model_past_version(const struct model *m)
{
	return m->past_version;
}

bool model_knows(const struct model *m, uint64_t at_us)
{
	for (size_t i = 0; i < m->n; i++)
		if (model_at(m, i, at_us))
			return true;
	return false;
}

const char *model_cluster_id(const struct model *m)
{
	return m->cluster_id;
}

unsigned model_data_groups(const struct model *m)
{
	return m->shards;
}

size_t model_nodes(const struct model *m)
{
	return m->n;
}

const struct model_node *model_node(const struct model *m, size_t i)
{
	assert(i < m->n);
	return &m->tracks[i]->node;
}

int model_node_index(const struct model *m, uint32_t id)
{
	for (size_t i = 0; i < m->n; i++) {
		if (m->tracks[i]->node.id == id)
			return (int)i;
	}
	return -1;
}

const char *model_node_name(const struct model *m, uint32_t id)
{
	const struct track *t = track_of(m, id);

	return t ? t->node.name : "-";
}
