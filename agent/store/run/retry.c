#include "agent/store/run/retry.h"

#include "agent/store/namespace/state.h"
#include "common/mark.h"
#include "common/proto/isolation.h"

/* An entry's `ordinal` is its number of results. Its `index` is a hash of the statements, since a
 * request that looks up an outcome may have the same sequence number. */
void retry_remember_unchanged(struct dedup *memory, const struct store_request *r)
{
	const struct sql_request *q = r->sql;
	struct err ignored;

	if (!q->client || !q->sequence || r->results.len > RETRY_BYTES_MAX)
		return;
	if (dedup_put(memory, q->client, q->sequence, isolation_hash(q->statements), r->results_n,
		      buf_slice(&r->results), &ignored))
		dedup_forget(memory);
	memory->gone_n = 0; /* evicted clients have no table rows to delete */
}

/* true: the request has got its first response again, or was refused as superseded. */
static bool unchanged_answer(struct dedup *memory, struct store_request *r)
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

/* Returns the answer from the request's first execution. */
static int answer_again(struct store_request *r, const struct dedup_entry *k)
{
	struct record_results a;

	if (!record_answer_decode(slice_of(k->answer, k->answer_n), &a))
		return r->status = err_set(&r->err, ERR_CORRUPT, "a stored response is damaged");
	if (a.conflict_id)
		return r->status =
			       err_set(&r->err, ERR_REFUSED,
				       "this request was queued at a replica, and conflicted when "
				       "it was merged; see conflict %lld in system.conflicts",
				       (long long)a.conflict_id);
	buf_clear(&r->results);
	if (a.kind == RECORD_ANSWER_RESULTS) {
		buf_append(&r->results, a.results.p, a.results.n);
		r->results_n = a.results_n;
	} else {
		sql_result_done(&r->results, a.changes, a.last_rowid);
		r->results_n = 1;
	}
	if (!buf_ok(&r->results))
		return r->status = err_set(&r->err, ERR_LIMIT, "no space for the response");
	/* In the same batch both requests depend on the same entry. */
	r->wrote = k->index == DEDUP_UNPROPOSED;
	if (r->wrote)
		MARK(write_repeated_in_its_own_batch);
	r->duplicate_of = r->wrote ? 0 : k->index;
	return r->status = 0;
}

static bool refuse_forgotten(const struct dedup *clients, struct store_request *r)
{
	if (!r->resent || dedup_forgotten_until(clients, r->sql->client) <= r->sent_after)
		return false;
	r->status = err_set(&r->err, ERR_REFUSED,
			    "it was not repeated, because more clients have written since than the "
			    "setting sessions allows to remember; check the data");
	return true;
}

bool retry_respond(struct namespace *ns, struct store_request *r)
{
	const struct sql_request *q = r->sql;

	if (q->client == 0)
		return false;
	const struct dedup_entry *k = dedup_find(&ns->dedup, q->client);
	uint64_t last = k ? k->sequence : 0;
	if (q->sequence != last && (sql_is_fenced(last) || sql_is_fenced(q->sequence))) {
		r->status = err_set(&r->err, ERR_REFUSED, "the session has moved to another node");
		return true;
	}
	if (q->sequence == 0)
		return false;
	if (!k || q->sequence > k->sequence)
		return unchanged_answer(&ns->unchanged, r) ||
		       (!k && refuse_forgotten(&ns->dedup, r));
	if (q->sequence == k->sequence)
		MARK(write_answered_again);
	else
		MARK(write_overtaken);
	if (q->sequence == k->sequence)
		answer_again(r, k);
	else
		r->status = err_set(
			&r->err, ERR_REFUSED, "sequence %llu of this client was superseded by %llu",
			(unsigned long long)q->sequence, (unsigned long long)k->sequence);
	pthread_mutex_lock(&ns->store->lock);
	ns->store->stats.duplicates++;
	pthread_mutex_unlock(&ns->store->lock);
	return true;
}

void retry_put_response(const struct run *run, struct buf *b)
{
	const struct store_request *r = run->r;

	buf_clear(b);
	if (r->sql->client == 0 || r->sql->sequence == 0)
		wire_u8(b, RECORD_ANSWER_NONE);
	else if (r->results.len <= RETRY_BYTES_MAX)
		record_answer_results(b, r->results_n, buf_slice(&r->results));
	else
		record_answer_sums(b, run->changes, run->last_rowid);
}
