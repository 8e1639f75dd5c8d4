#include "agent/store/transaction/early.h"

/* If the step only updated one row, which its transaction had not locked yet, returns that row's
 * lock name; otherwise 0. */
static uint64_t only_row(const struct transaction *t, const struct write_set *set)
{
	if (set->n == 0 || set->all || t->owner.by_table || t->level == ISOLATION_NATIVE)
		return 0;
	uint64_t row = set->items[0].name;
	for (size_t i = 0; i < set->n; i++)
		if (set->items[i].kind != WRITE_SET_ROW || set->items[i].name != row)
			return 0;
	return locks_find(&t->ns->transactions.locks, row, &t->owner) ? 0 : row;
}

void early_decide(struct transaction *t, const struct write_set *set, struct store_request *r)
{
	const struct row_history *h = &t->ns->transactions.history;
	uint64_t row = only_row(t, set);

	r->settled = !history_affects(h, set, h->committed);
	if (!row || t->early_stamp > h->committed)
		return;
	struct value answer = value_blob(buf_slice(&r->results));
	t->series = history_series_of(
		h, row,
		relations_hash_value(&answer, isolation_hash(r->sql->statements) + r->sql->flags));
	r->early = !r->settled && t->series.since <= h->committed && h->inexact <= h->committed;
	if (r->early)
		t->early_stamp = h->newest;
}

void early_hold(const struct transaction *t, struct store_request *r)
{
	r->early &= r->status == 0;
	if (t->early_stamp > t->ns->transactions.history.committed)
		r->settled = r->early;
}
