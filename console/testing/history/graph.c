#include "console/testing/history/graph.h"

#include "console/testing/history/operation.h"

#include <stdlib.h>
#include <string.h>

#define SEARCH_STEPS 50000000u /* limit of edges examined in the search for a shortest cycle */
#define NO_NODE UINT32_MAX

int graph_init(struct graph *g, uint32_t nodes, struct err *e)
{
	*g = (struct graph){.nodes = nodes};
	g->first = calloc((size_t)nodes + 2, sizeof *g->first);
	g->next = calloc((size_t)nodes + 1, sizeof *g->next);
	g->group = calloc((size_t)nodes + 1, sizeof *g->group);
	g->number = calloc((size_t)nodes + 1, sizeof *g->number);
	g->stack = calloc((size_t)nodes + 1, sizeof *g->stack);
	g->way = calloc((size_t)nodes + 1, sizeof *g->way);
	g->seen = calloc((size_t)nodes + 1, sizeof *g->seen);
	if (g->first && g->next && g->group && g->number && g->stack && g->way && g->seen)
		return 0;
	graph_done(g);
	return err_set(e, ERR_NOMEM, "no memory for a graph of %u operations", nodes);
}

void graph_done(struct graph *g)
{
	free(g->edges);
	free(g->first);
	free(g->next);
	free(g->group);
	free(g->number);
	free(g->stack);
	free(g->way);
	free(g->seen);
	*g = (struct graph){0};
}

int graph_add(struct graph *g, const struct edge *edge, struct err *e)
{
	if (edge->from == edge->to)
		return 0;
	int rc = history_reserve(&g->edges, &g->edges_room, g->edges_n + 1, sizeof *g->edges, e);
	if (!rc)
		g->edges[g->edges_n++] = *edge;
	return rc;
}

/* Sorts the edges by their starting node. The edges of one node keep their order. */
int graph_seal(struct graph *g, struct err *e)
{
	struct edge *sorted = calloc(g->edges_n + 1, sizeof *sorted);

	if (!sorted)
		return err_set(e, ERR_NOMEM, "no memory for %zu edges", g->edges_n);
	memset(g->first, 0, ((size_t)g->nodes + 2) * sizeof *g->first);
	for (size_t i = 0; i < g->edges_n; i++)
		g->first[g->edges[i].from + 2]++;
	for (uint32_t i = 2; i < g->nodes + 2; i++)
		g->first[i] += g->first[i - 1];
	for (size_t i = 0; i < g->edges_n; i++)
		sorted[g->first[g->edges[i].from + 1]++] = g->edges[i];
	free(g->edges);
	g->edges = sorted;
	g->edges_room = g->edges_n + 1;
	return 0;
}

/* --- strongly connected components (Tarjan), without recursion --- */

struct tarjan {
	struct graph *g;
	uint32_t mask;
	uint32_t count;	  /* number of numbered nodes */
	uint32_t stack_n; /* nodes without a component so far */
	uint32_t groups;  /* number of components */
};

/* Returns the target of the node's next edge, or NO_NODE. */
static uint32_t next_target(struct tarjan *t, uint32_t node)
{
	struct graph *g = t->g;

	while (g->next[node] < g->first[node + 1]) {
		const struct edge *edge = &g->edges[g->next[node]++];
		if (edge->kind & t->mask)
			return edge->to;
	}
	return NO_NODE;
}

static void open_node(struct tarjan *t, uint32_t node, uint32_t from)
{
	struct graph *g = t->g;

	g->number[node] = ++t->count;
	g->seen[node] = t->count; /* the lowest number that the node can reach */
	g->next[node] = g->first[node];
	g->way[node] = from;
	g->stack[t->stack_n++] = node;
}

static void close_node(struct tarjan *t, uint32_t node)
{
	struct graph *g = t->g;
	uint32_t from = g->way[node], member;

	if (g->seen[node] == g->number[node]) {
		t->groups++;
		do {
			member = g->stack[--t->stack_n];
			g->group[member] = t->groups;
		} while (member != node);
	}
	if (from != NO_NODE && g->seen[node] < g->seen[from])
		g->seen[from] = g->seen[node];
}

static void visit(struct tarjan *t, uint32_t root)
{
	struct graph *g = t->g;
	uint32_t node = root;

	open_node(t, root, NO_NODE);
	while (node != NO_NODE) {
		uint32_t to = next_target(t, node);
		if (to == NO_NODE) {
			uint32_t from = g->way[node];
			close_node(t, node);
			node = from;
		} else if (g->number[to] == 0) {
			open_node(t, to, node);
			node = to;
		} else if (g->group[to] == 0 && g->number[to] < g->seen[node]) {
			g->seen[node] = g->number[to];
		}
	}
}

/* Sets the group of each node. All nodes of a group can reach one another. */
static void find_groups(struct graph *g, uint32_t mask)
{
	struct tarjan t = {.g = g, .mask = mask};

	memset(g->number, 0, g->nodes * sizeof *g->number);
	memset(g->group, 0, g->nodes * sizeof *g->group);
	for (uint32_t i = 0; i < g->nodes; i++) {
		if (g->number[i] == 0)
			visit(&t, i);
	}
	memset(g->seen, 0, g->nodes * sizeof *g->seen);
	g->round = 0;
}

/* --- the shortest way back --- */

/* Searches breadth first for a way from one node to another in the same component. next[] holds
 * the edge by which each node was reached. Returns false if there is no way of fewer than `less`
 * edges, or if there are no steps left. */
static bool find_way(struct graph *g, uint32_t mask, uint32_t from, uint32_t to, uint32_t less,
		     uint32_t *steps_left, uint32_t *ret_length)
{
	uint32_t head = 0, tail = 0, level_end = 1, length = 1;

	g->round++;
	g->stack[tail++] = from;
	while (head < tail && length < less) {
		uint32_t node = g->stack[head++];
		for (size_t i = g->first[node]; i < g->first[node + 1]; i++) {
			const struct edge *edge = &g->edges[i];
			if (*steps_left == 0)
				return false;
			--*steps_left;
			if (!(edge->kind & mask) || g->group[edge->to] != g->group[node])
				continue;
			if (g->seen[edge->to] == g->round)
				continue;
			g->seen[edge->to] = g->round;
			g->next[edge->to] = i;
			if (edge->to == to) {
				*ret_length = length;
				return true;
			}
			g->stack[tail++] = edge->to;
		}
		if (head == level_end) {
			level_end = tail;
			length++;
		}
	}
	return false;
}

/* Appends the way that find_way has found after the first n edges. */
static void take_way(const struct graph *g, uint32_t to, uint32_t length, uint32_t n,
		     struct cycle *cycle)
{
	uint32_t at = n + length;

	cycle->n = at > CYCLE_MAX ? CYCLE_MAX + 1 : at;
	while (length-- > 0) {
		const struct edge *edge = &g->edges[g->next[to]];
		if (--at < CYCLE_MAX)
			cycle->edges[at] = *edge;
		to = edge->from;
	}
}

void graph_cycle(struct graph *g, uint32_t mask, struct cycle *ret_cycle)
{
	uint32_t steps = SEARCH_STEPS, best = UINT32_MAX, length;

	ret_cycle->n = 0;
	mask |= EDGE_PASS;
	find_groups(g, mask);
	for (uint32_t i = 0; i < g->nodes && best > 2; i++) {
		/* The step limit applies only once a cycle has been found. */
		uint32_t one = UINT32_MAX;
		if (!find_way(g, mask, i, i, best, ret_cycle->n ? &steps : &one, &length))
			continue;
		best = length;
		take_way(g, i, length, 0, ret_cycle);
	}
}

void graph_cycle_with_one(struct graph *g, uint32_t mask, uint32_t one, struct cycle *ret_cycle)
{
	uint32_t steps = SEARCH_STEPS, best = UINT32_MAX, length;

	ret_cycle->n = 0;
	mask |= EDGE_PASS;
	find_groups(g, mask | one);
	for (size_t i = 0; i < g->edges_n && best > 1; i++) {
		const struct edge *edge = &g->edges[i];
		if (!(edge->kind & one) || g->group[edge->from] != g->group[edge->to])
			continue;
		if (!find_way(g, mask, edge->to, edge->from, best, &steps, &length))
			continue;
		best = length;
		ret_cycle->edges[0] = *edge;
		take_way(g, edge->from, length, 1, ret_cycle);
	}
}
