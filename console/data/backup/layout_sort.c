/* Sorts tables by their foreign keys with Tarjan's algorithm for strongly connected components
 * (Depth-first search and linear graph algorithms, 1972). It returns the components in the right
 * order: referenced tables first.
 */
#include "console/data/backup/layout.h"

#include <stdlib.h>

struct walk {
	struct layout *l;
	size_t *seen; /* order in which each was reached, from 1; 0: not yet */
	size_t *low;
	bool *open; /* on the stack */
	size_t *stack;
	size_t stack_n, clock, cycles, placed;
	/* An explicit stack instead of recursion, because there may be thousands of tables. */
	size_t *path, *next;
	size_t path_n;
};

static void enter(struct walk *w, size_t t)
{
	w->seen[t] = w->low[t] = ++w->clock;
	w->stack[w->stack_n++] = t;
	w->open[t] = true;
	w->path[w->path_n] = t;
	w->next[w->path_n++] = 0;
}

static bool refers_to_itself(const struct layout_table *t, size_t self)
{
	for (size_t i = 0; i < t->parents_n; i++) {
		if (t->parents[i] == self)
			return true;
	}
	return false;
}

/* All tables on the stack from t on form one component. */
static void place(struct walk *w, size_t t)
{
	size_t first = w->stack_n, member;
	struct layout *l = w->l;

	while (w->stack[--first] != t)
		;
	bool cyclic = w->stack_n - first > 1 || refers_to_itself(&l->tables[t], t);
	for (size_t i = first; i < w->stack_n; i++) {
		member = w->stack[i];
		w->open[member] = false;
		l->tables[member].sorted = w->cycles;
		l->tables[member].cyclic = cyclic;
		l->order[w->placed++] = member;
	}
	w->stack_n = first;
	w->cycles++;
}

static void leave(struct walk *w)
{
	size_t t = w->path[--w->path_n];

	if (w->low[t] == w->seen[t])
		place(w, t);
	if (w->path_n > 0) {
		size_t child = w->path[w->path_n - 1];
		if (w->low[t] < w->low[child])
			w->low[child] = w->low[t];
	}
}

static void visit(struct walk *w, size_t from)
{
	enter(w, from);
	while (w->path_n > 0) {
		size_t t = w->path[w->path_n - 1];
		const struct layout_table *table = &w->l->tables[t];
		if (w->next[w->path_n - 1] == table->parents_n) {
			leave(w);
			continue;
		}
		size_t parent = table->parents[w->next[w->path_n - 1]++];
		if (!w->seen[parent])
			enter(w, parent);
		else if (w->open[parent] && w->seen[parent] < w->low[t])
			w->low[t] = w->seen[parent];
	}
}

static void visit_all(struct walk *w, bool virtual_ones)
{
	for (size_t t = 0; t < w->l->tables_n; t++) {
		if (w->l->tables[t].is_virtual == virtual_ones && !w->seen[t])
			visit(w, t);
	}
}

int layout_sort(struct layout *l, struct err *e)
{
	size_t n = l->tables_n + 1;
	struct walk w = {.l = l};
	size_t *room = calloc(6 * n, sizeof *room);

	w.open = calloc(n, sizeof *w.open);
	l->order = calloc(n, sizeof *l->order);
	if (!room || !w.open || !l->order) {
		free(room);
		free(w.open);
		return err_set(e, ERR_NOMEM, "no memory to sort %zu tables", l->tables_n);
	}
	w.seen = room;
	w.low = room + n;
	w.stack = room + 2 * n;
	w.path = room + 3 * n;
	w.next = room + 4 * n;
	visit_all(&w, false);
	visit_all(&w, true);
	free(room);
	free(w.open);
	return 0;
}
