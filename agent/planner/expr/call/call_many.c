/* Calls with more arguments, or more of them inside of each other, than SQLite takes. */
#include "agent/planner/expr/call/call.h"

#define ARGUMENTS_MAX 127 /* SQLite's */
#define MANY_MAX 16000	  /* through my_many */
/* Up to this many nested REPLACE calls are not merged, so their result lengths are computed. */
#define REPLACES_FEW 8
#define FIELDS_FEW 16
#define EXACT_DIGITS 15 /* FIELD compares doubles */

static_assert(MANY_MAX <= ARGUMENTS_MAX * ARGUMENTS_MAX, "two levels hold them all");

const struct term *call_many(struct emit *m, struct operands all)
{
	if (all.n <= ARGUMENTS_MAX)
		return operands_list(m, all);
	if (all.n > MANY_MAX && emit_ok(m))
		m->rc = err_set(m->e, ERR_LIMIT, "a function has %u arguments; the limit is %d",
				all.n, MANY_MAX);

	struct term *groups = term_list(m, ",");
	for (uint32_t i = 0; i < all.n; i += ARGUMENTS_MAX) {
		struct operands group = {all.of + i,
					 all.n - i < ARGUMENTS_MAX ? all.n - i : ARGUMENTS_MAX};
		term_add(m, groups, TERM(m, "my_many(%)", operands_list(m, group)));
	}
	return TERM(m, "my_many(%)", groups);
}

const struct term *call_many_field(struct emit *m, struct operands all)
{
	if (all.n <= FIELDS_FEW || !typed_is_kept(all.of[0]) || !my_type_whole(all.of[0].type))
		return NULL;

	struct term *cases = term_list(m, "");
	for (uint32_t i = 1; i < all.n; i++) {
		const struct ast *x = all.of[i].node;
		if (!x || x->kind != AST_INTEGER || x->text.n > EXACT_DIGITS)
			return NULL;
		term_add(m, cases, TERM(m, " WHEN % THEN %", all.of[i], i));
	}
	return TERM(m, "CASE %% ELSE 0 END", all.of[0], cases);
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
