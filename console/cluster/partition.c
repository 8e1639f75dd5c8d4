#include "console/cluster/partition.h"

#include "console/text/text.h"

#include <stdlib.h>
#include <string.h>

/* --- shapes --- */

static uint64_t bit(uint32_t node)
{
	return UINT64_C(1) << node;
}

static void begin(struct partition *p, uint32_t n)
{
	*p = (struct partition){.n = n};
}

void partition_sides(struct partition *ret, uint32_t n, const uint64_t *sides, size_t sides_n)
{
	uint64_t all = partition_all(n), rest = all;

	begin(ret, n);
	for (size_t s = 0; s < sides_n; s++)
		rest &= ~sides[s];
	for (uint32_t i = 0; i < n; i++) {
		uint64_t side = rest;
		for (size_t s = 0; s < sides_n; s++) {
			if (sides[s] & bit(i))
				side = sides[s];
		}
		ret->lost[i] = all & ~side;
	}
}

void partition_ring(struct partition *ret, uint32_t n)
{
	uint32_t majority = n / 2 + 1, reach = majority / 2;

	begin(ret, n);
	for (uint32_t i = 0; i < n; i++) {
		for (uint32_t j = 0; j < n; j++) {
			uint32_t after = (j + n - i) % n, before = (i + n - j) % n;
			bool heard = n == 3 ? after <= 1 : after <= reach || before <= reach;
			if (!heard)
				ret->lost[i] |= bit(j);
		}
	}
}

void partition_bridge(struct partition *ret, uint32_t n, uint32_t bridge)
{
	uint64_t half = 0;

	for (uint32_t i = 0, left = (n - 1) / 2; i < n && left > 0; i++) {
		if (i != bridge) {
			half |= bit(i);
			left--;
		}
	}
	uint64_t other = partition_all(n) & ~half & ~bit(bridge);
	begin(ret, n);
	for (uint32_t i = 0; i < n; i++)
		ret->lost[i] = half & bit(i) ? other : other & bit(i) ? half : 0;
}

void partition_isolate(struct partition *ret, uint32_t n, uint64_t nodes)
{
	uint64_t all = partition_all(n);

	begin(ret, n);
	for (uint32_t i = 0; i < n; i++)
		ret->lost[i] = (nodes & bit(i) ? all : nodes) & ~bit(i);
}

void partition_one_way(struct partition *ret, uint32_t n, uint64_t from, uint64_t to)
{
	begin(ret, n);
	for (uint32_t i = 0; i < n; i++)
		ret->lost[i] = from & bit(i) ? to & ~bit(i) : 0;
}

/* --- what they cause --- */

bool partition_is_empty(const struct partition *p)
{
	for (uint32_t i = 0; i < p->n; i++) {
		if (p->lost[i])
			return false;
	}
	return true;
}

/* Returns the nodes that can exchange messages with i, including i itself. */
static uint64_t in_touch(const struct partition *p, uint32_t i)
{
	uint64_t with = 0;

	for (uint32_t j = 0; j < p->n; j++) {
		if (!partition_loses(p, i, j) && !partition_loses(p, j, i))
			with |= bit(j);
	}
	return with | bit(i);
}

uint64_t partition_can_lead(const struct partition *p, uint64_t voters, uint64_t running)
{
	unsigned majority = (unsigned)__builtin_popcountll(voters) / 2 + 1;
	uint64_t can = 0;

	for (uint32_t i = 0; i < p->n; i++) {
		uint64_t with = in_touch(p, i) & voters & running;
		if ((voters & running & bit(i)) && (unsigned)__builtin_popcountll(with) >= majority)
			can |= bit(i);
	}
	return can;
}

bool partition_is_sides(const struct partition *p, uint64_t *ret_sides, size_t *ret_n)
{
	uint64_t seen = 0;
	size_t n = 0;

	for (uint32_t i = 0; i < p->n; i++) {
		uint64_t side = partition_all(p->n) & ~p->lost[i];
		for (uint32_t j = 0; j < p->n; j++) {
			if ((side & bit(j)) && p->lost[j] != p->lost[i])
				return false;
		}
		if (!(seen & bit(i)))
			ret_sides[n++] = side;
		seen |= side;
	}
	*ret_n = n;
	return true;
}

/* --- words --- */

static void put_names(struct text *t, uint64_t nodes, const struct cluster_conf *conf)
{
	const char *comma = "";

	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (!(nodes & bit(i)))
			continue;
		text_put(t, "%s%s", comma, conf->nodes[i].name);
		comma = ", ";
	}
}

void partition_names(uint64_t nodes, const struct cluster_conf *conf, char *ret_text, size_t size)
{
	struct text t = text_in(ret_text, size);

	put_names(&t, nodes, conf);
}

void partition_describe(const struct partition *p, const struct cluster_conf *conf, char *ret_text,
			size_t size)
{
	struct text t = text_in(ret_text, size);
	uint64_t sides[CONF_NODES_MAX];
	const char *between = "";
	size_t n;

	if (partition_is_sides(p, sides, &n)) {
		for (size_t i = 0; i < n; i++) {
			text_put(&t, "%s", i ? " / " : "");
			put_names(&t, sides[i], conf);
		}
		return;
	}
	for (uint32_t i = 0; i < p->n; i++) {
		uint64_t unheard = 0;
		for (uint32_t j = 0; j < p->n; j++)
			unheard |= partition_loses(p, j, i) ? bit(j) : 0;
		if (!unheard)
			continue;
		text_put(&t, "%s%s does not receive from ", between, conf->nodes[i].name);
		put_names(&t, unheard, conf);
		between = "; ";
	}
}

struct parsing {
	const struct cluster_conf *conf;
	const struct cluster_view *view;
	uint64_t seed;
};

int partition_parse_set(const struct cluster_conf *conf, const struct cluster_view *view,
			const char *text, uint64_t seed, uint64_t *ret_nodes, struct err *e)
{
	char *copy = strdup(text), *words[CONF_NODES_MAX], *save = NULL;
	struct node_set set;
	uint64_t nodes = 0;
	int n = 0;

	if (!copy)
		return err_set(e, ERR_NOMEM, "no memory to parse the partition");
	for (char *w = strtok_r(copy, ",", &save); w && n < CONF_NODES_MAX;
	     w = strtok_r(NULL, ",", &save))
		words[n++] = w;
	int rc = n == 0 ? err_set(e, ERR_INVALID, "a side has no nodes; write sides as 1,2/3")
			: cluster_resolve(conf, view, n, words, seed, &set, e);
	for (uint32_t i = 0; rc == 0 && i < set.n; i++)
		nodes |= bit((uint32_t)(set.nodes[i] - conf->nodes));
	free(copy);
	if (rc == 0)
		*ret_nodes = nodes;
	return rc;
}

static int parse_set(struct parsing *g, const char *text, uint64_t *ret_nodes, struct err *e)
{
	return partition_parse_set(g->conf, g->view, text, g->seed, ret_nodes, e);
}

static int parse_sides(struct parsing *g, const char *spec, struct partition *ret, struct err *e)
{
	uint64_t sides[CONF_NODES_MAX], seen = 0;
	char *copy = strdup(spec), *rest = copy, name[80];
	size_t n = 0;
	int rc = copy ? 0 : err_set(e, ERR_NOMEM, "no memory to parse the partition");

	for (char *side; rc == 0 && (side = strsep(&rest, "/")) && n < CONF_NODES_MAX; n++) {
		rc = parse_set(g, side, &sides[n], e);
		if (rc == 0 && (sides[n] & seen)) {
			uint64_t twice = sides[n] & seen;
			partition_names(twice & (~twice + 1), g->conf, name, sizeof name);
			rc = err_set(e, ERR_INVALID, "%s is on two sides of '%s'", name, spec);
		}
		seen |= rc == 0 ? sides[n] : 0;
	}
	free(copy);
	if (rc)
		return rc;
	partition_sides(ret, g->conf->nodes_n, sides, n);
	if (partition_is_empty(ret))
		return err_set(e, ERR_INVALID, "'%s' cuts nothing: all nodes are on one side",
			       spec);
	return 0;
}

static int parse_one_way(struct parsing *g, const char *one_way, struct partition *ret,
			 struct err *e)
{
	const char *colon = strchr(one_way, ':');
	uint64_t from, to;
	char left[200];
	int rc;

	if (!colon || (size_t)(colon - one_way) >= sizeof left)
		return err_set(e, ERR_INVALID,
			       "--one-way takes A:B, such as 1:2 or leader:followers (messages "
			       "from A to B are dropped), not '%s'",
			       one_way);
	snprintf(left, sizeof left, "%.*s", (int)(colon - one_way), one_way);
	rc = parse_set(g, left, &from, e);
	if (rc == 0)
		rc = parse_set(g, colon + 1, &to, e);
	if (rc)
		return rc;
	partition_one_way(ret, g->conf->nodes_n, from, to);
	if (partition_is_empty(ret))
		return err_set(e, ERR_INVALID,
			       "--one-way '%s' cuts nothing: a node has no link to itself",
			       one_way);
	return 0;
}

static int parse_ring(struct parsing *g, int argc, struct partition *ret, struct err *e)
{
	if (argc > 1)
		return err_set(e, ERR_INVALID, "ring takes no nodes: it includes all of them");
	if (g->conf->nodes_n < PARTITION_RING_MIN)
		return err_set(e, ERR_INVALID,
			       "a ring needs at least %d nodes, but the cluster has %u",
			       PARTITION_RING_MIN, g->conf->nodes_n);
	partition_ring(ret, g->conf->nodes_n);
	return 0;
}

static int parse_bridge(struct parsing *g, int argc, char *const *argv, struct partition *ret,
			struct err *e)
{
	uint64_t nodes = 0;

	if (argc != 2)
		return err_set(e, ERR_INVALID,
			       "bridge takes one node, which stays connected to all others: drover "
			       "partition bridge 2");
	int rc = parse_set(g, argv[1], &nodes, e);
	if (rc)
		return rc;
	if (__builtin_popcountll(nodes) != 1)
		return err_set(e, ERR_INVALID, "bridge takes one node, but '%s' matches %d",
			       argv[1], __builtin_popcountll(nodes));
	if (g->conf->nodes_n < PARTITION_BRIDGE_MIN)
		return err_set(e, ERR_INVALID,
			       "a bridge needs at least %d nodes, but the cluster has %u",
			       PARTITION_BRIDGE_MIN, g->conf->nodes_n);
	partition_bridge(ret, g->conf->nodes_n, (uint32_t)__builtin_ctzll(nodes));
	return 0;
}

static int parse_isolate(struct parsing *g, int argc, char *const *argv, struct partition *ret,
			 struct err *e)
{
	uint64_t nodes = 0;
	int rc = 0;

	if (argc < 2)
		return err_set(
			e, ERR_INVALID,
			"isolate takes the nodes to isolate: drover partition isolate leader");
	for (int i = 1; i < argc && rc == 0; i++) {
		uint64_t more = 0;
		rc = parse_set(g, argv[i], &more, e);
		nodes |= more;
	}
	if (rc)
		return rc;
	partition_isolate(ret, g->conf->nodes_n, nodes);
	if (partition_is_empty(ret))
		return err_set(e, ERR_INVALID, "that cuts nothing: the cluster has one node");
	return 0;
}

int partition_parse(struct partition *ret, const struct cluster_conf *conf,
		    const struct cluster_view *view, int argc, char *const *argv,
		    const char *one_way, uint64_t seed, struct err *e)
{
	struct parsing g = {conf, view, seed};

	if (one_way && argc > 0)
		return err_set(e, ERR_INVALID, "give either '%s' or --one-way %s, not both",
			       argv[0], one_way);
	if (one_way)
		return parse_one_way(&g, one_way, ret, e);
	if (argc == 0)
		return err_set(e, ERR_INVALID,
			       "specify a partition: 1,2/3 (sides), ring, bridge NODE, isolate "
			       "NODE, or --one-way A:B");
	if (strcmp(argv[0], "ring") == 0)
		return parse_ring(&g, argc, ret, e);
	if (strcmp(argv[0], "bridge") == 0)
		return parse_bridge(&g, argc, argv, ret, e);
	if (strcmp(argv[0], "isolate") == 0)
		return parse_isolate(&g, argc, argv, ret, e);
	if (argc > 1)
		return err_set(e, ERR_INVALID,
			       "write the sides as one argument: '%s/%s' rather than '%s' and '%s'",
			       argv[0], argv[1], argv[0], argv[1]);
	return parse_sides(&g, argv[0], ret, e);
}

/* --- what is cut now --- */

static int position_of(const struct cluster_conf *conf, int64_t id)
{
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (conf->nodes[i].id == id)
			return (int)i;
	}
	return -1;
}

bool partition_of_view(const struct cluster_view *view, struct partition *ret,
		       uint64_t *ret_left_ms)
{
	uint64_t left_ms = 0;

	begin(ret, view->n);
	for (uint32_t i = 0; i < view->n; i++) {
		const struct node_status *said = view->nodes[i].said;
		for (uint32_t k = 0; said && k < said->links_n; k++) {
			const struct link_status *link = &said->links[k];
			int peer = position_of(view->conf, link->peer);
			if (peer < 0)
				continue;
			if (link->cut_out)
				ret->lost[i] |= bit((uint32_t)peer);
			if (link->cut_in)
				ret->lost[peer] |= bit(i);
			if (link->fault_left_ms > left_ms)
				left_ms = link->fault_left_ms;
		}
	}
	*ret_left_ms = left_ms;
	return left_ms > 0;
}
