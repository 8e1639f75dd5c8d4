#include "console/data/feed/log_range.h"

#include "common/clock.h"
#include "console/data/feed/moment.h"

#define PROBE_ENTRIES 16

/* Finds the first entry from `from` on that has transactions, and the first of them that is stamped
 * at time_us or later. seq 0: there is no such entry; tx 0: all are earlier. */
static int probe(struct log_reader *r, uint64_t from, uint64_t time_us,
		 struct tx_position *ret_found, struct err *e)
{
	struct log_page page = {0};
	struct log_entry entry;
	struct record_iter it;
	struct record rec;

	for (*ret_found = (struct tx_position){0}; !ret_found->seq;) {
		int rc = log_page_next(&page, &entry, e);
		if (rc < 0 ||
		    (rc == 0 && (rc = log_reader_fetch(r, from, PROBE_ENTRIES, 0, &page, e))))
			return rc;
		if (page.count == 0)
			return 0;
		if (rc == 0)
			continue;
		from = entry.index + 1;
		if (entry.kind != LOG_ENTRY_DATA || !record_iter_init(&it, entry.payload))
			continue;
		ret_found->seq = entry.index;
		for (uint64_t tx = 0; !ret_found->tx && record_next(&it, &rec) == 1;) {
			tx += rec.kind == RECORD_BEGIN;
			if (rec.kind == RECORD_BEGIN && rec.hlc_us >= time_us)
				ret_found->tx = tx;
		}
	}
	return 0;
}

/* The first transaction at time_us or later, else the entry after the log. */
static int find_time(struct log_reader *r, uint64_t time_us, struct tx_position *ret_first,
		     struct err *e)
{
	struct tx_position found;
	struct log_page log;

	if (log_reader_fetch(r, UINT64_MAX, 0, 0, &log, e))
		return e->code;
	struct tx_position first = {.seq = log.committed + 1};
	/* Another node may have kept more. */
	if (log_reader_fetch(r, 1, 1, 0, &log, e))
		return e->code;
	uint64_t low = log.first_index;
	for (uint64_t high = first.seq; low < high;) {
		uint64_t middle = low + (high - low) / 2;
		if (probe(r, middle, time_us, &found, e))
			return e->code;
		if (found.tx)
			first = found;
		if (found.seq && !found.tx)
			low = found.seq + 1;
		else
			high = middle;
	}
	/* If the truncated log has no transaction at or before time_us, wanted ones may have been
	 * discarded, so the result is an entry before the log's beginning. */
	if (low == log.first_index && low > 1) {
		if (probe(r, low, time_us + 1, &found, e))
			return e->code;
		if (!found.seq || found.tx == 1)
			first = (struct tx_position){.seq = low - 1};
	}
	*ret_first = first;
	return 0;
}

static int extend_to_parts(struct log_reader *r, bool is_last, struct tx_position *p, struct err *e)
{
	struct record_head head;
	struct log_entry entry;
	struct log_page page;
	int rc = log_reader_fetch(r, p->seq, 1, 0, &page, e);

	if (rc || (rc = log_page_next(&page, &entry, e)) != 1)
		return rc;
	if (entry.kind == LOG_ENTRY_DATA && record_head_decode(entry.payload, &head) &&
	    head.part.count)
		*p = (struct tx_position){.seq = p->seq - head.part.number +
						 (is_last ? head.part.count - 1 : 0)};
	return 0;
}

int log_range_end(struct log_reader *r, const char *text, bool is_last,
		  struct tx_position *ret_position, struct err *e)
{
	struct until u;

	if (until_parse(text, &u, e))
		return e->code;
	struct tx_position p = {u.seq, u.tx};
	if (u.tx && extend_to_parts(r, is_last, &p, e))
		return e->code;
	if (u.time_us > clock_wall_us()) {
		/* A node's clock may be ahead of this one. */
		if (find_time(r, u.time_us, &p, e))
			return e->code;
		if (!p.tx)
			return err_set(e, ERR_INVALID, "'%s' is in the future; times are in UTC",
				       text);
	}
	if (u.time_us && find_time(r, u.time_us + is_last, &p, e))
		return e->code;
	if (u.time_us && is_last)
		p = p.tx > 1 ? (struct tx_position){p.seq, p.tx - 1}
			     : (struct tx_position){.seq = p.seq - 1};
	*ret_position = p;
	return 0;
}

int log_range_oldest(struct log_reader *r, uint64_t *ret_time_us, struct err *e)
{
	struct tx_position found = {0};
	struct record_head head = {0};
	struct log_entry entry;
	struct log_page page;

	if (log_reader_fetch(r, 1, 1, 0, &page, e))
		return e->code;
	bool whole = page.first_index <= 1;
	if ((!whole && probe(r, page.first_index, 0, &found, e)) ||
	    (found.seq && log_reader_fetch(r, found.seq, 1, 0, &page, e)))
		return e->code;
	if (found.seq && log_page_next(&page, &entry, e) == 1)
		record_head_decode(entry.payload, &head);
	*ret_time_us = whole || head.hlc_us ? head.hlc_us : clock_wall_us();
	return 0;
}
