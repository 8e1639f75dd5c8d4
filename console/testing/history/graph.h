/* A graph of which operation must precede which, and why. A cycle proves that no such order exists.
 *
 * Add all edges first, then call graph_seal, then search for cycles among the edges of some kinds.
 * The result is the shortest cycle, or if that search takes too many steps, the shortest one found
 * so far.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_HISTORY_GRAPH_H
#define DROVER_CONSOLE_TESTING_HISTORY_GRAPH_H

#include "common/err.h"

#include <stddef.h>
#include <stdint.h>

enum edge_kind {
	EDGE_WW = 1,	/* appended immediately before the other */
	EDGE_WR = 2,	/* its append was read by the other */
	EDGE_RW = 4,	/* read the state before the other's append */
	EDGE_TIME = 16, /* completed before the other began */
	EDGE_PASS = 32, /* from an auxiliary node; always followed */
};

struct edge {
	uint32_t from, to;
	uint32_t key, value; /* what the edge is about */
	uint32_t kind;
};

struct graph {
	uint32_t nodes;
	struct edge *edges;
	size_t edges_n, edges_room;
	size_t *first;	 /* by node, once sealed: its edges are first[i] to first[i + 1] - 1 */
	uint32_t *group; /* scratch: strongly connected component */
	uint32_t *number, *stack, *way, *seen;
	size_t *next;
	uint32_t round; /* current value in `seen` */
};

int graph_init(struct graph *g, uint32_t nodes, struct err *e);
void graph_done(struct graph *g);

/* Ignores an edge from a node to itself. ERR_NOMEM. */
int graph_add(struct graph *g, const struct edge *edge, struct err *e);
int graph_seal(struct graph *g, struct err *e);

#define CYCLE_MAX 64

struct cycle {
	uint32_t n;		      /* 0: none */
	struct edge edges[CYCLE_MAX]; /* they form a closed path */
};

/* Finds a cycle of edges of the kinds in the mask. A cycle longer than CYCLE_MAX is cut: n is then
 * CYCLE_MAX + 1, and `edges` holds the first ones. */
void graph_cycle(struct graph *g, uint32_t mask, struct cycle *ret_cycle);

/* Finds a cycle with exactly one edge of kind `one`, and otherwise only those of the mask. */
void graph_cycle_with_one(struct graph *g, uint32_t mask, uint32_t one, struct cycle *ret_cycle);

#endif
