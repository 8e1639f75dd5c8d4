#include "agent/backup/repository/cut.h"

#include <inttypes.h>

struct cut_search {
	const struct cut_request *q;
	struct cut cut;
	struct record_part part; /* this and `transactions` describe the entry at the position */
	uint64_t transactions;
};

/* Prefers a base copy from before the entry, so that the entry itself is read. */
static int find_base(const struct inventory *v, const struct cut_request *q,
		     const struct inventory_base **ret_base, struct err *e)
{
	uint64_t seq = q->position.seq, incarnation = q->incarnation;
	const struct inventory_base *after = NULL;
	uint64_t shipped = 0;

	for (size_t i = v->bases_n; i-- > 0 && !shipped;) {
		const struct inventory_base *b = &v->bases[i];
		const struct inventory_range *r = inventory_range_of(v, b);
		if (!r || r->incarnation != (incarnation ? incarnation : v->incarnation))
			continue;
		if (b->index[q->group] >= seq) {
			after = b;
		} else if ((shipped = r->shipped[q->group]) >= seq) {
			*ret_base = b;
			return 0;
		}
	}
	if (after && after->index[q->group] == seq && !q->before && !q->position.tx) {
		*ret_base = after;
		return 0;
	}
	if (after)
		return err_set(e, ERR_REFUSED,
			       "the backup of group %u %s after seq %" PRIu64
			       "; see 'drover backup list'",
			       q->group, shipped ? "has a gap there, and resumes" : "begins",
			       after->index[q->group]);
	if (shipped)
		return err_set(e, ERR_REFUSED,
			       "the backup of group %u ends with seq %" PRIu64
			       "; check the position, or run 'drover backup now'",
			       q->group, shipped);
	return err_set(e, ERR_REFUSED,
		       "the repository has no complete base copy of this incarnation of the "
		       "cluster; see 'drover backup list'");
}

static int take_entry(void *ctx, const struct log_entry *entry, struct err *e)
{
	struct cut_search *f = ctx;
	bool named = entry->index == f->q->position.seq;
	struct record_iter it;
	struct record r;
	uint64_t tx = 0;

	(void)e;
	if (!record_iter_init(&it, entry->payload))
		return 0;
	while (record_next(&it, &r) == 1) {
		if (r.kind != RECORD_BEGIN)
			continue;
		if (++tx <= f->cut.tx || !named)
			f->cut.time_us = r.hlc_us;
		else if (f->q->before && tx - 1 == f->cut.tx)
			f->cut.time_us = r.hlc_us - 1;
	}
	if (named) {
		f->transactions = tx;
		f->part = it.head.part;
		f->cut.namespace = it.head.namespace;
	}
	return 0;
}

/* An entry without transactions has no time, so earlier ones may be needed. */
static int read_entry(struct repository *r, const struct inventory *v, struct cut_search *f,
		      struct err *e)
{
	struct log_span span = stored_log_segment(v, f->cut.base, f->q->group);
	uint64_t oldest = span.first;
	int rc = 0;

	span.last = f->q->position.seq;
	for (uint64_t n = 0; !rc && !f->cut.time_us && span.last >= oldest; n = 16 * (n + 1)) {
		span.first = span.last - oldest > n ? span.last - n : oldest;
		rc = stored_log_read(r, &span, take_entry, f, e);
		span.last = span.first - 1;
	}
	if (!f->cut.time_us)
		f->cut.time_us = f->cut.base->time_us;
	return rc;
}

int cut_find(struct repository *r, const struct inventory *v, const struct cut_request *q,
	     struct cut *ret_cut, struct err *e)
{
	const struct tx_position p = q->position;
	struct cut_search f = {.q = q, .cut.seq = p.seq};
	int rc = find_base(v, q, &f.cut.base, e);

	f.cut.tx = p.tx ? p.tx - q->before : q->before ? 0 : UINT64_MAX;
	if (rc || (rc = read_entry(r, v, &f, e)))
		return rc;
	if (p.tx > f.transactions)
		return err_set(e, ERR_REFUSED,
			       "there is no such transaction in group %u; 'drover search wal' "
			       "shows the positions",
			       q->group);
	f.cut.first = p.seq - f.part.number;
	uint64_t last = f.part.count ? f.cut.first + f.part.count - 1 : p.seq;
	if (q->before || (!p.tx && last > p.seq)) {
		f.cut.seq = f.cut.first;
		f.cut.tx = f.part.count ? 0 : f.cut.tx;
	} else {
		f.cut.seq = last;
	}
	if (f.cut.seq > inventory_range_of(v, f.cut.base)->shipped[q->group])
		return err_set(
			e, ERR_REFUSED,
			"the backup has only a part of that transaction; run 'drover backup now'");
	*ret_cut = f.cut;
	return 0;
}
