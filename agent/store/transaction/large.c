#include "agent/store/transaction/large.h"

#include "agent/store/namespace/state.h"
#include "agent/store/rows/large_write.h"
#include "agent/store/run/attempt.h"
#include "agent/store/sqlite/spill.h"
#include "agent/store/transaction/claims.h"

/* If the records may still become the first part of a large write, leave space for its header. */
size_t large_records_max(const struct transaction *t, const struct store_request *r)
{
	size_t entry_bytes = t->ns->store->o.entry_bytes_max;

	return !t->parts && attempt_may_be_large(t->ns, r) ? entry_bytes - entry_bytes / 16
							   : entry_bytes;
}

bool large_begin(struct transaction *t, const struct store_request *r)
{
	const struct store_options *o = &t->ns->store->o;

	if (t->parts || !attempt_may_be_large(t->ns, r))
		return false;
	t->parts = large_write_new(o->write_bytes_max, o->entry_bytes_max);
	return t->parts != NULL;
}

uint64_t large_memory_bytes(const struct transaction *t)
{
	uint64_t bytes = large_write_bytes(t->parts);

	return bytes < SPILL_MEMORY_BYTES ? bytes : SPILL_MEMORY_BYTES;
}

/* Whether shared row locks should become table locks too. A few are kept as row locks, so that
 * other transactions can still write the parent tables. */
static bool shares_many_rows(const struct transaction *t)
{
	size_t n = 0;

	for (const struct lock *k = t->owner.locks; k; k = k->next_owned)
		n += k->object == LOCK_ROW && !(k->modes & LOCK_EXCLUSIVE);
	return n > t->ns->transactions.locks.rows_max / 16;
}

static void add_locked_tables(const struct transaction *t, bool shared_too, struct write_set *set)
{
	for (const struct lock *k = t->owner.locks; k; k = k->next_owned) {
		if (k->object == LOCK_TABLE && k->modes & LOCK_INTENT_EXCLUSIVE)
			write_set_table(set, WRITE_SET_LOCKS_TABLE, k->name);
		else if (k->object == LOCK_TABLE && shared_too)
			write_set_table(set, WRITE_SET_SHARES_TABLE, k->name);
	}
}

int large_take_locks(struct transaction *t, struct store_request *r, struct write_set *set,
		     struct lock_moment now, struct err *e)
{
	struct locks *l = &t->ns->transactions.locks;
	bool too_many = l->rows_n + set->rows_n > l->rows_max && attempt_may_be_large(t->ns, r);
	bool first = !t->owner.by_table;

	if (first && !too_many && !set->by_table)
		return locks_take(l, set, &t->owner, now, e);
	bool shared_too = first && shares_many_rows(t);
	write_set_by_table(set);
	if (first)
		add_locked_tables(t, shared_too, set);
	now.reads = 0; /* these table locks supersede no earlier reads (validate.c) */
	int code = claims_admit(t->ns, t, r, set, e);
	if (!code)
		code = locks_take(l, set, &t->owner, now, e);
	if (code || !first)
		return code;
	locks_keep_tables(l, &t->owner, shared_too);
	t->ns->store->transactions_ended++; /* row waiters must retry and wait for the table */
	return 0;
}
