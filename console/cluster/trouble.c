#include "console/cluster/trouble.h"

#include "common/json.h"
#include "console/cluster/problems.h"
#include "console/text/text.h"

#include <string.h>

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
		} else if (strcmp(json_field_text(p, "grade"), "note") != 0 &&
			   strcmp(kind, "behind") != 0 &&
			   !(cut && strcmp(kind, "no_leader") == 0)) {
			problems_put_kind(t, kind);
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
