#include "agent/store/run/parts.h"

#include "agent/store/base/errors.h"
#include "agent/store/namespace/state.h"
#include "common/clock.h"
#include "common/thread_priority.h"

#include <inttypes.h>

#define HEAD_BYTES 4096 /* left for the rest of a response */

void parts_prepare(struct store_request *r, uint64_t bytes_max)
{
	struct parts *p = r->parts;

	p->bytes_max = p->whole.bytes ? bytes_max : UINT64_MAX;
	p->began_us = clock_mono_us();
	/* The last row of a part may exceed due_bytes. */
	r->results.max = p->whole.bytes ? bytes_max : SQL_ANSWER_BYTES_MAX - HEAD_BYTES;
}

static int check_bytes(const struct store_request *r, struct err *e)
{
	const struct parts *p = r->parts;

	if (p->sent_bytes + r->results.len <= p->bytes_max)
		return 0;
	return err_set(e, ERR_LIMIT,
		       "the result is larger than %" PRIu64
		       " bytes, the limit set by limits.answer_mb",
		       p->bytes_max);
}

/* The connection's own check sees only the time since the last part, or nothing of a statement that
 * produces its rows in few steps. */
static int check_time(const struct store_request *r, const struct connection *c, uint64_t worked_us,
		      struct err *e)
{
	uint32_t limit_ms = r->parts->whole.time ? c->statement_ms_max : r->sql->limit_ms;

	if (limit_ms && worked_us > (uint64_t)limit_ms * 1000)
		return errors_time_limit(limit_ms, e);
	if (c->low_priority_ms && worked_us > (uint64_t)c->low_priority_ms * 1000 &&
	    !thread_priority_is_low())
		thread_priority_lower();
	return 0;
}

int parts_send(struct store_request *r, struct connection *c, struct sql_rows_writer *w,
	       uint64_t rows_n, struct err *e)
{
	struct parts *p = r->parts;
	uint64_t from_us = clock_mono_us(), bytes = r->results.len;

	if (!p->send) {
		c->timed_out = true;
		return err_set(e, ERR_TIMEOUT, "the result needs a thread of its own");
	}
	int code = check_bytes(r, e);
	if (!code)
		code = check_time(r, c, from_us - p->began_us - p->waited_us, e);
	if (code)
		return code;
	sql_rows_end(w, rows_n, false);
	r->results_n++;
	code = p->send(p, r, e);
	r->results_n--;
	uint64_t waited_us = clock_mono_us() - from_us;
	p->waited_us += waited_us;
	if (code)
		return code;
	p->sent_n++;
	p->sent_bytes += bytes;
	request_clear_results(r);
	if (!p->whole.time)
		c->deadline_us = 0;
	else if (c->deadline_us)
		c->deadline_us += waited_us;
	return 0;
}

void parts_announce(struct parts *p, struct store *s, uint64_t ns)
{
	p->viewed = state_find(s, ns);
	if (p->viewed)
		namespace_view_begins_now(p->viewed);
}

void parts_finish(struct store_request *r)
{
	if (r->parts->viewed)
		namespace_view_ends(r->parts->viewed);
	r->parts->viewed = NULL;
	r->took_us -= r->parts->waited_us;
	if (!r->status)
		r->status = check_bytes(r, &r->err);
}
