#include "agent/store/unchanged.h"

#include "agent/store/execute.h"
#include "common/proto/isolation.h"

/* An entry's `ordinal` is its number of results. Its `index` is a hash of the statements, since a
 * request that looks up an outcome may have the same sequence number. */
void unchanged_remember(struct dedup *memory, const struct store_request *r)
{
	const struct sql_request *q = r->sql;
	struct err ignored;

	if (!q->client || !q->sequence || r->results.len > EXECUTE_ANSWER_MAX)
		return;
	if (dedup_put(memory, q->client, q->sequence, isolation_hash(q->statements), r->results_n,
		      buf_slice(&r->results), &ignored))
		dedup_forget(memory);
	memory->gone_n = 0; /* there is no table to delete them from */
}

bool unchanged_answer(struct dedup *memory, struct store_request *r)
{
	const struct sql_request *q = r->sql;
	const struct dedup_entry *k = dedup_find(memory, q->client);

	if (!k || q->sequence > k->sequence)
		return false;
	if (q->sequence < k->sequence) {
		r->status = err_set(&r->err, ERR_REFUSED,
				    "a later request of this client has superseded this one");
		return true;
	}
	if (k->index != isolation_hash(q->statements))
		return false;
	buf_clear(&r->results);
	buf_append(&r->results, k->answer, k->answer_n);
	r->results_n = k->ordinal;
	if (!buf_ok(&r->results))
		r->status = err_set(&r->err, ERR_LIMIT, "no space for the response");
	return true;
}
