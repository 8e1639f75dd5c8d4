#include "console/cluster/problems.h"

#include "console/text/output.h"

#include <string.h>

/* Finds the entry about a node in one of the lists of `holder`. */
static const json_t *about(const json_t *holder, const char *key, uint32_t id)
{
	return json_find(json_object_get(holder, key), "id", id);
}

static void settle(const struct cluster_node *node, struct group_status *at,
		   const struct cluster_node *leader)
{
	const struct group_status *leads = node_group(leader, at->group);
	const json_t *reported =
		about(cluster_group(leader, at->group), "followers", node->conf->id);
	json_t *written = (json_t *)(uintptr_t)cluster_group(node, at->group);

	group_status_late(at, json_field_count(reported, "lag_entries"),
			  json_field_real(reported, "lag_ms"));
	if (at->leader != leader->conf->id) {
		/* A node that does not follow this leader gets no entries, so its index can be
		 * compared with the leader's although the two responded at different times. */
		double unheard_ms =
			json_field_real(about(leader->status, "peers", node->conf->id), "heard_ms");
		if (leads->committed > at->applied + at->lag_entries)
			at->lag_entries = leads->committed - at->applied;
		at->lag_ms = unheard_ms > at->lag_ms ? unheard_ms : at->lag_ms;
	}
	json_object_set_new(written, "lag_entries", json_integer((json_int_t)at->lag_entries));
	json_object_set_new(written, "lag_ms", json_real(at->lag_ms));
}

void cluster_settle_lag(struct cluster_view *view)
{
	for (unsigned group = 0; group <= view->conf->shards; group++) {
		const struct cluster_node *leader = cluster_leader(view, group);
		for (uint32_t i = 0; leader && i < view->n; i++) {
			/* node_group returns it as const, but it belongs to this view. */
			struct group_status *at = (struct group_status *)(uintptr_t)node_group(
				&view->nodes[i], group);
			if (at && view->nodes[i].status && &view->nodes[i] != leader)
				settle(&view->nodes[i], at, leader);
		}
	}
}

static bool has(const struct cluster_node *node, const char *key, const char *value)
{
	const json_t *list = node->said ? node->said->problems : NULL;

	for (size_t i = 0; i < json_array_size(list); i++) {
		if (strcmp(json_field_text(json_array_get(list, i), key), value) == 0)
			return true;
	}
	return false;
}

bool node_has_grade(const struct cluster_node *node, const char *grade)
{
	return has(node, "grade", grade);
}

static bool is_note(const json_t *problem)
{
	return strcmp(json_field_text(problem, "grade"), "note") == 0;
}

/* Waiting does not end these, so they must not hold up a start or a rolling restart. */
static bool is_lasting(const json_t *problem)
{
	static const char *const kinds[] = {"agent_ini",    "backup",	"data_suspect",
					    "disk_failing", "diverged", "link_slow"};

	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
		if (strcmp(json_field_text(problem, "kind"), kinds[i]) == 0)
			return true;
	return false;
}

bool node_is_impaired(const struct cluster_node *node)
{
	const json_t *list = node->said ? node->said->problems : NULL;

	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *p = json_array_get(list, i);
		if (!is_note(p) && !is_lasting(p))
			return true;
	}
	return false;
}

bool node_has_problem(const struct cluster_node *node, const char *kind)
{
	return has(node, "kind", kind);
}

/* "disk_full" as "disk full" */
static void put_kind(struct text *t, const char *kind)
{
	for (; *kind; kind++)
		text_put(t, "%c", *kind == '_' ? ' ' : *kind);
}

static bool repeats_kind(const json_t *list, size_t at)
{
	const json_t *kind = json_object_get(json_array_get(list, at), "kind");

	while (at-- > 0) {
		const json_t *earlier = json_array_get(list, at);
		if (!is_note(earlier) && json_equal(kind, json_object_get(earlier, "kind")))
			return true;
	}
	return false;
}

unsigned problems_put(struct text *t, const struct cluster_view *view)
{
	unsigned nodes = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		const json_t *list = node->said ? node->said->problems : NULL;
		unsigned n = 0;
		for (size_t k = 0; k < json_array_size(list); k++) {
			const json_t *at = json_array_get(list, k);
			if (is_note(at) || repeats_kind(list, k))
				continue;
			if (n++ == 0)
				text_put(t, "%s %s: ", nodes ? "," : ";", node->conf->name);
			else
				text_put(t, " and ");
			put_kind(t, json_field_text(at, "kind"));
		}
		nodes += n > 0;
	}
	return nodes;
}

static void print_one(const struct cluster_node *node, const json_t *at, FILE *f, bool color,
		      const char *eol)
{
	bool note = is_note(at);
	enum tint tint = note ? TINT_PLAIN : TINT_WARN;
	double for_s =
		(double)(json_field_int(node->status, "time_us") - json_field_int(at, "since_us")) /
		1e6;
	char since[32];

	output_uptime(for_s > 0 ? for_s : 0, since, sizeof since);
	fprintf(f, "%s%s: %s%s (for %s)%s", tint_on(color, tint), node->conf->name,
		json_field_text(at, "detail"), tint_off(color, tint), since, eol);
	if (json_field_text(at, "remedy")[0])
		fprintf(f, "    %s%s", json_field_text(at, "remedy"), eol);
}

void problems_print(const struct cluster_view *view, FILE *f, bool color, const char *eol)
{
	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		const json_t *list = node->said ? node->said->problems : NULL;
		for (size_t k = 0; k < json_array_size(list); k++) {
			const json_t *at = json_array_get(list, k);
			const char *kind = json_field_text(at, "kind");
			/* The verdict already says why there is no leader. */
			if (strcmp(kind, "no_leader") == 0 && view->health == HEALTH_NO_QUORUM)
				continue;
			print_one(node, at, f, color, eol);
		}
	}
}

/* --- the cause in a node's row --- */

#define SLOW_SYNC_MS 100
#define UNHEARD_MS 2500 /* peers ping each other every second */

static const char *absence(const struct cluster_node *node)
{
	if (node->state == NODE_DOWN)
		return "process dead";
	if (node->state == NODE_PAUSED)
		return "paused";
	if (node->lacks == CONTROL_LACKS_NETWORK)
		return "cut off";
	return node->lacks == CONTROL_LACKS_HOST ? "host unreachable" : "not responding";
}

static const struct cluster_node *peer_of(const struct cluster_view *view, uint32_t id)
{
	for (uint32_t i = 0; i < view->n; i++)
		if (view->nodes[i].conf->id == id)
			return &view->nodes[i];
	return NULL;
}

/* Without a leader, and with a running peer that it cannot reach. */
static bool is_cut_off(const struct cluster_view *view, const struct cluster_node *node)
{
	const struct node_status *s = node->said;

	if (!node_has_problem(node, "no_leader"))
		return false;
	for (const struct link_status *l = s->links; l < s->links + s->links_n; l++) {
		const struct cluster_node *peer = peer_of(view, l->peer);
		if (peer && peer->state == NODE_UP &&
		    (!l->up || l->cut_in || l->cut_out || l->heard_ms > UNHEARD_MS))
			return true;
	}

	return false;
}

static unsigned links_slower_than(const struct node_status *s, int64_t rtt_us)
{
	unsigned n = 0;

	for (uint32_t i = 0; s && i < s->links_n; i++)
		n += s->links[i].rtt_us > rtt_us;
	return n;
}

/* Both ends report a slow link. The one with more such links is taken to be the cause. Returns 0 if
 * that is the peer. */
static int64_t own_slow_link_us(const struct cluster_view *view, const struct node_status *s,
				uint32_t to)
{
	const struct cluster_node *peer = peer_of(view, to);

	for (const struct link_status *l = s->links; peer && l < s->links + s->links_n; l++)
		if (l->peer == to && links_slower_than(s, l->rtt_us / 2) >=
					     links_slower_than(peer->said, l->rtt_us / 2))
			return l->rtt_us;
	return 0;
}

static void put_causes(struct text *t, const struct cluster_view *view,
		       const struct cluster_node *node)
{
	const struct node_status *s = node->said;
	bool cut = is_cut_off(view, node), slow_disk = s->sync_p50_us / 1000 >= SLOW_SYNC_MS;
	int64_t link_us = 0;

	if (cut)
		text_put(t, "cut off, ");
	if (slow_disk)
		text_put(t, "slow disk (%u ms), ", s->sync_p50_us / 1000);
	for (size_t i = 0; i < json_array_size(s->problems); i++) {
		const json_t *p = json_array_get(s->problems, i);
		const char *kind = json_field_text(p, "kind");
		if (strcmp(kind, "link_slow") == 0) {
			int64_t us = own_slow_link_us(view, s, json_field_count32(p, "about"));
			link_us = us > link_us ? us : link_us;
		} else if (strcmp(kind, "disk_slow") == 0) {
			text_put(t, "%s", slow_disk ? "" : "slow disk, ");
		} else if (!is_note(p) && strcmp(kind, "behind") != 0 &&
			   !(cut && strcmp(kind, "no_leader") == 0)) {
			put_kind(t, kind);
			text_put(t, ", ");
		}
	}

	if (link_us > 0)
		text_put(t, "slow link (%lld ms), ", (long long)link_us / 1000);
}

const char *trouble_of(const struct cluster_view *view, const struct cluster_node *node,
		       char *ret_text)
{
	struct text t = text_in(ret_text, TROUBLE_TEXT_MAX);
	unsigned long long behind = 0;

	if (node->state != NODE_UP || !node->said) {
		text_put(&t, "%s", absence(node));
		return ret_text;
	}

	put_causes(&t, view, node);
	for (uint32_t i = 0; i < node->said->groups_n; i++)
		behind += node->said->groups[i].lag_entries;
	if (behind > 0 && (ret_text[0] || node_has_problem(node, "behind")))
		text_put(&t, "%llu %s behind", behind, behind == 1 ? "entry" : "entries");
	else if (ret_text[0])
		ret_text[strlen(ret_text) - 2] = 0;
	return ret_text;
}
