/* Checks transactions on lists for their isolation level, by searching for cycles (verdict.h). The
 * method is that of Elle (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from
 * Experimental Observations", VLDB 2020); the names of the anomalies are Adya's.
 *
 * Lists only grow, and each value is appended once. A read therefore shows which appends came
 * before it, and in which order (lists.h). This determines which transaction comes before another:
 *
 *   ww  its append is immediately before the other's
 *   wr  the other's read ends with its append
 *   rw  it read the list as it was before the other's append
 *
 * An append that no read contains comes after all appends in the longest read. There are also edges
 * for time, if one transaction was over before the other began; these exist only between
 * transactions that must be linearizable. A cycle of edges is a contradiction. It is named after
 * the weakest kinds of edges that it needs. Reads of level session are checked separately.
 *
 * Node i is the commit of operation i. Below SERIALIZABLE each step has a node too, and edges
 * attach where isolation.h says, so that the anomalies which a level allows form no cycle.
 */
#include "console/testing/history/checker.h"
#include "console/testing/history/graph.h"
#include "console/testing/history/isolation.h"
#include "console/testing/history/lists.h"

#include <stdlib.h>
#include <string.h>

struct append_check {
	struct checker *c;
	struct lists lists;
	struct graph graph;
	/* Appends that were done but that no read contains, by key, and the auxiliary nodes that
	 * represent them. */
	uint32_t *unseen; /* appends */
	uint32_t unseen_n;
	uint32_t *unseen_from; /* by key: index of its first one in unseen, + 1; 0: none */
	uint32_t *stand_in;    /* by key: its node */
	uint32_t first_stand_in, nodes;
};

static uint32_t node_of(const struct history *h, uint32_t op, uint32_t point)
{
	const struct operation *o = &h->operations[op];

	if (isolation_is_serial(h) || point == o->count)
		return op;
	return h->operations_n + (uint32_t)o->first + point;
}

/* The inverse of node_of; slow. */
static uint32_t operation_of(const struct history *h, uint32_t node)
{
	uint32_t op = h->operations_n - 1;

	if (node <= op)
		return node;
	while (node_of(h, op, 0) > node)
		op--;
	return op;
}

/* --- appends that no read contains --- */

static int compare_unseen(const void *a, const void *b, void *ctx)
{
	const struct lists *l = ctx;
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	if (l->appends[x].key != l->appends[y].key)
		return l->appends[x].key < l->appends[y].key ? -1 : 1;
	return (x > y) - (x < y);
}

static int find_unseen(struct append_check *a, struct err *e)
{
	struct lists *l = &a->lists;
	const struct history *h = a->c->h;

	a->first_stand_in = h->operations_n + (isolation_is_serial(h) ? 0 : (uint32_t)h->micros_n);
	a->nodes = a->first_stand_in;
	a->unseen = calloc((size_t)l->appends_n + 1, sizeof *a->unseen);
	a->unseen_from = calloc(h->symbols.n, sizeof *a->unseen_from);
	a->stand_in = calloc(h->symbols.n, sizeof *a->stand_in);
	if (!a->unseen || !a->unseen_from || !a->stand_in)
		return err_set(e, ERR_NOMEM, "no memory to judge lists");
	for (uint32_t i = 0; i < l->appends_n; i++) {
		if (l->committed[l->appends[i].op] && !l->appends[i].observed)
			a->unseen[a->unseen_n++] = i;
	}
	qsort_r(a->unseen, a->unseen_n, sizeof *a->unseen, compare_unseen, l);
	for (uint32_t i = a->unseen_n; i-- > 0;) {
		uint32_t key = l->appends[a->unseen[i]].key;
		if (!a->unseen_from[key])
			a->stand_in[key] = a->nodes++;
		a->unseen_from[key] = i + 1;
	}
	return 0;
}

static bool has_unseen(const struct append_check *a, uint32_t op, uint32_t key)
{
	for (uint32_t i = a->unseen_from[key]; i && i <= a->unseen_n; i++) {
		const struct list_append *unseen = &a->lists.appends[a->unseen[i - 1]];
		if (unseen->key != key)
			break;
		if (unseen->op == op)
			return true;
	}
	return false;
}

/* Adds edges from a node of an operation to all transactions with unread appends to the key. */
static int before_unseen(struct append_check *a, uint32_t op, uint32_t node, uint32_t key,
			 enum edge_kind kind, struct err *e)
{
	struct edge edge = {.from = node, .key = key, .kind = kind};
	int rc = 0;

	if (!a->unseen_from[key])
		return 0;
	if (!has_unseen(a, op, key)) {
		edge.to = a->stand_in[key];
		return graph_add(&a->graph, &edge, e);
	}
	/* A transaction does not come before itself. */
	for (uint32_t i = a->unseen_from[key]; i <= a->unseen_n && !rc; i++) {
		const struct list_append *unseen = &a->lists.appends[a->unseen[i - 1]];
		if (unseen->key != key)
			break;
		edge.to = unseen->op;
		edge.value = unseen->value;
		rc = graph_add(&a->graph, &edge, e);
	}
	return rc;
}

/* --- edges --- */

static int add_orders(struct append_check *a, struct err *e)
{
	const struct lists *l = &a->lists;
	int rc = 0;

	for (uint32_t key = 0; key < a->c->h->symbols.n && !rc; key++) {
		const struct micro *longest = l->longest[key];
		struct edge edge = {.key = key, .kind = EDGE_WW};
		if (!longest || longest->count == 0)
			continue;
		const uint32_t *order = lists_elements(l, longest);
		edge.from = lists_find(l, key, order[0])->op;
		for (uint32_t i = 1; i < longest->count && !rc; i++) {
			const struct list_append *next = lists_find(l, key, order[i]);
			edge.to = node_of(a->c->h, next->op, next->step);
			edge.value = order[i];
			if (next->op != edge.from)
				rc = graph_add(&a->graph, &edge, e);
			edge.from = next->op;
		}
		if (!rc)
			rc = before_unseen(a, edge.from, edge.from, key, EDGE_WW, e);
	}
	for (uint32_t i = 0; i < a->unseen_n && !rc; i++) {
		const struct list_append *unseen = &l->appends[a->unseen[i]];
		rc = graph_add(&a->graph,
			       &(struct edge){a->stand_in[unseen->key], unseen->op, unseen->key,
					      unseen->value, EDGE_PASS},
			       e);
	}
	return rc;
}

static int add_read(struct append_check *a, uint32_t op, uint32_t step, struct err *e)
{
	const struct history *h = a->c->h;
	const struct micro *m = &h->micros[h->operations[op].first + step];
	struct read_span span = isolation_read_span(h, &h->operations[op], step);
	const struct lists *l = &a->lists;
	const struct micro *longest = l->longest[m->key];
	struct edge edge = {.key = m->key};
	int rc = 0;

	if (m->count) {
		edge.value = lists_elements(l, m)[m->count - 1];
		edge.from = lists_find(l, m->key, edge.value)->op;
		edge.to = node_of(h, op, span.from);
		edge.kind = EDGE_WR;
		rc = graph_add(&a->graph, &edge, e);
	}
	if (rc)
		return rc;
	edge.from = node_of(h, op, span.until);
	if (m->count == longest->count)
		return before_unseen(a, op, edge.from, m->key, EDGE_RW, e);
	edge.value = lists_elements(l, longest)[m->count];
	edge.to = lists_find(l, m->key, edge.value)->op;
	edge.kind = EDGE_RW;
	return graph_add(&a->graph, &edge, e);
}

/* Adds edges for time to the steps of a transaction, from those that ended while it was running. */
static int add_step_times(struct append_check *a, uint32_t op, struct err *e)
{
	const struct history *h = a->c->h;
	const struct operation *o = &h->operations[op];
	int rc = 0;

	for (uint32_t i = 0, at = o->invoked; i < o->count; i++) {
		for (; at < h->micros[o->first + i].sent_after && !rc; at++) {
			struct edge edge = {h->events.p[at] / 2, node_of(h, op, i), 0, 0,
					    EDGE_TIME};
			if (operation_end(&h->operations[edge.from]) == at + 1)
				rc = graph_add(&a->graph, &edge, e);
		}
	}
	return rc;
}

static int add_steps(struct append_check *a, struct err *e)
{
	const struct history *h = a->c->h;
	int rc = 0;

	for (uint32_t op = 0; op < h->operations_n; op++) {
		const struct operation *o = &h->operations[op];
		for (uint32_t i = 0; a->lists.committed[op] && i < o->count && !rc; i++) {
			struct edge next = {node_of(h, op, i), node_of(h, op, i + 1), 0, 0,
					    EDGE_PASS};
			rc = graph_add(&a->graph, &next, e);
			if (!rc && o->outcome == HISTORY_OK && !h->micros[o->first + i].append)
				rc = add_read(a, op, i, e);
		}
		if (!rc && o->outcome == HISTORY_OK && !isolation_is_serial(h))
			rc = add_step_times(a, op, e);
	}
	return rc;
}

/* Adds edges for time: to each operation that begins, from the operations that were over. An
 * operation is left out of these if another one began after its end and is over as well, because
 * the edges through that one have the same effect. */
static int add_time(struct append_check *a, struct err *e)
{
	const struct history *h = a->c->h;
	struct numbers front = {0};
	int rc = 0;

	for (size_t i = 0; i < h->events.n && !rc; i++) {
		uint32_t op = h->events.p[i] / 2;
		const struct operation *o = &h->operations[op];
		bool over = h->events.p[i] & 1;
		size_t kept = 0;
		if (!a->lists.committed[op] || o->level != HISTORY_LINEARIZABLE)
			continue;
		if (!over) {
			uint32_t begin = node_of(h, op, 0);
			for (size_t k = 0; k < front.n && !rc; k++)
				rc = graph_add(&a->graph,
					       &(struct edge){front.p[k], begin, 0, 0, EDGE_TIME},
					       e);
			continue;
		}
		if (o->outcome != HISTORY_OK)
			continue;
		for (size_t k = 0; k < front.n; k++) {
			if (h->operations[front.p[k]].completed > o->invoked)
				front.p[kept++] = front.p[k];
		}
		rc = history_reserve(&front.p, &front.room, kept + 1, sizeof *front.p, e);
		if (!rc)
			front.p[kept++] = op;
		front.n = kept;
	}
	free(front.p);
	return rc;
}

/* --- sessions --- */

/* What one process knows about a list, because it has read it or appended to it. */
struct known {
	uint32_t round; /* number of the process; entries of earlier processes are ignored */
	uint32_t count; /* number of elements; UINT32_MAX: more than in any read */
	uint32_t op;
};

static int by_process(const void *a, const void *b, void *ctx)
{
	const struct history *h = ctx;
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	if (h->operations[x].process != h->operations[y].process)
		return h->operations[x].process < h->operations[y].process ? -1 : 1;
	return (x > y) - (x < y);
}

/* Returns the number of elements in the list up to this one. */
static uint32_t count_to(const struct lists *l, uint32_t key, uint32_t value)
{
	const struct micro *longest = l->longest[key];
	uint32_t i = 0;

	while (longest && i < longest->count && lists_elements(l, longest)[i] != value)
		i++;
	return longest && i < longest->count ? i + 1 : UINT32_MAX;
}

static void learn(struct known *known, uint32_t round, uint32_t count, uint32_t op)
{
	if (known->round == round && known->count >= count)
		return;
	*known = (struct known){round, count, op};
}

/* Returns false if the read lacks something, which it has reported. */
static bool check_session_read(struct append_check *a, uint32_t op, const struct micro *m,
			       const struct known *known, uint32_t round)
{
	struct checker *c = a->c;

	if (known->round != round || m->count >= known->count)
		return true;
	checker_violated(c, "session",
			 "the session read of %s in line %u misses what its own process had read "
			 "or appended there before (line %u)",
			 checker_name(c, m->key).text, line_of(c->h->operations[op].invoked),
			 line_of(c->h->operations[known->op].invoked));
	checker_tell(c, &c->h->operations[known->op]);
	checker_tell(c, &c->h->operations[op]);
	return false;
}

static bool check_session(struct append_check *a, uint32_t op, struct known *known, uint32_t round)
{
	const struct history *h = a->c->h;
	const struct operation *o = &h->operations[op];
	const struct micro *steps = h->micros + o->first;

	if (o->outcome != HISTORY_OK || o->level == HISTORY_STALE)
		return true;
	for (uint32_t i = 0; i < o->count; i++) {
		const struct micro *m = &steps[i];
		if (!m->append && o->level == HISTORY_SESSION &&
		    !check_session_read(a, op, m, &known[m->key], round))
			return false;
		learn(&known[m->key], round,
		      m->append ? count_to(&a->lists, m->key, m->value) : m->count, op);
	}
	return true;
}

/* A session read must contain what its own process has read and appended. It need not contain what
 * others have done meanwhile, so in the search for cycles these reads are treated like stale
 * ones. */
static int check_sessions(struct append_check *a, struct err *e)
{
	const struct history *h = a->c->h;
	uint32_t *order = calloc((size_t)h->operations_n + 1, sizeof *order), round = 0;
	struct known *known = calloc(h->symbols.n + 1, sizeof *known);
	bool needed = false;

	if (!order || !known) {
		free(order);
		free(known);
		return err_set(e, ERR_NOMEM, "no memory to judge lists");
	}
	for (uint32_t op = 0; op < h->operations_n; op++) {
		order[op] = op;
		needed |= h->operations[op].level == HISTORY_SESSION;
	}
	qsort_r(order, h->operations_n, sizeof *order, by_process, (void *)h);
	for (uint32_t i = 0; needed && i < h->operations_n; i++) {
		round += i == 0 ||
			 h->operations[order[i]].process != h->operations[order[i - 1]].process;
		needed = check_session(a, order[i], known, round);
	}
	free(order);
	free(known);
	return 0;
}

/* --- lost updates --- */

struct update {
	uint32_t key, count; /* the list when the transaction read it */
	uint32_t op;
};

static int compare_updates(const void *a, const void *b)
{
	const struct update *x = a, *y = b;

	if (x->key != y->key)
		return x->key < y->key ? -1 : 1;
	if (x->count != y->count)
		return x->count < y->count ? -1 : 1;
	return (x->op > y->op) - (x->op < y->op);
}

/* Finds the first read of each key to which the transaction appends later, if the level protects
 * that read. */
static size_t updates_of(const struct history *h, uint32_t op, struct update *updates)
{
	const struct operation *o = &h->operations[op];
	const struct micro *steps = h->micros + o->first;
	size_t n = 0;

	for (uint32_t i = 0; i < o->count; i++) {
		bool first = !steps[i].append, appends = false;
		for (uint32_t k = 0; k < i && first; k++)
			first = steps[k].key != steps[i].key;
		for (uint32_t k = i + 1; k < o->count && first; k++)
			appends = appends || (steps[k].append && steps[k].key == steps[i].key);
		if (first && appends && isolation_read_span(h, o, i).until == o->count)
			updates[n++] = (struct update){steps[i].key, steps[i].count, op};
	}
	return n;
}

static int check_lost_updates(struct append_check *a, struct err *e)
{
	struct checker *c = a->c;
	const struct history *h = c->h;
	struct update *updates = calloc(h->micros_n + 1, sizeof *updates);
	size_t n = 0;

	if (!updates)
		return err_set(e, ERR_NOMEM, "no memory to judge lists");
	for (uint32_t op = 0; op < h->operations_n; op++) {
		if (h->operations[op].outcome == HISTORY_OK)
			n += updates_of(h, op, updates + n);
	}
	qsort(updates, n, sizeof *updates, compare_updates);
	for (size_t i = 1; i < n; i++) {
		const struct update *x = &updates[i - 1], *y = &updates[i];
		if (x->key != y->key || x->count != y->count)
			continue;
		checker_violated(
			c, "lost update",
			"two transactions read the same state of %s and both appended to it "
			"(lines %u and %u)",
			checker_name(c, x->key).text, line_of(h->operations[x->op].invoked),
			line_of(h->operations[y->op].invoked));
		checker_tell(c, &h->operations[x->op]);
		checker_tell(c, &h->operations[y->op]);
		break;
	}
	free(updates);
	return 0;
}

/* --- cycles --- */

/* Leaves only edges between operations, and joins consecutive edges for time. Returns their number.
 */
static uint32_t shorten(const struct append_check *a, struct cycle *cycle)
{
	uint32_t n = cycle->n < CYCLE_MAX ? cycle->n : CYCLE_MAX, kept = 0, start = 0;
	struct edge edges[CYCLE_MAX] = {{0}};

	/* Start at a dependency edge, so that no run of edges to be joined wraps around. */
	while (start < n &&
	       (cycle->edges[start].kind == EDGE_PASS || cycle->edges[start].kind == EDGE_TIME))
		start++;
	if (start == n || cycle->n > CYCLE_MAX)
		start = 0;
	for (uint32_t i = 0; i < n; i++) {
		const struct edge *edge = &cycle->edges[(start + i) % n];
		struct edge *last = kept ? &edges[kept - 1] : NULL;
		if (last && last->to >= a->first_stand_in) {
			last->to = edge->to;
			last->value = edge->value;
		} else if (last && last->kind == EDGE_TIME && edge->kind == EDGE_TIME) {
			last->to = edge->to;
		} else if (edge->kind != EDGE_PASS) {
			edges[kept++] = *edge;
		}
	}
	if (kept && edges[kept - 1].to >= a->first_stand_in) /* where a long cycle was cut */
		kept--;
	for (uint32_t i = 0; i < kept; i++) {
		edges[i].from = operation_of(a->c->h, edges[i].from);
		edges[i].to = operation_of(a->c->h, edges[i].to);
	}
	memcpy(cycle->edges, edges, kept * sizeof *edges);
	if (cycle->n <= CYCLE_MAX)
		cycle->n = kept;
	return kept;
}

static void tell_edge(struct checker *c, const struct edge *edge, uint32_t i, uint32_t n)
{
	const struct operation *from = &c->h->operations[edge->from],
			       *to = &c->h->operations[edge->to];
	struct checker_name key = checker_name(c, edge->key), value = checker_name(c, edge->value);
	uint32_t next = i + 1 < n ? i + 2 : 1;

	checker_say(c, "  T%u comes before T%u: ", i + 1, next);
	if (edge->kind == EDGE_WW)
		checker_say(c, "T%u's append of %s to %s comes after one of T%u's (ww)\n", next,
			    value.text, key.text, i + 1);
	else if (edge->kind == EDGE_WR)
		checker_say(c, "T%u read %s in %s, which T%u appended (wr)\n", next, value.text,
			    key.text, i + 1);
	else if (edge->kind == EDGE_RW)
		checker_say(c, "T%u read %s without %s, which T%u appended (rw)\n", i + 1, key.text,
			    value.text, next);
	else if (from->completed > to->invoked)
		checker_say(c, "T%u ended in line %u, before T%u sent its statement (time)\n",
			    i + 1, line_of(from->completed), next);
	else
		checker_say(c, "T%u ended in line %u, T%u began in line %u (time)\n", i + 1,
			    line_of(from->completed), next, line_of(to->invoked));
}

static void tell_cycle(struct append_check *a, const char *name, const char *suffix,
		       struct cycle *cycle)
{
	struct checker *c = a->c;
	char anomaly[48];
	uint32_t n = shorten(a, cycle);

	snprintf(anomaly, sizeof anomaly, "%s%s", name, suffix);
	if (cycle->n > CYCLE_MAX)
		checker_violated(c, anomaly,
				 "%s: a cycle of at least %u transactions, each of which must "
				 "come before the next",
				 anomaly, n);
	else
		checker_violated(c, anomaly,
				 "%s: a cycle of %u transactions, each of which must come before "
				 "the next",
				 anomaly, cycle->n);
	for (uint32_t i = 0; i < n; i++) {
		checker_say(c, "T%u:", i + 1);
		checker_tell(c, &c->h->operations[cycle->edges[i].from]);
	}
	for (uint32_t i = 0; i < n; i++)
		tell_edge(c, &cycle->edges[i], i, cycle->n > CYCLE_MAX ? n + 1 : n);
}

static void check_cycles(struct append_check *a)
{
	static const struct {
		uint32_t mask;
		const char *suffix;
	} extras[] = {{0, ""}, {EDGE_TIME, "-realtime"}};
	struct graph *g = &a->graph;
	struct cycle cycle;

	graph_cycle(g, EDGE_WW | EDGE_WR | EDGE_RW | EDGE_TIME, &cycle);
	for (unsigned i = 0; cycle.n && i < 2; i++) {
		uint32_t mask = extras[i].mask;
		const char *name = "G0", *suffix = extras[i].suffix;
		struct cycle found;
		graph_cycle(g, mask | EDGE_WW, &found);
		if (!found.n) {
			name = "G1c";
			graph_cycle(g, mask | EDGE_WW | EDGE_WR, &found);
		}
		if (!found.n) {
			name = "G-single";
			graph_cycle_with_one(g, mask | EDGE_WW | EDGE_WR, EDGE_RW, &found);
		}
		if (!found.n) {
			name = "G2";
			graph_cycle(g, mask | EDGE_WW | EDGE_WR | EDGE_RW, &found);
		}
		if (found.n) {
			tell_cycle(a, name, suffix, &found);
			return;
		}
	}
}

static int check_graph(struct append_check *a, struct err *e)
{
	const enum verdict *verdict = &a->c->judgement->verdict;
	int rc = find_unseen(a, e);

	if (!rc)
		rc = graph_init(&a->graph, a->nodes, e);
	if (!rc)
		rc = add_orders(a, e);
	if (!rc)
		rc = add_steps(a, e);
	if (!rc)
		rc = add_time(a, e);
	if (!rc)
		rc = graph_seal(&a->graph, e);
	if (!rc)
		rc = check_lost_updates(a, e);
	if (!rc && *verdict == VERDICT_HOLDS)
		rc = check_sessions(a, e);
	if (!rc && *verdict == VERDICT_HOLDS)
		check_cycles(a);
	if (!rc && *verdict == VERDICT_HOLDS && a->c->h->isolation && !a->lists.any_observed)
		checker_undecided(a->c, "nothing was checked: no transaction read an append");
	if (!rc && *verdict == VERDICT_HOLDS)
		checker_holds(a->c,
			      "%u transactions with %u appends: no cycle among %zu dependencies",
			      a->c->h->operations_n, a->lists.appends_n, a->graph.edges_n);
	graph_done(&a->graph);
	return rc;
}

int check_append(struct checker *c, struct err *e)
{
	struct append_check a = {.c = c};
	int rc = lists_init(&a.lists, c, e);

	if (!rc && lists_check(&a.lists))
		rc = check_graph(&a, e);
	lists_done(&a.lists);
	free(a.unseen);
	free(a.unseen_from);
	free(a.stand_in);
	return rc;
}
