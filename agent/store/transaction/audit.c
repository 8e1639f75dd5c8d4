#include "agent/store/transaction/audit.h"

#include "agent/store/transaction/transact.h"
#include "common/invariant.h"

static void audit_store(const struct store *s)
{
	unsigned all_n = 0, open_n = 0, parked_n = 0;
	uint64_t bytes = 0;

	for (const struct transaction *t = s->transactions; t; t = t->next) {
		all_n++;
		if (!t->ns) {
			INVARIANT(!t->owner.locks && !t->owner.waiter && !t->view && !t->offload);
			continue;
		}
		open_n++;
		parked_n += t->wrote && t->ns->transactions.live != t;
		bytes += t->counted_bytes;
	}
	INVARIANT(all_n == s->transactions_n);
	INVARIANT(open_n == s->transactions_open);
	INVARIANT(parked_n == s->transactions_parked);
	INVARIANT(bytes == s->transactions_bytes);
}

static void audit_one(const struct transaction *t)
{
	const struct transactions *x = &t->ns->transactions;

	INVARIANT(x->history.oldest <= t->since);
	INVARIANT(t->begun <= x->version && t->first <= x->version);
	INVARIANT(t->wrote || (transact_bytes(t) == 0 && !t->offload && x->live != t));
	INVARIANT(!t->wrote || !t->view);
	/* What it has written stays locked, or COMMIT could overwrite others' changes. */
	INVARIANT(t->rows == 0 || t->owner.locks);
	INVARIANT(!t->owner.waiter || t->owner.waiter->owner == &t->owner);
}

void audit_transactions(const struct namespace *ns)
{
	const struct transactions *x = &ns->transactions;
	unsigned open_n = 0, offload_n = 0;
	size_t rows_n = 0;

	if (!INVARIANTS_ON)
		return;
	audit_store(ns->store);
	for (const struct transaction *t = ns->store->transactions; t; t = t->next) {
		if (t->ns != ns)
			continue;
		audit_one(t);
		open_n++;
		offload_n += t->offload != NULL;
		rows_n += t->owner.rows_n;
	}
	INVARIANT(open_n == x->open_n && offload_n == x->offload_n);
	INVARIANT(rows_n == x->locks.rows_n);
	INVARIANT(open_n > 0 || (x->locks.n == 0 && !x->locks.everything));
	INVARIANT(!x->live || (x->live->ns == ns && ns->in_transaction));
	INVARIANT(!x->put_off || x->put_off->ns == ns);
	INVARIANT(x->flushed <= x->version && ns->flushed <= ns->applied);
	for (const struct waiter *w = x->locks.queue; w; w = w->next)
		INVARIANT(!w->owner || ((const struct transaction *)w->owner)->ns == ns);
}

static bool is_open(const struct namespace *ns, const struct sql_request *q)
{
	for (const struct transaction *t = ns->store->transactions; t; t = t->next)
		if (t->ns == ns && t->client == q->client && t->number == q->transaction)
			return true;
	return false;
}

void audit_batch(const struct namespace *ns, struct store_request *const *requests, size_t n,
		 bool has_entry)
{
	bool any_wrote = false, any_begins = false;

	if (!INVARIANTS_ON)
		return;
	audit_transactions(ns);
	for (size_t i = 0; i < n; i++)
		any_begins |= requests[i]->sql->step == SQL_STEP_FIRST;
	for (size_t i = 0; i < n; i++) {
		const struct store_request *r = requests[i];
		any_wrote |= r->wrote;
		INVARIANT(r->status <= 0);
		INVARIANT(!r->wrote || (r->status == 0 && !store_is_step(r->sql)));
		INVARIANT(!r->wrote || (!r->settled && !r->duplicate_of));
		INVARIANT(r->duplicate_of <= ns->applied);
		/* ERR_CONFLICT ends the transaction, but another request of the batch may have
		 * begun it again. */
		if (r->sql->step != SQL_STEP_NONE && (n == 1 || !any_begins))
			INVARIANT(r->status != ERR_CONFLICT || !is_open(ns, r->sql));
	}
	INVARIANT(any_wrote == has_entry || n == 0);
}
