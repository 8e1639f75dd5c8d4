/* Calls with more arguments, or more of them inside of each other, than SQLite takes. */
#include "agent/planner/expr/call.h"

#define ARGUMENTS_MAX 127 /* SQLite's */
#define MANY_MAX 16000	  /* through my_many */
#define REPLACES_FEW 8	  /* stay as they are, and have their lengths counted */

_Static_assert(MANY_MAX <= ARGUMENTS_MAX * ARGUMENTS_MAX, "two levels hold them all");

void call_many_before(struct emit *m, unsigned place, unsigned n)
{
	if (n > MANY_MAX && emit_ok(m))
		m->rc = err_set(m->e, ERR_LIMIT, "a function has %u arguments; the limit is %d", n,
				MANY_MAX);
	if (n > ARGUMENTS_MAX && place % ARGUMENTS_MAX == 0)
		emit_put(m, place ? "),my_many(" : "my_many(my_many(");
	else if (place)
		emit_put(m, ",");
}

void call_many_end(struct emit *m, unsigned n)
{
	if (n > ARGUMENTS_MAX)
		emit_put(m, "))");
}

static bool is_replace(const struct ast *x)
{
	const struct ast *what = x->kind == AST_CALL && x->first ? x->first->next : NULL;

	return what && what->next && !what->next->next && x->first->kind != AST_QUALIFIER &&
	       call_is(x, "REPLACE");
}

const struct ast *call_many_replaces(struct emit *m, const struct ast *x)
{
	unsigned n = 0;

	for (const struct ast *inner = x; is_replace(inner); inner = inner->first)
		n++;
	/* The call, its text, and the pairs from the innermost on. */
	struct ast *all = n > REPLACES_FEW ? emit_memory(m, (2 + 2 * n) * sizeof *all) : NULL;
	if (!all)
		return NULL;
	all[0] = *x;
	for (unsigned i = n; i > 0; i--, x = x->first) {
		all[2 * i] = *x->first->next;
		all[2 * i + 1] = *x->first->next->next;
	}
	all[1] = *x;
	all[0].first = &all[1];
	for (unsigned i = 1; i <= 2 * n; i++)
		all[i].next = &all[i + 1];
	return all;
}
