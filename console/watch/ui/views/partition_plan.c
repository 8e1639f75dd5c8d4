#include "console/watch/ui/views/partition_plan.h"

#include "console/text/text.h"

#include <string.h>

#define BIT(i) (UINT64_C(1) << (i))

/* The nodes that take part, numbered by position as partition.h expects. */
struct members {
	uint32_t n;
	size_t nodes[CONF_NODES_MAX]; /* their indexes in the model */
	uint64_t voters, running;     /* positions */
};

bool plan_has(const struct model *m, size_t node)
{
	return strcmp(model_node(m, node)->role, "removed") != 0;
}

static void members_of(const struct model *m, struct members *ret)
{
	*ret = (struct members){0};
	for (size_t i = 0; i < model_nodes(m) && ret->n < CONF_NODES_MAX; i++) {
		const struct sample *s = model_at(m, i, model_end_us(m));
		if (!plan_has(m, i))
			continue;
		if (strcmp(model_node(m, i)->role, "voter") == 0)
			ret->voters |= BIT(ret->n);
		if (s && s->state == NODE_UP)
			ret->running |= BIT(ret->n);
		ret->nodes[ret->n++] = i;
	}
}

void plan_split(struct partition_plan *p, const struct model *m, uint64_t nodes)
{
	p->shape = PLAN_SIDES;
	for (size_t i = 0; i < model_nodes(m) && i < CONF_NODES_MAX; i++)
		p->sides[i] = !(nodes >> i & 1);
}

void plan_halve(struct partition_plan *p, const struct model *m)
{
	int leader = model_node_index(m, model_leader(m, 1, model_end_us(m)));
	uint64_t half = leader < 0 ? 0 : BIT(leader);
	struct members all;

	members_of(m, &all);
	for (uint32_t k = 0; k < all.n; k++) {
		if ((uint32_t)__builtin_popcountll(half) < all.n / 2)
			half |= BIT(all.nodes[k]);
	}
	plan_split(p, m, half);
}

/* --- the shape --- */

static uint64_t side_of(const struct partition_plan *p, const struct members *all, unsigned side)
{
	uint64_t nodes = 0;

	for (uint32_t k = 0; k < all->n; k++)
		nodes |= p->sides[all->nodes[k]] == side ? BIT(k) : 0;
	return nodes;
}

static uint32_t position_of(const struct members *all, size_t node)
{
	uint32_t k = 0;

	while (k + 1 < all->n && all->nodes[k] != node)
		k++;
	return k;
}

static void shape_of(const struct partition_plan *p, const struct members *all,
		     struct partition *ret)
{
	uint64_t sides[PLAN_SIDES_MAX];

	*ret = (struct partition){.n = all->n};
	for (unsigned side = 0; side < PLAN_SIDES_MAX; side++)
		sides[side] = side_of(p, all, side);
	if (p->shape == PLAN_SIDES)
		partition_sides(ret, all->n, sides, PLAN_SIDES_MAX);
	else if (p->shape == PLAN_ONE_WAY)
		partition_one_way(ret, all->n, sides[0], sides[1]);
	else if (p->shape == PLAN_RING && all->n >= PARTITION_RING_MIN)
		partition_ring(ret, all->n);
	else if (p->shape == PLAN_BRIDGE && all->n >= PARTITION_BRIDGE_MIN)
		partition_bridge(ret, all->n, position_of(all, p->bridge));
}

void plan_lost(const struct partition_plan *p, const struct model *m, uint64_t *ret_lost)
{
	struct partition cut;
	struct members all;

	members_of(m, &all);
	shape_of(p, &all, &cut);
	memset(ret_lost, 0, CONF_NODES_MAX * sizeof *ret_lost);
	for (uint32_t i = 0; i < all.n; i++) {
		for (uint32_t j = 0; j < all.n; j++)
			ret_lost[all.nodes[i]] |=
				partition_loses(&cut, i, j) ? BIT(all.nodes[j]) : 0;
	}
}

/* --- the command --- */

static void put_ids(struct text *t, const struct model *m, const struct members *all,
		    uint64_t nodes)
{
	const char *comma = "";

	for (uint32_t k = 0; k < all->n; k++) {
		if (!(nodes >> k & 1))
			continue;
		text_put(t, "%s%u", comma, model_node(m, all->nodes[k])->id);
		comma = ",";
	}
}

void plan_command(const struct partition_plan *p, const struct model *m, char *ret_line,
		  size_t size)
{
	struct text t = text_in(ret_line, size);
	const char *between = "partition ";
	struct partition cut;
	struct members all;

	members_of(m, &all);
	shape_of(p, &all, &cut);
	if (partition_is_empty(&cut))
		return;
	switch (p->shape) {
	case PLAN_SIDES:
		for (unsigned side = 0; side < PLAN_SIDES_MAX; side++) {
			uint64_t nodes = side_of(p, &all, side);
			if (!nodes)
				continue;
			text_put(&t, "%s", between);
			put_ids(&t, m, &all, nodes);
			between = "/";
		}
		break;
	case PLAN_ONE_WAY:
		text_put(&t, "partition --one-way ");
		put_ids(&t, m, &all, side_of(p, &all, 0));
		text_put(&t, ":");
		put_ids(&t, m, &all, side_of(p, &all, 1));
		break;
	case PLAN_RING:
		text_put(&t, "partition ring");
		break;
	case PLAN_BRIDGE:
		text_put(&t, "partition bridge %u", model_node(m, p->bridge)->id);
	}
	text_put(&t, " --for %us", p->for_s);
}

/* --- the effect --- */

struct plan_description {
	const struct model *m;
	const struct members *all;
	struct plan_line *lines;
	size_t n;
};

static struct text next_line(struct plan_description *t, int kind)
{
	struct plan_line *line = &t->lines[t->n++];

	line->kind = kind;
	return text_in(line->text, sizeof line->text);
}

static void put_names(struct text *t, const struct plan_description *of, uint64_t nodes,
		      const char *between)
{
	bool first = true;

	for (uint32_t k = 0; k < of->all->n; k++) {
		if (!(nodes >> k & 1))
			continue;
		text_put(t, "%s%s", first ? "" : between,
			 model_node(of->m, of->all->nodes[k])->name);
		first = false;
	}
}

static void tell_sides(struct plan_description *t, const struct partition_plan *p,
		       uint64_t can_lead)
{
	int voters = __builtin_popcountll(t->all->voters);

	for (unsigned side = 0; side < PLAN_SIDES_MAX; side++) {
		uint64_t nodes = side_of(p, t->all, side);
		int here = __builtin_popcountll(nodes & t->all->voters);
		int gone = here - __builtin_popcountll(nodes & t->all->voters & t->all->running);
		if (!nodes)
			continue;
		struct text line = next_line(t, nodes & can_lead ? PLAN_FINE : PLAN_REFUSES);
		text_put(&line, "%c: %d of %d voters", (int)('A' + side), here, voters);
		if (gone)
			text_put(&line, " (%d not up)", gone);
		text_put(&line, nodes & can_lead ? ", keeps the quorum" : ", refuses writes");
	}
}

static void tell_nodes(struct plan_description *t, uint64_t can_lead)
{
	uint64_t cannot = t->all->voters & ~can_lead;

	if (can_lead) {
		struct text line = next_line(t, PLAN_FINE);
		text_put(&line, "connected to a majority: ");
		put_names(&line, t, can_lead, ", ");
	}
	if (cannot) {
		struct text line = next_line(t, PLAN_REFUSES);
		text_put(&line, "not connected to a majority: ");
		put_names(&line, t, cannot, ", ");
	}
}

/* Lists leaders that will lose their role, and the writes that go to them now. */
static void tell_leaders(struct plan_description *t, uint64_t can_lead, unsigned for_s)
{
	uint64_t now_us = model_end_us(t->m);

	for (uint32_t k = 0; k < t->all->n && t->n < PLAN_LINES_MAX; k++) {
		const struct model_node *node = model_node(t->m, t->all->nodes[k]);
		const struct sample *s = model_at(t->m, t->all->nodes[k], now_us);
		unsigned leads = 0;
		for (unsigned group = 1; group <= model_data_groups(t->m); group++)
			leads += model_leader(t->m, group, now_us) == node->id;
		if (!leads || (can_lead >> k & 1))
			continue;
		struct text line = next_line(t, PLAN_NOTE);
		double writes = s && s->reported ? s->writes_per_s : 0;
		text_put(&line, "%s leads ", node->name);
		if (leads > 1)
			text_put(&line, "%u groups ", leads);
		text_put(&line, "now: ");
		if (writes >= 1)
			text_put(&line, "%.0f ", writes);
		text_put(&line, writes >= 1 ? "writes/s are refused " : "writes are refused ");
		if (can_lead) {
			text_put(&line, "until ");
			put_names(&line, t, can_lead, " or ");
			text_put(&line, " leads");
		} else {
			text_put(&line, "for %u s", for_s);
		}
	}
}

size_t plan_tell(const struct partition_plan *p, const struct model *m, struct plan_line *ret_lines)
{
	struct members all;
	struct plan_description t = {.m = m, .all = &all, .lines = ret_lines};
	struct partition cut;

	members_of(m, &all);
	shape_of(p, &all, &cut);
	if (partition_is_empty(&cut)) {
		struct text line = next_line(&t, PLAN_NOTE);
		text_put(&line, "nothing is cut yet: put a node on another side");
		return t.n;
	}
	uint64_t can_lead = partition_can_lead(&cut, all.voters, all.running);
	if (p->shape == PLAN_SIDES)
		tell_sides(&t, p, can_lead);
	else
		tell_nodes(&t, can_lead);
	if (!can_lead) {
		struct text line = next_line(&t, PLAN_REFUSES);
		text_put(&line, "no quorum anywhere: nothing can be written for %u s", p->for_s);
	}
	tell_leaders(&t, can_lead, p->for_s);
	return t.n;
}
