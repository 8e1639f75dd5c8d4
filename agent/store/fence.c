#include "agent/store/fence.h"

#include "agent/store/namespace/state.h"
#include "agent/store/transaction/transact.h"
#include "common/invariant.h"
#include "common/proto/legacy_done.h"

static void abort_transaction(struct namespace *ns, uint64_t client)
{
	for (struct transaction *t = ns->store->transactions; t; t = t->next)
		if (t->client == client && t->ns == ns)
			transact_abort(t, "its session has moved to another node");
}

int fence_execute(struct batch *b, struct store_request *r, struct err *e)
{
	struct namespace *ns = b->ns;
	uint64_t client = r->sql->client;
	const struct dedup_entry *last = dedup_find(&ns->dedup, client);
	uint64_t sequence = last ? last->sequence & ~SQL_FENCED : 0;
	uint64_t forgotten = dedup_forgotten_until(&ns->dedup, client);
	struct run run = attempt_of(ns, r);

	buf_clear(&b->answer);
	if (last)
		buf_append(&b->answer, last->answer, last->answer_n);
	else if (forgotten)
		legacy_done_store_forgotten(&b->answer, forgotten);
	else
		wire_u8(&b->answer, RECORD_ANSWER_NONE);
	if (!buf_ok(&b->answer))
		return err_set(e, ERR_NOMEM, "no memory for a response");
	int code = transact_park(ns, e);
	if (code || (code = namespace_begin(ns, e)))
		return code;
	INVARIANT(!ns->transactions.live);
	execute_begin_as(b, &run, sequence | SQL_FENCED);
	capture_end(&ns->capture, buf_slice(&b->answer));
	if ((r->status = capture_check(&ns->capture, &r->err))) {
		r->status = execute_refuse_full(b, &run);
		return attempt_undo(&run, execute_before(b, &run), e);
	}
	abort_transaction(ns, client);
	buf_clear(&r->results);
	r->results_n = legacy_done_put_fence(&r->results, sequence, buf_slice(&b->answer));
	r->wrote = ns->changed = true;
	return dedup_put(&ns->dedup, client, sequence | SQL_FENCED, DEDUP_UNPROPOSED, b->ordinal++,
			 buf_slice(&b->answer), e);
}
