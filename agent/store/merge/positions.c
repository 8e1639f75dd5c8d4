#include "agent/store/merge/positions.h"

#include "agent/store/namespace/state.h"
#include "common/proto/merge.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#define ROW_SUMS_MAX 1024 /* part of the format: lookups rely on it */
#define ENTRY_BYTES_PER_SUM 256
#define CLOCK_ERROR_US 500000 /* that remains after a replica's time is corrected */

static void put_sum(struct buf *b, const struct queued *t)
{
	wire_u64(b, XXH64(t->changes.p, t->changes.n, t->time_us ^ t->client));
}

static bool is_made_after(const struct position *p, const struct queued *t, uint64_t time_us)
{
	return t->time_us > time_us + p->ahead_us + CLOCK_ERROR_US;
}

static int read_restores(struct position *p, struct namespace *ns, struct err *e)
{
	int64_t row[2] = {0};

	if (listing_find(&ns->schema.listing, LISTED_VIEW, RESTORE_UNFINISHED))
		return err_set(e, ERR_REFUSED,
			       "a restore of the namespace has not finished; wait for it, or "
			       "repeat it if it has failed");
	if (merge_tables_have(ns, MERGE_RESTORES) &&
	    merge_sql_run(ns, MERGE_RESTORES_GET, NULL, row, e) < 0)
		return e->code;
	p->restored_us = (uint64_t)row[0];
	p->unknown_us = (uint64_t)row[1];
	return p->ns == ns->id || p->restored_us
		       ? 0
		       : err_set(e, ERR_NOT_FOUND, "the queue's namespace was dropped");
}

/* *ret_summed is the highest number that has a checksum. */
static int read_numbers(struct position *p, struct namespace *ns, uint64_t *ret_summed,
			struct err *e)
{
	const struct value queue = value_int((int64_t)p->queue);
	int64_t row[3] = {0};

	if ((merge_tables_have(ns, MERGE_POSITIONS) &&
	     merge_sql_run(ns, MERGE_POSITION_GET, &queue, row, e) < 0) ||
	    (merge_tables_have(ns, MERGE_PREFIX "queues") &&
	     merge_sql_run(ns, MERGE_QUEUE_GET, &queue, row, e) < 0))
		return e->code;
	p->counted = (uint64_t)row[0];
	p->counted_us = (uint64_t)row[1];
	*ret_summed = (uint64_t)row[2];
	return 0;
}

/* Returns 1 or 0. */
static int is_merged(const struct position *p, struct namespace *ns, const struct queued *t,
		     uint64_t summed, struct err *e)
{
	struct buf sum;

	/* A branch cannot compare its clock with the leader's. */
	if (t->number <= p->counted &&
	    (ns->store->offline_node || !is_made_after(p, t, p->counted_us)))
		return 1;
	if (t->number > summed)
		return 0;
	buf_init(&sum, SIZE_MAX);
	put_sum(&sum, t);
	const struct value params[] = {value_int((int64_t)p->queue), value_int((int64_t)t->number),
				       value_int(ROW_SUMS_MAX), value_blob(buf_slice(&sum))};
	int code = buf_ok(&sum) ? merge_sql_run(ns, MERGE_POSITION_HAS, params, NULL, e)
				: err_set(e, ERR_NOMEM, "no memory for a merge");
	buf_done(&sum);
	return code;
}

static uint64_t transactions_max(const struct store *store)
{
	uint64_t fit = store->o.entry_bytes_max / ENTRY_BYTES_PER_SUM;

	return store->offline_node ? UINT64_MAX : fit < ROW_SUMS_MAX ? fit : ROW_SUMS_MAX;
}

/* Sets p->writer to the writer whose transactions end at the position, or else to a new one. */
static int find_writer(struct position *p, struct namespace *ns, uint64_t summed, struct err *e)
{
	const struct value params[] = {value_int((int64_t)p->queue), value_int((int64_t)p->number),
				       value_int(ROW_SUMS_MAX)};
	int64_t writer = (int64_t)(p->number < summed ? XXH64(p->unmerged.p, p->unmerged.n, 0) | 1
						      : p->queue);

	if (summed && merge_sql_run(ns, MERGE_POSITION_WRITER, params, &writer, e) < 0)
		return e->code;
	p->writer = (uint64_t)writer;
	return 0;
}

int position_find(struct position *p, struct namespace *ns, struct slice batch, struct err *e)
{
	uint64_t summed = 0, n = 0;
	struct rd r = rd_of(batch);
	struct queued t;

	if (schema_load(&ns->schema, e) || read_restores(p, ns, e) ||
	    read_numbers(p, ns, &summed, e))
		return e->code;
	p->number = 0;
	p->unmerged = slice_of(batch.p, 0);
	while (n < transactions_max(ns->store) && queued_next(&r, &t)) {
		int merged = is_merged(p, ns, &t, summed, e);
		if (merged < 0)
			return merged;
		bool gap = t.number - 1 > summed && t.number - 1 > p->counted;
		if (n ? merged : gap)
			break;
		if (n == 0)
			p->number = t.number - !merged;
		if (merged)
			p->unmerged.p = r.p;
		p->unmerged.n = (size_t)(r.p - p->unmerged.p);
		n += !merged;
	}
	return rd_ok(&r) ? find_writer(p, ns, summed, e)
			 : err_set(e, ERR_INVALID, "a queued write is malformed");
}

int position_admit(const struct position *p, struct resolver *m, struct err *e)
{
	const struct queued *t = m->t;

	if (t->number <= p->counted)
		return resolve_refuse(m, "unknown", e,
				      "a write with its number was merged earlier, probably from "
				      "another copy of the replica; check the data");
	/* Backups lack the clients' sequence numbers, so after a restore it is not known whether a
	 * forwarded write is in the data. */
	if (t->base_us < p->restored_us &&
	    (t->flags & QUEUED_FORWARDED || (p->unknown_us && !is_made_after(p, t, p->unknown_us))))
		return resolve_refuse(m, "unknown", e,
				      "the namespace was restored from a backup that may contain "
				      "it; check the data");
	return 0;
}

static int put_sums(const struct position *p, struct namespace *ns, uint64_t last, struct err *e)
{
	struct queued t;
	struct buf sums;

	buf_init(&sums, SIZE_MAX);
	for (struct rd r = rd_of(p->unmerged); queued_next(&r, &t) && t.number <= last;)
		put_sum(&sums, &t);
	const struct value row[] = {value_int((int64_t)p->queue), value_int((int64_t)p->number + 1),
				    value_int((int64_t)last),	  value_int((int64_t)ns->hlc_us),
				    value_blob(buf_slice(&sums)), value_int((int64_t)p->writer)};
	int code = buf_ok(&sums) ? merge_sql_run(ns, MERGE_POSITION_PUT, row, NULL, e)
				 : err_set(e, ERR_NOMEM, "no memory for a merge");
	buf_done(&sums);
	return code;
}

int position_record(const struct position *p, struct resolver *m, uint64_t last, struct err *e)
{
	struct namespace *ns = m->run->ns;
	const struct value row[] = {value_int((int64_t)p->queue), value_int(m->node),
				    value_int((int64_t)last), value_int((int64_t)ns->hlc_us)};

	if (ns->store->offline_node)
		return 0;
	int code = merge_tables_have(ns, MERGE_POSITIONS) ? put_sums(p, ns, last, e) : 0;
	if (!code && !ns->store->o.merge_format_2 && last > p->counted)
		code = merge_sql_run(ns, MERGE_QUEUE_PUT, row, NULL, e);
	return code;
}
